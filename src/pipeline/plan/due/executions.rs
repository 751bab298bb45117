//! Reads executions from the module's bitmap of spent occurrences: which carried-over occurrences have executed,
//! and how often and when a workflow last executed.
//!
//! An occurrence's bit is set when its operation is validated, so executions that reverted count too. Slots of long
//! ago do not change any more, so their words are counted once.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{Batcher, RpcError};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::{Region, Share, WorkflowId};
use ditto_runtime::stage::Deadline;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::{Candidate, Unknown};
use crate::eviction::keep_most;
use crate::pipeline::messages::SlotContext;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::Limit;

/// Occurrences per call of `spent`: every provider's `eth_call` has enough gas for them.
const SPENT: usize = 256;
/// Words per call: at 2,100 gas for each (EIP-2929), a sixth of the gas that a call may use.
const WORDS: u64 = 2_048;
/// A read of more words than this covers hours of history, as after a start.
const LONG_READ_WORDS: u64 = 64;
/// Most words of long reads that are requested at once. With many more, the reads would share the endpoint until the
/// slot's end, and none would finish a call.
const LONG_READ_BUDGET: usize = 8 * WORDS as usize;
/// Seconds after which no reorganisation changes a slot's word.
const SETTLED_SECONDS: u64 = 3_600;
/// Most workflows whose final sums are kept: those of a large registry, in some 20 MB. All others are read again
/// each time.
const MAX_CACHED_WORKFLOWS: usize = 262_144;

/// Most executions whose slots are kept: more than workflows with a count usually have.
const RECENT: usize = 256;

/// A workflow's executions up to a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Executed {
    /// The number of executions, without those that made no call.
    pub(super) count: u64,
    /// Slot of the last one's occurrence.
    pub(super) last: Option<Slot>,
    /// The slots of the latest ones, in order, with the shares that they handled.
    pub(super) recent: Vec<(Slot, Share)>,
}

/// The counted words of a workflow.
#[derive(Clone, Default)]
struct Settled {
    /// The first word that is not counted yet.
    next: u64,
    executed: Executed,
}

pub(super) struct Executions {
    node: Batcher,
    module: Address,
    /// By workflow and account. A publication may name another account's workflow as its predecessor, which then
    /// has no executions for this account.
    settled: Mutex<BTreeMap<(WorkflowId, Address, Region), Settled>>,
    long_reads: Semaphore,
}

impl Executions {
    pub(super) fn new(node: Batcher, module: Address) -> Self {
        Self { node, module, settled: Mutex::default(), long_reads: Semaphore::new(LONG_READ_BUDGET) }
    }

    /// Returns those carried-over occurrences that the chain does not show as executed at a block.
    pub(super) async fn unspent(&self, carried: &[Candidate], block: B256, until: Deadline) -> Vec<Candidate> {
        let chunks = carried.chunks(SPENT).map(|chunk| self.unspent_of(chunk, block, until));
        futures::future::join_all(chunks).await.concat()
    }

    /// For one chunk. If the endpoint does not answer in time, it is unknown whether these are due, but others are
    /// not affected.
    async fn unspent_of(&self, chunk: &[Candidate], block: B256, until: Deadline) -> Vec<Candidate> {
        let told = match until.remaining() {
            // The next slot waits for its plan.
            Some(left) if left.is_zero() => None,
            Some(left) => tokio::time::timeout(left, self.spent(chunk, block)).await.ok(),
            None => Some(self.spent(chunk, block).await),
        };
        let error = match told {
            Some(Ok(spent)) => {
                let open = chunk.iter().zip(spent).filter(|(_, spent)| !spent);
                return open.map(|(candidate, _)| candidate.clone()).collect();
            }
            Some(Err(error)) => error.to_string(),
            None => "the slot is over".to_owned(),
        };
        tracing::warn!(occurrences = chunk.len(), error, "cannot read which earlier occurrences have executed");
        // Occurrences with unknown triggers are already counted.
        let news = chunk.iter().filter(|candidate| candidate.evidence.is_ok()).count();
        metrics::counter!("ditto_operator_triggers_unknown_total").increment(news as u64);
        chunk.iter().map(|candidate| Candidate { evidence: Err(Unknown), ..candidate.clone() }).collect()
    }

    async fn spent(&self, chunk: &[Candidate], block: B256) -> Result<Vec<bool>, RpcError> {
        let accounts: Vec<Address> = chunk.iter().map(|candidate| candidate.workflow.account).collect();
        let numbers: Vec<U256> = chunk.iter().map(|candidate| candidate.occurrence.number()).collect();
        let call = DittoValidatorModule::spentCall { accounts, sessionNonces: numbers };
        let spent = self.node.call(self.module, &call, block, None).await?;
        if spent.len() == chunk.len() {
            return Ok(spent);
        }
        let cause = format!("spent() of {} occurrences gave {} answers", chunk.len(), spent.len());
        Err(RpcError::shape(self.node.rpc().chain(), cause))
    }

    /// Whether a workflow is known to have used up its count, so that no request is necessary any more.
    pub(super) fn are_used_up(&self, workflow: &Workflow, limit: Limit) -> bool {
        let settled = self.settled.lock();
        let of = (workflow.id, workflow.account, Region::Whole);
        limit.count != 0 && settled.get(&of).is_some_and(|settled| settled.executed.count >= limit.count)
    }

    /// A workflow's executions for an account at the slot's pin, from one part of the bitmap. There are none before
    /// `since`, in Unix seconds.
    pub(super) async fn of(
        &self,
        (workflow, region): (WorkflowId, Region),
        account: Address,
        since: u64,
        schedule: &SlotSchedule,
        context: &SlotContext,
    ) -> Result<Executed, Unknown> {
        let of = (workflow, account, region);
        let first = schedule.slot_at_ms(since.saturating_mul(1_000)).unwrap_or_default() / region.slots();
        let known = self.settled.lock().get(&of).cloned();
        let Settled { next: mut word, mut executed } =
            known.filter(|known| known.next >= first).unwrap_or(Settled { next: first, ..Default::default() });
        let last = context.slot / region.slots();
        let is_settled = |word: u64| {
            let over = schedule.start_seconds((word + 1).saturating_mul(region.slots()));
            over.saturating_add(SETTLED_SECONDS) < context.start_seconds
        };
        let is_long = is_settled(word.saturating_add(LONG_READ_WORDS));
        let per_call = WORDS.min(last.saturating_sub(word)) as u32;
        let _permit = if is_long { self.long_reads.acquire_many(per_call).await.ok() } else { None };
        while word <= last {
            let end = word + WORDS.min(last - word + 1);
            for bits in self.words(of, word, end - word, context).await? {
                executed.add(region, word, bits);
                // After each call, because the slot's end may cancel the next one.
                if is_settled(word) && (word + 1 == end || !is_settled(word + 1)) {
                    self.remember(of, Settled { next: word + 1, executed: executed.clone() });
                }
                word += 1;
            }
        }
        Ok(executed)
    }

    fn remember(&self, of: (WorkflowId, Address, Region), settled: Settled) {
        let mut all = self.settled.lock();
        if all.len() >= MAX_CACHED_WORKFLOWS && !all.contains_key(&of) {
            let mut keep = keep_most();
            all.retain(|_, _| keep());
        }
        all.insert(of, settled);
    }

    async fn words(
        &self,
        (workflow, account, region): (WorkflowId, Address, Region),
        first: u64,
        count: u64,
        context: &SlotContext,
    ) -> Result<Vec<U256>, Unknown> {
        let first = region.word(workflow, first);
        let call = DittoValidatorModule::spentWordsCall { account, first, count: U256::from(count) };
        let words = self.node.call(self.module, &call, context.head.hash, None).await.map_err(|error| {
            tracing::warn!(workflow, %error, "cannot count executions");
            Unknown
        })?;
        (words.len() as u64 == count).then_some(words).ok_or(Unknown)
    }
}

impl Executed {
    /// Adds a word.
    fn add(&mut self, region: Region, word: u64, bits: U256) {
        if bits.is_zero() {
            return;
        }
        self.recent.extend(region.executed(word, bits));
        self.count += region.executed(word, bits).filter(|(_, share)| *share != Share::Idle).count() as u64;
        self.last = self.recent.last().map(|(slot, _)| *slot);
        self.recent.drain(..self.recent.len().saturating_sub(RECENT));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn executions_are_the_words_bits(slots in proptest::collection::btree_set(0u64..1_024, 0..20)) {
            let mut words = [U256::ZERO; 4];
            for slot in &slots {
                words[usize::try_from(slot / 256).unwrap_or_default()] |= U256::ONE << (slot % 256);
            }
            let mut executed = Executed::default();
            for (word, bits) in (0u64..).zip(words) {
                executed.add(Region::Whole, word, bits);
            }
            let recent: Vec<(Slot, Share)> = slots.iter().map(|slot| (*slot, Share::Whole)).collect();
            prop_assert_eq!(executed, Executed { count: slots.len() as u64, last: slots.last().copied(), recent });
        }
    }
}
