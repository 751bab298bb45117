//! A network that succeeds another one. It shares that network's registry, and its module reports that network's
//! executions, so an account's workflows continue when the account moves.
//!
//! Operators interpret those executions by slot. So both networks need the same slots, and the same rules for past slots.

use alloy::primitives::Address;
use ditto_announcement::{Announced, Announcement};
use ditto_config::presets::Preset;
use ditto_protocol::clock::Slot;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::network::{Change, Changes, NetworkConfig};
use serde_json::json;
use tokio::runtime::Handle;

use crate::bindings::{AttestationCenter, DittoValidatorModule};
use crate::contracts::Kind;
use crate::deployment::Deployment;
use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::spec::{Predecessor, Spec};
use crate::spec_file::{Founding, template};

const KEY: &str = "predecessor";

/// The preset of the node's chain, also of a local one.
#[must_use]
pub fn preset_of(planner: &Planner) -> Option<Preset> {
    Preset::named(ditto_protocol::Chain::by_id(planner.target_chain())?.name)
}

/// The text of a new file that continues the network with this AttestationCenter.
pub fn init_successor(planner: &mut Planner, new: &Founding, center: Address) -> Result<String> {
    let (deployment, old) = find(planner, center)?;
    let own = crate::layout::Layout::new(new.founder, &new.name, old.network.target_chain, None).address(Kind::Center);
    require!(own != center, "--name", "the preceding network has this founder and name; choose another");
    let deadline = planner.read(deployment.require(Kind::Center)?, AttestationCenter::aggregatorDeadlineCall {})?;
    let text = crate::spec_file::adapt_to_node(planner, template(new, old.first_block.unwrap_or_default(), 0))?;
    let now = planner.current_slot(deployment.slots)?;
    let mut network = NetworkConfig { name: new.name.clone(), aggregator: new.aggregator, ..old.network.clone() };
    continued(old.network.editions(), now).configure(&mut network);
    let unwritable = |error| Error::invalid(KEY, error);
    let chains = old.pin_lags.iter().map(|(id, lag)| (id.to_string(), json!({ "pin_lag_seconds": lag })));
    let mut tables =
        toml::Table::try_from(json!({ "chains": serde_json::Map::from_iter(chains) })).map_err(unwritable)?;
    tables.insert("network".into(), toml::Value::try_from(network).map_err(unwritable)?);
    tables.insert(
        KEY.into(),
        toml::Value::try_from(Predecessor { attestation_center: center, registry: old.registry })
            .map_err(unwritable)?,
    );
    let mut tables = toml::to_string(&tables).map_err(unwritable)?;
    for (slot, change) in without_aggregators(&old.changes) {
        tables += &format!("\n[changes.{slot}]\n{}\n", ditto_announcement::change_settings(&change).join("\n"));
    }
    let parts = text.split_once("\n[network]\n").and_then(|(head, rest)| Some((head, rest.split_once("\n[p2p]\n")?.1)));
    let (head, tail) = parts.ok_or_else(|| Error::invalid(KEY, "the template has no [network] table"))?;
    let line = |line: &str| {
        if line.starts_with("aggregator_deadline_seconds") {
            format!("aggregator_deadline_seconds = {deadline}\n")
        } else {
            format!("{line}\n")
        }
    };
    Ok(format!("{}{tables}\n[p2p]\n{tail}", head.lines().map(line).collect::<String>()))
}

/// Names the predecessor's module in the new one, which is possible only before the first announcement.
pub(crate) fn plan(planner: &mut Planner, spec: &Spec) -> Result<()> {
    let module = spec.layout().contract(Kind::Module);
    let named = planner.read(module, DittoValidatorModule::predecessorCall {})?;
    let Some(predecessor) = &spec.predecessor else {
        require!(named.is_zero(), KEY, "restore this table; it names the registry");
        return Ok(());
    };
    if !named.is_zero() {
        return Ok(());
    }
    let (deployment, old) = find(planner, predecessor.attestation_center)?;
    require!(predecessor.registry == old.registry, "predecessor.registry", "that network announces {}", old.registry);
    let network = &spec.network;
    let timing = |rules: &NetworkConfig| (rules.schedule(), rules.validity_slots, rules.attempts);
    let is_same = timing(network) == timing(&old.network)
        && keeps_the_past(old.network.editions(), network.editions(), planner.current_slot(deployment.slots)?)
        && old.pin_lags.iter().all(|(id, lag)| spec.chains.get(id).is_some_and(|chain| chain.pin_lag_seconds == *lag))
        && without_aggregators(&old.changes).iter().all(|(slot, change)| spec.changes.get(slot) == Some(change));
    require!(is_same, KEY, "keep its slots, editions, pin lags and changes, as `init --succeeds` writes them now");
    let owner = planner.owner(spec.layout().contract(Kind::Center))?;
    let old_module = deployment.address(Kind::Module)?;
    planner.call_as(
        Some(owner),
        "name the predecessor",
        module,
        DittoValidatorModule::setPredecessorCall { module: old_module },
    )
}

fn find(planner: &mut Planner, center: Address) -> Result<(Deployment, Announced)> {
    let deployment = Deployment::find(planner, center)?;
    let mut old =
        deployment.announced.clone().map_err(|problem| Error::invalid(KEY, format!("its announcement: {problem}")))?;
    if old.network.editions().get(EDITION).is_some() {
        followed_editions(planner, center, &old.network)?.configure(&mut old.network);
    }
    let now = planner.current_slot(deployment.slots)?;
    let starts = old.network.editions();
    require!(
        starts.lanes_since() <= now,
        KEY,
        "it must first begin the second edition, in which each workflow has its own nonce; use a release from 0.2 to \
         1.0.0-rc.3 for that"
    );
    require!(starts.edition(now) <= EDITION, KEY, "it is in a later edition than this release; use its own release");
    Ok((deployment, old))
}

/// The editions that nodes follow. They begin a fork later than announced, if its text did not give the notice.
fn followed_editions(planner: &mut Planner, center: Address, announced: &NetworkConfig) -> Result<EditionStarts> {
    let remote = planner.fork(announced.target_chain)?.remote();
    let announcement = Handle::current().block_on(Announcement::at(&remote.rpc, center, remote.head.hash));
    let mut network = announced.clone();
    EditionStarts::default().configure(&mut network);
    announcement.map_err(|error| Error::invalid(KEY, error))?.adopt(&network);
    Ok(network.editions())
}

/// The editions of a successor that begins in this slot. Those that have begun keep their first slots, by which nodes read
/// the past. The others begin at once, and need no notice, because each owner signs the move.
fn continued(old: EditionStarts, begins: Slot) -> EditionStarts {
    let start = |edition| old.get(edition).map_or(begins, |from| from.min(begins));
    EditionStarts::from_fn(|edition| (edition <= EDITION).then(|| start(edition)))
}

/// Whether a successor's editions continue the old ones, including every one that has begun by the slot `now`.
fn keeps_the_past(old: EditionStarts, new: EditionStarts, now: Slot) -> bool {
    let mut begun = old.iter().filter(|(_, from)| from.is_some_and(|from| from <= now));
    new.get(EDITION).is_some_and(|begins| new == continued(old, begins))
        && begun.all(|(edition, from)| new.get(edition) == from)
}

fn without_aggregators(changes: &Changes) -> Changes {
    let changes = changes.iter().map(|(slot, change)| (*slot, Change { aggregator: None, ..change.clone() }));
    changes.filter(|(_, change)| *change != Change::default()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second edition begins in slot 10, the third in 20, and the fourth in 200.
    fn old() -> EditionStarts {
        EditionStarts::from_fn(|edition| [10, 20, 200].get(edition as usize - 2).copied())
    }

    #[test]
    fn a_successor_keeps_past_starts_and_begins_the_other_editions_at_once() {
        let new = continued(old(), 100);
        assert_eq!([new.lanes_since(), new.discards_since(), new.cursors_since()], [10, 20, 100]);
        assert_eq!([new.get(EDITION), new.get(EDITION + 1)], [Some(100), None]);
        assert!(keeps_the_past(old(), new, 199));
        assert_eq!(continued(EditionStarts::since(5), 100), EditionStarts::since(5));
    }

    #[test]
    fn editions_that_would_misread_the_past_are_refused() {
        assert!(!keeps_the_past(old(), continued(old(), 100), 200), "the old network has begun another edition since");
        assert!(!keeps_the_past(old(), EditionStarts::since(0), 100));
        assert!(!keeps_the_past(old(), EditionStarts::since(100), 100));
        assert!(!keeps_the_past(old(), old(), 100), "this release's edition is missing");
    }
}
