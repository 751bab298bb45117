//! Whether executors run one workflow. The owners' tools and `doctor` ask this, so they agree with executors.

use alloy::primitives::{Bytes, U256};
use ditto_chain::{RpcError, StateOverrides};
use ditto_tx::Fees;

use crate::contracts::Workflow;
use crate::node::Node;
use crate::prices::{covers_its_gas, earns};
use crate::situation::Situation;
use crate::trial::{measure, success};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// It would run, and its vault would pay this many wei.
    Runs { paid: U256 },
    /// It would succeed, but its limit and the fixed fee do not cover its executor's gas at this price.
    Unprofitable { paid: U256 },
    /// It would be skipped or would fail, with this revert data.
    Fails(Bytes),
}

/// Simulates a workflow in the next block, from the signer on duty. `overrides` change the state as in `eth_call`.
///
/// # Errors
/// When the node does not answer, or cannot try it.
pub async fn decide(
    node: &Node,
    now: &Situation,
    fees: Fees,
    workflow: Workflow,
    overrides: StateOverrides,
) -> Result<Decision, RpcError> {
    let results = measure(node, now, fees, std::slice::from_ref(&workflow), overrides).await?;
    let tried =
        results.into_iter().next().ok_or_else(|| RpcError::shape(node.chain.rpc().chain(), "nothing was tried"))?;
    Ok(match success(&workflow, &tried) {
        Some((run, paid)) if covers_its_gas(now, &fees, &run, paid, true) => Decision::Runs { paid },
        Some((_, paid)) => Decision::Unprofitable { paid },
        None => Decision::Fails(tried.result),
    })
}

/// Simulates an empty list, to check that the endpoint supports everything that a search needs.
///
/// # Errors
/// When the endpoint cannot simulate the next block.
pub async fn probe(node: &Node, now: &Situation, fees: Fees) -> Result<(), RpcError> {
    measure(node, now, fees, &[], StateOverrides::default()).await.map(drop)
}

/// Explains that the entry point's terms pay for no run at these fees.
#[must_use]
pub fn unprofitable_terms(now: &Situation, fees: &Fees) -> Option<String> {
    if earns(now, fees) {
        return None;
    }
    let max_fee =
        U256::from(now.terms.fixedFee).checked_div(U256::from(now.terms.uncompensatedGas)).unwrap_or_default();
    let gwei = |wei: f64| wei / 1e9;
    Some(format!(
        "no executor runs vaults while a transaction must offer {} gwei per gas: the network's terms pay only below {} gwei. \
         Governance removes that limit with `uncompensated_gas = 0`",
        gwei(f64::from(U256::from(fees.max))),
        gwei(f64::from(max_fee)),
    ))
}
