//! Names the workflows whose conditions need older state than this operator's endpoints have.

use std::collections::BTreeMap;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

/// Most workflows that are remembered and named.
const MAX_WORKFLOWS: usize = 5;
/// Slots for which a failure is shown. A workflow that waits for finality reads its oldest block once in this many slots.
const SHOWN_SLOTS: Slot = 64;

#[derive(Default)]
pub(super) struct OldState {
    /// The slot of each workflow's last failure.
    workflows: BTreeMap<WorkflowId, Slot>,
    last_cause: String,
}

impl OldState {
    pub(super) fn note(&mut self, workflow: WorkflowId, slot: Slot, cause: String) {
        self.workflows.retain(|_, last| last.abs_diff(slot) <= SHOWN_SLOTS);
        if self.workflows.len() >= MAX_WORKFLOWS && !self.workflows.contains_key(&workflow) {
            return;
        }
        if self.workflows.insert(workflow, slot).is_none() {
            tracing::warn!(workflow, error = cause, "abstaining on a condition that needs old state");
        }
        self.last_cause = cause;
    }

    pub(super) fn warning(&self, now: Slot) -> Option<String> {
        let recent = self.workflows.iter().filter(|(_, last)| last.abs_diff(now) <= SHOWN_SLOTS);
        let ids: Vec<String> = recent.map(|(id, _)| id.to_string()).collect();
        let noun = match ids.len() {
            0 => return None,
            1 => "workflow",
            MAX_WORKFLOWS => "at least workflows",
            _ => "workflows",
        };
        let ids = ids.join(", ");
        Some(format!("this operator abstains on {noun} {ids}, whose conditions need old state: {}", self.last_cause))
    }
}
