//! Converts an assessment into the problems that `watch` reports.

use alloy::primitives::U256;
use ditto_core::terminal::with_causes;
use ditto_evaluator::{Code, Diagnostic};

use super::{WatchOptions, fees};
use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::operator;
use crate::model::state::State;
use crate::model::trouble::Kind;
use crate::model::units::date;
use crate::trial::assessment::{Assessment, Verdict};

/// A workflow's current problems, each with its text. Adds their diagnostics to `status`.
pub(super) async fn find(
    options: &WatchOptions,
    network: &Network,
    status: &mut WorkflowStatus,
    assessment: &Assessment,
) -> Vec<(Kind, String)> {
    let mut found = Vec::new();
    if let Some(last) = status.executions.first().filter(|last| last.ended == Ended::Reverted) {
        let reason = last.reason.as_deref().unwrap_or("without saying why");
        let suffix = last.transaction.map_or_else(String::new, |hash| format!(" ({hash})"));
        found.push((
            Kind::Failed,
            format!("failed: the run that was due at {} reverted: {reason}{suffix}", date(last.due)),
        ));
    }
    // A paused or ended workflow is not expected to run.
    let should_run = matches!(status.state, State::Active | State::Resting);
    if should_run {
        status.diagnostics.extend(assessment.overdue.as_ref().map(|overdue| overdue.after_name()));
        found.extend(missed(status, assessment).map(|text| (Kind::Missed, text)));
        found.extend(feed_trouble(options, status).await);
    }
    found.extend(low_funds(options, network, status, assessment).map(|text| (Kind::Low, text)));
    if status.state == State::Active
        && let Some(headroom) = status.headroom(network)
    {
        // `--low 0` asks for no advance warning.
        if options.low > 0 {
            fees::check_funds(&headroom, status, &mut found);
        }
        fees::explain_missed(&headroom, status, &mut found);
    }
    // Many scripts fail between their due times, so that is reported only with an overdue run.
    let is_stopped =
        matches!(&assessment.verdict, Verdict::Refused { reason } if !assessment.predicted.contains(reason));
    if found.is_empty() && should_run && is_stopped {
        found.push((Kind::Missed, format!("cannot run: {}", status.hindrances.join("; "))));
    }
    found
}

pub(super) fn is_about_funds(problem: &Diagnostic) -> bool {
    matches!(problem.code, Code::LacksFunds | Code::NoGasFunds)
}

fn missed(status: &WorkflowStatus, assessment: &Assessment) -> Option<String> {
    let needs_owner =
        |found: &&Diagnostic| matches!(found.code, Code::WalletDetached | Code::GrantUnusable | Code::Suspended);
    let text = match status.diagnostics.iter().find(needs_owner) {
        Some(problem) => format!("cannot run: {problem}"),
        None => assessment.overdue.as_ref()?.after_name().to_string(),
    };
    let exhausted = status.grant.as_ref().filter(|grant| grant.state == GrantState::Exhausted);
    Some(text + &exhausted.map_or_default(|grant| format!(". Its grant: {}", grant.in_words)))
}

fn low_funds(
    options: &WatchOptions,
    network: &Network,
    status: &mut WorkflowStatus,
    assessment: &Assessment,
) -> Option<String> {
    let is_low = |left: &U256| *left < U256::from(options.low) && !status.ends_within(network, left.saturating_to());
    if !status.state.is_over()
        && let Some(left) = status.runs_left().filter(is_low)
    {
        let payer = status
            .found
            .paymaster
            .map_or("its account".to_owned(), |paymaster| format!("paymaster {}", paymaster.address));
        let message = format!("runs out of gas money: {payer} can pay for about {left} more runs");
        status.diagnostics.push(Code::NoGasFunds.warning(&message));
        return Some(message);
    }
    let predicted = assessment.predicted.iter().find(|problem| is_about_funds(problem)).map(ToString::to_string);
    let shortfall = assessment.summary.as_ref()?.shortfall.clone().or(predicted)?;
    Some(format!("lacks funds: {shortfall}"))
}

/// Without its values, no dry run can show whether a workflow with feeds has missed a run.
async fn feed_trouble(options: &WatchOptions, status: &WorkflowStatus) -> Option<(Kind, String)> {
    if status.found.options().feeds.is_empty() {
        return None;
    }
    let Some(url) = &options.operator else {
        return Some((Kind::Blind, "uses feeds, so only `--operator URL` can show its missed runs".into()));
    };
    match operator::report(url, status.found.id).await {
        Ok(report) => {
            let runs = operator::Report { failing_checks: Vec::new(), ..report };
            runs.problems()
                .into_iter()
                .find(Diagnostic::is_error)
                .map(|problem| (Kind::Missed, format!("does not run: {problem}")))
        }
        Err(error) => Some((Kind::Blind, format!("cannot be checked: {}", with_causes(&error)))),
    }
}
