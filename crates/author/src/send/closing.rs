//! Closes the session of a workflow that ends. Otherwise its permissions would outlive it.
//!
//! An operation that is in flight needs the session, so the session ends some minutes later instead of at once. It
//! stays open while another workflow of the account uses it.

use ditto_chain::bindings::validator_module::DittoValidatorModule::revokeSessionCall;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;

use crate::chain::index::{self, Publication};
use crate::chain::network::Network;
use crate::chain::published::Found;
use crate::chain::{inspect, recent, revision};
use crate::model::session::Opening;
use crate::model::units::date;
use crate::system::PROGRAM;

/// Seconds that the owner may take to confirm, and the transaction to be mined.
const SENDING: u64 = 600;
/// Seconds for which an operation may be in flight, if the network's slots are unknown: more than on any known one.
const IN_FLIGHT_SECONDS: u64 = 120;

/// The effect on the session.
#[derive(Debug)]
pub(crate) enum Closing {
    /// There is none, or it ends by itself soon enough.
    Closed,
    /// These workflows use it, too.
    Used(Vec<WorkflowId>),
    /// It is unknown whether other workflows use it.
    Unknown(String),
    /// The account's call that ends it at this time, in Unix seconds; `None`: at once. On an earlier module it needs a guard.
    Ends(Call, Option<u64>),
}

impl Closing {
    /// Decides what to do with the session of a workflow that is or will be cancelled.
    pub(crate) async fn of(network: &Network, found: &Found) -> Self {
        let now = network.block.timestamp;
        let Some(session) = found.session.as_ref().filter(|session| Opening::of(session, now).goes_on()) else {
            return Self::Closed;
        };
        let others = match other_users(network, found).await {
            Ok(others) => others,
            Err(error) => return Self::Unknown(format!("{error:#}")),
        };
        if !others.is_empty() {
            return Self::Used(others);
        }
        // Nothing is in flight in a paused session.
        let paused = matches!(Opening::of(session, now), Opening::Paused(_));
        let cancelled_long_ago = found.cancelled && recent::was_cancelled_earlier(network, found.id).await;
        if paused || cancelled_long_ago {
            let revoke = revokeSessionCall { sessionKey: session.sessionKey };
            return Self::Ends(revision::call(network.contracts.validator_module, &revoke), None);
        }
        let end = now + SENDING + network.under_way_seconds().unwrap_or(IN_FLIGHT_SECONDS);
        if !Opening::of(session, now).outlasts(end) {
            return Self::Closed;
        }
        match revision::restrict(network, found.workflow.account, session, revision::Restriction::EndAt(end)).await {
            Ok(mut calls) => calls.pop().map_or(Self::Closed, |call| Self::Ends(call, Some(end))),
            Err(error) => Self::Unknown(error.to_string()),
        }
    }

    /// The message to print afterwards.
    #[must_use]
    pub(crate) fn in_words(&self, flags: &str) -> String {
        match self {
            Self::Closed => "Its session is closed, or ends by itself in some minutes.".into(),
            Self::Ends(_, None) => "Its session is closed, too.".into(),
            Self::Ends(_, Some(end)) => format!(
                "Its session ends by itself at {}, so that such an operation can still use it; nothing else does.",
                date(*end)
            ),
            Self::Used(_) | Self::Unknown(_) => self.stays_open(flags).map_or_default(|open| format!("{open}.")),
        }
    }

    /// Why the session stays open, if it does.
    pub(crate) fn stays_open(&self, flags: &str) -> Option<Diagnostic> {
        let open = |why: String| Code::SessionOpen.warning(format!("Its session stays open, because {why}"));
        match self {
            Self::Closed | Self::Ends(..) => None,
            Self::Used(others) => Some(open(format!("{} it, too", using(others)))),
            Self::Unknown(why) => {
                let remedy = format!("`{PROGRAM} revoke{flags}` ends all sessions of the account");
                Some(
                    open(format!("it is unknown whether another workflow uses it ({why})"))
                        .command(Join::Sentence, remedy),
                )
            }
        }
    }
}

/// `workflow 7 uses`, `workflows 7, 9 use`.
fn using(workflows: &[WorkflowId]) -> String {
    let ids: Vec<String> = workflows.iter().map(WorkflowId::to_string).collect();
    match ids.as_slice() {
        [one] => format!("workflow {one} uses"),
        _ => format!("workflows {} use", ids.join(", ")),
    }
}

/// The account's other publications under the same session that are not cancelled. Authors may give several workflows
/// the same `session_key`.
pub(crate) async fn sharing(network: &Network, found: &Found) -> anyhow::Result<Vec<Publication>> {
    let mut all = index::from_state(network, found.workflow.account).await?;
    all.retain(|other| {
        !other.cancelled && other.id != found.id && other.workflow.sessionKey == found.workflow.sessionKey
    });
    Ok(all)
}

/// The workflows that share the session and have not ended.
async fn other_users(network: &Network, found: &Found) -> anyhow::Result<Vec<WorkflowId>> {
    let mut running = Vec::new();
    for other in sharing(network, found).await? {
        let other =
            Found { id: other.id, workflow: other.workflow, cancelled: false, published_at: 0, ..found.clone() };
        if Box::pin(inspect::may_run(network, &other)).await {
            running.push(other.id);
        }
    }
    Ok(running)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_explains_why_a_session_stays_open() {
        let result_of = |closing: Closing| closing.in_words(" --network x");
        assert!(result_of(Closing::Used(vec![7])).contains("workflow 7 uses it"));
        assert!(result_of(Closing::Used(vec![7, 9])).contains("workflows 7, 9 use it"));
        assert!(result_of(Closing::Unknown("no logs".into())).contains("workflow revoke --network x"));
        let call = Call { to: [0; 20], value: [0; 32], data: Vec::new() };
        assert!(result_of(Closing::Ends(call, Some(1_700_000_000))).contains("2023-11-14"));
    }
}
