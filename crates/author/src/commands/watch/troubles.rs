//! Converts a report into the problems that `watch` announces.

use alloy::primitives::U256;
use ditto_evaluator::{Code, Diagnostic};

use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::network::Network;
use crate::model::state::State;
use crate::model::trouble::Kind;
use crate::model::units::date;
use crate::status::{Finding, Report};

/// A workflow's current problems.
#[derive(Default)]
pub(super) struct Troubles {
    /// Each with its text.
    pub found: Vec<(Kind, String)>,
    /// The warnings about funds that only a watcher gives. Its messages have their codes too.
    pub warnings: Vec<Diagnostic>,
}

/// It warns when the funds pay for fewer than `low` runs.
pub(super) fn find(network: &Network, report: &Report, low: u64) -> Troubles {
    let state = report.status.state;
    if is_finished(state) {
        return Troubles::default();
    }
    let mut found = Vec::new();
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
    if should_run {
        found.extend(missed(report).map(|text| (Kind::Missed, text)));
    }
    // Many scripts fail between their due times, so that is reported only with an overdue run.
    let stops =
        |found: &Finding| found.is_refusal() && !matches!(found, Finding::Predicted(_)) && !is_about_funds(found);
    let is_stopped = should_run && report.findings.iter().any(stops);
    // A failed or missed run has its causes in its own text.
    if is_stopped && found.is_empty() {
        let hindrances = report.hindrances().filter(|found| !is_about_funds(found));
        let hindrances = Vec::from_iter(hindrances.map(ToString::to_string));
        found.push((Kind::Missed, format!("cannot run: {}", hindrances.join("; "))));
    }
    // `--low 0` asks for no advance warning.
    let headroom = if state == State::Active && low > 0 { report.headroom(network) } else { None };
    let for_gas = headroom.map_or_default(|headroom| format!(". For gas, {}", headroom.in_words()));
    let refusal = |code: Code| {
        let refusal = report.findings.iter().find(|found| should_run && found.is_refusal() && found.code() == code);
        refusal.map(ToString::to_string)
    };
    let shortfall = report.facts.summary.as_ref().and_then(|summary| summary.shortfall.clone());
    let shortfall = shortfall.or_else(|| refusal(Code::LacksFunds));
    found.extend(shortfall.map(|lack| (Kind::Unfunded, format!("lacks funds: {lack}"))));
    found.extend(refusal(Code::NoGasFunds).map(|lack| (Kind::NoGas, format!("lacks funds: {lack}{for_gas}"))));

    let few_runs = few_runs_left(network, report, low);
    let near = headroom.and_then(|headroom| headroom.nearly_reached());
    // A workflow that cannot run now has a more urgent report.
    match (&few_runs, &near) {
        (Some(few), _) if !is_stopped => found.push((Kind::Low, format!("{few}{for_gas}"))),
        (None, Some(near)) if !report.is_failing() => found.push((Kind::Low, format!("stops if fees rise: {near}"))),
        _ => {}
    }
    Troubles { found, warnings: few_runs.into_iter().chain(near).collect() }
}

/// Whether a workflow has ended as its owner intended, so that it has no problems any more.
pub(super) fn is_finished(state: State) -> bool {
    matches!(state, State::Cancelled | State::Done)
}

/// The text in place of a recovery, if a workflow's problems are over only because it does not run.
pub(super) fn inactivity(state: State) -> Option<&'static str> {
    match state {
        State::Cancelled => Some("is cancelled"),
        State::Done => Some("is complete: it has executed `count` times"),
        State::Paused => Some("is paused"),
        State::Revoked => Some("is revoked"),
        State::Expired => Some("has expired"),
        State::Waiting | State::Active | State::Resting => None,
    }
}

pub(super) fn is_about_funds(problem: &Finding) -> bool {
    matches!(problem.code(), Code::LacksFunds | Code::NoGasFunds)
}

fn missed(report: &Report) -> Option<String> {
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
    let is_active = report.status.state == State::Active;
    let capped = report.findings.iter().find(|found| is_active && found.code() == Code::TransactionFeeCap);
    let cause = capped.map_or_default(|capped| format!(". The probable cause: {capped}"));
    Some(format!("{text}{grant}{cause}"))
}

fn few_runs_left(network: &Network, report: &Report, low: u64) -> Option<Diagnostic> {
    let status = &report.status;
    if status.state.is_over() {
        return None;
    }
    let is_low = |left: &U256| *left < U256::from(low) && !status.ends_within(network, left.saturating_to());
    let left = report.runs_left().filter(is_low)?;
    let payer = status.found.paymaster.map_or("its account".to_owned(), |payer| format!("paymaster {}", payer.address));
    Some(Code::NoGasFunds.warning(format!("runs out of gas money: {payer} can pay for about {left} more runs")))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::fixtures::{endpoint, network, report, twice};
    use crate::status::Facts;

    #[test]
    fn low_funds_are_a_trouble_with_a_code_of_its_own() {
        let network = network(endpoint(|_, _| Ok(Value::Null)));
        let mut report = report(twice(), Facts::default());
        report.status.run_wei = U256::ONE;
        let Troubles { found, warnings } = find(&network, &report, 20);
        assert!(matches!(found[..], [(Kind::Low, _)]), "{found:?}");
        assert_eq!(Vec::from_iter(warnings.iter().map(|warning| warning.code)), [Code::NoGasFunds]);
        assert!(find(&network, &report, 0).found.is_empty());
    }

    #[test]
    fn a_warning_about_gas_hides_no_problem() {
        let network = network(endpoint(|_, _| Ok(Value::Null)));
        let kinds = |errors: &[Code]| {
            let standing = errors.iter().map(|code| Finding::Checked(code.error("refused"))).collect();
            let mut report = report(twice(), Facts { standing, ..Facts::default() });
            report.status.run_wei = U256::ONE;
            Vec::from_iter(find(&network, &report, 20).found.into_iter().map(|(kind, _)| kind))
        };
        assert_eq!(kinds(&[Code::FeeCap]), [Kind::Missed]);
        assert_eq!(kinds(&[Code::LacksFunds]), [Kind::Unfunded, Kind::Low]);
        assert_eq!(
            kinds(&[Code::NoGasFunds, Code::LacksFunds, Code::FeeCap]),
            [Kind::Missed, Kind::Unfunded, Kind::NoGas]
        );
    }

    #[test]
    fn a_workflow_that_has_ended_does_not_recover() {
        assert_eq!(inactivity(State::Revoked), Some("is revoked"));
        assert_eq!(inactivity(State::Expired), Some("has expired"));
        assert_eq!(inactivity(State::Active), None);
    }
}
