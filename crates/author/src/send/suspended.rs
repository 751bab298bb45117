//! Finds published versions that operators have suspended because their last operations reverted. Publishing the same
//! workflow again resumes it.

use ditto_evaluator::suspending_reverts;
use ditto_protocol::task::WorkflowId;

use crate::chain::network::Network;
use crate::chain::{inspect, published};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::send::onchain::OnChain;
use crate::send::plan::{self, Target};

/// A suspended version.
pub(crate) struct Suspended {
    pub id: WorkflowId,
    /// Why its last operation reverted.
    why: Option<String>,
    /// The number of reverts that suspend it.
    reverts: usize,
}

/// The suspended versions among those that equal the wanted one. A version whose results cannot be read from the chain
/// counts as running.
pub(crate) async fn find(network: &Network, found: &OnChain, wanted: &Target, decoder: &Decoder) -> Vec<Suspended> {
    let mut suspended = Vec::new();
    for earlier in found.earlier.iter().filter(|earlier| plan::is_same(&earlier.workflow, &wanted.workflow, found.now))
    {
        let Ok(found) = published::surrounded(network, earlier.id, earlier.workflow.clone(), false, None).await else {
            continue;
        };
        let Ok(status) = inspect::at(network, found, 1, decoder).await else { continue };
        if status.state == State::Resting {
            let why = status.executions.first().and_then(|execution| execution.reason.clone());
            suspended.push(Suspended {
                id: earlier.id,
                why,
                reverts: suspending_reverts(&status.found.for_operators()),
            });
        }
    }
    suspended
}

impl Suspended {
    /// Warns that the cause may persist.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        let why = self.why.as_ref().map_or_else(String::new, |why| format!(" ({why})"));
        let reverts = self.reverts;
        format!(
            "workflow {} is suspended, because its last {reverts} operations reverted{why}. Published again, it runs again: unless the \
             cause is gone, the account pays for up to {reverts} more",
            self.id
        )
    }
}
