//! Prevents local execution under outdated fork rules.
//!
//! On some chains the headers do not reveal a fork, and its name or date cannot be known in advance. So each pin's
//! state load also runs [`probe`] on the node, and the result must equal the local one. Otherwise the node runs the
//! calls, from this block until the results match again.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use alloy::eips::eip7825::MAX_TX_GAS_LIMIT_OSAKA;
use alloy::primitives::{Address, B256, U64, address};
use ditto_evm::{Block, Call, EmptyState, Outcome, Rules, probe};
use metrics::Gauge;
use parking_lot::Mutex;
use serde_json::json;

use super::LIMITS;
use crate::{Anchor, Request, at};

/// An unused address for the probe.
const PROBE: Address = address!("d177000000000000000000000000000000000005");
/// Seconds after a checked block for which later heads are not checked. The next pin comes sooner in operators, and heads decide
/// nothing on which operators have to agree.
const HEADS_TRUST: u64 = 60;

pub(super) struct ForkGuard {
    chain: u64,
    /// Blocks up to this timestamp have known rules, because a block with this timestamp was checked.
    known_until: AtomicU64,
    /// The newest checked block has other rules.
    is_unknown: AtomicBool,
    /// The probe's expected result under the most recently used rules.
    expected: Mutex<Option<(Rules, B256)>>,
    unknown: Gauge,
}

impl ForkGuard {
    pub(crate) fn new(chain: u64) -> Self {
        let unknown = metrics::gauge!("ditto_evm_unknown_rules", "chain" => chain.to_string());
        unknown.set(0.0);
        Self {
            chain,
            known_until: AtomicU64::new(0),
            is_unknown: AtomicBool::new(false),
            expected: Mutex::default(),
            unknown,
        }
    }

    /// The probe's request for a block; `None` if its rules are known. `time` is the block's, if its header is known.
    pub(crate) fn probe_if_needed(&self, block: B256, time: Option<u64>, is_pin: bool) -> Option<Request> {
        let trusted = self.known_until.load(Ordering::Relaxed).saturating_add(if is_pin { 0 } else { HEADS_TRUST });
        let is_known = !self.is_unknown.load(Ordering::Relaxed) && time.is_some_and(|time| time <= trusted);
        (!is_known).then(|| self.request(block))
    }

    /// Asks for the probe's result.
    pub(crate) fn request(&self, block: B256) -> Request {
        // Anybody can send ether to the address, and then some instructions would cost more.
        let code = json!({ "code": probe(self.chain), "balance": "0x0" });
        // Since Amsterdam, clients differ in what they do with more gas.
        let call =
            json!({ "from": Address::ZERO, "to": PROBE, "data": "0x", "gas": U64::from(MAX_TX_GAS_LIMIT_OSAKA) });
        let params = json!([call, at(block), { PROBE.to_string(): code }]);
        Request::new("eth_call", &params).anchored(Anchor::Hash(block)).verbatim()
    }

    /// Whether the block has these rules, by the probe's result there.
    pub(crate) fn confirms(&self, rules: Rules, block: &Block, probe_result: B256) -> bool {
        self.expected(rules, block) == Some(probe_result)
    }

    fn expected(&self, rules: Rules, block: &Block) -> Option<B256> {
        let mut expected = self.expected.lock();
        if let Some((_, hash)) = expected.as_ref().filter(|(cached_rules, _)| *cached_rules == rules) {
            return Some(*hash);
        }
        let call = Call::read(&self.request(B256::ZERO).params).ok()?;
        // This takes some milliseconds, once.
        let Outcome::Returned(returned) = ditto_evm::call(&call, block, rules, &EmptyState, &LIMITS) else {
            return None;
        };
        let hash = B256::try_from(returned.as_ref()).ok()?;
        *expected = Some((rules, hash));
        Some(hash)
    }

    /// Records whether a block's rules are known, and logs a change.
    pub(crate) fn record(&self, block: &Block, is_known: bool) {
        let newest = self.known_until.load(Ordering::Relaxed);
        if is_known {
            self.known_until.fetch_max(block.timestamp, Ordering::Relaxed);
        }
        // An older block proves nothing about the current rules.
        if block.timestamp < newest || self.is_unknown.swap(!is_known, Ordering::Relaxed) != is_known {
            return;
        }
        self.unknown.set(if is_known { 0.0 } else { 1.0 });
        let chain = self.chain;
        let number = block.number;
        if is_known {
            tracing::info!(chain, number, "the chain's rules are known here: calls run in this process again");
        } else {
            tracing::warn!(
                chain,
                number,
                "the chain's nodes run calls by rules that this release does not know, as after a fork. They run all calls now: \
                 nothing is wrong, but it costs more requests. Look for an update, or run `doctor`: a low gas cap has the \
                 same effect"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_probe_tells_amsterdam_from_osaka() {
        let [osaka, amsterdam] = [false, true].map(|is_later| {
            let block = Block { timestamp: u64::MAX, is_later, ..Block::default() };
            ForkGuard::new(1).expected(Rules::of(1, &block).unwrap(), &block).unwrap()
        });
        assert_ne!(osaka, amsterdam);
    }

    #[test]
    fn rules_are_checked_at_pins_and_heads_trust_them_for_a_while() {
        let guard = ForkGuard::new(1);
        let asks = |time, is_pin| guard.probe_if_needed(B256::ZERO, time, is_pin).is_some();
        assert!(asks(Some(500), true) && asks(Some(500), false) && asks(None, true));
        let at = |timestamp| Block { timestamp, ..Block::default() };
        guard.record(&at(1_000), true);
        assert!(!asks(Some(1_000), true) && !asks(Some(1_000 + HEADS_TRUST), false));
        assert!(asks(Some(1_001), true) && asks(Some(1_001 + HEADS_TRUST), false) && asks(None, false));
        guard.record(&at(1_010), false);
        assert!(asks(Some(1_000), true) && asks(Some(1_011), false));
        guard.record(&at(900), false);
        guard.record(&at(1_020), true);
        assert!(!asks(Some(1_020), true));
    }
}
