//! The scheduler's input and output for one slot. With these, [`Agenda`](super::agenda::Agenda) is a pure state machine: it
//! takes no lock, sends no request, reads no clock and changes nothing outside itself.

use std::sync::Arc;

use alloy::primitives::U256;
use ditto_chain::ContractsConfig;
use ditto_protocol::clock::Slot;
use ditto_protocol::paymaster::Payer;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use crate::due::TriggerCheck;
use crate::slot_state::hints::Sleep;

/// The target chain, and Ditto's contracts there.
#[derive(Clone, Copy)]
pub(super) struct TargetChain {
    pub id: u64,
    pub contracts: ContractsConfig,
}

/// What the trigger rules say about a workflow in the slot. No method blocks or has a side effect.
pub(super) trait Timetable: Sync {
    /// Its checks in this slot.
    fn checks(&self, workflow: &Arc<Workflow>) -> Vec<TriggerCheck>;
    /// A lower bound, `from` or later, for the slot of its next check; `None` if it never has one again.
    fn next_check(&self, workflow: &Workflow, from: Slot) -> Option<Slot>;
    /// The slot at which its checks end; `None` if it is valid forever.
    fn expiry(&self, workflow: &Workflow) -> Option<Slot>;
    /// The first slot that starts at this second or later.
    fn slot_from(&self, workflow: &Workflow, second: u64) -> Slot;
    /// Whether it gets a new due time before an old one would be retried. Skipping a slot then needs no record.
    fn is_continuous(&self, workflow: &Workflow) -> bool;
    /// Whether it has event triggers, and every change of their events wakes it.
    fn follows_events(&self, workflow: &Arc<Workflow>) -> bool;
    /// Whether its events are unknown until a search in the background ends, which wakes it.
    fn awaits_events(&self, workflow: &Arc<Workflow>) -> bool;
    /// The payer to which its reads are charged.
    fn payer(&self, workflow: &Workflow) -> Payer;
}

/// The slot that is being planned.
#[derive(Clone, Copy)]
pub(super) struct Now<'a> {
    pub slot: Slot,
    pub start_seconds: u64,
    pub pins: &'a [Pin],
    /// The least funds for an operation, in wei.
    pub prefund: U256,
    pub rules: &'a dyn Timetable,
}

/// What the scheduler asks its caller to do.
#[derive(Default)]
pub(super) struct Step {
    /// Evaluate these.
    pub checks: Vec<TriggerCheck>,
    /// The workflows in `checks` that are only rechecked, and are expected to have no work.
    pub sleepers: Vec<(WorkflowId, Sleep)>,
    /// Close these due times of sleepers, so that they are not retried.
    pub empty_runs: Vec<(WorkflowId, Slot)>,
    /// Follow these workflows' events, although their first check may be far away.
    pub subscribe: Vec<Arc<Workflow>>,
    /// Stop following these workflows' events.
    pub unsubscribe: Vec<Arc<Workflow>>,
}
