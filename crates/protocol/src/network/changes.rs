//! Rules that governance changes at an announced slot.
//!
//! The `[network]` table keeps its founding values, so the network id stays the same and nodes stay connected.
//! The validity of operations and the pin lags relate slots to each other; `timing.rs` has their transitions.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use alloy_core::primitives::Address;
use serde::{Deserialize, Serialize};

use super::NetworkConfig;
use crate::clock::Slot;

/// Changes by the first slot in which they apply.
pub type Changes = BTreeMap<Slot, Change>;

/// New values for the [`NetworkConfig`] fields of the same names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Change {
    #[schemars(with = "Option<String>")]
    pub aggregator: Option<Address>,
    pub ranks: Option<usize>,
    pub fallback_delay_ms: Option<u64>,
    pub batch_tasks: Option<usize>,
    pub batch_gas: Option<u64>,
    pub verification_gas: Option<u64>,
    pub pre_verification_gas: Option<u64>,
    pub priority_fee_wei: Option<u64>,
    pub validity_slots: Option<u64>,
    pub attempts: Option<u64>,
    pub event_catch_up_slots: Option<u64>,
    /// By chain id.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub chains: BTreeMap<u64, ChainChange>,
}

/// A new value for a chain's table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChainChange {
    pub pin_lag_seconds: u64,
}

impl Change {
    fn apply(&self, rules: &mut NetworkConfig) {
        rules.aggregator = self.aggregator.unwrap_or(rules.aggregator);
        rules.ranks = self.ranks.unwrap_or(rules.ranks);
        rules.fallback_delay_ms = self.fallback_delay_ms.unwrap_or(rules.fallback_delay_ms);
        rules.batch_tasks = self.batch_tasks.unwrap_or(rules.batch_tasks);
        rules.batch_gas = self.batch_gas.unwrap_or(rules.batch_gas);
        rules.validity_slots = self.validity_slots.unwrap_or(rules.validity_slots);
        rules.attempts = self.attempts.unwrap_or(rules.attempts);
        rules.event_catch_up_slots = self.event_catch_up_slots.unwrap_or(rules.event_catch_up_slots);
        // A changed term replaces the target chain's default too.
        rules.edition_2_verification_gas = self.verification_gas.or(rules.edition_2_verification_gas);
        rules.edition_2_pre_verification_gas = self.pre_verification_gas.or(rules.edition_2_pre_verification_gas);
        rules.edition_2_priority_fee_wei = self.priority_fee_wei.or(rules.edition_2_priority_fee_wei);
        rules.verification_gas = self.verification_gas.unwrap_or(rules.verification_gas);
        rules.pre_verification_gas = self.pre_verification_gas.unwrap_or(rules.pre_verification_gas);
        rules.priority_fee_wei = self.priority_fee_wei.unwrap_or(rules.priority_fee_wei);
    }
}

impl NetworkConfig {
    /// Stores the announced changes for all clones of these rules. Returns whether they are new.
    pub fn adopt_changes(&self, changes: Changes) -> bool {
        let mut adopted = self.adopted.changes.write();
        let previous = std::mem::replace(&mut *adopted, changes);
        previous != *adopted
    }

    /// The rules in force in a slot. Take the network id and the times of slots from the founding rules, not from
    /// the result.
    #[must_use]
    pub fn at(&self, slot: Slot) -> Cow<'_, Self> {
        let mut rules = Cow::Borrowed(self);
        for (_, change) in self.adopted.changes.read().range(..=slot) {
            change.apply(rules.to_mut());
        }
        rules
    }

    /// The aggregators that have work in `slot` or later, in the order of their terms. A replaced one remains until
    /// the operations of its last slot expire.
    #[must_use]
    pub fn aggregators(&self, slot: Slot) -> Vec<Address> {
        let oldest = self.first_expiring_from(slot);
        let mut all = vec![self.at(oldest).aggregator];
        all.extend(self.adopted.changes.read().range(oldest..).filter_map(|(_, change)| change.aggregator));
        all.dedup();
        all
    }
}

/// Stores the chains that the announcement has a table for. Call it before adopting its changes.
pub fn adopt_founding_chains(network: &NetworkConfig, chains: BTreeSet<u64>) {
    *network.adopted.founding_chains.write() = Some(chains);
}

/// Stores the first slot whose rules depend on an announcement that the node could not verify.
pub fn set_rules_unknown_from(network: &NetworkConfig, slot: Option<Slot>) {
    *network.adopted.rules_unknown_from.write() = slot;
}

/// Whether the node knows a slot's rules. An operator signs nothing in a slot whose rules it does not know.
#[must_use]
pub fn knows_rules(network: &NetworkConfig, slot: Slot) -> bool {
    network.adopted.rules_unknown_from.read().is_none_or(|unknown| slot < unknown)
}

/// The chains that changes add, each with the slot from which it is read.
#[must_use]
pub fn added_chains(network: &NetworkConfig) -> BTreeMap<u64, Slot> {
    let named: Vec<u64> =
        network.adopted.changes.read().values().flat_map(|change| change.chains.keys().copied()).collect();
    named.into_iter().filter_map(|chain| Some((chain, network.chain_addition(chain)?.0))).collect()
}

/// The founding and the added chains, each with the slot from which it is read.
#[must_use]
pub fn announced_chains(network: &NetworkConfig) -> BTreeMap<u64, Slot> {
    let mut chains = added_chains(network);
    chains.extend(network.adopted.founding_chains.read().iter().flatten().map(|chain| (*chain, 0)));
    chains
}

/// Whether a configured chain has a pin in this slot. Only announced chains do, so operators still agree if some
/// configure a chain before it is added, or one that never is.
#[must_use]
pub fn reads_chain(network: &NetworkConfig, chain: u64, slot: Slot) -> bool {
    network.is_founded_with(chain) || network.chain_addition(chain).is_some_and(|(from, _)| from <= slot)
}

impl NetworkConfig {
    /// Whether the network has read this chain since its founding. Without an announcement, every configured chain
    /// counts.
    fn is_founded_with(&self, chain: u64) -> bool {
        chain == self.target_chain
            || self.adopted.founding_chains.read().as_ref().is_none_or(|chains| chains.contains(&chain))
    }

    /// The first slot and the first pin lag of a chain that a change adds.
    pub(super) fn chain_addition(&self, chain: u64) -> Option<(Slot, u64)> {
        if self.is_founded_with(chain) {
            return None;
        }
        let changes = self.adopted.changes.read();
        changes.iter().find_map(|(slot, change)| Some((*slot, change.chains.get(&chain)?.pin_lag_seconds)))
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::network;
    use super::*;
    use crate::contracts::TargetChain;

    const NEXT: Address = Address::repeat_byte(8);

    fn changes() -> Changes {
        Changes::from([
            (10, Change { aggregator: Some(NEXT), ranks: Some(5), ..Change::default() }),
            (20, Change { ranks: Some(2), priority_fee_wei: Some(7), ..Change::default() }),
        ])
    }

    #[test]
    fn changes_accumulate_from_their_slots_in_all_clones_and_keep_the_id() {
        let rules = network();
        let clone = rules.clone();
        assert!(rules.adopt_changes(changes()) && !rules.adopt_changes(changes()));
        assert_eq!([9, 10, 19, 20].map(|slot| clone.at(slot).ranks), [3, 5, 5, 2]);
        assert_eq!([9, 10, 20].map(|slot| clone.at(slot).aggregator), [rules.aggregator, NEXT, NEXT]);
        assert_eq!(clone.at(20).terms().priority_fee_wei, 7);
        let target = TargetChain { contracts: None, pin_lag_seconds: 1 };
        assert_eq!(rules.id(target), network().id(target));
    }

    #[test]
    fn an_added_chain_is_read_from_its_slot_with_the_announced_lag() {
        let rules = network();
        assert!(reads_chain(&rules, 5, 100), "there is no announcement");
        adopt_founding_chains(&rules, [6].into());
        assert!(!reads_chain(&rules, 5, 100));
        let chains = [(5, ChainChange { pin_lag_seconds: 30 })].into();
        rules.adopt_changes([(100, Change { chains, ..Change::default() })].into());
        assert_eq!([(5, 99), (5, 100), (6, 10)].map(|(id, slot)| reads_chain(&rules, id, slot)), [false, true, true]);
        assert_eq!([0, 30, 600].map(|configured| rules.pin_times(5, configured).lag_in(100)), [30; 3]);
        assert_eq!(added_chains(&rules), [(5, 100)].into());
    }

    #[test]
    fn a_replaced_aggregator_remains_until_its_operations_expire() {
        let rules = network();
        rules.adopt_changes(changes());
        assert_eq!([rules.aggregators(0), rules.aggregators(12)], [[rules.aggregator, NEXT]; 2]);
        assert_eq!(rules.aggregators(13), [NEXT]);
    }
}
