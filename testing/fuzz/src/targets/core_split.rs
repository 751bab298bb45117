//! Decodes a request for votes in parts.
use crate::golden;
use alloy::primitives::Address;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::MAX_TASKS;
use ditto_protocol::verdict::Verdict;
use ditto_protocol::wire::{MAX_SPLIT_BYTES, Split};

pub(super) fn examples() -> Vec<Vec<u8>> {
    golden("split")
}

pub(super) fn run(data: &[u8]) {
    let Ok(split) = Split::decode(data) else { return };
    assert!(data.len() <= MAX_SPLIT_BYTES);
    assert_eq!(split.encode().as_deref(), Ok(data), "every request has one encoding");
    let tasks = split.vectors[0].0.len();
    assert!((1..=MAX_TASKS).contains(&tasks) && split.vectors.iter().all(|vector| vector.0.len() == tasks));
    for task in 0..tasks {
        let deciding = split.vectors.iter().filter(|vector| vector.0[task] != Verdict::Abstain);
        assert!(deciding.count() <= 1, "a task is in two parts");
    }
    let domain = SigningDomain { chain_id: 31337, attestation_center: Address::ZERO, entry_point: Address::ZERO };
    // Recovery may yield any signer or none, but is deterministic.
    assert_eq!(split.signer(&domain), split.signer(&domain));
}
