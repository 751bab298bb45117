//! One of the vaults follows a curator, who publishes the calls of its payment.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::curators::{self, Curators};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_workflow::policy::{Policy, Rule};

use super::PAYMENT;
use crate::bindings::counter::OccurrenceCounter::recordCall;
use crate::bindings::curated_calls::CuratedCalls;
use crate::bindings::curated_vault::CuratedVault;
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup};

/// The curator's name for the payment.
const NAME: &[u8] = b"payment";
/// The prefix of published calls.
const DECLARED: &[u8; 16] = b"\0ditto/calls/1\0\0";

/// A vault that follows a curator.
#[derive(Clone, Copy, Debug)]
pub struct Curated {
    pub vault: Address,
    /// Makes the calls that the vault's workflow asks for.
    pub calls: Address,
}

/// Publishes the payment, and creates a vault that follows it. The sender is its owner and its curator.
///
/// # Errors
/// Names the transaction that failed.
pub async fn create(
    network: &Network,
    sender: &mut Sender,
    row: &mut TxGroup,
    entry_point: Address,
) -> anyhow::Result<Curated> {
    let (registry, counter, by) = (network.contracts.registry, network.demo.counter, sender.address());
    let calls = network.governance.address(ditto_network::Kind::CuratedCalls)?;
    let arguments = (by, entry_point, calls).abi_encode_params();
    let (vault, pending) = sender.deploy("CuratedVault", &CuratedVault::BYTECODE, arguments).await?;
    row.add(pending).await?;

    let payment = vec![(counter, U256::ZERO, Bytes::from(recordCall { occurrence: PAYMENT }.abi_encode()))];
    let code = [&DECLARED[..], &payment.abi_encode()].concat();
    let rule = Rule { target: counter, selector: recordCall::SELECTOR.into(), maxValue: U256::ZERO };
    // The vault itself limits gas and its price.
    let policy = Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 0, maxFeePerGas: 0 }.abi_encode();
    let announce =
        Curators::announceCall { registry, name: name(), codeHash: keccak256(&code), policyHash: keccak256(&policy) };
    let follow = CuratedVault::executeCall { target: calls, value: U256::ZERO, data: following(by, counter).into() };
    for (what, to, call) in [
        ("publish the payment", registry, WorkflowRegistry::publishCodeCall { code: code.into() }.abi_encode()),
        ("publish its policy", registry, WorkflowRegistry::publishPolicyCall { policy: policy.into() }.abi_encode()),
        ("announce the payment", curators::ADDRESS, announce.abi_encode()),
        ("follow the curator", vault, follow.abi_encode()),
    ] {
        row.add(sender.call(what, to, U256::ZERO, call, 2_000_000).await?).await?;
    }
    Ok(Curated { vault, calls })
}

/// The follower's call: it permits this payment only, and wants no notice.
fn following(curator: Address, counter: Address) -> Vec<u8> {
    let rule = CuratedCalls::CallRule {
        target: counter,
        selector: recordCall::SELECTOR.into(),
        maxValue: U256::ZERO,
        arguments: vec![CuratedCalls::ArgumentRule { number: 0, least: PAYMENT, most: PAYMENT }],
        recipientArgument: 0,
        recipients: Vec::new(),
        budget: 0,
        amountArgument: 0,
    };
    let limits = CuratedCalls::Limits { rules: vec![rule], budgets: Vec::new() };
    CuratedCalls::followCall { curator, name: name(), version: U256::ONE, notice: 0, limits }.abi_encode()
}

/// The call that makes the payment of the version in force.
#[must_use]
pub fn run(curator: Address) -> Vec<u8> {
    CuratedCalls::runCall { curator, name: name() }.abi_encode()
}

fn name() -> B256 {
    B256::right_padding_from(NAME)
}
