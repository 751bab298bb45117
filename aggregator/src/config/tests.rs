#![allow(clippy::unwrap_used)]
use std::os::unix::fs::PermissionsExt;

use ditto_daemon::stage::StageConfig;
use ditto_keys::keystore::{self, Cost, Password};

use super::*;

pub(crate) const EXAMPLE: &str = include_str!("../../aggregator.example.toml");

fn load(text: &str, set: &[(&str, &str)]) -> Result<AggregatorConfig, ConfigError> {
    let mut layers = Layers::new();
    layers.text(Path::new("test.toml"), text)?;
    let set: Vec<_> = set.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
    layers.overrides(&set)?.defaults("stages", &StagesConfig::default())?;
    let loaded = layers.load::<AggregatorConfig>()?;
    check(&loaded)?;
    Ok(loaded.value)
}

#[test]
fn the_example_is_valid_and_shows_the_defaults() {
    let config = load(EXAMPLE, &[]).unwrap();
    assert_eq!(config.submission, SubmissionConfig::default());
    assert_eq!(config.verification, VerificationConfig::default());
    assert_eq!(config.domain().unwrap().chain_id, 31337);
}

#[test]
fn a_log_filter_for_the_aggregator_shows_its_pipeline() {
    assert_eq!(with_pipeline("info,ditto_aggregator=debug"), "ditto_settlement=debug,info,ditto_aggregator=debug");
    assert_eq!(
        with_pipeline("ditto_aggregator::submit=trace"),
        "ditto_settlement::submit=trace,ditto_aggregator::submit=trace"
    );
    assert_eq!(with_pipeline("info,ditto_telemetry=debug"), "info,ditto_telemetry=debug");
}

#[test]
fn one_key_of_a_stage_is_enough() {
    let stages = load(EXAMPLE, &[("stages.verify.workers", "3")]).unwrap().stages;
    assert_eq!(stages.verify, StageConfig::waiting(8_192, 3));
    assert_eq!(stages, StagesConfig { verify: stages.verify, ..StagesConfig::default() });
}

#[test]
fn every_error_names_the_field() {
    let wrong = [
        (("network.target_chain", "5"), "network.target_chain"),
        (("network.slot_seconds", "0"), "network.slot_seconds"),
        (("network.aggregator", "0x0000000000000000000000000000000000000000"), "network.aggregator"),
        (("network.aggregator", "0x12"), "network.aggregator"),
        (("chains.31337.rpc", "[]"), "chains.31337.rpc"),
        (("chains.7.rpc", "[\"http://x\"]"), ""),
        (("p2p.max_peers", "0"), "p2p.max_peers"),
        (("submission.fee_bump_percent", "3"), "submission.fee_bump_percent"),
        (("submission.max_fee_wei", "0"), "submission.max_fee_wei"),
        (("submission.confirmations", "256"), "submission.confirmations"),
        (("submission.pol_ms", "9"), "submission.pol_ms"),
        (("stages.verify.overflow", "explode"), "stages.verify.overflow"),
    ];
    for ((key, value), named) in wrong {
        match load(EXAMPLE, &[(key, value)]) {
            Err(error) => assert!(error.to_string().contains(named), "{key}: {error}"),
            Ok(_) => assert!(named.is_empty(), "{key} = {value} was accepted"),
        }
    }
    let without: String =
        EXAMPLE.lines().take_while(|line| !line.starts_with("[chains.31337.contracts]")).collect::<Vec<_>>().join("\n");
    let error = load(&without, &[]).unwrap_err().to_string();
    assert!(error.contains("chains.31337.contracts"), "{error}");
}

#[test]
fn a_wrong_key_is_refused_with_both_addresses() {
    let mut config = load(EXAMPLE, &[]).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("key");
    std::fs::write(&path, format!("0x{}01", "00".repeat(31))).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
    config.keys.submitter = SecretSource::file(&path);
    let error = config.signer().unwrap_err().to_string();
    assert!(error.contains("`keys.submitter`") && error.contains("`network.aggregator`"), "{error}");
    config.network.aggregator = alloy::primitives::address!("7E5F4552091A69125d5DfCb7b8C2659029395Bdf");
    config.signer().unwrap();
    config.standby.rank = 1;
    let error = config.signer().unwrap_err().to_string();
    assert!(error.contains("standby.rank"), "{error}");
    // Any BLS key is also a number below secp256k1's order: only its keystore reveals its type.
    let secret = keystore::generate(KeyKind::Bls).unwrap();
    let sealed = keystore::seal(KeyKind::Bls, &secret, &Password::new("correct horse"), Cost::Light).unwrap();
    let password = dir.path().join("password");
    keystore::write_new(&password, b"correct horse").unwrap();
    keystore::replace(&path, sealed.as_bytes()).unwrap();
    config.keys.submitter.password_file = Some(password);
    let error = config.signer().unwrap_err().to_string();
    assert!(error.contains("`keys.submitter`") && error.contains("BLS"), "{error}");
    config.standby.rank = 0;
    config.keys.submitter = SecretSource::default();
    assert!(config.signer().unwrap_err().to_string().contains("keys.submitter"));
}
