//! An operator on a network that this release cannot serve: outside its edition, or with contracts that are too old.

use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use alloy::signers::local::PrivateKeySigner;
use ditto_announcement::ContractsError;
use ditto_daemon::ports::free_port;
use ditto_fixtures::PATIENCE;
use ditto_protocol::edition::{EDITION, EditionStarts, OutsideEdition};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::on_chain::Network;
use super::support::private;

/// The code of a contract that has no function.
const REVERTS: &str = "0x5f5ffd";

/// A running operator, which is killed when this is dropped.
struct Operator {
    process: Child,
    port: u16,
}

impl Operator {
    fn start(network: &Network, flags: &str) -> Self {
        let port = free_port().unwrap();
        let mut command = network.command(&format!("run --new-journal {flags}"));
        command.args(["--set", &format!("telemetry.listen=127.0.0.1:{port}")]);
        Self { process: command.stderr(Stdio::null()).spawn().unwrap(), port }
    }

    async fn status(&self) -> Option<Value> {
        let mut stream = tokio::net::TcpStream::connect(("127.0.0.1", self.port)).await.ok()?;
        stream.write_all(b"GET /status HTTP/1.0\r\n\r\n").await.ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.ok()?;
        serde_json::from_str(answer.split_once("\r\n\r\n")?.1).ok()
    }

    /// Waits until the status has this value at a JSON pointer.
    async fn until(&mut self, pointer: &str, expected: Value) {
        self.until_matches(pointer, |value| *value == expected).await;
    }

    async fn until_matches(&mut self, pointer: &str, matches: impl Fn(&Value) -> bool) {
        let start = Instant::now();
        loop {
            let status = self.status().await.unwrap_or_default();
            if status.pointer(pointer).is_some_and(&matches) {
                break;
            }
            assert!(start.elapsed() < PATIENCE, "{pointer} is not as expected: {status:#}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        assert_eq!(self.process.try_wait().unwrap(), None, "the operator keeps running");
    }
}

impl Drop for Operator {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

/// The flags with which all editions up to this release's begin in one slot, and the next one in another.
fn edition_flags(begins: u64, ends: u64) -> String {
    let starts = EditionStarts::from_fn(|edition| Some(if edition > EDITION { ends } else { begins }));
    let flag = |(edition, slot): (u32, Option<u64>)| {
        format!("--set network.{}={} ", EditionStarts::key(edition), slot.unwrap())
    };
    starts.iter().map(flag).collect()
}

/// The status and detail of one of `doctor`'s findings.
fn finding(network: &Network, flags: &str, what: &str) -> (Value, Value) {
    let report: Value = serde_json::from_slice(&network.run(&format!("doctor --json {flags}")).stdout).unwrap();
    let found = report["findings"].as_array().unwrap().iter().find(|finding| finding["what"] == what).unwrap();
    (found["status"].clone(), found["detail"].clone())
}

#[tokio::test]
async fn an_operator_and_its_standby_wait_outside_their_edition_and_name_the_step() {
    let network = Network::start().await;
    network.announce("").await;
    // The standby starts once the first operator set has settled.
    network.chain.ask("anvil_mine", json!([200, 0])).await;
    let later = network.chain.slot() + 100_000;
    for (flags, outside) in [
        (String::new(), OutsideEdition::Unannounced),
        (edition_flags(later, later + 1), OutsideEdition::NotBegun { from: later }),
        (edition_flags(0, 0), OutsideEdition::Ended { from: 0 }),
    ] {
        let message = json!(outside.to_string());
        assert_eq!(finding(&network, &flags, "edition"), (json!("fail"), message.clone()));
        let mut operator = Operator::start(&network, &flags);
        operator.until("/checks/edition/reason", message.clone()).await;
        operator.until("/standby/standby_edition/reason", message).await;
        operator.until("/ready", json!(false)).await;
    }

    let flags = edition_flags(0, later);
    assert_eq!(finding(&network, &flags, "edition").0, "ok");
    let mut operator = Operator::start(&network, &flags);
    operator.until("/checks/edition/ready", json!(true)).await;
    operator.until("/standby/standby_edition/ready", json!(true)).await;
}

#[tokio::test]
async fn old_contracts_are_refused_but_the_operator_can_leave() {
    let network = Network::start().await;
    network.announce("").await;
    assert_eq!(finding(&network, "", "contracts").0, "ok");
    network.chain.ask("anvil_setCode", json!([network.chain.contracts.validator_module, REVERTS])).await;
    let message = ContractsError::TooOld.to_string();
    assert_eq!(finding(&network, "", "contracts"), (json!("fail"), json!(message)));
    let output = network.run("run --new-journal");
    assert!(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains(&message), "{output:?}");

    let controller = "33".repeat(32);
    private(&network.directory.path().join("controller"), &controller);
    network.chain.fund(controller.parse::<PrivateKeySigner>().unwrap().address()).await;
    for command in ["register", "deregister"] {
        network.expect(&format!("{command} --keystore controller --send --yes"), "done");
    }
}

#[tokio::test]
async fn an_endpoint_that_lacks_the_contracts_is_asked_again() {
    let network = Network::start().await;
    network.announce("").await;
    let module = network.chain.contracts.validator_module;
    let code = network.chain.ask("eth_getCode", json!([module, "latest"])).await;
    network.chain.ask("anvil_setCode", json!([module, "0x"])).await;
    network.chain.ask("anvil_mine", json!([1])).await;
    let mut operator = Operator::start(&network, "");
    let is_retried = |reason: &Value| reason.as_str().is_some_and(|reason| reason.starts_with("cannot read"));
    operator.until_matches("/checks/contracts/reason", is_retried).await;
    network.chain.ask("anvil_setCode", json!([module, code])).await;
    network.chain.ask("anvil_mine", json!([1])).await;
    operator.until("/checks/contracts/ready", json!(true)).await;
}
