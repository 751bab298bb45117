//! Checks the submitter's key and balance.

use alloy::primitives::utils::format_ether;
use alloy::primitives::{Address, U256};
use ditto_chain::{Head, Request, Rpc, at};
use ditto_core::doctor::Findings;
use serde_json::json;

use crate::config::AggregatorConfig;

const SECTION: &str = "submitter";
/// The limits of the alerts: 0.1 coins last for a day, 0.01 for an hour.
const GOOD: u128 = 100_000_000_000_000_000;
const LEAST: u128 = 10_000_000_000_000_000;

/// The address of the configured key, if the key can be read and is the right one.
pub fn key(findings: &mut Findings, config: &AggregatorConfig) -> Option<Address> {
    match config.submitter() {
        Ok(signer) => {
            findings.ok(SECTION, "keys.submitter", signer.address().to_string());
            Some(signer.address())
        }
        Err(error) => {
            findings.fail(SECTION, "keys.submitter", error.to_string(), "Without it the aggregator does not start.");
            None
        }
    }
}

pub async fn balance(findings: &mut Findings, config: &AggregatorConfig, address: Address, head: &Head) {
    let chain = config.network.target_chain;
    let Some(rpc) = config.chains.get(&chain).and_then(|table| Rpc::new(chain, table).ok()) else { return };
    match rpc.ask_for::<U256>(Request::new("eth_getBalance", &json!([address, at(head.hash)]))).await {
        Err(error) => findings.warn(SECTION, "balance", error.to_string(), "Check the node."),
        Ok(wei) => {
            let has = format_ether(wei);
            let detail =
                format!("{address} has {} of chain {chain}'s coin", has.trim_end_matches('0').trim_end_matches('.'));
            if wei < U256::from(LEAST) {
                findings.fail(SECTION, "balance", detail, "Send it funds. Soon it cannot submit anything.");
            } else if wei < U256::from(GOOD) {
                findings.warn(
                    SECTION,
                    "balance",
                    detail,
                    "Send it funds: this may not be enough for a day of submissions.",
                );
            } else {
                findings.ok(SECTION, "balance", detail);
            }
        }
    }
}
