//! Loads an announcement's text by itself. Nodes use this to recognise a broken one, and governance before it sends
//! one.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_chain::ChainConfig;
use ditto_config::{ConfigError, Layers, Lint, Origin};
#[cfg(not(target_family = "wasm"))]
use ditto_p2p::P2pConfig;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::{Change, Changes, NetworkConfig};
use serde::Deserialize;
use serde_json::{Value, json};

use super::extensions::{Addresses, CHANGEABLE_RULES, Extensions};

/// Least number of slots between an announcement and a change in it. Nodes poll three times meanwhile.
pub const NOTICE_SLOTS: u64 = 10;

/// Longest time for which missed events can still trigger a workflow, in slots: a day of twelve-second slots.
const MAX_CATCH_UP: u64 = 7_200;

/// Most slots of validity and most attempts that a change may set. Operators keep the state of 64 slots, and evaluate
/// every attempt in every slot.
const MAX_CHANGED_COUNT: u64 = 60;

/// WebAssembly has no peers and submits nothing, so it checks neither this table nor the builders.
#[cfg(target_family = "wasm")]
type P2pConfig = Value;

/// The content of a valid announcement.
#[derive(Clone, Debug, PartialEq)]
pub struct Announced {
    /// The founding rules; [`NetworkConfig::at`] applies the changes.
    pub network: NetworkConfig,
    pub registry: Address,
    pub first_block: Option<u64>,
    pub addresses: Addresses,
    pub changes: Changes,
    /// By chain id.
    pub pin_lags: BTreeMap<u64, u64>,
    pub p2p: P2pConfig,
}

/// The part of a node's configuration that an announcement can set.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SharedConfig {
    network: NetworkConfig,
    chains: BTreeMap<u64, ChainConfig>,
    registry_first_block: Option<u64>,
    #[serde(default)]
    p2p: P2pConfig,
}

/// A text that a node can load if its own file adds the missing keys.
pub(super) struct Parsed {
    pub announced: Announced,
    /// The first key without a default that the text omits.
    pub missing: Option<ConfigError>,
    lints: Vec<Lint>,
}

/// Loads a text as a node without a configuration file would. It also refuses what such a node would skip or warn of.
///
/// # Errors
/// Names the key and the fix.
pub fn validate(text: &str, chain: u64, schedule: SlotSchedule) -> Result<Announced, ConfigError> {
    let Parsed { announced, missing, lints } = parse(Address::ZERO, text, chain, schedule)?;
    if let Some(error) = missing {
        return Err(error);
    }
    if let Some(lint) = lints.into_iter().next() {
        return Err(refuse(lint.key, lint.cause));
    }
    Extensions::lint(text)?;
    let starts = announced.network.editions();
    for (edition, from) in starts.iter() {
        let previous = edition - 1;
        if from.is_some_and(|from| starts.get(previous).is_none_or(|before| before > from)) {
            let cause = format!("it needs an `{}` at or before it", EditionStarts::key(previous));
            return Err(refuse(format!("network.{}", EditionStarts::key(edition)), &cause));
        }
    }
    for (table, slot) in tables(&announced.changes) {
        let rules = announced.network.at(slot);
        let terms = rules.terms();
        let operation = terms.verification_gas.saturating_add(terms.pre_verification_gas);
        let least = NetworkConfig::transaction_gas(&[]).saturating_add(operation);
        let most = NetworkConfig::TRANSACTION_GAS;
        if !(least..=most).contains(&rules.batch_gas) {
            let cause = format!("one operation takes more than {least} gas, and a transaction has at most {most}");
            return Err(refuse(format!("{table}.batch_gas"), cause));
        }
    }
    Ok(announced)
}

pub(super) fn parse(contract: Address, text: &str, chain: u64, schedule: SlotSchedule) -> Result<Parsed, ConfigError> {
    let contract_key = |name: &str| format!("chains.{chain}.contracts.{name}");
    let mut layers = Layers::new();
    layers.announced(contract, text)?;
    // Placeholders stand in for the values that come from the contract or from the node's own settings.
    let required = [
        ("network.name".to_owned(), json!("unnamed")),
        ("network.aggregator".to_owned(), json!(Address::repeat_byte(0xf0))),
        (contract_key("registry"), json!(Address::repeat_byte(0xf1))),
    ];
    let mut values: Vec<(String, Value)> = required.into_iter().filter(|(key, _)| !layers.has(key)).collect();
    let hint = Some("nodes without a configuration file need it in the announcement");
    let missing = values.first().map(|(key, _)| ConfigError::Missing { key: key.clone(), hint });
    let wired = ["attestation_center", "obls", "hook", "validator_module"].into_iter().zip(0xf2..);
    values.extend(wired.map(|(name, byte)| (contract_key(name), json!(Address::repeat_byte(byte)))));
    let chains = layers.names_in("chains").into_iter().chain([chain.to_string()]);
    values.extend(chains.map(|id| (format!("chains.{id}.rpc"), json!(["http://localhost"]))));
    values.extend([
        ("network.target_chain".to_owned(), json!(chain)),
        ("network.genesis_seconds".to_owned(), json!(schedule.genesis_seconds)),
        ("network.slot_seconds".to_owned(), json!(schedule.slot_seconds)),
    ]);
    layers.certain(contract, values)?;

    let loaded = layers.load::<SharedConfig>()?;
    let SharedConfig { network, chains, registry_first_block: first_block, p2p } = loaded.value;
    let extensions = Extensions::read(contract, text)?;
    #[cfg(not(target_family = "wasm"))]
    extensions.check_builders(chain).map_err(|cause| refuse("submission.builders".to_owned(), cause))?;
    let Extensions { addresses, changes, .. } = extensions;
    #[cfg(not(target_family = "wasm"))]
    p2p.validate().map_err(|error| refuse(format!("p2p.{}", error.field), error.to_string()))?;
    let target = chains.get(&chain);
    let registry = target.and_then(|target| target.contracts).map_or(Address::ZERO, |contracts| contracts.registry);
    if registry.is_zero() {
        return Err(refuse(contract_key("registry"), "zero; give the address of the WorkflowRegistry"));
    }
    let pin_lag = target.map_or(0, |target| target.pin_lag_seconds);
    check_rules(&network, pin_lag).map_err(|(key, cause)| refuse(key, cause))?;
    for (slot, change) in &changes {
        check_change(change, &network).map_err(|(key, cause)| refuse(format!("changes.{slot}.{key}"), cause))?;
    }
    network.adopt_changes(changes.clone());
    for (table, slot) in tables(&changes) {
        let rules = network.at(slot);
        check_rules(&rules, pin_lag).map_err(|(key, cause)| refuse(key.replacen("network", &table, 1), cause))?;
        let counts = [("ranks", rules.ranks as u64), ("validity_slots", rules.validity_slots)];
        if let Some((name, _)) = counts.iter().find(|(_, count)| *count == 0) {
            return Err(refuse(format!("{table}.{name}"), "zero, so nothing would execute; give at least 1"));
        }
    }
    let pin_lags = chains.iter().map(|(id, chain)| (*id, chain.pin_lag_seconds)).collect();
    let announced = Announced { network, registry, first_block, addresses, changes, pin_lags, p2p };
    Ok(Parsed { announced, missing, lints: loaded.doubts })
}

/// Returns the key of an unusable time or count, and its problem.
fn check_change(change: &Change, network: &NetworkConfig) -> Result<(), (String, String)> {
    for (name, count) in [("validity_slots", change.validity_slots), ("attempts", change.attempts)] {
        if count.is_some_and(|count| !(1..=MAX_CHANGED_COUNT).contains(&count)) {
            return Err((name.to_owned(), format!("give 1 to {MAX_CHANGED_COUNT}")));
        }
    }
    if let Some(target) = change.chains.get(&network.target_chain) {
        check_rules(network, target.pin_lag_seconds)?;
    }
    Ok(())
}

/// The tables that set rules, each with its first slot.
fn tables(changes: &Changes) -> impl Iterator<Item = (String, Slot)> {
    [("network".to_owned(), 0)].into_iter().chain(changes.keys().map(|slot| (format!("changes.{slot}"), *slot)))
}

/// Refuses well-formed rules with which an operator cannot work. `pin_lag` is the target chain's.
///
/// # Errors
/// The key and its problem.
pub fn check_rules(network: &NetworkConfig, pin_lag: u64) -> Result<(), (String, String)> {
    let wrong = |name: &str, cause: &str| Err((format!("network.{name}"), cause.to_owned()));
    if network.slot_seconds == 0 {
        return wrong("slot_seconds", "a slot has at least one second");
    }
    if network.aggregator.is_zero() {
        return wrong("aggregator", "zero; give the address of the aggregator's submitter key");
    }
    if network.event_catch_up_slots > MAX_CATCH_UP {
        let cause = format!("every attempt in that time is evaluated in every slot: at most {MAX_CATCH_UP} slots");
        return wrong("event_catch_up_slots", &cause);
    }
    if network.batch_tasks == 0 {
        return wrong("batch_tasks", "a batch holds at least one task");
    }
    let longest = network.longest_pin_lag();
    if pin_lag > longest {
        let cause = format!(
            "{pin_lag} are more than two slots ({longest}): executions would not be seen in time, and workflows would \
             exceed their limits"
        );
        return Err((format!("chains.{}.pin_lag_seconds", network.target_chain), cause));
    }
    Ok(())
}

impl Announced {
    /// Checks that nodes which follow `previous` in the slot `now` can switch to this announcement without disagreeing.
    ///
    /// # Errors
    /// Names the key and the fix.
    pub fn check_replaces(&self, previous: &Self, now: Slot) -> Result<(), ConfigError> {
        let earliest = now.saturating_add(NOTICE_SLOTS);
        let too_early = format!("nodes need {NOTICE_SLOTS} slots of notice, so keep everything before slot {earliest}");
        let old = previous.founding();
        let new = self.founding();
        for key in ditto_config::changes(&old, &new) {
            let name = key.strip_prefix("network.").unwrap_or_default();
            let is_ahead = |rule: &str| {
                [&old, &new].iter().all(|rules| rules["network"][rule].as_u64().is_none_or(|from| from >= earliest))
            };
            let changeable = name.trim_start_matches("edition_2_");
            // A node without a file keeps the values that it read at its start, so only unset ones can be added.
            let is_added = NetworkConfig::is_optional_rule(name) && old["network"][name].is_null();
            let cause = if is_added && name.ends_with("_from") {
                (!is_ahead(name)).then(|| too_early.clone())
            } else if name.ends_with("_from")
                && let Some(from) = old["network"][name].as_u64()
            {
                refusal_to_move(from, now).or_else(|| (!is_ahead(name)).then(|| too_early.clone()))
            } else if is_added && is_ahead("edition_2_from") {
                None
            } else if CHANGEABLE_RULES.contains(&changeable) {
                Some(format!("another value would split the nodes; keep it, and add `changes.SLOT.{changeable}`"))
            } else if let Some(id) = self.pin_lags.keys().find(|id| !previous.pin_lags.contains_key(id)) {
                Some(format!("remove the table, and add the chain with `changes.SLOT.chains.{id}.pin_lag_seconds`"))
            } else if key.ends_with(".pin_lag_seconds") && self.pin_lags.keys().eq(previous.pin_lags.keys()) {
                Some(format!("another value would split the nodes; keep it, and add `changes.SLOT.{key}`"))
            } else {
                Some("another value would split the nodes until all of them have restarted; keep it".to_owned())
            };
            if let Some(cause) = cause {
                return Err(refuse(key, cause));
            }
        }
        let mut fixed = self.changes.range(..earliest).chain(previous.changes.range(..earliest));
        match fixed.find(|(slot, _)| self.changes.get(slot) != previous.changes.get(slot)) {
            Some((slot, _)) if !previous.changes.contains_key(slot) => Err(refuse(
                format!("changes.{slot}"),
                format!("{too_early}: remove this table, and `schedule` it again"),
            )),
            Some((slot, _)) => Err(refuse(format!("changes.{slot}"), too_early)),
            None => Ok(()),
        }
    }

    /// The settings on which nodes must agree, under their keys.
    fn founding(&self) -> Value {
        let chains = self.pin_lags.iter().map(|(id, lag)| (id.to_string(), json!({ "pin_lag_seconds": lag })));
        let mut chains = Value::Object(chains.collect());
        chains[self.network.target_chain.to_string()]["contracts"] = json!({ "registry": self.registry });
        json!({ "network": self.network, "chains": chains })
    }
}

/// The reason, if any, why an edition must keep its announced first slot.
fn refusal_to_move(from: Slot, now: Slot) -> Option<String> {
    let cause = if from <= now {
        "this edition has begun, and nodes stay in it".to_owned()
    } else if from < now.saturating_add(NOTICE_SLOTS) {
        format!("it is slot {now}, and nodes need {NOTICE_SLOTS} slots of notice to postpone or withdraw an edition")
    } else {
        return None;
    };
    Some(format!("{cause}; keep {from}"))
}

fn refuse(key: String, cause: impl Into<String>) -> ConfigError {
    ConfigError::Wrong { key, origin: Origin::Contract(Address::ZERO), cause: cause.into().into() }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::super::extension_lines;
    use super::*;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 1_700_000_000, slot_seconds: 12 };
    const GOOD: &str = "network.name = 'ditto'\n\
                        network.aggregator = '0x1111111111111111111111111111111111111111'\n\
                        chains.1.contracts.registry = '0x2222222222222222222222222222222222222222'\n";

    fn with(lines: &str) -> Result<Announced, ConfigError> {
        validate(&format!("{GOOD}{lines}"), 1, SCHEDULE)
    }

    #[test]
    fn every_mistake_is_refused_with_its_key() {
        for (line, expected) in [
            ("network.set_settle_blocks = 8", "did you mean `set_settles_blocks`"),
            ("network.ranks = 'three'", "`network.ranks`"),
            ("network.validity_slots = 0", "`network.validity_slots`"),
            ("network.batch_gas = 30000000", "`network.batch_gas`"),
            ("chains.1.pin_lag_seconds = 25", "`chains.1.pin_lag_seconds`"),
            ("#: submission.builders = [\"https://a\", \"http://10.0.0.1\"]", "builder 2 is not an https URL"),
            ("#: submission.builders = [\"https://user:key@a\"]", "the announcement would publish"),
            ("chains.base.pin_lag_seconds = 2", "`chains.base`"),
            ("chains.1.contracts.account_factory = '0x'", "account_factory"),
            ("p2p.bootstrap = ['/ip4/0.0.0.0/tcp/1']", "`p2p.bootstrap`"),
            ("stake.governance = '0x'", "`stake.governance`"),
            ("addresses.l1_chain = 1", "`#:`"),
            ("registry_first_block = -1", "`registry_first_block`"),
            ("#: network.edition2_from = 1", "`network.edition2_from`"),
            ("#: network.edition_2_from = 'soon'", "`network.edition_2_from`"),
            ("#: addresses.acount_factory = '0x'", "did you mean `account_factory`"),
            ("#: addresses.curated_calls = '0x70997970C51812dc3A010C7d01b50e0d17dc79c8'", "typing error"),
            ("#: addresses.l1_obls = '0x3333333333333333333333333333333333333333'", "`addresses.l1_chain`"),
            ("#: changes.9.batch_tasks = 0", "`changes.9.batch_tasks`"),
            ("#: changes.9.slot_seconds = 4", "slot_seconds"),
            ("#: changes.9.validity_slots = 0", "`changes.9.validity_slots`"),
            ("#: changes.9.attempts = 1000", "`changes.9.attempts`"),
            ("#: changes.9.chains.1.pin_lag_seconds = 25", "`changes.9.chains.1.pin_lag_seconds`"),
            ("#: changes.monday.ranks = 4", "`changes.monday`"),
            ("#: network.edition_3_from = 0", "needs an `edition_2_from`"),
            ("#: network.edition_4_from = 0", "needs an `edition_3_from`"),
            ("#: network.edition_5_from = 0", "needs an `edition_4_from`"),
            ("#: network.edition_6_from = 0", "needs an `edition_5_from`"),
            ("#: network.edition_7_from = 0", "needs an `edition_6_from`"),
            ("#: not toml", "line 4"),
        ] {
            let error = with(line).unwrap_err().to_string();
            assert!(error.contains(expected), "{line}: {error}");
        }
        assert!(validate("", 1, SCHEDULE).unwrap_err().to_string().contains("`network.name`"));
        assert!(validate(GOOD, 10, SCHEDULE).is_err(), "the registry is on another chain");
    }

    #[test]
    fn a_text_saved_on_windows_keeps_its_first_line() {
        let text = format!("\u{feff}#: network.edition_2_from = 4\n{GOOD}").replace('\n', "\r\n");
        assert_eq!(validate(&text, 1, SCHEDULE).unwrap().network.edition_2_from, Some(4));
    }

    #[test]
    fn nodes_skip_the_keys_of_a_newer_release() {
        let text = format!("{GOOD}#: changes.9.ranks = 2\n#: changes.9.novel = 1\n#: addresses.novel = 1\n");
        assert_eq!(parse(Address::ZERO, &text, 1, SCHEDULE).unwrap().announced.network.at(9).ranks, 2);
        assert_eq!(Extensions::unknown(&text), ["addresses.novel", "changes.9.novel"]);
    }

    #[test]
    fn a_replacement_may_only_change_the_future() {
        for (old, new, refusal) in [
            ("", "#: changes.110.ranks = 2\nregistry_first_block = 5\np2p.whitelist = []", None),
            ("#: changes.110.ranks = 2", "", None),
            ("", "#: network.edition_2_from = 110\n#: network.set_settles_seconds = 9", None),
            ("", "#: changes.109.ranks = 2", Some("before slot 110")),
            ("#: changes.50.ranks = 2", "", Some("`changes.50`")),
            ("#: network.edition_2_from = 0", "", Some("`network.edition_2_from`")),
            ("", "network.ranks = 2", Some("`changes.SLOT.ranks`")),
            ("", "chains.1.pin_lag_seconds = 16", Some("`changes.SLOT.chains.1.pin_lag_seconds`")),
            ("", "#: changes.110.chains.1.pin_lag_seconds = 16\n#: changes.110.validity_slots = 5", None),
        ] {
            let error =
                with(new).unwrap().check_replaces(&with(old).unwrap(), 100).err().map(|error| error.to_string());
            assert_eq!(error.is_some(), refusal.is_some(), "{new}: {error:?}");
            assert!(error.unwrap_or_default().contains(refusal.unwrap_or_default()), "{new}");
        }
    }

    /// A text that announces these first slots, from the second edition on.
    fn with_editions(starts: &[Slot]) -> Announced {
        let lines = (2..).zip(starts).map(|(edition, from)| format!("#: network.edition_{edition}_from = {from}"));
        with(&lines.collect::<Vec<_>>().join("\n")).unwrap()
    }

    #[test]
    fn only_a_future_edition_can_move() {
        let cases: [(&[Slot], &[Slot], Option<&str>); 13] = [
            (&[0, 0, 0, 110], &[0, 0, 0, 9_000], None),
            (&[0, 0, 0, 110], &[0, 0, 0], None),
            (&[0, 0, 0, 0, 9_000], &[0, 0, 0, 0, 110], None),
            (&[0, 0, 0, 110, 110], &[0, 0, 0, 500], None),
            (&[0, 0, 0, 0, 0, 110], &[0, 0, 0, 0, 0, 9_000], None),
            (&[0, 0, 0, 0, 0, 110], &[0, 0, 0, 0, 0], None),
            (&[0, 0, 0, 0, 9_000], &[0, 0, 0, 0, 109], Some("before slot 110")),
            (
                &[0, 0, 0, 109],
                &[0, 0, 0, 9_000],
                Some("10 slots of notice to postpone or withdraw an edition; keep 109"),
            ),
            (
                &[0, 0, 0, 0, 101],
                &[0, 0, 0, 0],
                Some("10 slots of notice to postpone or withdraw an edition; keep 101"),
            ),
            (&[0, 0, 0, 100], &[0, 0, 0], Some("has begun")),
            (&[0, 0, 500], &[0, 0, 9_000], None),
            (&[0, 500], &[0], None),
            (&[500], &[], None),
        ];
        for (old, new, refusal) in cases {
            let error =
                with_editions(new).check_replaces(&with_editions(old), 100).err().map(|error| error.to_string());
            assert_eq!(error.is_some(), refusal.is_some(), "{old:?} to {new:?}: {error:?}");
            assert!(error.unwrap_or_default().contains(refusal.unwrap_or_default()), "{old:?} to {new:?}");
        }
    }

    proptest! {
            #[test]
            fn extension_lines_round_trip(byte in 1..=u8::MAX, slot: u64, ranks in proptest::option::of(1..9_usize)) {
                let address = Some(Address::repeat_byte(byte));
                let addresses = Addresses { l1_chain: Some(1), avs_governance: address, ..Addresses::default() };
    let chains = [(1, ditto_protocol::network::ChainChange { pin_lag_seconds: u64::from(byte % 25) })].into();
                let changes = Changes::from([(slot, Change { aggregator: address, ranks, chains, ..Change::default() })]);
                let announced = with(&extension_lines(&addresses, &changes)).unwrap();
                prop_assert_eq!((announced.addresses, announced.changes), (addresses, changes));
            }
        }
}
