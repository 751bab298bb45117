//! Certificates, as the chain shows them: the event of the AttestationCenter, and the call data behind it.

use alloy::primitives::{Address, Bytes, LogData};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{LogEntry, Transaction, is_submission};
use ditto_protocol::consent::{Proposal, SigningDomain};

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

impl Certified {
    /// The members whose bit is set, by their index in the set.
    pub fn signers(&self) -> impl Iterator<Item = usize> {
        self.signers
            .iter()
            .copied()
            .enumerate()
            .flat_map(|(byte, bits)| (0..8).filter(move |bit| bits >> bit & 1 == 1).map(move |bit| 8 * byte + bit))
    }

    /// Takes the proposal from a `ProposalRelayed` event, or else from the transaction's data, where it may be part of
    /// another contract's call. The digest in `event` identifies it. `None` when neither has it, because then it is unknown
    /// what the certificate pays for.
    pub(super) fn find(
        event: &BatchCertified,
        transaction: Transaction,
        domain: &SigningDomain,
        relayed: Option<Proposal>,
    ) -> Option<Self> {
        let Transaction { from, input, .. } = transaction;
        let calls = input.windows(4 + PROPOSAL_BYTES).filter(|call| is_submission(call));
        let mut proposals = relayed.into_iter().chain(calls.filter_map(|call| Proposal::abi_decode(&call[4..]).ok()));
        let proposal = proposals.find(|proposal| domain.proposal_digest(proposal) == event.proposal)?;
        let executed = event.handedOver.count_ones().try_into().unwrap_or_default();
        Some(Self { proposal, executed, signers: event.signers.clone(), sender: from })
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
        let domain = ditto_fixtures::domain();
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
            let transaction = Transaction::default();
            Certified::find(&event, transaction, &domain, relayed).map(|found| found.proposal)
        };
        assert_eq!(find(Some(proposal.clone())), Some(proposal.clone()));
        assert_eq!(find(Some(Proposal { slot: 1, ..proposal.clone() })), None);
        assert_eq!(find(None), None);
    }
}
