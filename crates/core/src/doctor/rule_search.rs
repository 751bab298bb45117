//! Finds the rule in which this configuration differs from other nodes, from their network id alone.
//!
//! The id is a hash of all rules, so two nodes with different ids see only that they differ. The usual cause is a
//! typing error or a missing line, so the search tries common values until the id matches that of the other nodes.

use ditto_protocol::contracts::TargetChain;
use serde_json::{Value, json};

use crate::config::Difference;
use ditto_chain::ChainConfig;
use ditto_protocol::network::NetworkConfig;

/// The rules that are numbers.
const NUMBERS: [&str; 14] = [
    "attempts",
    "ranks",
    "task_definition",
    "validity_slots",
    "event_catch_up_slots",
    "batch_tasks",
    "batch_gas",
    "verification_gas",
    "pre_verification_gas",
    "fallback_delay_ms",
    "priority_fee_wei",
    "set_settles_blocks",
    "slot_seconds",
    "genesis_seconds",
];
/// Most rules that are tried together: each one doubles the attempts.
const TOGETHER: usize = 10;

/// The differences that explain the other nodes' realm ([`NetworkConfig::realm`]); empty if no common value does.
/// `suspects` are tried together first. Takes up to a second of CPU time.
#[must_use]
pub fn explain(network: &NetworkConfig, target: &ChainConfig, suspects: &[Difference], realm: &str) -> Vec<Difference> {
    let own = Own { network, target: target.into() };
    // Only the rules' hash can be explained, not another name.
    if realm.rsplit_once('.').is_none_or(|(name, _)| name != network.name) {
        return Vec::new();
    }
    let suspects = &suspects[..suspects.len().min(TOGETHER)];
    // A few differences are more likely than many.
    let mut choices: Vec<u32> = (1..1 << suspects.len()).collect();
    choices.sort_by_key(|choice| choice.count_ones());
    for choice in choices {
        let chosen = suspects.iter().enumerate().filter(|(at, _)| choice & (1 << at) != 0).map(|(_, suspect)| suspect);
        let chosen: Vec<Difference> = chosen.cloned().collect();
        if own.has_with(&chosen, realm) {
            return chosen;
        }
    }
    let all = serde_json::to_value(network).unwrap_or_default();
    for candidate in usual() {
        for name in NUMBERS {
            let found = all.get(name).cloned().unwrap_or_default();
            let one = Difference { key: format!("network.{name}"), found, told: json!(candidate) };
            if own.has_with(std::slice::from_ref(&one), realm) {
                return vec![one];
            }
        }
    }
    Vec::new()
}

/// Small numbers, round ones, and powers of two.
fn usual() -> impl Iterator<Item = u64> {
    let round = (2..=10).flat_map(|zeros| (1..100).map(move |digits| digits * 10_u64.pow(zeros)));
    (0..=1_000).chain(round).chain((10..=40).map(|power| 1 << power))
}

struct Own<'a> {
    network: &'a NetworkConfig,
    target: TargetChain,
}

impl Own<'_> {
    /// Whether this configuration would have this realm after the differences are applied.
    fn has_with(&self, differences: &[Difference], realm: &str) -> bool {
        let mut target = self.target;
        let Ok(Value::Object(mut rules)) = serde_json::to_value(self.network) else { return false };
        for Difference { key, told: announced, .. } in differences {
            match key.strip_prefix("network.") {
                Some(name) => drop(rules.insert(name.to_owned(), announced.clone())),
                None => target.pin_lag_seconds = announced.as_u64().unwrap_or(target.pin_lag_seconds),
            }
        }
        // A number that is invalid for its rule cannot be the other nodes' value.
        serde_json::from_value::<NetworkConfig>(Value::Object(rules)).is_ok_and(|rules| rules.realm(target) == realm)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::Address;

    use super::*;

    fn network(more: &[(&str, u64)]) -> NetworkConfig {
        let mut rules = json!({
            "name": "ditto", "target_chain": 1, "genesis_seconds": 1_700_000_000, "slot_seconds": 12, "aggregator": Address::ZERO,
        });
        for (name, value) in more {
            rules[*name] = json!(value);
        }
        serde_json::from_value(rules).unwrap()
    }

    fn found(ours: &[(&str, u64)], theirs: &[(&str, u64)], suspects: &[Difference]) -> Vec<(String, Value, Value)> {
        let target = ChainConfig::new(Vec::new());
        let realm = network(theirs).realm(&target);
        let found = explain(&network(ours), &target, suspects, &realm);
        found.into_iter().map(|one| (one.key, one.found, one.told)).collect()
    }

    #[test]
    fn an_extra_or_missing_rule_is_found() {
        let suspect = |name: &str, found: u64, announced: u64| Difference {
            key: name.into(),
            found: json!(found),
            told: json!(announced),
        };
        let suspects =
            [suspect("network.attempts", 5, 3), suspect("network.ranks", 4, 3), suspect("network.batch_tasks", 64, 32)];
        let ours = [("attempts", 5), ("ranks", 4), ("batch_tasks", 64)];
        let one = |name: &str, found: u64, announced: u64| (format!("network.{name}"), json!(found), json!(announced));
        assert_eq!(found(&ours, &[("ranks", 4)], &suspects), [one("attempts", 5, 3), one("batch_tasks", 64, 32)]);
        assert_eq!(found(&[], &[("attempts", 7)], &[]), [one("attempts", 3, 7)], "the file omits it");
        assert_eq!(found(&[], &[("verification_gas", 150_000)], &[]), [one("verification_gas", 100_000, 150_000)]);
    }
}
