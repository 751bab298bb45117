//! The network file's tables. `template.toml` documents every key.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use alloy::primitives::aliases::{U88, U96};
use ditto_protocol::DEFAULT_SERVICE_GAS;
use ditto_protocol::network::{Changes, NetworkConfig};
use serde::{Deserialize, Serialize};

use crate::revisions::Revisions;

/// The schema of a number that may be too large for a TOML integer.
#[derive(schemars::JsonSchema)]
#[schemars(inline, extend("type" = ["integer", "string"]))]
struct Whole;

/// Declares tables that refuse unknown keys.
macro_rules! tables {
    ($($table:item)*) => {$(
        #[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
        #[serde(deny_unknown_fields)]
        $table
    )*};
}

tables! {
    /// The intended state of a network.
    pub struct Spec {
        #[schemars(with = "String")]
        pub founder: Address,
        pub registry_first_block: u64,
        pub aggregator_deadline_seconds: u32,
        /// The gas of each executed operation, at the base fee, that funds `[rewards]`: at most 20,000.
        /// The default is 4,000 if `network.edition_5_from` is 0. Other networks keep their fee.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub service_fee_gas: Option<u16>,
        /// With `[rewards]`: an executor loses its earnings of an epoch in which it is certified idle. A change applies
        /// from the epoch after next.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub idle_executors_forfeit: bool,
        pub network: NetworkConfig,
        pub chains: BTreeMap<u64, Chain>,
        #[serde(default)]
        pub p2p: P2p,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub submission: Option<ditto_protocol::network::Route>,
        #[serde(default, skip_serializing_if = "Changes::is_empty")]
        pub changes: Changes,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub predecessor: Option<Predecessor>,
        pub sets: Sets,
        pub task_definitions: BTreeMap<u16, TaskDefinition>,
        pub gas_terms: Option<GasTerms>,
        pub vaults: Option<Vaults>,
        /// In a network that an earlier release founded: deploys the revised DittoEntryPoint beside the first one, and
        /// announces it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub revised_entry_point: bool,
        #[serde(default, skip_serializing_if = "Revisions::is_default")]
        pub revisions: Revisions,
        pub stake: Option<Stake>,
        pub rewards: Option<Rewards>,
        pub challenges: Option<Challenges>,
        pub stakers: Option<Stakers>,
        /// On a further target chain, this replaces `stake.rescuer`, whose Safe may not exist there. Default: none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<String>")]
        pub rescuer: Option<Address>,
        /// Further target chains by id. Each takes the keys of this file, and shares its stake.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        pub targets: BTreeMap<u64, Spec>,
    }

    /// The network whose registry and executions this one continues.
    pub struct Predecessor {
        #[schemars(with = "String")]
        pub attestation_center: Address,
        #[schemars(with = "String")]
        pub registry: Address,
    }

    pub struct Chain {
        pub pin_lag_seconds: u64,
    }

    #[derive(Default)]
    pub struct P2p {
        pub bootstrap: Option<Vec<String>>,
        #[schemars(with = "Option<Vec<String>>")]
        pub whitelist: Option<Vec<Address>>,
        pub max_message_bytes: Option<u32>,
    }

    pub struct Sets {
        pub settle_seconds: u32,
        pub grace_seconds: u32,
    }

    pub struct TaskDefinition {
        pub active: bool,
        pub approve: [u32; 2],
        pub reject: [u32; 2],
        pub max_attesters: u16,
        #[serde(default)]
        #[schemars(with = "Whole")]
        pub minimum_power: U96,
        #[serde(default)]
        #[schemars(with = "Whole")]
        pub minimum_attester_power: U96,
    }

    pub struct GasTerms {
        pub reserve_base: u32,
        pub reserve_per_operation: u32,
        pub alone: u32,
        pub per_operation: u32,
        pub base: u32,
    }

    pub struct Vaults {
        pub slot_blocks: u16,
        pub epoch_slots: u16,
        #[schemars(with = "Whole")]
        pub entry_deposit_wei: U96,
        #[serde(default)]
        #[schemars(with = "Whole")]
        pub minimum_power: U96,
        pub terms: ExecutionTerms,
        pub ceilings: ExecutionTerms,
    }

    pub struct ExecutionTerms {
        pub fixed_fee_wei: u64,
        pub fixed_gas: u32,
        pub uncompensated_gas: u32,
        pub failure_share_bps: u16,
        pub max_priority_fee_wei: u64,
    }

    pub struct Stake {
        pub chain: u64,
        #[schemars(with = "String")]
        pub allocation_manager: Address,
        #[schemars(with = "String")]
        pub delegation_manager: Address,
        #[schemars(with = "String")]
        pub avs_directory: Address,
        #[serde(default)]
        pub metadata_uri: String,
        #[serde(default)]
        #[schemars(with = "String")]
        pub rescuer: Address,
        #[serde(default)]
        #[schemars(with = "String")]
        pub slashed_to: Address,
        pub settle_seconds: u32,
        #[schemars(with = "Whole")]
        pub minimum_power: U96,
        #[schemars(with = "Whole")]
        pub maximum_power: U96,
        pub members: u16,
        #[serde(default)]
        pub unslashable_share_bps: u16,
        pub permissionless: bool,
        #[schemars(with = "BTreeMap<String, Whole>")]
        pub weights: BTreeMap<Address, U88>,
    }

    pub struct Rewards {
        pub epoch_seconds: u32,
        pub rates: Rates,
        pub ceilings: Rates,
    }

    pub struct Rates {
        pub performer_wei: u64,
        pub attesters_wei: u64,
        pub aggregator_wei: u64,
    }

    pub struct Challenges {
        pub challengeable_seconds: u32,
        pub refusable_seconds: u32,
        pub slash_bps: u16,
        /// The most of an operator's stake that any slasher can take in 18 days. Only a successor network can change it.
        /// The default is 2,000. Contracts up to release 1.0.0-rc.3 have no cap.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub max_slash_bps: Option<u16>,
        pub bounty_wei: u64,
        #[serde(default)]
        pub penalty_cap_bps: u16,
        #[serde(default)]
        pub dissent_bps: u16,
        #[serde(default)]
        pub rejected_bps: u16,
    }

    pub struct Stakers {
        #[schemars(with = "String")]
        pub rewards_coordinator: Address,
        #[schemars(with = "String")]
        pub token: Address,
        #[schemars(with = "String")]
        pub payer: Address,
        #[schemars(with = "Whole")]
        pub units_per_ether: U96,
        /// Opts in to EigenLayer's protocol fee, which it takes out of each payment.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub protocol_fee: bool,
    }
}

/// Warns of a committee so small that a minority of the power often holds a quorum of its seats.
pub(crate) fn small_committee(seats: u16) -> Option<String> {
    (1..32)
        .contains(&seats)
        .then(|| format!("with `max_attesters = {seats}`, a minority can draw enough seats to approve alone"))
}

impl Spec {
    /// The service fee that the hook should have; `None` to keep its present one.
    pub(crate) fn service_fee(&self) -> Option<u16> {
        // A network that was founded without the default must not get it unasked.
        let has_default = self.rewards.is_some() && self.network.editions().service_fee_since() == 0;
        self.service_fee_gas.or(has_default.then_some(DEFAULT_SERVICE_GAS))
    }
}
