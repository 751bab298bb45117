//! Finds durations and fees with which nothing can work. Mostly they are in another unit than the key's: seconds in place of
//! milliseconds, gwei in place of wei.
//!
//! What is usual follows from the defaults, so that new keys need no entry here.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{Doubt, Origin};

/// The ends of keys, with their unit, and its neighbours: a thousand of one are one of the next.
const UNITS: [(&str, &str, &str, &str); 3] =
    [("_us", "µs", "ns", "ms"), ("_ms", "ms", "µs", "s"), ("_seconds", "s", "ms", "")];
/// Nothing works with a duration that is so many times shorter or longer than usual.
const APART: u64 = 100;
/// Wei per gas. Chains with the lowest fees take more, and somebody who thinks in gwei writes less.
const LEAST_FEE: u64 = 100_000;

/// Finds such values among those that this node's owner has set. `value` is the configuration that was read from `tree`.
pub(super) fn doubts<T: DeserializeOwned + Serialize>(
    tree: &Value,
    value: &T,
    origins: &BTreeMap<String, Origin>,
) -> Vec<Doubt> {
    let own = |origin: &Origin| matches!(origin, Origin::File { .. } | Origin::Environment(_) | Origin::Flag);
    // The network decides on its own rules, and they are compared with its announcement.
    let is_rule = |key: &str| key.starts_with("network.") || key.ends_with(".pin_lag_seconds");
    let mut found = Vec::new();
    for (key, origin) in origins.iter().filter(|(key, origin)| own(origin) && !is_rule(key)) {
        let Some(given) = number(tree, key) else { continue };
        let cause = if key.ends_with("_wei") {
            fee(key, given, value, || usual::<T>(tree, key))
        } else {
            UNITS
                .iter()
                .find(|(end, ..)| key.ends_with(end))
                .and_then(|unit| duration(key, given, usual::<T>(tree, key)?, unit))
        };
        found.extend(cause.map(|cause| Doubt { key: key.clone(), origin: origin.clone(), cause }));
    }
    found
}

fn duration(
    key: &str,
    given: u64,
    usual: u64,
    (_, unit, smaller, larger): &(&str, &str, &str, &str),
) -> Option<String> {
    // Zero means that there is none, or is refused.
    let (word, meant, other) = if given != 0 && given < usual / APART {
        ("short", given.saturating_mul(1_000), larger)
    } else if given > usual.saturating_mul(APART) && !key.rsplit('.').next()?.starts_with("ban_") {
        ("long", given / 1_000, smaller)
    } else {
        return None;
    };
    let near = (usual / APART..=usual.saturating_mul(APART)).contains(&meant) && !other.is_empty();
    let hint = if near { format!(". For {given} {other}, write {meant}") } else { String::new() };
    Some(format!("{given} {unit} are too {word} for this to work; usual are {usual} {unit}{hint}"))
}

fn fee<T: Serialize>(key: &str, given: u64, value: &T, usual: impl FnOnce() -> Option<u64>) -> Option<String> {
    if let Some(table) = key.strip_suffix(".min_priority_fee_wei") {
        let most = number(&serde_json::to_value(value).ok()?, &format!("{table}.max_fee_wei"))?;
        return (given > most)
            .then(|| format!("it is more than `{table}.max_fee_wei` ({most}), so nothing is ever sent; lower it"));
    }
    if !key.ends_with(".max_fee_wei") || given >= LEAST_FEE {
        return None;
    }
    let usual = usual()?;
    let hint = if given == 0 { String::new() } else { format!(". For {given} gwei, write {given}000000000") };
    let gwei = usual / 1_000_000_000;
    Some(format!("no transaction pays as little as {given} wei per gas; usual are {usual} wei ({gwei} gwei){hint}"))
}

/// What the key has by default. `None`: it has no default.
fn usual<T: DeserializeOwned + Serialize>(tree: &Value, key: &str) -> Option<u64> {
    let mut without = tree.clone();
    let (table, name) = key.rsplit_once('.')?;
    let table = table.split('.').try_fold(&mut without, |value, level| value.get_mut(level))?;
    table.as_object_mut()?.remove(name)?;
    let read = serde_json::from_value::<T>(without).ok()?;
    number(&serde_json::to_value(read).ok()?, key)
}

fn number(tree: &Value, key: &str) -> Option<u64> {
    key.split('.').try_fold(tree, |value, level| value.get(level))?.as_u64()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::path::Path;

    use serde::Deserialize;

    use super::super::Layers;
    use super::*;
    use ditto_chain::ChainConfig;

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

    fn told(line: &str) -> Vec<String> {
        let mut layers = Layers::new();
        layers.text(Path::new("x.toml"), &format!("chains.1.rpc = ['http://a']\n{line}")).unwrap();
        layers.load_node::<Config>().unwrap().doubts.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_value_with_which_nothing_works_is_told_with_the_usual_one_and_its_unit() {
        for (line, parts) in [
            (
                "chains.1.timeout_ms = 3",
                [
                    "`chains.1.timeout_ms` (set in x.toml, line 2)",
                    "3 ms are too short",
                    "usual are 3000 ms. For 3 s, write 3000",
                ],
            ),
            (
                "chains.1.limits.batch_wait_us = 1000000",
                ["batch_wait_us", "too long", "usual are 1000 µs. For 1000000 ns, write 1000"],
            ),
            (
                "standby.seen_seconds = 100000",
                ["seen_seconds", "too long", "usual are 120 s. For 100000 ms, write 100"],
            ),
            ("standby.ban_ms = 600", ["ban_ms", "too short", "For 600 s, write 600000"]),
            (
                "standby.max_fee_wei = 500",
                ["500 wei per gas", "usual are 200000000000 wei (200 gwei)", "For 500 gwei, write 500000000000"],
            ),
            (
                "standby.min_priority_fee_wei = 300000000000",
                ["`standby.min_priority_fee_wei`", "`standby.max_fee_wei` (200000000000)", "lower it"],
            ),
        ] {
            let told = told(line);
            assert!(told.len() == 1 && parts.iter().all(|part| told[0].contains(part)), "{line}: {told:?}");
        }
    }

    #[test]
    fn what_may_be_meant_is_not_doubted() {
        for line in [
            "chains.1.timeout_ms = 30000",
            "chains.1.poll_ms = 10",
            "chains.1.limits.agree_ms = 0", // nobody is waited for
            "chains.1.pin_lag_seconds = 500",
            "standby.ban_ms = 864000000",
            "standby.max_fee_wei = 1000000", // a rollup
            "standby = { max_fee_wei = 900000000000, min_priority_fee_wei = 300000000000 }",
        ] {
            assert_eq!(told(line), [""; 0], "{line}");
        }
    }
}
