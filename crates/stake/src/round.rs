//! One operator's round: the messages that it signs, and the votes that it receives.

use std::sync::Arc;

use alloy::primitives::{B256, Bytes};
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_protocol::operators::OperatorSet;

use crate::{Ballot, Certificate, Domain, Message, Vote, VoteError};

/// A message that a quorum signed. Any account may send it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certified {
    pub message: Message,
    pub certificate: Certificate,
    /// The contract that receives it.
    pub domain: Domain,
}

/// Messages for another chain, where another set decides.
#[derive(Clone, Debug)]
pub struct RemoteMessages {
    pub domain: Domain,
    /// The set in force there.
    pub set: Arc<OperatorSet>,
    pub messages: Vec<Message>,
}

impl Certified {
    /// A message that needs no signature.
    #[must_use]
    pub fn by_nobody(message: Message, domain: Domain) -> Self {
        let certificate = Certificate { signers: Bytes::new(), signature: [B256::ZERO; 4] };
        Self { message, certificate, domain }
    }

    /// The data of the transaction to the contract of the message's [`Domain`].
    #[must_use]
    pub fn call(&self) -> Bytes {
        self.message.clone().call(self.certificate.clone())
    }
}

/// A message and its signatures. Votes still count after the certificate, because other operators may need them.
#[derive(Debug)]
struct OpenMessage {
    message: Message,
    domain: Domain,
    ballot: Ballot,
    certified: bool,
}

/// The messages of a round, with the signatures that this operator has seen. Its size is bounded: a few messages, with
/// one signature by each member.
#[derive(Debug)]
pub struct Round {
    set: Arc<OperatorSet>,
    messages: Vec<OpenMessage>,
}

impl Round {
    /// A round in which members of the set in force certify these messages, which this operator computed itself
    /// ([`crate::plan()`]).
    #[must_use]
    pub fn new(set: Arc<OperatorSet>, messages: Vec<Message>, domain: &Domain) -> Self {
        let open = |message: Message| {
            let digest = message.digest(domain);
            OpenMessage { message, domain: *domain, ballot: Ballot::new(set.clone(), digest), certified: false }
        };
        let messages = messages.into_iter().map(open).collect();
        Self { set, messages }
    }

    /// Adds messages for another chain. The same members sign them, because they are connected to each other; their
    /// power on that chain decides.
    #[must_use]
    pub fn and(mut self, remote: RemoteMessages) -> Self {
        let RemoteMessages { domain, set, messages } = remote;
        self.messages.extend(messages.into_iter().map(|message| {
            let ballot = Ballot::counted_in(set.clone(), self.set.clone(), message.digest(&domain));
            OpenMessage { message, domain, ballot, certified: false }
        }));
        self
    }

    /// The set in force, whose members certify.
    #[must_use]
    pub fn set(&self) -> &Arc<OperatorSet> {
        &self.set
    }

    /// Signs all messages, and returns the votes to gossip; none if this key has no power in the set. Send them
    /// again until [`Self::is_over`], because other operators may compute their messages later.
    pub fn sign(&mut self, secret: &SecretKey) -> Vec<Vote> {
        let found = self.set.by_key(&secret.public()).filter(|(_, member)| member.power > 0);
        let Some(member) = found.and_then(|(index, _)| u16::try_from(index).ok()) else { return Vec::new() };
        let vote = |open: &OpenMessage| {
            let digest = open.ballot.digest();
            Vote { set: self.set.id, member, digest, signature: secret.sign(&digest, Purpose::Vote) }
        };
        let votes: Vec<Vote> = self.messages.iter().map(vote).collect();
        votes.into_iter().filter(|vote| self.count(vote).is_ok()).collect()
    }

    /// Counts a vote; `false` if it was counted before.
    ///
    /// # Errors
    /// When the vote does not count. Only [`VoteError::Invalid`] is its sender's fault.
    pub fn count(&mut self, vote: &Vote) -> Result<bool, VoteError> {
        let ballot = self.messages.iter_mut().map(|open| &mut open.ballot).find(|one| one.digest() == vote.digest);
        ballot.ok_or(VoteError::Unknown(vote.digest))?.add(vote)
    }

    /// The messages that a quorum has certified since the last call.
    pub fn certified(&mut self) -> Vec<Certified> {
        let open = self.messages.iter_mut().filter(|open| !open.certified);
        let certified = open.filter_map(|open| {
            let certificate = open.ballot.certificate()?;
            open.certified = true;
            Some(Certified { message: open.message.clone(), certificate, domain: open.domain })
        });
        certified.collect()
    }

    /// Whether every message is certified.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.messages.iter().all(|open| open.certified)
    }

    /// Whether a message that all operators should have computed is not certified.
    #[must_use]
    pub fn lacks_quorum(&self) -> bool {
        self.messages.iter().any(|open| !open.certified && !open.message.is_opinion())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::Address;
    use ditto_protocol::operators::Member;

    use super::*;
    use crate::bindings::handler::InternalTaskHandler::JailList;

    const DOMAIN: Domain = Domain { chain_id: 1, handler: Address::ZERO };

    fn secrets() -> Vec<SecretKey> {
        (1..=4).map(|seed| SecretKey::derive(&[seed; 32]).unwrap()).collect()
    }

    fn round() -> Round {
        let member = |secret: &SecretKey| Member {
            controller: Address::ZERO,
            signer: Address::ZERO,
            power: 1,
            key: secret.public(),
        };
        let set = OperatorSet::new(1, secrets().iter().map(member).collect(), B256::ZERO);
        let jail_list = |block| {
            Message::Jail(JailList { l1Block: block, l1BlockHash: B256::ZERO, validUntil: 1, controllers: vec![] })
        };
        Round::new(Arc::new(set), vec![jail_list(1), jail_list(2)], &DOMAIN)
    }

    #[test]
    fn each_message_is_certified_once() {
        let secrets = secrets();
        let mut ours = round();
        assert_eq!(ours.sign(&secrets[0]).len(), 2);
        let [second, third] = [1, 2].map(|index: usize| round().sign(&secrets[index]));
        ours.count(&second[0]).unwrap();
        assert!(ours.certified().is_empty(), "two of four");
        ours.count(&third[0]).unwrap();
        assert_eq!(ours.certified().len(), 1);
        assert!(!ours.is_over());
        // Late votes still count: other operators may need them.
        assert_eq!(ours.count(&third[0]), Ok(false), "counted already");
        assert_eq!(ours.count(&round().sign(&secrets[3])[0]), Ok(true));
        assert!(ours.certified().is_empty(), "certified once");
        for vote in [&second[1], &third[1]] {
            ours.count(vote).unwrap();
        }
        assert_eq!(ours.certified().len(), 1);
        assert!(ours.is_over() && ours.certified().is_empty());
    }

    #[test]
    fn non_members_sign_nothing() {
        assert!(round().sign(&SecretKey::derive(&[9; 32]).unwrap()).is_empty());
    }
}
