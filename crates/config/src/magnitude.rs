//! Finds unworkable durations and fees. Most are in the wrong unit: seconds in place of milliseconds, gwei in place
//! of wei.
//!
//! Typical values are taken from the defaults, so new keys need no entry here.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::layers::value_at;
use super::{Lint, Origin};

/// A unit of time, and its neighbours, which differ by a factor of a thousand.
struct Unit {
    /// The ending of the keys in this unit.
    suffix: &'static str,
    name: &'static str,
    smaller: &'static str,
    /// Empty if there is none.
    larger: &'static str,
}

const UNITS: [Unit; 3] = [
    Unit { suffix: "_us", name: "µs", smaller: "ns", larger: "ms" },
    Unit { suffix: "_ms", name: "ms", smaller: "µs", larger: "s" },
    Unit { suffix: "_seconds", name: "s", smaller: "ms", larger: "" },
];
/// A duration that differs from the default by this factor is unworkable.
const MAX_FACTOR: u64 = 100;
/// Wei per gas. Even the cheapest chains charge more, and a value meant as gwei is lower.
const MIN_FEE: u64 = 100_000;

/// Finds unworkable values among those that this node's owner has set. `value` is the configuration that was read from
/// `tree`.
pub(super) fn lint<T: DeserializeOwned + Serialize>(
    tree: &Value,
    value: &T,
    origins: &BTreeMap<String, Origin>,
) -> Vec<Lint> {
    let is_set_locally =
        |origin: &Origin| matches!(origin, Origin::File { .. } | Origin::Environment(_) | Origin::Flag);
    // The network decides on its own rules, and they are compared with its announcement.
    let is_rule = |key: &str| key.starts_with("network.") || key.ends_with(".pin_lag_seconds");
    let mut found = Vec::new();
    for (key, origin) in origins.iter().filter(|(key, origin)| is_set_locally(origin) && !is_rule(key)) {
        let Some(given) = number(tree, key) else { continue };
        let cause = if key.ends_with("_wei") {
            lint_fee(key, given, value, || default_value::<T>(tree, key))
        } else {
            UNITS
                .iter()
                .find(|unit| key.ends_with(unit.suffix))
                .and_then(|unit| lint_duration(key, given, default_value::<T>(tree, key)?, unit))
        };
        if let Some(cause) = cause {
            found.push(Lint { key: key.clone(), origin: origin.clone(), cause });
        }
    }
    found
}

fn lint_duration(key: &str, given: u64, usual: u64, unit: &Unit) -> Option<String> {
    let Unit { name: unit, smaller, larger, .. } = unit;
    // Zero either disables the setting or is refused.
    let (word, meant, other) = if given != 0 && given < usual / MAX_FACTOR {
        ("short", given.saturating_mul(1_000), larger)
    } else if given > usual.saturating_mul(MAX_FACTOR) && !key.rsplit('.').next()?.starts_with("ban_") {
        ("long", given / 1_000, smaller)
    } else {
        return None;
    };
    let near = (usual / MAX_FACTOR..=usual.saturating_mul(MAX_FACTOR)).contains(&meant) && !other.is_empty();
    let hint = if near { format!(". For {given} {other}, write {meant}") } else { String::new() };
    Some(format!("{given} {unit} are too {word} for this to work; the default is {usual} {unit}{hint}"))
}

fn lint_fee<T: Serialize>(key: &str, given: u64, value: &T, usual: impl FnOnce() -> Option<u64>) -> Option<String> {
    if let Some(table) = key.strip_suffix(".min_priority_fee_wei") {
        let most = number(&serde_json::to_value(value).ok()?, &format!("{table}.max_fee_wei"))?;
        return (given > most)
            .then(|| format!("it is more than `{table}.max_fee_wei` ({most}), so nothing is ever sent; lower it"));
    }
    if !key.ends_with(".max_fee_wei") || given >= MIN_FEE {
        return None;
    }
    let usual = usual()?;
    let hint = if given == 0 { String::new() } else { format!(". For {given} gwei, write {given}000000000") };
    let gwei = usual / 1_000_000_000;
    Some(format!(
        "no transaction pays as little as {given} wei per gas; the default is {usual} wei ({gwei} gwei){hint}"
    ))
}

/// The key's default value, if it has one.
fn default_value<T: DeserializeOwned + Serialize>(tree: &Value, key: &str) -> Option<u64> {
    let mut without = tree.clone();
    let (table, name) = key.rsplit_once('.')?;
    let table = table.split('.').try_fold(&mut without, |value, level| value.get_mut(level))?;
    table.as_object_mut()?.remove(name)?;
    let read = serde_json::from_value::<T>(without).ok()?;
    number(&serde_json::to_value(read).ok()?, key)
}

fn number(tree: &Value, key: &str) -> Option<u64> {
    value_at(tree, key)?.as_u64()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::path::Path;

    use ditto_chain::ChainConfig;
    use serde::Deserialize;

    use super::super::Layers;
    use super::*;

    #[derive(Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    struct Fees {
        max_fee_wei: u64,
        min_priority_fee_wei: u64,
        ban_ms: u64,
        seen_seconds: u64,
    }

    impl Default for Fees {
        fn default() -> Self {
            Self { max_fee_wei: 200_000_000_000, min_priority_fee_wei: 1, ban_ms: 600_000, seen_seconds: 120 }
        }
    }

    #[derive(Serialize, Deserialize)]
    struct Config {
        chains: BTreeMap<u64, ChainConfig>,
        #[serde(default)]
        standby: Fees,
    }

    fn warnings(line: &str) -> Vec<String> {
        let mut layers = Layers::new();
        layers.text(Path::new("x.toml"), &format!("chains.1.rpc = ['http://a']\n{line}")).unwrap();
        layers.load_node::<Config>().unwrap().doubts.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn an_unworkable_value_is_reported_with_the_default_and_its_unit() {
        for (line, parts) in [
            (
                "chains.1.timeout_ms = 3",
                [
                    "`chains.1.timeout_ms` (set in x.toml, line 2)",
                    "3 ms are too short",
                    "the default is 3000 ms. For 3 s, write 3000",
                ],
            ),
            (
                "chains.1.limits.batch_wait_us = 1000000",
                ["batch_wait_us", "too long", "the default is 1000 µs. For 1000000 ns, write 1000"],
            ),
            (
                "standby.seen_seconds = 100000",
                ["seen_seconds", "too long", "the default is 120 s. For 100000 ms, write 100"],
            ),
            ("standby.ban_ms = 600", ["ban_ms", "too short", "For 600 s, write 600000"]),
            (
                "standby.max_fee_wei = 500",
                ["500 wei per gas", "the default is 200000000000 wei (200 gwei)", "For 500 gwei, write 500000000000"],
            ),
            (
                "standby.min_priority_fee_wei = 300000000000",
                ["`standby.min_priority_fee_wei`", "`standby.max_fee_wei` (200000000000)", "lower it"],
            ),
        ] {
            let warnings = warnings(line);
            assert!(warnings.len() == 1 && parts.iter().all(|part| warnings[0].contains(part)), "{line}: {warnings:?}");
        }
    }

    #[test]
    fn plausible_values_cause_no_warning() {
        for line in [
            "chains.1.timeout_ms = 30000",
            "chains.1.poll_ms = 10",
            "chains.1.limits.agree_ms = 0", // disables the wait
            "chains.1.pin_lag_seconds = 500",
            "standby.ban_ms = 864000000",
            "standby.max_fee_wei = 1000000", // a rollup
            "standby = { max_fee_wei = 900000000000, min_priority_fee_wei = 300000000000 }",
        ] {
            assert_eq!(warnings(line), [""; 0], "{line}");
        }
    }
}
