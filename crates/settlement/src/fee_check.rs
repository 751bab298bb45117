//! Compares the submitter's fee limits with the target chain's current fees. With too low a limit, it can submit
//! nothing. Also checks the room in recent blocks.

use std::collections::BTreeMap;

use alloy::eips::BlockNumHash;
use ditto_chain::{ChainConfig, Head, Rpc};
use ditto_config::presets::Preset;
use ditto_protocol::network::NetworkConfig;
use ditto_service::doctor::Findings;
use ditto_service::exact_gwei;

use crate::block_space::BlockSpace;
use crate::config::SubmissionConfig;

const SECTION: &str = "submission";

/// Checks the fee settings against the base fee at `head`. `table` is the configuration table with these settings.
pub fn examine(
    findings: &mut Findings,
    table: &str,
    submission: &SubmissionConfig,
    network: &NetworkConfig,
    head: &Head,
) {
    let base = head.base_fee;
    let ceiling_wei = u128::from(submission.ceiling(base));
    let detail = format!(
        "the chain's fee is {} gwei per gas; the submitter offers at most {}",
        exact_gwei(base),
        exact_gwei(ceiling_wei)
    );
    let key = format!("{table}.max_fee_wei");
    if base.saturating_add(u128::from(submission.min_priority_fee_wei)) > ceiling_wei {
        let fix = format!("Raise `{key}`. Otherwise nothing is submitted until the fee falls.");
        findings.fail(SECTION, key, detail, fix);
    } else if base.saturating_mul(2) > u128::from(submission.ceiling(base.saturating_mul(2))) {
        let fix = format!("Raise `{key}`: fees can double within minutes.");
        findings.warn(SECTION, key, detail, fix);
    } else {
        findings.ok(SECTION, key, detail);
    }

    // The least tip that the chain's nodes accept, from its preset.
    let preset = Preset::of(network.target_chain);
    let preset_tip = preset.and_then(|preset| preset.submission.iter().find(|(key, _)| *key == "min_priority_fee_wei"));
    if let Some((_, least)) = preset_tip.filter(|(_, least)| submission.min_priority_fee_wei < *least) {
        let configured = exact_gwei(submission.min_priority_fee_wei.into());
        let least = exact_gwei((*least).into());
        let detail = format!("{configured} gwei; this chain's nodes refuse transactions below about {least}");
        let key = format!("{table}.min_priority_fee_wei");
        let fix = format!("Raise `{key}`, or remove it, so that the chain's preset applies.");
        findings.warn(SECTION, key, detail, fix);
    }
    if network.priority_fee_wei < submission.min_priority_fee_wei {
        let paid = exact_gwei(network.priority_fee_wei.into());
        let offered = exact_gwei(submission.min_priority_fee_wei.into());
        let detail = format!(
            "operations pay a tip of {paid} gwei, but a submission pays {offered}: the submitter loses the \
                difference"
        );
        let fix = "Ask governance to announce a `network.priority_fee_wei` of at least this value; all nodes need the same \
             one.";
        findings.warn(SECTION, "network.priority_fee_wei", detail, fix);
    }
}

/// Reports whether the target chain's recent blocks have room for operations.
pub async fn examine_room(
    findings: &mut Findings,
    network: &NetworkConfig,
    chains: &BTreeMap<u64, ChainConfig>,
    head: &Head,
) {
    const WHAT: &str = "block space";
    let chain = network.target_chain;
    let Some(rpc) = chains.get(&chain).and_then(|config| Rpc::new(chain, config).ok()) else { return };
    match BlockSpace::read(&rpc, BlockNumHash::new(head.number, head.hash)).await {
        Ok(space) => match space.congestion() {
            Some(detail) => {
                findings.warn("network", WHAT, detail, "Nothing is wrong on this machine: see docs/workflows/costs.md.")
            }
            None => findings.ok("network", WHAT, format!("recent blocks are {}% full", space.used_percent())),
        },
        Err(error) => findings.skip("network", WHAT, format!("cannot read recent blocks: {error}")),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{Address, B256};
    use ditto_service::doctor::Status;
    use serde_json::json;

    use super::*;

    #[test]
    fn chain_fees_are_compared_with_the_configured_limits() {
        const GWEI: u64 = 1_000_000_000;
        let polygon = (5_000 * GWEI, 30 * GWEI);
        for (chain, (most, tip), paid, base, expected) in [
            (1, (200 * GWEI, 1_000_000), 1_000_000, 20, vec![Status::Ok]),
            (1, (200 * GWEI, 1_000_000), 1_000_000, 120, vec![Status::Warn]),
            (1, (200 * GWEI, 1_000_000), 1_000_000, 200, vec![Status::Fail]),
            (137, polygon, 30 * GWEI, 280, vec![Status::Ok]),
            // The limit fits the tips of another chain.
            (137, polygon, 1_000_000, 280, vec![Status::Ok, Status::Warn]),
            (137, (5_000 * GWEI, 1_000_000), 30 * GWEI, 280, vec![Status::Ok, Status::Warn]),
        ] {
            let network: NetworkConfig = serde_json::from_value(json!({
                "name": "x", "target_chain": chain, "genesis_seconds": 1, "slot_seconds": 2, "aggregator": Address::ZERO,
                "priority_fee_wei": paid,
            }))
            .unwrap();
            let submission =
                SubmissionConfig { max_fee_wei: most, min_priority_fee_wei: tip, ..SubmissionConfig::default() };
            let head = Head {
                number: 1,
                hash: B256::ZERO,
                parent: B256::ZERO,
                timestamp: 1,
                base_fee: u128::from(GWEI) * base,
            };
            let mut findings = Findings::default();
            examine(&mut findings, "submission", &submission, &network, &head);
            let found = findings.list();
            let statuses: Vec<_> = found.iter().map(|one| one.status).collect();
            assert_eq!(statuses, expected, "chain {chain} at {base} gwei: {found:?}");
        }
    }
}
