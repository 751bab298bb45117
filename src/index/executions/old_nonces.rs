//! Finds the time of an old operation by bisecting its lane's nonce over historical state. The empty words of the bitmap
//! after that time then need not be read.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, U256};
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::{Anchor, EthCall, Request, Rpc, RpcError, call_at};
use futures::future::try_join_all;

/// Each round trip divides the blocks into this many parts.
const PARTS: u64 = 4;
/// So many rounds narrow a hundred million blocks to six thousand, which one read of the bitmap covers.
const ROUNDS: usize = 7;

/// A lane in the EntryPoint.
pub(super) struct OldNonces<'a> {
    pub rpc: &'a Rpc,
    pub entry_point: Address,
    pub account: Address,
    /// One for each layout that an account may have.
    pub keys: Vec<U256>,
}

impl OldNonces<'_> {
    /// A Unix time shortly after the lane's nonce reached this number. `None` if the endpoint's state does not show one.
    pub(super) async fn time_of(mut self, nonce: u64, pin: BlockNumHash) -> Result<Option<u64>, RpcError> {
        let head = pin.number;
        // Keys that were never used need no further requests.
        let mut at_head = self.read(&[head]).await?.into_iter();
        self.keys.retain(|_| at_head.next() != Some(vec![Some(0)]));
        let mut before = 0;
        let mut after = head;
        // An endpoint that ignores the block's number never shows a lower nonce.
        let mut has_lower = false;
        for _ in 0..ROUNDS {
            let mut blocks: Vec<u64> = (1..PARTS).map(|part| before + (after - before) * part / PARTS).collect();
            blocks.dedup();
            let by_key = self.read(&blocks).await?;
            for (index, block) in blocks.into_iter().enumerate() {
                let sum = by_key.iter().try_fold(0_u64, |sum, nonces| sum.checked_add(nonces[index]?));
                if sum >= Some(nonce) {
                    after = block;
                    break;
                }
                // A block without state may precede the EntryPoint.
                before = block;
                has_lower |= sum.is_some();
            }
            if after - before <= 1 {
                break;
            }
        }
        // The search's answers have no proof of their block, and too early a result would hide an execution.
        if !has_lower || self.proved_sum(after, pin).await? < Some(nonce) {
            return Ok(None);
        }
        Ok(Some(self.rpc.header(after.into()).await?.timestamp))
    }

    /// The number of operations up to an ancestor of the pin. `None` if the endpoint does not answer from that block's state.
    async fn proved_sum(&self, block: u64, pin: BlockNumHash) -> Result<Option<u64>, RpcError> {
        let read_key = |key: U256| async move {
            let call =
                EthCall::function(self.entry_point, &getNonceCall { sender: self.account, key: key.wrapping_to() });
            self.rpc.ask_for::<U256>(Request::execute(&call, block.into()).anchored(Anchor::Chain(pin))).await
        };
        match try_join_all(self.keys.iter().copied().map(read_key)).await {
            Ok(nonces) => Ok(Some(nonces.iter().map(U256::wrapping_to::<u64>).fold(0, u64::saturating_add))),
            Err(RpcError::Node { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Each key's sequence number at each block.
    async fn read(&self, blocks: &[u64]) -> Result<Vec<Vec<Option<u64>>>, RpcError> {
        let read_key = |key: U256| async move {
            let call = getNonceCall { sender: self.account, key: key.wrapping_to() };
            let nonces = call_at(self.rpc, self.entry_point, &call, blocks).await?;
            Ok(nonces.into_iter().map(|nonce| Some(nonce?.wrapping_to())).collect())
        };
        try_join_all(self.keys.iter().copied().map(read_key)).await
    }
}
