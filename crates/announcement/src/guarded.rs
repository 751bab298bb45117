//! The announced values that decide what accounts pay and whom they trust. A change to them needs [`NOTICE_SECONDS`].

use std::collections::{BTreeMap, BTreeSet};

use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::network::{Change, Changes, NetworkConfig};
use serde_json::{Value, json};

use super::extensions::Addresses;
use super::validation::Announced;

/// As `NOTICE` in the contracts.
pub const NOTICE_SECONDS: u64 = 7 * 86_400;

/// From this edition on, a first slot needs notice, because the new rules and prices apply to existing workflows too.
pub(super) const FIRST_NOTICED_EDITION: u32 = 8;

/// The earliest first slot of an edition that is announced at this Unix time, on a network that gives notice.
#[must_use]
pub fn earliest_edition_start(schedule: SlotSchedule, announced_at: u64) -> Slot {
    let notice_ends = announced_at.saturating_add(NOTICE_SECONDS);
    notice_ends.saturating_sub(schedule.genesis_seconds).div_ceil(schedule.slot_seconds.max(1))
}

/// Whether a key of the configuration needs notice on a network with this target chain.
pub(super) fn is_guarded(key: &str, target: u64) -> bool {
    match key.split('.').collect::<Vec<_>>()[..] {
        ["network", rule] => {
            matches!(rule.trim_start_matches("edition_2_"), "pre_verification_gas" | "priority_fee_wei")
        }
        ["chains", _, "contracts", "registry"] => true,
        // The target chain's lag has narrow bounds. Another chain's could show workflows a very old price.
        ["chains", chain, "pin_lag_seconds"] => chain != target.to_string(),
        _ => false,
    }
}

/// The part of a text that needs notice, for comparing texts. Each edition has [its own](super::past::editions).
pub(super) fn guarded_values(announced: &Announced) -> Value {
    let network = &announced.network;
    let Addresses { l1_chain, avs_governance, l1_obls, .. } = announced.addresses;
    let optional = [
        network.set_settles_seconds,
        network.edition_2_verification_gas,
        network.edition_2_pre_verification_gas,
        network.edition_2_priority_fee_wei,
    ];
    let mut lags = announced.pin_lags.clone();
    lags.remove(&network.target_chain);
    let changes = announced.changes.iter().map(|(slot, change)| (slot, guarded_part(change, network.target_chain)));
    let changes: BTreeMap<_, _> = changes.filter(|(_, change)| *change != Change::default()).collect();
    let charges = (network.pre_verification_gas, network.priority_fee_wei);
    json!([announced.registry, l1_chain, avs_governance, l1_obls, charges, optional, lags, changes])
}

fn guarded_part(change: &Change, target: u64) -> Change {
    let Change { pre_verification_gas, priority_fee_wei, mut chains, .. } = change.clone();
    chains.remove(&target);
    Change { pre_verification_gas, priority_fee_wei, chains, ..Change::default() }
}

/// What the network's rules make each operation pay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Charges {
    /// Its `preVerificationGas`.
    pub gas: u64,
    /// Its priority fee, in wei.
    pub tip: u64,
}

pub(super) fn charges(network: &NetworkConfig, slot: Slot) -> Charges {
    let terms = network.at(slot).terms();
    Charges { gas: terms.pre_verification_gas, tip: terms.priority_fee_wei }
}

/// Whether a change in this slot would need notice.
#[must_use]
pub fn needs_notice(network: &NetworkConfig, slot: Slot, change: &Change) -> bool {
    let change = guarded_part(change, network.target_chain);
    let Charges { gas, tip } = charges(network, slot);
    change.pre_verification_gas > Some(gas) || change.priority_fee_wei > Some(tip) || !change.chains.is_empty()
}

/// A node's rules under one text.
#[derive(Debug)]
pub(super) struct Rules {
    pub network: NetworkConfig,
    pub changes: Changes,
}

impl Rules {
    pub(super) fn new(own: &NetworkConfig, table: &NetworkConfig, changes: Changes) -> Self {
        let network = NetworkConfig { adopted: Default::default(), ..own.clone() };
        network.adopt_table(table);
        network.adopt_changes(changes.clone());
        Self { network, changes }
    }

    /// Adds a change, unless it is empty.
    pub(super) fn add(&mut self, slot: Slot, change: Change) {
        if change != Change::default() {
            self.changes.insert(slot, change);
            self.network.adopt_changes(self.changes.clone());
        }
    }

    /// These changes, limited by a notice that ends in slot `end`. Until then, no charge exceeds that of `settled`, and
    /// chains other than the target keep its pin lags.
    pub(super) fn limited_by(&self, settled: &Self, end: Slot) -> Changes {
        let target = self.network.target_chain;
        let mut changes = self.changes.clone();
        let slots = self.changes.keys().chain(settled.changes.keys()).copied();
        let slots: BTreeSet<Slot> = slots.chain([0]).filter(|slot| *slot < end).collect();
        let capped_charges = |slot| {
            let new = charges(&self.network, slot);
            let old = charges(&settled.network, slot);
            if slot < end { Charges { gas: new.gas.min(old.gas), tip: new.tip.min(old.tip) } } else { new }
        };
        if slots.iter().any(|slot| capped_charges(*slot) != charges(&self.network, *slot)) {
            for slot in slots.iter().copied().chain([end]) {
                let Charges { gas, tip } = capped_charges(slot);
                let change = changes.entry(slot).or_default();
                change.pre_verification_gas = Some(gas);
                change.priority_fee_wei = Some(tip);
            }
        }
        let lags = |rules: &Self, slot| rules.changes.get(slot).map(|change| guarded_part(change, target).chains);
        if slots.iter().any(|slot| lags(self, slot).unwrap_or_default() != lags(settled, slot).unwrap_or_default()) {
            // The new lags, which begin when the notice ends.
            let mut postponed = BTreeMap::new();
            for slot in &slots {
                postponed.extend(lags(self, slot).unwrap_or_default());
                let chains = &mut changes.entry(*slot).or_default().chains;
                chains.retain(|chain, _| *chain == target);
                chains.extend(lags(settled, slot).unwrap_or_default());
            }
            let chains = &mut changes.entry(end).or_default().chains;
            postponed.append(chains);
            *chains = postponed;
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use ditto_protocol::network::ChainChange;
    use proptest::prelude::*;

    use super::*;

    const END: Slot = 20;

    fn own() -> NetworkConfig {
        ditto_config::rules(1, "").unwrap()
    }

    fn rules() -> impl Strategy<Value = Rules> {
        let amount = || prop::option::of(0..200_000_u64);
        let change = (amount(), amount(), prop::option::of(1..9_u64)).prop_map(|(gas, tip, lag)| Change {
            pre_verification_gas: gas,
            priority_fee_wei: tip.map(|tip| tip * 100),
            chains: lag.map(|pin_lag_seconds| (2, ChainChange { pin_lag_seconds })).into_iter().collect(),
            ..Change::default()
        });
        (prop::collection::btree_map(0..2 * END, change, 0..4), amount()).prop_map(|(changes, gas)| {
            Rules::new(&own(), &NetworkConfig { edition_2_pre_verification_gas: gas, ..own() }, changes)
        })
    }

    proptest! {
        #[test]
        fn charges_fall_at_once_and_rise_only_after_the_notice(new in rules(), settled in rules()) {
            let adopted = NetworkConfig { adopted: Default::default(), ..own() };
            let gas = Some(new.network.terms().pre_verification_gas);
            adopted.adopt_table(&NetworkConfig { edition_2_pre_verification_gas: gas, ..own() });
            adopted.adopt_changes(new.limited_by(&settled, END));
            let lag = |network: &NetworkConfig, slot| network.pin_times(2, 0).announced_lag(slot);
            for slot in 0..3 * END {
                let (wanted, old) = (charges(&new.network, slot), charges(&settled.network, slot));
                if slot < END {
                    let capped = Charges { gas: wanted.gas.min(old.gas), tip: wanted.tip.min(old.tip) };
                    prop_assert_eq!(charges(&adopted, slot), capped);
                    prop_assert_eq!(lag(&adopted, slot), lag(&settled.network, slot));
                } else {
                    prop_assert_eq!(charges(&adopted, slot), wanted);
                    prop_assert!([0, lag(&adopted, slot)].contains(&lag(&new.network, slot)));
                }
            }
            prop_assert_eq!(new.limited_by(&new, END), new.changes);
        }
    }
}
