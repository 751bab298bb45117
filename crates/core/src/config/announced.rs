//! Adds a network's settings from its contract to a configuration. Values that the contract itself uses override
//! all other sources, because any other value would be wrong. Values that governance announced override nothing.

use std::path::Path;

use alloy::primitives::Address;
use serde_json::{Value, json};

use super::{ConfigError, Layers, Origin};
use ditto_protocol::network::{Later, NetworkConfig};

/// Prefix of lines that only releases after the first one read. The first release refuses unknown keys, but treats
/// such a line as a comment.
const LATER: &str = "#:";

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
        let source = format!("the announcement of {contract}");
        self.announced_later(&source, text, &origin)?;
        let mut said = Self::new();
        said.text(Path::new(&source), text)?;
        for key in said.origins.keys() {
            if !is_shared(key) {
                let cause =
                    "an announcement contains only values that all nodes share, and this one belongs to each node";
                return Err(wrong(key, cause.to_owned()));
            }
            if let Some(value) = said.get(key) {
                self.under(key, value.clone(), &origin)?;
            }
        }
        Ok(self)
    }

    /// Reads the lines that begin with [`LATER`]. An unknown key belongs to a newer release, and is not an error.
    fn announced_later(&mut self, source: &str, text: &str, origin: &Origin) -> Result<(), ConfigError> {
        let lines: Vec<&str> = text.lines().filter_map(|line| line.trim_start().strip_prefix(LATER)).collect();
        let mut said = Self::new();
        said.text(Path::new(source), &lines.join("\n"))?;
        for key in said.origins.keys() {
            match said.get(key) {
                Some(value) if is_later(key) => self.under(key, value.clone(), origin)?,
                _ => tracing::warn!(key, "the network announced a rule that this release does not know; upgrade soon"),
            }
        }
        Ok(())
    }
}

/// The rules that were added after the first release.
const LATER_RULES: [&str; 6] = [
    "network.set_settles_seconds",
    "network.edition_2_from",
    "network.edition_3_from",
    "network.edition_2_verification_gas",
    "network.edition_2_pre_verification_gas",
    "network.edition_2_priority_fee_wei",
];

fn is_later(key: &str) -> bool {
    LATER_RULES.contains(&key)
}

/// The announced rules for a network on this chain, with defaults for missing ones; `None` if the announcement cannot
/// be read. Values that only the contract has, such as the time of the first slot, are not included.
#[must_use]
pub fn rules(chain: u64, text: &str) -> Option<NetworkConfig> {
    let mut layers = Layers::new();
    layers.announced(Address::ZERO, text).ok()?;
    let told = layers.get("network").cloned().unwrap_or_default();
    let mut rules = json!({ "name": "", "genesis_seconds": 0, "slot_seconds": 1, "aggregator": Address::ZERO });
    let all = rules.as_object_mut()?;
    all.extend(told.as_object().cloned().unwrap_or_default());
    all.insert("target_chain".to_owned(), json!(chain));
    serde_json::from_value(rules).ok()
}

impl Layers {
    /// The announced rules that are newer than the first release.
    pub(crate) fn later(&self) -> Later {
        let told = self.get("network").cloned().unwrap_or_default();
        // A value that is not a number was refused, or belongs to a newer release.
        serde_json::from_value(told).unwrap_or_default()
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Every value that this source sets differently from a configuration. `config` is a whole one, as JSON,
    /// including defaults.
    pub(crate) fn differing(&self, config: &Value) -> Vec<Difference> {
        let told = self.origins.keys().filter_map(|key| Some((key, self.get(key)?)));
        let differs = told.filter_map(|(key, told)| {
            let found = key.split('.').try_fold(config, |value, level| value.get(level)).unwrap_or(&Value::Null);
            (!same(found, told)).then(|| Difference { key: key.clone(), found: found.clone(), told: told.clone() })
        });
        differs.collect()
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
    /// Whether nodes with different values cannot connect. Rules of later editions apply from a slot on, and each
    /// node chooses for itself where it starts to read.
    #[must_use]
    pub fn keeps_apart(&self) -> bool {
        !is_later(&self.key) && self.key != "registry_first_block"
    }

    /// Whether the configuration leaves out a rule that is newer than the first release. Then the network's value
    /// applies.
    #[must_use]
    pub fn is_adopted(&self) -> bool {
        self.found.is_null() && is_later(&self.key)
    }
}

/// Compares values; addresses may be written with or without a checksum.
fn same(one: &Value, other: &Value) -> bool {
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
