//! The findings that follow from a workflow's state, its triggers, its policy and its funds, without a dry run.

use alloy::primitives::U256;
use ditto_evaluator::{Code, Diagnostic, Join};

use super::finding::Finding;
use crate::chain::executions::Ended;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::{cost, wallet};
use crate::model::amount::Amount;
use crate::model::manifest::Demand;
use crate::model::schedule;
use crate::model::session::Opening;
use crate::model::state::State;

const HOUR: u64 = 3_600;

/// Why a workflow does not run now, as far as that needs no dry run.
pub(crate) async fn hindrances(network: &Network, status: &WorkflowStatus) -> Vec<Finding> {
    let WorkflowStatus { found, reverts, .. } = status;
    let now = network.block.timestamp;
    let mut findings = Vec::from_iter(status.is_detached.then(|| Finding::Checked(wallet::detached())));
    findings.extend(inactivity(status, now));
    if status.is_final() {
        return findings;
    }
    let invalid = found.triggers().err().map(|problem| format!("it can never be due: {problem}"));
    findings.extend(invalid.map(|problem| Finding::Checked(Code::InvalidTrigger.error(problem))));
    let triggers = found.workflow.triggers.iter().map(|trigger| (trigger.kind, &trigger.data[..]));
    findings.extend(schedule::never_together(triggers).map(|problem| Finding::Checked(Code::NeverDue.error(problem))));
    findings.extend(interval_wait(network, status));
    let mut policy = policy_diagnostic(network, found);
    if let Some(cap) = policy.take_if(|problem| problem.code == Code::FeeCap) {
        let demand = Demand { fee_per_gas: cost::least_fee(&network.block), ..Demand::default() };
        policy = Some(published::attributed(network, found, demand, cap).await);
    }
    findings.extend(policy.into_iter().chain(missing_funds(network, found)).map(Finding::Checked));
    if let Some(until) = reverts.pause_end.filter(|end| *end > now && status.state == State::Active) {
        findings.push(Finding::RevertPause { reverts: reverts.in_a_row, until });
    }
    findings.extend(grant_problem(network, status).map(Finding::Checked));
    findings
}

/// Why it is not active.
fn inactivity(status: &WorkflowStatus, now: u64) -> Option<Finding> {
    let WorkflowStatus { found, past, .. } = status;
    let (after, until) = found.window();
    let end = match found.opening(now) {
        Some(Opening::Ended(end) | Opening::Paused(Some(end))) => Some(end),
        _ => None,
    };
    Some(match status.state {
        State::Active => return None,
        State::Cancelled => Finding::Cancelled,
        State::Done => Finding::Done { executed: past.counted, earlier: past.earlier },
        State::Expired => Finding::Expired { at: until },
        State::Revoked => Finding::NoSession { ended: end },
        State::Paused => Finding::Paused { workflow: found.id, until: end },
        State::Waiting => Finding::NotBegun { at: after },
        State::Resting => Finding::Suspended,
    })
}

/// The end of the interval promises a run, so this needs a workflow that goes on, and a known last result.
fn interval_wait(network: &Network, status: &WorkflowStatus) -> Option<Finding> {
    let interval = status.found.limit().interval_seconds;
    let until = network.schedule?.start_seconds(status.past.last?).saturating_add(interval);
    let is_certain = status.state.goes_on() && status.latest().is_none_or(|last| last.ended != Ended::Unknown);
    (is_certain && interval > 0 && until > network.block.timestamp).then_some(Finding::IntervalWait { until })
}

fn policy_diagnostic(network: &Network, found: &Registered) -> Option<Diagnostic> {
    let Some(policy) = &found.policy else {
        let unreadable = Code::Policy.error("its session's policy cannot be read");
        return found.session.is_some().then(|| unreadable.remedy(Join::Colon, "publish it again"));
    };
    let cap = U256::from(policy.maxFeePerGas);
    let needed = U256::from(cost::least_fee(&network.block));
    (cap < needed).then(|| {
        let message = format!(
            "its policy pays at most {} for a unit of gas, and the chain asks for {} now",
            Amount(cap),
            Amount(needed)
        );
        Code::FeeCap
            .error(message)
            .with("cap_wei", cap.to_string())
            .with("needed_wei", needed.to_string())
            .remedy(Join::Colon, "raise `policy.max_fee_per_gas`")
    })
}

/// Reports that the payer cannot afford an operation.
fn missing_funds(network: &Network, found: &Registered) -> Option<Diagnostic> {
    let named = found.options().paymaster;
    if let Some((named, policy)) = named.as_ref().zip(found.policy.as_ref())
        && let Err(breach) = policy.check_paymaster(named.address)
    {
        let refused = Code::Policy.error(format!("{breach} in its session's policy"));
        return Some(refused.command(Join::Colon, "`workflow publish` adds it"));
    }
    let needed = found.prefund(&network.block, cost::LEAST_CALL_GAS, &[]);
    found.lacks_prefund(network, needed)
}

/// Why its wallet's grant does not pay for the next run.
fn grant_problem(network: &Network, status: &WorkflowStatus) -> Option<Diagnostic> {
    let grant = status.grant.as_ref()?;
    if let Some(problem) = grant.state.problem() {
        return Some(problem);
    }
    let dates = status.next(network, 2);
    let next = dates.first()?.at.unsigned_abs();
    let lost_after = |wait| grant.lost_run(network.block.timestamp, next, wait);
    // A renewal within an hour is no problem. A run can wait longer while operators retry it, until the following one is due.
    lost_after(HOUR)?;
    let following = dates.get(1).map_or(u64::MAX, |then| then.at.unsigned_abs());
    let retried = (status.found.options().late_hours * HOUR).min(following.saturating_sub(next));
    lost_after(retried.saturating_sub(HOUR))
}

/// The listed runs whose tokens logged nothing for a transfer.
pub(super) fn unconfirmed(status: &WorkflowStatus) -> impl Iterator<Item = Finding> {
    let runs = status.executions.iter().chain(&status.earlier).filter(|run| run.unconfirmed > 0);
    runs.map(|run| Finding::Unconfirmed { due: run.due, transfers: run.unconfirmed })
}
