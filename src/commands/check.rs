//! `ditto-operator config check`: checks whether an operator can run with a configuration, and whether it would
//! connect to its network.

use std::sync::Arc;

use ditto_chain::{ChainConfig, Rpc};
use ditto_core::config::Loaded;
use ditto_core::doctor::network::{Contract, ask, id};
use ditto_core::exposed::without_keys;
use ditto_core::telemetry::log;

use super::doctor::announced_chains;
use super::executor::{ExecutorTarget, NotConnected};
use crate::config::OperatorConfig;
use crate::keyring::NodeKeys;
use crate::workers::broker::Dialer;

/// Reads everything that the start reads, and compares it with the network's contract and nodes unless `offline`. Prints
/// problems, and then returns `false`.
///
/// # Errors
/// When a problem prevents the operator from starting.
pub fn run(loaded: Loaded<OperatorConfig>, offline: bool) -> anyhow::Result<bool> {
    let mut wrong: Vec<String> = loaded.doubts.iter().map(ToString::to_string).collect();
    let config = &loaded.value;
    let (keys, chains) = open_local_parts(&loaded)?;
    let own = config.shared();
    let (mut dead, mut silent) = (Vec::new(), Vec::new());
    let mut missing = Vec::new();
    let compared = if offline {
        own.offline()
    } else {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for chain in &chains {
            match runtime.block_on(chain.silent_endpoints()) {
                Err(error) => wrong.push(error.to_string()),
                Ok((causes, all)) => {
                    dead.extend(all.then(|| chain.chain().to_string()));
                    silent.extend(causes.into_iter().map(|cause| format!("`chains.{}.rpc`: {cause}", chain.chain())));
                }
            }
        }
        if let Some(stake) = config.stake.as_ref().filter(|stake| !stake.rpc.is_empty()) {
            let checked = runtime.block_on(async {
                Rpc::new(stake.chain, &ChainConfig::new(stake.rpc.clone()))?.silent_endpoints().await
            });
            match checked {
                Err(error) => silent.push(format!("`stake.rpc`: {error}")),
                Ok((causes, _)) => silent.extend(causes.into_iter().map(|cause| format!("`stake.rpc`: {cause}"))),
            }
        }
        if let ditto_tx::Signer::Remote(remote) = &keys.signer {
            wrong.extend(runtime.block_on(remote.probe()).err().map(|error| error.to_string()));
        }
        if let Some(target) = ExecutorTarget::of(config) {
            let rpc = Arc::new(Rpc::new(target.chain, &target.endpoints)?);
            if let Err(NotConnected::Elsewhere(why)) = runtime.block_on(target.connect(rpc, keys.signer.address())) {
                wrong.push(format!(
                    "`executor.entry_point` ({}): {}",
                    loaded.origin("executor.entry_point"),
                    why.cause()
                ));
            }
        }
        let compared = runtime.block_on(ask(own, &config.p2p));
        if compared.contract == Contract::Read {
            missing = runtime.block_on(announced_chains::missing(config));
        }
        compared
    };
    silent.iter().for_each(|silent| eprintln!("warning: {}", without_keys(silent)));
    let found = compared.checked(own, |key| loaded.origin(key));
    found.doubtful.iter().for_each(|doubtful| eprintln!("warning: {}", without_keys(doubtful)));
    wrong.extend(found.wrong);
    for chain in &missing {
        if chain.is_read() {
            wrong.push(chain.to_string());
        } else {
            eprintln!("warning: {chain}");
        }
    }
    for wrong in &wrong {
        eprintln!("ditto-operator: {}", without_keys(wrong));
    }
    if !wrong.is_empty() {
        return Ok(false);
    }
    if !dead.is_empty() {
        println!(
            "the configuration can be loaded, but an operator cannot work with it now: no node of chain {} answers",
            dead.join(" and ")
        );
    } else if !missing.is_empty() {
        println!("the configuration works now, but lacks a chain that the network will read");
    } else if found.doubtful.is_empty() {
        println!("the configuration is good");
    } else {
        println!("the configuration can be loaded, but nothing confirms the rules above");
    }
    // Nodes connect if their ids are equal; a running node shows its own in `/status`.
    println!("network id {}", id(&config.network, &config.chains));
    if !offline {
        println!("rules and contracts: {}", found.asked);
    }
    Ok(true)
}

/// As [`run`] offline, for a configuration whose network has never been read.
pub(super) fn run_without_network(loaded: &Loaded<OperatorConfig>) -> anyhow::Result<bool> {
    open_local_parts(loaded)?;
    for lint in &loaded.doubts {
        eprintln!("ditto-operator: {}", without_keys(&lint.to_string()));
    }
    if loaded.doubts.is_empty() {
        println!("the configuration is good, as far as it can be checked without reading the network's settings");
    }
    Ok(loaded.doubts.is_empty())
}

/// Opens the keys and the chains' clients, and checks everything else that needs no connection.
fn open_local_parts(loaded: &Loaded<OperatorConfig>) -> anyhow::Result<(NodeKeys, Vec<Rpc>)> {
    let config = &loaded.value;
    log::check(&config.telemetry.log)?;
    config.sandbox.check()?;
    config.workers.as_ref().map(Dialer::new).transpose()?;
    let keys = NodeKeys::open(config)?;
    let chains = config.chains.iter().map(|(chain, table)| Rpc::new(*chain, table)).collect::<Result<_, _>>()?;
    for old in &loaded.old_names {
        eprintln!("warning: {}", without_keys(old));
    }
    Ok((keys, chains))
}
