//! The size of batches that a rollup's sequencer includes.
//!
//! A sequencer may accept a transaction above some compressed size, and then skip it with all later nonces until the
//! submitter cancels it. That size changes while the rollup throttles, and no endpoint reports it. So every operator watches
//! the batches that it approves. If one is overdue and the aggregator has cancelled a transaction meanwhile, the limit becomes
//! half of its size, and grows back after a pause.
//!
//! An operation above the limit is not proposed. If it was the cause, its workflow also waits for a time that doubles, so it
//! cannot stall the others whenever the limit has grown back.

mod review;

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, U256};
use ditto_chain::{Head, RpcError};
use ditto_protocol::Chain;
use ditto_protocol::network::{
    COMPRESSED_BATCH_BYTES, NetworkConfig, SMALL_BATCH_BYTES, compressed_bytes, compressed_bytes_alone,
};
use ditto_protocol::task::{ConsentTerms, Task, WorkflowId};
use futures::future::try_join_all;
use parking_lot::Mutex;

pub(crate) use self::review::Review;

/// From this age of its pin on, a batch is reviewed in every slot. A submitter has cancelled a skipped one by then.
const OVERDUE_SECONDS: u64 = 4;
/// A submitter cancels a transaction when it expires, and a block shows that within this time.
const CANCELLATION_SECONDS: u64 = 3;
/// A lowered limit stays for this many validities. Then it doubles in each further one.
const PAUSE_VALIDITIES: u64 = 4;
/// The longest back-off of a workflow, so that it is still tried once a day.
const LONGEST_WAIT_SECONDS: u64 = 86_400;
/// Most batches that are watched, and most workflows that wait: more than a chain includes within a validity.
const MAX_RECORDS: usize = 4_096;

/// What a slot's batches may contain.
#[derive(Debug)]
pub struct SlotBytes {
    /// The compressed size of a batch.
    pub(crate) limit: usize,
    /// The workflows whose large operations are not proposed.
    waiting: HashSet<WorkflowId>,
}

impl SlotBytes {
    pub(crate) fn new(limit: usize) -> Self {
        Self { limit, waiting: HashSet::new() }
    }

    pub(crate) fn allows(&self, task: &Task) -> bool {
        let bytes = compressed_bytes_alone(&task.op.call_data);
        bytes <= SMALL_BATCH_BYTES || (bytes <= self.limit && !self.waiting.contains(&task.occurrence.workflow))
    }
}

/// Estimates the largest batch that the sequencer includes. All times are the Unix seconds of pins.
#[derive(Debug, Default)]
pub(crate) struct ByteLimit(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The approved batches that have not expired.
    approved: Vec<Batch>,
    /// The limit when it was last lowered.
    lowered: Option<Observation>,
    /// The largest batch that has executed recently.
    included: Option<Observation>,
    waiting: HashMap<WorkflowId, Wait>,
}

#[derive(Clone, Copy, Debug)]
struct Observation {
    bytes: usize,
    time: u64,
}

#[derive(Clone, Copy, Debug)]
struct Wait {
    /// The size of the operation that expired.
    bytes: usize,
    seconds: u64,
    until: u64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Batch {
    bytes: usize,
    pin: BlockNumHash,
    /// The time of its pin.
    valid_after: u64,
    overdue_at: u64,
    valid_until: u64,
    largest: Operation,
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    workflow: WorkflowId,
    account: Address,
    nonce: U256,
    /// The size of a batch with only this operation.
    bytes: usize,
}

impl ByteLimit {
    /// Watches the approved tasks of a batch, whose slot has this `extension` for a distant endpoint.
    pub(crate) fn approved(&self, tasks: &[&Task], pin: Head, extension: Duration) {
        let sizes: Vec<usize> = tasks.iter().map(|task| compressed_bytes(&task.op.call_data)).collect();
        let Some((task, size)) = tasks.iter().zip(&sizes).max_by_key(|(_, size)| **size) else { return };
        let largest = Operation {
            workflow: task.occurrence.workflow,
            account: task.op.sender,
            nonce: task.op.nonce,
            bytes: COMPRESSED_BATCH_BYTES + size,
        };
        let bytes = COMPRESSED_BATCH_BYTES + sizes.iter().sum::<usize>();
        let mut state = self.0.lock();
        if (tasks.len() > 1 || bytes > SMALL_BATCH_BYTES) && state.approved.len() < MAX_RECORDS {
            let ConsentTerms { valid_after, valid_until, .. } = task.terms;
            let pin = BlockNumHash::new(pin.number, pin.hash);
            let overdue_at =
                (valid_after + OVERDUE_SECONDS + extension.as_secs()).min(valid_until + CANCELLATION_SECONDS);
            state.approved.push(Batch { bytes, pin, valid_after, overdue_at, valid_until, largest });
        }
    }

    /// The limits at a pin's time.
    pub(crate) fn at(&self, network: &NetworkConfig, time: u64, validity: u64) -> SlotBytes {
        let state = self.0.lock();
        let chain_limit =
            Chain::by_id(network.target_chain).and_then(|chain| chain.compressed_bytes).unwrap_or(usize::MAX);
        let waiting = state.waiting.iter().filter(|(_, wait)| time < wait.until).map(|(workflow, _)| *workflow);
        SlotBytes { waiting: waiting.collect(), ..SlotBytes::new(chain_limit.min(state.limit(time, validity))) }
    }

    /// The batches that are overdue at this time, the largest first. Expired ones are returned for the last time. Those from
    /// before the limit was last lowered are left out, because they may only have waited behind the batch that caused that.
    pub(crate) fn overdue(&self, time: u64) -> Vec<Batch> {
        let mut state = self.0.lock();
        let since = state.lowered.map_or(0, |lowered| lowered.time + 1);
        state.approved.retain(|batch| batch.valid_after >= since);
        let mut overdue = state.approved.clone();
        overdue.retain(|batch| batch.overdue_at <= time);
        overdue.sort_by_key(|batch| Reverse(batch.bytes));
        state.approved.retain(|batch| time < batch.valid_until + CANCELLATION_SECONDS);
        overdue
    }

    /// Reads which of these batches have executed, and lowers the limit if the largest has not.
    pub(crate) async fn review(&self, overdue: &[Batch], review: &Review) -> Result<(), RpcError> {
        let Some((largest, others)) = overdue.split_first() else { return Ok(()) };
        let time = review.pin.timestamp;
        if review.has_executed(largest).await? {
            let mut state = self.0.lock();
            state.include(largest, time);
            state.forget_overdue(time);
            return Ok(());
        }
        if review.is_full || !review.has_cancelled_since(largest.pin).await? {
            return Ok(());
        }
        let executed = try_join_all(others.iter().map(|batch| review.has_executed(batch))).await?;
        let mut state = self.0.lock();
        for (batch, _) in others.iter().zip(executed).filter(|(_, has_executed)| *has_executed) {
            state.include(batch, time);
        }
        state.expire(largest, time, review.validity);
        state.forget_overdue(time);
        Ok(())
    }
}

impl State {
    fn limit(&self, time: u64, validity: u64) -> usize {
        let Some(lowered) = self.lowered else { return usize::MAX };
        let validities = time.saturating_sub(lowered.time) / validity.max(1);
        let doublings = (validities + 1).saturating_sub(PAUSE_VALIDITIES);
        lowered.bytes.saturating_mul(2_usize.saturating_pow(doublings.try_into().unwrap_or(u32::MAX)))
    }

    fn forget_overdue(&mut self, time: u64) {
        self.approved.retain(|batch| time < batch.overdue_at);
    }

    /// The size of the largest batch that was seen to execute since this time.
    fn included_since(&self, time: u64) -> usize {
        self.included.filter(|included| included.time >= time).map_or(0, |included| included.bytes)
    }

    fn include(&mut self, batch: &Batch, time: u64) {
        if batch.bytes >= self.included_since(time.saturating_sub(OVERDUE_SECONDS)) {
            self.included = Some(Observation { bytes: batch.bytes, time });
        }
        let Operation { workflow, bytes, .. } = batch.largest;
        if self.waiting.get(&workflow).is_some_and(|wait| bytes >= wait.bytes) {
            self.waiting.remove(&workflow);
        }
    }

    /// Records a batch that a sequencer may have skipped.
    fn expire(&mut self, batch: &Batch, time: u64, validity: u64) {
        let included = self.included_since(batch.valid_after);
        let is_outdated = self.lowered.is_some_and(|lowered| batch.valid_after <= lowered.time);
        if is_outdated || batch.bytes <= included {
            return;
        }
        let limit = included.max(self.limit(time, validity).min(batch.bytes / 2));
        self.lowered = Some(Observation { bytes: limit, time });
        tracing::warn!(bytes = batch.bytes, limit, "a batch was not included; proposing smaller ones for a while");
        if batch.largest.bytes <= limit.max(SMALL_BATCH_BYTES) {
            return;
        }
        self.waiting.retain(|_, wait| time < wait.until + LONGEST_WAIT_SECONDS);
        let last = self.waiting.get(&batch.largest.workflow);
        let seconds = last.map_or(PAUSE_VALIDITIES * validity, |last| 2 * last.seconds).min(LONGEST_WAIT_SECONDS);
        if last.is_some() || self.waiting.len() < MAX_RECORDS {
            self.waiting
                .insert(batch.largest.workflow, Wait { bytes: batch.largest.bytes, seconds, until: time + seconds });
        }
    }
}

#[cfg(test)]
mod tests;
