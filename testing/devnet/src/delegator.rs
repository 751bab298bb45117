//! Prepares a running network for a delegator: tokens, an operator to choose, and the shell variables that
//! `docs/network/delegate.md` uses.

use alloy::primitives::U256;
use alloy::signers::local::PrivateKeySigner;
use anyhow::Context;

use crate::bindings::token::DemoToken;
use crate::l1::{ETHER, GOVERNANCE, fund, send};
use crate::restaking::Restaking;
use crate::setup::Network;
use crate::setup::operators::Conduct;

/// Whole tokens that the staker gets.
const TOKENS: u64 = 10;

/// A shell's variables.
pub type Variables = Vec<(&'static str, String)>;

/// Gives the staker ether and tokens on L1, and returns the variables for the guide's commands.
///
/// # Errors
/// When L1 refuses a transaction, or there is no honest operator.
pub async fn prepare(restaking: &Restaking, network: &Network, staker: &PrivateKeySigner) -> anyhow::Result<Variables> {
    let (l1, contracts) = (restaking.chain(), restaking.contracts());
    fund(&l1.provider, staker.address()).await?;
    let mint = DemoToken::mintCall { to: staker.address(), amount: U256::from(TOKENS) * U256::from(ETHER) };
    let (_, token) = contracts.into_iter().find(|(name, _)| *name == "TOKEN").context("no token")?;
    send(&l1.provider, GOVERNANCE, token, &mint).await?;
    // Skips the first operator, which loses its stake if the run moves stake.
    let operator = restaking.operators.iter().rev().find(|operator| operator.conduct == Conduct::Honest);
    let operator = operator.context("no operator is honest")?.controller.address();
    let mut variables = vec![
        ("L1", l1.url.clone()),
        ("TARGET", network.chain.url.clone()),
        ("CENTER", network.contracts.attestation_center.to_string()),
        ("OPERATOR", operator.to_string()),
        ("STAKER", staker.address().to_string()),
        ("WALLET", format!("--private-key 0x{}", hex::encode(staker.to_bytes()))),
    ];
    variables.extend(contracts.map(|(name, contract)| (name, contract.to_string())));
    Ok(variables)
}

/// Instructions for using the variables.
#[must_use]
pub fn introduce(variables: &[(&str, String)]) -> String {
    let exports: Vec<String> = variables.iter().map(|(name, value)| format!("\x20 export {name}='{value}'")).collect();
    format!(
        "Stake {TOKENS} tokens, delegate them to an operator, and leave, by the commands of docs/network/delegate.md:\n{}",
        exports.join("\n")
    )
}
