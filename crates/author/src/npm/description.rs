//! A network as `workflow network` describes it to dapps. It has no endpoints, because dapps publish it.

use std::sync::Arc;

use alloy::primitives::Address;
use anyhow::Context;
use ditto_chain::{ContractsConfig, Host, hosted};
use ditto_protocol::Chain;
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::edition::EDITION;
use ditto_protocol::terms::Terms;
use serde::{Deserialize, Serialize};

use crate::chain::block::{Block, Rules};
use crate::chain::factory::{NoFactory, announced_factory};
use crate::chain::locate::announced_chains;
use crate::chain::network::Network;

/// Stored files may lack the optional keys.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Description {
    chain_id: u64,
    /// The edition of the release that wrote the file. The packages of earlier editions refuse it. This package reads
    /// the editions from the chain, because a file can be older than a fork.
    #[serde(skip_deserializing)]
    edition: u32,
    pub account_factory: Option<Address>,
    registry: Address,
    validator_module: Address,
    entry_point: Address,
    hook: Address,
    first_block: u64,
    genesis_seconds: u64,
    slot_seconds: std::num::NonZero<u64>,
    pin_lag_seconds: u64,
    in_flight_seconds: u64,
    verification_gas: u64,
    pre_verification_gas: Option<u64>,
    priority_fee_wei: Option<u64>,
    #[serde(default)]
    pub chains: Vec<u64>,
}

impl Description {
    pub(crate) async fn read(network: &Network) -> anyhow::Result<Self> {
        let chains = announced_chains(&network.rpc, &network.contracts, &network.block).await?;
        let account_factory = match announced_factory(network).await {
            Err(error) if error.is::<NoFactory>() => None,
            factory => Some(factory?),
        };
        let (schedule, in_flight_seconds) = (network.schedule.zip(network.under_way_seconds()))
            .context("the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`")?;
        let contracts = network.contracts;
        let Rules { terms, pin_lag, .. } = network.block.rules;
        Ok(Self {
            chain_id: network.rpc.chain(),
            edition: EDITION,
            account_factory,
            registry: contracts.registry,
            validator_module: contracts.validator_module,
            entry_point: contracts.entry_point,
            hook: contracts.hook,
            first_block: network.first_block,
            genesis_seconds: schedule.genesis_seconds,
            slot_seconds: schedule.slot_seconds.try_into()?,
            pin_lag_seconds: pin_lag,
            in_flight_seconds,
            verification_gas: terms.verification_gas,
            pre_verification_gas: Some(terms.pre_verification_gas),
            priority_fee_wei: Some(terms.priority_fee_wei),
            chains,
        })
    }

    /// The network at this block. Only a caller that computes costs needs `prices`.
    ///
    /// Its editions count from the first slot. A caller that reads its past needs [`Network::with_announced_editions`].
    pub(super) async fn open(&self, block: Block, prices: bool, host: Arc<dyn Host>) -> anyhow::Result<Network> {
        let rpc = Arc::new(hosted(self.chain_id, host)?);
        let usual = Chain::for_terms(self.chain_id);
        let rules = Rules {
            terms: Terms {
                verification_gas: self.verification_gas,
                pre_verification_gas: self.pre_verification_gas.unwrap_or(usual.pre_verification_gas),
                priority_fee_wei: self.priority_fee_wei.unwrap_or(usual.priority_fee_wei),
                data_wei: 0,
            },
            attempt_every: self.in_flight_seconds.saturating_sub(self.pin_lag_seconds) / self.slot_seconds,
            pin_lag: self.pin_lag_seconds,
            ..Rules::without_terms(self.chain_id)
        };
        let Self { registry, validator_module, entry_point, hook, .. } = *self;
        // The package asks the hook for the first, and does not read the second.
        let attestation_center = Address::ZERO;
        let obls = Address::ZERO;
        Ok(Network {
            block: Block { rules: if prices { rules.with_prices(&rpc, block.hash).await } else { rules }, ..block },
            rpc,
            contracts: ContractsConfig { attestation_center, obls, hook, validator_module, registry, entry_point },
            schedule: Some(SlotSchedule {
                genesis_seconds: self.genesis_seconds,
                slot_seconds: self.slot_seconds.get(),
            }),
            first_block: self.first_block,
            operator: None,
            chains: Default::default(),
            account: None,
            flags: String::new(),
        })
    }
}
