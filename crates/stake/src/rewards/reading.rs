//! Reads one epoch's certificates, in ranges of blocks, and adds them up while it reads.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::{BatchCertified, ProposalRelayed};
use ditto_chain::{LogEntry, Request, RpcError};
use ditto_protocol::consent::Proposal;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::operators::OperatorSet;
use futures::{StreamExt, TryStreamExt};

use crate::bindings::treasury::Rewards::{Exposed, maxGasRewardedCall, ratesOfCall};
use crate::reads::{Transaction, batched, none_if_reverted};
use crate::rewards::books::{Epochs, MAX_EPOCHS, RewardsReader, last_due};
use crate::rewards::certified::event;
use crate::rewards::roots::Roots;
use crate::rewards::{CertificateLocation, Epoch, Exposure, Rates, Submission};
use crate::{ReadError, finalized_at};

/// Blocks whose logs are held at once.
const STEP_BLOCKS: u64 = 16_000;
/// A small `log_blocks` shortens that step to this many pages.
const STEP_PAGES: u64 = 8;
/// Transactions that are requested at once. Each has up to 128 KiB, and is not kept.
const CONCURRENT_TRANSACTIONS: usize = 16;

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    base_fee_per_gas: U256,
}

/// A certificate's event, with what its earnings depend on.
struct FetchedCertificate {
    location: CertificateLocation,
    block: u64,
    transaction: Transaction,
    /// The most wei that an operation in this block can earn.
    max_pay: u128,
}

/// Reads one epoch, up to its last block.
pub(super) struct EpochReader<'a> {
    pub reader: &'a RewardsReader,
    pub epochs: Epochs,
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
        // By batch, for exposures: they come after the certificate.
        let mut locations: BTreeMap<(B256, u16), Vec<CertificateLocation>> = BTreeMap::new();
        let mut exposed: BTreeMap<(B256, u16), Vec<Exposed>> = BTreeMap::new();
        // Governance can name a contract that has no such limit.
        let max_gas = none_if_reverted(
            self.reader.chain.rpc().call(self.reader.rewards, &maxGasRewardedCall {}, self.now).await,
        )?;
        let step = STEP_BLOCKS.min(self.reader.chain.rpc().limits().log_blocks.saturating_mul(STEP_PAGES));
        let mut from = first;
        while from <= self.end.number {
            let to = self.end.number.min(from.saturating_add(step - 1));
            let events = [BatchCertified::SIGNATURE_HASH, ProposalRelayed::SIGNATURE_HASH, Exposed::SIGNATURE_HASH];
            let logs = self.reader.logs(&events, from, to, self.end).await?;
            for event in logs.iter().filter_map(event::<Exposed>) {
                exposed.entry((event.proposal, event.index)).or_default().push(event);
            }
            let relayed: BTreeMap<B256, Proposal> = logs.iter().filter_map(|log| self.relayed(log)).collect();
            let center = self.reader.domain.attestation_center;
            let found: Vec<_> = logs
                .iter()
                .filter(|log| log.address == center)
                .filter_map(|log| Some(self.certificate(CertificateLocation::of(log)?, log.block_number, max_gas)))
                .collect();
            let mut found = futures::stream::iter(found).buffered(CONCURRENT_TRANSACTIONS);
            while let Some(FetchedCertificate { location, block, transaction, max_pay }) = found.try_next().await? {
                let completed = previous_block.replace(block).filter(|previous| *previous < block);
                // Under the contract without `max_gas`, an exposure can lower earnings until the epoch's end.
                if max_gas.is_some()
                    && let Some(completed) = completed
                {
                    roots.offer(self.epoch, completed, &earnings);
                }
                let proposal = relayed.get(&location.event.proposal).cloned();
                let submission = Submission::find(location.event.clone(), transaction, &self.reader.domain, proposal);
                let Some(Submission { event, certified, .. }) = submission else { continue };
                let Proposal { taskDefinitionId: definition, setId: set, .. } = certified.proposal;
                let rates = match rates.entry(definition) {
                    Entry::Occupied(cached) => cached.into_mut(),
                    Entry::Vacant(new) => new.insert(self.rates(definition, self.epoch).await?),
                };
                let set = match sets.entry(set) {
                    Entry::Occupied(cached) => cached.into_mut(),
                    Entry::Vacant(new) => new.insert(self.set(set).await?),
                };
                earnings.add(&certified, set, &rates.capped(max_pay));
                locations.entry((event.proposal, event.index)).or_default().push(location);
            }
            from = to + 1;
        }
        // Only exposures of this epoch's certificates count, so an attacker cannot trigger other lookups.
        for (batch, exposed) in exposed {
            for location in locations.remove(&batch).unwrap_or_default() {
                self.expose(&mut earnings, location, &exposed).await?;
            }
        }
        Ok(earnings)
    }

    async fn expose(
        &self,
        earnings: &mut Epoch,
        location: CertificateLocation,
        exposed: &[Exposed],
    ) -> Result<(), ReadError> {
        let Some(submission) = Submission::read(&self.reader.chain, &self.reader.domain, location).await? else {
            return Ok(());
        };
        let Some(proofs) = submission.approved() else { return Ok(()) };
        let certified = submission.certified;
        let set = self.set(certified.proposal.setId).await?;
        // Signers looked it up when the slot began.
        let epoch = self.epochs.at(self.reader.schedule.start_seconds(certified.proposal.slot));
        let attention = self.rates(certified.proposal.taskDefinitionId, epoch).await?.attention;
        for Exposed { witness, runs, .. } in exposed {
            let certified = certified.clone();
            let proofs = proofs.clone();
            let exposure = Exposure { certified, proofs, witness: *witness, runs: runs.clone(), attention };
            earnings.expose(&exposure, &set);
        }
        Ok(())
    }

    /// The proposal of a `ProposalRelayed` log, with its digest.
    fn relayed(&self, log: &LogEntry) -> Option<(B256, Proposal)> {
        let proposal = Proposal::abi_decode(&event::<ProposalRelayed>(log)?.proposal.abi_encode()).ok()?;
        Some((self.reader.domain.proposal_digest(&proposal), proposal))
    }

    async fn certificate(
        &self,
        location: CertificateLocation,
        block: u64,
        max_gas: Option<u32>,
    ) -> Result<FetchedCertificate, RpcError> {
        let transaction = Transaction::read(&self.reader.chain, location.transaction).await?;
        let Some(gas) = max_gas else {
            return Ok(FetchedCertificate { location, block, transaction, max_pay: u128::MAX });
        };
        let header: Header = batched(&self.reader.chain, Request::block(block)).await?;
        let max_pay = header.base_fee_per_gas.saturating_mul(U256::from(gas)).saturating_to();
        Ok(FetchedCertificate { location, block, transaction, max_pay })
    }

    async fn set(&self, id: u32) -> Result<Arc<OperatorSet>, ReadError> {
        Ok(self.reader.sets.set(id, self.now).await?)
    }

    async fn rates(&self, id: u16, epoch: u64) -> Result<Rates, RpcError> {
        let call = ratesOfCall { taskDefinitionId: id, epoch };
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
        let complete = self.complete_epoch(&certified, epochs).await?;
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
                let epoch_reader = EpochReader { reader: self, epochs, epoch, end, now };
                earnings = epoch_reader.earnings(last_block + 1, forfeited, &mut roots).await?;
                last_block = end.number;
            }
            roots.close(epoch, last_block, earnings);
        }
        Ok(roots)
    }
}
