//! Adds a target chain to a network's file.

use std::collections::BTreeSet;
use std::path::Path;

use alloy::primitives::Address;
use ditto_config::presets::Preset;

use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::spec_file::{Founding, init, is_local_node, parse, read, validate};
use crate::successor::preset_of;

/// The least pin lag of a chain that is only read, in seconds. Its pin is known once a later block has arrived.
const LEAST_READ_LAG: u64 = 3;

/// The choices that a further target needs.
pub struct NewTarget {
    /// For a chain without a preset of its own.
    pub preset: Option<Preset>,
    pub aggregator: Address,
    pub bootstrap: Vec<String>,
    /// The other chains that its workflows may read.
    pub read_chains: BTreeSet<u64>,
}

/// Appends the node's chain to the file's targets, with the values that `init` would choose. Returns its id.
pub fn add_target(planner: &mut Planner, path: &Path, target: NewTarget) -> Result<u64> {
    let NewTarget { preset, aggregator, bootstrap, read_chains } = target;
    let text = read(path)?;
    let chain = planner.target_chain();
    let spec = parse(path, &text)?;
    let is_new = spec.all_targets().all(|target| target.network.target_chain != chain);
    require!(is_new, "--node-url", "chain {chain} is a target already; give a node of the new chain");
    if spec.stake.is_none() {
        planner.note("the file has no [stake], so governance assigns power on each chain separately");
    }
    if bootstrap.is_empty() {
        planner.note("without `--bootstrap`, each node of this chain needs `p2p.bootstrap` in its own configuration");
    }
    let preset = choose_preset(planner, preset)?;
    let founding = Founding { preset, name: spec.network.name.clone(), founder: spec.founder, aggregator, bootstrap };
    let mut text = format!("{}\n\n{}", text.trim_end(), nested(chain, &init(planner, &founding)?));
    for id in read_chains.into_iter().filter(|id| *id != chain) {
        text += &format!("\n[targets.{chain}.chains.{id}]\npin_lag_seconds = {}\n", read_lag(&spec, id)?);
        planner.note(format!("every operator of chain {chain} must set `chains.{id}.rpc`"));
    }
    validate(&parse(path, &text)?.on(chain))?;
    std::fs::write(path, text).map_err(Error::file(path))?;
    Ok(chain)
}

/// A chain without a preset takes the values of the named one, or anvil's if its node is local.
fn choose_preset(planner: &mut Planner, named: Option<Preset>) -> Result<Preset> {
    if let Some(own) = preset_of(planner) {
        // `init` refuses another chain's.
        return Ok(named.unwrap_or(own));
    }
    let chain = planner.target_chain();
    let default = if is_local_node(planner)? { Preset::named("anvil") } else { None };
    let problem = format!("chain {chain} has no preset; name that of a chain with the same block time and finality");
    let similar = named.or(default).ok_or_else(|| Error::invalid("--preset", problem))?;
    Ok(Preset { chain, ..similar })
}

/// The pin lag for reading a chain: the longest of its preset's and those in the file.
fn read_lag(spec: &Spec, chain: u64) -> Result<u64> {
    let in_file = spec.all_targets().filter_map(|target| Some(target.chains.get(&chain)?.pin_lag_seconds));
    let longest = in_file.chain(Preset::of(chain).map(|preset| preset.pin_lag_seconds)).max();
    let problem = format!(
        "chain {chain} has no preset and is not in the file; check the id, or add it later with \
         `schedule chains.{chain}.pin_lag_seconds=SECONDS`"
    );
    Ok(longest.ok_or_else(|| Error::invalid("--read-chain", problem))?.max(LEAST_READ_LAG))
}

/// Converts the text of a new file into the tables of a further target.
fn nested(chain: u64, file: &str) -> String {
    let own = file.split("\n## ").next().unwrap_or_default();
    let lines = own.lines().skip_while(|line| !line.starts_with("founder"));
    let nest = |line: &str| match line.strip_prefix('[') {
        Some(table) => format!("[targets.{chain}.{table}\n"),
        None => format!("{line}\n"),
    };
    let tables: String = lines.map(nest).collect();
    format!("# Commands use these tables if `--node-url` is on chain {chain}.\n[targets.{chain}]\n{tables}")
}
