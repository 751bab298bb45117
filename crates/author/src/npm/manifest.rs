//! A project from a dapp's manifest and code, instead of files.

use std::path::PathBuf;

use ditto_chain::ChainConfig;
use serde_json::Value;

use crate::chain::network::Network;
use crate::lint::written;
use crate::model::amount::Amount;
use crate::model::bundle::libraries;
use crate::model::manifest::{Manifest, ManifestError, periods, shorthands};
use crate::model::project::{self, MAX_CODE, Project};
use crate::model::publication;

/// Only the command line uses these, so a parsed `workflow.toml` may have them.
const LOCAL_KEYS: [&str; 5] = ["code", "publish", "network", "chains", "registry_first_block"];

pub(super) fn project(network: &Network, written: &Value, code: Option<String>) -> Result<Project, ManifestError> {
    let mut manifest = manifest(network, written.clone())?;
    if let Some(error) = written::mistyped_addresses(written).into_iter().next() {
        return Err(error);
    }
    let declared = project::complete(&mut manifest)?;
    publication::triggers(&manifest)?;
    let code = match (&declared, code) {
        (Some(_), None) => String::new(),
        (Some(_), Some(_)) => return Err(ManifestError::new("steps", "they exclude `code`")),
        (None, Some(code)) if code.contains("export") => project::plain(&code),
        (None, _) => {
            return Err(ManifestError::new("code", "pass the content of the file that `workflow build` writes"));
        }
    };
    if code.len() > MAX_CODE {
        return Err(ManifestError::new(
            "code",
            format!("it has {} bytes, and the registry takes {MAX_CODE}", code.len()),
        ));
    }
    let dir = PathBuf::new();
    let manifest_path = PathBuf::new();
    let code_path = manifest.code().to_owned();
    let pieces = libraries::pieces(&code, &code_path);
    Ok(Project { dir, manifest_path, manifest, code_path, code, as_written: None, pieces, unjoined: None, declared })
}

fn manifest(network: &Network, mut written: Value) -> Result<Manifest, ManifestError> {
    let chain = network.rpc.chain();
    let keys = written.as_object_mut();
    let keys = keys.ok_or_else(|| ManifestError::new("manifest", "expected an object"))?;
    keys.retain(|key, _| !LOCAL_KEYS.contains(&key.as_str()));
    keys.entry("target_chain").or_insert(chain.into());
    shorthands::expand(keys)?;
    let durations = periods::take(keys)?;
    // A file's tables are sorted too, and the arguments are published in their order.
    written.sort_all_objects();
    let mut manifest: Manifest = super::read("", &written).map_err(|error| {
        let is_unknown = error.problem.starts_with("unknown field") && !error.key.contains('.');
        ManifestError { key: if is_unknown { format!("manifest.{}", error.key) } else { error.key }, ..error }
    })?;
    for (key, is_wrong, problem) in [
        ("name", manifest.name.is_empty(), "write a name; publishing it again replaces the workflow"),
        ("account", manifest.account.is_none(), "write the smart account that it acts for"),
        ("target_chain", manifest.target_chain != chain, "the network executes on another chain"),
        ("paymaster.address", manifest.paymaster.as_ref().is_some_and(|it| it.address.is_zero()), "it is zero"),
        ("follow", manifest.follow.is_some(), "only the command line can follow a curator"),
        ("payments", manifest.payments.is_some(), "only the command line can read a list from a file"),
    ] {
        if is_wrong {
            return Err(ManifestError::new(key, problem));
        }
    }
    for value in manifest.steps.iter_mut().filter_map(|step| step.get_mut("value")) {
        // In a dapp, a step's value may have a unit.
        if let Some(Ok(Amount(wei))) = value.as_str().map(str::parse) {
            *value = wei.to_string().into();
        }
    }
    // A trigger's chain needs a table, though no endpoint.
    let triggers = manifest.triggers.iter().flat_map(|table| table.event.iter().chain(&table.onchain));
    let read = triggers.filter_map(|trigger| trigger["chainId"].as_u64());
    manifest.chains = read.map(|id| (id, ChainConfig::new(Vec::new()))).collect();
    let pin_lag_seconds = network.block.rules.pin_lag;
    let target = ChainConfig { contracts: Some(network.contracts), pin_lag_seconds, ..ChainConfig::new(Vec::new()) };
    manifest.chains.insert(chain, target);
    manifest.every_seconds = durations;
    manifest.set_network(network.schedule);
    Ok(manifest)
}
