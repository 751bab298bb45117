//! Sends transactions to block builders, as bundles for the next block (`eth_sendBundle`).
//!
//! A bundle is valid for one block, and is dropped if a transaction in it reverts. So a transaction that its block left
//! out has cost nothing, and its nonce is free again. An account's nonces are consecutive, so every bundle repeats the
//! earlier transactions for its block.

use std::sync::Arc;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::Decodable2718;
use alloy::primitives::{U64, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{Answer, Request, Rpc, RpcError, RpcUrl};
use ditto_protocol::internal::Route;
use futures::future::select_ok;
use parking_lot::Mutex;
use serde_json::json;

use crate::account::Account;
use crate::lookup::decode;
use crate::relay::Relay;
use crate::submission::Signed;
use crate::unmined::{Unmined, add};

/// Flashbots' limits for one bundle.
const MAX_TRANSACTIONS: usize = 100;
const MAX_BYTES: usize = 300_000;

/// The builders and the fallback, which may change while a node runs.
pub(crate) type Routing = Box<dyn Fn() -> Option<Route> + Send + Sync>;

pub(crate) struct Bundles {
    account: Arc<Account>,
    routing: Routing,
    /// Signs requests. Builders accept any key, and only collect its reputation.
    identity: PrivateKeySigner,
    relays: Mutex<(Vec<String>, Vec<Arc<Relay>>)>,
}

impl std::fmt::Debug for Bundles {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Bundles").field("account", &self.account).finish_non_exhaustive()
    }
}

impl Bundles {
    pub(crate) fn new(account: Arc<Account>, routing: Routing) -> Self {
        let identity = PrivateKeySigner::random();
        Self { account, routing, identity, relays: Mutex::default() }
    }

    /// The only block that can include a transaction; `None` if it is not in a bundle, or is public.
    pub(crate) fn block_of(&self, signed: &Signed) -> Option<u64> {
        let unmined = self.account.bundled.lock();
        unmined.iter().find(|one| one.signed.hash == signed.hash && !one.is_public).map(|one| one.block)
    }

    /// Sends a transaction for the next block. `None` if it belongs in the public pool.
    pub(crate) async fn send(&self, rpc: &Rpc, signed: &Signed) -> Option<Answer> {
        let Some(Route { builders, public_after_blocks }) = (self.routing)() else {
            return Some(Err(refused(rpc.chain(), "the network's announcement has not been read yet".into())));
        };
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
        let transactions = add(&mut self.account.bundled.lock(), own, mined, public_after_blocks)?;
        if transactions.len() > MAX_TRANSACTIONS || transactions.iter().map(|raw| raw.len()).sum::<usize>() > MAX_BYTES
        {
            return Some(Err(refused(chain, "the next block's bundle is full".into())));
        }
        let params = json!([{ "txs": transactions, "blockNumber": U64::from(block) }]);
        Some(self.post(chain, builders, Relay::body("eth_sendBundle", &params)).await)
    }

    /// The next block's number, and the number of the account's mined transactions.
    async fn position(&self, rpc: &Rpc) -> Result<(u64, u64), RpcError> {
        let asked = vec![Request::new("eth_blockNumber", &json!([])), self.account.count()];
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
                let answer = answer.map_err(|error| match error {
                    RpcError::Node { message: cause, .. } | RpcError::Transport { cause, .. } => cause,
                    error => error.to_string(),
                });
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
