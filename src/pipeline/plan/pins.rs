//! Waits for a slot's pins.
//!
//! A slot has one plan. A pin is known when a later block has been seen. The plan waits briefly for a chain that is only
//! read, and then leaves it out; only the workflows that read it wait.
//!
//! The contract checks the target chain's pin, so that pin needs no later block: if it is replaced, its batches fail.
//! If its block does not come, it may only be late, and hold an edit of a workflow. So the slot waits for a later one.

use std::time::Duration;

use ditto_chain::{Head, Heads, Rpc, unconfirmed_pin};
use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{knows_rules, reads_chain};
use ditto_protocol::proposal::Pin;

use super::open::{NoPlan, Opener};
use crate::load::backlog::Backlog;

/// A read-only chain counts as paused when it has no block for this many seconds before the pin's time. That is
/// several blocks of the slowest chain.
const PAUSE_SECONDS: u64 = 60;
/// A plan that begins late still waits this part of a slot, in thousandths, for a read-only chain.
const LEAST_WAIT_PERMILLE: u64 = 100;
/// The plan waits for a read-only chain until this part of a slot, in thousandths.
const OTHER_CHAIN_PERMILLE: u64 = 250;
/// It waits until this part if the previous slot's pin is known. Otherwise a chain whose blocks are always a little late
/// would never have a pin. An outage thus delays one slot.
const SLOW_CHAIN_PERMILLE: u64 = 750;
/// After this part of a slot without its pin, in thousandths, the next endpoint is asked.
const FAIL_OVER_PERMILLE: u64 = 500;
/// The round trips that are allowed for one request.
const REQUEST_ROUND_TRIPS: u32 = 2;
/// Interval for polling whether the announcement has been read. Polling makes no request.
const RULES_PAUSE: Duration = Duration::from_millis(10);

impl Opener {
    /// The pins of all chains, and the target chain's with its header.
    ///
    /// Every plan begins here, also an early one. A slot has no pins if its rules are unknown, or are not this release's, so
    /// nothing is signed in it.
    pub(super) async fn pins(&self, slot: Slot, deadline: Deadline) -> Result<(Head, Vec<Pin>), NoPlan> {
        let known = self.wait_for_rules(slot, deadline).await;
        // The announcement that was just read may have begun or ended the edition. An operator that waits misses no slot,
        // even if the chain does not answer.
        self.network.editions().check(slot)?;
        known?;
        self.pins_by_adopted_rules(slot, deadline).await
    }

    async fn wait_for_rules(&self, slot: Slot, deadline: Deadline) -> Result<(), NoPlan> {
        if knows_rules(&self.network, slot) {
            return Ok(());
        }
        // The block that gives the slot a pin also starts a reading of the announcement, which may change the pins.
        Box::pin(self.pins_by_adopted_rules(slot, deadline)).await?;
        tracing::debug!(slot, "waiting for the announcement");
        let rules_known = async {
            while !knows_rules(&self.network, slot) {
                tokio::time::sleep(RULES_PAUSE).await;
            }
        };
        deadline.within(rules_known).await.ok_or(NoPlan::NoRules)
    }

    /// A paused chain has no pin, and stops only the workflows that read it.
    async fn pins_by_adopted_rules(&self, slot: Slot, deadline: Deadline) -> Result<(Head, Vec<Pin>), NoPlan> {
        let read = self.heads.iter().filter(|(chain, _)| reads_chain(&self.network, **chain, slot));
        let waits = read.map(|(chain, heads)| async move {
            let pin = self.wait_for_pin(*chain, heads, slot, deadline).await?;
            Ok::<_, NoPlan>(pin.map(|head| (*chain, head)))
        });
        let heads: Vec<(u64, Head)> = futures::future::try_join_all(waits).await?.into_iter().flatten().collect();
        let target = heads.iter().find(|(chain_id, _)| *chain_id == self.network.target_chain);
        let head = target.ok_or_else(|| NoPlan::NoPin("the target chain is not followed".into()))?.1;
        let pin = |(chain_id, head): &(u64, Head)| Pin { chain_id: *chain_id, number: head.number, hash: head.hash };
        Ok((head, heads.iter().map(pin).collect()))
    }

    /// One chain's pin, or `None` if the slot leaves the chain out.
    async fn wait_for_pin(
        &self,
        chain: u64,
        heads: &Heads,
        slot: Slot,
        deadline: Deadline,
    ) -> Result<Option<Head>, NoPlan> {
        if chain != self.network.target_chain {
            return Ok(self.other_pin(chain, heads, slot).await);
        }
        let waiting = self.target_pin(heads, slot);
        let pin = match deadline.instant() {
            Some(instant) => tokio::time::timeout_at(instant.into(), waiting).await.unwrap_or(None),
            None => waiting.await,
        };
        match pin {
            Some(pin) => Ok(Some(pin)),
            None => Err(NoPlan::NoPin(self.why_no_pin(chain, heads))),
        }
    }

    /// Explains a missing pin. It blames the configured lag only if the chain and its endpoints keep their pace.
    fn why_no_pin(&self, chain: u64, heads: &Heads) -> String {
        let now_ms = self.clock.now_ms();
        let times = [0, 1, 2].map(|successors| heads.followed_by(successors).map(|head| head.timestamp));
        match block_seconds_if_on_pace(times, now_ms / 1_000) {
            Some(seconds) if self.chains[&chain].rpc().trouble().is_none() => format!(
                "chain {chain} has a block only every {seconds} s, so the network's `chains.{chain}.pin_lag_seconds` is too short"
            ),
            _ => heads.lacking(now_ms),
        }
    }

    /// Whether a slot has ended and later ones wait. Planning it would only make those late too.
    pub(super) fn is_behind(&self, slot: Slot, backlog: &Backlog) -> bool {
        let target = self.network.target_chain;
        let head = self.heads.get(&target).and_then(Heads::latest);
        let has_pin = |later: Slot| head.is_some_and(|head| head.timestamp > self.pin_time(target, later));
        let most = self.delay(slot).backlog_slots(self.network.slot_seconds);
        backlog.skips(slot, most, |later| self.clock.current() >= Some(later) && has_pin(later))
    }

    /// The pin of a chain that is only read, unless it is paused, or the target chain's workflows would have to wait for it.
    async fn other_pin(&self, chain: u64, heads: &Heads, slot: Slot) -> Option<Head> {
        let at = self.pin_time(chain, slot);
        if heads.latest().is_none_or(|head| head.timestamp.saturating_add(PAUSE_SECONDS) < at) {
            return None;
        }
        let until = self.clock.until(slot, self.network.slot_seconds * OTHER_CHAIN_PERMILLE);
        // A plan that begins late still has to ask its endpoints.
        let least = Duration::from_millis(self.network.slot_seconds * LEAST_WAIT_PERMILLE);
        let has_block = heads.latest().is_some_and(|head| head.timestamp > at);
        let least = if has_block { least + REQUEST_ROUND_TRIPS * self.round_trip(chain) } else { least };
        let mut pin = tokio::time::timeout(until.max(least), heads.pin(at)).await.unwrap_or(None);
        let previous = self.pin_time(chain, slot.saturating_sub(1));
        if pin.is_none() && heads.latest().is_some_and(|head| head.timestamp > previous) {
            let longer = self.clock.until(slot, self.network.slot_seconds * SLOW_CHAIN_PERMILLE);
            pin = tokio::time::timeout(longer, heads.pin(at)).await.unwrap_or(None);
        }
        if pin.is_none() {
            fail_over_if_behind(self.chains[&chain].rpc(), heads, at);
        }
        pin
    }

    fn pin_time(&self, chain: u64, slot: Slot) -> u64 {
        self.network.pin_times(chain, self.configs[&chain].pin_lag_seconds).at(slot)
    }

    /// Waits for the target chain's pin. Meanwhile it may switch to another endpoint.
    async fn target_pin(&self, heads: &Heads, slot: Slot) -> Option<Head> {
        let chain = self.network.target_chain;
        let at = self.pin_time(chain, slot);
        // Before its slot there is time to wait for a successor.
        let may_be_head = self.clock.until(slot, 0).is_zero();
        let pin = async || if may_be_head { unconfirmed_pin(heads, at).await } else { heads.pin(at).await };
        let fail_over = self.clock.until(slot, self.network.slot_seconds * FAIL_OVER_PERMILLE);
        if let Ok(pin) = tokio::time::timeout(fail_over, pin()).await {
            return pin;
        }
        fail_over_if_behind(self.chains[&chain].rpc(), heads, at);
        pin().await
    }
}

/// The time between a chain's blocks, unless the next one is overdue. `times` are the last three blocks', newest first.
fn block_seconds_if_on_pace(times: [Option<u64>; 3], now: u64) -> Option<u64> {
    let [Some(newest), Some(second), Some(third)] = times else { return None };
    // The longer interval may have been a pause.
    let seconds = newest.saturating_sub(second).min(second.saturating_sub(third));
    (newest..=newest.saturating_add(seconds)).contains(&now).then_some(seconds)
}

/// The plan has waited, and no block later than its pin is known. The endpoint that provides the heads may have
/// stopped while others continue, so the next one is used from now on. Returns whether there is one.
pub(super) fn fail_over_if_behind(node: &Rpc, heads: &Heads, pin: u64) -> bool {
    let switched = heads.latest().is_none_or(|head| head.timestamp <= pin) && node.ask_another_first();
    if switched {
        tracing::warn!(chain = node.chain(), "the endpoint knows no recent block; using the next one");
    }
    switched
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_chain_that_keeps_its_pace_has_too_short_a_lag() {
        assert_eq!(block_seconds_if_on_pace([124, 112, 100].map(Some), 130), Some(12));
        // The endpoint froze: at any time, or just after a pause of the chain.
        assert_eq!(block_seconds_if_on_pace([102, 101, 100].map(Some), 108), None);
        assert_eq!(block_seconds_if_on_pace([200, 101, 100].map(Some), 206), None);
        assert_eq!(block_seconds_if_on_pace([Some(100), None, None], 101), None);
    }
}
