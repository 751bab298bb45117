//! Compares answers with the node's: the first one to each kind of call, and some of the others.
//!
//! A node can answer inconsistently for a moment, for example while it imports a block. So a mismatch first discards only
//! that block's state, and both sides run the call again. After a second mismatch, the node answers all calls until the
//! next start. Whichever side is wrong, the peers use their nodes' answers, and an operator must agree with its peers.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use alloy::primitives::{Address, Bytes};
use ditto_daemon::cache::Cache;
use ditto_evm::Call;
use metrics::Counter;
use tokio::sync::Semaphore;

use super::pinned::Pinned;
use super::rounds::Rounds;
use super::source::Source;
use super::{Evm, LEARNING_ROUNDS, ROUNDS, Returned};
use crate::endpoint::{Endpoint, Sending, next};
use crate::wire::jsonrpc::Reply;
use crate::{Request, RpcError};

/// Most concurrent comparisons, so that they do not crowd out other requests.
const MAX_CONCURRENT: usize = 4;
/// Kinds of calls that are remembered. When there are more, all are forgotten.
const MAX_KINDS: usize = 8_192;

/// Calls of one function, with or without state overrides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Kind {
    /// `None` if the call replaces its code. The same function then runs at any number of accounts.
    to: Option<Address>,
    selector: [u8; 4],
    has_overrides: bool,
}

impl Kind {
    pub(crate) fn from_call(call: &Call) -> Self {
        let selector = call.data.first_chunk().copied().unwrap_or_default();
        let has_own_code = |to: &Address| call.overrides.get(to).is_none_or(|replaced| replaced.code.is_none());
        Self { to: call.to.filter(has_own_code), selector, has_overrides: !call.overrides.is_empty() }
    }
}

/// Selects the answers to compare, and counts the results.
pub(super) struct Checks {
    one_in: u32,
    seen_kinds: Cache<Kind, (), MAX_KINDS>,
    permits: Semaphore,
    same: Counter,
    transient: Counter,
    different: Counter,
}

impl Checks {
    pub(crate) fn new(chain: u64, one_in: u32) -> Self {
        let counter = |result: &'static str| {
            let labels = [("chain", chain.to_string()), ("result", result.to_owned())];
            let counter = metrics::counter!("ditto_evm_compared_total", &labels);
            counter.increment(0);
            counter
        };
        Self {
            one_in,
            seen_kinds: Cache::default(),
            permits: Semaphore::new(MAX_CONCURRENT),
            same: counter("same"),
            transient: counter("transient"),
            different: counter("different"),
        }
    }

    /// Whether to compare the answer to a call of this kind.
    pub(crate) fn are_due(&self, kind: Kind) -> bool {
        if self.permits.available_permits() == 0 {
            return false;
        }
        self.seen_kinds.update(kind, |_| ()).is_none() || (self.one_in > 0 && rand::random_range(0..self.one_in) == 0)
    }

    /// Makes the next call of this kind due.
    fn forget(&self, kind: Kind) {
        self.seen_kinds.remove(&kind);
    }
}

impl Evm {
    /// Sends the request to a node, and compares its answer with ours. The caller does not wait for it.
    pub(super) fn compare(self: Arc<Self>, source: Source, request: Arc<Request>, ours: Returned) {
        let Some(pinned) = request.anchor.hash().and_then(|block| self.pinned(block)) else { return };
        tokio::spawn(async move {
            let Ok(_permit) = self.checks.permits.try_acquire() else { return };
            let Some((endpoint, _)) = next(&source.endpoints, Some(pinned.hash), &[]) else { return };
            match self.run_at(endpoint, &request).await {
                Some(theirs) if theirs == ours => self.checks.same.increment(1),
                Some(_) => self.compare_again(&source, endpoint, &pinned, &request).await,
                None => {}
            }
        });
    }

    /// Discards a block's state after a mismatch, and repeats the comparison on state that is loaded again.
    async fn compare_again(&self, source: &Source, endpoint: &Endpoint, pinned: &Pinned, request: &Request) {
        let Ok(call) = self.read(&request.params) else { return };
        self.checks.forget(Kind::from_call(&call));
        if !pinned.is_discarded() {
            pinned.discard();
            self.disproved.fetch_add(1, Ordering::Relaxed);
        }
        let reloaded = Arc::new(pinned.without_state());
        let rounds = Rounds::new(ROUNDS + LEARNING_ROUNDS);
        let ours = self.rounds(source, &reloaded, &[Arc::new(call)], rounds).await.pop().and_then(Result::ok);
        let theirs = self.run_at(endpoint, request).await;
        let Some((ours, theirs)) = ours.zip(theirs).filter(|(ours, theirs)| ours.returned != *theirs) else {
            self.checks.transient.increment(1);
            tracing::warn!(
                chain = self.chain,
                endpoint = endpoint.name,
                block = %pinned.hash,
                "a repetition did not confirm that a call differs at the node; the node runs this block's calls"
            );
            return;
        };
        let is_first = !self.is_disabled.swap(true, Ordering::Relaxed);
        self.checks.different.increment(1);
        if is_first {
            tracing::error!(
                chain = self.chain,
                endpoint = endpoint.name,
                // Without quotes, so that it can be pasted.
                request = %cut(&request.params),
                ours = cut(&format!("{:?}", ours.returned)),
                theirs = cut(&format!("{theirs:?}")),
                "a call gave another result here than at the node; the node runs all calls until the next start"
            );
        }
    }

    /// The call's result at an endpoint. `None` if the endpoint itself fails: it records its own faults, and there is nothing
    /// to compare.
    async fn run_at(&self, endpoint: &Endpoint, request: &Request) -> Option<Returned> {
        match endpoint.send(&[&request.clone().verbatim()], Sending::PATIENT).await.ok()?.pop()? {
            Reply::Result(result) => serde_json::from_str::<Bytes>(result.get()).ok().map(Ok),
            Reply::Error(error) => match RpcError::from_node_error(self.chain, &error) {
                RpcError::Reverted(data) => Some(Err(data)),
                _ => None,
            },
            Reply::None => None,
        }
    }
}

/// The beginning of a text, for the log.
fn cut(text: &str) -> String {
    text.chars().take(1_000).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_call_of_each_kind_is_compared_and_some_others() {
        let kind = |byte: u8| Kind { to: Some(Address::repeat_byte(byte)), selector: [0; 4], has_overrides: false };
        let checks = Checks::new(1, 0);
        assert!(checks.are_due(kind(1)) && checks.are_due(kind(2)) && !checks.are_due(kind(1)));
        let checks = Checks::new(1, 2);
        let compared = (0..1_000).filter(|_| checks.are_due(kind(1))).count();
        assert!((300..700).contains(&compared), "{compared}");
    }

    #[test]
    fn replaced_code_is_one_kind_at_every_account() {
        let kind = |byte: u8, code| {
            let to = Address::repeat_byte(byte);
            let overrides = [(to, ditto_evm::Override { code, ..Default::default() })].into();
            Kind::from_call(&Call { to: Some(to), overrides, ..Call::default() })
        };
        let code = || Some(ditto_evm::Code::new(Bytes::new()));
        assert_eq!(kind(1, code()), kind(2, code()));
        assert_ne!(kind(1, None), kind(2, None));
    }
}
