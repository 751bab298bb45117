//! Reads one epoch's certificates, in ranges of blocks, and adds them up while it reads.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use alloy::sol_types::SolEvent;
use ditto_chain::RpcError;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_protocol::consent::Proposal;
use ditto_protocol::operators::OperatorSet;
use futures::{StreamExt, TryStreamExt};

use super::books::{Epochs, RewardsReader};
use super::certified::event;
use super::{CertificateLocation, Epoch, Exposure, Rates, Submission};
use crate::ReadError;
use crate::bindings::treasury::Rewards::{Exposed, ratesOfCall};

/// Requests for logs at once, each of as many blocks as endpoints give
/// ([`ditto_chain::RpcLimits::log_blocks`]).
const RANGES: u64 = 8;
/// Transactions that are requested at once. Each has up to 128 KiB, and is not kept.
const TRANSACTIONS: usize = 16;

/// One epoch, up to its last block.
pub(super) struct Reading<'a> {
    pub books: &'a RewardsReader,
    pub epochs: Epochs,
    pub epoch: u64,
    pub end: BlockNumHash,
    /// A later block, for reading values that are fixed since the epoch's end.
    pub now: B256,
}

impl Reading<'_> {
    /// The earnings from the certificates from this block on.
    pub async fn earnings(&self, first: u64) -> Result<Epoch, ReadError> {
        let mut earnings = Epoch::default();
        let (mut rates, mut sets) = (BTreeMap::new(), BTreeMap::new());
        // By batch, for exposures: they come after the certificate.
        let mut places: BTreeMap<(B256, u16), Vec<CertificateLocation>> = BTreeMap::new();
        let mut exposed: BTreeMap<(B256, u16), Vec<Exposed>> = BTreeMap::new();
        let step = RANGES * self.books.chain.rpc().limits().log_blocks.max(1);
        let mut from = first;
        while from <= self.end.number {
            let to = self.end.number.min(from.saturating_add(step - 1));
            let events = [BatchCertified::SIGNATURE_HASH, Exposed::SIGNATURE_HASH];
            let logs = self.books.logs(&events, from, to, self.end).await?;
            for event in logs.iter().filter_map(event::<Exposed>) {
                exposed.entry((event.proposal, event.index)).or_default().push(event);
            }
            let found = logs.iter().filter_map(CertificateLocation::of).map(|place| self.submission(place));
            let mut found = futures::stream::iter(found).buffered(TRANSACTIONS);
            while let Some(submission) = found.try_next().await? {
                let Some(Submission { event, certified, .. }) = submission.1 else { continue };
                let Proposal { taskDefinitionId: definition, setId: set, .. } = certified.proposal;
                let rates = match rates.entry(definition) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => new.insert(self.rates(definition, self.epoch).await?),
                };
                let set = match sets.entry(set) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => new.insert(self.set(set).await?),
                };
                earnings.add(&certified, set, rates);
                places.entry((event.proposal, event.index)).or_default().push(submission.0);
            }
            from = to + 1;
        }
        // Only exposures of this epoch's certificates count, so an attacker cannot trigger other lookups.
        for (batch, exposed) in exposed {
            for place in places.remove(&batch).unwrap_or_default() {
                self.expose(&mut earnings, place, &exposed).await?;
            }
        }
        Ok(earnings)
    }

    async fn expose(
        &self,
        earnings: &mut Epoch,
        place: CertificateLocation,
        exposed: &[Exposed],
    ) -> Result<(), ReadError> {
        let Some(submission) = self.submission(place).await?.1 else { return Ok(()) };
        let Some(proofs) = submission.approved() else { return Ok(()) };
        let certified = submission.certified;
        let set = self.set(certified.proposal.setId).await?;
        // Signers looked it up when the slot began.
        let epoch = self.epochs.at(self.books.schedule.start_seconds(certified.proposal.slot));
        let attention = self.rates(certified.proposal.taskDefinitionId, epoch).await?.attention;
        for Exposed { witness, runs, .. } in exposed {
            let (certified, proofs) = (certified.clone(), proofs.clone());
            let exposure = Exposure { certified, proofs, witness: *witness, runs: runs.clone(), attention };
            earnings.expose(&exposure, &set);
        }
        Ok(())
    }

    async fn submission(
        &self,
        place: CertificateLocation,
    ) -> Result<(CertificateLocation, Option<Submission>), RpcError> {
        let submission = Submission::read(&self.books.chain, &self.books.domain, place.clone()).await?;
        Ok((place, submission))
    }

    async fn set(&self, id: u32) -> Result<Arc<OperatorSet>, ReadError> {
        Ok(self.books.sets.set(id, self.now).await?)
    }

    async fn rates(&self, id: u16, epoch: u64) -> Result<Rates, RpcError> {
        let call = ratesOfCall { taskDefinitionId: id, epoch };
        Ok(self.books.chain.rpc().call(self.books.rewards, &call, self.now).await?.into())
    }
}
