//! `ditto-aggregator doctor`: checks this machine, its endpoints, the submitter's key and the network's contracts,
//! and explains how to fix problems. It changes nothing, and can run next to a running aggregator.

mod governance;
mod submitter;

use ditto_config::{ConfigError, Loaded};
use ditto_daemon::store::StoreError;
use ditto_service::doctor::{
    Finding, Findings, Listener, chain, clock, config, disk, network, pace, resolver, storage,
};
use ditto_settlement::ledger::{self, LedgerError};
use ditto_settlement::{Role, contracts_check, edition_check, examine_latency, fee_check, with_announced_builders};

use crate::config::AggregatorConfig;

/// Runs all checks. If the configuration cannot be loaded, that is the first finding, and only the checks without a
/// configuration follow.
pub async fn examine(config: Result<Loaded<AggregatorConfig>, ConfigError>) -> Vec<Finding> {
    let mut findings = Findings::default();
    let config = config::examine(&mut findings, config.map_err(|error| error.to_string()));
    resolver::examine(&mut findings, "ditto-aggregator");
    clock::synchronised(&mut findings);
    let Some(config) = config else { return findings.list() };
    let AggregatorConfig { network: rules, chains, p2p, telemetry, state_dir, submission, .. } = &config;
    let key = submitter::key(&mut findings, &config).await;
    let own_key = key.map(|key| ("submitter", key.to_string()));
    let listener = Listener::find("ditto-aggregator", telemetry.listen, rules, own_key).await;
    let is_running = listener.running().is_some();
    disk::examine(&mut findings, state_dir);
    disk::peer_id(&mut findings, state_dir);
    if let Some(key) = key {
        ledger(&mut findings, &config, key, is_running);
    }
    let mut chain_findings = Findings::default();
    let (heads, ages) = chain::examine(&mut chain_findings, chains, rules.target_chain).await;
    let node_works = ages.contains_key(&rules.target_chain);
    listener.examine(&mut findings, "aggregator", p2p, node_works).await;
    findings.extend(chain_findings.list());
    clock::against_chains(&mut findings, rules.schedule(), &heads, &ages);
    pace::examine(&mut findings, rules, chains, &heads).await;
    let Some(head) = heads.get(&rules.target_chain) else {
        findings.skip("network", "rules and contracts", "needs a node of the target chain");
        return findings.list();
    };
    let shared = network::Shared { network: rules, chains, first_block: None };
    network::examine(&mut findings, shared, p2p).await;
    contracts_check::examine(&mut findings, rules.target_chain, chains, head).await;
    edition_check::examine(&mut findings, rules, chains).await;
    storage::examine(&mut findings, rules, chains, head).await;
    fee_check::examine_room(&mut findings, rules, chains, head).await;
    governance::examine(&mut findings, &config, head).await;
    fee_check::examine(&mut findings, "submission", submission, rules, head);
    let submission = with_announced_builders(submission, rules, chains).await;
    examine_latency(&mut findings, Role::Aggregator, rules, chains, Some(&submission), head).await;
    if let Some(key) = key {
        submitter::balance(&mut findings, &config, key, head).await;
    }
    findings.list()
}

/// Checks the ledger: opens it like the aggregator.
fn ledger(findings: &mut Findings, config: &AggregatorConfig, submitter: alloy::primitives::Address, is_running: bool) {
    const WHAT: &str = "ledger";
    let Some(domain) = config.domain() else { return };
    let identity = ledger::identity(&config.network.name, &domain, submitter);
    if !ledger::path(&config.state_dir).exists() {
        return findings.ok("disk", WHAT, "there is none yet; the first start creates it");
    }
    match ledger::list(&config.state_dir, &identity) {
        Ok(tasks) => findings.ok("disk", WHAT, format!("it can be opened, and has {} tasks", tasks.len())),
        Err(LedgerError::Store(StoreError::InUse { .. })) if is_running => {
            findings.ok("disk", WHAT, "the running aggregator writes to it");
        }
        Err(LedgerError::Store(StoreError::InUse { .. })) => {
            let fix = "It may be an aggregator with another `telemetry.listen`, or one that is starting or stopping.";
            findings.warn("disk", WHAT, "another process uses it, but no aggregator answers at this address", fix);
        }
        Err(error) => findings.fail("disk", WHAT, error.to_string(), "Until this is fixed, `run` does not start."),
    }
}
