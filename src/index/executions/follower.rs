//! Reads the executions in new blocks into the index, in the background.
//!
//! A transaction's `UserOperationEvent`s have the lanes and results, and the `BatchCertified` after them has the slot. The
//! module's state confirms each execution, and shows which share of the events it handled.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{B256, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_chain::{
    Batcher, ContractsConfig, LogFilter, LogPage, LogPager, OutcomeDecoder, RpcError, batched_logs, page_blocks,
    yield_to_due_work,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Share;
use ditto_protocol::userop::lane_of;
use futures::{StreamExt, TryStreamExt};
use tokio::sync::watch;

use super::bitmap::{SPENT, spent};
use super::index::{Change, Index};
use super::records::{Execution, Key, Records, Source};
use super::trailers::Trailers;
use crate::index::blocks::REORG_DEPTH;
use crate::observe::failures::Failures;

/// Lanes below this number are workflow ids; other operations have random lanes. A Kernel cuts ids to 16 bits. The
/// module does not confirm an operation under a cut id, so that workflow's executions come from the bitmap.
pub(super) const LANES: u64 = 1 << 24;
/// Blocks between two writes. After a restart, one request reads them again.
const SAVE_BLOCKS: u64 = 256;
/// Most blocks without a batch that one search for operations spans. Their logs belong to the EntryPoint's other users.
const GAP_BLOCKS: u64 = 8;
/// A longer history is skipped, and the workflows that ran in it read the bitmap. In pages of 10,000 blocks, this is a year of
/// Ethereum or six days of Base.
const MAX_PAGES: u64 = 256;
/// The rest of the history is also skipped after this many batches, because each needs its own query.
const MAX_OLD_BATCHES: usize = 1_024;
/// Concurrent requests for one page.
const CONCURRENT: usize = 8;

/// The log index and slot of each `BatchCertified`, by transaction.
type Batches = HashMap<B256, Vec<(u64, Slot)>>;

pub(super) struct Follower {
    pub node: Batcher,
    pub contracts: ContractsConfig,
    /// The block from which an empty index reads.
    pub first_block: u64,
    pub records: Arc<Records>,
    pub trailers: Arc<Trailers>,
    pub index: watch::Sender<Index>,
    pub failures: Arc<Failures>,
}

/// An operation in a workflow's lane.
struct Operation {
    key: Key,
    block: u64,
    sequence: u64,
    slot: Slot,
    success: bool,
    /// `None` until the module has confirmed it.
    share: Option<Share>,
}

impl Follower {
    /// Follows the pins page by page, always towards the newest one.
    pub(super) async fn run(self, mut pins: watch::Receiver<BlockNumHash>) {
        let mut pager = LogPager::default();
        let mut saved = self.index.borrow().settled;
        let mut is_behind = false;
        let mut old_batches = 0;
        while is_behind || pins.changed().await.is_ok() {
            let pin = *pins.borrow_and_update();
            let step = self.step(&mut pager, &mut old_batches, pin).await;
            is_behind = step.as_ref().is_ok_and(|reached| *reached < pin.number);
            let delay = match step {
                Ok(reached) if pin.number - reached <= REORG_DEPTH => None,
                Ok(reached) => Some(format!("executions are indexed up to block {reached} of {}", pin.number)),
                Err(error) => Some(format!("executions cannot be indexed: {error}")),
            };
            if !is_behind || delay.is_some() {
                self.index.send_modify(|index| index.finished = Some(pin));
            }
            self.failures.set_index_delay(delay);
            let settled = self.index.borrow().settled;
            if let Some(block) = settled
                && saved.is_none_or(|saved| saved.number.abs_diff(block.number) >= SAVE_BLOCKS)
            {
                self.records.save(block).await;
                saved = settled;
            }
        }
    }

    /// Indexes one page on the pin's chain, and returns its last block. `old_batches` counts the batches
    /// that were read since the index fell behind.
    async fn step(&self, pager: &mut LogPager, old_batches: &mut usize, pin: BlockNumHash) -> Result<u64, RpcError> {
        let rpc = self.node.rpc();
        let from = loop {
            let Some(tip) = self.index.borrow().tip() else { break self.first_block };
            if rpc.is_ancestor(tip, pin).await? {
                break tip.number + 1;
            }
            self.index.send_modify(Index::rewind);
        };
        self.index.send_modify(|index| index.anchor = Some(pin));
        if from > pin.number {
            return Ok(pin.number);
        }
        let last_final = pin.number.saturating_sub(REORG_DEPTH);
        let to = if from < last_final { last_final } else { pin.number };
        let pages = (to - from) / page_blocks(rpc);
        if pages > MAX_PAGES {
            return self.skip(pin, last_final).await;
        }
        if to == pin.number {
            *old_batches = 0;
        } else if pages > 0 {
            yield_to_due_work(rpc).await;
        }
        let filter = LogFilter {
            address: vec![self.contracts.attestation_center],
            topics: vec![vec![BatchCertified::SIGNATURE_HASH]],
            from,
            to,
        };
        let page = match self.batches(pager, &filter, pin).await {
            Err(error) if error.is_pruned() && from < last_final => return self.skip(pin, last_final).await,
            page => page?,
        };
        *old_batches += page.logs.len();
        if from < last_final && *old_batches > MAX_OLD_BATCHES {
            return self.skip(pin, last_final).await;
        }
        let operations = self.operations(&page.logs, pin).await?;
        let last = page.last;
        self.index.send_modify(|index| {
            for Operation { key, block, sequence, slot, success, share } in operations {
                let Some(share) = share else { continue };
                index.add(key, block, Change::Operation(sequence, Execution { slot, share, success: Some(success) }));
            }
            index.reached(last, last_final);
        });
        Ok(last.number)
    }

    /// The next page of `BatchCertified` logs. The newest blocks share the request of the slot's other searches.
    async fn batches(&self, pager: &mut LogPager, filter: &LogFilter, pin: BlockNumHash) -> Result<LogPage, RpcError> {
        if filter.to == pin.number {
            match batched_logs(&self.node, pin, filter).await {
                Err(RpcError::TooLarge { .. }) => {}
                logs => return Ok(LogPage { logs: logs?, last: pin }),
            }
        }
        pager.page(self.node.rpc(), pin, filter).await
    }

    /// Skips all blocks up to `last_final`. A record that lacks an execution stays behind its lane's nonce, so it is not used.
    async fn skip(&self, pin: BlockNumHash, last_final: u64) -> Result<u64, RpcError> {
        let last = self.node.rpc().ancestor(pin, last_final).await?;
        self.index.send_modify(|index| {
            index.reached(last, last_final);
            index.gaps += 1;
        });
        Ok(last_final)
    }

    /// The operations of these `BatchCertified` logs, in the chain's order.
    async fn operations(&self, logs: &[Log], pin: BlockNumHash) -> Result<Vec<Operation>, RpcError> {
        let mut batches = Batches::new();
        let mut ranges: Vec<(u64, u64)> = Vec::new();
        for log in logs {
            let Ok(batch) = BatchCertified::decode_log(&log.inner) else { continue };
            // The reader returns only logs with a position.
            let (block, index) = log.block_number.zip(log.log_index).unwrap_or_default();
            batches.entry(log.transaction_hash.unwrap_or_default()).or_default().push((index, batch.slot));
            match ranges.last_mut() {
                Some((_, to)) if block <= *to + GAP_BLOCKS => *to = block,
                _ => ranges.push((block, block)),
            }
        }
        let searches = futures::stream::iter(ranges).map(|(from, to)| self.search(from, to, &batches, pin));
        let mut operations = searches.buffered(CONCURRENT).try_concat().await?;
        for round in operations.chunks_mut(SPENT * CONCURRENT) {
            futures::future::try_join_all(round.chunks_mut(SPENT).map(|chunk| self.confirm(chunk, pin))).await?;
        }
        Ok(operations)
    }

    /// Reads the batches' operations in the blocks `from..=to`, and caches the trailers that were logged there.
    async fn search(
        &self,
        from: u64,
        to: u64,
        batches: &Batches,
        pin: BlockNumHash,
    ) -> Result<Vec<Operation>, RpcError> {
        let address = vec![self.contracts.entry_point, self.contracts.validator_module];
        let topics = vec![vec![UserOperationEvent::SIGNATURE_HASH, CursorRecorded::SIGNATURE_HASH]];
        let mut filter = LogFilter { address, topics, from, to };
        let mut pager = LogPager::default();
        let mut operations = Vec::new();
        while filter.from <= filter.to {
            if filter.to + SAVE_BLOCKS + REORG_DEPTH < pin.number {
                yield_to_due_work(self.node.rpc()).await;
            }
            let page = pager.page(self.node.rpc(), pin, &filter).await?;
            let is_cursor = |log: &&Log| log.topic0() == Some(&CursorRecorded::SIGNATURE_HASH);
            let (cursors, outcomes): (Vec<&Log>, Vec<&Log>) = page.logs.iter().partition(is_cursor);
            for log in cursors {
                self.trailers.note(log.topics(), &log.data().data);
            }
            operations.extend(outcomes.into_iter().filter_map(|log| self.operation(log, batches)));
            filter.from = page.last.number + 1;
        }
        Ok(operations)
    }

    /// Decodes a `UserOperationEvent`. `None` unless it belongs to a certified batch and to a workflow's lane.
    fn operation(&self, log: &Log, batches: &Batches) -> Option<Operation> {
        let (_, slot) = batches.get(&log.transaction_hash?)?.iter().find(|(index, _)| Some(*index) > log.log_index)?;
        let outcome = OutcomeDecoder::default().decode(log.topics(), &log.data().data)?;
        let lane = u64::from(lane_of(self.contracts.validator_module, outcome.nonce >> 64)?);
        (lane < LANES).then_some(Operation {
            key: (lane, outcome.sender, Source::Lane),
            block: log.block_number?,
            sequence: outcome.nonce.wrapping_to(),
            slot: *slot,
            success: outcome.failure.is_none(),
            share: None,
        })
    }

    /// Finds each operation's share, by asking the module which number it spent. The first call finds nearly all.
    async fn confirm(&self, operations: &mut [Operation], pin: BlockNumHash) -> Result<(), RpcError> {
        for share in [Share::Whole, Share::Discarded, Share::Part, Share::Idle] {
            let unconfirmed: Vec<&mut Operation> =
                operations.iter_mut().filter(|operation| operation.share.is_none()).collect();
            if unconfirmed.is_empty() {
                break;
            }
            let account_and_number = |operation: &&mut Operation| {
                let (workflow, account, _) = operation.key;
                (account, (U256::from(workflow) << 64) | U256::from(share.code(operation.slot)))
            };
            let (accounts, numbers): (Vec<_>, Vec<U256>) = unconfirmed.iter().map(account_and_number).unzip();
            let spent = spent(&self.node, self.contracts.validator_module, accounts, numbers, pin.hash).await?;
            for (operation, is_spent) in unconfirmed.into_iter().zip(spent) {
                if is_spent {
                    operation.share = Some(share);
                }
            }
        }
        Ok(())
    }
}
