//! `--no-nodes` and `proxy`, as scripts use them.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use alloy::primitives::Address;
use alloy::providers::{DynProvider, Provider, ProviderBuilder};
use alloy::rpc::types::Filter;
use alloy::sol_types::SolEvent;
use axum::body::Bytes;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowPublished;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_support::anvil::Anvil;
use ditto_support::proxy::{Proxy, Upstream};
use ditto_support::wait::eventually;
use serde_json::{Value, json};

const DAY: u64 = 86_400;

/// A process that is killed when the test ends.
struct Running(Child);

impl Running {
    /// Starts the devnet, and reads its line of JSON.
    fn devnet(arguments: &[&str]) -> (Self, Value) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-devnet"));
        let mut running = Self(command.args(arguments).stdout(Stdio::piped()).spawn().unwrap());
        let mut line = String::new();
        BufReader::new(running.0.stdout.take().unwrap()).read_line(&mut line).unwrap();
        (running, serde_json::from_str(&line).unwrap())
    }

    fn network(dir: &Path, seed: &str, more: &[&str]) -> (Self, Value) {
        let usual = ["--no-nodes", "--operators=1", "--seed", seed, "--dir", dir.to_str().unwrap()];
        Self::devnet(&[&usual[..], more].concat())
    }

    /// Whether it exits successfully after SIGTERM.
    fn stops(mut self) -> bool {
        Command::new("kill").arg(self.0.id().to_string()).status().unwrap();
        self.0.wait().unwrap().success()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn connect(network: &Value) -> DynProvider {
    ProviderBuilder::default().connect_http(text(&network["rpc"]).parse().unwrap()).erased()
}

fn logs_of(contract: &Value) -> Filter {
    Filter::new().from_block(0).address(text(contract).parse::<Address>().unwrap())
}

async fn publications(network: &Value) -> usize {
    let filter = logs_of(&network["contracts"]["registry"]).event_signature(WorkflowPublished::SIGNATURE_HASH);
    connect(network).get_logs(&filter).await.unwrap().len()
}

#[tokio::test]
#[ignore = "needs all binaries: `make e2e`"]
async fn the_described_commands_execute_a_workflow_through_the_proxy() {
    let dir = tempfile::tempdir().unwrap();
    let (devnet, network) = Running::network(dir.path(), "no-nodes", &["--publish", "--workflows=1"]);
    let (proxy, urls) =
        Running::devnet(&["proxy", "--upstream", text(&network["rpc"]), "--faults", r#"{"round_trip_ms": 20}"#]);
    let chain = connect(&network);
    let transfers = async || chain.get_logs(&logs_of(&network["token"])).await.unwrap().len();
    let minted = transfers().await;

    let mut nodes = Vec::new();
    for node in network["nodes"].as_array().unwrap() {
        assert!(reqwest::get(text(&node["telemetry"])).await.is_err(), "{} already runs", node["name"]);
        let words: Vec<&str> = node["command"].as_array().unwrap().iter().map(text).collect();
        let endpoint = format!("--set=chains.31337.rpc=[{}]", urls["url"]);
        nodes.push(Running(Command::new(words[0]).args(&words[1..]).arg(endpoint).spawn().unwrap()));
    }
    eventually("the workflow pays", async || transfers().await > minted).await;
    let counts: Value = reqwest::get(format!("{}/counts", text(&urls["control"]))).await.unwrap().json().await.unwrap();
    assert!(counts["methods"]["eth_sendRawTransaction"].as_u64() > Some(0), "{counts}");

    drop(nodes);
    assert!(proxy.stops() && devnet.stops());
    assert!(chain.get_chain_id().await.is_err(), "the chain outlives the devnet");
}

#[tokio::test]
#[ignore = "needs all binaries: `make e2e`"]
async fn a_network_stays_in_the_past_without_workflows() {
    let dir = tempfile::tempdir().unwrap();
    let (_devnet, network) = Running::network(dir.path(), "in-the-past", &["--age-days=6", "--stay-in-past"]);
    let head = connect(&network).get_block(alloy::eips::BlockId::latest()).await.unwrap().unwrap();
    assert!(head.header.timestamp < SystemClock.now_ms() / 1_000 - 5 * DAY);
    assert_eq!(publications(&network).await, 0);
    for file in [&network["network_file"], &network["governance"]["key_file"], &network["owner"]["key_file"]] {
        assert!(Path::new(text(file)).is_file(), "{file}");
    }
}

#[tokio::test]
#[ignore = "needs all binaries: `make e2e`"]
async fn an_old_chain_has_millions_of_blocks_and_keeps_its_first_logs() {
    let dir = tempfile::tempdir().unwrap();
    let flags = ["--publish", "--workflows=2", "--age-days=180", "--past-block-ms=200"];
    let (_devnet, network) = Running::network(dir.path(), "old-chain", &flags);
    assert!(connect(&network).get_block_number().await.unwrap() > 179 * DAY * 5);
    assert_eq!(publications(&network).await, 2);
}

/// The proxy needs a thread while the test waits for the devnet's line.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs all binaries: `make e2e`"]
async fn a_network_is_founded_on_a_running_chain_without_anvils_methods() {
    let anvil = Anvil::start("--hardfork prague --accounts 1 --balance 1000000000 --gas-limit 60000000");
    let standard_only = async |upstream: Upstream, body: Bytes| {
        let request: Value = serde_json::from_slice(&body).unwrap();
        if request["method"].as_str().is_some_and(|method| method.starts_with("anvil_") || method.starts_with("evm_")) {
            let error = json!({ "code": -32_601, "message": "the method does not exist" });
            return Ok(json!({ "jsonrpc": "2.0", "id": request["id"], "error": error }).to_string().into());
        }
        upstream.forward(body).await
    };
    let client = Proxy::start(&anvil.url, 0, standard_only).await.unwrap();
    let dir = tempfile::tempdir().unwrap();
    let (_devnet, network) =
        Running::network(dir.path(), "running-chain", &["--rpc", &client.url, "--publish", "--workflows=2"]);
    assert_eq!(publications(&network).await, 2);
    assert!(client.control.counts().methods["eth_sendTransaction"] > 0);
}

fn refusal(arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_ditto-devnet")).args(arguments).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn a_key_in_the_directory_is_not_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let key = dir.path().join("owner.key");
    std::fs::write(&key, "mine").unwrap();
    let message = refusal(&["--no-nodes", "--dir", dir.path().to_str().unwrap()]);
    assert!(message.contains("owner.key would be replaced"), "{message}");
    assert_eq!(std::fs::read_to_string(key).unwrap(), "mine");
}

#[test]
fn an_upstream_needs_an_http_scheme() {
    for upstream in ["localhost:8545", "127.0.0.1:8545", "ws://127.0.0.1:8545"] {
        let message = refusal(&["proxy", "--upstream", upstream]);
        assert!(message.contains("must start with http://"), "{message}");
    }
}
