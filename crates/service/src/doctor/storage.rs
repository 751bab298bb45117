//! Checks the target chain's price of storage, and whether the contracts' gas terms fit it. If they are made for
//! cheaper storage, a submitter with too little gas can prevent operations from executing.

use std::sync::Arc;

use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{Batcher, Head, Rpc};
use ditto_protocol::network::NetworkConfig;

use super::chain::Chains;
use super::finding::Findings;

const SECTION: &str = "network";
const WHAT: &str = "gas terms";
/// The least `reserveBase` and `alone` of the gas terms, if a new slot costs 110,020 gas (docs/spec/contracts.md).
const MIN_RESERVE_BASE: u64 = 170_000;
const MIN_ALONE: u64 = 320_000;

/// Reads the price from the chain, and the terms from the AttestationCenter.
pub async fn examine(findings: &mut Findings, network: &NetworkConfig, chains: &Chains, head: &Head) {
    let Some(chain) = chains.get(&network.target_chain) else { return };
    // The section "chains" reports an invalid endpoint.
    let Ok(rpc) = Rpc::new(network.target_chain, chain) else { return };
    let Some(contracts) = chain.contracts else { return };
    let node = Batcher::start(Arc::new(rpc), 1);
    let price = match node.storage_price(head.hash).await {
        Ok(price) => price,
        Err(error) => return findings.skip(SECTION, WHAT, format!("the price of storage cannot be measured: {error}")),
    };
    let cost = format!("a new storage slot costs about {} gas on this chain", price.0);
    if !price.is_dear() {
        return findings.ok(SECTION, WHAT, cost);
    }
    match node.rpc().call(contracts.attestation_center, &AttestationCenter::gasTermsCall {}, head.hash).await {
        Ok(terms) if u64::from(terms.reserveBase) >= MIN_RESERVE_BASE && u64::from(terms.alone) >= MIN_ALONE => {
            findings.ok(SECTION, WHAT, format!("{cost}, and the contracts' gas terms fit it"));
        }
        Err(error) => findings.skip(SECTION, WHAT, format!("{cost}, but the gas terms cannot be read: {error}")),
        Ok(_) => {
            let fix = "Ask governance to call `setGasTerms` with the values in docs/spec/contracts.md. There is nothing \
                to do on this machine.";
            findings.warn(SECTION, WHAT, format!("{cost}, but the contracts' gas terms are for cheaper storage"), fix);
        }
    }
}
