//! Simulation workers with their broker, and scripts that keep them busy.

pub mod measure;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use alloy::primitives::{Address, B256, Uint, keccak256};
use alloy::sol_types::SolValue;
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry::{Trigger, Workflow};
use ditto_daemon::ports::free_port;
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::triggers::{KIND_INTERVAL, KIND_LIMIT};
use serde_json::json;

use crate::anvil::CHAIN_ID;
use crate::keys;
use crate::nodes::{self, Node};
use crate::observe::scrape::Metrics;
use crate::options::Options;
use crate::process::Children;
use crate::setup::{Network, watchers};

const CODE: &str = include_str!("clock.ts");

/// Starts a `nats-server` with TLS and a token, as in the guide, and returns the `[workers]` table for it.
///
/// # Errors
/// When it cannot be installed or started.
pub fn broker(children: &mut Children, dir: &Path, name: &str) -> anyhow::Result<toml::Table> {
    let file = |extension| dir.join(name).with_extension(extension).display().to_string();
    let [config, certificate, key, token_file, log] = ["conf", "pem", "key", "token", "log"].map(file);
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker \
                   -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1";
    let made =
        Command::new("openssl").args(request.split_whitespace()).args(["-keyout", &key, "-out", &certificate]).output();
    ensure!(made.context("cannot run openssl")?.status.success(), "openssl made no certificate");
    let (port, token): (_, B256) = (free_port()?, keccak256(std::fs::read(&key)?));
    keys::write(token_file.as_ref(), &token.0)?;
    let settings = json!({
        "listen": format!("127.0.0.1:{port}"),
        "authorization": { "token": hex::encode(token) },
        "tls": { "cert_file": certificate, "key_file": key },
    });
    std::fs::write(&config, format!("{settings:#}\n"))?;
    children.start(name, &nats_server()?, &["--config", &config], log.as_ref())?;
    let table =
        json!({ "broker": format!("tls://127.0.0.1:{port}"), "ca_file": certificate, "token": { "file": token_file } });
    Ok(toml::Table::try_from(table)?)
}

fn nats_server() -> anyhow::Result<PathBuf> {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts/nats.sh");
    let found =
        Command::new(script).stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {script}"))?;
    ensure!(found.status.success(), "{script} could not install nats-server");
    Ok(String::from_utf8(found.stdout)?.trim().into())
}

/// Starts a worker with an operator's configuration, without its keys and state, and with these `KEY=VALUE` settings.
///
/// # Errors
/// When it cannot be started.
pub fn start(
    children: &mut Children,
    options: &Options,
    dir: &Path,
    name: &str,
    operator: &Node,
    settings: &[&str],
) -> anyhow::Result<Node> {
    let mut table: toml::Table = std::fs::read_to_string(dir.join(&operator.name).with_extension("toml"))?.parse()?;
    table.retain(|key, _| !["keys", "state_dir"].contains(&key));
    let config = dir.join(name).with_extension("toml").display().to_string();
    std::fs::write(&config, table.to_string())?;
    let address = format!("127.0.0.1:{}", free_port()?);
    let listen = format!("telemetry.listen={address}");
    let mut args = vec!["worker", "--config", &config, "--name", name, "--set", &listen];
    args.extend(settings.iter().flat_map(|setting| ["--set", *setting]));
    children.start(
        name,
        &nodes::bin_dir(options)?.join("ditto-operator"),
        &args,
        &dir.join(name).with_extension("log"),
    )?;
    Ok(Node { name: name.to_owned(), http: format!("http://{address}"), authors: None, byzantine: false })
}

/// Publishes scripts that read the clock in every slot. Each acts once, from the slot that `acts` gives for its number.
///
/// # Errors
/// Names the transaction that failed.
pub async fn publish(network: &mut Network, count: u64, acts: impl Fn(u64) -> Option<Slot>) -> anyhow::Result<()> {
    let (token, counter, schedule) = (network.demo.token, network.demo.counter, network.config.schedule());
    watchers::publish_each(network, CODE, count, |number, account| {
        let holder = Address::from_word(keccak256(format!("holder {number}")));
        let at = acts(number).map(|slot| schedule.start_seconds(slot) * 1_000);
        let args = json!({ "chainId": CHAIN_ID, "token": token, "holder": holder, "counter": counter, "at": at });
        Workflow {
            account: account.address,
            codeHash: keccak256(CODE),
            sessionKey: account.session_key,
            triggers: [KIND_INTERVAL, KIND_LIMIT]
                .map(|kind| Trigger { kind, data: (1_u64, 0_u64).abi_encode().into() })
                .into(),
            args: args.to_string().into_bytes().into(),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        }
    })
    .await
}

/// A page of a node's telemetry; empty while the node does not answer.
pub async fn page(node: &Node, path: &str) -> String {
    async { reqwest::get(format!("{}{path}", node.http)).await?.text().await }.await.unwrap_or_default()
}

/// The number of scripts with this result among those that an operator sent to its workers.
pub async fn runs(operator: &Node, result: &str) -> u64 {
    let metrics = Metrics::parse(&page(operator, "/metrics").await);
    metrics.by_label("ditto_workers_runs_total", "result").get(result).copied().unwrap_or_default()
}
