//! Checks governance's settings without which nothing can be certified: an operator set in force, and the task
//! definition.

use std::sync::Arc;

use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{Head, Rpc, SetError, SetReader};
use ditto_host::counted;
use ditto_service::doctor::Findings;

use crate::config::AggregatorConfig;

const SECTION: &str = "governance";

pub async fn examine(findings: &mut Findings, config: &AggregatorConfig, head: &Head) {
    let network = &config.network;
    let Some((chain, contracts)) = config.target() else { return };
    let Ok(rpc) = Rpc::new(network.target_chain, chain) else { return };
    let rpc = Arc::new(rpc);

    let id = network.task_definition;
    let what = format!("task definition {id}");
    let call = AttestationCenter::taskDefinitionCall { id };
    match rpc.call(contracts.attestation_center, &call, head.hash).await {
        Ok(definition) if definition.active => findings.ok(SECTION, what, "active"),
        Ok(_) => {
            let fix = "Ask governance to activate it, or correct `network.task_definition`. Until then, nothing is \
                 certified.";
            findings.fail(SECTION, what, "not active in the AttestationCenter", fix);
        }
        Err(error) => findings.skip(SECTION, what, error.to_string()),
    }

    match SetReader::new(rpc, contracts.obls, network.settling()).current(head).await {
        Ok(set) if set.total_power == 0 => {
            let fix = "Governance must give operators voting power and commit a set.";
            findings.fail(SECTION, "operator set", format!("set {} has no voting power", set.id), fix);
        }
        Ok(set) => {
            let members = counted(set.members.len(), "member");
            let detail = format!("set {}: {members}, power {}", set.id, set.total_power);
            findings.ok(SECTION, "operator set", detail);
        }
        Err(error @ SetError::Unsettled { .. }) => {
            findings.warn(SECTION, "operator set", error.to_string(), "Wait until it takes over.");
        }
        Err(error) => {
            let fix = "Has governance committed a set, and is `obls` right in the target chain's contracts?";
            findings.fail(SECTION, "operator set", error.to_string(), fix);
        }
    }
}
