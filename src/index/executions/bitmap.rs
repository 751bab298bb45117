//! Reads executions from the module's bitmap of spent occurrences: which carried-over occurrences have executed,
//! and how often and when a workflow last executed.
//!
//! An occurrence's bit is set when its operation is validated, so executions that reverted count too. The words of
//! settled slots do not change any more, so they are read only once.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{self, spentWordsCall};
use ditto_chain::{Batcher, MAX_SPENT_WORDS, RpcError, complete_spent_words, spent_words_call};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::task::{Region, WorkflowId};
use tokio::sync::Semaphore;

use super::records::{Executed, Execution, Record, Records, Source};
use crate::index::{SETTLED_SECONDS, Unknown};
use crate::observe::failures::Failures;
use crate::slot_state::context::SlotContext;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::Limit;

/// Occurrences per call of `spent`: every provider's `eth_call` has enough gas for them.
pub(crate) const SPENT: usize = 256;
/// A read of more words than this covers hours of history, as after a start.
const LONG_READ_WORDS: u64 = 64;
/// Most words of long reads that are requested at once. With many more, the reads would share the endpoint until the
/// slot's end, and none would finish a call. A check that exceeds the budget fails at once, so as not to hold up others.
const LONG_READ_BUDGET: usize = 8 * MAX_SPENT_WORDS as usize;

/// The part of the bitmap that holds one kind of a publication's executions.
#[derive(Clone, Copy)]
pub(crate) struct BitmapRange {
    pub workflow: WorkflowId,
    pub account: Address,
    pub region: Region,
    /// There are no executions before this Unix time.
    pub since: u64,
}

impl BitmapRange {
    /// The range of a workflow's runs that took a single operation.
    pub(crate) fn whole_runs(workflow: &Workflow) -> Self {
        Self { workflow: workflow.id, account: workflow.account, region: Region::Whole, since: workflow.published_at }
    }
}

pub(crate) struct Bitmap {
    node: Batcher,
    module: Address,
    records: Arc<Records>,
    failures: Arc<Failures>,
    long_reads: Semaphore,
}

impl Bitmap {
    pub(super) fn new(node: Batcher, module: Address, records: Arc<Records>, failures: Arc<Failures>) -> Self {
        Self { node, module, records, failures, long_reads: Semaphore::new(LONG_READ_BUDGET) }
    }

    /// Whether each account has spent its occurrence's number at a block, for at most [`SPENT`] of them.
    pub(crate) async fn are_spent(
        &self,
        accounts: Vec<Address>,
        numbers: Vec<U256>,
        block: B256,
    ) -> Result<Vec<bool>, RpcError> {
        spent(&self.node, self.module, accounts, numbers, block).await
    }

    /// Whether a workflow is known to have used up its count, so that no request is necessary any more.
    pub(crate) fn are_used_up(&self, workflow: &Workflow, limit: Limit) -> bool {
        let key = (workflow.id, workflow.account, Source::Bitmap(Region::Whole));
        limit.count != 0 && self.records.get(key).executed.count >= limit.count
    }

    /// Reads the executions in a range, at the slot's pin.
    pub(crate) async fn read(
        &self,
        range: BitmapRange,
        schedule: &SlotSchedule,
        context: &SlotContext,
    ) -> Result<Executed, Unknown> {
        let BitmapRange { workflow, account, region, since } = range;
        let first = schedule.slot_at_ms(since.saturating_mul(1_000)).unwrap_or_default() / region.slots();
        let key = (workflow, account, Source::Bitmap(region));
        let Record { next, mut executed, .. } = self.records.get(key);
        let mut word = next.max(first);
        let last = context.slot / region.slots();
        let is_settled = |word: u64| {
            let end_seconds = schedule.start_seconds((word + 1).saturating_mul(region.slots()));
            end_seconds.saturating_add(SETTLED_SECONDS) < context.start_seconds
        };
        let is_long = is_settled(word.saturating_add(LONG_READ_WORDS));
        let per_call = MAX_SPENT_WORDS.min(last.saturating_sub(word)) as u32;
        let _permit =
            if is_long { Some(self.long_reads.try_acquire_many(per_call).map_err(|_| Unknown)?) } else { None };
        while word <= last {
            let end = word + MAX_SPENT_WORDS.min(last - word + 1);
            let call = spent_words_call(account, workflow, region, word..end);
            for bits in self.words(&call, context.head.hash).await? {
                if !bits.is_zero() {
                    for (slot, share) in region.executed(word, bits) {
                        executed.push(Execution { slot, share, success: None });
                    }
                }
                // Progress is saved after each call, because the slot's end may cancel the next one.
                if is_settled(word) && (word + 1 == end || !is_settled(word + 1)) {
                    self.records.set(key, Record { next: word + 1, executed: executed.clone(), ..Record::default() });
                }
                word += 1;
            }
        }
        Ok(executed)
    }

    async fn words(&self, call: &spentWordsCall, block: B256) -> Result<Vec<U256>, Unknown> {
        let answer = self.node.call(self.module, call, block, None).await;
        answer.and_then(|words| complete_spent_words(self.node.rpc().chain(), call, words)).map_err(|error| {
            self.failures.explain("cannot count executions", &error);
            Unknown
        })
    }
}

/// Whether each account has spent its number, for at most [`SPENT`] of them.
pub(super) async fn spent(
    node: &Batcher,
    module: Address,
    accounts: Vec<Address>,
    numbers: Vec<U256>,
    block: B256,
) -> Result<Vec<bool>, RpcError> {
    let call = DittoValidatorModule::spentCall { accounts, sessionNonces: numbers };
    let spent = node.call(module, &call, block, None).await?;
    if spent.len() == call.accounts.len() {
        return Ok(spent);
    }
    let cause = format!("spent() of {} occurrences gave {} answers", call.accounts.len(), spent.len());
    Err(RpcError::shape(node.rpc().chain(), cause))
}
