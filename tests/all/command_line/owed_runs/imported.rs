//! Imported checks: their fee cap, their rewards, and logs that need a report.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use alloy::primitives::{Address, B256, U256, hex, keccak256};
use ditto_chain::DRY_RUN_ORIGIN;
use serde_json::{Value, json};

use super::{ANVIL_ID, BINARY, INBOX, Project, TOKEN};

const CONTRACT: Address = Address::repeat_byte(0x76);
const ACCOUNT: Address = Address::repeat_byte(0x11);
const RESOLVER: [&str; 4] = ["--target", "0x7676767676767676767676767676767676767676", "--function", "harvest()"];

impl Project {
    fn workflow(&self, arguments: &[&str]) -> Output {
        Command::new(BINARY).arg("workflow").args(arguments).current_dir(&self.directory).output().unwrap()
    }

    /// The JSON report of a command that needs the chain.
    fn report(&self, arguments: &[&str]) -> Value {
        let output = self.workflow(&[arguments, &["--json", "--rpc", &self.anvil.url]].concat());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    }

    /// Imports [`CONTRACT`] with this code, and returns the new directory's name.
    async fn import(&self, importer: &str, code: &str, flags: &[&str]) -> String {
        self.anvil.ask("anvil_setCode", json!([CONTRACT, code])).await;
        let (contract, account) = (CONTRACT.to_string(), ACCOUNT.to_string());
        let report = self.report(&[&["import", importer, &contract, "--account", &account], flags].concat());
        report["directory"].as_str().unwrap().to_owned()
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }
}

fn selector(signature: &str) -> String {
    hex::encode(&keccak256(signature)[..4])
}

fn has_code(report: &Value, code: &str) -> bool {
    report["diagnostics"].as_array().unwrap().iter().any(|found| found["code"] == code)
}

#[tokio::test]
async fn an_imported_check_needs_a_fee_cap() {
    let project = Project::start(ANVIL_ID).await;
    for (importer, flags) in [("resolver", &RESOLVER[..]), ("upkeep", &[])] {
        let directory = project.import(importer, "0x00", flags).await;
        let checked = project.workflow(&["check", &directory]);
        assert!(!checked.status.success(), "{checked:?}");
        assert!(String::from_utf8_lossy(&checked.stdout).contains("`policy.max_fee_per_gas`"), "{checked:?}");
        fs::remove_dir_all(project.path(&directory)).unwrap();

        project.import(importer, "0x00", &[flags, &["--max-fee-per-gas", "7 gwei"]].concat()).await;
        let checked = project.workflow(&["check", &directory]);
        assert!(checked.status.success(), "{checked:?}");
        assert!(String::from_utf8_lossy(&checked.stdout).contains("7 gwei"), "{checked:?}");
    }
}

#[tokio::test]
async fn a_reward_for_the_origin_is_not_the_account_s() {
    let [checker, harvest] = ["checker()", "harvest()"].map(selector);
    // `checker()` returns `(true, harvest())`. Any other call sends 5 wei to the origin, and stores that address.
    let code = format!(
        "0x5f3560e01c63{checker}1415602c5760015f526040602052600460405263{harvest}60e01b60605260805ff3\
         5b5f5f5f5f6005325af150325f5500"
    );
    let project = Project::start(ANVIL_ID).await;
    project.anvil.ask("anvil_setBalance", json!([CONTRACT, U256::from(100)])).await;
    let directory = project.import("resolver", &code, &RESOLVER).await;

    let before_creation = project.report(&["run", &directory]);
    let tested = project.report(&["test", &directory]);
    assert_eq!(tested["outcome"], "executed", "{tested:#}");
    let origin = project.anvil.ask("eth_getStorageAt", json!([CONTRACT, "0x0", "latest"])).await;
    assert_eq!(serde_json::from_value::<B256>(origin).unwrap(), DRY_RUN_ORIGIN.into_word());
    assert_eq!(before_creation["changes"], json!([]));
    assert!(has_code(&before_creation, "pays_submitter"), "{before_creation:#}");
    assert!(has_code(&tested, "pays_submitter"), "{tested:#}");
}

#[tokio::test]
async fn only_a_log_that_asks_for_a_report_waits_after_its_check_reverts() {
    let event = "Transfer(address indexed from, address indexed to, uint256 value)";
    for (error, outcome) in
        [("StreamsLookup(string,string[],string,uint256,bytes)", "refused"), ("Stale()", "executed")]
    {
        // Reverts with the error's selector.
        let code = format!("0x63{}60e01b5f5260045ffd", selector(error));
        let project = Project::start(ANVIL_ID).await;
        let directory = project.import("upkeep", &code, &["--event", event, "--log-of", &TOKEN.to_string()]).await;
        project.report(&["test", &directory]);
        project.mint(INBOX, 1).await;
        let report = project.report(&["test", &directory]);
        assert_eq!(report["outcome"], outcome, "{report:#}");
    }
}
