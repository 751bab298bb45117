//! Collects the signatures of one message until they form a certificate.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_protocol::bls::{Purpose, Signature, SignatureSum};
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::{Member, OperatorSet, signer_bitmap};
use ditto_protocol::quorum::TaskRule;

use crate::{Vote, VoteError};

pub use crate::bindings::handler::InternalTaskHandler::Certificate;

/// The signatures under one message, by members of the set in force.
#[derive(Debug)]
pub struct Ballot {
    set: Arc<OperatorSet>,
    /// The set whose power decides. On another chain it is a different set, with other indices for the same keys.
    counted: Arc<OperatorSet>,
    /// The members' indices in that set; `None` for members that are not in it.
    counted_indices: Vec<Option<usize>>,
    /// Weights as the contract counts them: by power, and zero for jailed members.
    electorate: Electorate,
    digest: B256,
    votes: BTreeMap<u16, Signature>,
}

impl Ballot {
    /// An empty ballot for a message's digest.
    #[must_use]
    pub fn new(set: Arc<OperatorSet>, digest: B256) -> Self {
        Self::counted_in(set.clone(), set, digest)
    }

    /// An empty ballot of the same members for a contract on another chain, where this set is in force.
    #[must_use]
    pub fn counted_in(counted: Arc<OperatorSet>, set: Arc<OperatorSet>, digest: B256) -> Self {
        let electorate = Electorate::new(&counted, &TaskRule::default(), 0);
        let counted_index = |member: &Member| counted.by_key(&member.key).map(|(counted_index, _)| counted_index);
        let counted_indices = set.members.iter().map(counted_index).collect();
        Self { set, counted, counted_indices, electorate, digest, votes: BTreeMap::new() }
    }

    /// The digest that members sign.
    #[must_use]
    pub fn digest(&self) -> B256 {
        self.digest
    }

    /// Verifies and adds a vote for this message; `false` for a duplicate. There are few messages, so each
    /// signature is checked alone.
    ///
    /// # Errors
    /// When the vote does not count.
    pub fn add(&mut self, vote: &Vote) -> Result<bool, VoteError> {
        // Repeated votes are usual, and cost nothing.
        if vote.set == self.set.id && self.votes.get(&vote.member) == Some(&vote.signature) {
            return Ok(false);
        }
        vote.check(&self.set)?;
        self.votes.insert(vote.member, vote.signature);
        Ok(true)
    }

    /// The power that has signed.
    #[must_use]
    pub fn signed(&self) -> u128 {
        self.electorate.weight_of(self.signers().keys())
    }

    /// The certificate, as soon as more than two thirds of the power have signed.
    #[must_use]
    pub fn certificate(&self) -> Option<Certificate> {
        if !self.electorate.suffices(true, self.signed()) {
            return None;
        }
        let (signers, signatures): (Vec<usize>, Vec<&Signature>) = self.signers().into_iter().unzip();
        let sum = SignatureSum::of(signatures.into_iter(), &self.counted.key_sum(&signers));
        // `None` when the signers' keys cancel each other, which the contract refuses, too.
        let signature = sum.verified(&self.digest, Purpose::Vote)?.to_eip2537();
        Some(Certificate {
            signers: signer_bitmap(self.counted.members.len(), signers).into(),
            signature: std::array::from_fn(|word| B256::from_slice(&signature[32 * word..32 * (word + 1)])),
        })
    }

    /// The signatures, by member index in the set that decides.
    fn signers(&self) -> BTreeMap<usize, &Signature> {
        let counted_index = |member: &u16| *self.counted_indices.get(usize::from(*member))?;
        self.votes.iter().filter_map(|(member, signature)| Some((counted_index(member)?, signature))).collect()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::Address;
    use ditto_protocol::bls::SecretKey;

    use super::*;

    fn secrets() -> Vec<SecretKey> {
        (1..=4).map(|seed| SecretKey::derive(&[seed; 32]).unwrap()).collect()
    }

    fn vote(member: u16, secret: &SecretKey, digest: B256) -> Vote {
        Vote { set: 1, member, digest, signature: secret.sign(&digest, Purpose::Vote) }
    }

    fn set(powers: [u128; 4]) -> OperatorSet {
        let member = |(secret, power): (&SecretKey, u128)| Member {
            controller: Address::ZERO,
            signer: Address::ZERO,
            power,
            key: secret.public(),
        };
        OperatorSet::new(1, secrets().iter().zip(powers).map(member).collect(), B256::ZERO)
    }

    #[test]
    fn more_than_two_thirds_certify() {
        let digest = B256::repeat_byte(7);
        let mut ballot = Ballot::new(Arc::new(set([100, 100, 50, 50])), digest);
        let secrets = secrets();
        for (member, certified) in [(0, false), (1, false), (2, true)] {
            assert_eq!(ballot.add(&vote(member, &secrets[usize::from(member)], digest)), Ok(true));
            assert_eq!(ballot.certificate().is_some(), certified, "signed: {}", ballot.signed());
        }
        assert_eq!(ballot.certificate().unwrap().signers.as_ref(), [0b0111]);
        // The same signature again does not count again.
        assert_eq!(ballot.add(&vote(0, &secrets[0], digest)), Ok(false));
        assert_eq!(ballot.signed(), 250);
    }

    #[test]
    fn the_same_votes_count_on_another_chain_by_the_power_there() {
        let digest = B256::repeat_byte(7);
        let here = Arc::new(set([100, 100, 100, 100]));
        // That set has another order, omits the second member, and has an additional one.
        let mut there = set([10, 0, 30, 50]).members;
        there.reverse();
        there[2].key = SecretKey::derive(&[9; 32]).unwrap().public();
        let there = Arc::new(OperatorSet::new(8, there, B256::ZERO));
        let mut ballot = Ballot::counted_in(there, here, digest);
        let secrets = secrets();
        for (member, signed) in [(1, 0), (0, 10), (2, 40), (3, 90)] {
            assert!(ballot.certificate().is_none(), "{signed}");
            assert_eq!(ballot.add(&vote(member, &secrets[usize::from(member)], digest)), Ok(true));
            assert_eq!(ballot.signed(), signed);
        }
        // A certificate exists only if the signatures fit the members' keys.
        assert_eq!(ballot.certificate().unwrap().signers.as_ref(), [0b1011]);
    }

    #[test]
    fn invalid_votes_are_refused() {
        let digest = B256::repeat_byte(7);
        // The last one is jailed.
        let mut ballot = Ballot::new(Arc::new(set([1, 1, 1, 1]).without(|index| index == 3)), digest);
        let secrets = secrets();
        let other = vote(0, &secrets[0], B256::repeat_byte(8));
        for (vote, refused) in [
            (vote(3, &secrets[3], digest), VoteError::Stranger(3)),
            (vote(4, &secrets[0], digest), VoteError::Stranger(4)),
            (vote(0, &secrets[1], digest), VoteError::Invalid(0)),
            (Vote { digest, ..other }, VoteError::Invalid(0)),
            (Vote { set: 2, ..vote(0, &secrets[0], digest) }, VoteError::OtherSet(2)),
        ] {
            assert_eq!(ballot.add(&vote), Err(refused));
        }
        assert_eq!(ballot.signed(), 0);
        assert!(ballot.certificate().is_none());
    }
}
