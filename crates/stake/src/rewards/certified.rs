//! Certificates, as the chain shows them: the event of the AttestationCenter, and the call data behind it.

use alloy::primitives::{Address, B256, Bytes, LogData};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::{BatchCertified, submitCall, submitWithSchemeCall};
use ditto_chain::{Batcher, LogEntry, RpcError};
use ditto_protocol::consent::{Proposal, SigningDomain};

use crate::reads::Transaction;

/// A proposal has eight fields of fixed size, and stands directly behind the function's selector.
const PROPOSAL_BYTES: usize = 8 * 32;

/// A certificate that the AttestationCenter accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certified {
    pub proposal: Proposal,
    /// Operations that it executed.
    pub executed: u32,
    /// One bit per member of the set.
    pub signers: Bytes,
    /// The transaction's sender.
    pub sender: Address,
}

/// A report that reveals the reads of the runs behind a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exposure {
    pub certified: Certified,
    /// The proofs of the tasks that it approved, in the batch's order.
    pub proofs: Vec<B256>,
    pub witness: Address,
    /// As in `Rewards.expose`.
    pub runs: Bytes,
    /// The attention test that held in the certificate's slot.
    pub attention: u16,
}

impl Certified {
    /// The members whose bit is set, by their index in the set.
    pub fn signers(&self) -> impl Iterator<Item = usize> {
        self.signers
            .iter()
            .copied()
            .enumerate()
            .flat_map(|(byte, bits)| (0..8).filter(move |bit| bits >> bit & 1 == 1).map(move |bit| 8 * byte + bit))
    }
}

/// Where a certificate is on the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateLocation {
    pub event: BatchCertified,
    pub transaction: B256,
}

impl CertificateLocation {
    /// `None` for another event's log.
    #[must_use]
    pub fn of(log: &LogEntry) -> Option<Self> {
        Some(Self { event: event(log)?, transaction: log.transaction_hash })
    }
}

/// A certificate with the call that brought it.
#[derive(Clone, Debug)]
pub struct Submission {
    pub event: BatchCertified,
    pub certified: Certified,
    /// Empty if the transaction went through another contract, because its data could then hold a decoy.
    call: Bytes,
}

impl Submission {
    /// Reads a certificate's transaction; `None` when its data has no such proposal, because then it is unknown what the
    /// certificate pays for.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(
        chain: &Batcher,
        domain: &SigningDomain,
        location: CertificateLocation,
    ) -> Result<Option<Self>, RpcError> {
        let transaction = Transaction::read(chain, location.transaction).await?;
        Ok(Self::find(location.event, transaction, domain, None))
    }

    /// Takes the proposal from a `ProposalRelayed` event, or else from the transaction's data, where it may be part of
    /// another contract's call. The digest in `event` identifies it.
    pub(super) fn find(
        event: BatchCertified,
        transaction: Transaction,
        domain: &SigningDomain,
        relayed: Option<Proposal>,
    ) -> Option<Self> {
        let Transaction { from, to, input } = transaction;
        let calls = input.windows(4 + PROPOSAL_BYTES).filter(|call| {
            call.starts_with(&submitCall::SELECTOR) || call.starts_with(&submitWithSchemeCall::SELECTOR)
        });
        let mut proposals = relayed.into_iter().chain(calls.filter_map(|call| Proposal::abi_decode(&call[4..]).ok()));
        let proposal = proposals.find(|proposal| domain.proposal_digest(proposal) == event.proposal)?;
        let executed = event.handedOver.count_ones().try_into().unwrap_or_default();
        let certified = Certified { proposal, executed, signers: event.signers.clone(), sender: from };
        let call = if to == Some(domain.attestation_center) { input } else { Bytes::new() };
        Some(Self { event, certified, call })
    }

    /// The proofs of the tasks that the certificate approved, in the batch's order; `None` unless the
    /// AttestationCenter was called directly.
    #[must_use]
    pub fn approved(&self) -> Option<Vec<B256>> {
        let batch = if self.call.starts_with(&submitCall::SELECTOR) {
            submitCall::abi_decode(&self.call).ok()?.batch
        } else {
            submitWithSchemeCall::abi_decode(&self.call).ok()?.batch
        };
        let tasks = batch.proofs.iter().zip(&batch.verdicts);
        Some(tasks.filter(|(_, verdict)| **verdict == 0).map(|(proof, _)| *proof).collect())
    }
}

/// An event, if the log is one of this kind.
pub(super) fn event<E: SolEvent>(log: &LogEntry) -> Option<E> {
    E::decode_log_data(&LogData::new(log.topics.clone(), log.data.clone())?).ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_proposal_that_the_transaction_hides_is_taken_from_its_event() {
        let domain = ditto_testing::domain();
        let proposal = Proposal::abi_decode(&[0; PROPOSAL_BYTES]).unwrap();
        let find = |relayed| {
            let event = BatchCertified {
                proposal: domain.proposal_digest(&proposal),
                index: 0,
                slot: 0,
                setId: 0,
                signers: Bytes::new(),
                handedOver: Default::default(),
            };
            let transaction = Transaction { from: Address::ZERO, to: None, input: Bytes::new() };
            Submission::find(event, transaction, &domain, relayed).map(|found| found.certified.proposal)
        };
        assert_eq!(find(Some(proposal.clone())), Some(proposal.clone()));
        assert_eq!(find(Some(Proposal { slot: 1, ..proposal.clone() })), None);
        assert_eq!(find(None), None);
    }
}
