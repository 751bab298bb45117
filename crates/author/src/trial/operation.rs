//! Dry-runs a run's calls on the chain: as one batch, as the account will execute them, and at the latest permitted
//! time.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, Log, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::{
    Anchor, ContractsConfig, DRY_RUN_ORIGIN, EthCall, Request, Rpc, RpcError, StateOverrides, StoragePrice, at,
};
use ditto_evaluator::{Code, Refusal};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account;

use crate::chain::rehearsal::{self, Change, Failure, Rehearsal, Success, eth_call};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::erc20::{allowanceCall, approveCall};
use crate::model::grant::Grant;
use crate::model::units::grouped;
use crate::system;
use crate::trial::failure::{call_path, cause};
use crate::trial::hazards::approvals;
use crate::trial::report::Trial;

/// Maximum gas that calls are tried with: a transaction has little more (EIP-7825).
const GAS: u64 = 16_000_000;
/// Gas that the meter's call needs besides the calls' own: the reserve in `CallMeter.sol`, and the intrinsic gas.
const METER_GAS: u64 = 150_000;
const METER_GAS_PER_BYTE: u64 = 32 + 16;

/// The context of a dry run.
#[derive(Clone, Copy)]
pub(crate) struct TrialContext<'a> {
    pub rpc: &'a Arc<Rpc>,
    /// The block whose state is used.
    pub block: B256,
    /// Time of that block, in Unix seconds.
    pub time: u64,
    /// The price of storage at that block.
    pub storage: StoragePrice,
    /// The last second at which the operation may execute.
    pub latest: u64,
    /// Ditto's contracts, if they are known.
    pub contracts: Option<ContractsConfig>,
    /// The account that executes the calls.
    pub account: Address,
    /// The gas of the calls, if the evaluator has accepted them.
    pub measured: Option<u64>,
}

/// Result of the dry run.
pub(crate) struct Tried {
    /// Whether the calls succeed.
    pub trial: Trial,
    /// The cause, if they fail.
    pub code: Code,
    /// Logs that the calls emitted.
    pub logs: Vec<Log>,
    /// The account's balance changes.
    pub changes: Vec<Change>,
    /// The approvals that outlive the run, in words.
    pub approvals: Vec<String>,
    /// A failed request that may hide a problem, or its cause.
    pub failed_request: Option<RpcError>,
}

impl Tried {
    fn new(trial: Trial) -> Self {
        Self {
            trial,
            code: Code::Reverts,
            logs: Vec::new(),
            changes: Vec::new(),
            approvals: Vec::new(),
            failed_request: None,
        }
    }

    fn without_effects(works: Option<bool>, gas: Option<u64>, explanation: impl Into<String>) -> Self {
        Self::new(Trial { works, gas, explanation: explanation.into(), failure: Vec::new() })
    }
}

/// Simulates the calls. If they fail, it also checks whether the account has the ether that they send.
pub(crate) async fn trial(context: &TrialContext<'_>, calls: &[Call], decoder: &Decoder) -> Tried {
    let TrialContext { rpc, block, account, .. } = context;
    let tried = execute(context, calls, decoder).await;
    let sum = calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add);
    // A grant of ether arrives before the other calls.
    let granted = calls.iter().filter_map(Grant::redeemed_by).filter(|(grant, _)| grant.token.is_none());
    let sum = granted.fold(sum, |sum, (_, amount)| sum.saturating_sub(amount));
    if tried.trial.works == Some(true) || sum.is_zero() {
        return tried;
    }
    match rpc.balance(*account, at(*block)).await {
        Ok(has) if has < sum => {
            let explanation = format!("the account has {}, and the calls send {}", Amount(has), Amount(sum));
            Tried {
                code: Code::LacksFunds,
                approvals: tried.approvals,
                ..Tried::without_effects(Some(false), None, explanation)
            }
        }
        Ok(_) => tried,
        Err(error) => Tried { failed_request: Some(error), ..tried },
    }
}

async fn execute(context: &TrialContext<'_>, calls: &[Call], decoder: &Decoder) -> Tried {
    let TrialContext { rpc, block, account, .. } = context;
    let code: Result<Bytes, RpcError> = rpc.code(*account, at(*block)).await;
    // An account that does not exist yet accepts any call, so the evaluator's result says nothing about these.
    let context = &match code {
        Ok(code) if code.is_empty() => TrialContext { measured: None, contracts: None, ..*context },
        Ok(_) => *context,
        Err(_) => TrialContext { contracts: None, ..*context },
    };
    let entry_point = context.contracts.map(|contracts| contracts.entry_point);
    let rehearsal = Rehearsal { rpc, block: *block, account: *account, entry_point, calls };
    let tried = match (context.measured, context.contracts) {
        (Some(gas), _) => rehearse(context, &rehearsal, decoder, Some(success(gas))).await,
        (None, None) => rehearse(context, &rehearsal, decoder, None).await,
        (None, Some(contracts)) => match meter(context, contracts, calls, decoder).await {
            mut refused if refused.works == Some(false) => {
                if system::IS_NATIVE {
                    locate_failure(context, contracts, calls, decoder, &mut refused).await;
                }
                refused.explanation += &approval_hint(context, calls).await.unwrap_or_default();
                Tried::new(refused)
            }
            metered => rehearse(context, &rehearsal, decoder, Some(metered)).await,
        },
    };
    Tried { approvals: approvals::remaining(&rehearsal, context.time + 1).await, ..tried }
}

fn success(gas: u64) -> Trial {
    let explanation = format!("the account makes the calls, with {} gas", grouped(gas));
    Trial { works: Some(true), gas: Some(gas), explanation, failure: Vec::new() }
}

fn reverts(reason: &str) -> String {
    format!("the account's calls revert: {reason}")
}

/// Adds the call path to the contract that makes the calls fail.
async fn locate_failure(
    context: &TrialContext<'_>,
    contracts: ContractsConfig,
    calls: &[Call],
    decoder: &Decoder,
    trial: &mut Trial,
) {
    let data = account::execute(calls);
    let call = EthCall::new(context.account, data).sent_by(contracts.entry_point).with_gas(GAS);
    let traced = Request::execute(&call, at(context.block)).anchored(Anchor::Hash(context.block));
    trial.failure = call_path(&system::trace(context.rpc, &traced).await, decoder);
    if trial.failure.len() > 1 {
        // The account's own function, which makes the calls.
        trial.failure.remove(0);
    }
    if let Some(cause) = cause(&trial.failure) {
        trial.explanation = reverts(cause);
    }
}

/// The highest gas cap for calls of this size. The meter measures nothing unless it has a fifteenth more than the cap.
fn metered_gas(storage: StoragePrice, bytes: usize) -> u64 {
    let room = storage.trial_gas().saturating_sub(METER_GAS + METER_GAS_PER_BYTE * bytes as u64);
    storage.most_call_gas(GAS).min(room / 16 * 15)
}

/// Explains calls that the evaluator has not accepted: has the account execute them without the policy's limit on gas.
async fn meter(context: &TrialContext<'_>, contracts: ContractsConfig, calls: &[Call], decoder: &Decoder) -> Trial {
    let TrialContext { rpc, block, account, storage, .. } = *context;
    let call_data = account::execute(calls);
    let cap = metered_gas(storage, call_data.len());
    let execution = CallMeter::Execution { account, callData: call_data, gasCap: U256::from(cap) };
    let to = contracts.entry_point;
    let data = Bytes::from(CallMeter::meterCall { executions: vec![execution] }.abi_encode());
    let call = EthCall::new(to, data).sent_by(DRY_RUN_ORIGIN).with_gas(storage.trial_gas());
    let meter = StateOverrides::default().with_code(to, &CallMeter::DEPLOYED_BYTECODE);
    let answer =
        rpc.ask_for::<Bytes>(Request::execute_with(&call, at(block), &meter).anchored(Anchor::Hash(block))).await;
    let metered = answer.and_then(|answer| {
        let tried = CallMeter::meterCall::abi_decode_returns(&answer).ok().and_then(|mut tried| tried.pop());
        tried.ok_or_else(|| RpcError::shape(rpc.chain(), "the meter gave no result"))
    });
    let (works, explanation) = match metered {
        Ok(tried) if tried.ok => return success(tried.gasUsed.saturating_to()),
        Ok(tried) => (Some(false), reverts(&decoder.revert(&tried.reason))),
        Err(error) => (None, format!("the endpoint does not support calls with state overrides: {error}")),
    };
    Trial { works, gas: None, explanation, failure: Vec::new() }
}

/// Finds the calls' effects. `metered` is the result of the account's own execution, if that was tried.
async fn rehearse(
    context: &TrialContext<'_>,
    rehearsal: &Rehearsal<'_>,
    decoder: &Decoder,
    metered: Option<Trial>,
) -> Tried {
    let metered = metered.filter(|trial| trial.works.is_some());
    let latest = context.latest.max(context.time + 1);
    let Success { gas, logs } = match rehearsal.at(latest).await {
        Ok(Ok(success)) => success,
        Ok(Err(failure)) => return explain_failure(context, rehearsal, decoder, &failure).await,
        Err(error) => {
            let is_outage = is_outage(context, &error).await;
            let tried = match metered {
                Some(trial) => Tried::new(trial),
                None => without_simulation(context, rehearsal.calls, decoder, &error).await,
            };
            return Tried { failed_request: is_outage.then_some(error), ..tried };
        }
    };
    // The balance changes only illustrate the result, so it stands without them.
    let changes = rehearsal.changes(latest, &logs).await.unwrap_or_default();
    let trial = metered.unwrap_or_else(|| Trial {
        explanation: format!("the calls work one after the other, sent from the account, with {} gas", grouped(gas)),
        ..success(gas)
    });
    Tried { logs, changes, ..Tried::new(trial) }
}

/// Explains calls that fail at the latest permitted time.
async fn explain_failure(
    context: &TrialContext<'_>,
    rehearsal: &Rehearsal<'_>,
    decoder: &Decoder,
    failure: &Failure,
) -> Tried {
    if failure.returned_false
        && let Some(call) = failure.call.and_then(|index| rehearsal.calls.get(index))
    {
        let refusal = Refusal::ReturnsFalse { token: call.to.into() };
        return Tried { code: refusal.code(), ..Tried::without_effects(Some(false), None, refusal.to_string()) };
    }
    let call = failure.call.map_or_else(|| "a call".to_owned(), |index| format!("call {index}"));
    let reason = decoder.revert(&failure.reason);
    let explanation = match (rehearsal.at(context.time + 1).await, context.measured) {
        (Ok(Ok(_)), _) => format!(
            "{call} reverts when its block comes {} s after the one that the run saw, as it may: {reason}. Does it have a \
             deadline? Leave it some minutes",
            context.latest.saturating_sub(context.time)
        ),
        // Operators accept the calls, and an endpoint's simulation may have less gas than theirs.
        (early, Some(gas)) => return Tried { failed_request: early.err(), ..Tried::new(success(gas)) },
        (_, None) => {
            let hint = approval_hint(context, rehearsal.calls).await.unwrap_or_default();
            format!("{call} reverts from {}: {reason}{hint}", context.account)
        }
    };
    Tried::without_effects(Some(false), None, explanation)
}

/// Whether a simulation has failed at an endpoint that offers them. Providers word a refusal in many ways, so an empty
/// simulation decides.
async fn is_outage(context: &TrialContext<'_>, error: &RpcError) -> bool {
    /// A simulation that exceeds a node's limits gets another code.
    const INTERNAL_ERROR: i64 = -32_603;
    matches!(error, RpcError::Node { code: INTERNAL_ERROR, .. } | RpcError::Transport { .. } | RpcError::Late { .. })
        && rehearsal::simulate(context.rpc, context.block, context.time + 1, &[]).await.is_ok()
}

/// For endpoints that cannot simulate several calls: a later call is tried without the effects of the earlier ones.
async fn without_simulation(context: &TrialContext<'_>, calls: &[Call], decoder: &Decoder, why: &RpcError) -> Tried {
    for (index, call) in calls.iter().enumerate() {
        match call_alone(context, call).await {
            Ok(_) => {}
            Err(RpcError::Reverted(data)) if index == 0 => {
                let explanation = format!("call 0 reverts from {}: {}", context.account, decoder.revert(&data));
                return Tried::without_effects(Some(false), None, explanation);
            }
            Err(RpcError::Reverted(data)) => {
                let explanation = format!(
                    "call {index} reverts by itself ({}), and may need the effects of the calls before it: this endpoint does not try them \
                     together ({why}). Try another endpoint, or set [chains.….contracts]",
                    decoder.revert(&data)
                );
                return Tried::without_effects(None, None, explanation);
            }
            Err(error) => {
                return Tried::without_effects(None, None, format!("call {index} from {}: {error}", context.account));
            }
        }
    }
    Tried::without_effects(Some(true), None, "each call works by itself, sent from the account")
}

/// Makes one call from the account, without the effects of the others.
async fn call_alone(context: &TrialContext<'_>, call: &Call) -> Result<Bytes, RpcError> {
    context.rpc.execute(&eth_call(context.account, call), at(context.block)).await
}

/// Explains an `approve` that reverts because an allowance exists. Such tokens give no reason.
async fn approval_hint(context: &TrialContext<'_>, calls: &[Call]) -> Option<String> {
    let mut reset = Vec::new();
    for (index, call) in calls.iter().enumerate() {
        let Ok(approveCall { spender, amount }) = approveCall::abi_decode(&call.data) else { continue };
        if amount.is_zero() {
            reset.push((call.to, spender));
        }
        if reset.contains(&(call.to, spender)) {
            continue;
        }
        let allowance =
            context.rpc.call(call.to.into(), &allowanceCall { owner: context.account, spender }, context.block).await;
        if allowance.is_ok_and(|allowance| !allowance.is_zero())
            && matches!(call_alone(context, call).await, Err(RpcError::Reverted(_)))
        {
            return Some(format!(
                ". Call {index} changes an existing allowance, which tokens like USDT refuse: approve 0 first"
            ));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_meter_has_the_gas_that_it_demands() {
        let glamsterdam = StoragePrice(110_020);
        for bytes in [200, 40_000, 128 * 1024] {
            let cap = metered_gas(glamsterdam, bytes as usize);
            let left = glamsterdam.trial_gas() - 21_000 - 16 * bytes;
            assert!(left >= cap + cap / 15 + 100_000 + 32 * bytes, "{bytes} bytes");
            assert_eq!(metered_gas(StoragePrice::CHEAP, bytes as usize), GAS);
        }
        assert_eq!(metered_gas(glamsterdam, 200), glamsterdam.most_call_gas(GAS));
    }
}
