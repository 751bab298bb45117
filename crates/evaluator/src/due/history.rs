//! What the rules read from the chains, and from an operator's own records.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::OutcomeDecoder;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::PinTimes;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_protocol::userop::{Sequences, nonce_keys};
use ditto_sandbox_api::Event;
use ditto_workflow::registry::triggers::{Condition, EventFilter};
use ditto_workflow::registry::{Publication, Workflow};

use crate::cursor::Position;
use crate::trailer::Trailer;

/// Executions of each kind whose slots are kept: more than workflows with a count usually have. Older ones count as
/// successes, so all operators must keep the same number.
const RECENT: usize = 256;

/// An endpoint did not answer in time, so it is unknown whether a workflow is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a trigger could not be checked")]
pub struct Unknown;

/// An executed operation of a workflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Execution {
    /// The slot of its occurrence.
    pub slot: Slot,
    pub share: Share,
    /// Whether its calls succeeded. The module's bitmap does not show that.
    pub success: Option<bool>,
}

/// A publication's executions, with any result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Executed {
    /// The number of those that count towards a limit.
    pub count: u64,
    /// The latest ones. Those of one share are in order.
    pub recent: Vec<Execution>,
    /// The sequence numbers that follow these executions in the publication's lane. `None` if the caller builds no operation
    /// for the chain, or the publication has no lane.
    pub sequences: Option<Sequences>,
}

impl Executed {
    /// The number of all executions, also those without calls. `None` if there are more of those than it keeps.
    #[must_use]
    pub fn operations(&self) -> Option<u64> {
        let without_calls = self.recent.iter().filter(|execution| !execution.share.makes_calls()).count();
        (without_calls < RECENT).then_some(self.count + without_calls as u64)
    }

    /// Adds a later execution. Each share has its own capacity, so a long run does not push out its first operation.
    pub fn push(&mut self, execution: Execution) {
        self.count += u64::from(execution.share.makes_calls());
        self.recent.push(execution);
        if self.recent.len() > RECENT {
            let same = (0..self.recent.len()).filter(|index| self.recent[*index].share == execution.share);
            if let Some(oldest) = same.rev().nth(RECENT) {
                self.recent.remove(oldest);
            }
        }
    }
}

/// Whether the operation in a log of the EntryPoint succeeded; `None` unless it used the occurrence's lane at this module.
/// The first such log after the occurrence's pin belongs to that occurrence, because the next operation in the lane is
/// decided only when this one is visible.
#[must_use]
pub fn outcome_in(module: Address, topics: &[B256], data: &[u8], occurrence: Occurrence) -> Option<bool> {
    let outcome = OutcomeDecoder::default().decode(topics, data)?;
    let key: U256 = outcome.nonce >> 64;
    let is_in = |lane| nonce_keys(module, lane).contains(&key);
    (is_in(occurrence.workflow_lane()) || is_in(occurrence.lane())).then_some(outcome.failure.is_none())
}

/// The chains at one slot's pins.
///
/// The default methods suit a caller that keeps no records, and only asks what is owed. Operators override them to decide in
/// which slot they attempt it.
pub trait History {
    fn pin_times(&self, chain: u64) -> PinTimes<'_>;

    async fn executions(&self, publication: Publication) -> Result<Executed, Unknown>;

    /// The result of an execution that [`Self::executions`] reports without one.
    async fn succeeded(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown>;

    /// Whether an execution belongs to a network that this one succeeds.
    async fn is_inherited(&self, account: Address, execution: Occurrence, share: Share) -> Result<bool, Unknown>;

    /// The trailer of an execution that has one.
    async fn trailer(&self, account: Address, execution: Occurrence) -> Result<Arc<Trailer>, Unknown>;

    /// Whether an execution has a trailer. The network of an inherited one may have had an older module or edition.
    async fn has_trailer(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown>;

    /// The last block at or before a Unix time, among a pin and its ancestors; `None` if the chain is younger.
    async fn block_at(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown>;

    /// The timestamp of a pin or of one of its ancestors.
    async fn block_time(&self, pin: Pin, number: u64) -> Result<u64, Unknown>;

    /// The logs of a workflow's trigger from a position up to the pin, by block and index: all of them, or more than this
    /// many runs can get.
    async fn logs(
        &self,
        workflow: &Arc<Workflow>,
        trigger: (u8, &EventFilter),
        range: (Position, Pin),
        runs: usize,
    ) -> Result<Vec<Event>, Unknown>;

    /// The return data of a condition's call at a block; empty if it reverts.
    async fn answer(&self, condition: &Condition, block: Pin) -> Result<Bytes, Unknown>;

    /// Whether the endpoint has finalized a chain's block.
    async fn is_final(&self, chain: u64, number: u64) -> bool;

    /// Whether some slots use a greater age than the wait for finality. A caller that looks at a single slot does not want that.
    fn draws_ages(&self) -> bool {
        true
    }

    /// Whether each feed trigger has a value that is newer than the run of the slot `served`.
    fn has_new_values(&self, _workflow: &Workflow, _served: Option<Slot>) -> bool {
        true
    }

    /// Whether an operation may still execute. `executed` is the slot of the last one that the chain shows.
    fn is_in_flight(&self, _workflow: WorkflowId, _executed: Option<Slot>) -> bool {
        false
    }

    /// Whether the script had nothing to do at this due time, or at a later one.
    fn had_nothing_to_do(&self, _workflow: WorkflowId, _due_slot: Slot) -> bool {
        false
    }

    /// Whether a due time is attempted in this slot. Its retries count from `could_act`.
    fn is_attempted(&self, _workflow: &Workflow, _due_slot: Slot, _could_act: Slot, _executed: Option<Slot>) -> bool {
        true
    }

    /// Whether a run whose last success has the slot `last` is attempted in this one.
    fn is_continued(&self, _workflow: WorkflowId, _last: Slot, _executed: Option<Slot>) -> bool {
        true
    }
}
