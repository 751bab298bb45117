//! Reads a network's settings from its own contract, so that an endpoint's URL and the AttestationCenter's address
//! can replace a configuration file.
//!
//! The AttestationCenter itself uses the other contracts' addresses, the genesis time and the slots' length, so
//! these are certain. Its governance announced the rest there: the network's name, its aggregator, the registry,
//! rules that differ from the defaults, and the bootstrap addresses. Governance is not trusted with these: a registry
//! must be [a release's](origin), some values apply only after a [notice](guarded), and none changes [the past](past).

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

mod contracts;
mod extensions;
#[cfg(not(target_family = "wasm"))]
mod files;
#[cfg(not(target_family = "wasm"))]
mod flags;
#[cfg(not(target_family = "wasm"))]
mod follow;
mod guarded;
mod history;
#[cfg(not(target_family = "wasm"))]
pub mod named;
mod notice;
mod origin;
mod pages;
mod past;
mod pending;
#[cfg(not(target_family = "wasm"))]
mod powers;
#[cfg(not(target_family = "wasm"))]
mod progress;
#[cfg(test)]
mod properties;
mod reads;
mod search;
#[cfg(not(target_family = "wasm"))]
mod show;
#[cfg(not(target_family = "wasm"))]
mod snapshot;
mod stored;
#[cfg(not(target_family = "wasm"))]
mod tracker;
mod validation;
#[cfg(not(target_family = "wasm"))]
mod with_state;

use std::path::Path;

use alloy::primitives::{Address, B256};
use ditto_chain::{ChainConfig, LATEST, Rpc, RpcConfigError, RpcError, RpcUrl, released};
use ditto_config::{ConfigError, Difference, Layers};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::{Changes, NetworkConfig, adopt_founding_chains, adopt_route, announced_route};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use self::contracts::{ContractsError, check_contracts};
use self::extensions::Extensions;
pub use self::extensions::{Addresses, EXTENSION_MARK, announced_changes, change_settings, extension_lines};
#[cfg(not(target_family = "wasm"))]
pub use self::flags::{ContractFlags, parse_with_contract};
#[cfg(not(target_family = "wasm"))]
pub use self::follow::{Follower, follow_announced_editions, follow_for_signing, follow_for_submitting};
use self::guarded::is_guarded;
pub use self::guarded::{NOTICE_SECONDS, earliest_edition_start, needs_notice};
use self::history::{Entry, History, Text, followed};
use self::notice::{Notice, Settled};
pub use self::origin::{Deployer, FOUNDER_PREFIX, Review, founder};
use self::past::Timeline;
pub use self::pending::{
    NOTICED_KINDS, Noticed, foreign_power_source, noticed, noticed_on_l1, read_quickly, settled_text, with_any_registry,
};
#[cfg(not(target_family = "wasm"))]
pub use self::powers::UsedPowers;
use self::search::{Depth, Search};
use self::stored::endpoint_error;
use self::validation::parse;
pub use self::validation::{Announced, NOTICE_SLOTS, check_rules, validate};
#[cfg(not(target_family = "wasm"))]
pub use self::with_state::{missing_history, read_with_state, report_with_state};

const NO_HISTORY: &str = "the announcement is less than seven days old, and the endpoint does not return the one before it, \
                          whose fees and registry apply until then; use an endpoint that keeps older logs";

/// Why a network's settings cannot be read from its contract.
#[derive(Debug, thiserror::Error)]
pub enum AnnouncementError {
    /// The URL is invalid.
    #[error("the endpoint's URL (`--node-url`) is invalid: {0}")]
    Url(String),
    /// The endpoint does not answer.
    #[error("cannot read the network's settings from `--node-url`: {0}")]
    Node(String),
    /// The address has another contract, or none.
    #[error(
        "{address} on chain {chain} is not the AttestationCenter of a Ditto network: {cause}. Take the address from your \
         network's announcement for `--contract-addr`"
    )]
    Contract {
        /// The given address.
        address: Address,
        /// The endpoint's chain.
        chain: u64,
        /// The cause.
        cause: RpcError,
    },
}

/// The settings in an AttestationCenter.
#[derive(Clone, Debug, PartialEq)]
pub struct Announcement {
    /// The target chain's EIP-155 id.
    pub chain: u64,
    contract: Address,
    obls: Address,
    /// The values that the contracts themselves use, by configuration key.
    facts: Vec<(String, Value)>,
    schedule: SlotSchedule,
    /// The text in force; `None` if the stored one is broken, and no earlier one was found.
    text: Option<String>,
    /// Why nodes do not follow the stored text.
    broken: Option<String>,
    /// The Unix time of the stored text, which contracts from before release 0.4 lack. Owners leave those
    /// networks, and governance founds their successors, with this release.
    announced_at: Option<u64>,
    /// The texts that were read, the oldest first.
    entries: Vec<Entry>,
    notice: Option<Notice>,
    /// Whether it was read for a command that signs no votes, and so works without the earlier texts.
    is_for_report: bool,
    /// The announced registry in force, if nodes do not trust it.
    foreign_registry: Option<(Address, RegistryFault)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
enum RegistryFault {
    #[error("does not have the code of any release")]
    Code,
    #[error("was not created by the network's deployer, and the endpoint's logs do not show it as the first registry")]
    Origin,
}

impl Announcement {
    /// Reads the settings at the endpoint's latest block.
    ///
    /// # Errors
    /// Names the flag to correct.
    pub async fn read(node: &RpcUrl, contract: Address) -> Result<Self, AnnouncementError> {
        Self::latest(node, contract, Depth::Node, None).await
    }

    async fn latest(
        node: &RpcUrl,
        contract: Address,
        depth: Depth,
        state_dir: Option<&Path>,
    ) -> Result<Self, AnnouncementError> {
        let table = ChainConfig::new(vec![node.clone()]);
        let client = |chain| {
            Rpc::new(chain, &table).map_err(|error| match error {
                RpcConfigError::Url { cause, .. } => AnnouncementError::Url(cause),
                RpcConfigError::Client { cause, .. } => AnnouncementError::Node(cause),
                error => AnnouncementError::Url(error.to_string()),
            })
        };
        // Only the endpoint knows which chain it is on, so the client is created for any chain.
        let rpc = client(client(0)?.chain_id().await.map_err(endpoint_error)?)?;
        let hash = rpc.header(LATEST).await.map_err(endpoint_error)?.hash;
        Self::stored(&rpc, contract, hash).await?.in_force(&rpc, hash, depth, state_dir).await.map_err(endpoint_error)
    }

    /// Reads the announcement at a block. The last good text replaces a broken one.
    ///
    /// # Errors
    /// When the endpoint does not answer, or the address has another contract.
    pub async fn at(rpc: &Rpc, contract: Address, block: B256) -> Result<Self, AnnouncementError> {
        Self::stored(rpc, contract, block)
            .await?
            .in_force(rpc, block, Depth::Report, None)
            .await
            .map_err(endpoint_error)
    }

    /// Reads the earlier texts to find the values in force, and checks the registry. It resumes the history in
    /// `state_dir`, if there is one.
    async fn in_force(self, rpc: &Rpc, block: B256, depth: Depth, state_dir: Option<&Path>) -> Result<Self, RpcError> {
        let search = Search::new(&self, rpc, block, state_dir).await?;
        let second_search = search.clone();
        #[cfg(not(target_family = "wasm"))]
        let history = match state_dir.and_then(|directory| tracker::load(&directory.join(tracker::FILE), &self)) {
            Some(stored) => search.resume(&stored).await?,
            None => search.read(depth).await?,
        };
        #[cfg(target_family = "wasm")]
        let history = search.read(depth).await?;
        let is_for_report = matches!(depth, Depth::Report | Depth::Show);
        let mut announcement = Self { is_for_report, ..self.clone() }.with_history(&history);
        let registry = announcement.announced().ok().and_then(|layers| layers.address(&self.registry_key()));
        let Some(registry) = registry else { return Ok(announcement) };
        // A full node has dropped the block's state during a long search. A registry's code and origin do not change.
        let block = if depth == Depth::Report { block } else { rpc.header(LATEST).await?.hash };
        let is_unconfirmed = depth == Depth::Show && announcement.lacks_history();
        if released(rpc, "WorkflowRegistry", registry, block).await?.is_none() {
            announcement.foreign_registry = Some((registry, RegistryFault::Code));
        } else if depth != Depth::Report
            && !is_unconfirmed
            && !announcement.is_trusted_registry(rpc, registry, block).await?
        {
            // It may be the first one of a network that was deployed by other means.
            let history = second_search.read(Depth::Whole).await?;
            // On earlier contracts, governance can become the quorum sooner than it could replace the registry.
            let is_first = self
                .with_history(&history)
                .first_registry()
                .map_or(history.announced_at.is_none(), |first| first == registry);
            announcement.foreign_registry = if is_first { None } else { Some((registry, RegistryFault::Origin)) };
        }
        Ok(announcement)
    }

    /// Replaces the contract's text by the last one of this history that nodes follow.
    fn with_history(mut self, history: &History) -> Self {
        let texts = followed(&history.entries);
        let good = texts.last().map(|newest| newest.entry.text.clone());
        if good != self.text {
            let parsed = parse(self.contract, self.text(), self.chain, self.schedule);
            let meanwhile = if good.as_ref().is_some_and(|text| !text.is_empty()) {
                "The last good one applies"
            } else {
                "The endpoint's logs have no good one"
            };
            let problem = match parsed {
                Ok(parsed) => parsed.missing,
                Err(error) => Some(error),
            };
            self.broken = problem.map(|error| {
                format!("the network's announcement is broken: {error}. {meanwhile}; ask governance to correct it")
            });
        }
        Self { text: good, notice: notice::at(&texts, history.time), entries: history.entries.clone(), ..self }
    }

    fn texts(&self) -> Vec<Text<'_>> {
        followed(&self.entries)
    }

    /// The deployer that proves the origin of the network's contracts.
    #[must_use]
    pub fn deployer(&self) -> Deployer {
        Deployer::derive(self.chain, self.text())
    }

    /// The registry with which the network began, if the texts reach back that far.
    fn first_registry(&self) -> Option<Address> {
        let mut before_gap = self.texts().into_iter().take_while(|text| text.unknown_since.is_none());
        before_gap.find(|text| text.content.is_complete).map(|text| text.content.announced.registry)
    }

    /// Whether a registry with a release's code has a safe origin. A foreign constructor could have published workflows
    /// for existing accounts in it.
    async fn is_trusted_registry(&self, rpc: &Rpc, registry: Address, block: B256) -> Result<bool, RpcError> {
        if !self.gives_notice() || self.first_registry() == Some(registry) {
            return Ok(true);
        }
        if Deployer::derive(self.chain, self.guarded_text())
            .arguments(rpc, "WorkflowRegistry", registry, block)
            .await?
            .is_some()
        {
            return Ok(true);
        }
        origin::is_recorded_registry(rpc, self.contract, registry, block).await
    }

    /// The text in force.
    #[must_use]
    pub fn text(&self) -> &str {
        self.text.as_deref().unwrap_or_default()
    }

    #[must_use]
    pub fn schedule(&self) -> SlotSchedule {
        self.schedule
    }

    /// The problem, if the text that the contract stores is not the one in force.
    #[must_use]
    pub fn broken(&self) -> Option<&str> {
        self.broken.as_deref()
    }

    /// The announced addresses. Those on L1 change only after the notice.
    #[must_use]
    pub fn addresses(&self) -> Addresses {
        let Addresses { l1_chain, avs_governance, l1_obls, .. } = self.extensions(self.guarded_text()).addresses;
        Addresses { l1_chain, avs_governance, l1_obls, ..self.extensions(self.text()).addresses }
    }

    fn extensions(&self, text: &str) -> Extensions {
        // These texts have been parsed before.
        Extensions::read(self.contract, text).unwrap_or_default()
    }

    /// During a notice, the earlier text whose guarded values apply.
    fn settled(&self) -> Option<Text<'_>> {
        let Settled::Text(index) = self.notice?.settled else { return None };
        self.texts().get(index).copied()
    }

    /// The text whose guarded values apply. The first one needs no notice.
    fn guarded_text(&self) -> &str {
        let has_known_notice = self.notice.is_some_and(|notice| notice.settled != Settled::Unknown);
        let first =
            if has_known_notice { self.texts().into_iter().find(|text| !text.entry.text.is_empty()) } else { None };
        let settled = self.settled().filter(|text| !text.entry.text.is_empty());
        settled.or(first).map_or(self.text(), |text| &text.entry.text)
    }

    fn gives_notice(&self) -> bool {
        self.entries.last().is_some_and(|entry| entry.needs_notice)
    }

    /// Whether the rules depend on a text that the endpoint did not return.
    fn lacks_history(&self) -> bool {
        let has_gap = self.entries.iter().any(|entry| entry.unknown_since.is_some());
        let lacks_text = self.text.is_none() && self.gives_notice() && has_gap;
        lacks_text || self.notice.is_some_and(|notice| notice.settled == Settled::Unknown)
    }

    /// The network's identity in stored files: the chain, the AttestationCenter and its genesis time.
    fn network(&self) -> (u64, Address, u64) {
        (self.chain, self.contract, self.schedule.genesis_seconds)
    }

    fn registry_key(&self) -> String {
        format!("chains.{}.contracts.registry", self.chain)
    }

    fn slot_at(&self, seconds: u64) -> Slot {
        self.schedule.slot_at_ms(seconds.saturating_mul(1_000)).unwrap_or_default()
    }

    /// The announced values that apply.
    fn announced(&self) -> Result<Layers, ConfigError> {
        let mut layers = Layers::new();
        for (edition, from) in past::editions(&self.texts()).iter() {
            if let Some(from) = from {
                layers.suggest(self.contract, &format!("network.{}", EditionStarts::key(edition)), json!(from))?;
            }
        }
        let mut current = Layers::new();
        current.announced(self.contract, self.text())?;
        // A chain that is new to the network has no earlier lag.
        let is_replaced = |key: &str| is_guarded(key, self.chain) && !key.ends_with(".pin_lag_seconds");
        current.drop_announced(is_replaced);
        let mut settled = Layers::new();
        settled.announced(self.contract, self.guarded_text())?.drop_announced(|key| !is_guarded(key, self.chain));
        layers.suggest_all(self.contract, &settled)?.suggest_all(self.contract, &current)?;
        if self.foreign_registry.is_some() {
            layers.drop_announced(|key| key == self.registry_key());
        }
        Ok(layers)
    }

    /// The announced table, with the editions that apply, and the changes for a node with these rules.
    fn rules_for(&self, network: &NetworkConfig) -> (NetworkConfig, Changes) {
        let notice = if self.is_for_report { None } else { self.notice };
        Timeline::new(network, &self.texts()).rules(notice)
    }

    /// Makes the announced editions and changes apply to all clones of `network`. Without a good text, they keep what
    /// they have.
    pub fn adopt(&self, network: &NetworkConfig) {
        #[cfg(not(target_family = "wasm"))]
        self.adopt_route(network);
        if self.text.is_none() {
            return;
        }
        let (table, changes) = self.rules_for(network);
        let lines = extension_lines(&Addresses::default(), &changes);
        if network.adopt_table(&table) {
            // Outside the macro, because it makes hash tables. In a simulation, the log level would otherwise change their order.
            let rules = json!(table);
            tracing::info!(%rules, "adopted the announced rules of the network");
        }
        let founding = self.announced().map_or_default(|layers| layers.names_in("chains"));
        // An empty text announces nothing.
        if !founding.is_empty() {
            adopt_founding_chains(network, founding.iter().filter_map(|id| id.parse().ok()).collect());
        }
        if network.adopt_changes(changes) {
            tracing::info!(changes = lines.trim_end(), "adopted the announced changes of rules");
        }
    }

    #[cfg(not(target_family = "wasm"))]
    fn adopt_route(&self, network: &NetworkConfig) {
        let previous = announced_route(&network.adopted);
        let extensions = self.extensions(self.text());
        let is_good = self.text.is_some() && extensions.check_builders(self.chain).is_ok();
        let route = if is_good { extensions.submission } else { previous.clone().unwrap_or_default() };
        if previous.unwrap_or_default() != route {
            let route = json!(route);
            tracing::info!(%route, "the network announces a route, for submitters without their own");
        }
        adopt_route(&network.adopted, route);
    }

    /// The network's settings without any other source.
    fn layers(&self) -> Result<Layers, ConfigError> {
        let mut layers = Layers::new();
        layers.certain(self.contract, self.facts.iter().cloned())?.suggest_all(self.contract, &self.announced()?)?;
        Ok(layers)
    }

    /// Compares a whole configuration (as JSON) with the network's rules and contracts, and returns the
    /// differences. Nodes that differ in one of them do not connect, or disagree. Bootstrap addresses may differ.
    ///
    /// # Errors
    /// When the announcement is not a valid configuration.
    pub fn differing(&self, config: &Value) -> Result<Vec<Difference>, ConfigError> {
        let announced = self.layers()?;
        let mut differing = announced.differing(config);
        differing.retain(|difference| !difference.key.starts_with("p2p."));
        Ok(differing)
    }

    /// The rules that the configuration changes from the default and the contract does not announce. Nodes that
    /// read the network's settings only from its contract use the default.
    ///
    /// # Errors
    /// When the announcement is not a valid configuration.
    pub fn unannounced(&self, network: &NetworkConfig, target: &ChainConfig) -> Result<Vec<Difference>, ConfigError> {
        let announced = self.layers()?;
        let mut unannounced = beyond_defaults(network, target);
        unannounced.retain(|difference| !announced.has(&difference.key));
        Ok(unannounced)
    }

    /// Adds the settings to a configuration. Values that the contract uses have the highest priority, announced
    /// values the lowest.
    ///
    /// # Errors
    /// When the announcement is not a valid configuration, or contains a node-specific value.
    pub fn lay(&self, layers: &mut Layers) -> Result<(), ConfigError> {
        let has_usable_text = self.text.as_ref().is_some_and(|text| !text.is_empty() || self.broken.is_none());
        if !has_usable_text {
            return Err(ConfigError::Announcement(self.broken.clone().unwrap_or_default()));
        }
        if !layers.has(&self.registry_key()) {
            if self.lacks_history() && !self.is_for_report {
                return Err(ConfigError::Announcement(NO_HISTORY.to_owned()));
            }
            if let Some((registry, fault)) = self.foreign_registry {
                return Err(ConfigError::Announcement(format!(
                    "the announced registry {registry} {fault}, so it could publish workflows for other people's accounts. \
                     Ask governance; to trust it anyway, set `{}`",
                    self.registry_key()
                )));
            }
        }
        layers.certain(self.contract, self.facts.iter().cloned())?.suggest_all(self.contract, &self.announced()?)?;
        // An operator opts into following stake by giving L1's endpoints.
        if let Addresses { avs_governance: Some(governance), l1_chain: Some(chain), .. } = self.addresses()
            && layers.has("stake")
        {
            layers.suggest(self.contract, "stake.governance", json!(governance))?;
            layers.suggest(self.contract, "stake.chain", json!(chain))?;
        }
        Ok(())
    }
}

/// The rules that a configuration changes from the default. The default is their `told` value.
#[must_use]
pub fn beyond_defaults(network: &NetworkConfig, target: &ChainConfig) -> Vec<Difference> {
    let found = serde_json::to_value(network).unwrap_or_default();
    // Values without a default are copied; all others are read again.
    let bare = json!({
        "name": network.name, "target_chain": network.target_chain, "genesis_seconds": network.genesis_seconds,
        "slot_seconds": network.slot_seconds, "aggregator": network.aggregator,
    });
    let default = serde_json::from_value::<NetworkConfig>(bare).and_then(serde_json::to_value).unwrap_or_default();
    let mut differences = Vec::new();
    let mut compare = |key: String, found: Value, told: Value| {
        if found != told {
            differences.push(Difference { key, found, told });
        }
    };
    for (name, value) in found.as_object().into_iter().flatten() {
        // By default, the optional rules are not set.
        compare(format!("network.{name}"), value.clone(), default.get(name).cloned().unwrap_or_default());
    }
    let default_lag = ChainConfig::new(Vec::new()).pin_lag_seconds;
    compare(
        format!("chains.{}.pin_lag_seconds", network.target_chain),
        json!(target.pin_lag_seconds),
        json!(default_lag),
    );
    differences
}

#[cfg(test)]
mod tests;
