//! Operators register and change their signer by `ditto-operator register` and `set-signer`.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::bindings::obls::OBLS;
use ditto_devnet::{anvil, keys};
use ditto_protocol::bls::SecretKey;
use serde_json::{Value, json};

use super::chain::ask;
use super::harness::{SharedDevnet, bin_dir};
use super::said;

/// Runs `ditto-operator` with this configuration and `key` in OPERATOR_PRIVATE_KEY.
pub fn operator(shared: &SharedDevnet, config: &Path, key: Option<&str>, arguments: &[&str]) -> Output {
    let mut command = Command::new(bin_dir().join("ditto-operator"));
    command.args(arguments).arg("--config").arg(config).env_clear().stdin(Stdio::null());
    if let Some(key) = key {
        command.env("OPERATOR_PRIVATE_KEY", key);
    }
    shared.devnet.run(&mut command)
}

#[track_caller]
pub fn refused(output: &Output, named: &str) {
    assert!(!output.status.success() && said(output).contains(named), "not {named:?}: {}", said(output));
}

#[track_caller]
pub fn answered(output: &Output) -> Value {
    assert!(output.status.success(), "{}", said(output));
    super::printed(output)
}

/// The doctor's findings about the registration.
fn diagnosis(shared: &SharedDevnet, config: &Path) -> String {
    shared.eventually("a settled operator set", || {
        let report: Value =
            serde_json::from_slice(&operator(shared, config, None, &["doctor", "--json"]).stdout).unwrap();
        let found = report["findings"].as_array().unwrap().iter().find(|found| found["what"] == "registration")?;
        Some(format!("{}: {}", found["status"], found["detail"]))
    })
}

/// A configuration with these keys.
pub fn configuration(shared: &SharedDevnet, name: &str, consensus: &Path, signer: &Path) -> PathBuf {
    let network = &shared.devnet.network;
    let mut table = toml::Table::new();
    table.insert("network".into(), toml::Value::try_from(&network.config).unwrap());
    let chain = toml::Value::try_from(network.chain_config().unwrap()).unwrap();
    table.insert("chains".into(), toml::Table::from_iter([(anvil::CHAIN_ID.to_string(), chain)]).into());
    let file = |path: &Path| toml::Table::from_iter([("file".to_owned(), path.display().to_string().into())]).into();
    let keys = [("consensus".to_owned(), file(consensus)), ("signer".to_owned(), file(signer))];
    table.insert("keys".into(), toml::Table::from_iter(keys).into());
    let path = shared.dir.path().join(name);
    std::fs::write(&path, toml::to_string(&table).unwrap()).unwrap();
    path
}

pub fn a_controller_registers_once_and_changes_its_signer_on_request(shared: &SharedDevnet) {
    let network = &shared.devnet.network;
    let obls = OBLS::new(network.contracts.obls, shared.devnet.provider());
    let operator = |config: &Path, key: Option<&str>, arguments: &[&str]| operator(shared, config, key, arguments);

    let (consensus, signer, controller) = ([0x11; 32], [0x22; 32], [0x33; 32]);
    let path = |name: &str| shared.dir.path().join(name);
    for (name, key) in [("consensus", consensus), ("signer", signer), ("controller", controller)] {
        keys::write(&path(name), &key).unwrap();
    }
    let config = configuration(shared, "operator.toml", &path("consensus"), &path("signer"));
    let address = |key: [u8; 32]| PrivateKeySigner::from_bytes(&key.into()).unwrap().address();
    let (own, hex) = (address(controller), "33".repeat(32));
    let member = || shared.devnet.wait(async { obls.operatorOf(own).call().await.unwrap().member });

    let report = diagnosis(shared, &config);
    assert!(report.contains("fail") && report.contains("is not in operator set"), "{report}");
    // The command does not know whose registration is meant.
    refused(&operator(&config, None, &["register"]), "OPERATOR_PRIVATE_KEY");
    refused(&operator(&config, Some(&hex), &["set-signer"]), "is not registered");
    // The owner of a Safe sees the call, and needs no key here.
    let call = answered(&operator(&config, None, &["register", "--controller", &own.to_string(), "--json"]));
    assert_eq!(call["to"], network.contracts.obls.to_string().to_lowercase());
    assert!(call["data"].as_str().unwrap().starts_with("0x") && call["transaction"] == Value::Null);

    // Without --send nothing is sent. A warning names the source of the key without showing the key.
    let dry = operator(&config, Some(&hex), &["register"]);
    let report = said(&dry);
    assert!(dry.status.success() && report.contains("nothing was sent") && report.contains("safer"), "{report}");
    for part in ["OBLS.register", &own.to_string(), "ether at most", "gwei"] {
        assert!(report.contains(part), "no {part:?} in {report}");
    }
    assert!(!report.contains(&hex));
    refused(&operator(&config, Some(&hex), &["register", "--send", "--yes"]), "too little");
    ask(&shared.rpc, "anvil_setBalance", &json!([own, U256::from(10_u64.pow(18))]));
    refused(&operator(&config, Some(&hex), &["register", "--send"]), "--yes");
    assert!(member().key.is_empty(), "no transaction was sent so far");

    let sent = answered(&operator(&config, Some(&hex), &["register", "--send", "--yes", "--json"]));
    assert!(sent["transaction"].is_string() && sent["gas_used"].as_u64() <= sent["gas"].as_u64(), "{sent:#}");
    let registered = member();
    let public = SecretKey::from_bytes(&consensus).unwrap().public();
    assert_eq!(registered.key.as_ref(), public.to_eip2537().as_slice());
    assert_eq!(registered.signer, address(signer));
    // The remaining step is not the operator's.
    let report = diagnosis(shared, &config);
    assert!(report.contains("warn") && report.contains("without voting power yet"), "{report}");
    refused(&operator(&config, Some(&hex), &["register", "--send", "--yes"]), "is registered already");

    // The same key from a file. The configured signer is already registered; another one is not.
    let file = path("controller").display().to_string();
    let same = operator(&config, None, &["set-signer", "--keystore", &file, "--send", "--yes"]);
    assert!(same.status.success() && said(&same).contains("already"), "{}", said(&same));
    let taken = network.operators[0].signer_address().to_string();
    let taken = ["set-signer", "--keystore", &file, "--address", &taken, "--send", "--yes"];
    refused(&operator(&config, None, &taken), "another operator's");
    let other = Address::repeat_byte(0x77).to_string();
    let change = ["set-signer", "--keystore", &file, "--address", &other];
    let dry = operator(&config, None, &change);
    assert!(dry.status.success() && member().signer == address(signer), "{}", said(&dry));
    let changed = operator(&config, None, &[&change[..], &["--send", "--yes"]].concat());
    assert!(changed.status.success(), "{}", said(&changed));
    assert_eq!(member().signer, Address::repeat_byte(0x77));
}
