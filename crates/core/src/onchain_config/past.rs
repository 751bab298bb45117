//! Keeps an announcement from changing the rules of slots that have passed. Another pin lag would move their events to
//! other slots, in which they would be paid again.
//!
//! Each slot follows the text that was in force then. Nodes read only the texts of the last seven days and the one before
//! them, which is far longer than they look back. [Guarded values](super::guarded) have their own rule.

use std::collections::BTreeSet;

use ditto_protocol::clock::Slot;
use ditto_protocol::network::{ChainChange, Change, Changes};

use super::validation::{Announced, NOTICE_SLOTS};

/// A text applies this many slots after its block, when running nodes have polled it. An ordinary change is announced
/// twice as far ahead, so it is not moved.
const DELAY_SLOTS: u64 = NOTICE_SLOTS / 2;

/// An announcement, with the Unix time of its block.
#[derive(Clone, Debug)]
pub(super) struct Text {
    pub time: u64,
    pub announced: Announced,
}

impl Text {
    pub(super) fn first_slot(&self) -> Slot {
        self.announced.network.schedule().slot_at_ms(self.time.saturating_mul(1_000)).unwrap_or_default() + DELAY_SLOTS
    }

    /// Its value of every rule that needs no notice.
    fn rules_in(&self, slot: Slot) -> Change {
        let Announced { network, pin_lags, .. } = &self.announced;
        let rules = network.at(slot);
        let target = network.target_chain;
        let founding_lag = pin_lags.get(&target).copied().unwrap_or_default();
        let pin_lag_seconds = network.pin_times(target, founding_lag).announced_lag(slot);
        Change {
            aggregator: Some(rules.aggregator),
            ranks: Some(rules.ranks),
            fallback_delay_ms: Some(rules.fallback_delay_ms),
            batch_tasks: Some(rules.batch_tasks),
            batch_gas: Some(rules.batch_gas),
            verification_gas: Some(rules.terms(network.edition(slot)).verification_gas),
            pre_verification_gas: None,
            priority_fee_wei: None,
            validity_slots: Some(rules.validity_slots),
            attempts: Some(rules.attempts),
            event_catch_up_slots: Some(rules.event_catch_up_slots),
            chains: [(target, ChainChange { pin_lag_seconds })].into(),
        }
    }
}

/// The changes that apply in place of the newest text's, if that contradicts an earlier one. `texts` begins with the newest.
pub(super) fn corrected(texts: &[Text]) -> Option<Changes> {
    let (newest, oldest) = texts.first().zip(texts.last())?;
    let mut slots = BTreeSet::from([0]);
    for text in texts {
        slots.insert(text.first_slot());
        slots.extend(text.announced.changes.keys());
        slots.extend(text.announced.network.later().edition_2_from);
    }
    let in_force = |slot: Slot| texts.iter().find(|text| text.first_slot() <= slot).unwrap_or(oldest).rules_in(slot);
    if slots.iter().all(|slot| in_force(*slot) == newest.rules_in(*slot)) {
        return None;
    }
    let correct = |slot: Slot| {
        let announced = newest.announced.changes.get(&slot).cloned().unwrap_or_default();
        let Change { pre_verification_gas, priority_fee_wei, mut chains, .. } = announced;
        let rules = in_force(slot);
        chains.extend(&rules.chains);
        (slot, Change { pre_verification_gas, priority_fee_wei, chains, ..rules })
    };
    Some(slots.into_iter().map(correct).collect())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeMap;

    use alloy::primitives::Address;
    use proptest::prelude::*;

    use super::*;

    const SLOTS: Slot = 120;

    /// A text in this slot.
    fn text(slot: Slot, changes: Changes) -> Text {
        let network = crate::config::rules(1, "#: network.edition_2_from = 7").unwrap();
        network.adopt_changes(changes.clone());
        let time = network.schedule().start_seconds(slot);
        let announced = Announced {
            pin_lags: [(network.target_chain, 1)].into(),
            network,
            registry: Address::ZERO,
            first_block: None,
            addresses: Default::default(),
            changes,
            p2p: Default::default(),
        };
        Text { time, announced }
    }

    fn changes() -> impl Strategy<Value = Changes> {
        let target = text(0, Changes::new()).announced.network.target_chain;
        let value = || prop::option::of(1..9_u64);
        let change =
            (value(), value(), value()).prop_map(move |(lag, event_catch_up_slots, verification_gas)| Change {
                chains: lag.map(|pin_lag_seconds| (target, ChainChange { pin_lag_seconds })).into_iter().collect(),
                event_catch_up_slots,
                verification_gas,
                ..Change::default()
            });
        prop::collection::btree_map(0..SLOTS, change, 0..4)
    }

    /// The rules of a node that has read these texts.
    fn node(texts: &[Text]) -> Text {
        text(0, corrected(texts).unwrap_or_else(|| texts[0].announced.changes.clone()))
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn a_text_decides_only_the_slots_after_it(drawn in prop::collection::btree_map(0..SLOTS, changes(), 2..5)) {
            let texts: Vec<Text> = drawn.into_iter().rev().map(|(slot, changes)| text(slot, changes)).collect();
            let before = node(&texts[1..]);
            let after = node(&texts);
            for slot in 0..SLOTS + NOTICE_SLOTS {
                let expected = if slot < texts[0].first_slot() { &before } else { &texts[0] };
                prop_assert_eq!(after.rules_in(slot), expected.rules_in(slot), "slot {}", slot);
            }
        }
    }

    #[test]
    fn a_change_that_is_announced_in_time_needs_no_correction() {
        let at = |slot| BTreeMap::from([(slot, Change { ranks: Some(9), ..Change::default() })]);
        let founding = text(0, Changes::new());
        assert_eq!(corrected(&[text(50, at(50 + NOTICE_SLOTS)), founding.clone()]), None);
        assert!(corrected(&[text(50, at(50)), founding]).is_some());
    }
}
