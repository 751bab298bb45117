//! Finds the run that an edit of a workflow could lose.

use ditto_workflow::registry::triggers::Trigger;

use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::trial::overdue::{OverdueCheck, due_at};

/// The due time of a run that has not executed yet, would act, and is still within `late_hours`.
pub(crate) async fn open_run(network: &Network, status: &WorkflowStatus, published: u64) -> Option<u64> {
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
    // Without endpoints of its own there is no dry run, and the run is assumed to act.
    #[cfg(unix)]
    if !network.chains.is_empty() {
        return crate::trial::missed::would_act(&check, status, due).await.map(|_| due);
    }
    Some(due)
}
