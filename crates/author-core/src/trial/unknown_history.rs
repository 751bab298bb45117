//! Reports the history that an endpoint does not serve, so that no view mistakes a gap for health.

use ditto_evaluator::internal::{Code, Diagnostic, Join};

use crate::chain::executions::Ended;
use crate::chain::history::Chains;
use crate::chain::holding;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::published::{self, Found};

/// The diagnostic's value that names what is unknown.
const UNKNOWN: &str = "unknown";

/// The most important fact about a running workflow that cannot be read.
pub(super) async fn of(network: &Network, status: &WorkflowStatus) -> Option<Diagnostic> {
    let note = |name: &str, what: &str| {
        let message = format!("it is unknown {what}, because the endpoint does not serve enough history");
        let note = Code::EndpointIncomplete.note(message).with(UNKNOWN, name);
        Some(note.remedy(Join::Sentence, "Use one that keeps old logs, and searches more blocks at once"))
    };
    if status.may_be_unfinished {
        note("progress", "whether its last run has finished")
    } else if has_unknown_events(network, &status.found).await {
        note("events", "which events wait for it")
    } else if status.latest().is_some_and(|last| last.ended == Ended::Unknown) {
        note("result", "whether its last execution succeeded")
    } else if published::publication_time(network, &status.found).await.is_none() {
        note("publication", "whether it has missed a run")
    } else {
        None
    }
}

/// Whether a diagnostic says that a workflow's health is unknown.
pub fn is_reported_by(diagnostic: &Diagnostic) -> bool {
    diagnostic.code == Code::EndpointIncomplete && diagnostic.values.contains_key(UNKNOWN)
}

/// Whether events may wait that the search did not find. A chain without an endpoint is reported with the losses.
pub(crate) async fn has_unknown_events(network: &Network, found: &Found) -> bool {
    if found.for_operators().events().next().is_none() {
        return false;
    }
    let chains = match Chains::open(network, found).await {
        Ok(Some(chains)) => chains,
        Ok(None) => return lacks_recent_events(network, found).await,
        Err(_) => return true,
    };
    let Some(chains) = chains.with_sources(&[]).await else { return false };
    chains.waiting().await.is_err() || chains.lacks_events()
}

/// For a workflow without cursors, whose health depends on the last event in the recent blocks.
async fn lacks_recent_events(network: &Network, found: &Found) -> bool {
    let Network { rpc, block, .. } = network;
    let workflow = found.for_operators();
    for (_, event) in workflow.events() {
        if event.chain_id != rpc.chain() {
            continue;
        }
        let Ok(recent) = holding::last(rpc, block, event).await else { return true };
        if recent.logs.is_empty() && recent.from > holding::first_recent(block) {
            return true;
        }
    }
    false
}
