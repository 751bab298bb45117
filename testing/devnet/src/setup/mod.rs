//! Sets up a network on an empty chain: contracts, operators, accounts, workflows.

pub(crate) mod accounts;
mod contracts;
mod example;
pub mod growth;
pub mod operators;
pub mod watchers;
pub mod workflows;

pub use accounts::Account;
use alloy::primitives::Address;
use alloy::providers::Provider;
use alloy::signers::local::PrivateKeySigner;
use anyhow::Context;
pub use contracts::Demo;
use ditto_chain::{ChainConfig, ContractsConfig};
use ditto_daemon::ports::free_port;
use ditto_network::Kind;
use ditto_operator::config::StakeConfig;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::NetworkConfig;
pub use operators::Operator;
use serde_json::json;

use self::example::Example;
use crate::anvil::{CHAIN_ID, Chain};
use crate::governance::Governance;
use crate::keys::{Role, Seed};
use crate::options::Options;
use crate::transactions::{Sender, TxGroup, fund};
use crate::triggers::Pins;
use crate::wrong_node::{self, WrongNode};

/// A network on a chain, before its nodes start and its workflows are published.
#[derive(Debug)]
pub struct Network {
    pub chain: Chain,
    pub config: NetworkConfig,
    /// Seconds between a slot's pin and its start.
    pub pin_lag_seconds: u64,
    /// The addresses of Ditto's contracts.
    pub contracts: ContractsConfig,
    /// The aggregator's port, where the other nodes find it.
    pub bootstrap: u16,
    /// The addresses of the workflows' targets.
    pub demo: Demo,
    pub operators: Vec<Operator>,
    /// The smart accounts; each publishes one workflow.
    pub accounts: Vec<Account>,
    /// Accounts whose workflows are not counted: the hostile one, and the one whose deposit runs out.
    pub uncounted: Vec<Account>,
    /// The first operator's RPC node, if it returns wrong values.
    pub wrong_node: Option<WrongNode>,
    /// The operators' `[stake]` table, if power follows stake.
    pub stake: Option<StakeConfig>,
    /// The nodes' RPC node on a congested chain.
    pub pool: Option<crate::congestion::Pool>,
    /// The key that submits certificates.
    pub submitter: PrivateKeySigner,
    /// Sends the owners' operations.
    pub bundler: Sender,
    pub governance: Governance,
    pub(crate) builder: Option<ditto_support::builder::Builder>,
}

/// Sets up a network on the chain.
///
/// # Errors
/// Names the transaction that failed.
pub async fn prepare(chain: Chain, options: &Options) -> anyhow::Result<Network> {
    let seed = Seed::new(&options.seed);
    let submitter = seed.ecdsa(Role::Submitter, 0)?;
    fund(&chain, submitter.address()).await?;
    let config = rules(options, submitter.address(), chain.time().await?)?;
    let bootstrap = free_port()?;

    let founder = seed.ecdsa(Role::Governance, 0)?;
    fund(&chain, founder.address()).await?;
    let governance = Governance::new(&chain, founder);
    let mut file = network_file(options, &config, chain.provider.get_block_number().await?, bootstrap);
    let builder = if options.private { Some(crate::private::start(&chain.url).await?) } else { None };
    if let Some(builder) = &builder {
        file["submission"] = json!({ "builders": [builder.url] });
    }
    chain.automining(governance.apply(file)).await?;
    let (ditto, factory) = (governance.spec()?.layout().contracts(), governance.address(Kind::AccountFactory)?);
    let mut bundler = Sender::funded(&chain, seed.ecdsa(Role::Bundler, 0)?).await?;
    let demo = contracts::deploy(&chain, &mut bundler).await?;

    let operators = operators::derive(&seed, options)?;
    let first_set = async {
        operators::enrol(&chain, ditto.obls, &operators).await?;
        governance.power(operators::powers(&operators)).await
    };
    chain.automining(first_set).await?;
    let mut row = TxGroup::new(&chain);
    let mut examples: Vec<Example> = (0..options.workflows).map(Example::of).collect();
    examples.extend(options.hostile_workflow.then_some(Example::Hostile));
    examples.extend(options.runs_dry_after.map(Example::RunsDry));
    let mut accounts =
        accounts::create(&chain, &mut bundler, &seed, &ditto, &demo, factory, &examples, &mut row).await?;
    row.finish().await?;

    if let Some(operator) = operators.first().filter(|_| options.standby) {
        fund(&chain, operator.signer_address()).await?;
    }
    let counted = accounts.iter().position(|account| !account.example.is_counted()).unwrap_or(accounts.len());
    let uncounted = accounts.split_off(counted);
    let wrong_node = if options.wrong_node { Some(wrong_node::start(&chain.url).await?) } else { None };
    Ok(Network {
        chain,
        config,
        pin_lag_seconds: options.pin_lag(),
        contracts: ditto,
        bootstrap,
        demo,
        operators,
        accounts,
        uncounted,
        wrong_node,
        stake: None,
        pool: None,
        builder,
        submitter,
        bundler,
        governance,
    })
}

impl Network {
    /// The times of slots and pins.
    #[must_use]
    pub fn pins(&self) -> Pins {
        Pins { schedule: self.config.schedule(), lag_seconds: self.pin_lag_seconds }
    }

    /// The target chain's configuration for the nodes.
    ///
    /// # Errors
    /// When the core's configuration has another format.
    pub fn chain_config(&self) -> anyhow::Result<ChainConfig> {
        // Polling the head costs nothing here, and slots are short.
        let settings = json!({
            "rpc": [self.pool.as_ref().map_or(&self.chain.url, |pool| &pool.url)],
            "poll_ms": 100, "pin_lag_seconds": self.pin_lag_seconds,
            "contracts": self.contracts,
        });
        serde_json::from_value(settings).context("the chain's configuration")
    }
}

/// The keys of `ditto-network`'s file that every run needs.
fn network_file(options: &Options, rules: &NetworkConfig, first_block: u64, bootstrap: u16) -> serde_json::Value {
    let quorum = json!({ "active": true, "approve": [2, 3], "reject": [1, 3], "max_attesters": options.max_attesters });
    json!({
        "registry_first_block": first_block,
        "aggregator_deadline_seconds": (3 * rules.slot_seconds).div_ceil(2),
        "network": rules,
        "chains": { CHAIN_ID.to_string(): { "pin_lag_seconds": options.pin_lag() } },
        "p2p": { "bootstrap": [format!("/ip4/127.0.0.1/tcp/{bootstrap}")] },
        // On other networks, the owners of accounts need a week to notice a new set and to leave.
        "sets": { "settle_seconds": 0, "grace_seconds": 600.max(4 * rules.slot_seconds) },
        "task_definitions": { rules.task_definition.to_string(): quorum },
    })
}

/// The network's rules that differ from the defaults.
fn rules(options: &Options, aggregator: Address, now: u64) -> anyhow::Result<NetworkConfig> {
    let rules = json!({
        "name": "devnet",
        "target_chain": CHAIN_ID,
        // Slots start now; the first counted one is chosen when everything runs.
        "genesis_seconds": now - (now - options.slot_offset()) % options.slot_seconds,
        "slot_seconds": options.slot_seconds,
        "aggregator": aggregator,
        // An elected operator that shares its cores with all others may just be slow.
        "fallback_delay_ms": options.slot_seconds * 375,
        // The tip that anvil suggests, and so the one that submitters pay.
        "priority_fee_wei": 1_000_000_000,
        // Anvil finalizes two blocks behind its head.
        "set_settles_blocks": 4,
    });
    let mut network = serde_json::from_value(rules).context("the network's rules")?;
    EditionStarts::since(0).configure(&mut network);
    Ok(network)
}
