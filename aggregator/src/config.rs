//! The aggregator's configuration: a TOML file, overridden by environment variables (`DITTO_`), overridden by
//! flags.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use alloy::primitives::{Address, B256};
use alloy::signers::Signer as _;
use alloy::signers::local::PrivateKeySigner;
use ditto_announcement::{Announcement, ContractFlags, read_with_state};
use ditto_chain::{ChainConfig, ContractsConfig};
use ditto_config::{ConfigError, Layers, Loaded};
use ditto_keys::keystore::{KeyKind, SecretError, SecretSource};
use ditto_p2p::P2pConfig;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_service::{Role, find_state_dir, own_layers};
use ditto_settlement::ChallengesConfig;
pub use ditto_settlement::config::{
    CollectionConfig, EvidenceConfig, LedgerConfig, StagesConfig, StandbyConfig, SubmissionConfig, Tuning,
    VerificationConfig,
};
use ditto_telemetry::TelemetryConfig;
use ditto_tx::Signer;
use ditto_tx::web3signer::{self, Web3Signer};
use serde::{Deserialize, Serialize};

/// Prefix of the aggregator's environment variables.
pub const ENV_PREFIX: &str = "DITTO_";
/// The variable that names the configuration file; not a configuration key itself.
pub const ENV_FILE: &str = "DITTO_CONFIG";

/// The aggregator's whole configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AggregatorConfig {
    /// The network's rules, equal on every node.
    pub network: NetworkConfig,
    /// Chains by EIP-155 id. The network's target chain must be here, with its contracts.
    pub chains: BTreeMap<u64, ChainConfig>,
    /// Peer-to-peer networking. The aggregator is the network's bootstrap node.
    #[serde(default)]
    pub p2p: P2pConfig,
    /// Metrics, health, status and log.
    #[serde(default)]
    pub telemetry: TelemetryConfig,
    /// Directory of the ledger and the p2p key.
    #[serde(default = "AggregatorConfig::default_state_dir")]
    pub state_dir: PathBuf,
    /// Locations of the keys, never the keys themselves.
    #[serde(default)]
    pub keys: KeysConfig,
    /// Sizes of the stages.
    #[serde(default)]
    pub stages: StagesConfig,
    /// Limits on messages from peers.
    #[serde(default)]
    pub collection: CollectionConfig,
    /// Timing of vote verification, and bans.
    #[serde(default)]
    pub verification: VerificationConfig,
    /// How certificates are submitted.
    #[serde(default)]
    pub submission: SubmissionConfig,
    /// Whether this is the network's aggregator or a standby.
    #[serde(default)]
    pub standby: StandbyConfig,
    /// The ledger.
    #[serde(default)]
    pub ledger: LedgerConfig,
    /// Storage of proven faults.
    #[serde(default)]
    pub evidence: EvidenceConfig,
    /// Sending proofs of operators' double signing.
    #[serde(default)]
    pub challenges: ChallengesConfig,
}

/// The `[keys]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct KeysConfig {
    /// The ECDSA key that pays for submissions and identifies the aggregator to its peers; its address is
    /// `network.aggregator`.
    pub submitter: SecretSource,
    /// Signs instead of `submitter`, which is then not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub web3signer: Option<web3signer::Config>,
}

impl Default for KeysConfig {
    /// The keystore's path in the packages.
    fn default() -> Self {
        Self { submitter: SecretSource::file("/etc/ditto/submitter.json"), web3signer: None }
    }
}

/// Why the submitter key cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// It cannot be read.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// It is not a valid key.
    #[error("`keys.submitter`: not a secp256k1 key (zero, or not below the group's order)")]
    Invalid,
    /// It is not the aggregator's key.
    #[error(
        "`keys.submitter` is the key of {found}, but `network.aggregator` is {expected}: give this node the \
         aggregator's key, or have governance announce a change to this one"
    )]
    NotTheAggregator {
        found: Address,
        /// The network's aggregator.
        expected: Address,
    },
    /// A standby with the aggregator's key would use the same nonces for other transactions.
    #[error(
        "`keys.submitter` is the aggregator's key ({found}), and `standby.rank` is not 0: give a standby the delegated \
         signer's key of an operator, or set the rank to 0 where no other process uses this key"
    )]
    TheAggregator { found: Address },
}

/// Why the submitter, local or remote, cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SignerError {
    #[error(transparent)]
    Local(#[from] KeyError),
    #[error(transparent)]
    Remote(#[from] web3signer::Error),
    /// The remote key is not the one for this node's role.
    #[error("{}", .0.to_string().replace("keys.submitter", "keys.web3signer.address"))]
    RemoteKey(KeyError),
}

/// Extends a log filter: a directive for this crate also holds for the crate of the pipeline.
#[must_use]
pub fn with_pipeline(filter: &str) -> String {
    let mut extended = String::new();
    // These come first, because a later directive for the same crate replaces an earlier one.
    for directive in filter.split(',') {
        if let Some(rest) = directive.trim().strip_prefix("ditto_aggregator") {
            extended += &format!("ditto_settlement{rest},");
        }
    }
    extended + filter
}

impl AggregatorConfig {
    fn default_state_dir() -> PathBuf {
        Role::Aggregator.default_state_dir()
    }

    /// Loads and checks the configuration. It reads the network's settings if `contract` names an AttestationCenter, or
    /// if the configuration names nothing else of its network.
    ///
    /// # Errors
    /// Names the key, its source and the fix.
    pub fn load(
        file: Option<&Path>,
        overrides: &[(String, String)],
        contract: &ContractFlags,
    ) -> Result<Loaded<Self>, ConfigError> {
        let mut overrides = overrides.to_vec();
        let state_dir = contract.contract_addr.and_then(|_| find_state_dir(Role::Aggregator, file, &overrides));
        let from_flags = contract.read_with_state(&mut overrides, state_dir.as_deref())?;
        let mut layers = own_layers(Role::Aggregator, file, &overrides)?;
        if from_flags.is_some() {
            return Self::from_layers(layers, from_flags);
        }
        let named = contract.read_named(&mut layers, &Self::default_state_dir())?;
        Self::from_layers(layers, named.as_ref())
    }

    fn from_layers(mut layers: Layers, announcement: Option<&Announcement>) -> Result<Loaded<Self>, ConfigError> {
        if let Some(announcement) = announcement {
            ditto_announcement::with_any_registry(announcement).lay(&mut layers)?;
            // The aggregator reads neither the registry nor other chains.
            let target = format!("chains.{}.", announcement.chain);
            layers.drop_announced(|key| {
                key == "registry_first_block" || (key.starts_with("chains.") && !key.starts_with(&target))
            });
        }
        layers.presets("submission")?.defaults("stages", &StagesConfig::default())?;
        let mut loaded = layers.load_node::<Self>()?;
        loaded.value.submission.resolve(loaded.origins.contains_key("submission.max_fee_wei"));
        check(&loaded)?;
        if let Some(announcement) = announcement {
            announcement.adopt(&loaded.value.network);
        }
        Ok(loaded)
    }

    /// The target chain's table and contracts. `None` only for an unchecked configuration.
    #[must_use]
    pub fn target(&self) -> Option<(&ChainConfig, &ContractsConfig)> {
        let chain = self.chains.get(&self.network.target_chain)?;
        Some((chain, chain.contracts.as_ref()?))
    }

    #[must_use]
    pub fn tuning(&self) -> Tuning {
        let Self { stages, collection, verification, ledger, evidence, .. } = *self;
        let submission = self.submission.clone();
        Tuning { stages, collection, verification, submission, ledger, evidence }
    }

    /// The domain for which signatures are valid. `None` only for an unchecked configuration.
    #[must_use]
    pub fn domain(&self) -> Option<SigningDomain> {
        let (_, contracts) = self.target()?;
        Some(SigningDomain {
            chain_id: self.network.target_chain,
            attestation_center: contracts.attestation_center,
            entry_point: contracts.entry_point,
        })
    }

    /// Opens the submitter's key, local or remote. It must be the network aggregator's key; for a standby, it must not be.
    ///
    /// # Errors
    /// Names the key and the fix.
    pub fn signer(&self) -> Result<Signer, SignerError> {
        self.check_signer(self.open_signer()?)
    }

    /// Like [`Self::signer`], but also accepts a key to which governance has announced a change.
    ///
    /// # Errors
    /// Names the key and the fix.
    pub async fn announced_submitter(&self) -> Result<Signer, SignerError> {
        let signer = self.open_signer()?;
        if self.standby.rank == 0 && self.check_submitter(signer.address()).is_err() {
            self.adopt_announcement().await;
        }
        self.check_signer(signer)
    }

    /// Opens the submitter's key without comparing it with the network's.
    ///
    /// # Errors
    /// Names the key and the fix.
    pub fn open_signer(&self) -> Result<Signer, SignerError> {
        Ok(match &self.keys.web3signer {
            Some(remote) => Web3Signer::new(remote)?.into(),
            None => self.local_key()?.into(),
        })
    }

    fn check_signer(&self, signer: Signer) -> Result<Signer, SignerError> {
        match self.check_submitter(signer.address()) {
            Ok(()) => Ok(signer),
            Err(error) if self.keys.web3signer.is_some() => Err(SignerError::RemoteKey(error)),
            Err(error) => Err(SignerError::Local(error)),
        }
    }

    /// Adopts the announced changes, if an endpoint answers.
    pub async fn adopt_announcement(&self) {
        let Some((chain, contracts)) = self.target() else { return };
        for node in &chain.rpc {
            match read_with_state(node, contracts.attestation_center, &self.state_dir).await {
                Ok(announcement) if announcement.chain == self.network.target_chain => {
                    return announcement.adopt(&self.network);
                }
                Ok(_) => {}
                Err(error) => tracing::warn!(%error, "cannot look for an announced change of the aggregator"),
            }
        }
    }

    fn local_key(&self) -> Result<PrivateKeySigner, KeyError> {
        let secret = self.keys.submitter.load_key("keys.submitter", KeyKind::Ecdsa)?;
        let signer = PrivateKeySigner::from_bytes(&B256::from(*secret.expose())).map_err(|_cause| KeyError::Invalid)?;
        Ok(signer.with_chain_id(Some(self.network.target_chain)))
    }

    fn check_submitter(&self, found: Address) -> Result<(), KeyError> {
        let slot = self.network.schedule().slot_at_ms(SystemClock.now_ms()).unwrap_or_default();
        let is_standby = self.standby.rank != 0;
        let is_aggregator_key = self.network.aggregators(slot).contains(&found);
        if !is_standby && !is_aggregator_key {
            return Err(KeyError::NotTheAggregator { found, expected: self.network.at(slot).aggregator });
        }
        if is_standby && is_aggregator_key {
            return Err(KeyError::TheAggregator { found });
        }
        Ok(())
    }
}

/// Refuses values that are well-formed but cannot work.
fn check(loaded: &Loaded<AggregatorConfig>) -> Result<(), ConfigError> {
    let config = &loaded.value;
    let target = config.network.target_chain;
    let Some(chain) = config.chains.get(&target) else {
        let cause = format!("the target chain has no table; add `[chains.{target}]` with `rpc` and `contracts`");
        return Err(loaded.refuse("network.target_chain", cause));
    };
    if chain.contracts.is_none() {
        let key = format!("chains.{target}.contracts");
        return Err(loaded.refuse(&key, "missing; the target chain needs the addresses of Ditto's contracts"));
    }
    for (id, chain) in &config.chains {
        if chain.rpc.is_empty() {
            return Err(loaded.refuse(&format!("chains.{id}.rpc"), "empty; give at least one http(s) URL"));
        }
    }
    if config.network.slot_seconds == 0 {
        return Err(loaded.refuse("network.slot_seconds", "a slot lasts at least one second"));
    }
    if config.network.aggregator.is_zero() {
        return Err(loaded.refuse("network.aggregator", "zero; give the address of the aggregator's submitter key"));
    }
    config.p2p.validate().map_err(|error| loaded.refuse(&format!("p2p.{}", error.field), error))?;
    let at_least_one = [
        ("collection.max_batches", config.collection.max_batches as u64),
        ("collection.max_proposals_per_performer", config.collection.max_proposals_per_performer as u64),
        ("stages.drain_ms", config.stages.drain_ms),
    ];
    for (key, value) in at_least_one {
        if value == 0 {
            return Err(loaded.refuse(key, "zero; give at least 1"));
        }
    }
    config.submission.check().map_err(|(key, cause)| loaded.refuse(key, cause))
}

#[cfg(test)]
mod tests;
