//! Checks the packages' example files, and the manual's table of presets.
#![allow(clippy::unwrap_used)]

use ditto_aggregator::config::AggregatorConfig;
use ditto_announcement::ContractFlags;
use ditto_config::presets::Preset;
use ditto_telemetry::LogFormat;

use super::OperatorConfig;

#[test]
fn packaged_examples_need_only_their_network_s_address() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let state_dir = tempfile::tempdir().unwrap();
    let overrides = [("state_dir".to_owned(), state_dir.path().display().to_string())];
    let mut contract = ContractFlags::default();
    contract.only_for_offline_check();
    let edit = |example: &str| example.replace("0000a01", "0001a01").replace("# [p2p]\n# ", "[p2p]\n");

    let example = include_str!("../../systemd/operator.toml");
    std::fs::write(file.path(), example).unwrap();
    let error = OperatorConfig::load(Some(file.path()), &overrides, &contract).unwrap_err().to_string();
    assert!(error.contains("the example's address"), "{error}");
    std::fs::write(file.path(), edit(example)).unwrap();
    let operator = OperatorConfig::load(Some(file.path()), &overrides, &contract).unwrap();
    assert_eq!(operator.doubts, []);
    assert!(operator.value.challenges.automatic && !operator.value.p2p.external.is_empty());
    assert_eq!(operator.value.telemetry.log.format, LogFormat::Human);

    std::fs::write(file.path(), edit(include_str!("../../systemd/aggregator.toml"))).unwrap();
    let aggregator = AggregatorConfig::load(Some(file.path()), &overrides, &contract).unwrap();
    assert_eq!(aggregator.doubts, []);
    assert!(aggregator.value.challenges.automatic && !aggregator.value.p2p.external.is_empty());
    assert_eq!(aggregator.value.telemetry.log.format, LogFormat::Human);
    assert_ne!(aggregator.value.telemetry.listen, operator.value.telemetry.listen);
}

#[test]
fn the_page_lists_exactly_the_existing_presets() {
    let page = include_str!("../../docs/reference/configuration.md");
    let presets = ditto_protocol::CHAINS.iter().filter_map(|chain| Preset::named(chain.name));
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
