//! Deserialises the merged tree into the binary's structs, and describes errors.

use std::collections::BTreeMap;
use std::error::Error;

use ditto_host::exposed::{HIDDEN, is_key, is_phrase, without_keys};
#[cfg(not(target_family = "wasm"))]
use ditto_host::journald::print_warning;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::distance::nearest;
use super::layers::value_at;
use super::lints::lint;
use super::presets::hint;
use super::redact::unquoted;
use super::{ConfigError, Layers, Lint, Origin, magnitude, redacted, remedy};

/// A configuration and where each of its values came from.
#[derive(Debug)]
pub struct Loaded<T> {
    pub value: T,
    /// The source of each value, by dotted key. Other values have their defaults.
    pub origins: BTreeMap<String, Origin>,
    /// Valid values that are probably mistakes.
    pub doubts: Vec<Lint>,
}

impl<T> Loaded<T> {
    /// The source of this key.
    #[must_use]
    pub fn origin(&self, key: &str) -> Origin {
        origin(&self.origins, key)
    }

    /// Returns the configuration. Prints lints to standard error, because there is no log yet.
    #[must_use]
    #[cfg(not(target_family = "wasm"))]
    pub fn into_value(self) -> T {
        for lint in &self.doubts {
            print_warning(&without_keys(&lint.to_string()));
        }
        self.value
    }

    /// Refuses a valid value that cannot work, such as a timeout longer than a slot.
    pub fn refuse(&self, key: &str, cause: impl Into<Box<dyn Error + Send + Sync>>) -> ConfigError {
        ConfigError::Wrong { key: key.to_owned(), origin: self.origin(key), cause: cause.into() }
    }
}

/// The key for a flag's name that was written as a key.
fn key_for_flag(key: &str) -> Option<&'static str> {
    match key {
        "node_url" => Some("chains.<chain id>.rpc"),
        "contract_addr" => Some("chains.<chain id>.contracts.attestation_center"),
        _ => None,
    }
}

/// A failed attempt to deserialise the tree.
struct Failure {
    key: String,
    error: serde_json::Error,
    /// The key's value in that attempt.
    written: Option<Value>,
}

impl Layers {
    /// Reads the tree as a node's whole configuration, and also lints unworkable durations and fees.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn load_node<T: DeserializeOwned + Serialize>(self) -> Result<Loaded<T>, ConfigError> {
        let tree = Value::Object(self.tree.clone());
        let mut loaded = self.load::<T>()?;
        loaded.doubts.extend(magnitude::lint(&tree, &loaded.value, &loaded.origins));
        #[cfg(not(target_family = "wasm"))]
        loaded.doubts.extend(super::urls::lint(&tree, &loaded.origins));
        Ok(loaded)
    }

    /// The merged values, for a caller that expands shorthands before it loads them.
    pub fn values_mut(&mut self) -> &mut serde_json::Map<String, Value> {
        &mut self.tree
    }

    /// Refuses a value before the tree is read.
    #[must_use]
    pub fn refuse(&self, key: &str, cause: String) -> ConfigError {
        ConfigError::Wrong { key: key.to_owned(), origin: origin(&self.origins, key), cause: cause.into() }
    }

    /// Reads the tree.
    ///
    /// # Errors
    /// Names the key, its source and the expected value.
    pub fn load<T: DeserializeOwned>(self) -> Result<Loaded<T>, ConfigError> {
        let Self { tree, origins, mut ambiguous, .. } = self;
        let mut tree = Value::Object(tree);
        if let Some(key) = find_pasted_secret(&tree, &origins) {
            let cause = format!("{HIDDEN} stands here, and no key or seed phrase belongs in a configuration");
            let remedy = ". Arguments are published. If this is a hash or an id, write it into the script";
            let cause = if key.starts_with("args.") { cause + remedy } else { cause };
            return Err(ConfigError::Wrong { origin: origin(&origins, &key), key, cause: cause.into() });
        }
        let mut first: Option<Failure> = None;
        loop {
            let (key, error) = match serde_path_to_error::deserialize::<_, T>(&tree) {
                Ok(value) => {
                    let lints = lint(&tree, &origins);
                    return Ok(Loaded { value, origins, doubts: lints });
                }
                Err(error) => (error.path().to_string(), error.into_inner()),
            };
            // `DITTO_NAME=007` is read as a number. If the field does not accept one, it is read again as text. If
            // that fails too, the first error is reported. A missing field does not depend on how others were read.
            let is_missing_field = error.to_string().starts_with("missing field");
            let written = entry(&tree, &key).cloned();
            let culprit =
                if is_missing_field { None } else { ambiguous.keys().find(|leaf| touches(&key, leaf)).cloned() };
            let failure = Failure { key, error, written };
            match culprit.and_then(|leaf| ambiguous.remove_entry(&leaf)) {
                Some((leaf, text)) => {
                    put(&mut tree, &leaf, Value::String(text));
                    if first.as_ref().is_none_or(|first| !touches(&first.key, &failure.key)) {
                        first = Some(failure);
                    }
                }
                None => {
                    let first = first.filter(|first| touches(&first.key, &failure.key));
                    return Err(explain(first.unwrap_or(failure), &tree, &origins));
                }
            }
        }
    }
}

/// The configuration key whose value is a private key or a seed phrase. Skips keys that name a secret's location,
/// which have better messages of their own, and endpoint headers, which may hold a token that looks like a key.
fn find_pasted_secret(tree: &Value, origins: &BTreeMap<String, Origin>) -> Option<String> {
    let is_checked_elsewhere = |key: &str| {
        let names_source = key.ends_with(".env") || key.ends_with(".file");
        names_source || key.starts_with("chains.") || (key.starts_with("keys") && !key.ends_with(".password_file"))
    };
    let is_secret = |key: &&String| {
        let text = value_at(tree, key).and_then(Value::as_str).unwrap_or_default();
        // The id of a Pyth price has 32 bytes too.
        let is_price_id = key.starts_with("feeds.") && key.ends_with(".pyth");
        !is_checked_elsewhere(key) && !is_price_id && (is_key(text) || is_phrase(text))
    };
    origins.keys().find(is_secret).cloned()
}

/// Whether the value at `leaf` may have caused an error at `key`. (Some types lose the end of the path.)
fn touches(key: &str, leaf: &str) -> bool {
    let below = |upper: &str, lower: &str| {
        upper == "." || lower.strip_prefix(upper).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    below(key, leaf) || below(leaf, key)
}

fn put(tree: &mut Value, key: &str, value: Value) {
    let target = key.split(['.', '[']).try_fold(tree, |value, level| match level.strip_suffix(']') {
        Some(index) => value.get_mut(index.parse::<usize>().ok()?),
        None => value.get_mut(level),
    });
    if let Some(target) = target {
        *target = value;
    }
}

/// The source of the key, of the table that contains it, or of everything below it.
fn origin(origins: &BTreeMap<String, Origin>, key: &str) -> Origin {
    if let Some(origin) = origins.get(key) {
        return origin.clone();
    }
    let above = origins.iter().find(|(leaf, _)| touches(leaf, key) && key.starts_with(*leaf));
    let below = || origins.iter().find(|(leaf, _)| leaf.starts_with(&format!("{key}.")));
    above.or_else(below).map_or(Origin::Default, |(_, origin)| origin.clone())
}

/// Describes a failure. serde reports unknown and missing fields only as text, whose words are stable.
fn explain(failure: Failure, tree: &Value, origins: &BTreeMap<String, Origin>) -> ConfigError {
    let Failure { key, error, written } = failure;
    let text = error.to_string();
    let quoted = |text: &str| -> Vec<String> { text.split('`').skip(1).step_by(2).map(str::to_owned).collect() };
    if text.starts_with("unknown field") {
        let mut names = quoted(&text).into_iter();
        let unknown = names.next().unwrap_or_default();
        let expected: Vec<String> = names.collect();
        let key = if key == "." || key.is_empty() {
            unknown.clone()
        } else if key == unknown || key.ends_with(&format!(".{unknown}")) {
            key
        } else {
            format!("{key}.{unknown}")
        };
        let for_flag = key_for_flag(&key).map(|meant| format!("in a file, it is called `{meant}`"));
        let near =
            || nearest(&unknown, expected.iter().map(String::as_str)).map(|near| format!("did you mean `{near}`?"));
        return ConfigError::UnknownKey {
            origin: origin(origins, &key),
            key,
            meant: for_flag.or_else(near),
            known: if expected.is_empty() { "nothing".to_owned() } else { expected.join(", ") },
        };
    }
    if text.starts_with("missing field") {
        let field = quoted(&text).into_iter().next().unwrap_or_default();
        let key = if key == "." { field } else { format!("{key}.{field}") };
        let has_file = origins.values().any(|origin| matches!(origin, Origin::File { .. } | Origin::Contract(_)));
        let hint = if has_file {
            hint(&key)
        } else {
            Some("there is no configuration file, or an empty one: name one with `--config FILE`")
        };
        return ConfigError::Missing { hint, key };
    }
    // serde does not say which key of a table with numeric keys, such as `chains`, is not a number.
    if let Some(table) = key.strip_suffix(".?")
        && let Some(entries) = value_at(tree, table).and_then(Value::as_object)
        && let Some(bad) = entries.keys().find(|name| !is_number(name))
    {
        let key = format!("{table}.{bad}");
        let cause = format!("the keys of `{table}` are numbers, and {bad:?} is not");
        return ConfigError::Wrong { origin: origin(origins, &key), key, cause: cause.into() };
    }
    let origin = origin(origins, &key);
    // serde quotes the value. Under `keys`, that may be a private key.
    let is_secret = key.split('.').next() == Some("keys") || key == "workers.token";
    let mut cause = if is_secret { unquoted(&text) } else { redacted(&text) };
    for name in ["u8", "u16", "u32", "u64", "usize"] {
        cause = cause.replace(&format!("expected {name}"), &format!("expected a whole number from 0 ({name})"));
    }
    if let Some(remedy) = written.as_ref().and_then(|value| remedy::for_value(&key, value, &text)) {
        cause = format!("{cause}; {remedy}");
    }
    ConfigError::Wrong { key, origin, cause: cause.into() }
}

/// The value of a key, which may lead through lists: `p2p.bootstrap[0]`, `triggers[0].every`.
fn entry<'a>(tree: &'a Value, key: &str) -> Option<&'a Value> {
    let split_index = |level: &str| {
        let (list, index) = level.strip_suffix(']')?.split_once('[')?;
        Some((list.to_owned(), index.parse::<usize>().ok()?))
    };
    key.split('.').try_fold(tree, |value, level| match split_index(level) {
        Some((list, index)) => value.get(list)?.get(index),
        None => value.get(level),
    })
}

fn is_number(text: &str) -> bool {
    text.parse::<u64>().is_ok()
}
