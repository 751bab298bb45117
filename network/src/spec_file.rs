//! Writes, reads and validates the network file.

use std::path::Path;

use alloy::primitives::Address;
use ditto_announcement::{NOTICE_SECONDS, NOTICE_SLOTS, change_settings, needs_notice};
use ditto_chain::RpcError;
use ditto_config::Layers;
use ditto_config::address::parse_address;
use ditto_config::presets::Preset;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::Change;
use ditto_protocol::{Chain, DEFAULT_SERVICE_GAS};
use serde_json::Value;

use crate::bindings::MAX_GAS_REWARDED;
use crate::contracts::Kind;
use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::timing::{Timing, gives_notice, is_for_tests};
use crate::units::DAY;
use crate::{announcement, gas_terms, targets};

/// The length of an executor's turn. The DittoEntryPoint needs at least 8 blocks.
const VAULT_SLOT_MS: u64 = 96_000;
/// Seconds in which an aggregator's transaction is mined and seen, however short slots are.
const LEAST_DEADLINE: u64 = 3;
/// Seconds for which an event can trigger a workflow with `overlap`: several attempts.
const EVENT_CATCH_UP: u64 = 90;
/// How far a new file's first block lies before the latest one. A provider may answer the next command from a backend
/// that lags, and a first block above that backend's latest one is refused.
const BACKEND_LAG_BLOCKS: u64 = 16;
const GAS_TERMS_HEADING: &str = "\
# The gas that a submission reserves. This chain has Glamsterdam's storage prices, so the contract's defaults are too low.
[gas_terms]";
const GWEI: u64 = 1_000_000_000;
/// Governance can raise the vaults' fees to this multiple of their first values.
const CEILING_FACTOR: u64 = 20;
/// How the performer, the attesters and the aggregator divide an operation's reward.
const RATE_PARTS: [u128; 3] = [2, 6, 1];
/// The rewards' ceilings are fixed, so they allow for this base fee even on a quiet chain.
const LEAST_CEILING_BASE_FEE: u128 = 10 * GWEI as u128;

/// A tip that grows by more than this is probably mistyped.
const UNUSUAL_FACTOR: u64 = 100;

/// The choices that a new file needs.
pub struct Founding {
    pub preset: Preset,
    pub name: String,
    pub founder: Address,
    pub aggregator: Address,
    pub bootstrap: Vec<String>,
}

/// The text of a new file. The pin times of its slots align with the latest block's time.
pub fn init(planner: &mut Planner, founding: &Founding) -> Result<String> {
    let Preset { name, chain, .. } = founding.preset;
    let found = planner.target_chain();
    require!(
        chain == found,
        "--preset",
        "{name} is chain {chain}, but `--node-url` is on chain {found}; change one of them"
    );
    let head = planner.head(chain)?;
    let first_block = head.number.saturating_sub(BACKEND_LAG_BLOCKS);
    let text = adapt_to_node(planner, template(founding, first_block, head.timestamp))?;
    parse(Path::new("the new file"), &text)?;
    if is_for_tests(founding.preset) {
        planner.note("`sets.settle_seconds` is 0, so governance gives no notice; keep only test funds in this network");
    }
    Ok(text)
}

fn submission(builders: &[&str]) -> String {
    format!(
        "# The default route of the aggregator and all standbys: batches go to each builder as bundles. The URLs are public.\n\
         [submission]\n\
         builders = {}\n\
         # A batch that this many blocks have left out goes to the public pool. Remove the key to keep it private until it expires.\n\
         public_after_blocks = 2\n\n",
        toml::Value::from(builders.to_vec())
    )
}

/// Whether the target chain's node is one for development.
pub(crate) fn is_local_node(planner: &mut Planner) -> Result<bool> {
    let remote = planner.fork(planner.target_chain())?.remote();
    let request = remote.rpc.client_version();
    let client = match tokio::runtime::Handle::current().block_on(request) {
        Ok(client) => client.to_lowercase(),
        // Some providers withhold the client's name. Development nodes never do.
        Err(RpcError::Node { .. } | RpcError::Shape { .. }) => return Ok(false),
        Err(error) => {
            planner
                .note(format!("the endpoint counts as a public chain's, because it did not name its client: {error}"));
            return Ok(false);
        }
    };
    Ok(["anvil", "hardhat"].iter().any(|name| client.starts_with(name)))
}

/// Adapts a new file to the target chain's node and its latest block.
pub(crate) fn adapt_to_node(planner: &mut Planner, text: String) -> Result<String> {
    let has_forked = gas_terms::has_forked(planner)?;
    let text = with_rates(&text, planner.head(planner.target_chain())?.base_fee());
    without_builders_on_forks(planner, if has_forked { with_gas_terms(&text) } else { text })
}

/// Writes the rates that pay out the default service fee at this base fee.
fn with_rates(text: &str, base_fee: u128) -> String {
    let table = |base_fee: u128| {
        let part = base_fee.saturating_mul(DEFAULT_SERVICE_GAS.into()) / RATE_PARTS.iter().sum::<u128>();
        // TOML's integers are signed.
        let [performer, attesters, aggregator] =
            RATE_PARTS.map(|parts| i64::try_from(part * parts).unwrap_or(i64::MAX));
        format!("{{ performer_wei = {performer}, attesters_wei = {attesters}, aggregator_wei = {aggregator} }}")
    };
    let line = |line: &str| match line.split_once(" = ") {
        Some((key @ "# rates", _)) => format!("{key} = {}\n", table(base_fee)),
        Some((key @ "# ceilings", _)) => {
            format!("{key} = {}\n", table(base_fee.saturating_mul(CEILING_FACTOR.into()).max(LEAST_CEILING_BASE_FEE)))
        }
        _ => format!("{line}\n"),
    };
    text.lines().map(line).collect()
}

fn with_gas_terms(text: &str) -> String {
    text.replacen("\n[sets]\n", &format!("\n{GAS_TERMS_HEADING}\n{}\n\n[sets]\n", gas_terms::entries().join("\n")), 1)
}

/// Comments out the builders if the node is local. A rehearsal on a local fork has the real chain's id, so real
/// builders would accept its transactions.
fn without_builders_on_forks(planner: &mut Planner, text: String) -> Result<String> {
    let is_local = is_local_node(planner)?;
    let commented = "# Unused, because this file was written for a local node.\n# builders = [\"";
    Ok(if is_local { text.replace("builders = [\"", commented) } else { text })
}

/// The rules that differ from the defaults if three slots are too short for a remote endpoint.
fn short_slots(slot_seconds: u64, validity_seconds: u64) -> String {
    let validity = validity_seconds.div_ceil(slot_seconds);
    let catch_up = EVENT_CATCH_UP.div_ceil(slot_seconds);
    // The next rank fits into the same slot.
    let fallback = if slot_seconds == 1 { "fallback_delay_ms = 250\n" } else { "" };
    format!("validity_slots = {validity}\nevent_catch_up_slots = {catch_up}\n{fallback}")
}

/// The keys of all editions. With one missing, an older release would take the network for one of its own.
fn editions() -> String {
    let line = |(edition, from): (u32, Option<u64>)| Some(format!("{} = {}", EditionStarts::key(edition), from?));
    EditionStarts::since(0).iter().filter_map(line).collect::<Vec<_>>().join("\n")
}

pub(crate) fn template(founding: &Founding, first_block: u64, genesis: u64) -> String {
    let preset = founding.preset;
    let minimum_tip = preset.submission.iter().find(|(key, _)| *key == "min_priority_fee_wei");
    let tip = 2 * minimum_tip.map_or(GWEI, |(_, wei)| *wei);
    let fixed_fee = 5_000 * tip;
    let chain_info = Chain::by_id(preset.chain);
    let (slot_seconds, pin_lag) =
        chain_info.map_or((preset.slot_seconds, preset.pin_lag_seconds), |chain| chain.founding);
    let genesis = match (pin_lag, pin_lag % slot_seconds) {
        // A full minute is a slot's last second, so that its schedules are ready for the block of that time.
        (0, _) => genesis.saturating_sub((genesis + slot_seconds - 1) % slot_seconds),
        (_, 0) => genesis - genesis % slot_seconds,
        // The pins' times are those of blocks.
        _ => (genesis + pin_lag).saturating_sub(slot_seconds),
    };
    let builders = chain_info.map_or(&[][..], |chain| chain.builders);
    let validity = chain_info.map_or(0, |chain| chain.least_validity_seconds);
    let least_deadline = LEAST_DEADLINE.max(validity / 2);
    let numbers = [
        ("first_block", first_block),
        ("genesis", genesis),
        ("chain", preset.chain),
        ("slot_seconds", slot_seconds),
        ("deadline", (3 * slot_seconds).div_ceil(2).max(least_deadline)),
        ("set_settles_blocks", preset.set_settles_blocks),
        ("pin_lag", pin_lag),
        ("settle", if is_for_tests(preset) { 0 } else { DAY }),
        // Twice the nodes' settling time, in case the chain misses blocks, and at least a minute.
        ("grace", (2 * preset.set_settles_blocks * preset.block_ms / 1_000).max(60)),
        ("vault_slot_blocks", VAULT_SLOT_MS.div_ceil(preset.block_ms)),
        ("service_fee", DEFAULT_SERVICE_GAS.into()),
        ("tip", tip),
        ("tip_ceiling", CEILING_FACTOR * tip),
        ("fixed_fee", fixed_fee),
        ("fixed_fee_ceiling", CEILING_FACTOR * fixed_fee),
    ];
    let texts = [
        ("founder", founding.founder.to_string()),
        ("aggregator", founding.aggregator.to_string()),
        ("bootstrap", toml::Value::from(founding.bootstrap.clone()).to_string()),
        ("short_slots", if validity > 0 { short_slots(slot_seconds, validity) } else { String::new() }),
        ("editions", editions()),
        ("submission", if builders.is_empty() { String::new() } else { submission(builders) }),
        ("name", toml::Value::from(founding.name.as_str()).to_string()),
    ];
    let values = numbers.map(|(key, number)| (key, number.to_string())).into_iter().chain(texts);
    values.fold(include_str!("template.toml").to_owned(), |text, (key, value)| {
        text.replace(&format!("{{{key}}}"), &value)
    })
}

/// Reads the file. Planning validates the values, after it has compared the basic ones with the chain.
pub fn load(path: &Path) -> Result<Spec> {
    decode(path, &read(path)?)
}

pub(crate) fn read(path: &Path) -> Result<String> {
    require!(
        path.exists(),
        "--file",
        "{} does not exist; `ditto-network init` creates it, and `--contract-addr` names an existing network",
        path.display()
    );
    ditto_host::text::read(path).map_err(Error::file(path))
}

pub(crate) fn parse(path: &Path, text: &str) -> Result<Spec> {
    let spec = decode(path, text)?;
    validate(&spec)?;
    Ok(spec)
}

fn decode(path: &Path, text: &str) -> Result<Spec> {
    let layers = || {
        let mut layers = Layers::new();
        layers.text(path, text)?;
        Ok::<_, Error>(layers)
    };
    let spec = layers()?.load::<Spec>()?.value;
    check_checksums("", &layers()?.load::<Value>()?.value)?;
    targets::check(&spec)?;
    Ok(spec)
}

/// Checks the checksum of every address, because a mistyped one in a constructor cannot be corrected.
fn check_checksums(key: &str, value: &Value) -> Result<()> {
    match value {
        Value::String(text) if text.parse::<Address>().is_ok() => {
            parse_address(text).map(drop).map_err(|problem| Error::invalid(key.trim_start_matches('.'), problem))
        }
        Value::Object(table) => {
            for (name, value) in table {
                check_checksums(&format!("{key}.{name}"), value)?;
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// The checks that need no chain. The contracts check their own bounds on the fork.
pub(crate) fn validate(spec: &Spec) -> Result<()> {
    let network = &spec.network;
    let chain = spec.network.target_chain;
    // The name becomes part of the peers' protocol names.
    let is_plain = network.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    require!(
        is_plain && (1..=32).contains(&network.name.len()),
        "network.name",
        "use 1 to 32 letters, digits, `-`, `_` or `.`"
    );
    require!(!spec.founder.is_zero(), "founder", "write the address of the deploying key or Safe");
    require!(
        !network.aggregator.is_zero(),
        "network.aggregator",
        "write the address of the aggregator's submitter key"
    );
    require!(spec.chains.contains_key(&chain), "chains", "add an entry for the target chain, {chain}");
    let id = network.task_definition;
    require!(
        spec.task_definitions.contains_key(&id),
        "task_definitions",
        "add the table [task_definitions.{id}], which nodes use"
    );
    require!(spec.rewards.is_none() || spec.stake.is_some(), "rewards", "add a [stake] table, or remove this one");
    require!(
        spec.challenges.is_some() == spec.stake.is_some(),
        "challenges",
        "write both [stake] and [challenges], or neither"
    );
    let has_rewards = spec.all_targets().any(|target| target.rewards.is_some());
    require!(spec.stakers.is_none() || has_rewards, "stakers", "add a [rewards] table, or remove this one");
    require!(
        !spec.idle_executors_forfeit || spec.rewards.as_ref().is_some_and(|rewards| rewards.ceilings.performer_wei > 0),
        "idle_executors_forfeit",
        "add a [rewards] table whose `ceilings.performer_wei` is above 0, or remove this key"
    );
    let fee = spec.service_fee_gas.unwrap_or_default();
    require!(fee == 0 || spec.rewards.is_some(), "service_fee_gas", "add a [rewards] table, which receives the fee");
    require!(
        fee <= MAX_GAS_REWARDED,
        "service_fee_gas",
        "use at most {MAX_GAS_REWARDED}, the most that an operation earns"
    );
    if let Some(stake) = &spec.stake {
        require!(!stake.weights.is_empty(), "stake.weights", "name at least one strategy");
        let has_bounty = spec.challenges.as_ref().is_some_and(|challenges| challenges.bounty_wei > 0);
        require!(
            !has_bounty || stake.unslashable_share_bps == 0,
            "challenges.bounty_wei",
            "set it or `stake.unslashable_share_bps` to 0, or operators profit from convicting themselves"
        );
    }
    if let Some(challenges) = &spec.challenges {
        require!((1..=10_000).contains(&challenges.slash_bps), "challenges.slash_bps", "use 1 to 10000");
        let least = challenges.dissent_bps.max(challenges.rejected_bps);
        let most = (challenges.slash_bps - 1).min(100);
        require!(
            (least..=most).contains(&challenges.penalty_cap_bps),
            "challenges.penalty_cap_bps",
            "keep it within {most}, and `dissent_bps` and `rejected_bps` within it"
        );
    }
    let (_, announced) = announcement::render(spec)?;
    let timing = Timing {
        announced: &announced,
        deadline: spec.aggregator_deadline_seconds.into(),
        settle: spec.sets.settle_seconds.into(),
        grace: spec.sets.grace_seconds.into(),
        has_stake: spec.stake.is_some(),
        conviction: spec
            .challenges
            .as_ref()
            .map(|challenges| u64::from(challenges.challengeable_seconds) + u64::from(challenges.refusable_seconds)),
    };
    timing.check()
}

/// Appends a change of rules to the file. It takes effect in the first free slot that begins more than `notice` seconds
/// after the latest block. Returns that slot and its start.
pub fn schedule(planner: &mut Planner, path: &Path, rules: &[(String, String)], notice: u32) -> Result<(u64, u64)> {
    let text = read(path)?;
    let file = parse(path, &text)?;
    let chain = planner.target_chain();
    let table = if file.targets.contains_key(&chain) { format!("targets.{chain}.changes") } else { "changes".into() };
    let spec = file.on(chain);
    check_target(planner, &spec)?;
    let slots = spec.network.schedule();
    let least = NOTICE_SLOTS.saturating_mul(slots.slot_seconds);
    require!(
        u64::from(notice) >= least,
        "--after",
        "nodes need {NOTICE_SLOTS} slots of notice, {least} seconds; add the time until `apply` is mined"
    );
    let mut layers = Layers::new();
    let full_key = |key: &str| match key.trim_start_matches("network.") {
        "pin_lag_seconds" => format!("chains.{}.pin_lag_seconds", spec.network.target_chain),
        key => key.to_owned(),
    };
    layers.overrides(&rules.iter().map(|(key, value)| (full_key(key), value.clone())).collect::<Vec<_>>())?;
    for (key, value) in rules {
        check_checksums(key, &value.as_str().into())?;
    }
    let change = layers.load::<Change>()?.value;
    let rules = announcement::render(&spec)?.1.network;
    let time = planner.head(spec.network.target_chain)?.timestamp + u64::from(notice);
    let slot_after = |time: u64| slots.slot_at_ms(time.saturating_mul(1_000)).unwrap_or_default() + 1;
    let gives_notice = gives_notice(planner, spec.layout().contract(Kind::Center))?;
    let mut slot = slot_after(time);
    if gives_notice && needs_notice(&rules, slot, &change) {
        slot = slot_after(time + NOTICE_SECONDS);
    }
    // TOML allows each table once.
    while spec.changes.contains_key(&slot) {
        slot += 1;
    }
    let tip = rules.terms().priority_fee_wei.max(GWEI);
    if change.priority_fee_wei.is_some_and(|new| new / UNUSUAL_FACTOR > tip) {
        planner.note("`priority_fee_wei` is in wei, and this tip exceeds most sessions' fee limits");
    }
    if change.fallback_delay_ms.is_some_and(|delay| delay / 1_000 >= slots.slot_seconds) {
        planner.note("`fallback_delay_ms` is not shorter than a slot, so no rank replaces a silent performer");
    }
    let is_read =
        |id| spec.chains.contains_key(id) || spec.changes.values().any(|change| change.chains.contains_key(id));
    for id in change.chains.keys().filter(|id| !is_read(id)) {
        planner.note(format!(
            "this adds chain {id} for good, so check the id. Every operator must set `chains.{id}.rpc` and restart. An outage \
             there delays the workflows that read it"
        ));
    }
    let change = change_settings(&change).join("\n");
    let start = slots.start_seconds(slot);
    let text = format!(
        "{}\n\n# From {}. Keep it afterwards.\n[{table}.{slot}]\n{change}\n",
        text.trim_end(),
        crate::units::date(start)
    );
    let changed = decode(path, &text)?;
    validate(&changed.on(chain))?;
    announcement::check_replaces(planner, &changed.on(chain))?;
    std::fs::write(path, text).map_err(Error::file(path))?;
    Ok((slot, start))
}

/// Checks that the node is on the file's target chain, and that this release can govern the contracts there.
pub(crate) fn check_target(planner: &mut Planner, spec: &Spec) -> Result<()> {
    let chain = spec.network.target_chain;
    let found = planner.target_chain();
    require!(
        chain == found,
        "network.target_chain",
        "it is {chain}, but `--node-url` is on chain {found}; give a node of chain {chain}, or run \
         `ditto-network add-target`"
    );
    let layout = spec.layout();
    planner.refuse_old_contracts(layout.address(Kind::Module), layout.address(Kind::Center))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used)]

    use ditto_protocol::edition::EDITION;
    use serde_json::json;

    use super::*;

    const FOUNDER: &str = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";

    fn text(preset: Preset) -> String {
        let (founder, bootstrap) = (FOUNDER.parse().unwrap(), vec!["/ip4/192.0.2.1/tcp/9100".to_owned()]);
        template(
            &Founding { preset, name: "example".into(), founder, aggregator: founder, bootstrap },
            7,
            1_800_000_000,
        )
    }

    #[test]
    fn every_preset_announces_the_newest_edition() {
        for preset in Preset::all() {
            let (_, announced) = announcement::render(&parse(Path::new("file"), &text(preset)).unwrap()).unwrap();
            assert_eq!(announced.network.editions(), EditionStarts::since(0));
            assert_eq!(announced.network.edition(u64::MAX), EDITION);
            assert_eq!(announced.first_block, Some(7));
            assert!(announced.addresses.account_factory.is_some() && announced.addresses.ditto_entry_point.is_some());
        }
    }

    #[test]
    fn a_file_has_gas_terms_only_after_glamsterdam() {
        let terms = |text: &str| parse(Path::new("file"), text).unwrap().gas_terms;
        for before in Preset::all().map(text) {
            assert!(terms(&before).is_none());
            let after = terms(&with_gas_terms(&before)).unwrap();
            assert_eq!([after.reserve_base, after.alone, after.base], [170_000, 320_000, 350_000]);
        }
    }

    #[test]
    fn a_fork_gives_an_old_network_no_service_fee() {
        let mut spec = parse(Path::new("file"), &text(Preset::ETHEREUM)).unwrap();
        let rates = json!({ "performer_wei": 1, "attesters_wei": 1, "aggregator_wei": 1 });
        spec.rewards =
            serde_json::from_value(json!({ "epoch_seconds": 1, "rates": rates, "ceilings": rates })).unwrap();
        spec.service_fee_gas = None;
        assert_eq!(spec.service_fee(), Some(DEFAULT_SERVICE_GAS));
        EditionStarts::from_fn(|edition| Some(if edition <= 4 { 0 } else { 500 })).configure(&mut spec.network);
        assert_eq!(spec.service_fee(), None);
    }

    #[test]
    fn only_test_chains_give_no_notice() {
        for preset in Preset::all() {
            let has_value = [1, 10, 137, 8_453, 42_161, 42_170].contains(&preset.chain);
            let sets = parse(Path::new("file"), &text(preset)).unwrap().sets;
            assert_eq!(sets.settle_seconds, if has_value { 86_400 } else { 0 }, "{}", preset.name);
            let without_notice = text(preset).replace("settle_seconds = 86400", "settle_seconds = 0");
            assert_eq!(parse(Path::new("file"), &without_notice).is_err(), has_value, "{}", preset.name);
        }
    }

    #[test]
    fn slots_are_aligned_with_blocks_or_minutes() {
        for (chain, phase) in [("ethereum", 1), ("polygon", 0), ("anvil", 1)] {
            let network = parse(Path::new("file"), &text(Preset::named(chain).unwrap())).unwrap().network;
            assert_eq!(network.genesis_seconds % network.slot_seconds, phase, "{chain}");
        }
    }

    #[test]
    fn a_file_saved_on_windows_loads() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, format!("\u{feff}{}", text(Preset::ETHEREUM).replace('\n', "\r\n"))).unwrap();
        assert_eq!(load(file.path()).unwrap().network.name, "example");
    }

    #[test]
    fn errors_name_the_key() {
        let from_start = editions();
        let from_later = from_start.replace("= 0", "= 9");
        for (from, to, expected) in [
            ("set_settles_blocks", "set_settle_blocks", "set_settles_blocks"),
            ("set_settles_blocks = 128", "set_settles_blocks = 8", "network.set_settles_blocks"),
            ("grace_seconds = 3072", "grace_seconds = 600", "sets.grace_seconds"),
            (from_start.as_str(), from_later.as_str(), "pin_lag_seconds"),
            ("pin_lag_seconds = 1", "pin_lag_seconds = 99", "pin_lag_seconds"),
            ("slot_seconds = 12", "slot_seconds = 0", "slot_seconds"),
            ("deadline_seconds = 18", "deadline_seconds = 12", "aggregator_deadline_seconds"),
            ("79C8", "79C9", "is mistyped: its capitals are a checksum"),
            ("\"example\"", "\"my/net\"", "network.name"),
            ("deadline_seconds = 18", "deadline_seconds = 18000", "use at most 35"),
            ("bootstrap =", "bootstap =", "did you mean"),
            ("bootstrap =", "listen =", "p2p.listen"),
            ("/ip4/192.0.2.1/tcp/9100", "192.0.2.1", "p2p.bootstrap"),
            ("[task_definitions.1]", "[task_definitions.2]", "[task_definitions.1]"),
            ("epoch_slots = 100", "epoch_slots = -1", "vaults.epoch_slots"),
        ] {
            let error =
                parse(Path::new("file"), &text(Preset::ETHEREUM).replacen(from, to, 1)).expect_err(to).to_string();
            assert!(error.contains(expected), "{to}: {error}");
        }
    }

    #[test]
    fn every_released_file_is_valid_and_keeps_its_editions() {
        let releases = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/released")).unwrap();
        let paths = releases.map(|release| release.unwrap().path().join("state/network.toml"));
        let paths: Vec<_> = paths.filter(|path| path.exists()).collect();
        assert!(!paths.is_empty());
        for path in paths {
            let text = read(&path).unwrap();
            for (edition, from) in parse(&path, &text).unwrap().network.editions().iter() {
                let is_written = text.contains(&format!("\n{} = 0", EditionStarts::key(edition)));
                assert_eq!(from, is_written.then_some(0), "{}: {edition}", path.display());
            }
        }
    }
}
