//! Sends transactions to block builders, as bundles for the next block (`eth_sendBundle`).
//!
//! A bundle is valid for one block, and is dropped if a transaction in it reverts. So a transaction that its block left
//! out has cost nothing, and its nonce is free again. An account's nonces are consecutive, so every bundle repeats the
//! earlier transactions for its block.

use std::sync::Arc;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::Decodable2718;
use alloy::primitives::{Address, B256, U64, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{Answer, Request, Rpc, RpcError, RpcUrl};
use ditto_protocol::internal::Route;
use futures::future::select_ok;
use parking_lot::Mutex;
use serde_json::json;

use crate::lookup::{self, decode};
use crate::relay::Relay;
use crate::submission::Signed;

/// Flashbots' limits for one bundle.
const MAX_TRANSACTIONS: usize = 100;
const MAX_BYTES: usize = 300_000;

/// The builders and the fallback, which may change while a node runs.
pub(crate) type Routing = Box<dyn Fn() -> Route + Send + Sync>;

pub(crate) struct Bundles {
    address: Address,
    routing: Routing,
    /// Signs requests. Builders accept any key, and only collect its reputation.
    identity: PrivateKeySigner,
    relays: Mutex<(Vec<String>, Vec<Arc<Relay>>)>,
    unmined: Mutex<Vec<Unmined>>,
}

impl std::fmt::Debug for Bundles {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Bundles").field("address", &self.address).finish_non_exhaustive()
    }
}

/// The last transaction of a call.
struct Unmined {
    /// The hash of its input, which stays the same when it is signed again.
    call: B256,
    nonce: u64,
    signed: Signed,
    /// The first block for which the call was sent, and the last.
    first: u64,
    block: u64,
    is_public: bool,
}

impl Bundles {
    pub(crate) fn new(address: Address, routing: Routing) -> Self {
        let identity = PrivateKeySigner::random();
        Self { address, routing, identity, relays: Mutex::default(), unmined: Mutex::default() }
    }

    /// The only block that can include a transaction; `None` if it is not in a bundle, or is public.
    pub(crate) fn block_of(&self, signed: &Signed) -> Option<u64> {
        let unmined = self.unmined.lock();
        unmined.iter().find(|one| one.signed.hash == signed.hash && !one.is_public).map(|one| one.block)
    }

    /// Sends a transaction for the next block. `None` if it belongs in the public pool.
    pub(crate) async fn send(&self, rpc: &Rpc, signed: &Signed) -> Option<Answer> {
        let Route { builders, public_after_blocks } = (self.routing)();
        let transaction = TxEnvelope::decode_2718_exact(&signed.raw).ok().filter(|_| !builders.is_empty())?;
        let (block, mined) = match self.position(rpc).await {
            Ok(position) => position,
            Err(error) => return Some(Err(error)),
        };
        let (chain, nonce) = (rpc.chain(), transaction.nonce());
        if nonce < mined {
            return Some(Err(RpcError::Node { chain, code: -32_000, message: "nonce too low".into() }));
        }
        let (call, signed) = (keccak256(transaction.input()), signed.clone());
        let own = Unmined { call, nonce, is_public: signed.cancels, signed, first: block, block };
        let transactions = add(&mut self.unmined.lock(), own, mined, public_after_blocks)?;
        if transactions.len() > MAX_TRANSACTIONS || transactions.iter().map(|raw| raw.len()).sum::<usize>() > MAX_BYTES
        {
            return Some(Err(refused(chain, "the next block's bundle is full".into())));
        }
        let params = json!([{ "txs": transactions, "blockNumber": U64::from(block) }]);
        Some(self.post(chain, builders, Relay::body("eth_sendBundle", &params)).await)
    }

    /// The next block's number, and the number of the account's mined transactions.
    async fn position(&self, rpc: &Rpc) -> Result<(u64, u64), RpcError> {
        let asked = vec![Request::new("eth_blockNumber", &json!([])), lookup::count(self.address, "latest")];
        let mut answers = rpc.ask_all(asked).await;
        let mined = decode::<U64>(rpc, answers.pop())?.to();
        Ok((decode::<U64>(rpc, answers.pop())?.to::<u64>().saturating_add(1), mined))
    }

    /// Posts to all builders, and returns as soon as one accepts.
    async fn post(&self, chain: u64, builders: Vec<String>, body: String) -> Answer {
        // EIP-191 over the text of the body's hash.
        let signature = self.identity.sign_message_sync(keccak256(&body).to_string().as_bytes());
        let signature = signature.map_err(|error| refused(chain, error.to_string()))?;
        let header = format!("{}:{}", self.identity.address(), alloy::hex::encode_prefixed(signature.as_bytes()));
        let post = |relay: Arc<Relay>| {
            let (body, header) = (body.clone(), header.clone());
            // A task of its own, so that it continues after another builder has answered.
            let posting = tokio::spawn(async move {
                let answer = relay.ask(chain, body, Some(header)).await;
                let outcome = if answer.is_ok() { "accepted" } else { "failed" };
                metrics::counter!("ditto_tx_bundles_total", "outcome" => outcome).increment(1);
                answer
                    .inspect_err(|error| tracing::warn!(builder = relay.name, %error, "a builder took no bundle"))
                    .ok()
            });
            Box::pin(async move { posting.await.ok().flatten().ok_or(()) })
        };
        let posts: Vec<_> = self.relays(builders).into_iter().map(post).collect();
        let accepted = if posts.is_empty() { Err(()) } else { select_ok(posts).await };
        // A builder's error may concern any transaction of the bundle, so it says nothing about this one.
        accepted.map(|(answer, _)| answer).map_err(|()| refused(chain, "no builder accepts the bundle".into()))
    }

    fn relays(&self, builders: Vec<String>) -> Vec<Arc<Relay>> {
        let mut known = self.relays.lock();
        if known.0 != builders {
            let relays = builders.iter().enumerate().filter_map(|(index, url)| {
                let relay = Relay::new(index, &RpcUrl::from(url.as_str()));
                relay.inspect_err(|error| tracing::error!(%error, "cannot use a builder")).ok().map(Arc::new)
            });
            *known = (builders.clone(), relays.collect());
        }
        known.1.clone()
    }
}

fn refused(chain: u64, cause: String) -> RpcError {
    RpcError::Transport { chain, urls: "the builders".into(), cause }
}

/// Records a transaction, and returns the bundle for its block. `None` if the transaction is public.
fn add(
    unmined: &mut Vec<Unmined>,
    mut own: Unmined,
    mined: u64,
    public_after: Option<u64>,
) -> Option<Vec<alloy::primitives::Bytes>> {
    let (nonce, block) = (own.nonce, own.block);
    // A call that was not sent for the last blocks starts again. Two, because the next may come while it is simulated.
    unmined.retain(|one| one.nonce >= mined && (one.is_public || one.block.saturating_add(2) >= block));
    own.first = unmined.iter().find(|one| one.call == own.call).map_or(block, |one| one.first);
    // A replacement must reach the pool that has its predecessor.
    own.is_public |= unmined.iter().any(|one| one.is_public && one.nonce == nonce)
        || public_after.is_some_and(|blocks| block.saturating_sub(own.first) >= blocks);
    let is_replaced = |one: &Unmined| one.nonce == nonce && (one.is_public || one.block == block);
    unmined.retain(|one| !is_replaced(one) && (one.is_public || one.call != own.call));
    let is_public = own.is_public;
    unmined.push(own);
    unmined.sort_by_key(|one| one.nonce);
    let bundle = unmined.iter().filter(|one| one.block == block || (one.is_public && one.nonce < nonce));
    (!is_public).then(|| bundle.map(|one| one.signed.raw.clone()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends a call with a nonce for a block. Returns the bundle's calls.
    fn send(unmined: &mut Vec<Unmined>, (call, nonce, block): (u8, u64, u64), after: Option<u64>) -> Option<Vec<u8>> {
        let signed =
            Signed { hash: B256::ZERO, raw: vec![call].into(), max_fee: 1, priority_fee: 1, at_ms: 0, cancels: false };
        let own = Unmined { call: B256::repeat_byte(call), nonce, signed, first: block, block, is_public: false };
        add(unmined, own, 5, after).map(|bundle| bundle.iter().map(|raw| raw[0]).collect())
    }

    #[test]
    fn a_bundle_has_the_transactions_of_its_block_in_order() {
        let unmined = &mut Vec::new();
        assert_eq!(send(unmined, (2, 6, 10), None), Some(vec![2]));
        assert_eq!(send(unmined, (1, 5, 10), None), Some(vec![1, 2]));
        assert_eq!(send(unmined, (3, 6, 10), None), Some(vec![1, 3]), "a replacement");
        assert_eq!(send(unmined, (3, 5, 11), None), Some(vec![3]), "the first call has expired");
        (12..1_000).for_each(|block| drop(send(unmined, (block as u8, 5, block), None)));
        assert_eq!(unmined.len(), 3);
    }

    #[test]
    fn only_a_call_that_was_left_out_often_enough_becomes_public() {
        let (unmined, after) = (&mut Vec::new(), Some(2));
        assert_eq!(send(unmined, (9, 5, 1), after), Some(vec![9]));
        assert_eq!(send(unmined, (9, 5, 10), after), Some(vec![9]), "the earlier bundle is forgotten");
        assert_eq!(send(unmined, (9, 5, 11), after), Some(vec![9]));
        assert_eq!(send(unmined, (9, 5, 12), after), None);
        assert_eq!(send(unmined, (1, 6, 12), after), Some(vec![9, 1]));
        assert_eq!(send(unmined, (1, 6, 13), after), Some(vec![9, 1]), "it still needs the public one");
        assert_eq!(send(unmined, (7, 5, 13), after), None, "it replaces a public one");
    }
}
