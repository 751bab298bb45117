//! Checks the guides' configurations: they must list every key, with its default.
#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use clap::Parser;
use ditto_aggregator::config::AggregatorConfig;
use ditto_core::config::Origin;
use ditto_core::config::presets::Preset;
use ditto_core::config::show::Shown;
use ditto_core::onchain_config::ContractFlags;
use ditto_core::telemetry::LogFormat;
use serde_json::Value;

use super::OperatorConfig;

#[derive(Parser)]
struct NoFlags {
    #[command(flatten)]
    contract: ContractFlags,
}

/// Keys without a default.
const REQUIRED: &str = r#"
[network]
name = "devnet"
target_chain = 31337
genesis_seconds = 1700000000
slot_seconds = 2
aggregator = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
[chains.31337]
rpc = ["http://127.0.0.1:8545"]
[chains.31337.contracts]
attestation_center = "0x0000000000000000000000000000000000000a01"
obls = "0x0000000000000000000000000000000000000a02"
hook = "0x0000000000000000000000000000000000000a03"
validator_module = "0x0000000000000000000000000000000000000a04"
registry = "0x0000000000000000000000000000000000000a05"
"#;

/// The configuration in a guide.
fn documented(guide: &str) -> &str {
    let from = guide.find("<!-- test file=/etc/ditto/").unwrap();
    guide[from..].split("```toml\n").nth(1).unwrap().split("```").next().unwrap()
}

/// Keys in comments, `# key = …`, which have no default.
fn commented(text: &str) -> BTreeSet<String> {
    let (mut table, mut keys) = ("", BTreeSet::new());
    for line in text.lines() {
        if let Some(header) = line.strip_prefix('[') {
            table = header.split(']').next().unwrap();
        } else if let Some((key, _)) = line.strip_prefix("# ").and_then(|line| line.split_once(" = ")) {
            keys.insert(format!("{table}.{key}"));
        }
    }
    keys
}

/// Errors in `text`: missing keys, and values that are not the default and do not state it.
fn problems(text: &str, ours: &dyn Fn(&str) -> bool, load: &dyn Fn(&Path) -> Vec<Shown>) -> Vec<String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), REQUIRED).unwrap();
    let defaults: BTreeMap<String, Value> = load(file.path()).into_iter().map(|one| (one.key, one.value)).collect();
    std::fs::write(file.path(), text).unwrap();
    let (lines, commented) = (text.lines().collect::<Vec<_>>(), commented(text));
    let mut found = Vec::new();
    for Shown { key, value, origin } in load(file.path()).into_iter().filter(|one| ours(&one.key)) {
        match origin {
            Origin::File { line: Some(line), .. } => {
                let default = defaults.get(&key);
                // A table with numeric keys, such as a workflow's limits, has no default.
                if default.is_some_and(|default| *default != value) && !lines[line - 1].contains("default") {
                    found.push(format!("{key} is {value}, and its default is {}", defaults[&key]));
                }
            }
            _ if commented.contains(&key) => {}
            // Such a table need not be complete either.
            _ if value.is_null() && !defaults.contains_key(&key) => {}
            _ => found.push(format!("{key} is missing; its default is {value}")),
        }
    }
    found
}

#[test]
fn the_page_on_configuration_has_every_key_with_its_default() {
    let text = documented(include_str!("../../docs/configuration.md"));
    let load = |file: &Path| OperatorConfig::load(Some(file), &[], None).unwrap().shown().unwrap();
    assert_eq!(problems(text, &|_| true, &load), [""; 0]);
    // The check finds missing and wrong values.
    let without = text.replace("poll_ms = 250  ", "poll_ms = 251  ").replace("max_peers = 128", "");
    assert_eq!(problems(&without, &|_| true, &load).len(), 2);
}

#[test]
fn packaged_examples_need_only_their_network_s_address() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let state_dir = tempfile::tempdir().unwrap();
    let overrides = [("state_dir".to_owned(), state_dir.path().display().to_string())];
    let mut contract = NoFlags::parse_from(["test"]).contract;
    contract.only_for_offline_check();
    let edit = |example: &str| example.replace("0000a01", "0001a01").replace("# [p2p]\n# ", "[p2p]\n");

    let example = include_str!("../../systemd/operator.toml");
    std::fs::write(file.path(), example).unwrap();
    let error = OperatorConfig::load_named(file.path(), &overrides, &contract).unwrap_err().to_string();
    assert!(error.contains("the example's address"), "{error}");
    std::fs::write(file.path(), edit(example)).unwrap();
    let operator = OperatorConfig::load_named(file.path(), &overrides, &contract).unwrap();
    assert_eq!(operator.doubts, []);
    assert!(operator.value.challenges.automatic && !operator.value.p2p.external.is_empty());
    assert_eq!(operator.value.telemetry.log.format, LogFormat::Human);

    std::fs::write(file.path(), edit(include_str!("../../systemd/aggregator.toml"))).unwrap();
    let aggregator = AggregatorConfig::load_named(Some(file.path()), &overrides, &contract).unwrap();
    assert_eq!(aggregator.doubts, []);
    assert!(aggregator.value.challenges.automatic && !aggregator.value.p2p.external.is_empty());
    assert_eq!(aggregator.value.telemetry.log.format, LogFormat::Human);
    assert_ne!(aggregator.value.telemetry.listen, operator.value.telemetry.listen);
}

#[test]
fn the_page_lists_exactly_the_existing_presets() {
    let page = include_str!("../../docs/configuration.md");
    let presets = ditto_protocol::internal::CHAINS.iter().filter_map(|chain| Preset::named(chain.name));
    for Preset { name, chain, slot_seconds, pin_lag_seconds, poll_ms, set_settles_blocks, confirmations, .. } in
        presets.clone()
    {
        let row = page.lines().find(|line| line.starts_with(&format!("| `{name}` | {chain} | "))).unwrap_or_default();
        let values =
            format!(" | {slot_seconds} | {pin_lag_seconds} | {poll_ms} | {set_settles_blocks} | {confirmations} |");
        assert!(row.ends_with(&values), "{name}: {row:?} does not end with {values:?}");
    }
    let rows = page.lines().filter(|line| line.starts_with("| `") && line.matches('|').count() == 8);
    assert_eq!(rows.count(), presets.count(), "the page lists a preset that no longer exists");
}

#[test]
fn the_aggregator_s_guide_has_every_key_of_its_own_with_its_default() {
    let text = documented(include_str!("../../docs/aggregators-guide.md"));
    let load = |file: &Path| AggregatorConfig::loaded(Some(file), &[]).unwrap().shown().unwrap();
    // The other keys are the operator's, and are in its guide.
    let ours = |key: &str| !["network.", "chains.", "p2p.", "telemetry."].iter().any(|table| key.starts_with(table));
    assert_eq!(problems(&format!("{text}{REQUIRED}"), &ours, &load), [""; 0]);
}
