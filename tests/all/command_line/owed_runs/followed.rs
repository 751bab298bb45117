//! A follower rehearses a curator's versions with `check` and `test`.

use std::fs;
use std::process::Command;

use alloy::primitives::{Address, B256, Bytes, FixedBytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::curators::{self, Curators};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_workflow::policy::{Policy, Rule};
use serde_json::{Value, json};

use super::{ANVIL_ID, BINARY, PAYEE, Project, TOKEN, mintCall};

/// The registry of the follower's network, which is not the one that `test` deploys.
const REGISTRY: Address = Address::repeat_byte(0x74);
const MINT: &str = "mint(address,uint256)";
const PAUSE: &str = "pause()";

/// A follower that allows both functions. Both versions mint, but only the policy of the first allows that.
async fn follower() -> Project {
    let project = Project::start(ANVIL_ID).await;
    for (address, artifact) in [
        (REGISTRY, include_str!("../../../../abi/WorkflowRegistry.json")),
        (curators::ADDRESS, include_str!("../../../../abi/Curators.json")),
    ] {
        let artifact: Value = serde_json::from_str(artifact).unwrap();
        project.anvil.ask("anvil_setCode", json!([address, artifact["deployedBytecode"]])).await;
    }
    let curator = project.anvil.ask("eth_accounts", json!([])).await[0].take();
    for allowed in [MINT, PAUSE] {
        announce(&project, &curator, allowed).await;
    }
    let url = &project.anvil.url;
    let unused = Address::repeat_byte(0x75);
    let manifest = format!(
        "name = 'follower'\ntarget_chain = {ANVIL_ID}\n[[triggers]]\nevery = 1\n\
         [follow]\ncurator = {curator}\nname = 'minter'\nnotice = 604800\n\
         [policy]\nmax_fee_per_gas = '100 gwei'\nmax_call_gas = 500000\n\
         [[policy.allow]]\ntarget = '{TOKEN}'\ncall = '{MINT}'\n\
         [[policy.allow]]\ntarget = '{TOKEN}'\ncall = '{PAUSE}'\n\
         [chains.{ANVIL_ID}]\nrpc = ['{url}']\n\
         [chains.{ANVIL_ID}.contracts]\nregistry = '{REGISTRY}'\nattestation_center = '{unused}'\n\
         obls = '{unused}'\nhook = '{unused}'\nvalidator_module = '{unused}'\n"
    );
    fs::write(project.directory.path().join("workflow.toml"), manifest).unwrap();
    project
}

/// Announces a version that mints, and whose policy allows one function of the token.
async fn announce(project: &Project, curator: &Value, allowed: &str) {
    let data = Bytes::from(mintCall { to: PAYEE, amount: U256::ONE }.abi_encode());
    let code =
        Bytes::from(format!("export default {{ run: () => [{{ to: '{TOKEN}', data: '{data}' }}] }};\n").into_bytes());
    let rule = Rule { target: TOKEN, selector: FixedBytes::from_slice(&keccak256(allowed)[..4]), maxValue: U256::ZERO };
    let policy = Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 500_000, maxFeePerGas: u128::MAX };
    let policy = Bytes::from(policy.abi_encode());
    let announcement = Curators::announceCall {
        registry: REGISTRY,
        name: B256::right_padding_from(b"minter"),
        codeHash: keccak256(&code),
        policyHash: keccak256(&policy),
    };
    for (to, data) in [
        (REGISTRY, WorkflowRegistry::publishCodeCall { code }.abi_encode()),
        (REGISTRY, WorkflowRegistry::publishPolicyCall { policy }.abi_encode()),
        (curators::ADDRESS, announcement.abi_encode()),
    ] {
        let transaction = json!({ "from": curator, "to": to, "data": Bytes::from(data), "gas": "0x200000" });
        let receipt = project.anvil.ask("eth_sendTransactionSync", json!([transaction])).await;
        assert_eq!(receipt["status"], "0x1", "{receipt:#}");
    }
}

/// The report of a command, whether or not it succeeds.
fn report(project: &Project, arguments: &[&str]) -> Value {
    let mut command = Command::new(BINARY);
    command.arg("workflow").args(arguments).arg("--json").current_dir(&project.directory);
    let output = command.output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

#[tokio::test]
async fn check_compares_the_selected_version_with_the_follower_s_policy() {
    let project = follower().await;
    for (arguments, version, refused) in [
        (&["check"][..], "version 2 of", "mint"),
        (&["check", "--set", "follow.version=1"][..], "version 1 of", "pause"),
    ] {
        let checked = report(&project, arguments);
        assert_eq!(checked["ok"], true, "{checked:#}");
        let checks = checked["checks"].as_array().unwrap();
        let detail = |key: &str, value: &str| {
            let found = checks.iter().find(|finding| finding[key] == value);
            found.unwrap_or_else(|| panic!("no {value} in {checked:#}"))["detail"].to_string()
        };
        assert!(detail("what", "follows").contains(version), "{checked:#}");
        assert!(detail("code", "policy").contains(refused), "{checked:#}");
    }
}

#[tokio::test]
async fn test_applies_the_policy_of_the_newest_version() {
    let project = follower().await;
    let tested = report(&project, &["test", "--rpc", &project.anvil.url]);
    assert_eq!(tested["outcome"], "refused", "{tested:#}");
    let is_refusal = |found: &Value| found["code"] == "policy" && found["severity"] == "error";
    assert!(tested["diagnostics"].as_array().unwrap().iter().any(is_refusal), "{tested:#}");
}

#[tokio::test]
async fn test_executes_the_selected_version() {
    let project = follower().await;
    let tested = report(&project, &["test", "--rpc", &project.anvil.url, "--set", "follow.version=1"]);
    assert_eq!(tested["outcome"], "executed", "{tested:#}");
}
