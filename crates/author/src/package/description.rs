//! A network as `workflow network` describes it to dapps. It has no endpoints, because dapps publish it.

use std::sync::Arc;

use alloy::primitives::Address;
use anyhow::{Context, ensure};
use ditto_chain::{ContractsConfig, Host, hosted};
use ditto_protocol::Chain;
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::edition::{EDITIONS, edition_number};
use ditto_protocol::network::{Edition, EditionStarts};
use ditto_protocol::terms::Terms;
use serde::{Deserialize, Serialize};

use crate::chain::block::{Block, Rules};
use crate::chain::factory::announced_factory;
use crate::chain::locate::announced_for;
use crate::chain::network::Network;
use crate::model::manifest::ManifestError;

/// Earlier releases wrote none of the optional keys.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Description {
    chain_id: u64,
    /// The released package refuses a number above 3.
    edition: usize,
    /// The package of 0.4 refuses a number above 4.
    protocol_edition: Option<usize>,
    /// The package of 1.0.0-rc.1 refuses a number above 5.
    newest_edition: Option<usize>,
    /// Since when the network follows the sixth edition, in Unix seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    sixth_edition_since: Option<u64>,
    /// The same for the seventh edition. The package of 1.0.0-rc.2 ignores it.
    #[serde(skip_serializing_if = "Option::is_none")]
    seventh_edition_since: Option<u64>,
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
        // Both are optional in a description, so a failed read only leaves them out.
        let chains = announced_for(&network.rpc, &network.contracts, &network.block).await.unwrap_or_default().chains;
        let account_factory = announced_factory(network).await.ok();
        ensure!(
            network.block.rules.edition.rules().second_sdk,
            "the npm package does not support networks of the first edition"
        );
        let (schedule, in_flight_seconds) = (network.schedule.zip(network.under_way_seconds()))
            .context("the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`")?;
        let contracts = network.contracts;
        let Rules { edition, terms, pin_lag, .. } = network.block.rules;
        Ok(Self {
            chain_id: network.rpc.chain(),
            edition: edition_number(edition.min(Edition::Three)),
            protocol_edition: Some(edition_number(edition.min(Edition::Four))),
            newest_edition: Some(edition_number(edition.min(Edition::Five))),
            sixth_edition_since: network.block.rules.edition_since(Edition::Six),
            seventh_edition_since: network.block.rules.edition_since(Edition::Seven),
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

    /// The starts of the editions that have begun, in Unix seconds. They are zero up to the edition that has a number.
    fn starts(&self) -> Result<EditionStarts, ManifestError> {
        let number = self.newest_edition.or(self.protocol_edition).unwrap_or(self.edition);
        if !(2..=EDITIONS.len()).contains(&number) {
            return Err(ManifestError::new("network.edition", "this package does not support it"));
        }
        Ok(EditionStarts::from_fn(|edition| match edition {
            _ if edition_number(edition) <= number => Some(0),
            Edition::Six => self.sixth_edition_since,
            Edition::Seven => self.seventh_edition_since,
            _ => None,
        }))
    }

    /// The network at this block. Only a caller that computes costs needs `prices`.
    pub(super) async fn open(&self, block: Block, prices: bool, host: Arc<dyn Host>) -> anyhow::Result<Network> {
        let starts = self.starts()?;
        let edition = starts.edition(u64::MAX);
        let rpc = Arc::new(hosted(self.chain_id, host)?);
        let usual = Chain::for_terms(self.chain_id, edition);
        let rules = Rules {
            edition,
            starts,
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
        // Nothing that the package does reads these two.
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
