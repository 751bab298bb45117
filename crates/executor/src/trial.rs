//! Simulations of the next block.
//!
//! Simulations match the real transaction: the offered gas price, the signer on duty, and the next block number.
//! Without a gas price, a vault's price limit and most of its prefund would not be checked.

use std::sync::atomic::{AtomicU64, Ordering};

use alloy::primitives::{Address, U256, address};
use alloy::sol_types::{SolCall, SolError, SolValue};
use ditto_chain::{Anchor, BlockOverrides, EthCall, Request, RpcError, StateOverrides, at};
use ditto_tx::Fees;
use futures::{StreamExt, TryStreamExt};

use crate::batch::{Batch, Method};
use crate::budget::SimulationBudget;
use crate::contracts::DittoEntryPoint::{
    DittoEntryPoint_NotEnoughGas as NotEnoughGas, runMultipleWorkflowsCall, takeOverCall,
};
use crate::contracts::Workflow;
use crate::contracts::run_meter::RunMeter;
use crate::node::Node;
use crate::packing::{MOST_GAS, Success};
use crate::prices::covers_its_gas;
use crate::situation::Situation;

/// Workflows simulated per call. Most are not due, and use about 20,000 gas.
const GROUP_SIZE: usize = 100;
/// Number of concurrent calls.
const CONCURRENT_CALLS: usize = 4;
/// The sender of the measuring call. The signer's address has code in that call, and so cannot be the sender.
const CALLER: Address = address!("d177000000000000000000000000000000000002");
/// Balance of a simulated sender, in wei: nodes require it to cover the whole gas limit.
const SIMULATED_BALANCE: U256 = U256::from_limbs([0, 0, 1, 0]);

/// Simulates workflows, each on the state left by the earlier ones in its group, until the successful ones use more
/// than `enough` gas, within a budget. Once something can be sent, expensive failures count towards `enough` too. A
/// workflow that makes a whole call fail is found by bisection.
///
/// # Errors
/// When no endpoint answers.
pub(crate) async fn search(
    node: &Node,
    now: &Situation,
    fees: Fees,
    mut all: Vec<Workflow>,
    enough: u64,
    budget: &SimulationBudget,
) -> Result<Vec<Success>, RpcError> {
    budget.begin(now.head.number);
    all.retain(|workflow| budget.allows(workflow));
    let search = &Search { budget, enough, found_gas: AtomicU64::new(0) };
    let groups: Vec<Vec<Workflow>> = all.chunks(GROUP_SIZE).map(<[_]>::to_vec).collect();
    let groups = groups.into_iter().map(|group| async move { try_group(node, now, fees, group, search).await });
    futures::stream::iter(groups).buffered(CONCURRENT_CALLS).try_concat().await
}

/// The progress that concurrent groups share.
struct Search<'a> {
    budget: &'a SimulationBudget,
    enough: u64,
    found_gas: AtomicU64,
}

impl Search<'_> {
    fn is_over(&self) -> bool {
        let found = self.found_gas.load(Ordering::Relaxed);
        found > 0 && found.saturating_add(self.budget.expensive()) > self.enough
    }
}

async fn try_group(
    node: &Node,
    now: &Situation,
    fees: Fees,
    group: Vec<Workflow>,
    search: &Search<'_>,
) -> Result<Vec<Success>, RpcError> {
    let mut found = Vec::new();
    let mut pending = vec![group];
    let mut can_simulate = false;
    while let Some(mut group) = pending.pop() {
        group.retain(|workflow| search.budget.allows(workflow));
        if group.is_empty() || search.is_over() {
            continue;
        }
        let results = match measure(node, now, fees, &group, StateOverrides::default()).await {
            Ok(results) => results,
            Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. })) => return Err(error),
            // If an empty list fails too, no workflow is to blame.
            Err(error) if !can_simulate && measure(node, now, fees, &[], StateOverrides::default()).await.is_err() => {
                return Err(error);
            }
            Err(error) if group.len() > 1 => {
                can_simulate = true;
                tracing::debug!(workflows = group.len(), %error, "a simulation failed; trying its halves");
                let (first, second) = group.split_at(group.len() / 2);
                pending.extend([second.to_vec(), first.to_vec()]);
                continue;
            }
            Err(error) => {
                tracing::warn!(workflow = ?group.first(), %error, "the node cannot try this workflow");
                continue;
            }
        };
        // The first workflow had all the available gas. Later ones that ran short are simulated again.
        let lacked_gas = |tried: &RunMeter::Tried| !tried.ok && tried.result.starts_with(&NotEnoughGas::SELECTOR);
        let conclusive = results.iter().skip(1).position(lacked_gas).map_or(results.len(), |idx| idx + 1).max(1);
        for (index, (workflow, tried)) in group.iter().zip(&results).take(conclusive).enumerate() {
            match success(workflow, tried).filter(|(run, paid)| covers_its_gas(now, &fees, run, *paid, index == 0)) {
                Some((run, _)) => {
                    search.found_gas.fetch_add(run.gas_used, Ordering::Relaxed);
                    found.push(run);
                }
                None => search.budget.failed(workflow, tried.gasUsed.saturating_to::<u64>().min(MOST_GAS)),
            }
        }
        if conclusive < group.len() {
            pending.push(group[conclusive..].to_vec());
        }
    }
    Ok(found)
}

/// A successful run, and the wei that it pays.
pub(crate) fn success(workflow: &Workflow, tried: &RunMeter::Tried) -> Option<(Success, U256)> {
    if !tried.ok {
        tracing::trace!(?workflow, reason = %tried.result, "would not run");
        return None;
    }
    let (gas_limit, paid) = <(U256, U256)>::abi_decode(&tried.result).ok()?;
    let gas_used = tried.gasUsed.saturating_to();
    Some((Success { workflow: workflow.clone(), gas_used, gas_limit: gas_limit.saturating_to() }, paid))
}

/// Simulates the workflows with the `RunMeter`, placed at the signer's address. `state` has further overrides.
pub(crate) async fn measure(
    node: &Node,
    now: &Situation,
    fees: Fees,
    group: &[Workflow],
    state: StateOverrides,
) -> Result<Vec<RunMeter::Tried>, RpcError> {
    let workflows = group
        .iter()
        .map(|workflow| RunMeter::Workflow { vaultAddress: workflow.vaultAddress, workflowId: workflow.workflowId });
    let workflows = workflows.collect();
    let data = match now.method {
        Method::Takeover(absent) => {
            RunMeter::tryTakeoverCall { entryPoint: node.entry_point, absent, workflows }.abi_encode()
        }
        _ => RunMeter::tryRunsCall { entryPoint: node.entry_point, workflows }.abi_encode(),
    };
    let state = state.with_code(node.signer, &RunMeter::DEPLOYED_BYTECODE).with_balance(CALLER, SIMULATED_BALANCE);
    let call = EthCall::new(node.signer, data).sent_by(CALLER).with_gas(MOST_GAS);
    let answer = node.chain.rpc().ask(next_block_request(now, fees, call, &state)).await;
    node.chain.rpc().returned::<RunMeter::tryRunsCall>(node.signer, answer)
}

/// Simulates the exact transaction that would be sent.
///
/// # Errors
/// When the node does not answer, or the whole call fails.
pub(crate) async fn check_batch(node: &Node, now: &Situation, fees: Fees, batch: Batch) -> Result<Vec<bool>, RpcError> {
    let rpc = node.chain.rpc();
    let data = batch.call_data();
    let state = StateOverrides::default().with_balance(node.signer, SIMULATED_BALANCE);
    let gas = batch.gas.saturating_add(ditto_tx::offered_data_gas(rpc.chain(), data.len(), fees));
    let call = EthCall::new(node.entry_point, data).sent_by(node.signer).with_gas(gas);
    let answer = rpc.ask(next_block_request(now, fees, call, &state)).await;
    // All functions of the entry point that run a list have the same return type.
    rpc.returned::<runMultipleWorkflowsCall>(node.entry_point, answer)
}

/// The operator, among these, with which this executor can take over the next block's turn.
pub(crate) async fn accepted_absentee(
    node: &Node,
    now: &Situation,
    operators: &[Address],
) -> Result<Option<Address>, RpcError> {
    let request = |absent: &Address| {
        let data = takeOverCall { absent: *absent, workflows: Vec::new() }.abi_encode();
        let call = EthCall::new(node.entry_point, data).sent_by(node.signer).with_gas(MOST_GAS);
        // No vault runs, so the price does not matter.
        next_block_request(now, Fees { max: 0, priority: 0 }, call, &StateOverrides::default())
    };
    let answers = node.chain.rpc().ask_all(operators.iter().map(request).collect()).await;
    for (operator, answer) in operators.iter().zip(answers) {
        match answer {
            Ok(_) => return Ok(Some(*operator)),
            Err(RpcError::Reverted(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// Builds an `eth_call` that runs as part of the next block, with these state overrides. It uses the highest gas price
/// that the transaction may be mined with: a vault that accepts this price accepts every lower one.
fn next_block_request(now: &Situation, fees: Fees, call: EthCall, state: &StateOverrides) -> Request {
    let call = EthCall { gas_price: Some(U256::from(fees.max)), ..call };
    let block = BlockOverrides {
        number: Some(now.head.number + 1),
        // The next block may have the same timestamp, and would then refuse a payment that is due a second later.
        time: Some(now.head.timestamp),
        base_fee_per_gas: Some(U256::from(fees.max - fees.priority)),
    };
    let hash = now.head.hash;
    Request::execute_in(&call, at(hash), state, block).anchored(Anchor::Hash(hash))
}
