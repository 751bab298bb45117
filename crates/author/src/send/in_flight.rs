//! Finds the earlier versions that may still act once after an edit, because an operation of theirs is in flight.
//! Without a warning, an author who corrects an amount would be surprised by a payment of the old one.

use crate::chain::inspect;
use crate::model::state::State;
use crate::model::units::date;
use crate::send::plan::{Inputs, Plan};
use crate::send::{closing, onchain, opening};

/// Reports the earlier versions that may act once more.
pub(crate) async fn warnings(inputs: Inputs<'_>, plan: &Plan) -> Vec<String> {
    let Inputs { network, decoder, .. } = inputs;
    let mut messages = Vec::new();
    for old in &plan.replaced {
        // If its state is unknown, it may be active.
        let state = match onchain::with_session(network, old).await {
            Ok(found) => inspect::at(network, found, 0, decoder).await.map_or(State::Active, |status| status.state),
            Err(_) => State::Active,
        };
        if state == State::Active {
            let until = network.under_way_seconds().map_or_else(
                || "for a few slots after this change".to_owned(),
                |seconds| format!("for about {seconds} seconds after this change"),
            );
            messages.push(describe(old.id, &until));
        }
    }
    if let Some(old) = &plan.resumed
        && opening::open_session(inputs.found).is_some()
        && let Some(until) = closing::in_flight_until(network, old.id).await
    {
        messages.push(describe(old.id, &format!("until {}", date(until))));
    }
    messages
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
