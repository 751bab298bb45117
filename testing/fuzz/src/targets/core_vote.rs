//! Decodes a vote, and the point in it.
use crate::golden;
use ditto_protocol::bls::Signature;
use ditto_protocol::verdict::VerdictVector;
use ditto_protocol::wire::{MAX_VOTE_BYTES, Vote};

pub(super) fn examples() -> Vec<Vec<u8>> {
    golden("vote")
}

pub(super) fn run(data: &[u8]) {
    let Ok(vote) = Vote::decode(data) else { return };
    assert!(data.len() <= MAX_VOTE_BYTES);
    assert_eq!(vote.encode().as_deref(), Ok(data), "every vote has one encoding");
    assert_eq!(VerdictVector::from_bytes(&vote.verdicts.bytes()).as_ref(), Some(&vote.verdicts));
    if let Some(point) = Signature::from_bytes(&vote.signature) {
        assert_eq!(point.to_bytes(), vote.signature, "every point has one encoding");
    }
}
