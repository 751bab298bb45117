//! Adds a target chain to a network's file.

use std::path::Path;

use alloy::primitives::Address;
use ditto_core::config::presets::Preset;

use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::spec_file::{Founding, init, parse, read};

/// Appends the node's chain to the file's targets, with the values that `init` would choose. Returns its id.
pub fn add_target(planner: &mut Planner, path: &Path, aggregator: Address, bootstrap: Vec<String>) -> Result<u64> {
    let (text, chain) = (read(path)?, planner.target_chain());
    let spec = parse(path, &text)?;
    let is_new = spec.all_targets().all(|target| target.network.target_chain != chain);
    require!(is_new, "--node-url", "chain {chain} is a target already; give a node of the new chain");
    if spec.stake.is_none() {
        planner.note("the file has no [stake], so governance assigns power on each chain separately");
    }
    let missing =
        || Error::invalid("--node-url", format!("chain {chain} has no preset; write [targets.{chain}] by hand"));
    let (preset, name, founder) = (Preset::of(chain).ok_or_else(missing)?, spec.network.name, spec.founder);
    let new = init(planner, &Founding { preset, name, founder, aggregator, bootstrap })?;
    let text = format!("{}\n\n{}", text.trim_end(), nested(chain, &new));
    parse(path, &text)?;
    std::fs::write(path, text).map_err(Error::file(path))?;
    Ok(chain)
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
