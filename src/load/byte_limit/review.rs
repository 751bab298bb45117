//! Reads what became of an overdue batch.

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, ContractsConfig, Head, LogFilter, RpcError, batched_logs};

use super::{Batch, Operation};

/// The target chain at a slot's pin.
pub(crate) struct Review {
    pub node: Batcher,
    pub contracts: ContractsConfig,
    pub aggregator: Address,
    pub pin: Head,
    /// The seconds for which operations are valid.
    pub validity: u64,
    /// Whether batches may have expired because the chain is full.
    pub is_full: bool,
}

impl Review {
    /// Whether the nonce of the batch's largest operation is used. If another batch used it, this one was never sent.
    pub(super) async fn has_executed(&self, batch: &Batch) -> Result<bool, RpcError> {
        let Operation { account, nonce, .. } = batch.largest;
        let call = getNonceCall { sender: account, key: (nonce >> 64_usize).wrapping_to() };
        Ok(self.node.call_at_node(self.contracts.entry_point, &call, self.pin.hash).await? > nonce)
    }

    /// Whether the aggregator has used more nonces after a block than there were batches. A batch also expires if the
    /// aggregator is down, if it misses its quorum, or if a reorganisation replaces that block.
    pub(super) async fn has_cancelled_since(&self, block: BlockNumHash) -> Result<bool, RpcError> {
        let pin = BlockNumHash::new(self.pin.number, self.pin.hash);
        if block.number >= pin.number || !self.node.rpc().is_ancestor(block, pin).await? {
            return Ok(false);
        }
        let before = self.nonce_at(block.number).await?;
        let after = self.nonce_at(pin.number).await?;
        if before >= after {
            return Ok(false);
        }
        let filter = LogFilter {
            address: vec![self.contracts.attestation_center],
            topics: vec![vec![BatchCertified::SIGNATURE_HASH]],
            from: block.number + 1,
            to: pin.number,
        };
        let batches = batched_logs(&self.node, pin, &filter).await?;
        Ok(after - before > batches.len() as u64)
    }

    async fn nonce_at(&self, block: u64) -> Result<u64, RpcError> {
        self.node.rpc().nonce(self.aggregator, block.into()).await
    }
}
