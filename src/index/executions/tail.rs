//! Reads the last executions of an old serial workflow from the bitmap, backwards, so that the cost does not follow the
//! workflow's age. Old state, where the endpoint has it, lets the read skip the time between executions.
//!
//! The read ends when it has as many executions as the lane's nonce counts. Without a `count` it may end sooner, because the
//! rules look back only to the last whole success, and to the success before the last one.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use ditto_chain::{
    Batcher, ContractsConfig, MAX_SPENT_WORDS, RpcError, complete_spent_words, spent_words_call, yield_to_due_work,
};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::{Region, Share, WorkflowId};
use ditto_protocol::userop::nonce_keys;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use super::old_nonces::OldNonces;
use super::records::{Executed, Execution, Record};
use crate::index::Unknown;
use crate::observe::failures::Failures;
use crate::slot_state::context::SlotContext;

/// A multiple of every region's slots per word.
pub(super) const WORD_SLOTS: Slot = 256;
/// The slots of the first step back. Later steps grow by a factor, up to one call for the densest region.
const FIRST_SLOTS: Slot = 64 * WORD_SLOTS;
const GROWTH: Slot = 4;
const MAX_SLOTS: Slot = MAX_SPENT_WORDS * WORD_SLOTS / 2;
/// Finding an execution's time from old nonces takes about as many requests as reading this many slots.
const DATING_SLOTS: Slot = 8 * MAX_SLOTS;
/// Reads in progress. Each keeps a node's thread busy.
const CONCURRENT: usize = 4;
/// Most reads that wait, or whose result no check has used yet.
const MAX_TAILS: usize = 65_536;
/// A workflow that needs more executions reads the bitmap forwards, which keeps only a sum.
const MAX_EXECUTIONS: usize = 4_096;
/// After this many checks without a result, all executions are read instead. The rules may not need that result.
const RESULT_ATTEMPTS: u8 = 3;
const REGIONS: [Region; 3] = [Region::Whole, Region::Parts, Region::Discards];

/// What a check needs of a publication's executions.
pub(crate) struct Needs<S> {
    /// Whether it needs their total number, and not only the last ones.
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
    /// The checks that could not read a result.
    failures: u8,
}

/// How far to extend a tail.
#[derive(Clone, Copy)]
struct Goal {
    /// The number of executions at which the read stops.
    wanted: usize,
    /// The number of executions that exist, according to the nonce.
    all: usize,
}

type SharedTail = Arc<tokio::sync::Mutex<Tail>>;

pub(super) struct Tails {
    node: Batcher,
    contracts: ContractsConfig,
    schedule: SlotSchedule,
    pins: watch::Receiver<BlockNumHash>,
    failures: Arc<Failures>,
    /// Each is locked while it is read.
    tails: Mutex<HashMap<Lane, SharedTail>>,
    permits: Semaphore,
}

impl Tails {
    pub(super) fn new(
        node: Batcher,
        contracts: ContractsConfig,
        schedule: SlotSchedule,
        pins: watch::Receiver<BlockNumHash>,
        failures: Arc<Failures>,
    ) -> Self {
        Self { node, contracts, schedule, pins, failures, tails: Mutex::default(), permits: Semaphore::new(CONCURRENT) }
    }

    /// The record of a lane with this nonce at the slot's pin. The slots before `settled` no longer change. A long read
    /// continues in the background, for a later check. `None` if it would need too many executions.
    pub(super) async fn record<F: Future<Output = Result<bool, Unknown>>>(
        self: &Arc<Self>,
        lane: Lane,
        next: u64,
        settled: Slot,
        needs: Needs<impl Fn(Slot) -> F>,
        context: &SlotContext,
    ) -> Result<Option<Record>, Unknown> {
        let shared = self.tail(lane, settled);
        let Ok(mut tail) = shared.try_lock().map(|tail| tail.clone()) else {
            self.failures
                .explain("old executions are still being read", &format!("those of workflow {}", lane.workflow));
            return Err(Unknown);
        };
        let all = usize::try_from(next).unwrap_or(usize::MAX);
        let needs_all = needs.count || tail.failures >= RESULT_ATTEMPTS;
        if needs_all && all > MAX_EXECUTIONS {
            return Ok(None);
        }
        let unsettled = tail.slots.end..(context.slot + 1).next_multiple_of(WORD_SLOTS);
        let newest = self.read(lane, unsettled, context.head.hash).await.map_err(|error| self.report_error(&error))?;
        loop {
            let mut executions = [&newest[..], &tail.executions[..]].concat();
            let is_whole = executions.len() >= all || tail.slots.start <= lane.first;
            let reads_results = tail.failures < RESULT_ATTEMPTS && (is_whole || !needs_all);
            let has_last_run =
                if reads_results { add_results(&mut executions, &needs.succeeded).await } else { Ok(false) };
            if is_whole || has_last_run == Ok(true) {
                let next = if is_whole { executions.len() as u64 } else { next };
                let mut executed = Executed::default();
                for execution in executions.into_iter().rev() {
                    executed.push(execution);
                }
                return Ok(Some(Record { next, is_seeded: true, is_partial: !is_whole, executed }));
            }
            if has_last_run.is_err() {
                shared.try_lock().map_err(|_| Unknown)?.failures = tail.failures + 1;
                return Err(Unknown);
            }
            if executions.len() > MAX_EXECUTIONS {
                return Ok(None);
            }
            let wanted = if needs_all { all } else { all.min(executions.len().max(1) + 1) };
            let goal = Goal { wanted: wanted - newest.len(), all: all - newest.len() };
            tail = self.extend(lane, shared.clone(), goal, context).await?;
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
        let empty = || Arc::new(Tail { slots: settled..settled, executions: Vec::new(), failures: 0 }.into());
        let tail = tails.entry(lane).or_insert_with(empty);
        // A verifier may go back in time, and the slots since an abandoned read must fit into one call.
        if tail.try_lock().is_ok_and(|tail| !(tail.slots.end..tail.slots.end + MAX_SLOTS / 2).contains(&settled)) {
            *tail = empty();
        }
        tail.clone()
    }

    /// Reads further back in the background, and waits a while for the result.
    async fn extend(
        self: &Arc<Self>,
        lane: Lane,
        tail: SharedTail,
        goal: Goal,
        context: &SlotContext,
    ) -> Result<Tail, Unknown> {
        let mut tail = tail.try_lock_owned().map_err(|_| Unknown)?;
        let tails = self.clone();
        let reading = tokio::spawn(async move {
            tails.read_back(lane, &mut tail, goal).await.map_err(|error| tails.report_error(&error))?;
            Ok(tail.clone())
        });
        // The rest of the slot belongs to the other checks.
        let patience = context.end.remaining().map_or(std::time::Duration::MAX, |left| left / 2);
        tokio::time::timeout(patience, reading).await.map_err(|_| Unknown)?.map_err(|_| Unknown)?
    }

    /// Reads until the tail has the wanted executions, or reaches the publication.
    async fn read_back(&self, lane: Lane, tail: &mut Tail, goal: Goal) -> Result<(), RpcError> {
        let rpc = self.node.rpc();
        let mut step = FIRST_SLOTS;
        // The last nonce whose time was looked up.
        let mut dated = None;
        while tail.executions.len() < goal.wanted && tail.slots.start > lane.first {
            // One step at a time, so that short reads pass long ones. The semaphore is never closed.
            let _permit = self.permits.acquire().await;
            // A due run waits for this read. So it yields only if it is still long after old nonces were tried.
            if dated.is_some() && step == MAX_SLOTS {
                yield_to_due_work(rpc).await;
            }
            self.pins.has_changed().map_err(|_| RpcError::Late { chain: rpc.chain() })?;
            // A full node keeps only recent state, and every later block has the same words.
            let pin = *self.pins.borrow();
            let Range { mut start, end } = tail.slots;
            let empty_slots = tail.executions.last().map_or(end, |oldest| oldest.slot) - start;
            let nonce = (goal.all - tail.executions.len()) as u64;
            if empty_slots >= MAX_SLOTS && start - lane.first > DATING_SLOTS && dated != Some(nonce) {
                dated = Some(nonce);
                start = self.slot_after(lane, nonce, pin).await?.unwrap_or(start).min(start);
                step = FIRST_SLOTS;
            }
            let from = start.saturating_sub(step).max(lane.first);
            tail.executions.extend(self.read(lane, from..start, pin.hash).await?);
            tail.slots.start = from;
            step = MAX_SLOTS.min(GROWTH * step);
        }
        Ok(())
    }

    /// The first slot of a word, later than the lane's operations up to this nonce.
    async fn slot_after(&self, lane: Lane, nonce: u64, pin: BlockNumHash) -> Result<Option<Slot>, RpcError> {
        let ContractsConfig { entry_point, validator_module, .. } = self.contracts;
        let keys = nonce_keys(validator_module, lane.workflow as u32).into();
        let nonces = OldNonces { rpc: self.node.rpc(), entry_point, account: lane.account, keys };
        let time = nonces.time_of(nonce, pin).await?;
        let slot = time.and_then(|time| self.schedule.slot_at_ms(time.saturating_mul(1_000)));
        // A further word covers an operation that executed just before its slot.
        Ok(slot.filter(|slot| *slot >= lane.first).map(|slot| (slot + WORD_SLOTS).next_multiple_of(WORD_SLOTS)))
    }

    /// The executions in whole words, the newest first.
    async fn read(&self, lane: Lane, slots: Range<Slot>, block: B256) -> Result<Vec<Execution>, RpcError> {
        let read_region = |region: Region| {
            let first = slots.start / region.slots();
            let call = spent_words_call(lane.account, lane.workflow, region, first..slots.end / region.slots());
            async move {
                let words = self.node.call_at_node(self.contracts.validator_module, &call, block).await?;
                let words = complete_spent_words(self.node.rpc().chain(), &call, words)?;
                let used = (first..).zip(words).filter(|(_, bits)| !bits.is_zero());
                let found = used.flat_map(|(word, bits)| region.executed(word, bits));
                Ok(found.map(|(slot, share)| Execution { slot, share, success: None }).collect::<Vec<_>>())
            }
        };
        let mut executions = futures::future::try_join_all(REGIONS.map(read_region)).await?.concat();
        executions.sort_by_key(|execution| std::cmp::Reverse(execution.slot));
        Ok(executions)
    }

    fn report_error(&self, error: &RpcError) -> Unknown {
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
