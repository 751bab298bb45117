//! The health check that every view makes: finds out, without running a script, why a published workflow does not run.

use alloy::primitives::U256;
use ditto_evaluator::internal::{Code, Diagnostic, Join};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::internal::with_margin;
use ditto_workflow::policy::{Breach, Policy, account};

use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::permissions::{Permissions, Refusal};
use crate::chain::run_gas::RunGas;
use crate::chain::{cost, published};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::units::date;
use crate::trial::call_check::RunContext;
use crate::trial::evaluation::{self, Declared, Subject};
use crate::trial::hazards::old_state;
use crate::trial::operation::{self, TrialContext};
use crate::trial::overdue::{self, OverdueCheck, due_at, patience};
use crate::trial::summary::Summary;
use crate::trial::{next_run, policy_check, unknown_history};

#[derive(Default)]
pub struct Health {
    pub summary: Summary,
    /// Whether the check found why its runs fail. A dry run would only repeat that.
    pub is_refused: bool,
}

/// Completes a workflow's hindrances. The result is `None` for a workflow that has ended.
pub async fn check(network: &Network, status: &mut WorkflowStatus, known: &Decoder) -> Option<Health> {
    status.add_hindrances(last_revert(status));
    if status.state.is_over() {
        return None;
    }
    let unknown = Box::pin(unknown_history::of(network, status)).await;
    status.diagnostics.extend(unknown);
    status.diagnostics.extend(old_state::of_published(network, &status.found).await);
    let is_expected = next_run::is_expected(network, status).await;
    let (summary, steps, known) = Summary::with_steps(network, status, known, is_expected).await;
    let mut run_gas = None;
    let refusal =
        refusal(network, status, &steps, is_expected && summary.shortfall.is_none(), &known, &mut run_gas).await;
    status.run_gas = run_gas;
    let mut problems = Vec::from_iter(refusal.map(|refusal| status.reverts.explain(refusal, network.block.timestamp)));
    match &summary.shortfall {
        Some(shortfall) if summary.is_certain => problems.push(Code::LacksFunds.error(shortfall)),
        Some(shortfall) => status.diagnostics.push(Code::LacksFunds.warning(shortfall)),
        None => {}
    }
    let is_refused = !problems.is_empty();
    status.add_hindrances(problems);
    Some(Health { summary, is_refused })
}

/// For a view that runs no script: returns a run that is certainly owed and overdue, or notes that a script decides.
pub async fn overdue_without_script(
    network: &Network,
    status: &mut WorkflowStatus,
    summary: &Summary,
) -> Option<Diagnostic> {
    if status.state != State::Active {
        return None;
    }
    if !summary.is_certain {
        let unknown = script_not_run(network, status).await;
        status.diagnostics.push(unknown);
    }
    // Past values of feeds are not kept.
    let always_acts = summary.is_certain && status.found.options().feed_triggers.is_empty();
    let has_begun = status.unfinished.is_some();
    if !(always_acts || has_begun) || status.is_failing() {
        return None;
    }
    Some(overdue::diagnostic(overdue_since(network, status).await?, has_begun, &[]))
}

/// Says what is unknown without the script, and names a scheduled time that has passed without an execution.
async fn script_not_run(network: &Network, status: &WorkflowStatus) -> Diagnostic {
    let is_scheduled = next_run::is_scheduled(status) && status.unfinished.is_none();
    let passed = if is_scheduled { overdue_since(network, status).await } else { None };
    let Some(due) = passed else {
        return Code::ScriptNotRun.note("its script was not run, so it is unknown whether a due run would fail");
    };
    let unknown = "its script was not run, so it is unknown whether it had anything to do";
    Code::ScriptNotRun
        .note(format!("nothing has executed since it was due at {}; {unknown}", date(due)))
        .with("due", due)
}

/// As [`overdue_without_script`], for a view that lists only hindrances.
pub async fn add_overdue(network: &Network, status: &mut WorkflowStatus, summary: &Summary) {
    let overdue = overdue_without_script(network, status, summary).await;
    status.add_hindrances(overdue.map(|overdue| overdue.prefixed("it ")));
}

async fn overdue_since(network: &Network, status: &WorkflowStatus) -> Option<u64> {
    let published = published::publication_time(network, &status.found).await?;
    let check = OverdueCheck { network, nodes: &[], patience: patience(network), published };
    due_at(&check, status, &mut None).await
}

/// Reports that the latest execution reverted.
fn last_revert(status: &WorkflowStatus) -> Option<Diagnostic> {
    let last =
        status.executions.first().filter(|last| status.state == State::Active && last.ended == Ended::Reverted)?;
    let reason = last.reason.as_deref().unwrap_or("without saying why");
    Some(Code::LastRunReverted.error(format!("its last execution reverted: {reason}")).with("due", last.due))
}

/// Checks the declared calls, or else the smallest operation, against the policy and the session's limits. With
/// `is_tried` it also tries the calls on the chain, and sets `run_gas` if they work.
async fn refusal(
    network: &Network,
    status: &WorkflowStatus,
    steps: &[Call],
    is_tried: bool,
    known: &Decoder,
    run_gas: &mut Option<RunGas>,
) -> Option<Diagnostic> {
    let Network { rpc, block, contracts, .. } = network;
    let found = &status.found;
    let policy = found.policy.as_ref()?;
    let refused = |code: Code, breach: Breach| {
        let message = format!("the policy refuses its calls: {}", policy_check::in_words(&breach, known));
        Some(code.error(message).remedy(Join::Sentence, "Correct the policy, and publish again"))
    };
    if let Err(breach) = policy.check(steps, &[]) {
        return refused(Code::Policy, breach);
    }
    // Skip the simulation if another problem or an inactive grant already explains the failure.
    let is_granted = status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active);
    let is_tried = is_tried && is_granted && !status.is_failing() && !steps.is_empty();
    let context = TrialContext {
        rpc,
        block: block.hash,
        time: block.timestamp,
        storage: block.rules.storage,
        latest: block.timestamp.saturating_add(network.under_way_seconds().unwrap_or_default()),
        contracts: Some(*contracts),
        account: found.workflow.account,
    };
    let tried = if is_tried { Some(operation::trial(&context, steps, known).await) } else { None };
    let gas = tried.as_ref().and_then(|tried| tried.trial.gas);
    if let Some(gas) = gas.map(with_margin).filter(|gas| u128::from(*gas) > policy.maxCallGas) {
        return refused(Code::CallGas, Breach::Gas { gas, cap: policy.maxCallGas });
    }

    let session = (found.workflow.account, found.workflow.sessionKey);
    let permissions = Permissions::read(network, session, known.clone()).await.ok()?;
    let calls = steps.iter().map(|call| (call.to.into(), U256::from_be_bytes(call.value), &call.data[..]));
    let call_gas = gas.unwrap_or(cost::LEAST_CALL_GAS);
    let call_data = if steps.is_empty() { Default::default() } else { account::execute(steps) };
    let fee = found.prefund(block, call_gas, &call_data);
    let Refusal { today, on_any_day } = permissions.refusal(calls, Some(fee));
    if let Some(message) = on_any_day {
        return Some(Code::OutOfLimits.error(message));
    }
    let tried = tried?;
    let today = today.map(|message| Code::BudgetSpent.error(message));
    if today.is_some() && !status.waits_for_another_day(network) {
        return today;
    }
    if tried.trial.works == Some(true)
        && let Some(refusal) = Box::pin(of_operation(network, status, steps, policy, permissions, run_gas)).await
    {
        return Some(refusal);
    }
    let revert = (tried.trial.works == Some(false)).then(|| tried.code.error(tried.trial.explanation));
    if revert.is_some() && !next_run::may_recover(status, steps) {
        return revert;
    }
    // The budget renews, and this revert may end, before the next run. So they count only once a run is overdue.
    let problem = today.or(revert)?;
    overdue_since(network, status).await.map(|_| problem)
}

/// Why calls that work yield no operation that executes: their size, the account's validation, or its funds for gas.
async fn of_operation(
    network: &Network,
    status: &WorkflowStatus,
    steps: &[Call],
    policy: &Policy,
    permissions: Permissions,
    run_gas: &mut Option<RunGas>,
) -> Option<Diagnostic> {
    let Network { rpc, block, contracts, schedule, .. } = network;
    let Permissions { limits, known, .. } = permissions;
    let workflow = status.found.for_dry_run(block);
    let pin = Pin { chain_id: rpc.chain(), number: block.number, hash: block.hash };
    let subject = Subject { workflow: workflow.into(), limits, owed: Default::default() };
    let subject = subject.with_events(Default::default(), &[pin], block);
    let context = RunContext { rpc, block, seconds: block.timestamp };
    let run = (&Declared(steps), Outcome::Calls(steps.to_vec()));
    let evaluated = evaluation::evaluate((Some(*contracts), *schedule), &subject, policy, &context, run, true).await?;
    *run_gas = evaluated.run_gas(block, None);
    if let Some(built) = evaluated.operation() {
        return status.found.lacks_prefund(network, cost::lone_prefund(built));
    }
    let refusal = evaluated.refusal()?;
    Some(refusal.code().error(evaluation::in_words(refusal, &known)))
}
