//! Converts a report into the problems that `watch` announces.

use alloy::primitives::U256;
use ditto_evaluator::Code;

use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::headroom::Headroom;
use crate::chain::network::Network;
use crate::model::state::State;
use crate::model::trouble::Kind;
use crate::model::units::date;
use crate::status::{Finding, Report, Verdict};

/// A workflow's current problems, each with its text. It warns when the funds pay for fewer than `low` runs, and adds that to the
/// findings.
pub(super) fn find(network: &Network, report: &mut Report, low: u64) -> Vec<(Kind, String)> {
    let state = report.status.state;
    let mut found = Vec::new();
    if matches!(state, State::Cancelled | State::Done) {
        return found;
    }
    if let Some(last) = report.status.executions.first().filter(|last| last.ended == Ended::Reverted) {
        let reason = last.reason.as_deref().unwrap_or("without saying why");
        let suffix = last.transaction.map_or_else(String::new, |hash| format!(" ({hash})"));
        found.push((
            Kind::Failed,
            format!("failed: the run that was due at {} reverted: {reason}{suffix}", date(last.due)),
        ));
    }
    // A paused or ended workflow is not expected to run.
    let should_run = matches!(state, State::Active | State::Resting);
    let headroom = report.headroom(network).filter(|_| state == State::Active);
    found.extend(missed(report, headroom).filter(|_| should_run).map(|text| (Kind::Missed, text)));
    // `--low 0` asks for no advance warning.
    let headroom = headroom.filter(|_| low > 0);
    let near = headroom.and_then(|headroom| headroom.nearly_reached());
    let for_gas = headroom.map_or_default(|headroom| format!(". For gas, {}", headroom.in_words()));
    match low_funds(network, report, low) {
        Some(text) => found.push((Kind::Low, text + &for_gas)),
        // A workflow that cannot run now has a more urgent report.
        None if report.is_failing() => {}
        None => found.extend(near.iter().map(|near| (Kind::Low, format!("stops if fees rise: {near}")))),
    }
    report.findings.extend(near.map(Finding::Checked));
    // Many scripts fail between their due times, so that is reported only with an overdue run.
    let is_stopped = matches!(&report.verdict, Verdict::Refused { reason } if !matches!(reason, Finding::Predicted(_)));
    if found.is_empty() && should_run && is_stopped {
        let hindrances = Vec::from_iter(report.hindrances().map(ToString::to_string));
        found.push((Kind::Missed, format!("cannot run: {}", hindrances.join("; "))));
    }
    found
}

pub(super) fn is_about_funds(problem: &Finding) -> bool {
    matches!(problem.code(), Code::LacksFunds | Code::NoGasFunds)
}

fn missed(report: &Report, headroom: Option<Headroom>) -> Option<String> {
    let needs_owner =
        |found: &&Finding| matches!(found.code(), Code::WalletDetached | Code::GrantUnusable | Code::Suspended);
    let text = match (report.findings.iter().find(needs_owner), report.overdue()) {
        (Some(problem), _) => format!("cannot run: {problem}"),
        (None, Some(overdue)) => overdue.after_name().to_string(),
        // The chain does not show when a feed's run is due.
        (None, None) => format!("cannot run: {}", report.facts.reported.iter().find(|found| found.is_error())?),
    };
    let exhausted = report.status.grant.as_ref().filter(|grant| grant.state == GrantState::Exhausted);
    let grant = exhausted.map_or_default(|grant| format!(". Its grant: {}", grant.in_words));
    // The nodes' cap on a transaction's fee is no trouble by itself, because the submitter's node may allow more.
    let capped = headroom.filter(Headroom::is_above_transaction_cap).and_then(|headroom| headroom.transaction_cap());
    let cause = capped.map_or_default(|capped| format!(". The probable cause: {capped}"));
    Some(format!("{text}{grant}{cause}"))
}

fn low_funds(network: &Network, report: &mut Report, low: u64) -> Option<String> {
    let status = &report.status;
    let is_low = |left: &U256| *left < U256::from(low) && !status.ends_within(network, left.saturating_to());
    if !status.state.is_over()
        && let Some(left) = report.runs_left().filter(is_low)
    {
        let payer =
            status.found.paymaster.map_or("its account".to_owned(), |payer| format!("paymaster {}", payer.address));
        let message = format!("runs out of gas money: {payer} can pay for about {left} more runs");
        report.findings.push(Finding::Checked(Code::NoGasFunds.warning(&message)));
        return Some(message);
    }
    let predicted =
        report.findings.iter().find(|found| matches!(found, Finding::Predicted(_)) && is_about_funds(found));
    let shortfall = report.facts.summary.as_ref()?.shortfall.clone().or(predicted.map(ToString::to_string))?;
    Some(format!("lacks funds: {shortfall}"))
}
