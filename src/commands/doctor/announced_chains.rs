//! Checks that the configuration has every chain that governance has announced.

use ditto_protocol::clock::{Clock, SystemClock};
use ditto_service::doctor::Findings;
use ditto_settlement::edition_check::with_announcement;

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
    let Some(network) = with_announcement(&config.network, &config.chains).await else { return Vec::new() };
    let now = network.schedule().slot_at_ms(SystemClock.now_ms()).unwrap_or_default();
    missing_chains::find(&network, &config.chains, now)
}
