//! Reads one epoch's certificates, in ranges of blocks, and adds them up while it reads.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::{BatchCertified, ProposalRelayed};
use ditto_chain::{Header, LogEntry, Request, RpcError, Transaction};
use ditto_protocol::consent::Proposal;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::operators::OperatorSet;
use futures::{StreamExt, TryStreamExt};

use crate::bindings::treasury::Rewards::{maxGasRewardedCall, ratesOfCall};
use crate::reads::batched;
use crate::rewards::books::{MAX_EPOCHS, RewardsReader, last_due};
use crate::rewards::certified::event;
use crate::rewards::roots::Roots;
use crate::rewards::{Certified, Epoch, Rates};
use crate::{ReadError, finalized_at};

/// Blocks whose logs are held at once.
const STEP_BLOCKS: u64 = 16_000;
/// A small `log_blocks` shortens that step to this many pages.
const STEP_PAGES: u64 = 8;
/// Transactions that are requested at once. Each has up to 128 KiB, and is not kept.
const CONCURRENT_TRANSACTIONS: usize = 16;

/// A certificate's event, with what its earnings depend on.
struct FetchedCertificate {
    event: BatchCertified,
    block: u64,
    transaction: Transaction,
    /// The most wei that an operation in this block can earn.
    max_pay: u128,
}

/// Reads one epoch, up to its last block.
pub(super) struct EpochReader<'a> {
    pub reader: &'a RewardsReader,
    pub epoch: u64,
    pub end: BlockNumHash,
    /// A later block, for reading values that are fixed since the epoch's end.
    pub now: B256,
}

impl EpochReader<'_> {
    /// The earnings of the certificates from block `first` on. After each block, offers the sum so far to `roots`.
    async fn earnings(&self, first: u64, forfeited: BTreeSet<Address>, roots: &mut Roots) -> Result<Epoch, ReadError> {
        ditto_chain::require_logs(self.reader.chain.rpc(), first, self.reader.latest().await?.number).await?;
        let mut earnings = Epoch::without(forfeited);
        let mut previous_block = None;
        let mut rates = BTreeMap::new();
        let mut sets = BTreeMap::new();
        let max_gas = self.reader.chain.rpc().call(self.reader.rewards, &maxGasRewardedCall {}, self.now).await?;
        let step = STEP_BLOCKS.min(self.reader.chain.rpc().limits().log_blocks.saturating_mul(STEP_PAGES));
        let mut from = first;
        while from <= self.end.number {
            let to = self.end.number.min(from.saturating_add(step - 1));
            let events = [BatchCertified::SIGNATURE_HASH, ProposalRelayed::SIGNATURE_HASH];
            let logs = self.reader.logs(&events, from, to, self.end).await?;
            let relayed: BTreeMap<B256, Proposal> = logs.iter().filter_map(|log| self.relayed(log)).collect();
            let center = self.reader.domain.attestation_center;
            let found: Vec<_> = logs
                .iter()
                .filter(|log| log.address == center)
                .filter_map(|log| Some(self.certificate(event(log)?, log, max_gas)))
                .collect();
            let mut found = futures::stream::iter(found).buffered(CONCURRENT_TRANSACTIONS);
            while let Some(FetchedCertificate { event, block, transaction, max_pay }) = found.try_next().await? {
                if let Some(completed) = previous_block.replace(block).filter(|previous| *previous < block) {
                    roots.offer(self.epoch, completed, &earnings);
                }
                let proposal = relayed.get(&event.proposal).cloned();
                let Some(certified) = Certified::find(&event, transaction, &self.reader.domain, proposal) else {
                    continue;
                };
                let Proposal { taskDefinitionId: definition, setId: set, .. } = certified.proposal;
                let rates = match rates.entry(definition) {
                    Entry::Occupied(cached) => cached.into_mut(),
                    Entry::Vacant(new) => new.insert(self.rates(definition).await?),
                };
                let set = match sets.entry(set) {
                    Entry::Occupied(cached) => cached.into_mut(),
                    Entry::Vacant(new) => new.insert(self.set(set).await?),
                };
                earnings.add(&certified, set, &rates.capped(max_pay));
            }
            from = to + 1;
        }
        Ok(earnings)
    }

    /// The proposal of a `ProposalRelayed` log, with its digest.
    fn relayed(&self, log: &LogEntry) -> Option<(B256, Proposal)> {
        let proposal = Proposal::abi_decode(&event::<ProposalRelayed>(log)?.proposal.abi_encode()).ok()?;
        Some((self.reader.domain.proposal_digest(&proposal), proposal))
    }

    async fn certificate(
        &self,
        event: BatchCertified,
        log: &LogEntry,
        max_gas: u32,
    ) -> Result<FetchedCertificate, RpcError> {
        let block = log.block_number;
        let transaction = batched(&self.reader.chain, Request::transaction(log.transaction_hash)).await?;
        let header: Header = batched(&self.reader.chain, Request::block(block)).await?;
        let base_fee = header
            .base_fee_per_gas
            .ok_or_else(|| RpcError::shape(self.reader.chain.rpc().chain(), "a header has no base fee"))?;
        let max_pay = U256::from(base_fee).saturating_mul(U256::from(max_gas)).saturating_to();
        Ok(FetchedCertificate { event, block, transaction, max_pay })
    }

    async fn set(&self, id: u32) -> Result<Arc<OperatorSet>, ReadError> {
        Ok(self.reader.sets.set(id, self.now).await?)
    }

    async fn rates(&self, id: u16) -> Result<Rates, RpcError> {
        let call = ratesOfCall { taskDefinitionId: id, epoch: self.epoch };
        Ok(self.reader.chain.rpc().call(self.reader.rewards, &call, self.now).await?.into())
    }
}

impl RewardsReader {
    /// The candidates for the next root, from the epochs that were over at a Unix time.
    ///
    /// # Errors
    /// When the chain has not finalized the block of that time, or there is no answer.
    pub async fn roots(&self, over_by: u64, editions: EditionStarts) -> Result<Roots, ReadError> {
        let epochs = self.epochs().await?;
        let certified = self.standing().await?;
        let due = last_due(epochs, over_by, certified.epoch);
        let mut roots = Roots::after(self.rewards, certified.clone());
        if due <= certified.epoch {
            return Ok(roots);
        }
        let complete = certified.complete_epoch(self.chain.rpc(), epochs).await?;
        let mut last_block = certified.last_block;
        for epoch in complete + 1..=due.min(complete + MAX_EPOCHS) {
            let end = finalized_at(self.chain.rpc(), epochs.last_second(epoch)).await?;
            let mut earnings = Epoch::default();
            // An epoch without blocks has no earnings.
            if end.number > last_block {
                let end = BlockNumHash { number: end.number, hash: end.hash };
                let now = self.latest().await?.hash;
                let begin_ms = epochs.end(epoch - 1).saturating_mul(1_000);
                let first_slot = self.schedule.slot_at_ms(begin_ms).unwrap_or_default();
                // An epoch can stay uncertified for long, and is paid by the rules under which it began.
                let forfeited = if first_slot >= editions.forfeits_since() {
                    self.forfeits(epochs, epoch, end, now).await?
                } else {
                    BTreeSet::new()
                };
                let epoch_reader = EpochReader { reader: self, epoch, end, now };
                earnings = epoch_reader.earnings(last_block + 1, forfeited, &mut roots).await?;
                last_block = end.number;
            }
            roots.close(epoch, last_block, earnings);
        }
        Ok(roots)
    }
}
