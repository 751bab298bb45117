//! The author's commands inside a Solidity developer's project, and on such a developer's chain.

use std::fs;
use std::process::Command;

use alloy::primitives::Address;
use ditto_chain::bindings::curators::DEPLOYER;
use ditto_harness::proxy::Anvil;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::BINARY;

const REPOSITORY: &str = env!("CARGO_MANIFEST_DIR");
const PAYEE: Address = Address::repeat_byte(0x77);
const SCRIPT: &str = "import { abi } from '../out/X.json';\nexport const count: number = abi.length;\n\
                      export default { run: (ctx: any) => [{ to: ctx.args.payee, value: BigInt(count) }] };\n";

/// A project with the repository's npm packages, an artifact, and a workflow in the directory `job`.
fn project() -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    std::os::unix::fs::symlink(format!("{REPOSITORY}/node_modules"), root.join("node_modules")).unwrap();
    fs::create_dir(root.join("job")).unwrap();
    fs::create_dir(root.join("out")).unwrap();
    fs::write(root.join("out/X.json"), r#"{ "abi": [{ "type": "receive" }], "bytecode": "0x6080" }"#).unwrap();
    fs::write(root.join("job/workflow.ts"), SCRIPT).unwrap();
    let manifest = format!(
        "name = 'job'\ntarget_chain = 31337\ntriggers = [{{ every = '12s' }}]\nargs.payee = '{PAYEE}'\n\
         [policy]\nmax_fee_per_gas = '100 gwei'\nmax_value = 1\nallow = [{{ target = '$args.payee', max_value = 1 }}]\n"
    );
    fs::write(root.join("job/workflow.toml"), manifest).unwrap();
    directory
}

/// The JSON of a command that must succeed.
fn workflow(project: &TempDir, arguments: &[&str]) -> Value {
    let output =
        Command::new(BINARY).arg("workflow").args(arguments).arg("--json").current_dir(project).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn a_parent_directory_s_types_are_checked_with_warnings() {
    let project = project();
    let types = |include: &str| {
        let config =
            json!({ "extends": format!("{REPOSITORY}/workflows/sdk/tsconfig.base.json"), "include": [include] });
        fs::write(project.path().join("tsconfig.json"), config.to_string()).unwrap();
        let report = workflow(&project, &["check", "job"]);
        report["checks"].as_array().unwrap().iter().find(|finding| finding["what"] == "types").unwrap().clone()
    };
    assert_eq!(types("job")["status"], "ok");
    fs::write(project.path().join("job/workflow.ts"), SCRIPT.replace("count: number", "count: string")).unwrap();
    let wrong = types("job");
    assert_eq!(wrong["status"], "warning");
    assert!(wrong["detail"].as_str().unwrap().contains("workflow.ts(2,14): error TS2322"), "{wrong}");
    fs::write(project.path().join("other.ts"), "export {};").unwrap();
    assert_eq!(types("other.ts")["status"], "skipped", "no errors would be found in a script that is left out");
}

#[tokio::test]
async fn a_test_works_on_a_chain_without_the_create2_deployer() {
    let anvil = Anvil::start_on(31_337, 1_800_000_000, "prague").await;
    anvil.ask("anvil_setCode", json!([DEPLOYER, "0x"])).await;
    anvil.ask("anvil_setBalance", json!([Address::repeat_byte(0x11), "0x10"])).await;
    let project = project();
    let test = ["test", "job", "--rpc", &anvil.url];
    assert_eq!(workflow(&project, &test)["outcome"], "executed");
    // An edit's guard needs the deployer too.
    fs::write(project.path().join("job/workflow.ts"), format!("{SCRIPT}// Edited.")).unwrap();
    assert_eq!(workflow(&project, &test)["workflow"], 2);
    assert_eq!(anvil.ask("eth_getBalance", json!([PAYEE, "latest"])).await, "0x2");
}
