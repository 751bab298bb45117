//! Finds the network of a published workflow: by an endpoint and the AttestationCenter, or by a file that contains
//! both.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use anyhow::{Context, bail};
use clap::Args;
use ditto_announcement::announced_changes;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{ChainConfig, ContractsConfig, Rpc, RpcError, RpcUrl};
use ditto_config::address::parse_address;
use ditto_config::{Layers, OPERATOR_FLAG_VARIABLES};
use ditto_protocol::clock::SlotSchedule;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::chain::block::{Block, Rules};
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::model::project::MANIFEST;
use crate::system;

#[derive(Args, Clone, Debug, Default)]
pub(crate) struct NetworkFlags {
    /// JSON-RPC endpoint of the chain on which the workflows execute. Put a URL with a password into the variable
    /// instead
    #[arg(long, env = "DITTO_NODE_URL", hide_env_values = true, value_name = "URL")]
    pub node_url: Option<String>,
    /// The network's AttestationCenter, which provides all other settings. Needs `--node-url`
    #[arg(long, env = "DITTO_CONTRACT_ADDR", value_name = "ADDRESS", requires = "node_url", value_parser = parse_address)]
    pub contract_addr: Option<Address>,
    /// Alternatively, a file with the network's settings: a workflow's directory, or a node's configuration.
    /// It overrides `--contract-addr`. Default: the workflow in the current directory
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
}

/// The parts of a configuration that locate a network; they are the same for nodes and workflows.
#[derive(Deserialize)]
struct NetworkSettings {
    #[serde(default)]
    target_chain: Option<u64>,
    #[serde(default)]
    account: Option<Address>,
    #[serde(default)]
    network: Option<Slots>,
    #[serde(default)]
    registry_first_block: u64,
    #[serde(default)]
    chains: BTreeMap<u64, Value>,
}

#[derive(Deserialize, Serialize)]
struct Slots {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    target_chain: Option<u64>,
    genesis_seconds: u64,
    slot_seconds: u64,
    /// Further rules, which only nodes' files have.
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl NetworkFlags {
    /// Finds the network, and connects to it.
    ///
    /// # Errors
    /// When a setting is missing. The error explains how to provide it.
    pub(crate) async fn open(&self) -> anyhow::Result<Network> {
        let (layers, flags) = match (&self.node_url, self.contract()) {
            (Some(node), Some(contract)) => announced(node, contract).await?,
            _ => self.file()?,
        };
        self.connect(layers, flags).await
    }

    /// Connects to the network that these settings name.
    pub(crate) async fn connect(&self, layers: Layers, flags: String) -> anyhow::Result<Network> {
        let settings: NetworkSettings = layers.load()?.value;
        let chain = settings.target_chain.or(settings.network.as_ref().and_then(|network| network.target_chain));
        let chain =
            chain.context("the file does not set the chain on which workflows execute: `network.target_chain`. In place of a node's short \
                 file, give `--node-url URL --contract-addr ADDRESS`")?;
        let mut table = settings.chains.get(&chain).cloned().unwrap_or_else(|| json!({}));
        if let (Some(node), Some(table)) = (&self.node_url, table.as_object_mut()) {
            table.insert("rpc".into(), json!([node]));
        }
        let table: ChainConfig = serde_json::from_value(table).with_context(|| {
            format!("[chains.{chain}] is missing the endpoint, or some of Ditto's contract addresses")
        })?;
        let contracts = table.contracts.with_context(|| {
            format!(
                "[chains.{chain}.contracts] is missing: name the network by `--node-url URL --contract-addr ADDRESS`"
            )
        })?;
        if table.rpc.is_empty() {
            bail!("there is no endpoint for chain {chain}: give `--node-url URL`");
        }
        let rpc = nodes::client(chain, &table)?;
        let (found, block) = futures::join!(rpc.chain_id(), nodes::block(&rpc, At::Latest));
        let found = found.context("the endpoint cannot be reached; name another one with `--node-url`")?;
        if found != chain {
            bail!("the endpoint is on chain {found}, the network's workflows execute on chain {chain}");
        }
        let mut block = block?;
        let head = (block.number, block.hash).into();
        let configured = json!(settings.network);
        let (rules, first_block, _prefetched, ()) = futures::join!(
            Rules::read(&rpc, &table, &configured, &block),
            ditto_chain::first_block(&rpc, &contracts, settings.registry_first_block, head),
            rpc.log_anchor(block.number),
            rpc.read_anchor_headers(head),
        );
        block.rules = rules?;
        // If the deployment cannot be found, searches begin at the configured block.
        let first_block = first_block.unwrap_or(settings.registry_first_block);
        let schedule = settings
            .network
            .map(|slots| SlotSchedule { genesis_seconds: slots.genesis_seconds, slot_seconds: slots.slot_seconds });
        // A chain that cannot be read causes an error only where it is needed.
        let others = settings.chains.into_iter().filter(|(id, _)| *id != chain);
        let others = others.filter_map(|(id, table)| Some((id, serde_json::from_value::<ChainConfig>(table).ok()?)));
        let chains = others.chain([(chain, table)]).collect();
        let account = settings.account.or_else(|| self.account_on(chain, contracts));
        Ok(Network { rpc, contracts, schedule, first_block, block, chains, account, flags, operator: None })
    }

    /// The `DittoEntryPoint` that the network's file names, if there is such a file.
    #[must_use]
    pub(crate) fn entry_point(&self) -> Option<Address> {
        #[derive(Deserialize, Serialize)]
        struct File {
            executor: Executor,
        }
        #[derive(Deserialize, Serialize)]
        struct Executor {
            entry_point: Option<Address>,
        }
        if self.contract().is_some() {
            return None;
        }
        let (layers, _) = self.file().ok()?;
        layers.load::<File>().ok()?.value.executor.entry_point
    }

    /// The contract that locates the network. A named file comes first, because the address may be from a variable.
    pub(crate) fn contract(&self) -> Option<Address> {
        if self.network.is_some() { None } else { self.contract_addr }
    }

    /// The account of the workflow in the current directory, if that workflow belongs to this network.
    fn account_on(&self, chain: u64, contracts: ContractsConfig) -> Option<Address> {
        let settings: NetworkSettings = self.file().ok()?.0.load().ok()?.value;
        let center = Address::deserialize(&settings.chains.get(&chain)?["contracts"]["attestation_center"]).ok()?;
        if center == contracts.attestation_center { settings.account } else { None }
    }

    /// The settings in the network's file, and the flags that name it for the next command.
    fn file(&self) -> anyhow::Result<(Layers, String)> {
        let named = self.network.as_deref().unwrap_or(Path::new("."));
        let path = if system::is_dir(named) { named.join(MANIFEST) } else { named.to_owned() };
        if !system::is_file(&path) {
            bail!(
                "which network? There is no {}: give `--node-url URL --contract-addr ADDRESS` from the network's announcement, \
                 or `--network FILE` with a workflow's directory or a node's configuration",
                path.display()
            );
        }
        let mut layers = system::layers(&path)?;
        let is_manifest = path.file_name().is_some_and(|name| name == MANIFEST);
        layers.ignore(&OPERATOR_FLAG_VARIABLES);
        layers.environment(if is_manifest { "WORKFLOW_" } else { "DITTO_" }, system::variables())?;
        let flags = match &self.network {
            Some(file) => format!(" --network {}", file.display()),
            None => String::new(),
        };
        Ok((layers, flags))
    }
}

/// The network's settings from its own contract.
async fn announced(node: &str, contract: Address) -> anyhow::Result<(Layers, String)> {
    let url = RpcUrl::from(node);
    let announcement = ditto_announcement::read_quickly(&url, contract).await?;
    let mut layers = Layers::new();
    announcement.lay(&mut layers)?;
    let shown = if url.redacted() == node { node } else { "$DITTO_NODE_URL" };
    Ok((layers, format!(" --node-url {shown} --contract-addr {contract}")))
}

/// The announced chains, including the target chain; empty if none are announced.
pub(crate) async fn announced_chains(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
) -> Result<Vec<u64>, RpcError> {
    let request = AttestationCenter::announcementCall {};
    let text: String = rpc.call(contracts.attestation_center, &request, block.hash).await?;
    let mut chains = chains_in(&text).unwrap_or_default();
    if !chains.is_empty() && !chains.contains(&rpc.chain()) {
        chains.push(rpc.chain());
    }
    Ok(chains)
}

fn chains_in(text: &str) -> Option<Vec<u64>> {
    let table: toml::Table = text.parse().ok()?;
    let chains = table.get("chains").and_then(toml::Value::as_table);
    let mut chains: Vec<u64> =
        chains.into_iter().flat_map(toml::Table::keys).filter_map(|id| id.parse().ok()).collect();
    for chain in announced_changes(text).into_values().flat_map(|change| change.chains.into_keys()) {
        if !chains.contains(&chain) {
            chains.push(chain);
        }
    }
    Some(chains)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_announcement_gives_its_chains() {
        let text = "[network]\nname = \"n\"\n#: network.edition_2_from = 77\n[chains.10]\npin_lag_seconds = 2\n[chains.1]\npin_lag_seconds = 16\n";
        assert_eq!(chains_in(text), Some(vec![1, 10]));
        let added = format!("{text}#: changes.90.chains.5.pin_lag_seconds = 3\n");
        assert_eq!(chains_in(&added).unwrap(), [1, 10, 5]);
        assert_eq!(chains_in(""), Some(Vec::new()));
        assert_eq!(chains_in("{"), None);
    }
}
