//! Adds a second target chain to a running network, with the same stake and keys. A workflow there watches the first chain.

use std::path::Path;
use std::time::Duration;

use alloy::primitives::{Address, I256, U256};
use alloy::providers::Provider;
use alloy::sol_types::SolCall;
use anyhow::{Context, ensure};
use ditto_daemon::ports::free_port;
use ditto_network::Kind;
use serde_json::{Value, json};

use crate::anvil::{self, Chain};
use crate::bindings::oracle::DemoOracle;
use crate::governance::Governance;
use crate::keys::{self, Role, Seed};
use crate::l1::TIMEOUT;
use crate::nodes::{self, AGGREGATOR, Node, Nodes};
use crate::options::Options;
use crate::process::Children;
use crate::setup::{Network, operators};
use crate::targets::Targets;
use crate::transactions::{Sender, TxGroup, fund};

const CHAIN_ID: u64 = 31_338;
/// The pin lags of the second chain, and of the first one as the second reads it.
const LAGS: [(u64, u64); 2] = [(CHAIN_ID, 2), (anvil::CHAIN_ID, 3)];
/// The most that an operation earns, which users then pay in full.
const SERVICE_GAS: u64 = 20_000;
const PAYEE: Address = Address::repeat_byte(0x77);
const POLL: Duration = Duration::from_millis(200);

/// Runs it until the workflow has paid. Returns a report, and the file that lists its nodes for Prometheus. Fails if a
/// submitter lost money or operators got no fee.
pub(crate) async fn run(
    children: &mut Children,
    options: &Options,
    dir: &Path,
    network: &Network,
) -> anyhow::Result<(String, Option<Targets>)> {
    let chain = anvil::start_as(children, options.anvil.as_deref(), dir, "anvil-second", CHAIN_ID).await?;
    let (governance, port) = (network.governance.on(&chain), free_port()?);
    let target = chain.automining(found(&governance, &chain, network, port)).await?;
    let bin_dir = nodes::bin_dir(options)?;
    let services = Services { dir, bin_dir: &bin_dir, network, chain: &chain, target: &target, port };
    let aggregator = services.start(children, AGGREGATOR, "ditto-aggregator")?;
    let operators = network.operators.iter().map(|one| services.start(children, &one.name(), "ditto-operator"));
    let nodes = Nodes { aggregator, standby: None, operators: operators.collect::<Result<_, _>>()? };
    let targets_file = options.targets.as_ref().map(|first| first.with_extension("second.json"));
    let targets = targets_file.map(|path| Targets::write(&path, &nodes)).transpose()?;
    nodes::ready(children, &nodes, Duration::from_secs(options.ready_seconds)).await?;

    let owner = Seed::new(&options.seed).ecdsa(Role::Bundler, 1)?;
    fund(&chain, owner.address()).await?;
    keys::write(&dir.join("second-owner.key"), &owner.to_bytes().0)?;
    services.publish()?;
    // Blocks of two chains have no order within a second, so only a later event counts as one after the publication.
    wait_until_after(&network.chain, chain.time().await?).await?;
    let parties = [network.submitter.address(), governance.address(Kind::Rewards)?, PAYEE];
    let balances =
        async || futures::future::try_join_all(parties.map(|of| chain.provider.get_balance(of).into_future())).await;
    let before = balances().await?;
    let mut sender = Sender::funded(&network.chain, owner).await?;
    let (mut row, set) = (TxGroup::new(&network.chain), DemoOracle::setCall { answer: I256::ONE }.abi_encode());
    row.add(sender.call("emit the event", network.demo.oracle, U256::ZERO, set, 100_000).await?).await?;
    row.finish().await?;
    let paid = async {
        while chain.provider.get_balance(PAYEE).await? == before[2] {
            tokio::time::sleep(POLL).await;
        }
        balances().await
    };
    let after = tokio::time::timeout(TIMEOUT, paid).await.context("the second target's workflow did not pay")??;
    ensure!(after[0] >= before[0], "the second target's aggregator lost {} wei", before[0].saturating_sub(after[0]));
    ensure!(after[1] > before[1], "the service fee did not reach the second target's Rewards");
    let (gain, fee) = (after[0] - before[0], after[1] - before[1]);
    let report = format!(
        "An event on chain {} made a payment on chain {CHAIN_ID}, at {}. The lone run left its aggregator {gain} wei, and paid \
         operators {fee} wei.",
        anvil::CHAIN_ID,
        chain.url
    );
    Ok((report, targets))
}

/// Waits for a block with a later timestamp.
async fn wait_until_after(chain: &Chain, time: u64) -> anyhow::Result<()> {
    let passed = async {
        while chain.time().await? <= time {
            tokio::time::sleep(POLL).await;
        }
        Ok(())
    };
    tokio::time::timeout(TIMEOUT, passed).await.context("the first chain's time stays behind the second's")?
}

/// Lists the chain in the network's file, and takes a founder's steps. Returns its tables.
async fn found(governance: &Governance, chain: &Chain, network: &Network, port: u16) -> anyhow::Result<Value> {
    for address in [governance.founder(), network.submitter.address()] {
        fund(chain, address).await?;
    }
    let first = json!(governance.spec()?);
    let rates = json!({ "performer_wei": 10_u64.pow(15), "attesters_wei": 3 * 10_u64.pow(15), "aggregator_wei": 0 });
    let mut target = json!({
        "registry_first_block": 0,
        "service_fee_gas": SERVICE_GAS,
        "chains": Value::from_iter(LAGS.map(|(id, lag)| (id.to_string(), json!({ "pin_lag_seconds": lag })))),
        "p2p": { "bootstrap": [address(port)] },
        "rewards": { "epoch_seconds": 3_600, "rates": rates, "ceilings": rates },
    });
    for key in ["founder", "aggregator_deadline_seconds", "network", "sets", "task_definitions"] {
        target[key] = first[key].clone();
    }
    target["network"]["target_chain"] = json!(CHAIN_ID);
    target["network"]["edition_2_pre_verification_gas"] = json!(80_000 + SERVICE_GAS);
    governance.apply(json!({ "targets": { CHAIN_ID.to_string(): target } })).await?;
    operators::enrol(chain, governance.address(Kind::Obls)?, &network.operators).await?;
    governance.power(operators::powers(&network.operators)).await?;
    // The operators have stake already, so this makes it the power source.
    governance.apply(json!({})).await?;
    Ok(target)
}

fn address(port: u16) -> String {
    format!("/ip4/127.0.0.1/tcp/{port}")
}

/// The second chain's services.
struct Services<'a> {
    dir: &'a Path,
    bin_dir: &'a Path,
    network: &'a Network,
    chain: &'a Chain,
    target: &'a Value,
    /// The aggregator's.
    port: u16,
}

impl Services<'_> {
    /// Starts a node's second service, with its keys and stake, and with other rules, state and ports.
    fn start(&self, children: &mut Children, first: &str, program: &str) -> anyhow::Result<Node> {
        let (name, http, is_operator) = (format!("second-{first}"), free_port()?, first != AGGREGATOR);
        let mut config: Value = toml::from_str(&std::fs::read_to_string(self.dir.join(format!("{first}.toml")))?)?;
        config
            .as_object_mut()
            .context("not a table")?
            .retain(|key, _| !["authors", "executor"].contains(&key.as_str()));
        config["state_dir"] = json!(self.dir.join(&name));
        config["network"] = self.target["network"].clone();
        config["chains"] = self.target["chains"].clone();
        config["chains"][anvil::CHAIN_ID.to_string()]["rpc"] = json!([self.network.chain.url]);
        config["chains"][CHAIN_ID.to_string()]["rpc"] = json!([self.chain.url]);
        config["chains"][CHAIN_ID.to_string()]["contracts"] = json!(self.network.contracts);
        config["telemetry"]["listen"] = json!(format!("127.0.0.1:{http}"));
        config["p2p"]["listen"] = json!([address(if is_operator { free_port()? } else { self.port })]);
        config["p2p"]["bootstrap"] = json!(Vec::from_iter(is_operator.then(|| address(self.port))));
        let path = self.dir.join(format!("{name}.toml"));
        std::fs::write(&path, toml::to_string(&config)?)?;
        let path = path.display().to_string();
        let arguments = [&["run", "--config", &path][..], if is_operator { &["--new-journal"] } else { &[] }].concat();
        children.start(&name, &self.bin_dir.join(program), &arguments, &self.dir.join(format!("{name}.log")))?;
        Ok(Node { name, http: format!("http://127.0.0.1:{http}"), authors: None, byzantine: false })
    }

    /// Runs an author's command, and returns its output.
    fn workflow(&self, line: &str) -> anyhow::Result<Vec<u8>> {
        let mut command = crate::environment::command(&self.bin_dir.join("ditto-operator"));
        let output = command.arg("workflow").args(line.split(' ')).current_dir(self.dir).output()?;
        ensure!(output.status.success(), "workflow {line}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(output.stdout)
    }

    /// Publishes the first example, triggered by the first chain's oracle.
    fn publish(&self) -> anyhow::Result<()> {
        let (network, key) = ("--network second-operator-0.toml", "--key second-owner.key --yes");
        let created =
            self.workflow(&format!("account new {network} {key} --deposit 1ether --balance 1ether --json"))?;
        let account: Address = serde_json::from_value(serde_json::from_slice::<Value>(&created)?["account"].take())?;
        self.workflow(&format!("new second {network} --account {account} --recipient {PAYEE}"))?;
        let path = self.dir.join("second/workflow.toml");
        let mut manifest: Value = toml::from_str(&std::fs::read_to_string(&path)?)?;
        let signature = "AnswerUpdated(int256 answer, uint256 timestamp)";
        let event =
            json!({ "chainId": anvil::CHAIN_ID, "contractAddress": self.network.demo.oracle, "signature": signature });
        manifest["triggers"] = json!([{ "event": event }]);
        // Finality would take a minute, and the first chain does not reorganise.
        manifest["confirmation_seconds"] = json!(0);
        std::fs::write(&path, toml::to_string(&manifest)?)?;
        self.workflow(&format!("publish second {key}")).map(drop)
    }
}
