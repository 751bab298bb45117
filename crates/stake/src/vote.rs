//! A member's signature of one message, as operators send it to each other.

use alloy::primitives::B256;
use ditto_protocol::bls::{Purpose, Signature};
use ditto_protocol::operators::OperatorSet;

/// Why a vote does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VoteError {
    /// No member with power has this number.
    #[error("there is no member {0} with power")]
    Stranger(u16),
    /// The vote names another set than the one that certifies here. Around a change of sets, both are right.
    #[error("the vote is by a member of set {0}, which is not in force here")]
    OtherSet(u32),
    /// The signature is invalid.
    #[error("the signature is not member {0}'s for this message")]
    Invalid(u16),
    /// We did not compute this message: the sender is ahead of us or behind, or read a different state.
    #[error("message {0} is not one of this round")]
    Unknown(B256),
}

/// A member's signature of one message. Verifying it needs the set, but not the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The set in force, as the signer sees it.
    pub set: u32,
    /// The signer's index in that set.
    pub member: u16,
    /// The message's digest.
    pub digest: B256,
    pub signature: Signature,
}

impl Vote {
    /// Set and index (big-endian), digest, uncompressed signature, and the copy's number.
    pub const SIZE: usize = 4 + 2 + 32 + 96 + 1;

    /// The vote as it is gossiped. Equal bytes are delivered only once, so a vote that is sent again needs another
    /// `copy`. It means nothing else.
    #[must_use]
    pub fn to_bytes(&self, copy: u8) -> [u8; Self::SIZE] {
        let mut bytes = [0; Self::SIZE];
        bytes[..4].copy_from_slice(&self.set.to_be_bytes());
        bytes[4..6].copy_from_slice(&self.member.to_be_bytes());
        bytes[6..38].copy_from_slice(self.digest.as_slice());
        bytes[38..134].copy_from_slice(&self.signature.to_bytes());
        bytes[134] = copy;
        bytes
    }

    /// Reads a vote of any origin. The signature is a point, and not checked yet.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (set, rest) = bytes.split_first_chunk::<4>()?;
        let (member, rest) = rest.split_first_chunk::<2>()?;
        let (digest, rest) = rest.split_first_chunk::<32>()?;
        let (signature, copy) = rest.split_first_chunk::<96>()?;
        if copy.len() != 1 {
            return None;
        }
        let signature = Signature::from_bytes(signature)?;
        Some(Self {
            set: u32::from_be_bytes(*set),
            member: u16::from_be_bytes(*member),
            digest: digest.into(),
            signature,
        })
    }

    /// Checks that a member with power signed it.
    ///
    /// # Errors
    /// When the vote does not count. Only [`VoteError::Invalid`] is its sender's fault.
    pub fn check(&self, set: &OperatorSet) -> Result<(), VoteError> {
        if self.set != set.id {
            return Err(VoteError::OtherSet(self.set));
        }
        let found = set.members.get(usize::from(self.member)).filter(|member| member.power > 0);
        let key = &found.ok_or(VoteError::Stranger(self.member))?.key;
        let valid = self.signature.verify(key, &self.digest, Purpose::Vote);
        if valid { Ok(()) } else { Err(VoteError::Invalid(self.member)) }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use ditto_protocol::bls::SecretKey;
    use proptest::prelude::*;

    use super::*;

    fn vote() -> Vote {
        let digest = B256::repeat_byte(7);
        let signature = SecretKey::derive(&[1; 32]).unwrap().sign(&digest, Purpose::Vote);
        Vote { set: 0x0102_0304, member: 0x0506, digest, signature }
    }

    #[test]
    fn votes_travel_as_bytes() {
        let vote = vote();
        let bytes = vote.to_bytes(9);
        assert_eq!((&bytes[..6], bytes[134]), (&[1, 2, 3, 4, 5, 6][..], 9));
        assert_eq!(Vote::from_bytes(&bytes), Some(vote));
        for length in 0..Vote::SIZE {
            assert_eq!(Vote::from_bytes(&bytes[..length]), None);
        }
        assert_eq!(Vote::from_bytes(&[&bytes[..], &[0]].concat()), None, "too long");
        assert_eq!(Vote::from_bytes(&[0; Vote::SIZE]), None, "no point");
        assert_ne!(vote.to_bytes(1), vote.to_bytes(2), "gossip delivers both");
    }

    proptest! {
        /// Any peer may send any bytes.
        #[test]
        fn decoded_votes_round_trip(
            index in 0..Vote::SIZE,
            value: u8,
            other in proptest::collection::vec(any::<u8>(), 0..200),
        ) {
            let mut bytes = vote().to_bytes(0);
            bytes[index] = value;
            for bytes in [&bytes[..], &other] {
                if let Some(read) = Vote::from_bytes(bytes) {
                    prop_assert_eq!(&read.to_bytes(bytes[134])[..], bytes);
                }
            }
        }
    }
}
