//! Finds published versions that operators have suspended because their last operations reverted. Publishing the same
//! workflow again resumes it.

use ditto_evaluator::suspending_reverts;
use ditto_protocol::task::WorkflowId;

use crate::chain::inspect;
use crate::chain::network::Network;
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::send::onchain::{self, OnChain};
use crate::send::plan::{self, Target};

/// The suspended versions among those that equal the wanted one, each with a warning that the cause may persist. A
/// version whose results cannot be read from the chain counts as running.
pub(crate) async fn find(
    network: &Network,
    found: &OnChain,
    wanted: &Target,
    decoder: &Decoder,
) -> Vec<(WorkflowId, String)> {
    let mut suspended = Vec::new();
    for earlier in found.earlier.iter().filter(|earlier| plan::is_same(&earlier.workflow, &wanted.workflow, found.now))
    {
        let Ok(found) = onchain::with_session(network, earlier).await else { continue };
        let Ok(status) = inspect::at(network, found, 1, decoder).await else { continue };
        if status.state == State::Resting {
            let id = earlier.id;
            let reason = status.executions.first().and_then(|execution| execution.reason.as_ref());
            let why = reason.map_or_else(String::new, |why| format!(" ({why})"));
            let reverts = suspending_reverts(&status.found.for_operators());
            let warning = format!(
                "workflow {id} is suspended, because its last {reverts} operations reverted{why}. Published again, it runs \
                 again: unless the cause is gone, the account pays for up to {reverts} more"
            );
            suspended.push((id, warning));
        }
    }
    suspended
}
