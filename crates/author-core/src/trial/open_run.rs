//! Finds the run that an edit of a workflow could lose.

use ditto_workflow::registry::triggers::Trigger;
use futures::future::BoxFuture;

use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::trial::overdue::{OverdueCheck, due_at};

/// Dry-runs the run that was due at a Unix time, and returns whether it makes calls.
pub type WouldAct = for<'a> fn(&'a OverdueCheck<'a>, &'a WorkflowStatus, u64) -> BoxFuture<'a, bool>;

/// The due time of a run that has not executed yet, would act, and is still within `late_hours`.
pub(crate) async fn open_run(
    network: &Network,
    status: &WorkflowStatus,
    published: u64,
    would_act: Option<WouldAct>,
) -> Option<u64> {
    let is_condition = |trigger: &Trigger| matches!(trigger, Trigger::Condition(_) | Trigger::Limit(_));
    // A condition that holds is not lost in an edit.
    if status.found.triggers().ok()?.iter().all(is_condition) {
        return None;
    }
    let check = OverdueCheck { network, nodes: &[], patience: 0, published };
    let due = due_at(&check, status, &mut None).await?;
    // Events wait five minutes longer.
    let grace = if status.found.for_operators().is_scheduled() { 0 } else { 300 };
    if due.saturating_add(status.found.options().late_hours * 3_600 + grace) < network.block.timestamp {
        return None;
    }
    match would_act.filter(|_| !network.chains.is_empty()) {
        Some(would_act) => would_act(&check, status, due).await.then_some(due),
        // Without a sandbox and endpoints of its own there is no dry run, and the run is assumed to act.
        None => Some(due),
    }
}
