//! Reads a network's settings from its own contract, so that an endpoint's URL and the AttestationCenter's address
//! can replace a configuration file.
//!
//! The AttestationCenter itself uses the other contracts' addresses, the genesis time and the slots' length, so
//! these are certain. Its governance announced the rest there: the network's name, its aggregator, the registry,
//! rules that differ from the defaults, and the bootstrap addresses. Governance is not trusted with these: a registry
//! must have a release's code, and some values apply only after a [notice](guarded).

pub(crate) mod extensions;
mod flags;
mod follow;
pub(crate) mod guarded;
mod last_good;
mod notice;
mod past;
pub(crate) mod pending;
mod validation;

use alloy::primitives::{Address, B256, U64};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::internal::released;
use ditto_chain::{ChainConfig, Request, Rpc, RpcConfigError, RpcError, RpcUrl};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::internal::{adopt_founding_chains, adopt_route, announced_route};
use ditto_protocol::network::{Changes, Later, NetworkConfig};
use serde::Deserialize;
use serde_json::{Value, json};

use self::extensions::Extensions;
pub use self::extensions::{Addresses, change_settings, extension_lines};
pub use self::flags::{ContractFlags, parse_with_contract};
pub use self::follow::Follower;
use self::guarded::{Rules, is_guarded};
use self::notice::{NODE_SEARCH, Notice, QUICK_SEARCH};
pub use self::validation::{Announced, NOTICE_SLOTS, check_rules, validate};
use crate::config::{ConfigError, Difference, Layers};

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
    facts: Vec<(String, Value)>,
    schedule: SlotSchedule,
    /// The text in force; `None` if the stored one is broken, and no earlier one was found.
    text: Option<String>,
    broken: Option<String>,
    notice: Option<Notice>,
    /// The end of the notice, if the text before this one was not found.
    unexplained_until: Option<u64>,
    /// The changes that apply if the text would alter past slots, and the Unix time of the text.
    corrected: Option<(Changes, u64)>,
    /// The announced registry in force, if it does not have a release's code.
    foreign_registry: Option<Address>,
}

#[derive(Deserialize)]
struct Block {
    hash: B256,
}

impl Announcement {
    /// Reads the settings at the endpoint's latest block.
    ///
    /// # Errors
    /// Names the flag to correct.
    pub async fn read(node: &RpcUrl, contract: Address) -> Result<Self, AnnouncementError> {
        Self::latest(node, contract, NODE_SEARCH).await
    }

    async fn latest(node: &RpcUrl, contract: Address, requests: usize) -> Result<Self, AnnouncementError> {
        let table = ChainConfig::new(vec![node.clone()]);
        let client = |chain| {
            Rpc::new(chain, &table).map_err(|error| match error {
                RpcConfigError::Url { cause, .. } => AnnouncementError::Url(cause),
                RpcConfigError::Client { cause, .. } => AnnouncementError::Node(cause),
                error => AnnouncementError::Url(error.to_string()),
            })
        };
        // Only the endpoint knows which chain it is on, so the client is created for any chain.
        let asked = Request::new("eth_chainId", &json!([]));
        let chain = client(0)?.ask_for::<U64>(asked).await.map_err(unanswered)?.to();
        let latest = Request::new("eth_getBlockByNumber", &json!(["latest", false]));
        let rpc = client(chain)?;
        let Block { hash } = rpc.ask_for(latest).await.map_err(unanswered)?;
        Self::stored(&rpc, contract, hash).await?.in_force(&rpc, hash, requests).await.map_err(unanswered)
    }

    /// Reads the announcement at a block. The last good text replaces a broken one.
    ///
    /// # Errors
    /// When the endpoint does not answer, or the address has another contract.
    pub async fn at(rpc: &Rpc, contract: Address, block: B256) -> Result<Self, AnnouncementError> {
        Self::stored(rpc, contract, block).await?.in_force(rpc, block, QUICK_SEARCH).await.map_err(unanswered)
    }

    /// Adds what follows from earlier texts, with at most `requests` requests for each, and checks the registry's code.
    async fn in_force(self, rpc: &Rpc, block: B256, requests: usize) -> Result<Self, RpcError> {
        let mut announcement = self.or_last_good(rpc, block).await?;
        let mut recent = Vec::new();
        let notice = announcement.find_notice(rpc, block, requests, &mut recent).await?;
        announcement.corrected = past::corrected(&recent).zip(recent.first().map(|newest| newest.time));
        announcement.unexplained_until = notice.as_ref().filter(|it| it.settled.is_none()).map(|it| it.ends);
        // Only a node needs the earlier text to be safe.
        announcement.notice = notice.filter(|notice| notice.settled.is_some() || requests == NODE_SEARCH);
        let registry = announcement.announced().ok().and_then(|layers| layers.address(&announcement.registry_key()));
        if let Some(registry) = registry {
            let is_foreign = released(rpc, "WorkflowRegistry", registry, block).await?.is_none();
            announcement.foreign_registry = is_foreign.then_some(registry);
        }
        Ok(announcement)
    }

    /// Reads the contract's state without checking the text.
    async fn stored(rpc: &Rpc, contract: Address, block: B256) -> Result<Self, AnnouncementError> {
        let chain = rpc.chain();
        let center = Reader { rpc, contract, block };
        let (obls, hook, entry_point, genesis, slot_seconds, text) = futures::try_join!(
            center.read(AttestationCenter::oblsCall {}),
            center.read(AttestationCenter::hookCall {}),
            center.read(AttestationCenter::entryPointCall {}),
            center.read(AttestationCenter::genesisCall {}),
            center.read(AttestationCenter::slotSecondsCall {}),
            center.read(AttestationCenter::announcementCall {}),
        )?;
        let module = Reader { contract: hook, ..center }.read(DittoHook::moduleCall {}).await?;
        let of_chain = |key: &str| format!("chains.{chain}.contracts.{key}");
        let facts = vec![
            ("network.target_chain".to_owned(), json!(chain)),
            ("network.genesis_seconds".to_owned(), json!(genesis)),
            ("network.slot_seconds".to_owned(), json!(slot_seconds)),
            (of_chain("attestation_center"), json!(contract)),
            (of_chain("obls"), json!(obls)),
            (of_chain("hook"), json!(hook)),
            (of_chain("validator_module"), json!(module)),
            (of_chain("entry_point"), json!(entry_point)),
        ];
        let schedule = SlotSchedule { genesis_seconds: genesis, slot_seconds: slot_seconds.into() };
        Ok(Self {
            chain,
            contract,
            obls,
            facts,
            schedule,
            text: Some(text),
            broken: None,
            notice: None,
            unexplained_until: None,
            corrected: None,
            foreign_registry: None,
        })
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

    fn settled(&self) -> Option<&str> {
        self.notice.as_ref()?.settled.as_deref()
    }

    /// The text whose guarded values apply. The first one needs no notice.
    fn guarded_text(&self) -> &str {
        self.settled().filter(|text| !text.is_empty()).unwrap_or(self.text())
    }

    fn lacks_history(&self) -> bool {
        self.notice.is_some() && self.settled().is_none()
    }

    fn registry_key(&self) -> String {
        format!("chains.{}.contracts.registry", self.chain)
    }

    fn slot_at(&self, seconds: u64) -> Slot {
        self.schedule.slot_at_ms(seconds.saturating_mul(1_000)).unwrap_or_default()
    }

    /// The announced values that apply.
    fn announced(&self) -> Result<Layers, ConfigError> {
        let (mut layers, mut current, mut settled) = (Layers::new(), Layers::new(), Layers::new());
        // An edition that has begun stays.
        for (edition, from) in (2..).zip(self.notice.iter().flat_map(|notice| notice.editions)) {
            from.iter().try_for_each(|from| {
                layers.suggest(self.contract, &format!("network.edition_{edition}_from"), json!(from))
            })?;
        }
        current.announced(self.contract, self.text())?;
        // A chain that is new to the network has no earlier lag.
        let is_replaced = |key: &str| is_guarded(key, self.chain) && !key.ends_with(".pin_lag_seconds");
        current.drop_announced(is_replaced);
        settled.announced(self.contract, self.guarded_text())?.drop_announced(|key| !is_guarded(key, self.chain));
        layers.suggest_all(self.contract, &settled)?.suggest_all(self.contract, &current)?;
        layers.drop_announced(|key| self.foreign_registry.is_some() && key == self.registry_key());
        Ok(layers)
    }

    /// The editions and changes for a node with these rules.
    fn rules_for(&self, network: &NetworkConfig) -> Result<(Later, Changes), ConfigError> {
        let applied = self.announced()?;
        let changes = match &self.corrected {
            Some((changes, _)) => changes.clone(),
            None => self.extensions(self.text()).changes,
        };
        let Some(notice) = &self.notice else { return Ok((applied.later(), changes)) };
        let mut current = Layers::new();
        current.announced(self.contract, self.text())?;
        let Later { edition_2_pre_verification_gas, edition_2_priority_fee_wei, .. } = current.later();
        let later = Later { edition_2_pre_verification_gas, edition_2_priority_fee_wei, ..applied.later() };
        // Without an earlier text, the node's own rules are the limit.
        let is_known = self.settled().is_some_and(|text| !text.is_empty());
        let own = Later { edition_2_pre_verification_gas: None, edition_2_priority_fee_wei: None, ..later };
        let old = self.extensions(self.settled().unwrap_or_default()).changes;
        let settled = Rules::new(network, if is_known { applied.later() } else { own }, old);
        Ok((later, Rules::new(network, later, changes).within(&settled, self.slot_at(notice.ends) + 1)))
    }

    /// Makes the announced editions and changes apply to all clones of `network`. Without a good text, they keep what
    /// they have.
    pub fn adopt(&self, network: &NetworkConfig) {
        self.adopt_route(network);
        let (Some(_), Ok((later, changes))) = (&self.text, self.rules_for(network)) else { return };
        let lines = extension_lines(&Addresses::default(), &changes);
        if network.adopted.replace(later) {
            tracing::info!(rules = %json!(later), "adopted the announced rules of the network");
        }
        let founding = self.announced().map(|layers| layers.names_in("chains")).unwrap_or_default();
        // An empty text announces nothing.
        if !founding.is_empty() {
            adopt_founding_chains(network, founding.iter().filter_map(|id| id.parse().ok()).collect());
        }
        if network.adopt_changes(changes) {
            tracing::info!(changes = lines.trim_end(), "adopted the announced changes of rules");
        }
    }

    fn adopt_route(&self, network: &NetworkConfig) {
        let (known, extensions) = (announced_route(&network.adopted), self.extensions(self.text()));
        let is_good = self.text.is_some() && extensions.check_builders(self.chain).is_ok();
        let route = if is_good { extensions.submission } else { known.clone().unwrap_or_default() };
        if known.unwrap_or_default() != route {
            tracing::info!(route = %json!(route), "the network announces a route, for submitters without their own");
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

    /// The announced rules that are newer than the first release.
    ///
    /// # Errors
    /// When the announcement is not a valid configuration.
    pub fn later(&self) -> Result<Later, ConfigError> {
        let announced = self.layers()?;
        Ok(announced.later())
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
        let broken = || ConfigError::Announcement(self.broken.clone().unwrap_or_default());
        self.text.as_ref().ok_or_else(broken)?;
        if !layers.has(&self.registry_key()) {
            if let Some(registry) = self.foreign_registry {
                return Err(ConfigError::Announcement(format!(
                    "the announced registry {registry} does not have the code of any release, so it could publish workflows \
                     for other people's accounts. Ask governance; to trust it anyway, set `{}`",
                    self.registry_key()
                )));
            }
            if self.lacks_history() {
                return Err(ConfigError::Announcement(NO_HISTORY.to_owned()));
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
    // By default, the later rules are not set.
    let usual = |name: &String| default.get(name).cloned().unwrap_or_default();
    let rules = found.as_object().into_iter().flatten();
    let rules = rules.map(|(name, found)| (format!("network.{name}"), found.clone(), usual(name)));
    let lag = (
        format!("chains.{}.pin_lag_seconds", network.target_chain),
        json!(target.pin_lag_seconds),
        json!(ChainConfig::new(Vec::new()).pin_lag_seconds),
    );
    let beyond = rules.chain([lag]).filter(|(_, found, default)| found != default);
    beyond.map(|(key, found, default_value)| Difference { key, found, told: default_value }).collect()
}

/// The chain id is the value being queried, so an error that mentions one would mislead.
fn unanswered(error: RpcError) -> AnnouncementError {
    AnnouncementError::Node(match error {
        RpcError::Transport { urls, cause, .. } => format!("{urls} does not answer: {cause}"),
        error => error.to_string(),
    })
}

/// Reads one contract at one block.
#[derive(Clone, Copy)]
struct Reader<'a> {
    rpc: &'a Rpc,
    contract: Address,
    block: B256,
}

impl Reader<'_> {
    async fn read<C: SolCall>(&self, call: C) -> Result<C::Return, AnnouncementError> {
        self.rpc.call(self.contract, &call, self.block).await.map_err(|cause| match cause {
            // The contract has no such function, or the address has no contract.
            cause @ (RpcError::Reverted(_) | RpcError::Shape { .. }) => {
                AnnouncementError::Contract { address: self.contract, chain: self.rpc.chain(), cause }
            }
            cause => unanswered(cause),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const CENTER: Address = Address::repeat_byte(0xac);
    const OBLS: Address = Address::repeat_byte(0x0b);

    /// A network whose announcement has one rule that differs from the default.
    fn announced() -> Announcement {
        let facts = vec![
            ("network.target_chain".to_owned(), json!(31_337)),
            ("network.genesis_seconds".to_owned(), json!(1_700_000_000)),
            ("chains.31337.contracts.obls".to_owned(), json!(OBLS)),
        ];
        let text = "[network]\nname = 'ditto'\nfallback_delay_ms = 750\n[p2p]\nbootstrap = ['/ip4/192.0.2.1/tcp/1']\n";
        let schedule = SlotSchedule { genesis_seconds: 1_700_000_000, slot_seconds: 2 };
        let (text, broken, notice, foreign_registry) = (Some(text.to_owned()), None, None, None);
        Announcement {
            chain: 31_337,
            contract: CENTER,
            obls: OBLS,
            facts,
            schedule,
            text,
            broken,
            notice,
            unexplained_until: None,
            corrected: None,
            foreign_registry,
        }
    }

    fn network(more: Value) -> NetworkConfig {
        let mut rules = json!({
            "name": "ditto", "target_chain": 31_337, "genesis_seconds": 1_700_000_000, "slot_seconds": 2, "aggregator": CENTER,
            "fallback_delay_ms": 750,
        });
        rules.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        serde_json::from_value(rules).unwrap()
    }

    #[test]
    fn every_rule_that_differs_is_named_with_both_values() {
        let config = |network: NetworkConfig, obls: String| json!({ "network": network, "chains": { "31337": { "contracts": { "obls": obls } } }, "p2p": { "bootstrap": [] } });
        let differing = |config: &Value| {
            let found = announced().differing(config).unwrap();
            found.into_iter().map(|one| (one.key, one.found, one.told)).collect::<Vec<_>>()
        };
        let good = config(network(json!({})), OBLS.to_string().to_uppercase().replace("0X", "0x"));
        assert_eq!(differing(&good), [], "nodes may have different bootstrap addresses, and case does not matter");
        let wrong = config(network(json!({ "fallback_delay_ms": 500, "genesis_seconds": 1 })), CENTER.to_string());
        assert_eq!(
            differing(&wrong),
            [
                ("chains.31337.contracts.obls".to_owned(), json!(CENTER.to_string()), json!(OBLS)),
                ("network.fallback_delay_ms".to_owned(), json!(500), json!(750)),
                ("network.genesis_seconds".to_owned(), json!(1), json!(1_700_000_000)),
            ]
        );
    }

    #[test]
    fn an_unannounced_rule_is_reported_unless_it_is_the_default() {
        let mut target = ChainConfig::new(Vec::new());
        assert_eq!(announced().unannounced(&network(json!({})), &target).unwrap(), []);
        target.pin_lag_seconds = 3;
        let found = announced().unannounced(&network(json!({ "set_settles_blocks": 900 })), &target).unwrap();
        let found: Vec<_> = found.iter().map(|one| (one.key.as_str(), one.found.clone(), one.told.clone())).collect();
        let settles = ("network.set_settles_blocks", json!(900), json!(128));
        assert_eq!(found, [settles, ("chains.31337.pin_lag_seconds", json!(3), json!(1))]);
        let later =
            announced().unannounced(&network(json!({ "edition_2_from": 9 })), &ChainConfig::new(Vec::new())).unwrap();
        assert_eq!((later[0].key.as_str(), &later[0].told), ("network.edition_2_from", &Value::Null));
    }
}
