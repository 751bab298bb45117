//! Decodes a proposed batch.
use crate::golden;
use alloy::primitives::Address;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::{MAX_BATCHES, MAX_CALL_DATA, MAX_PINS, MAX_TASKS};
use ditto_protocol::wire::{decode_batch, encode_batch};

pub(super) fn examples() -> Vec<Vec<u8>> {
    golden("batch")
}

pub(super) fn run(data: &[u8]) {
    let Ok(batch) = decode_batch(data) else { return };
    assert!(batch.pins.len() <= MAX_PINS && batch.batch_hashes.len() <= MAX_BATCHES && batch.tasks.len() <= MAX_TASKS);
    assert!(batch.tasks.iter().all(|task| task.op.call_data.len() <= MAX_CALL_DATA));
    // A batch has exactly one encoding, because gossip and the ledger identify messages by their bytes.
    assert_eq!(encode_batch(&batch).as_deref(), Ok(data));
    let domain = SigningDomain { chain_id: 31337, attestation_center: Address::ZERO, entry_point: Address::ZERO };
    // Signed for other contracts, or not at all, so the batch is never valid.
    assert!(batch.check(&domain).is_err());
}
