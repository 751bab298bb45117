//! The contracts that enforce the protocol on a target chain.

use alloy_core::primitives::{Address, address};
use serde::{Deserialize, Serialize};

/// Addresses of Ditto's contracts on a target chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContractsConfig {
    /// AttestationCenter: verifies certificates.
    #[schemars(with = "String")]
    pub attestation_center: Address,
    /// OBLS: operator sets.
    #[schemars(with = "String")]
    pub obls: Address,
    /// DittoHook: hands approved operations to the EntryPoint.
    #[schemars(with = "String")]
    pub hook: Address,
    /// DittoValidatorModule: the module that smart accounts install.
    #[schemars(with = "String")]
    pub validator_module: Address,
    /// WorkflowRegistry: code, policies and workflows.
    #[schemars(with = "String")]
    pub registry: Address,
    /// EntryPoint v0.7.
    #[serde(default = "ContractsConfig::canonical_entry_point")]
    #[schemars(with = "String")]
    pub entry_point: Address,
}

impl ContractsConfig {
    fn canonical_entry_point() -> Address {
        address!("0000000071727De22E5E9d8BAf0edAc6f37da032")
    }
}

/// The target chain's settings that are part of the network id ([`crate::network::NetworkConfig::id`]).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TargetChain {
    /// Ditto's contracts on it.
    pub contracts: Option<ContractsConfig>,
    /// Seconds between a slot's pin and its start.
    pub pin_lag_seconds: u64,
}
