//! Finds the earlier versions that may still act once after an edit, because an operation of theirs is in flight.
//! Without a warning, an author who corrects an amount would be surprised by a payment of the old one.

use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowCancelled;
use ditto_protocol::task::WorkflowId;

use crate::chain::network::Network;
use crate::chain::{inspect, published, recent};
use crate::model::state::State;
use crate::model::units::date;
use crate::send::onchain::EarlierVersion;
use crate::send::plan::{Inputs, Plan};
use crate::send::{closing, opening};

/// Reports the earlier versions that may act once more.
pub(crate) async fn warnings(inputs: Inputs<'_>, plan: &Plan) -> Vec<String> {
    let Inputs { network, decoder, .. } = inputs;
    let mut messages = Vec::new();
    for EarlierVersion { id, workflow } in &plan.replaced {
        let found = published::surrounded(network, *id, workflow.clone(), false, None).await;
        // If its state is unknown, it may be active.
        let state = match found {
            Ok(found) => inspect::at(network, found, 0, decoder).await.map_or(State::Active, |status| status.state),
            Err(_) => State::Active,
        };
        if state == State::Active {
            let until = network.under_way_seconds().map_or_else(
                || "for a few slots after this change".to_owned(),
                |seconds| format!("for about {seconds} seconds after this change"),
            );
            messages.push(describe(*id, &until));
        }
    }
    if let Some(EarlierVersion { id, .. }) = &plan.resumed
        && opening::open_session(inputs.found).is_some()
        && let Some(until) = expiry(network, *id).await
    {
        messages.push(describe(*id, &format!("until {}", date(until))));
    }
    messages
}

/// When a session that a cancellation has closed may begin again, if that is in the future. Opening it earlier would let
/// an operation of the cancelled workflow execute.
pub(crate) async fn earliest_reopening(inputs: Inputs<'_>) -> Option<u64> {
    let Inputs { network, found, choices, .. } = inputs;
    if choices.is_test || opening::open_session(found).is_some() {
        return None;
    }
    expiry(network, found.cancelled.as_ref()?.id).await
}

/// The Unix time by which a cancelled workflow's operations have expired, unless it has passed.
async fn expiry(network: &Network, id: WorkflowId) -> Option<u64> {
    let now = network.block.timestamp;
    // If the time of the cancellation cannot be read, it may be now.
    let cancelled = recent::event(network, WorkflowCancelled::SIGNATURE_HASH, id).await.unwrap_or(Some(now))?;
    Some(cancelled.saturating_add(closing::in_flight_seconds(network))).filter(|until| *until > now)
}

fn describe(id: u64, until: &str) -> String {
    format!(
        "if an operation of workflow {id} is in flight, it may still execute once {until}, and pay what that version \
         says. The new version waits until then, and counts it for `count` and `interval`"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_warns_that_the_old_amount_may_still_be_paid() {
        let text = describe(4, "for about 14 seconds after this change");
        assert!(text.contains("workflow 4") && text.contains("14 seconds") && text.contains("waits"), "{text}");
    }
}
