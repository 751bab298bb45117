//! Sends transactions to block builders, as bundles for the next block (`eth_sendBundle`).
//!
//! A bundle is valid for one block, and is dropped if a transaction in it reverts. So a transaction that its block left
//! out has cost nothing, and its nonce is free again.
//!
//! An account's nonces are consecutive, and builders differ in how they combine its bundles. So a transaction that shares
//! its block with others is sent in two:
//!
//! - One has all transactions for the block. It lists all but the last in `droppingTxHashes`, so that it stays valid after
//!   a shorter bundle.
//! - One has only this transaction. rbuilder holds it back until the previous nonce is used. It discards the longer bundle
//!   as soon as that bundle's first nonce is used, even if that transaction may be dropped. This bundle has no optional
//!   field, so it also serves an endpoint that ignores or refuses `droppingTxHashes`.
//!
//! The account's key signs the requests (`X-Flashbots-Signature`), because builders pay their refunds to that signer. Only
//! BuilderNet documents another way to name the recipient.

use std::sync::Arc;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::Decodable2718;
use alloy::primitives::utils::eip191_message;
use alloy::primitives::{B256, Bytes, U64, keccak256};
use alloy::signers::local::PrivateKeySigner;
use alloy::transports::http::reqwest::StatusCode;
use ditto_chain::{Answer, Request, Rpc, RpcError, RpcUrl};
use ditto_protocol::network::Route;
use futures::future::{select_ok, try_join_all};
use parking_lot::Mutex;
use serde_json::json;

use crate::account::Account;
use crate::relay::Relay;
use crate::signer::{SignError, Signer};
use crate::submission::Signed;
use crate::unmined::{Unmined, add, reveal};

/// Flashbots' limits for one bundle.
const MAX_TRANSACTIONS: usize = 100;
const MAX_BYTES: usize = 300_000;

/// The builders and the fallback, which may change while a node runs.
pub(crate) type Routing = Box<dyn Fn() -> Option<Route> + Send + Sync>;

/// The block for which a bundle is sent.
#[derive(Clone, Copy, Debug)]
pub struct NextBlock {
    number: u64,
    /// The number of the account's transactions before it.
    mined: u64,
    /// Whether no later block can include the transaction.
    pub is_last_chance: bool,
}

impl NextBlock {
    /// The requests for [`Self::decode`].
    #[must_use]
    pub fn requests(account: &Account) -> Vec<Request> {
        vec![Request::block_number(), account.count()]
    }

    /// # Errors
    /// When an answer is missing or an error.
    pub fn decode(rpc: &Rpc, mut answers: impl Iterator<Item = Answer>) -> Result<Self, RpcError> {
        let latest: u64 = rpc.decode::<U64>(answers.next())?.to();
        let mined = rpc.decode::<U64>(answers.next())?.to();
        Ok(Self { number: latest.saturating_add(1), mined, is_last_chance: false })
    }
}

pub(crate) struct Bundles {
    account: Arc<Account>,
    routing: Routing,
    relays: Mutex<RelayCache>,
}

/// The clients of the builders that the route last named.
#[derive(Default)]
struct RelayCache {
    urls: Vec<String>,
    relays: Vec<Arc<Relay>>,
}

impl std::fmt::Debug for Bundles {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Bundles").field("account", &self.account).finish_non_exhaustive()
    }
}

impl Bundles {
    pub(crate) fn new(account: Arc<Account>, routing: Routing) -> Self {
        Self { account, routing, relays: Mutex::default() }
    }

    /// The only block that can include a transaction; `None` if it is not in a bundle, or is public.
    pub(crate) fn block_of(&self, signed: &Signed) -> Option<u64> {
        let unmined = self.account.bundled.lock();
        unmined.iter().find(|tx| tx.signed.hash == signed.hash && !tx.is_public).map(|tx| tx.block)
    }

    pub(crate) fn has_builders(&self) -> bool {
        (self.routing)().is_some_and(|route| !route.builders.is_empty())
    }

    /// Makes a bundled transaction public from now on, if the route has a fallback. Returns whether it is public.
    pub(crate) fn reveal(&self, signed: &Signed) -> bool {
        (self.routing)().is_some_and(|route| route.public_after_blocks.is_some())
            && reveal(&mut self.account.bundled.lock(), signed.hash)
    }

    /// Sends a transaction for the next block. `None` if it belongs in the public pool.
    pub(crate) async fn send(&self, rpc: &Rpc, signed: &Signed, next: Option<NextBlock>) -> Option<Answer> {
        let Some(Route { builders, public_after_blocks }) = (self.routing)() else {
            return Some(Err(builders_error(rpc.chain(), "the network's announcement has not been read yet".into())));
        };
        if builders.is_empty() {
            return None;
        }
        let transaction = TxEnvelope::decode_2718_exact(&signed.raw).ok()?;
        let NextBlock { number: block, mined, is_last_chance } = match self.next_block(rpc, next).await {
            Ok(next) => next,
            Err(error) => return Some(Err(error)),
        };
        let chain = rpc.chain();
        let nonce = transaction.nonce();
        if nonce < mined {
            return Some(Err(RpcError::Node { chain, code: -32_000, message: "nonce too low".into() }));
        }
        let call = keccak256(transaction.input());
        let public_after_blocks = public_after_blocks.map(|blocks| if is_last_chance { 0 } else { blocks });
        let own = Unmined { call, nonce, is_public: signed.cancels, signed: signed.clone(), first: block, block };
        let transactions = add(&mut self.account.bundled.lock(), own, mined, public_after_blocks)?;
        if transactions.len() > MAX_TRANSACTIONS || transactions.iter().map(|raw| raw.len()).sum::<usize>() > MAX_BYTES
        {
            return Some(Err(builders_error(chain, "the next block's bundle is full".into())));
        }
        let mut bundles = vec![transactions.as_slice()];
        if transactions.len() > 1 {
            bundles.push(std::slice::from_ref(&signed.raw));
        }
        // A remote key signs both in one round trip, and for all builders.
        let signing = bundles.into_iter().map(|bundle| SignedBundle::new(&self.account.signer, bundle, block));
        let bundles = match try_join_all(signing).await {
            Ok(bundles) => bundles,
            // No builder has refused the transaction, so it stays private.
            Err(error) => return Some(Err(builders_error(chain, format!("cannot sign the bundle: {error}")))),
        };
        let answer = self.post(chain, builders, &bundles).await;
        if answer.is_err() && self.reveal(signed) { None } else { Some(answer) }
    }

    async fn next_block(&self, rpc: &Rpc, next: Option<NextBlock>) -> Result<NextBlock, RpcError> {
        match next {
            Some(next) => Ok(next),
            None => NextBlock::decode(rpc, rpc.ask_all(NextBlock::requests(&self.account)).await.into_iter()),
        }
    }

    /// Posts the bundles to all builders, and returns as soon as one is accepted.
    async fn post(&self, chain: u64, builders: Vec<String>, bundles: &[SignedBundle]) -> Answer {
        let post = |relay: Arc<Relay>, SignedBundle { body, header }| {
            // A task of its own, so that it continues after another builder has answered.
            let posting = tokio::spawn(async move {
                let answer = relay.ask(chain, body, Some(header)).await;
                let answer = answer.map_err(|error| match error {
                    RpcError::Node { message: cause, .. } | RpcError::Transport { cause, .. } => cause,
                    error => error.to_string(),
                });
                let outcome = if answer.is_ok() { "accepted" } else { "failed" };
                metrics::counter!("ditto_tx_bundles_total", "outcome" => outcome).increment(1);
                // The cause is only logged, because the caller needs just one builder to accept.
                answer.map_err(|error| tracing::warn!(builder = relay.name, %error, "a builder took no bundle"))
            });
            Box::pin(async move { posting.await.unwrap_or(Err(())) })
        };
        let mut posts = Vec::new();
        for relay in self.relays(builders) {
            posts.extend(bundles.iter().map(|bundle| post(relay.clone(), bundle.clone())));
        }
        let accepted = if posts.is_empty() { Err(()) } else { select_ok(posts).await };
        // A builder's error may concern any transaction of the bundle, so it says nothing about this one.
        accepted.map(|(answer, _)| answer).map_err(|()| builders_error(chain, "no builder accepts the bundle".into()))
    }

    fn relays(&self, builders: Vec<String>) -> Vec<Arc<Relay>> {
        let mut cache = self.relays.lock();
        if cache.urls != builders {
            let relays = builders.iter().enumerate().filter_map(|(index, url)| {
                let relay = Relay::new(index, &RpcUrl::from(url.as_str()));
                relay.inspect_err(|error| tracing::error!(%error, "cannot use a builder")).ok().map(Arc::new)
            });
            cache.relays = relays.collect();
            cache.urls = builders;
        }
        cache.relays.clone()
    }
}

/// Checks that a builder knows `eth_sendBundle`. The bundle is empty, so a complaint about it is a success.
///
/// # Errors
/// When the builder does not answer, refuses access or lacks the method.
pub async fn probe_builder(chain: u64, url: &RpcUrl, block: u64) -> Result<(), RpcError> {
    const METHOD_NOT_FOUND: i64 = -32_601;
    let failed = |cause| RpcError::Transport { chain, urls: url.redacted(), cause };
    let relay = Relay::new(0, url).map_err(|error| failed(error.to_string()))?;
    let empty = SignedBundle::new(&PrivateKeySigner::random().into(), &[], block).await;
    let SignedBundle { body, header } = empty.map_err(|error| failed(error.to_string()))?;
    let (status, response) = relay.post(body, Some(header)).await.map_err(failed)?;
    if !status.is_success() && status != StatusCode::BAD_REQUEST {
        return Err(failed(format!("it responds with {status}")));
    }
    if response["error"]["code"] == METHOD_NOT_FOUND || response.get("result").or(response.get("error")).is_none() {
        return Err(failed("it does not have `eth_sendBundle`".into()));
    }
    Ok(())
}

/// A request for `eth_sendBundle`.
#[derive(Clone)]
struct SignedBundle {
    body: String,
    /// The value of `X-Flashbots-Signature`: EIP-191 over the text of the body's hash.
    header: String,
}

impl SignedBundle {
    async fn new(signer: &Signer, transactions: &[Bytes], block: u64) -> Result<Self, SignError> {
        let mut bundle = json!({ "txs": transactions, "blockNumber": U64::from(block) });
        if let [earlier @ .., _last] = transactions
            && !earlier.is_empty()
        {
            let hashes: Vec<B256> = earlier.iter().map(keccak256).collect();
            bundle["droppingTxHashes"] = json!(hashes);
        }
        let body = Relay::body("eth_sendBundle", &json!([bundle]));
        let signature = signer.sign(&eip191_message(keccak256(&body).to_string())).await?;
        let header = format!("{}:{}", signer.address(), alloy::hex::encode_prefixed(signature.as_bytes()));
        Ok(Self { body, header })
    }
}

fn builders_error(chain: u64, cause: String) -> RpcError {
    RpcError::Transport { chain, urls: "the builders".into(), cause }
}

#[cfg(test)]
mod real_time;
