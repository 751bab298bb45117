//! Finds published versions that operators let rest, because their last operations reverted. Publishing the same
//! workflow again makes it run again.

use ditto_protocol::task::WorkflowId;

use super::onchain::OnChain;
use super::plan::{self, Target};
use crate::workflow::known::Known;
use crate::workflow::watch::network::Network;
use crate::workflow::watch::state::State;
use crate::workflow::watch::{look, standing};
use ditto_workflow::registry::REVERTS;

/// A version that rests.
pub struct Resting {
    pub id: WorkflowId,
    /// Why its last operation reverted.
    why: Option<String>,
}

/// Those of the published versions that equal the wanted one. If the chain does not say how a version's operations
/// ended, it counts as running.
pub async fn among(network: &Network, found: &OnChain, wanted: &Target, known: &Known) -> Vec<Resting> {
    let mut resting = Vec::new();
    for earlier in found.earlier.iter().filter(|earlier| plan::is_same(&earlier.workflow, &wanted.workflow)) {
        let Ok(found) = standing::surrounded(network, earlier.id, earlier.workflow.clone(), false, None).await else {
            continue;
        };
        let Ok(standing) = look::at(network, found, 1, known).await else { continue };
        if standing.state == State::Resting {
            let why = standing.executions.first().and_then(|execution| execution.reason.clone());
            resting.push(Resting { id: earlier.id, why });
        }
    }
    resting
}

impl Resting {
    /// Warns that the reason may still be there.
    #[must_use]
    pub fn in_words(&self) -> String {
        let why = self.why.as_ref().map_or_else(String::new, |why| format!(" ({why})"));
        format!(
            "workflow {} rests, because its last {REVERTS} operations reverted{why}. Published again, it runs again: unless the \
             cause is gone, the account pays for up to {REVERTS} more",
            self.id
        )
    }
}
