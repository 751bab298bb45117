//! Checks that the configuration has every chain that governance has announced.

use ditto_core::doctor::Findings;
use ditto_core::onchain_config::Announcement;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_protocol::network::{Adopted, NetworkConfig};

use crate::config::OperatorConfig;
use crate::observe::checks::missing_chains::{self, MissingChain};

const SECTION: &str = "network";

pub(super) async fn examine(findings: &mut Findings, config: &OperatorConfig) {
    for missing in missing(config).await {
        let what = format!("chain {}", missing.chain);
        if missing.is_read() {
            findings.fail(SECTION, what, missing.problem(), missing.remedy());
        } else {
            findings.warn(SECTION, what, missing.problem(), missing.remedy());
        }
    }
}

/// Empty if the announcement cannot be read, which the comparison of the rules reports.
pub(crate) async fn missing(config: &OperatorConfig) -> Vec<MissingChain> {
    let Some(contracts) = config.contracts() else { return Vec::new() };
    // A plain clone would share what it adopts with the configuration.
    let network = NetworkConfig { adopted: Adopted::default(), ..config.network.clone() };
    for node in &config.chains[&network.target_chain].rpc {
        if let Ok(announcement) = Announcement::read(node, contracts.attestation_center).await
            && announcement.chain == network.target_chain
        {
            announcement.adopt(&network);
            break;
        }
    }
    let now = network.schedule().slot_at_ms(SystemClock.now_ms()).unwrap_or_default();
    missing_chains::find(&network, &config.chains, now)
}
