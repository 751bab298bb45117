//! Reads which batches the target chain certified, and passes finished slots to [`super::participation`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, Head, Heads, LogFilter, RpcError, batched_logs, next_opened};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::BatchId;

use super::participation::RETAINED_SLOTS;
use super::slot_stats::SlotStats;

/// Slots between two log queries while the operator opens no slot. The check tolerates more lost slots than this, so more
/// requests would gain little.
const SEARCH_SLOTS: u64 = 5;

pub(crate) struct Certificates {
    pub node: Batcher,
    /// The AttestationCenter.
    pub contract: Address,
    pub network: NetworkConfig,
    pub stats: Arc<SlotStats>,
}

/// The progress through the chain.
struct Cursor {
    /// The first block whose logs are not read yet.
    block: u64,
    /// The first slot that is not judged yet.
    slot: Slot,
    certified: BTreeMap<Slot, BTreeSet<BatchId>>,
}

impl Certificates {
    /// Runs until it is dropped. It goes by the chain's time, because the machine's clock may be the fault.
    pub(crate) async fn follow(self, heads: Heads) {
        let mut cursor: Option<Cursor> = None;
        let pause = Duration::from_secs(self.network.slot_seconds.saturating_mul(SEARCH_SLOTS));
        let mut pin = None;
        loop {
            if let Some(head) = pin.or_else(|| heads.latest()) {
                // Not every endpoint has the head yet.
                let parent = BlockNumHash::new(head.number.saturating_sub(1), head.parent);
                let anchor = if pin.is_some() { BlockNumHash::new(head.number, head.hash) } else { parent };
                let now = self.network.schedule().slot_at_ms(head.timestamp.saturating_mul(1_000)).unwrap_or_default();
                // After a long outage, the records to compare with are gone.
                cursor.take_if(|cursor| cursor.slot.abs_diff(now) > RETAINED_SLOTS / 2);
                let cursor =
                    cursor.get_or_insert(Cursor { block: head.number, slot: now + 1, certified: BTreeMap::new() });
                if let Err(error) = self.advance(cursor, &head, anchor).await {
                    tracing::debug!(%error, "cannot read the certified batches");
                }
            }
            // At a slot's pin, the query shares that slot's request. After a timeout, the latest head is used instead.
            pin = tokio::time::timeout(pause, next_opened(&heads)).await.ok();
        }
    }

    async fn advance(&self, cursor: &mut Cursor, head: &Head, anchor: BlockNumHash) -> Result<(), RpcError> {
        if head.number <= cursor.block {
            return Ok(());
        }
        let filter = LogFilter {
            address: vec![self.contract],
            topics: vec![vec![BatchCertified::SIGNATURE_HASH]],
            from: cursor.block,
            to: head.number - 1,
        };
        let logs = batched_logs(&self.node, anchor, &filter).await?;
        let events = logs.iter().filter_map(|log| BatchCertified::decode_log_data(log.data()).ok());
        let open = cursor.slot..cursor.slot + RETAINED_SLOTS;
        for BatchCertified { slot, proposal, index, .. } in events.filter(|event| open.contains(&event.slot)) {
            cursor.certified.entry(slot).or_default().insert(BatchId { proposal, index });
        }
        cursor.block = head.number;
        while self.network.valid_until(cursor.slot) < head.timestamp {
            let certified = cursor.certified.remove(&cursor.slot).unwrap_or_default();
            self.stats.participation.close(cursor.slot, &certified);
            cursor.slot += 1;
        }
        Ok(())
    }
}
