//! Reads the last executions of an old serial workflow from the bitmap, backwards, so that the cost follows the time since
//! those executions and not the workflow's age.
//!
//! The read ends when it has as many executions as the lane's nonce counts. Without a `count` it may end sooner, because the
//! rules look back only to the last whole success, and to the success before the last one.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::spentWordsCall;
use ditto_chain::internal::yield_to_due_work;
use ditto_chain::{Batcher, RpcError};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Region, Share, WorkflowId};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use super::bitmap::WORDS;
use super::records::{Executed, Execution, Record};
use crate::observe::failures::Failures;
use crate::pipeline::messages::SlotContext;
use crate::pipeline::plan::due::Unknown;

/// A multiple of every region's slots per word.
pub(super) const WORD_SLOTS: Slot = 256;
/// The slots of the first step back. Later steps grow with the distance, up to one call for the densest region.
const FIRST_SLOTS: Slot = 64 * WORD_SLOTS;
const MOST_SLOTS: Slot = WORDS * WORD_SLOTS / 2;
/// Reads in progress. Each keeps a node's thread busy.
const CONCURRENT: usize = 4;
/// Most reads that wait, or whose result no check has used yet.
const MAX_TAILS: usize = 65_536;
/// A workflow with more executions and a `count` reads the bitmap forwards, which keeps only a sum.
pub(super) const MAX_EXECUTIONS: u64 = 4_096;
const REGIONS: [Region; 3] = [Region::Whole, Region::Parts, Region::Discards];

/// What a check needs of a publication's executions.
pub(crate) struct Needs<S> {
    /// Their number, and not only the last ones.
    pub count: bool,
    /// Reads the result of the execution in a slot.
    pub succeeded: S,
}

/// A publication whose executions are all in its lane.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Lane {
    pub workflow: WorkflowId,
    pub account: Address,
    /// At or before the publication, and a multiple of [`WORD_SLOTS`].
    pub first: Slot,
}

/// The executions in slots that no reorganisation changes any more.
#[derive(Clone)]
struct Tail {
    slots: Range<Slot>,
    /// The newest first.
    executions: Vec<Execution>,
}

type SharedTail = Arc<tokio::sync::Mutex<Tail>>;

pub(super) struct Tails {
    node: Batcher,
    module: Address,
    pins: watch::Receiver<BlockNumHash>,
    failures: Arc<Failures>,
    /// Each is locked while it is read.
    tails: Mutex<HashMap<Lane, SharedTail>>,
    permits: Semaphore,
}

impl Tails {
    pub(super) fn new(
        node: Batcher,
        module: Address,
        pins: watch::Receiver<BlockNumHash>,
        failures: Arc<Failures>,
    ) -> Self {
        Self { node, module, pins, failures, tails: Mutex::default(), permits: Semaphore::new(CONCURRENT) }
    }

    /// The record of a lane with this nonce at the slot's pin. The slots before `settled` no longer change. A long read
    /// continues in the background, for a later check.
    pub(super) async fn record<F: Future<Output = Result<bool, Unknown>>>(
        self: &Arc<Self>,
        lane: Lane,
        next: u64,
        settled: Slot,
        needs: Needs<impl Fn(Slot) -> F>,
        context: &SlotContext,
    ) -> Result<Record, Unknown> {
        let shared = self.tail(lane, settled);
        let mut tail = shared.try_lock().map_err(|_| Unknown)?.clone();
        let unsettled = tail.slots.end..(context.slot + 1).next_multiple_of(WORD_SLOTS);
        let newest = self.read(lane, unsettled, context.head.hash).await.map_err(|error| self.unread(&error))?;
        loop {
            let mut executions = [&newest[..], &tail.executions[..]].concat();
            let is_whole = executions.len() as u64 >= next || tail.slots.start <= lane.first;
            let has_last_run = add_results(&mut executions, &needs.succeeded).await;
            if is_whole || (!needs.count && has_last_run == Ok(true)) {
                let mut executed = Executed::default();
                executions.into_iter().rev().for_each(|execution| executed.push(execution));
                return Ok(Record { next, is_seeded: true, is_partial: !is_whole, executed });
            }
            let all = usize::try_from(next).unwrap_or(usize::MAX);
            // An endpoint may lack a result that the rules turn out not to need, unless it is the last one.
            if has_last_run.is_err() && (next > MAX_EXECUTIONS || executions[0].success.is_none()) {
                return Err(Unknown);
            }
            let wanted = if needs.count { all } else { all.min(executions.len().max(1) + 1) };
            tail = self.extend(lane, shared.clone(), wanted - newest.len(), context).await?;
        }
    }

    /// Drops a read whose result is in the index.
    pub(super) fn forget(&self, lane: Lane) {
        self.tails.lock().remove(&lane);
    }

    fn tail(&self, lane: Lane, settled: Slot) -> SharedTail {
        let mut tails = self.tails.lock();
        if tails.len() >= MAX_TAILS {
            tails.retain(|_, tail| tail.try_lock().is_err());
        }
        let empty = || Arc::new(Tail { slots: settled..settled, executions: Vec::new() }.into());
        let tail = tails.entry(lane).or_insert_with(empty);
        // A verifier may go back in time, and the slots since an abandoned read must fit into one call.
        if tail.try_lock().is_ok_and(|tail| !(tail.slots.end..tail.slots.end + MOST_SLOTS / 2).contains(&settled)) {
            *tail = empty();
        }
        tail.clone()
    }

    /// Reads further back, until the tail has this many executions or reaches the publication.
    async fn extend(
        self: &Arc<Self>,
        lane: Lane,
        tail: SharedTail,
        wanted: usize,
        context: &SlotContext,
    ) -> Result<Tail, Unknown> {
        let mut tail = tail.try_lock_owned().map_err(|_| Unknown)?;
        let tails = self.clone();
        let reading = tokio::spawn(async move {
            while tail.executions.len() < wanted && tail.slots.start > lane.first {
                // One step at a time, so that short reads pass long ones. The semaphore is never closed.
                let _permit = tails.permits.acquire().await;
                yield_to_due_work(tails.node.rpc()).await;
                let Range { start, end } = tail.slots;
                let from = start.saturating_sub((4 * (end - start)).clamp(FIRST_SLOTS, MOST_SLOTS)).max(lane.first);
                // A full node keeps only recent state, and every later block has the same words.
                tails.pins.has_changed().map_err(|_| Unknown)?;
                let pin = *tails.pins.borrow();
                tail.executions
                    .extend(tails.read(lane, from..start, pin.hash).await.map_err(|error| tails.unread(&error))?);
                tail.slots.start = from;
            }
            Ok(tail.clone())
        });
        // The rest of the slot belongs to the other checks.
        let patience = context.end.remaining().map_or(std::time::Duration::MAX, |left| left / 2);
        tokio::time::timeout(patience, reading).await.map_err(|_| Unknown)?.map_err(|_| Unknown)?
    }

    /// The executions in whole words, the newest first.
    async fn read(&self, lane: Lane, slots: Range<Slot>, block: B256) -> Result<Vec<Execution>, RpcError> {
        let of_region = |region: Region| {
            let first = slots.start / region.slots();
            let count = slots.end / region.slots() - first;
            let call = spentWordsCall {
                account: lane.account,
                first: region.word(lane.workflow, first),
                count: U256::from(count),
            };
            async move {
                let words = self.node.call_at_node(self.module, &call, block).await?;
                if words.len() as u64 != count {
                    return Err(RpcError::shape(self.node.rpc().chain(), "spentWords() gave another number of words"));
                }
                let used = (first..).zip(words).filter(|(_, bits)| !bits.is_zero());
                let found = used.flat_map(|(word, bits)| region.executed(word, bits));
                Ok(found.map(|(slot, share)| Execution { slot, share, success: None }).collect::<Vec<_>>())
            }
        };
        let mut executions = futures::future::try_join_all(REGIONS.map(of_region)).await?.concat();
        executions.sort_by_key(|execution| std::cmp::Reverse(execution.slot));
        Ok(executions)
    }

    fn unread(&self, error: &RpcError) -> Unknown {
        self.failures.explain("cannot count executions", error);
        Unknown
    }
}

/// Reads results, the newest first, until there are two successes and one of them is whole. Returns whether there are.
async fn add_results<F: Future<Output = Result<bool, Unknown>>>(
    executions: &mut [Execution],
    succeeded: &impl Fn(Slot) -> F,
) -> Result<bool, Unknown> {
    let mut successes = 0;
    let mut has_whole = false;
    for execution in executions {
        let is_whole = execution.share == Share::Whole;
        if successes >= 2 && !is_whole {
            continue;
        }
        let success = succeeded(execution.slot).await?;
        execution.success = Some(success);
        successes += usize::from(success);
        has_whole |= success && is_whole;
        if successes >= 2 && has_whole {
            return Ok(true);
        }
    }
    Ok(false)
}
