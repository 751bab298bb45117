//! Decodes an operator's vote on an internal message.
use alloy::primitives::B256;
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_protocol::operators::OperatorSet;
use ditto_stake::Vote;

pub(super) fn examples() -> Vec<Vec<u8>> {
    let (key, digest) = (SecretKey::derive(&[1; 32]).expect("a valid key"), B256::repeat_byte(7));
    let vote = Vote { set: 1, member: 2, digest, signature: key.sign(&digest, Purpose::Vote) };
    vec![vote.to_bytes(0).to_vec()]
}

pub(super) fn run(data: &[u8]) {
    let Some(vote) = Vote::from_bytes(data) else { return };
    assert_eq!(&vote.to_bytes(data[Vote::SIZE - 1])[..], data, "every vote has one encoding");
    // An empty set has no member, whichever operator the bytes name.
    assert!(vote.check(&OperatorSet::new(vote.set, vec![], B256::ZERO)).is_err());
}
