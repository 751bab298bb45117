//! A network that succeeds another one. It shares that network's registry, and its module reports that network's
//! executions, so an account's workflows continue when the account moves.
//!
//! Operators interpret those executions by slot. So both networks need the same slots, and the same rules for past slots.

use alloy::primitives::Address;
use ditto_core::config::presets::Preset;
use ditto_core::onchain_config::Announced;
use ditto_protocol::network::{Change, Changes, Edition, EditionStarts, NetworkConfig};
use serde_json::json;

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
    let now = planner.head(old.network.target_chain)?.timestamp.saturating_mul(1_000);
    let slot = deployment.slots.slot_at_ms(now).unwrap_or_default();
    let mut network = NetworkConfig { name: new.name.clone(), aggregator: new.aggregator, ..old.network.clone() };
    let old_starts = EditionStarts::configured(&old.network);
    let starts = EditionStarts::from_fn(|edition| match edition {
        Edition::Two => old_starts.get(edition),
        _ => Some(old_starts.get(edition).map_or(slot, |from| from.min(slot))),
    });
    starts.configure(&mut network);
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
        tables += &format!("\n[changes.{slot}]\n{}\n", ditto_core::onchain_config::change_settings(&change).join("\n"));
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
    let named = planner.try_read(module, DittoValidatorModule::predecessorCall {})?.unwrap_or_default();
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
    let timing = |rules: &NetworkConfig| (rules.schedule(), rules.edition_2_from, rules.validity_slots, rules.attempts);
    let starts = EditionStarts::configured(network);
    let starts_no_later = EditionStarts::configured(&old.network)
        .iter()
        .filter(|(edition, _)| *edition != Edition::Four)
        .all(|(edition, from)| from.is_none_or(|from| starts.get(edition).is_some_and(|own| own <= from)));
    let is_same = timing(network) == timing(&old.network)
        && starts_no_later
        && old.pin_lags.iter().all(|(id, lag)| spec.chains.get(id).is_some_and(|chain| chain.pin_lag_seconds == *lag))
        && without_aggregators(&old.changes).iter().all(|(slot, change)| spec.changes.get(slot) == Some(change));
    require!(is_same, KEY, "keep its slots, editions, pin lags and changes, as `init --succeeds` writes them");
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
    let old =
        deployment.announced.clone().map_err(|problem| Error::invalid(KEY, format!("its announcement: {problem}")))?;
    let now = planner.head(old.network.target_chain)?.timestamp;
    let has_begun = old.network.edition_2_from.is_some_and(|from| deployment.slots.start_seconds(from) <= now);
    require!(has_begun, KEY, "it must begin the second edition first, in which each workflow has its own nonce");
    Ok((deployment, old))
}

fn without_aggregators(changes: &Changes) -> Changes {
    let changes = changes.iter().map(|(slot, change)| (*slot, Change { aggregator: None, ..change.clone() }));
    changes.filter(|(_, change)| *change != Change::default()).collect()
}
