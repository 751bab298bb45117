//! `ditto-operator config check`: checks whether an operator can run with a configuration, and whether it would
//! connect to its network.

use std::sync::Arc;

use ditto_chain::{ChainConfig, Rpc};
use ditto_config::Loaded;
use ditto_host::exposed::without_keys;
use ditto_service::doctor::network::{Contract, ask, id};
use ditto_telemetry::log;

use super::doctor::announced_chains;
use super::executor::{ExecutorTarget, NotConnected};
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::workers::broker::Dialer;

/// Reads everything that the start reads, and compares it with the network's contract and nodes unless `offline`. Prints
/// problems, and then returns `false`.
///
/// # Errors
/// When a problem prevents the operator from starting.
pub fn run(loaded: Loaded<OperatorConfig>, offline: bool) -> anyhow::Result<bool> {
    let mut problems: Vec<String> = loaded.doubts.iter().map(ToString::to_string).collect();
    let config = &loaded.value;
    let (keys, chains) = open_local_parts(&loaded)?;
    let own = config.shared();
    let mut unreachable_chains = Vec::new();
    let mut endpoint_warnings = Vec::new();
    let mut missing = Vec::new();
    let compared = if offline {
        own.offline()
    } else {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for chain in &chains {
            match runtime.block_on(chain.silent_endpoints()) {
                Err(error) => problems.push(error.to_string()),
                Ok((causes, are_all_silent)) => {
                    if are_all_silent {
                        unreachable_chains.push(chain.chain().to_string());
                    }
                    endpoint_warnings
                        .extend(causes.into_iter().map(|cause| format!("`chains.{}.rpc`: {cause}", chain.chain())));
                }
            }
        }
        if let Some(stake) = config.stake.as_ref().filter(|stake| !stake.rpc.is_empty()) {
            let checked = runtime.block_on(async {
                Rpc::new(stake.chain, &ChainConfig::new(stake.rpc.clone()))?.silent_endpoints().await
            });
            match checked {
                Err(error) => endpoint_warnings.push(format!("`stake.rpc`: {error}")),
                Ok((causes, _)) => {
                    endpoint_warnings.extend(causes.into_iter().map(|cause| format!("`stake.rpc`: {cause}")))
                }
            }
        }
        if let ditto_tx::Signer::Remote(remote) = &keys.signer
            && let Err(error) = runtime.block_on(remote.probe())
        {
            problems.push(error.to_string());
        }
        if let Some(target) = ExecutorTarget::of(config) {
            let rpc = Arc::new(Rpc::new(target.chain, &target.endpoints)?);
            if let Err(NotConnected::Elsewhere(why)) = runtime.block_on(target.connect(rpc, keys.signer.address())) {
                problems.push(format!(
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
    for warning in &endpoint_warnings {
        eprintln!("warning: {}", without_keys(warning));
    }
    let found = compared.checked(own, |key| loaded.origin(key));
    for doubtful in &found.doubtful {
        eprintln!("warning: {}", without_keys(doubtful));
    }
    problems.extend(found.wrong);
    for chain in &missing {
        if chain.is_read() {
            problems.push(chain.to_string());
        } else {
            eprintln!("warning: {chain}");
        }
    }
    for problem in &problems {
        eprintln!("ditto-operator: {}", without_keys(problem));
    }
    if !problems.is_empty() {
        return Ok(false);
    }
    if !unreachable_chains.is_empty() {
        println!(
            "the configuration can be loaded, but an operator cannot work with it now: no node of chain {} answers",
            unreachable_chains.join(" and ")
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
fn open_local_parts(loaded: &Loaded<OperatorConfig>) -> anyhow::Result<(Keys, Vec<Rpc>)> {
    let config = &loaded.value;
    log::check(&config.telemetry.log)?;
    config.sandbox.check()?;
    if let Some(workers) = &config.workers {
        Dialer::new(workers)?;
    }
    let keys = Keys::open(config)?;
    let chains = config.chains.iter().map(|(chain, table)| Rpc::new(*chain, table)).collect::<Result<_, _>>()?;
    Ok((keys, chains))
}
