//! Adds a network's settings from its contract to a configuration. Values that the contract itself uses override
//! all other sources, because any other value would be wrong. Values that governance announced override nothing.

use std::path::PathBuf;

use alloy::primitives::Address;
use ditto_protocol::network::NetworkConfig;
use serde_json::{Map, Value, json};

use super::layers::value_at;
use super::{ConfigError, Layers, Origin};

/// Prefix of the lines that a node skips if it does not know their keys. An unknown key on another line breaks the text.
const EXTENSION: &str = "#:";

/// Longest announcement that is read, in bytes. A network's rules take a few hundred.
const MAX_BYTES: usize = 16 * 1024;

impl Layers {
    /// Overrides all sources with the values that the contract uses.
    ///
    /// # Errors
    /// When there is a value in the place of a table.
    pub fn certain(
        &mut self,
        contract: Address,
        facts: impl IntoIterator<Item = (String, Value)>,
    ) -> Result<&mut Self, ConfigError> {
        for (key, value) in facts {
            self.set(&key, value, &Origin::Contract(contract))?;
        }
        Ok(self)
    }

    /// Adds an announcement below all other sources: TOML with a configuration's keys.
    ///
    /// # Errors
    /// When it is not TOML, or sets a node-specific value.
    pub fn announced(&mut self, contract: Address, text: &str) -> Result<&mut Self, ConfigError> {
        let origin = Origin::Contract(contract);
        let wrong = |key: &str, cause: String| ConfigError::Wrong {
            key: key.to_owned(),
            origin: origin.clone(),
            cause: cause.into(),
        };
        if text.len() > MAX_BYTES {
            return Err(wrong("announcement", format!("{} bytes; at most {MAX_BYTES} are allowed", text.len())));
        }
        let optional = Self::extensions(contract, text, is_optional_rule)?;
        let mut plain = Self::new();
        plain.text(&source_name(contract), text)?;
        if let Some(key) = plain.origins.keys().find(|key| !is_shared(key)) {
            let cause = if key.starts_with("addresses.") || key.starts_with("changes.") {
                "write it with its full key on a line that begins with `#:`"
            } else {
                "an announcement contains only values that all nodes share, and this one belongs to each node"
            };
            return Err(wrong(key, cause.to_owned()));
        }
        for (key, value) in optional.values().chain(plain.values()) {
            self.set_if_absent(key, value.clone(), &origin)?;
        }
        Ok(self)
    }

    /// Parses an announcement's lines that begin with [`EXTENSION`], and keeps the `wanted` keys.
    pub fn extensions(contract: Address, text: &str, wanted: impl Fn(&str) -> bool) -> Result<Self, ConfigError> {
        // The other lines stay as empty ones, so that errors have the right line number.
        let lines = text.trim_start_matches('\u{feff}').lines();
        let lines: Vec<&str> =
            lines.map(|line| line.trim_start().strip_prefix(EXTENSION).unwrap_or_default()).collect();
        let mut all = Self::new();
        all.text(&source_name(contract), &lines.join("\n"))?;
        let values = all.values().filter(|(key, _)| wanted(key));
        let mut selected = Self::new();
        selected.certain(contract, values.map(|(key, value)| (key.clone(), value.clone())))?;
        Ok(selected)
    }

    /// Adds an announced value below all other sources.
    pub fn suggest(&mut self, contract: Address, key: &str, value: Value) -> Result<(), ConfigError> {
        self.set_if_absent(key, value, &Origin::Contract(contract))
    }

    /// As [`Self::suggest`], for all values of another source.
    pub fn suggest_all(&mut self, contract: Address, other: &Self) -> Result<&mut Self, ConfigError> {
        for (key, value) in other.values() {
            self.suggest(contract, key, value.clone())?;
        }
        Ok(self)
    }

    pub fn address(&self, key: &str) -> Option<Address> {
        self.get(key)?.as_str()?.parse().ok()
    }

    /// Removes announced values for which a program has no use, and the tables that this leaves empty.
    pub fn drop_announced(&mut self, unused: impl Fn(&str) -> bool) {
        self.origins.retain(|key, origin| {
            let is_dropped = matches!(origin, Origin::Contract(_)) && unused(key);
            if is_dropped {
                remove(&mut self.tree, key);
            }
            !is_dropped
        });
    }

    /// The names directly below a table.
    pub fn names_in(&self, table: &str) -> Vec<String> {
        self.get(table).and_then(Value::as_object).map_or_default(|table| table.keys().cloned().collect())
    }

    fn values(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.origins.keys().filter_map(|key| Some((key, self.get(key)?)))
    }
}

fn remove(table: &mut Map<String, Value>, key: &str) {
    let (name, rest) = key.split_once('.').unwrap_or((key, ""));
    if let Some(Value::Object(below)) = table.get_mut(name) {
        remove(below, rest);
        if !below.is_empty() {
            return;
        }
    }
    table.remove(name);
}

/// The name of an announcement in syntax errors.
fn source_name(contract: Address) -> PathBuf {
    if contract.is_zero() { "the announcement".into() } else { format!("the announcement of {contract}").into() }
}

/// Whether a key is that of an [optional rule](NetworkConfig::is_optional_rule).
fn is_optional_rule(key: &str) -> bool {
    key.strip_prefix("network.").is_some_and(NetworkConfig::is_optional_rule)
}

/// The announced rules for a network on this chain, with defaults for missing ones; `None` if the announcement cannot
/// be read. Values that only the contract has, such as the time of the first slot, are not included.
#[must_use]
pub fn rules(chain: u64, text: &str) -> Option<NetworkConfig> {
    let mut layers = Layers::new();
    layers.announced(Address::ZERO, text).ok()?;
    let announced_value = layers.get("network").cloned().unwrap_or_default();
    let mut rules = json!({ "name": "", "genesis_seconds": 0, "slot_seconds": 1, "aggregator": Address::ZERO });
    let all = rules.as_object_mut()?;
    all.extend(announced_value.as_object().cloned().unwrap_or_default());
    all.insert("target_chain".to_owned(), json!(chain));
    serde_json::from_value(rules).ok()
}

impl Layers {
    pub fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Every value that this source sets differently from a configuration. `config` is a whole one, as JSON,
    /// including defaults.
    pub fn differing(&self, config: &Value) -> Vec<Difference> {
        let mut differences = Vec::new();
        for (key, announced) in self.values() {
            let found = value_at(config, key).unwrap_or(&Value::Null);
            if !is_same(found, announced) {
                differences.push(Difference { key: key.clone(), found: found.clone(), told: announced.clone() });
            }
        }
        differences
    }
}

/// A rule that differs from the network's.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    pub key: String,
    /// The configuration's value.
    pub found: Value,
    /// The network's value.
    pub told: Value,
}

impl Difference {
    /// Whether nodes with different values cannot connect. Optional rules apply from a slot on, and each
    /// node chooses for itself where it starts to read.
    #[must_use]
    pub fn keeps_apart(&self) -> bool {
        !is_optional_rule(&self.key) && self.key != "registry_first_block"
    }

    /// Whether the configuration leaves out an optional rule. Then the network's value applies.
    #[must_use]
    pub fn is_adopted(&self) -> bool {
        self.found.is_null() && is_optional_rule(&self.key)
    }
}

/// Compares values; addresses may be written with or without a checksum.
fn is_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::String(one), Value::String(other)) if one.starts_with("0x") => one.eq_ignore_ascii_case(other),
        _ => one == other,
    }
}

/// Whether all nodes of a network must share this value. Bootstrap addresses are included.
fn is_shared(key: &str) -> bool {
    let levels: Vec<&str> = key.split('.').collect();
    matches!(
        levels.as_slice(),
        ["network", _]
            | ["registry_first_block"]
            | ["p2p", "bootstrap" | "whitelist" | "max_message_bytes"]
            | ["chains", _, "pin_lag_seconds"]
            | ["chains", _, "contracts", _]
    )
}
