//! `doctor`'s checks of what delays a run: the target chain's endpoint, its subscription and the builders. None of them fails.
//! The same measurements give an estimate of the node's requests.

mod builders;
mod delay;
mod requests;
mod subscription;

use ditto_chain::{Head, Rpc};
use ditto_protocol::network::NetworkConfig;
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Chains;

pub use self::builders::with_announced_builders;
use self::requests::Idle;
pub use self::requests::Role;
use crate::config::SubmissionConfig;

const SECTION: &str = "latency";

/// Runs the checks concurrently. `submission` comes from [`with_announced_builders`], and is `None` for a node that submits nothing.
pub async fn examine(
    findings: &mut Findings,
    role: Role,
    network: &NetworkConfig,
    chains: &Chains,
    submission: Option<&SubmissionConfig>,
    head: &Head,
) {
    let Some(chain) = chains.get(&network.target_chain) else { return };
    let Ok(rpc) = Rpc::new(network.target_chain, chain) else { return };
    let mut builder_findings = Findings::default();
    let (measured, is_subscribed, ()) = tokio::join!(
        delay::measure(&rpc, head),
        subscription::examine(findings, network.target_chain, chain),
        builders::examine(&mut builder_findings, &rpc, submission, head),
    );
    findings.extend(builder_findings.list());
    let lag = network.pin_times(network.target_chain, chain.pin_lag_seconds).announced_lag(u64::MAX);
    match measured {
        Ok(measured) => {
            let poll_ms = (!is_subscribed).then_some(chain.poll_ms);
            let slot_seconds = network.slot_seconds;
            measured.report(findings, slot_seconds, lag, poll_ms.unwrap_or_default());
            Idle { role, slot_seconds, block_seconds: measured.block_time, poll_ms }.report(findings);
        }
        Err(error) => findings.skip(SECTION, "expected delay", error.to_string()),
    }
}
