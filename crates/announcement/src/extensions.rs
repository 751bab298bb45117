//! The parts of an announcement that are not keys of a node's configuration: addresses, changes of rules, and the
//! submitters' route.

use std::collections::BTreeMap;

use alloy::primitives::Address;
#[cfg(not(target_family = "wasm"))]
use alloy::transports::http::reqwest::Url;
use ditto_config::{ConfigError, Layers};
use ditto_protocol::network::{Change, Changes, NetworkConfig, Route};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The keys of [`Addresses`].
const ADDRESS_KEYS: [&str; 6] =
    ["account_factory", "ditto_entry_point", "curated_calls", "l1_chain", "avs_governance", "l1_obls"];

/// The rules of `[network]` that a [`Change`] can set: its keys, except `chains`.
pub(super) const CHANGEABLE_RULES: [&str; 11] = [
    "aggregator",
    "ranks",
    "fallback_delay_ms",
    "batch_tasks",
    "batch_gas",
    "verification_gas",
    "pre_verification_gas",
    "priority_fee_wei",
    "validity_slots",
    "attempts",
    "event_catch_up_slots",
];

/// A network's contracts that its AttestationCenter does not name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Addresses {
    pub account_factory: Option<Address>,
    pub ditto_entry_point: Option<Address>,
    pub curated_calls: Option<Address>,
    /// EIP-155 id of the chain with the next two contracts.
    pub l1_chain: Option<u64>,
    pub avs_governance: Option<Address>,
    pub l1_obls: Option<Address>,
}

/// Begins the lines that [`extension_lines`] writes.
pub const EXTENSION_MARK: &str = "#: ";

/// The content of the `#:` lines.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Extensions {
    /// The optional rules. Only their type is checked here.
    #[serde(rename = "network")]
    _rules: BTreeMap<String, u64>,
    pub addresses: Addresses,
    pub changes: Changes,
    pub submission: Route,
}

impl Extensions {
    /// Reads the keys that this release knows. Others may belong to a newer release.
    pub(super) fn read(contract: Address, text: &str) -> Result<Self, ConfigError> {
        let loaded = Layers::extensions(contract, text, is_known)?.load::<Self>()?;
        let Addresses { l1_chain, avs_governance, l1_obls, .. } = loaded.value.addresses;
        if l1_chain.is_none() && avs_governance.or(l1_obls).is_some() {
            return Err(loaded.refuse("addresses.l1_chain", "missing; give the id of the chain with the stake"));
        }
        let builders = &loaded.value.submission.builders;
        if builders.len() > Route::MAX_BUILDERS {
            return Err(loaded.refuse("submission.builders", format!("name at most {}", Route::MAX_BUILDERS)));
        }
        Ok(loaded.value)
    }

    /// Refuses credentials, and builders without TLS: governance could make nodes post to their private networks.
    #[cfg(not(target_family = "wasm"))]
    pub(super) fn check_builders(&self, chain: u64) -> Result<(), String> {
        let is_local = ditto_protocol::Chain::by_id(chain).is_some_and(|chain| chain.is_local());
        let problem = |url: &String| match url.parse::<Url>() {
            Ok(url) if !url.username().is_empty() || url.password().is_some() || url.query().is_some() => Some(
                "has a user, password or query, which the announcement would publish; set it in each node's own table",
            ),
            Ok(url) if url.scheme() == "https" || (is_local && url.scheme() == "http") => None,
            _ => Some("is not an https URL"),
        };
        for (number, url) in (1..).zip(&self.submission.builders) {
            if let Some(problem) = problem(url) {
                return Err(format!("builder {number} {problem}"));
            }
        }
        Ok(())
    }

    /// Refuses unknown keys and probable mistakes.
    pub(super) fn lint(text: &str) -> Result<(), ConfigError> {
        let loaded = Layers::extensions(Address::ZERO, text, |_| true)?.load::<Self>()?;
        if let Some(key) = loaded.origins.keys().find(|key| !is_known(key)) {
            return Err(loaded.refuse(key, "nodes would skip this `#:` line; correct the key, or remove the prefix"));
        }
        let addresses = json!(loaded.value.addresses);
        let mut addresses = addresses.as_object().into_iter().flatten();
        if let Some((name, _)) = addresses.find(|(_, address)| **address == json!(Address::ZERO)) {
            return Err(loaded.refuse(&format!("addresses.{name}"), "zero; omit a contract that the network lacks"));
        }
        if let Some(lint) = loaded.doubts.first() {
            return Err(loaded.refuse(&lint.key, lint.cause.clone()));
        }
        Ok(())
    }

    /// The keys that this release skips.
    pub(super) fn unknown(text: &str) -> Vec<String> {
        let unknown = Layers::extensions(Address::ZERO, text, |key| !is_known(key));
        let loaded = unknown.and_then(Layers::load::<Value>);
        loaded.map_or_default(|loaded| loaded.origins.into_keys().collect())
    }
}

fn is_known(key: &str) -> bool {
    match key.split('.').collect::<Vec<_>>()[..] {
        ["network", name] => NetworkConfig::is_optional_rule(name),
        ["addresses", name] => ADDRESS_KEYS.contains(&name),
        ["changes", _, name] => CHANGEABLE_RULES.contains(&name),
        ["changes", _, "chains", _, "pin_lag_seconds"] => true,
        ["submission", "builders" | "public_after_blocks"] => true,
        _ => false,
    }
}

/// The changes in an announcement; none if its `#:` lines are invalid.
#[must_use]
pub fn announced_changes(text: &str) -> Changes {
    Extensions::read(Address::ZERO, text).unwrap_or_default().changes
}

/// The `#:` lines that announce these addresses and changes.
#[must_use]
pub fn extension_lines(addresses: &Addresses, changes: &Changes) -> String {
    let mut settings = settings("addresses.", &json!(addresses));
    for (slot, change) in changes {
        settings.extend(change_settings(change).iter().map(|setting| format!("changes.{slot}.{setting}")));
    }
    settings.iter().flat_map(|setting| [EXTENSION_MARK, setting.as_str(), "\n"]).collect()
}

/// The rules that a change sets, each as a line of TOML.
#[must_use]
pub fn change_settings(change: &Change) -> Vec<String> {
    settings("", &json!(change))
}

fn settings(prefix: &str, table: &Value) -> Vec<String> {
    let lines = |(name, value): (&String, &Value)| match value {
        Value::Null => Vec::new(),
        Value::Object(_) => settings(&format!("{prefix}{name}."), value),
        _ => vec![format!("{prefix}{name} = {value}")],
    };
    table.as_object().into_iter().flatten().flat_map(lines).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn keys(table: &Value) -> BTreeSet<&str> {
        table.as_object().unwrap().keys().map(String::as_str).collect()
    }

    #[test]
    fn the_known_keys_are_the_fields_of_their_structs() {
        assert_eq!(keys(&json!(Addresses::default())), BTreeSet::from(ADDRESS_KEYS));
        assert_eq!(keys(&json!(Change::default())), BTreeSet::from(CHANGEABLE_RULES));
    }
}
