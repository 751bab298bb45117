//! `ditto-operator doctor`: checks whether this machine, its endpoints, its keys and its registration are ready for
//! an operator, and proposes fixes. It changes nothing, and may run beside a running operator.

pub(super) mod announced_chains;
mod announcements;
mod both_chains;
mod journal;
mod keys;
pub(super) mod membership;
mod next_sets;
mod process;
mod registry;
mod sandbox;
mod stake;
mod vaults;
mod workers;

use alloy::hex::encode_prefixed;
use clap::Args;
use ditto_chain::Head;
use ditto_config::Loaded;
use ditto_host::terminal::with_causes;
use ditto_p2p::P2pConfig;
use ditto_service::doctor::{
    Finding, Findings, Listener, chain, clock, config, disk, network, pace, ports, resolver, show, storage,
};
use ditto_settlement::{
    Role, contracts_check, edition_check, examine_latency, fee_check, signer_check, with_announced_builders,
};
use futures::future::OptionFuture;

use super::executor::{ExecutorTarget, settings};
use crate::config::OperatorConfig;

#[derive(Args)]
pub struct DoctorOptions {
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
    /// Also fail while the operator is stopped, or waits for voting power or for the first slot that it may sign
    #[arg(long)]
    pub require_votes: bool,
}

/// Runs and prints all checks, and returns whether none failed. A configuration that cannot be loaded is the first
/// finding; checks that need no configuration still run.
///
/// # Errors
/// When the findings cannot be printed.
pub fn run(options: &DoctorOptions, config: anyhow::Result<Loaded<OperatorConfig>>) -> anyhow::Result<bool> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    Ok(show(&runtime.block_on(examine(config, options.require_votes)), options.json))
}

/// Like [`run`], for an executor of vaults' workflows that runs alone.
///
/// # Errors
/// When the flags or variables are wrong, or the findings cannot be printed.
pub fn run_alone(
    options: &DoctorOptions,
    target: &ExecutorTarget,
    overrides: &[(String, String)],
) -> anyhow::Result<bool> {
    let settings = settings(overrides)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let findings = runtime.block_on(async {
        let mut findings = Findings::default();
        resolver::examine(&mut findings, "ditto-operator");
        clock::synchronised(&mut findings);
        let key = settings.keys.open_signer();
        match &key {
            Ok(key) => {
                findings.ok("keys", "signer", key.address().to_string());
                signer_check::examine(&mut findings, "keys", key, &settings.keys.signer).await;
            }
            Err(error) => {
                let fix = "Give the delegated signer's key in EXECUTOR_PRIVATE_KEY, or by `keys.signer`.";
                findings.fail("keys", "signer", with_causes(error), fix);
            }
        }
        let mut chain_findings = Findings::default();
        let (heads, ages) =
            chain::examine(&mut chain_findings, &[(target.chain, target.endpoints.clone())].into(), target.chain).await;
        let listen_address = settings.telemetry.listen;
        let running = ports::answers("ditto-operator", listen_address).await;
        let executor_status = running.as_ref().and_then(|status| status.executor.clone());
        // An executor has no peers.
        let p2p = P2pConfig { listen: Vec::new(), bootstrap: Vec::new(), ..P2pConfig::default() };
        let node_works = !heads.is_empty() && ages.len() == heads.len();
        ports::examine(&mut findings, "executor", listen_address, &p2p, running, node_works).await;
        findings.extend(chain_findings.list());
        let signer = key.ok().map(|key| key.address());
        let head = heads.get(&target.chain);
        vaults::examine(&mut findings, target, &settings.executor, signer, head, executor_status.as_ref()).await;
        findings.list()
    });
    Ok(show(&findings, options.json))
}

/// All findings, in the order of the sections.
async fn examine(config: anyhow::Result<Loaded<OperatorConfig>>, requires_votes: bool) -> Vec<Finding> {
    let mut findings = Findings::new(requires_votes);
    let config = config::examine(&mut findings, config.map_err(|error| with_causes(&error)));
    sandbox::examine(&mut findings, config.as_ref().map(|config| &config.sandbox)).await;
    process::examine(&mut findings, config.as_ref());
    resolver::examine(&mut findings, "ditto-operator");
    clock::synchronised(&mut findings);
    let Some(config) = config else { return findings.list() };
    let keys = keys::examine(&mut findings, &config).await;
    let own_key = keys.as_ref().map(|keys| ("consensus_key", encode_prefixed(keys.consensus.public().to_bytes())));
    let listener = Listener::find("ditto-operator", config.telemetry.listen, &config.network, own_key).await;
    let running = listener.running();
    let executor_status = running.and_then(|status| status.executor.clone());
    // If another process holds the port, the "ports" section reports it.
    let is_stopped = running.is_none() && ports::is_free(config.telemetry.listen);
    disk::examine(&mut findings, &config.state_dir);
    let wrong_key = journal::examine(&mut findings, &config, keys.as_ref(), running.is_some());
    // Give no registration advice for a wrong consensus key: the user would register that key.
    let trusted_keys = if wrong_key { None } else { keys.as_ref() };
    let mut chain_findings = Findings::default();
    let (heads, ages) = chain::examine(&mut chain_findings, &config.chains, config.network.target_chain).await;
    let node_answers = heads.contains_key(&config.network.target_chain);
    let node_works = ages.contains_key(&config.network.target_chain);
    listener.examine(&mut findings, "operator", &config.p2p, node_works).await;
    if config.p2p.bootstrap.is_empty() {
        let fix = "Name the aggregator's address in `p2p.bootstrap`: without it this operator finds only the peers that it has saved.";
        findings.warn("ports", "p2p.bootstrap", "no bootstrap node is configured", fix);
    }
    findings.extend(chain_findings.list());
    let head = heads.get(&config.network.target_chain);
    let ((registry, ()), (times, ()), (rules, ()), (membership, wrong_signer), (stake, ()), (both, ()), submission) = tokio::join!(
        findings.separately(async |findings| {
            if let Some(head) = head {
                registry::examine(findings, &config, head.number).await;
            }
        }),
        findings.separately(async |findings| {
            clock::against_chains(findings, config.network.schedule(), &heads, &ages);
            pace::examine(findings, &config.network, &config.chains, &heads).await;
        }),
        findings.separately(async |findings| match head {
            Some(head) => examine_network(findings, &config, head, is_stopped).await,
            None => findings.skip("network", "rules and contracts", "needs a node of the target chain"),
        }),
        findings.separately(async |findings| {
            membership::examine(findings, &config, trusted_keys, &heads, is_stopped).await
        }),
        findings.separately(async |findings| {
            stake::examine(findings, &config, trusted_keys, &heads).await;
        }),
        findings.separately(async |findings| {
            if node_answers && let Some(keys) = trusted_keys {
                both_chains::examine(findings, &config, keys).await;
            }
        }),
        OptionFuture::from((node_answers && config.standby.enabled).then(|| with_announced_builders(
            &config.standby.submission,
            &config.network,
            &config.chains
        ))),
    );
    findings.extend([registry, times, rules].concat());
    // This measures the endpoint, so no other check runs meanwhile.
    if let Some(head) = head {
        let submission = submission.as_ref();
        examine_latency(&mut findings, Role::Operator, &config.network, &config.chains, submission, head).await;
    }
    findings.extend([membership, stake, both].concat());
    workers::examine(&mut findings, &config).await;
    if let Some(target) = ExecutorTarget::of(&config) {
        let signer = if wrong_signer { None } else { keys.as_ref().map(|keys| keys.signer.address()) };
        let head = heads.get(&target.chain);
        vaults::examine(&mut findings, &target, &config.executor, signer, head, executor_status.as_ref()).await;
    }
    findings.list()
}

/// The network's rules and contracts.
async fn examine_network(findings: &mut Findings, config: &OperatorConfig, head: &Head, is_stopped: bool) {
    let OperatorConfig { network, chains, standby, .. } = config;
    let ((rules, ()), (contracts, ()), (edition, ()), (announced, ()), (history, ()), (fees, ())) = tokio::join!(
        findings.separately(async |findings| network::examine(findings, config.shared(), &config.p2p).await),
        findings.separately(async |findings| {
            contracts_check::examine(findings, network.target_chain, chains, head).await;
        }),
        findings.separately(async |findings| edition_check::examine(findings, network, chains).await),
        findings.separately(async |findings| announced_chains::examine(findings, config).await),
        findings.separately(async |findings| {
            // A running operator reports this itself.
            if is_stopped {
                announcements::examine(findings, config).await;
            }
        }),
        findings.separately(async |findings| {
            storage::examine(findings, network, chains, head).await;
            fee_check::examine_room(findings, network, chains, head).await;
            if standby.enabled {
                fee_check::examine(findings, "standby.submission", &standby.submission, network, head);
            }
        }),
    );
    findings.extend([rules, contracts, edition, announced, history, fees].concat());
}
