//! Batches and votes for tests.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use alloy::primitives::{Address, B256, U256};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::Proposal;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::verdict::VerdictVector;

use crate::pipeline::messages::Ballot;

/// An unsigned batch without tasks.
pub(super) fn empty_batch(slot: Slot) -> Arc<ProposedBatch> {
    let proposal = Proposal {
        slot,
        setId: 1,
        taskDefinitionId: 0,
        performer: Address::ZERO,
        aggregator: Address::ZERO,
        pins: B256::ZERO,
        tasks: B256::ZERO,
        targetChainId: U256::ZERO,
    };
    Arc::new(ProposedBatch {
        proposal,
        signature: [0; 65],
        engine_id: B256::ZERO,
        pins: vec![],
        batch_hashes: vec![],
        index: 0,
        tasks: vec![],
    })
}

/// A vote with these bytes on a batch without tasks.
pub(crate) fn ballot(slot: Slot, bytes: Vec<u8>) -> Arc<Ballot> {
    Arc::new(Ballot {
        slot,
        id: BatchId { proposal: B256::with_last_byte(u8::try_from(slot).unwrap_or_default()), index: 0 },
        batch: empty_batch(slot),
        hashes: Arc::from([]),
        verdicts: VerdictVector(vec![]),
        is_part: false,
        bytes,
        gossiped: AtomicBool::new(false),
    })
}
