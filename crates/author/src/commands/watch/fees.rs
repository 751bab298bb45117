//! Warns before a rising base fee stops a watched workflow.

use crate::chain::headroom::{Headroom, is_above_transaction_cap};
use crate::chain::inspect::WorkflowStatus;
use crate::model::trouble::Kind;

/// Adds to a workflow's `troubles` that the base fee is close to what its funds cover.
pub(super) fn check_funds(headroom: &Headroom, status: &mut WorkflowStatus, troubles: &mut Vec<(Kind, String)>) {
    let near = headroom.nearly_reached();
    match troubles.iter_mut().find(|(kind, _)| *kind == Kind::Low) {
        Some((_, text)) => *text += &format!(". For gas, {}", headroom.in_words()),
        // A workflow that cannot run now has a more urgent report.
        None if status.is_failing() => {}
        None => troubles.extend(near.iter().map(|near| (Kind::Low, format!("stops if fees rise: {near}")))),
    }
    status.diagnostics.extend(near);
}

/// Names the nodes' cap on a transaction's fee. It is no trouble by itself, because the submitter's node may allow more.
pub(super) fn explain_missed(headroom: &Headroom, status: &mut WorkflowStatus, troubles: &mut [(Kind, String)]) {
    if let Some((_, text)) = troubles.iter_mut().find(|(kind, _)| *kind == Kind::Missed)
        && let Some(capped) = headroom.transaction_cap().filter(is_above_transaction_cap)
    {
        *text += &format!(". The probable cause: {capped}");
        status.diagnostics.push(capped);
    }
}
