//! Compares this configuration's rules and contracts with the network's: with its own contract, and with the nodes that answer. `doctor`,
//! `config check` and a running operator all show the result of this one comparison.
//!
//! Nodes compare only a hash of their rules when they connect, so no message shows which rule differs.

use ditto_announcement::{Announcement, AnnouncementError, beyond_defaults};
use ditto_chain::ChainConfig;
use ditto_config::presets::Preset;
use ditto_config::{ConfigError, Difference, Origin};
use ditto_p2p::{OthersRules, P2pConfig, rules_of_bootstrap};
use ditto_protocol::network::NetworkConfig;
use serde_json::Value;

use crate::doctor::chain::{Chains, to_write};
use crate::doctor::finding::Findings;

const SECTION: &str = "network";
/// The key of the block at which a node starts to read the registry.
const FIRST_BLOCK: &str = "registry_first_block";
/// The key of a difference in the rules as a whole, if other nodes differ in an unidentified rule.
const ALL_RULES: &str = "network";

/// The settings that all nodes of a network must share.
#[derive(Clone, Copy)]
pub struct Shared<'a> {
    /// The rules.
    pub network: &'a NetworkConfig,
    /// The chains; the target chain's table has the contracts.
    pub chains: &'a Chains,
    /// Where this node begins to read the registry; `None` if it does not read it.
    pub first_block: Option<u64>,
}

/// Result of comparing a configuration with its network.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Compared {
    /// Values that differ from the network's, so that this node's votes are lost.
    pub differing: Vec<Difference>,
    /// Rules that differ from the usual value, and that nothing confirms.
    pub unconfirmed: Vec<Difference>,
    /// Rules that the configuration omits and adopts from the network.
    pub adopted: Vec<Difference>,
    /// Whether the network's contract was read.
    pub contract: Contract,
    /// Whether other nodes have these rules.
    pub nodes: OthersRules,
    /// The problem of a broken announcement.
    pub broken: Option<String>,
}

/// Whether the network's contract was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contract {
    /// Its settings were read.
    Read,
    /// No endpoint answers, for this reason.
    Silent(String),
    /// It is not an AttestationCenter, or its settings cannot be read.
    Stranger(String),
}

impl Default for Contract {
    fn default() -> Self {
        Self::Silent("not asked yet".to_owned())
    }
}

/// Queries the network's AttestationCenter through the first node that answers.
pub async fn compare(own: Shared<'_>) -> Compared {
    let target = own.network.target_chain;
    let configured = own.chains.get(&target).and_then(|chain| Some((chain, chain.contracts?)));
    let Some((chain, contracts)) = configured else {
        return own.without_contract(Contract::Silent("no contracts are configured".to_owned()));
    };
    let mut last_failure = "there is no node to ask".to_owned();
    for node in &chain.rpc {
        match Announcement::read(node, contracts.attestation_center).await {
            Ok(announced) if announced.chain != target => {
                last_failure = format!("{node} is on chain {}, not {target}", announced.chain)
            }
            Ok(announced) => return own.against(&announced),
            // Another chain has no such contract, or another one at its address.
            Err(AnnouncementError::Contract { chain, .. }) if chain != target => {
                last_failure = format!("{node} is on chain {chain}, not {target}");
            }
            Err(error @ AnnouncementError::Contract { .. }) => return own.refused(&error),
            Err(AnnouncementError::Url(cause) | AnnouncementError::Node(cause)) => last_failure = cause,
        }
    }
    own.without_contract(Contract::Silent(last_failure))
}

impl<'a> Shared<'a> {
    /// Compares with an announcement.
    #[must_use]
    pub fn against(self, announced: &Announcement) -> Compared {
        self.try_compare(announced).unwrap_or_else(|error| self.without_contract(Contract::Stranger(error.to_string())))
    }

    /// The result if the address has another contract.
    #[must_use]
    pub fn refused(self, error: &AnnouncementError) -> Compared {
        let cause = match error {
            AnnouncementError::Contract { address, cause, .. } => {
                format!("{address} is not the AttestationCenter of a Ditto network: {cause}")
            }
            error => error.to_string(),
        };
        self.without_contract(Contract::Stranger(cause))
    }

    /// The result without network access: only the differences from the usual values.
    #[must_use]
    pub fn offline(self) -> Compared {
        self.without_contract(Contract::Silent("it was not asked".to_owned()))
    }

    fn try_compare(self, announced: &Announcement) -> Result<Compared, ConfigError> {
        let all = serde_json::json!({ "network": self.network, "chains": self.chains, FIRST_BLOCK: self.first_block });
        let mut differing = announced.differing(&all)?;
        differing.retain(|difference| difference.key != FIRST_BLOCK || self.begins_too_late(&difference.told));
        differing.retain(|difference| !self.belongs_to_unread_chain(&difference.key));
        let (adopted, differing) = differing.into_iter().partition(Difference::is_adopted);
        let unconfirmed = match self.target() {
            Some(target) => announced.unannounced(self.network, target)?,
            None => Vec::new(),
        };
        let broken = announced.broken().map(str::to_owned);
        Ok(Compared { differing, unconfirmed, adopted, contract: Contract::Read, nodes: OthersRules::Unknown, broken })
    }

    /// A node that does not read the registry runs no workflows, and so needs no table for the chains that they read.
    fn belongs_to_unread_chain(self, key: &str) -> bool {
        let has_table = self.chains.keys().any(|chain| key.starts_with(&format!("chains.{chain}.")));
        self.first_block.is_none() && key.starts_with("chains.") && !has_table
    }

    /// An earlier block is as good: it only takes longer to read.
    fn begins_too_late(self, announced: &Value) -> bool {
        self.first_block.zip(announced.as_u64()).is_some_and(|(own, announced)| own > announced)
    }

    fn without_contract(self, contract: Contract) -> Compared {
        let preset = Preset::of(self.network.target_chain);
        let mut unconfirmed = self.beyond_defaults();
        // Every node that uses the preset has this value.
        let usual = |difference: &Difference| preset.and_then(|preset| preset.rule(&difference.key));
        unconfirmed.retain(|difference| usual(difference).is_none_or(|usual| difference.found != usual));
        Compared { unconfirmed, contract, ..Compared::default() }
    }

    fn beyond_defaults(self) -> Vec<Difference> {
        self.target().map_or_default(|target| beyond_defaults(self.network, target))
    }

    fn target(self) -> Option<&'a ChainConfig> {
        self.chains.get(&self.network.target_chain)
    }

    fn realm(self) -> String {
        self.target().map_or_default(|target| self.network.realm(target))
    }
}

impl Compared {
    /// Adds the rules that other nodes reported. Their id shows whether any rule differs, not which.
    #[must_use]
    pub fn with_nodes(mut self, own: Shared<'_>, nodes: OthersRules) -> Self {
        match (&nodes, own.target()) {
            // Their id covers all rules that prevent nodes from connecting.
            (OthersRules::Same, _) => self.unconfirmed.retain(|difference| !difference.keeps_apart()),
            (OthersRules::Other(realm), Some(_)) if !self.differing.iter().any(Difference::keeps_apart) => {
                self.differing.push(Difference {
                    key: ALL_RULES.to_owned(),
                    found: own.realm().into(),
                    told: realm.clone().into(),
                });
            }
            _ => {}
        }
        self.nodes = nodes;
        self
    }
}

/// Asks the network's contract, and the bootstrap nodes.
pub async fn ask(own: Shared<'_>, p2p: &P2pConfig) -> Compared {
    let realm = own.realm();
    let nodes = rules_of_bootstrap(p2p, &realm, own.network.target_chain);
    let (compared, nodes) = futures::join!(compare(own), nodes);
    compared.with_nodes(own, nodes)
}

/// Describes a difference, for people.
#[must_use]
pub fn in_words(difference: &Difference) -> String {
    format!("it is {} here, and {} in the network", format_value(&difference.found), format_value(&difference.told))
}

/// The consequence of a difference.
#[must_use]
pub fn consequence(difference: &Difference) -> &'static str {
    if difference.keeps_apart() {
        "nodes with other rules cannot connect, so its votes are lost"
    } else if difference.key == FIRST_BLOCK {
        "workflows that were published before are unknown here, and votes on them are lost"
    } else {
        "from the slot on in which the two differ, its votes are lost"
    }
}

/// Describes a rule that nothing confirms.
#[must_use]
pub fn describe_unconfirmed(difference: &Difference) -> String {
    format!(
        "it is {}, and {} by default. Every operator must have the same, or its votes are lost",
        format_value(&difference.found),
        format_value(&difference.told)
    )
}

/// The advice that makes the configuration match the network.
#[must_use]
pub fn remedy(difference: &Difference) -> String {
    if difference.key == ALL_RULES {
        return "Compare `ditto-operator config show` with another operator's: everything in `[network]`, and the target chain's \
                `contracts` and `pin_lag_seconds`, must be equal."
            .to_owned();
    }
    format!("{}, as the network has it.", to_write(&difference.key, &difference.told))
}

fn format_value(value: &Value) -> String {
    match value {
        Value::Null => "not set".to_owned(),
        Value::String(text) => text.clone(),
        value => value.to_string(),
    }
}

/// The comparison for `config check`.
#[derive(Debug, Default)]
pub struct Checked {
    /// Differences with which the votes are lost.
    pub wrong: Vec<String>,
    /// Rules that nothing confirms.
    pub doubtful: Vec<String>,
    /// The source that the rules were compared with.
    pub asked: String,
}

impl Compared {
    /// The comparison for `config check`. `origin` returns the source of a key. A value from the announcement needs no
    /// confirmation.
    #[must_use]
    pub fn checked(&self, own: Shared<'_>, origin: impl Fn(&str) -> Origin) -> Checked {
        let describe = |difference: &Difference, what: String| match difference.key.as_str() {
            ALL_RULES => format!("`[network]`: {what}"),
            key => format!("`{key}` ({}): {what}", origin(key)),
        };
        let wrong = |difference| {
            describe(
                difference,
                format!("{}; {}. {}", in_words(difference), consequence(difference), remedy(difference)),
            )
        };
        let unconfirmed =
            self.unconfirmed.iter().filter(|difference| !matches!(origin(&difference.key), Origin::Contract(_)));
        let mut checked = Checked {
            wrong: self.differing.iter().map(wrong).collect(),
            doubtful: unconfirmed.map(|difference| describe(difference, describe_unconfirmed(difference))).collect(),
            asked: "as in the network's contract".to_owned(),
        };
        match (&self.contract, &self.nodes) {
            (Contract::Stranger(cause), _) => {
                checked.wrong.push(format!("`chains.{}.contracts`: {cause}", own.network.target_chain));
            }
            (_, OthersRules::Same) => checked.asked = "as the network's nodes have them".to_owned(),
            (Contract::Silent(cause), _) => {
                checked.asked = format!("not compared with the network's own contract: {cause}");
            }
            (Contract::Read, _) => {}
        }
        let was_compared = self.contract == Contract::Read || self.nodes == OthersRules::Same;
        if was_compared && !checked.doubtful.is_empty() {
            checked.asked += "; not those of the warnings above";
        }
        checked.doubtful.extend(self.broken.clone());
        checked
    }

    /// Reports the differences.
    pub fn report(&self, findings: &mut Findings, own: Shared<'_>) {
        const RULES: &str = "rules and contracts";
        if let Some(problem) = &self.broken {
            findings.warn(SECTION, "announcement", problem, "Change nothing on this node.");
        }
        for rule in &self.adopted {
            findings.ok(
                SECTION,
                rule.key.clone(),
                format!("{}, from the network's announcement", format_value(&rule.told)),
            );
        }
        for difference in &self.differing {
            findings.fail(
                SECTION,
                difference.key.clone(),
                format!("{}: {}", in_words(difference), consequence(difference)),
                remedy(difference),
            );
        }
        for difference in &self.unconfirmed {
            let fix = "Is it so in your network's announcement?";
            findings.warn(SECTION, difference.key.clone(), describe_unconfirmed(difference), fix);
        }
        let name = &own.network.name;
        let id = id(own.network, own.chains);
        match (&self.contract, &self.nodes) {
            (Contract::Stranger(cause), _) => {
                let fix =
                    "Correct `attestation_center` in the target chain's contracts; your network's announcement has it.";
                findings.fail(SECTION, RULES, cause, fix);
            }
            _ if !self.differing.is_empty() => {}
            (_, OthersRules::Same) => {
                findings.ok(SECTION, RULES, format!("as the nodes of {name} have them; network id {id}"))
            }
            (Contract::Read, _) => {
                findings.ok(
                    SECTION,
                    RULES,
                    format!("as the AttestationCenter of {name} reports them; network id {id}"),
                );
            }
            (Contract::Silent(cause), _) => {
                findings.skip(SECTION, RULES, format!("the network's contract cannot be asked: {cause}"));
            }
        }
    }
}

/// Compares the settings with the network's, and reports the differences.
pub async fn examine(findings: &mut Findings, own: Shared<'_>, p2p: &P2pConfig) {
    ask(own, p2p).await.report(findings, own);
}

/// The beginning of the id that `/status` shows; nodes connect if theirs are equal.
#[must_use]
pub fn id(network: &NetworkConfig, chains: &Chains) -> String {
    chains.get(&network.target_chain).map_or_else(String::new, |chain| network.id(chain).to_string())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::Address;
    use serde_json::json;

    use super::*;
    use crate::doctor::finding::Status;

    fn rules(more: &[(&str, u64)]) -> NetworkConfig {
        let mut rules = json!({ "name": "x", "target_chain": 1, "genesis_seconds": 1, "slot_seconds": 2, "aggregator": Address::ZERO });
        for (name, value) in more {
            rules[*name] = json!(value);
        }
        serde_json::from_value(rules).unwrap()
    }

    fn difference(key: &str) -> Difference {
        Difference { key: key.into(), found: json!(500), told: json!(750) }
    }

    #[test]
    fn a_rule_that_differs_is_a_failure_with_both_values_and_the_line_to_write() {
        let difference = difference("network.fallback_delay_ms");
        let detail = in_words(&difference);
        assert!(detail.contains("500 here") && detail.contains("750 in the network"), "{detail}");
        assert!(remedy(&difference).contains("In `[network]`, write `fallback_delay_ms = 750`"));
        let (network, chains) = (rules(&[]), Chains::new());
        let own = Shared { network: &network, chains: &chains, first_block: None };
        let statuses = |compared: Compared| {
            let mut findings = Findings::default();
            compared.report(&mut findings, own);
            findings.list().iter().map(|finding| finding.status).collect::<Vec<_>>()
        };
        let read = || Compared { contract: Contract::Read, ..Compared::default() };
        assert_eq!(statuses(Compared { differing: vec![difference.clone()], ..read() }), [Status::Fail]);
        assert_eq!(statuses(Compared { unconfirmed: vec![difference], ..read() }), [Status::Warn, Status::Ok]);
        assert_eq!(statuses(Compared::default()), [Status::Skip]);
        let stranger = Contract::Stranger("no such function".into());
        assert_eq!(statuses(Compared { contract: stranger, ..Compared::default() }), [Status::Fail]);
    }

    #[test]
    fn a_later_rule_is_not_reported_as_preventing_connections() {
        assert!(consequence(&difference("network.ranks")).contains("cannot connect"));
        for key in ["network.edition_2_from", "registry_first_block"] {
            let text = consequence(&difference(key));
            assert!(!text.contains("connect") && text.contains("votes"), "{key}: {text}");
        }
    }

    #[test]
    fn other_nodes_confirm_or_refute_an_unannounced_rule() {
        let network = rules(&[("attempts", 5)]);
        let chains = Chains::from([(1, ChainConfig::new(Vec::new()))]);
        let own = Shared { network: &network, chains: &chains, first_block: None };
        let asked = |nodes| own.offline().with_nodes(own, nodes).checked(own, |_| Origin::Flag);
        let doubted = asked(OthersRules::Unknown);
        assert!(doubted.wrong.is_empty() && doubted.doubtful[0].starts_with("`network.attempts`"), "{doubted:?}");
        let announced = own.offline().checked(own, |_| Origin::Contract(Address::ZERO));
        assert!(announced.doubtful.is_empty(), "{announced:?}");
        let confirmed = asked(OthersRules::Same);
        assert!(confirmed.wrong.is_empty() && confirmed.doubtful.is_empty(), "{confirmed:?}");
        let wrong = asked(OthersRules::Other(rules(&[]).realm(&chains[&1])));
        assert!(wrong.wrong[0].starts_with("`[network]`") && wrong.doubtful == doubted.doubtful, "{wrong:?}");
        assert!(wrong.wrong[0].contains("config show"), "{wrong:?}");
    }
}
