//! Checks that the operator can establish the history of announcements, without which it signs nothing.

use ditto_announcement::{missing_history, read_with_state};
use ditto_service::doctor::Findings;

use crate::config::OperatorConfig;

/// Other checks report endpoints that do not answer.
pub(super) async fn examine(findings: &mut Findings, config: &OperatorConfig) {
    let Some(contracts) = config.contracts() else { return };
    let mut problem = None;
    for node in &config.chains[&config.network.target_chain].rpc {
        if let Ok(announcement) = read_with_state(node, contracts.attestation_center, &config.state_dir).await {
            let Some(cause) = missing_history(&announcement) else { return };
            problem = Some(format!("this operator signs nothing: {cause}"));
        }
    }
    if let Some(problem) = problem {
        findings.fail("network", "announcements", problem, "Start it once with an endpoint that has the older logs.");
    }
}
