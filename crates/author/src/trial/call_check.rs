//! Checks a run's calls against the policy and on the chain, and computes their cost.

use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_chain::{Rpc, RpcError};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;
use ditto_workflow::with_margin;

use crate::chain::block::{Block, Rules};
use crate::chain::cost;
use crate::chain::grant::{GrantState, GrantStatus};
use crate::chain::rehearsal::Change;
use crate::chain::sponsor::{self, Sponsor};
use crate::model::decoder::Decoder;
use crate::model::grant::Grant;
use crate::model::limits;
use crate::model::manifest::{Demand, Manifest, Refuser};
use crate::model::sentence::Payments;
use crate::model::tokens::Units;
use crate::system::PROGRAM;
use crate::trial::payer::Payer;
use crate::trial::report::{self, Cost, EventReport, Trial, Verdict};
use crate::trial::{hazards, operation, policy_check};

/// Where and when the calls are made.
pub(crate) struct RunContext<'a> {
    pub rpc: &'a Arc<Rpc>,
    pub block: &'a Block,
    /// The start of the run's slot, in Unix seconds.
    pub seconds: u64,
}

pub(crate) struct CheckedCalls {
    pub policy: Verdict,
    /// Whether the policy's breach includes a limit on arguments, or a budget.
    pub breaks_limits: bool,
    pub trial: Trial,
    /// The gas limit that the calls need; `None` if that is unknown, or the evaluator has found them within the policy's.
    needed_gas: Option<u64>,
    /// Why operators would refuse the calls, if the policy or the trial fails.
    pub refusal: Code,
    pub events: Vec<EventReport>,
    pub changes: Vec<Change>,
    pub cost: Option<Cost>,
    /// Approvals that remain, payments to the submitter, and targets without code.
    pub warnings: Vec<Diagnostic>,
    /// Whether a failed request may hide a problem, or its cause.
    pub is_incomplete: bool,
    /// The error that has prevented a check for risks.
    pub failed_check: Option<String>,
}

impl CheckedCalls {
    /// Says whose policy refuses a follower's calls, and returns that if it stops the run. `calls` are all of the run's.
    pub(crate) fn attribute(&mut self, manifest: &Manifest, calls: &[Call], block: &Block) -> Option<Refuser> {
        let call_gas = self.needed_gas.unwrap_or_default();
        let demand = Demand { calls, call_gas, fee_per_gas: cost::least_fee(block) };
        let followed = manifest.followed_policy.as_ref()?;
        // Only the follower has limits on arguments and budgets.
        let refuser = followed.refuser(demand).or_else(|| self.breaks_limits.then_some(Refuser::Follower))?;
        let Some(breach) = &mut self.policy.breach else {
            // A list may skip the items that a policy refuses, or stop at its limit.
            let warning = Code::Policy.warning(format!("not all calls are allowed. {}", refuser.in_words()));
            self.warnings.push(refuser.tag(warning));
            return None;
        };
        *breach = format!("{breach}\n{}", refuser.in_words());
        if refuser != Refuser::Follower {
            self.policy.fix = None;
        }
        Some(refuser)
    }

    /// For an operation that only records its run's progress.
    pub(crate) fn without_calls() -> Self {
        let explanation = "the first operation makes no calls".to_owned();
        Self {
            policy: Verdict { allowed: true, breach: None, fix: None },
            breaks_limits: false,
            trial: Trial { works: Some(true), gas: None, explanation, failure: Vec::new() },
            needed_gas: None,
            refusal: Code::Reverts,
            events: Vec::new(),
            changes: Vec::new(),
            cost: None,
            warnings: Vec::new(),
            is_incomplete: false,
            failed_check: None,
        }
    }
}

/// Checks the calls against the policy, simulates them, and prices them. `measured` is their gas, if the evaluator has accepted them.
pub(crate) async fn check(
    manifest: &Manifest,
    calls: &[Call],
    measured: Option<u64>,
    policy: &Policy,
    decoder: &mut Decoder,
    context: &RunContext<'_>,
) -> CheckedCalls {
    let RunContext { rpc, block, .. } = *context;
    let explanation = "`account` is not set in the manifest".to_owned();
    let mut checked = CheckedCalls {
        policy: policy_check::policy(manifest, policy, calls, decoder),
        breaks_limits: !policy_check::limit_breaches(manifest, calls, decoder).is_empty(),
        trial: Trial { works: None, gas: None, explanation, failure: Vec::new() },
        needed_gas: None,
        refusal: Code::Reverts,
        events: Vec::new(),
        changes: Vec::new(),
        cost: None,
        warnings: Vec::new(),
        is_incomplete: false,
        failed_check: None,
    };
    if let Some(account) = manifest.account {
        let at = operation::TrialContext {
            rpc,
            block: block.hash,
            time: block.timestamp,
            storage: block.rules.storage,
            latest: last_valid_second(manifest, context),
            contracts: manifest.contracts(),
            account,
            measured,
        };
        let operation::Tried { mut trial, code, logs, changes, approvals, failed_request } =
            operation::trial(&at, calls, decoder).await;
        checked.refusal = code;
        let call_gas = trial.gas.unwrap_or(cost::LEAST_CALL_GAS);
        if trial.works != Some(true) {
            match explain_funds(&mut trial, context, account, calls).await {
                Ok(cause) => checked.refusal = cause.unwrap_or(code),
                // The simulation's own explanation stays.
                Err(_) => checked.is_incomplete = true,
            }
        }
        if trial.works != Some(false)
            && let Some(explanation) = paymaster_refusal(manifest, context, account, call_gas, calls, decoder).await
        {
            trial.works = Some(false);
            trial.explanation = explanation;
            checked.refusal = Code::PaymasterRefuses;
        }
        decoder.units.learn(rpc, block.hash, logs.iter().map(|log| log.address)).await;
        checked.trial = trial;
        checked.events = report::events(&logs, decoder);
        checked.changes = changes;
        // Without an EntryPoint at its usual address, the cost is unknown too. The report then has none, and is incomplete.
        checked.cost = estimate_cost(manifest, context, account, call_gas, calls).await.ok();
        checked.is_incomplete |= failed_request.is_some() || checked.cost.is_none();
        checked.failed_check = failed_request.map(|error| error.to_string());
        checked.warnings = Code::ApprovalRemains.warnings(approvals);
        checked.warnings.extend(hazards::submitter::gain(&checked.events, &decoder.units));
    }
    if checked.trial.gas != measured {
        checked.needed_gas = checked.trial.gas.map(with_margin);
    }
    policy_check::caps(&mut checked.policy, policy, checked.needed_gas, cost::least_fee(block));
    if !checked.policy.allowed {
        checked.refusal = Code::Policy;
    }
    let called = calls.iter().filter(|call| !call.data.is_empty()).map(|call| call.to.into());
    match hazards::chain::check_targets(rpc, block, Code::NoContract, called).await {
        Ok(warnings) => checked.warnings.extend(warnings),
        Err(error) => {
            checked.is_incomplete = true;
            checked.failed_check = Some(error.to_string());
        }
    }
    checked
}

/// The risk of publishing although this error has prevented the checks for other risks.
pub(crate) fn failed_check(error: &str) -> Diagnostic {
    let message = format!("the dry run could not check for risks of a wrong payment: {error}");
    Code::CheckFailed.warning(message).remedy(Join::Sentence, "Try again, or use another endpoint")
}

/// Why operators would not execute the run, as a warning before publishing.
pub(crate) fn refusal_warning(
    manifest: &Manifest,
    code: Code,
    problem: Option<String>,
    checked: Option<(&Verdict, &Trial)>,
    is_list: bool,
) -> Option<Diagnostic> {
    // The items before a forbidden one execute.
    let may_begin = is_list && checked.is_some_and(|(_, trial)| trial.works != Some(false));
    let checked = checked.and_then(|(verdict, trial)| {
        verdict.breach.clone().or_else(|| (trial.works == Some(false)).then(|| trial.explanation.clone()))
    });
    let cause = problem.or(checked)?;
    let message = if manifest.triggers.iter().any(|trigger| trigger.event.is_some()) {
        format!("a dry run with the last event, which may be handled already, fails: {cause}")
    } else if may_begin {
        format!("operators would not execute the whole list: {cause}")
    } else {
        format!("operators would execute nothing now: {cause}")
    };
    Some(code.warning(message).command(Join::Line, format!("`{PROGRAM} run` shows more")))
}

/// The last second at which the run's operation may execute.
fn last_valid_second(manifest: &Manifest, context: &RunContext<'_>) -> u64 {
    /// Without the network's slots: at least one block later, on any chain.
    const ONE_BLOCK_SECONDS: u64 = 12;
    let validity = manifest.network.and_then(|schedule| validity_seconds(&context.block.rules, schedule));
    context.seconds.saturating_add(validity.unwrap_or(ONE_BLOCK_SECONDS))
}

/// For how long an operation is valid from the start of its slot, under the rules in force.
fn validity_seconds(rules: &Rules, schedule: SlotSchedule) -> Option<u64> {
    Some(rules.network(schedule)?.validity_slots.saturating_mul(schedule.slot_seconds))
}

/// Checks the wallet's grant and the balances for calls that fail, or that the endpoint cannot simulate together. Returns
/// the cause, if they show it.
async fn explain_funds(
    trial: &mut Trial,
    context: &RunContext<'_>,
    account: Address,
    calls: &[Call],
) -> anyhow::Result<Option<Code>> {
    let rpc = context.rpc;
    let block = context.block.hash;
    let grant = match calls.iter().find_map(Grant::redeemed_by) {
        Some((grant, amount)) => Some(GrantStatus::read(rpc, block, grant, amount).await?),
        None => None,
    };
    if let Some(GrantStatus { state, in_words, .. }) = grant.as_ref().filter(|grant| grant.state != GrantState::Active)
    {
        // A new permission begins at the wallet's time, which is after the latest block's.
        trial.works = (*state != GrantState::Waiting).then_some(false);
        trial.explanation =
            state.problem().map_or_else(|| format!("its grant allows {in_words}"), |problem| problem.to_string());
        return Ok(Some(Code::GrantUnusable));
    }
    let Some(lack) = token_shortfall(context, account, calls, grant.as_ref()).await? else { return Ok(None) };
    let revert = if trial.works.is_some() { format!("; {}", trial.explanation) } else { String::new() };
    trial.works = Some(false);
    trial.explanation = format!("its next payment needs {lack}{revert}");
    Ok(Some(Code::LacksFunds))
}

/// What the account lacks for these calls, if they are plain payments from its own funds.
pub(crate) async fn shortfall(
    context: &RunContext<'_>,
    account: Address,
    calls: &[Call],
) -> Result<Option<String>, RpcError> {
    if calls.iter().any(|call| Grant::redeemed_by(call).is_some()) {
        return Ok(None);
    }
    token_shortfall(context, account, calls, None).await
}

/// What the account lacks for these calls, if they are plain payments that include a token.
async fn token_shortfall(
    context: &RunContext<'_>,
    account: Address,
    calls: &[Call],
    grant: Option<&GrantStatus>,
) -> Result<Option<String>, RpcError> {
    let rpc = context.rpc;
    let block = context.block.hash;
    let Some(payments) = Payments::from_calls(calls).filter(|payments| payments.sums.keys().any(Option::is_some))
    else {
        return Ok(None);
    };
    let units = read_units(context, &payments).await;
    Payer { rpc, block, account, for_gas: U256::ZERO, grant }.shortfall(&payments, &units).await
}

/// The units of the paid tokens. Messages need them also where the calls are reported in raw units.
pub(super) async fn read_units(context: &RunContext<'_>, payments: &Payments) -> Units {
    let mut units = Units::on(context.rpc.chain());
    units.learn(context.rpc, context.block.hash, Vec::from_iter(payments.sums.keys().flatten().copied())).await;
    units
}

/// The cost of a run, and how many runs the account or its paymaster can pay for.
async fn estimate_cost(
    manifest: &Manifest,
    context: &RunContext<'_>,
    account: Address,
    gas: u64,
    calls: &[Call],
) -> anyhow::Result<Cost> {
    let named = manifest.paymaster.as_ref();
    let data = ditto_workflow::policy::account::execute(calls);
    let for_limits = limits::new_session::gas(manifest);
    let tipped = cost::tipped(context.block, manifest);
    let run_wei = cost::run_cost(&tipped, gas.saturating_add(for_limits), &data, named);
    let policy = &manifest.policy;
    let fee = policy.max_fee_per_gas.0.saturating_to();
    let most_wei = cost::max_run_cost(context.block, policy.max_call_gas, fee, Some(&data), named);
    let entry_point = entry_point(manifest);
    let block = context.block.hash;
    let (deposit_wei, balance_wei) = cost::funds(context.rpc, entry_point, block, account).await?;
    let paymaster = match named {
        Some(named) => Some(Sponsor::read(context.rpc, entry_point, block, named.address).await?),
        None => None,
    };
    let funds = paymaster.map_or(deposit_wei.saturating_add(balance_wei), |paymaster| paymaster.deposit_wei);
    let runs = cost::runs(funds, run_wei, cost::prefund(&tipped, gas, &data, named));
    Ok(Cost { run_wei, most_wei, deposit_wei, balance_wei, paymaster, runs })
}

/// Why the paymaster would not pay for the run's operation; `None` if it would, or if the account pays.
async fn paymaster_refusal(
    manifest: &Manifest,
    context: &RunContext<'_>,
    account: Address,
    gas: u64,
    calls: &[Call],
    decoder: &Decoder,
) -> Option<String> {
    let paymaster = manifest.paymaster.as_ref()?;
    let data = ditto_workflow::policy::account::execute(calls);
    let built = cost::operation(context.block, with_margin(gas), &data, Some(paymaster));
    let operation = UserOperation { sender: account, ..built };
    let entry_point = entry_point(manifest);
    let block = context.block.hash;
    // A failed request says nothing about the paymaster.
    let Ok(Some(refusal)) = sponsor::refusal(context.rpc, entry_point, block, &operation, decoder).await else {
        return None;
    };
    Some(format!("paymaster {} would not pay: {refusal}", paymaster.address))
}

fn entry_point(manifest: &Manifest) -> Address {
    manifest.contracts().map_or(cost::ENTRY_POINT, |contracts| contracts.entry_point)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_check_is_refused_unless_it_is_accepted() {
        let is_refused = |accepted| crate::send::risks::check(&[failed_check("no answer")], accepted).is_err();
        assert!(is_refused(&[]) && !is_refused(&[Code::CheckFailed]));
    }

    #[test]
    fn an_operation_is_valid_for_as_long_as_the_networks_rules_say() {
        let schedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };
        // The next attempt follows two slots after an operation has expired.
        let rules = |attempt_every| Rules { attempt_every, ..Rules::without_terms(1) };
        assert_eq!(validity_seconds(&rules(5), schedule), Some(6));
        assert_eq!(validity_seconds(&rules(12), schedule), Some(20));
    }
}
