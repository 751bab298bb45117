//! `workflow test` on anvil, with calls that a real network may treat differently.

use std::fs;
use std::process::Command;

use alloy::primitives::{Address, Bytes, keccak256};
use ditto_harness::proxy::Anvil;
use ditto_protocol::BASE_ID;
use serde_json::{Value, json};

use super::BINARY;

const TARGET: Address = Address::repeat_byte(0x77);
/// Sets its first word of storage only if more than 200,000 gas are left.
const UPKEEP: &str = "0x62030d405a11600a57005b60015f5500";

/// Executes one call of [`UPKEEP`] with this data on a chain with Base's id, and returns the report's diagnostics.
async fn diagnostics(data: Bytes) -> Vec<Value> {
    let anvil = Anvil::start_on(BASE_ID, 1_800_000_000, "prague").await;
    anvil.ask("anvil_setCode", json!([TARGET, UPKEEP])).await;
    // The command finds the EntryPoint's code in a `node_modules` above the workflow.
    let directory = tempfile::tempdir().unwrap();
    let modules = concat!(env!("CARGO_MANIFEST_DIR"), "/node_modules");
    std::os::unix::fs::symlink(modules, directory.path().join("node_modules")).unwrap();
    let manifest = format!(
        "name = 'upkeep'\ntarget_chain = {BASE_ID}\n[[triggers]]\nevery = 1\n\
         [[steps]]\ntarget = '{TARGET}'\nabi = 'performUpkeep(bytes)'\nargs = ['{data}']\n\
         [policy]\nmax_fee_per_gas = '100 gwei'\nenforce_on_chain = false\n\
         [[policy.allow]]\ntarget = '{TARGET}'\ncall = 'performUpkeep(bytes)'\n"
    );
    fs::write(directory.path().join("workflow.toml"), manifest).unwrap();
    let arguments = ["workflow", "test", "--json", "--rpc", &anvil.url];
    let output = Command::new(BINARY).args(arguments).current_dir(&directory).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let stored = anvil.ask("eth_getStorageAt", json!([TARGET, "0x0", "latest"])).await;
    assert!(stored.as_str().unwrap().ends_with('1'), "the call has done nothing");
    let mut report: Value = serde_json::from_slice(&output.stdout).unwrap();
    serde_json::from_value(report["diagnostics"].take()).unwrap()
}

fn severity<'a>(diagnostics: &'a [Value], code: &str) -> Option<&'a str> {
    diagnostics.iter().find(|found| found["code"] == code)?["severity"].as_str()
}

#[tokio::test]
async fn a_call_that_depends_on_the_gas_left_works() {
    let found = diagnostics(Bytes::new()).await;
    assert_eq!(severity(&found, "too_large"), None);
}

#[tokio::test]
async fn a_call_above_the_chain_s_compressed_limit_gets_a_warning() {
    let random = (0..750_u32).flat_map(|word| keccak256(word.to_be_bytes()).0).collect();
    assert_eq!(severity(&diagnostics(random).await, "too_large"), Some("warning"));
}
