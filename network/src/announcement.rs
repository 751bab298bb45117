//! Renders the announcement, and checks it with the nodes' own loader.

use ditto_announcement::{
    Addresses, Announced, EXTENSION_MARK, FOUNDER_PREFIX, NOTICE_SLOTS, extension_lines, needs_notice, settled_text,
    validate,
};
use ditto_host::Untrusted;
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::network::NetworkConfig;
use serde_json::json;

use crate::bindings::AttestationCenter;
use crate::contracts::{Contract, Kind};
use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::units::date;
use crate::{editions, expiry, timing};

/// Nodes read these from the AttestationCenter itself.
const ON_CHAIN_RULES: [&str; 3] = ["target_chain", "genesis_seconds", "slot_seconds"];

/// Returns the text, and what nodes will read from it.
pub fn render(spec: &Spec) -> Result<(String, Announced)> {
    let layout = spec.layout();
    let chain = spec.network.target_chain;
    let addresses = Addresses {
        account_factory: Some(layout.address(Kind::AccountFactory)),
        ditto_entry_point: spec.vaults.as_ref().map(|_| layout.address(Kind::DittoEntryPoint)),
        curated_calls: spec.vaults.as_ref().map(|_| layout.address(Kind::CuratedCalls)),
        l1_chain: spec.stake.as_ref().map(|stake| stake.chain),
        avs_governance: spec.stake.as_ref().map(|_| layout.address(Kind::Avs)),
        l1_obls: spec.stake.as_ref().map(|_| layout.address(Kind::L1Obls)),
    };
    let mut text = format!("{FOUNDER_PREFIX}{}\n{}", spec.founder, extension_lines(&addresses, &spec.changes));

    let unwritable = |error| Error::invalid("network", error);
    let mut rules = toml::Table::try_from(&spec.network).map_err(unwritable)?;
    // A release refuses unknown keys, unless they are in such comments.
    for (key, value) in rules.iter().filter(|(key, _)| NetworkConfig::is_optional_rule(key)) {
        text += &format!("#: network.{key} = {value}\n");
    }
    for (key, value) in json!(spec.submission).as_object().into_iter().flatten() {
        text += &format!("#: submission.{key} = {value}\n");
    }
    rules.retain(|key, _| !NetworkConfig::is_optional_rule(key) && !ON_CHAIN_RULES.contains(&key));
    let mut chains = json!(spec.chains);
    chains[chain.to_string()]["contracts"] = json!({ "registry": layout.address(Kind::Registry) });
    let mut tables = json!({ "registry_first_block": spec.registry_first_block, "network": rules, "chains": chains });
    let p2p = toml::Table::try_from(&spec.p2p).map_err(unwritable)?;
    if !p2p.is_empty() {
        tables["p2p"] = json!(p2p);
    }
    text += &toml::to_string(&tables).map_err(unwritable)?;
    let announced = validate(&text, chain, spec.network.schedule())?;
    Ok((text, announced))
}

/// Checks that running nodes can follow from the current announcement to the file's. Returns the current text.
pub fn check_replaces(planner: &mut Planner, spec: &Spec) -> Result<String> {
    check_text(planner, spec.layout().contract(Kind::Center), spec.network.schedule(), &render(spec)?.0)
}

/// As [`check_replaces`], for any text.
pub fn check_text(planner: &mut Planner, center: Contract, slots: SlotSchedule, text: &str) -> Result<String> {
    let new = validate(text, center.chain, slots)?;
    let current = planner.try_read(center, AttestationCenter::announcementCall {})?.unwrap_or_default();
    let new_starts = new.network.editions();
    if current.is_empty() {
        editions::check_founding(new_starts)?;
        return Ok(current);
    }
    let Ok(old) = validate(&current, center.chain, slots) else {
        planner.note(
            "the current announcement is broken or from a newer release, so the new one was not compared with it",
        );
        return Ok(current);
    };
    let old_starts = old.network.editions();
    let now = planner.head(center.chain)?.timestamp;
    let slot = planner.current_slot(slots)?;
    editions::note_changes(planner, old_starts, new_starts, slots, slot);
    // Nodes have not adopted a text that waits for its notice, so returning to the earlier one splits nobody.
    if new.check_replaces(&old, slot).is_err()
        && read_settled_text(planner, center)?.is_some_and(|settled| settled == text)
    {
        return Ok(current);
    }
    let gives_notice = timing::gives_notice(planner, center)?;
    editions::check_served(old_starts, new_starts)?;
    if gives_notice {
        editions::check_notice(old_starts, new_starts, slots, now)?;
    }
    if let Err(error) = new.check_replaces(&old, slot) {
        let lines = missing_lines(&current, text);
        if lines.is_empty() {
            return Err(error.into());
        }
        return Err(Error::invalid("announcement", format!("{error}. The chain has: {}", lines.join("; "))));
    }
    let first_block = old.first_block.unwrap_or(u64::MAX);
    require!(
        new.first_block.unwrap_or_default() <= first_block,
        "registry_first_block",
        "restore {first_block}, or new nodes miss workflows"
    );
    if let Some(from) = expiry::first_difference(&old, &new) {
        let deadline = date(expiry::deadline(&old, &new, from.saturating_sub(NOTICE_SLOTS), gives_notice));
        planner.note(format!(
            "the announcement must be on chain by {deadline}; after that, discard it and schedule the change again"
        ));
        if gives_notice && new.changes.get(&from).is_some_and(|change| needs_notice(&old.network, from, change)) {
            planner.note(
                "higher fees and other chains' pin lags apply no sooner than seven days after their announcement",
            );
        }
    }
    Ok(current)
}

/// During a notice, the earlier text that nodes still follow.
fn read_settled_text(planner: &mut Planner, center: Contract) -> Result<Option<String>> {
    let remote = planner.fork(center.chain)?.remote();
    let read = ditto_announcement::Announcement::at(&remote.rpc, center.address, remote.head.hash);
    match tokio::runtime::Handle::current().block_on(read) {
        Ok(announcement) => Ok(settled_text(&announcement).map(str::to_owned)),
        // The caller then refuses the new text, which is the safe outcome.
        Err(_) => Ok(None),
    }
}

/// The lines of `text` that `other` lacks, without the marker of extensions.
fn missing_lines(text: &str, other: &str) -> Vec<String> {
    let missing = text.lines().filter(|line| !other.lines().any(|same| same == *line));
    missing.map(|line| Untrusted(line.strip_prefix(EXTENSION_MARK).unwrap_or(line)).to_string()).collect()
}

pub fn plan(planner: &mut Planner, spec: &Spec) -> Result<()> {
    let (text, announced) = render(spec)?;
    let current = check_replaces(planner, spec)?;
    if text == current {
        return Ok(());
    }
    if announced.p2p.bootstrap.is_empty() {
        planner.note("`p2p.bootstrap` is empty, so each node must name its peers itself; add the aggregator's address");
    }
    if let Some(keys) = editions::missing_keys(announced.network.editions()) {
        planner.note(format!("nodes of this release wait for a hard fork; to announce it, set {keys} to its slot"));
    }
    if !current.is_empty() {
        for line in missing_lines(&current, &text) {
            planner.note(format!("the announcement loses: {line}"));
        }
        for line in missing_lines(&text, &current) {
            planner.note(format!("the announcement gains: {line}"));
        }
    }
    let center = spec.layout().contract(Kind::Center);
    let deployer = spec.layout().contract(Kind::Deployer);
    expiry::guard(planner, center, Some(deployer), spec.network.schedule(), &current, &text)?;
    planner.call("announce the settings", center, AttestationCenter::announceCall { text })
}
