//! Reads the settings of a network that a configuration names only by its endpoints and its AttestationCenter.

use std::path::Path;

use alloy::primitives::Address;
use ditto_chain::RpcUrl;
use ditto_config::presets::Preset;
use ditto_config::{ConfigError, Layers, Origin, is_example_address, urls};
use ditto_host::journald::print_warning;
use serde::Deserialize;
use serde_json::json;

use super::search::Depth;
use super::{Announcement, AnnouncementError, snapshot};

/// The addresses that the AttestationCenter knows. A table with one of them is a full configuration, and is not
/// completed.
const DERIVED_CONTRACTS: [&str; 3] = ["obls", "hook", "validator_module"];

/// Why an endpoint did not provide the settings.
#[derive(Debug, thiserror::Error)]
enum EndpointFailure {
    #[error("{0}")]
    Endpoint(String),
    #[error("{node} is on chain {chain}, so its table must be `[chains.{chain}]`")]
    OtherChain { node: RpcUrl, chain: u64 },
    #[error("{node} finds no AttestationCenter of a Ditto network at {address}")]
    OtherContract { node: RpcUrl, address: Address },
}

/// The target chain's table in a short configuration.
pub struct NamedNetwork {
    chain: u64,
    contract: Address,
    endpoints: Vec<RpcUrl>,
}

impl NamedNetwork {
    /// `None` if the configuration lists the network's contracts itself, or names no network.
    pub fn find(layers: &Layers) -> Result<Option<Self>, ConfigError> {
        let is_short = |chain: &u64| {
            let has = |name: &str| layers.has(&format!("chains.{chain}.contracts.{name}"));
            has("attestation_center") && !DERIVED_CONTRACTS.into_iter().any(has)
        };
        // The reader reports names that are no numbers.
        let mut chains = layers.names_in("chains").into_iter().filter_map(|name| name.parse().ok()).filter(is_short);
        let Some(chain) = chains.next() else { return Ok(None) };
        if let Some(second) = chains.next() {
            let key = format!("chains.{second}.contracts.attestation_center");
            return Err(
                layers.refuse(&key, format!("chain {chain} has one too; each target chain needs its own instance"))
            );
        }
        Ok(Some(Self { chain, contract: read_contract(layers, chain)?, endpoints: read_endpoints(layers, chain)? }))
    }

    /// Whether these are this network's settings.
    pub(super) fn matches(&self, announcement: &Announcement) -> bool {
        announcement.chain == self.chain && announcement.contract == self.contract
    }

    /// The settings from the first endpoint that has them. Failing that, those of the node's last start, unless every
    /// endpoint contradicts the file.
    pub(super) fn read(&self, depth: Depth, state_dir: &Path) -> Result<Announcement, ConfigError> {
        let ask = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.map_err(|error| vec![EndpointFailure::Endpoint(error.to_string())])?;
            runtime.block_on(self.ask_endpoints(depth, state_dir))
        };
        // A reload calls this inside a runtime, on whose thread no second one can run.
        let asked = std::thread::scope(|scope| scope.spawn(ask).join());
        let causes = match asked.unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
            Ok(announcement) => return Ok(announcement),
            Err(causes) => causes,
        };
        let is_any_silent = causes.iter().any(|cause| matches!(cause, EndpointFailure::Endpoint(_)));
        let causes = causes.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
        let problem = format!("cannot read the network's settings through `chains.{}.rpc`: {causes}", self.chain);
        if !is_any_silent {
            return Err(ConfigError::Announcement(problem));
        }
        match self.stored(state_dir) {
            Ok(announcement) => {
                print_warning(&format!("{problem}. Using those of the last start"));
                Ok(announcement)
            }
            Err(error) => Err(ConfigError::Announcement(format!("{problem}. {error}"))),
        }
    }

    /// The settings of the node's last start.
    pub(super) fn stored(&self, state_dir: &Path) -> Result<Announcement, snapshot::Unusable> {
        snapshot::load(state_dir, self.chain, self.contract)
    }

    async fn ask_endpoints(&self, depth: Depth, state_dir: &Path) -> Result<Announcement, Vec<EndpointFailure>> {
        let mut causes = Vec::new();
        let mut without_history = None;
        for node in &self.endpoints {
            match Announcement::latest(node, self.contract, depth, Some(state_dir)).await {
                Ok(Announcement { chain, .. }) | Err(AnnouncementError::Contract { chain, .. })
                    if chain != self.chain =>
                {
                    causes.push(EndpointFailure::OtherChain { node: node.clone(), chain });
                }
                // A later endpoint may keep older logs.
                Ok(announcement) if announcement.lacks_history() => without_history = Some(announcement),
                Ok(announcement) => return Ok(announcement),
                Err(AnnouncementError::Contract { address, .. }) => {
                    causes.push(EndpointFailure::OtherContract { node: node.clone(), address });
                }
                Err(AnnouncementError::Url(cause) | AnnouncementError::Node(cause)) => {
                    causes.push(EndpointFailure::Endpoint(cause))
                }
            }
        }
        without_history.ok_or(causes)
    }

    /// Fills in the required keys that only the network knows, so that all others can be checked without an endpoint. No node
    /// may run with the result.
    pub(super) fn add_placeholders(&self, layers: &mut Layers) -> Result<(), ConfigError> {
        /// Ethereum's, which allows the longest lags.
        const LONGEST_SLOT_SECONDS: u64 = 12;
        let slot_seconds = Preset::of(self.chain).map_or(LONGEST_SLOT_SECONDS, |preset| preset.slot_seconds);
        let mut values = vec![
            ("network.name".to_owned(), json!("unknown")),
            ("network.target_chain".to_owned(), json!(self.chain)),
            ("network.genesis_seconds".to_owned(), json!(1)),
            ("network.slot_seconds".to_owned(), json!(slot_seconds)),
        ];
        let contracts = DERIVED_CONTRACTS.into_iter().chain(["registry"]);
        let mut addresses: Vec<String> =
            contracts.map(|name| format!("chains.{}.contracts.{name}", self.chain)).collect();
        addresses.push("network.aggregator".to_owned());
        if layers.has("stake") {
            addresses.push("stake.governance".to_owned());
        }
        values.extend(addresses.into_iter().zip(1..).map(|(key, byte)| (key, json!(Address::repeat_byte(byte)))));
        for (key, value) in values {
            layers.set_if_absent(&key, value, &Origin::Default)?;
        }
        Ok(())
    }
}

fn read_contract(layers: &Layers, chain: u64) -> Result<Address, ConfigError> {
    let key = format!("chains.{chain}.contracts.attestation_center");
    // The parser's error could quote a key that was pasted here.
    match layers.get(&key).map(Address::deserialize) {
        Some(Ok(address)) if is_example_address(address) => Err(layers.refuse(
            &key,
            "this is the example's address; use the one that your network's governance publishes".to_owned(),
        )),
        Some(Ok(address)) => Ok(address),
        _ => Err(layers.refuse(&key, "write an address in quotation marks: 0x and 40 digits".to_owned())),
    }
}

fn read_endpoints(layers: &Layers, chain: u64) -> Result<Vec<RpcUrl>, ConfigError> {
    let key = format!("chains.{chain}.rpc");
    let endpoints = match layers.get(&key).map(ditto_chain::urls) {
        Some(Ok(endpoints)) if !endpoints.is_empty() => endpoints,
        _ => {
            return Err(layers
                .refuse(&key, "list the chain's JSON-RPC endpoints, such as [\"http://127.0.0.1:8545\"]".to_owned()));
        }
    };
    for (index, url) in endpoints.iter().enumerate() {
        urls::check(url, "http").map_err(|error| layers.refuse(&key, format!("entry {index}: {error}")))?;
    }
    Ok(endpoints)
}
