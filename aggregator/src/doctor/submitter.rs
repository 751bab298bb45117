//! Checks the submitter's key, its balance, and that it accepts the operations' fees.

use alloy::primitives::{Address, Bytes, U256};
use ditto_chain::{EthCall, Head, Request, Rpc, RpcError, StateOverrides, at};
use ditto_service::doctor::Findings;
use ditto_service::exact_ether;
use ditto_settlement::signer_check;

use crate::config::AggregatorConfig;

const SECTION: &str = "submitter";
/// The limits of the alerts: 0.1 coins last for a day, 0.01 for an hour.
const WARN_BELOW_WEI: u128 = 100_000_000_000_000_000;
const FAIL_BELOW_WEI: u128 = 10_000_000_000_000_000;

/// The address of the configured key, if the key can be read and is the right one.
pub async fn key(findings: &mut Findings, config: &AggregatorConfig) -> Option<Address> {
    match config.announced_submitter().await {
        Ok(signer) => {
            findings.ok(SECTION, "keys.submitter", signer.address().to_string());
            signer_check::examine(findings, SECTION, &signer, &config.keys.submitter).await;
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
    accepts_ether(findings, &rpc, address, head).await;
    match rpc.balance(address, at(head.hash)).await {
        Err(error) => findings.warn(SECTION, "balance", error.to_string(), "Check the node."),
        Ok(wei) => {
            let detail = format!("{address} has {} of chain {chain}'s coin", exact_ether(wei));
            if wei < U256::from(FAIL_BELOW_WEI) {
                findings.fail(SECTION, "balance", detail, "Send it funds. Soon it cannot submit anything.");
            } else if wei < U256::from(WARN_BELOW_WEI) {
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

/// The EntryPoint pays the fees to the submitter, and a submission reverts if that transfer does.
async fn accepts_ether(findings: &mut Findings, rpc: &Rpc, address: Address, head: &Head) {
    let code = rpc.code(address, at(head.hash)).await;
    // The check of the balance reports a node that does not answer.
    if !code.is_ok_and(|code| !code.is_empty()) {
        return;
    }
    let payer = StateOverrides::default().with_balance(Address::ZERO, U256::ONE);
    let transfer = EthCall::new(address, []).sent_by(Address::ZERO).with_value(U256::ONE);
    let fix = "Remove the EIP-7702 delegation of this key, and use the key for nothing else.";
    match rpc.ask_for::<Bytes>(Request::execute_with(&transfer, at(head.hash), &payer)).await {
        Err(RpcError::Reverted(_)) => {
            findings.fail(
                SECTION,
                "code",
                format!("{address} has code that refuses ether, so every submission reverts"),
                fix,
            );
        }
        _ => findings.warn(
            SECTION,
            "code",
            format!("{address} has code, which runs in every submission, and limits it to one batch per block"),
            fix,
        ),
    }
}
