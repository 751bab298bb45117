//! Sends transactions to the chain's endpoints, or privately to a relay or to [block builders](crate::bundles).
//!
//! Relays and builders only receive transactions; receipts, nonces and state come from the chain's endpoints.
//! Cancellations go to those endpoints too: they hold no secret, and Flashbots Protect does not forward them.

use std::sync::Arc;

use ditto_chain::{Answer, Rpc, RpcError, RpcUrl};
use ditto_protocol::network::Route;
use futures::future::join_all;
use serde_json::json;

use crate::account::Account;
use crate::bundles::{Bundles, NextBlock};
use crate::relay::{Relay, RelayError};
use crate::submission::Signed;

/// Sends transactions. Clones share their clients and bundles.
#[derive(Clone, Debug)]
pub struct Broadcast {
    pub(crate) rpc: Arc<Rpc>,
    relays: Arc<[Relay]>,
    bundles: Option<Arc<Bundles>>,
    /// The next block, if the caller has read it. That saves a round trip before a bundle.
    next_block: Option<NextBlock>,
}

impl Broadcast {
    /// Uses the chain's endpoints.
    #[must_use]
    pub fn public(rpc: Arc<Rpc>) -> Self {
        Self { rpc, relays: Arc::default(), bundles: None, next_block: None }
    }

    /// Uses these relays, in order until one answers; without any, the chain's endpoints.
    ///
    /// # Errors
    /// When an entry is not an http(s) URL.
    pub fn new(rpc: Arc<Rpc>, relays: &[RpcUrl]) -> Result<Self, RelayError> {
        let relays = relays.iter().enumerate().map(|(index, url)| Relay::new(index, url));
        Ok(Self { relays: relays.collect::<Result<_, _>>()?, ..Self::public(rpc) })
    }

    /// Sends transactions; the answers are in the same order.
    pub async fn send(&self, transactions: &[&Signed]) -> Vec<Answer> {
        let private = join_all(transactions.iter().map(|signed| self.send_privately(signed))).await;
        let public = transactions.iter().zip(&private).filter(|(_, answer)| answer.is_none());
        let public: Vec<_> = public.map(|(signed, _)| signed.request()).collect();
        let public_answers = if public.is_empty() { Vec::new() } else { self.rpc.ask_all(public).await };
        let mut public_answers = public_answers.into_iter();
        private.into_iter().filter_map(|answer| answer.or_else(|| public_answers.next())).collect()
    }

    /// `None` if the transaction belongs in the public pool.
    async fn send_privately(&self, signed: &Signed) -> Option<Answer> {
        if let Some(bundles) = &self.bundles
            && let Some(answer) = bundles.send(&self.rpc, signed, self.next_block).await
        {
            return Some(answer);
        }
        if signed.cancels {
            return None;
        }
        let mut last = None;
        for relay in self.relays.iter() {
            let body = Relay::body("eth_sendRawTransaction", &json!([signed.raw]));
            last = Some(relay.ask(self.rpc.chain(), body, None).await);
            if !matches!(last, Some(Err(RpcError::Transport { .. }))) {
                break;
            }
        }
        last
    }
}

/// The methods of [`Broadcast`] for bundles.
pub trait Private {
    /// Sends this account's transactions as bundles, whenever the route has builders. Sends nothing while it is unknown.
    #[must_use]
    fn bundling(self, account: Arc<Account>, route: impl Fn() -> Option<Route> + Send + Sync + 'static) -> Self;

    /// A copy without relays and builders.
    #[must_use]
    fn to_public(&self) -> Self;

    /// The only block that can include a transaction, if it was sent in a bundle.
    fn block_of(&self, signed: &Signed) -> Option<u64>;

    /// Whether the route has builders at present.
    fn has_builders(&self) -> bool;

    /// A copy for a caller that has just read the next block. Use it for one transaction.
    #[must_use]
    fn for_block(&self, next_block: Option<NextBlock>) -> Self;

    /// Lets the next send of a bundled transaction be public, if the route has a fallback.
    fn reveal(&self, signed: &Signed);
}

impl Private for Broadcast {
    fn bundling(self, account: Arc<Account>, route: impl Fn() -> Option<Route> + Send + Sync + 'static) -> Self {
        Self { bundles: Some(Arc::new(Bundles::new(account, Box::new(route)))), ..self }
    }

    fn to_public(&self) -> Self {
        Self::public(self.rpc.clone())
    }

    fn block_of(&self, signed: &Signed) -> Option<u64> {
        self.bundles.as_ref()?.block_of(signed)
    }

    fn has_builders(&self) -> bool {
        self.bundles.as_ref().is_some_and(|bundles| bundles.has_builders())
    }

    fn for_block(&self, next_block: Option<NextBlock>) -> Self {
        Self { next_block, ..self.clone() }
    }

    fn reveal(&self, signed: &Signed) {
        if let Some(bundles) = &self.bundles {
            bundles.reveal(signed);
        }
    }
}

/// These tests need real time, because a relay's timeout is fixed.
#[cfg(test)]
mod real_time {
    use super::*;
    use crate::testing::{CHAIN, Node, key};
    use crate::{Call, Fees};

    /// Flashbots Protect takes an empty transfer to its sender as a request to withdraw, and does not forward it.
    #[tokio::test]
    async fn a_cancellation_bypasses_the_relay() {
        let (node, relay) = (Node::start().await, Node::start().await);
        let broadcast = Broadcast::new(node.rpc.clone(), &[relay.url.as_str().into()]).unwrap();
        let (account, fees) = (Account::new(key(), CHAIN, []), Fees { max: 9_000_000_000, priority: 1 });
        let calls = [
            Call::new(alloy::primitives::Address::repeat_byte(9), Default::default(), 21_000),
            Call::cancel(key().address()),
        ];
        let [call, cancel] = calls.map(|call| account.sign_call(0, &call, fees, 0).unwrap());
        assert!(broadcast.send(&[&call, &cancel]).await.iter().all(Result::is_ok));
        let sent = [relay, node].map(|node| node.requests("eth_sendRawTransaction"));
        assert_eq!(sent, [call, cancel].map(|signed| vec![json!([signed.raw])]));
    }

    #[tokio::test]
    async fn a_relays_tls_failure_is_explained() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/SECRET", listener.local_addr().unwrap());
        tokio::spawn(axum::serve(listener, axum::Router::new()).into_future());
        let broadcast = Broadcast::new(Node::start().await.rpc.clone(), &[url.into()]).unwrap();
        let (call, fees) = (Call::new(key().address(), Default::default(), 21_000), Fees { max: 1, priority: 1 });
        let signed = Account::new(key(), CHAIN, []).sign_call(0, &call, fees, 0).unwrap();
        let error = broadcast.send(&[&signed]).await.remove(0).unwrap_err().to_string();
        assert!(error.contains("write http://") && !error.contains("SECRET"), "{error}");
    }

    #[tokio::test]
    async fn a_bundle_that_every_builder_refuses_becomes_public_only_with_a_fallback() {
        let node = Node::start().await;
        node.faults().refuses = Some("eth_sendBundle");
        for (public_after_blocks, public) in [(None, 0), (Some(2), 1)] {
            let account = Arc::new(Account::new(key(), CHAIN, []));
            let call = Call::new(key().address(), Default::default(), 21_000);
            let signed = account.sign_call(0, &call, Fees { max: 9_000_000_000, priority: 1 }, 0).unwrap();
            let route = Route { builders: vec![node.url.clone()], public_after_blocks };
            let broadcast = Broadcast::public(node.rpc.clone()).bundling(account, move || Some(route.clone()));
            assert_eq!(broadcast.send(&[&signed]).await[0].is_ok(), public == 1);
            assert_eq!(node.requests("eth_sendRawTransaction").len(), public);
            assert_eq!(broadcast.block_of(&signed).is_none(), public == 1);
        }
    }
}
