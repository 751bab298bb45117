//! Checks that this release can serve a network's contracts: at a node's start, and for `doctor`.

use std::time::Duration;

use alloy::primitives::B256;
use ditto_announcement::{ContractsError, check_contracts, foreign_power_source};
use ditto_chain::{ContractsConfig, Head, Heads, Rpc};
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Chains;
use ditto_telemetry::Check;

const SECTION: &str = "network";
const WHAT: &str = "contracts";
/// Pause after an endpoint has failed.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Asks until an endpoint answers. `check` shows why none has.
///
/// # Errors
/// When the contracts are too old.
pub async fn wait(rpc: &Rpc, heads: &Heads, contracts: ContractsConfig, check: &Check) -> Result<(), ContractsError> {
    loop {
        if let Some(head) = heads.latest() {
            match ask(rpc, contracts, head.hash).await {
                Ok(()) => {
                    check.ready();
                    return Ok(());
                }
                Err(ContractsError::Rpc(error)) => check.not_ready(format!(
                    "cannot read the contracts that `attestation_center` and `validator_module` name: {error}"
                )),
                Err(refusal @ ContractsError::TooOld) => {
                    check.not_ready(refusal.to_string());
                    return Err(refusal);
                }
            }
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Reports contracts that are too old, and a foreign power source. `head` is the target chain's.
pub async fn examine(findings: &mut Findings, target_chain: u64, chains: &Chains, head: &Head) {
    // Other checks report an invalid configuration.
    let Some(chain) = chains.get(&target_chain) else { return };
    let (Some(contracts), Ok(rpc)) = (chain.contracts, Rpc::new(target_chain, chain)) else { return };
    match ask(&rpc, contracts, head.hash).await {
        Ok(()) => findings.ok(SECTION, WHAT, "this release can serve them"),
        Err(ContractsError::Rpc(error)) => return findings.skip(SECTION, WHAT, error.to_string()),
        Err(refusal @ ContractsError::TooOld) => {
            return findings.fail(SECTION, WHAT, refusal.to_string(), "On this network, `run` does not start.");
        }
    }
    match foreign_power_source(&rpc, contracts.attestation_center, head.hash).await {
        Ok(None) => {}
        Ok(Some(alert)) => findings.warn(SECTION, "power source", alert, "Ask governance why it has named it."),
        Err(error) => findings.skip(SECTION, "power source", error.to_string()),
    }
}

async fn ask(rpc: &Rpc, contracts: ContractsConfig, block: B256) -> Result<(), ContractsError> {
    check_contracts(rpc, contracts.validator_module, contracts.attestation_center, block).await
}
