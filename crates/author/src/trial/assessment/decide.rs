//! Turns the loaded facts into an assessment, without I/O or a clock.

use ditto_evaluator::{Code, Diagnostic, rendered};

use super::Assessment;
use super::facts::{Due, Facts, ScriptCheck};
use super::failed_read::FailedRead;
use super::verdict::{Verdict, is_refusal};
use crate::chain::feed_status::FeedStatus;
use crate::model::units::date;
use crate::trial::overdue::Overdue;

/// `status` has the diagnostics that the workflow's status already contains.
pub(super) fn decide(status: &[Diagnostic], facts: Facts) -> Assessment {
    let findings = findings(&facts);
    let predicted = facts.predicted().to_vec();
    let all = Vec::from_iter(status.iter().chain(&findings).chain(&predicted));
    let verdict = verdict(&facts, &Vec::from_iter(all.iter().copied().chain(&facts.reported)));
    // Operators that follow other rules may not owe the run.
    let late = owed_run(&facts).filter(|owed| owed.is_late == Ok(true) && facts.unsupported.is_none());
    let overdue = late.map(|owed| Overdue {
        since: owed.since,
        has_begun: owed.has_begun,
        causes: rendered(all.iter().copied().filter(|found| found.is_error())),
        has_operator: facts.has_operator,
    });
    let failed_read = facts.unsupported.clone().or_else(|| first_failed_read(&facts).map(FailedRead::diagnostic));
    let gas = facts.gas();
    let mut budgets_renew = facts.outlook.renews;
    let attempted = match facts.script {
        ScriptCheck::Skipped | ScriptCheck::NotRun => None,
        ScriptCheck::Inconclusive(attempted) | ScriptCheck::Closed { attempted, .. } => Some(attempted),
        ScriptCheck::Conclusive { attempted, budgets_renew: renews, .. } => {
            budgets_renew = renews;
            Some(attempted)
        }
    };
    Assessment {
        verdict,
        overdue,
        failed_read,
        summary: facts.summary,
        feeds: facts.feeds,
        attempted,
        predicted,
        is_expected: facts.outlook.is_expected,
        budgets_renew,
        renewal: facts.due.and_then(|due| due.renewal),
        findings,
        reported: facts.reported,
        gas,
    }
}

/// The first rule that applies decides. `diagnostics` are those of the status and of all checks.
fn verdict(facts: &Facts, diagnostics: &[&Diagnostic]) -> Verdict {
    let failed_read = first_failed_read(facts);
    // A workflow is only certain to be done if the results of its runs are known.
    if failed_read.is_none()
        && let Some(&done) = diagnostics.iter().find(|found| found.code == Code::Done)
    {
        return Verdict::Refused { reason: done.clone() };
    }
    if let Some(&refusal) = diagnostics.iter().find(|found| is_refusal(found)) {
        // A reverted run is repeated, unless a spent limit holds it.
        let holds_retry =
            |found: &&Diagnostic| found.code == Code::BudgetSpent && refusal.code == Code::LastRunReverted;
        let reason = diagnostics.iter().copied().find(holds_retry).unwrap_or(refusal);
        return Verdict::Refused { reason: reason.clone() };
    }
    if let Some(reason) = facts.unsupported.clone() {
        return Verdict::Unknown { reason };
    }
    if let Some(failed) = failed_read {
        return Verdict::Unknown { reason: failed.diagnostic() };
    }
    if let Some(owed) = owed_run(facts) {
        return Verdict::Owed { since: owed.since, overdue: owed.is_late == Ok(true) };
    }
    if let Some(due) = untried_run(facts) {
        return Verdict::Unknown { reason: script_not_run(Some(due)) };
    }
    if let Some(missing) = missing_endpoint(facts) {
        return Verdict::Unknown { reason: missing.diagnostic() };
    }
    Verdict::Waiting
}

/// The diagnostics of all checks in their order, except for the script's predicted problems.
fn findings(facts: &Facts) -> Vec<Diagnostic> {
    let mut findings = facts.background.clone();
    findings.extend(missing_endpoint(facts).map(FailedRead::diagnostic));
    findings.extend_from_slice(&facts.steps.findings);
    match &facts.script {
        ScriptCheck::NotRun => findings.push(script_not_run(untried_run(facts))),
        ScriptCheck::Closed { note, .. } => findings.push(note.clone()),
        ScriptCheck::Skipped | ScriptCheck::Inconclusive(_) | ScriptCheck::Conclusive { .. } => {}
    }
    findings.extend_from_slice(&facts.funds);
    findings.extend(facts.feeds.iter().filter_map(FeedStatus::problem));
    findings
}

/// The failure that views report. A stale head comes first, because it can explain all the others.
fn first_failed_read(facts: &Facts) -> Option<&FailedRead> {
    // A missing endpoint is no failed request, so it leaves the other checks' results valid.
    let unknown_due = facts.unknown_due.as_ref().filter(|failed| **failed != FailedRead::OtherChain);
    let unknown_lateness = owed_run(facts).and_then(|owed| owed.is_late.as_ref().err());
    let failures = [
        facts.stale_head.as_ref(),
        facts.unknown_past.as_ref(),
        unknown_due,
        facts.steps.incomplete.as_ref(),
        facts.incomplete.as_ref(),
        unknown_lateness,
    ];
    failures.into_iter().flatten().next()
}

fn missing_endpoint(facts: &Facts) -> Option<&FailedRead> {
    facts.unknown_due.as_ref().filter(|failed| **failed == FailedRead::OtherChain)
}

/// The due run, if it is known to act: its dry run has work, its calls are declared, or it has begun.
fn owed_run(facts: &Facts) -> Option<&Due> {
    if let ScriptCheck::Conclusive { owed, .. } = &facts.script {
        return owed.as_ref();
    }
    let is_declared = facts.summary.as_ref()?.is_certain;
    facts.due.as_ref().filter(|due| is_declared || due.has_begun)
}

/// The due run, if only its script could show whether it acts, and the view did not run that.
fn untried_run(facts: &Facts) -> Option<&Due> {
    match (&facts.script, &facts.due) {
        (ScriptCheck::NotRun, Some(due)) if !due.has_begun => Some(due),
        _ => None,
    }
}

fn script_not_run(due: Option<&Due>) -> Diagnostic {
    let Some(Due { since, is_late: Ok(true), .. }) = due else {
        return Code::ScriptNotRun.note("its script was not run, so it is unknown whether a due run would fail");
    };
    let message = format!(
        "nothing has executed since it was due at {}; its script was not run, so it is unknown whether it had anything to do",
        date(*since)
    );
    Code::ScriptNotRun.note(message).with("due", *since)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::model::outcome::Attempt;
    use crate::trial::assessment::script::Attempted;
    use crate::trial::summary::Summary;

    const SINCE: u64 = 1_700_000_000;

    fn due(is_late: Result<bool, FailedRead>) -> Due {
        Due { since: SINCE, has_begun: false, is_late, renewal: None }
    }

    fn declared(due: Due) -> Facts {
        Facts { due: Some(due), summary: Some(Summary { is_certain: true, ..Summary::default() }), ..Facts::default() }
    }

    fn scripted(due: Due, script: ScriptCheck) -> Facts {
        Facts { due: Some(due), summary: Some(Summary::default()), script, ..Facts::default() }
    }

    fn dry_run(problems: Vec<Diagnostic>) -> Attempted {
        let attempt = Attempt {
            block: 1,
            outcome: "calls",
            calls: Vec::new(),
            works: problems.is_empty(),
            problems: rendered(&problems),
            tells: true,
            warnings: Vec::new(),
            watching: Vec::new(),
            has_broken_condition: false,
        };
        Attempted {
            attempt,
            problems,
            warnings: Vec::new(),
            renews: false,
            spent: None,
            items: Vec::new(),
            has_begun: false,
            run_wei: None,
            gas: None,
            is_incomplete: false,
            is_empty: false,
        }
    }

    fn conclusive(problems: Vec<Diagnostic>, persists: bool, owed: Option<Due>) -> ScriptCheck {
        ScriptCheck::Conclusive { attempted: dry_run(problems), persists, budgets_renew: false, owed }
    }

    fn unknown(failed: &FailedRead) -> Verdict {
        Verdict::Unknown { reason: failed.diagnostic() }
    }

    fn refused(reason: &Diagnostic) -> Verdict {
        Verdict::Refused { reason: reason.clone() }
    }

    #[test]
    fn a_refusal_precedes_a_failed_read_which_precedes_an_owed_run() {
        assert_eq!(decide(&[], Facts::default()).verdict, Verdict::Waiting);
        assert_eq!(decide(&[], declared(due(Ok(false)))).verdict, Verdict::Owed { since: SINCE, overdue: false });
        assert_eq!(decide(&[], declared(due(Ok(true)))).verdict, Verdict::Owed { since: SINCE, overdue: true });

        let failing = || Facts { incomplete: Some(FailedRead::Request(None)), ..declared(due(Ok(true))) };
        assert_eq!(decide(&[], failing()).verdict, unknown(&FailedRead::Request(None)));

        let error = Code::Policy.error("refused");
        let assessment = decide(std::slice::from_ref(&error), failing());
        assert_eq!(assessment.verdict, refused(&error));
        assert!(assessment.failed_read.is_some());
        assert_eq!(assessment.overdue.unwrap().causes, ["refused"]);
    }

    #[test]
    fn under_other_rules_a_workflow_is_neither_well_nor_overdue() {
        let reason = Code::NeedsEdition.warning("not begun");
        let outside = |facts| Facts { unsupported: Some(reason.clone()), ..facts };
        for facts in [Facts::default(), declared(due(Ok(false))), declared(due(Ok(true)))] {
            let assessment = decide(&[], outside(facts));
            assert_eq!(assessment.verdict, Verdict::Unknown { reason: reason.clone() });
            assert!(assessment.overdue.is_none());
        }

        // Its owner learns what the coming rules will refuse, and that they are not in force yet.
        let error = Code::NoGasFunds.error("too little");
        let assessment = decide(std::slice::from_ref(&error), outside(Facts::default()));
        assert_eq!((assessment.verdict, assessment.failed_read), (refused(&error), Some(reason.clone())));
    }

    #[test]
    fn done_precedes_an_error_unless_a_read_has_failed() {
        let status = [Code::Policy.error("refused"), Code::Done.note("done")];
        let failing = || Facts { unknown_past: Some(FailedRead::Progress), ..Facts::default() };
        assert_eq!(decide(&status, Facts::default()).verdict, refused(&status[1]));
        assert_eq!(decide(&status, failing()).verdict, refused(&status[0]));
        assert_eq!(decide(&status[1..], failing()).verdict, unknown(&FailedRead::Progress));
    }

    #[test]
    fn the_first_error_is_the_reason_and_an_overdue_run_is_none() {
        let [of_status, background, steps, predicted] =
            ["status", "background", "steps", "predicted"].map(|message| Code::Reverts.error(message));
        let reason = |status: &[Diagnostic], background: &[Diagnostic], steps: &[Diagnostic]| {
            let mut facts = scripted(due(Ok(false)), conclusive(vec![predicted.clone()], true, None));
            facts.background = background.to_vec();
            facts.steps.findings = steps.to_vec();
            decide(status, facts).verdict
        };
        let [of_status, background, steps] = [[of_status], [background], [steps]];
        assert_eq!(reason(&of_status, &background, &steps), refused(&of_status[0]));
        assert_eq!(reason(&[], &background, &steps), refused(&background[0]));
        assert_eq!(reason(&[], &[], &steps), refused(&steps[0]));
        assert_eq!(reason(&[Code::Overdue.error("late")], &[], &[]), refused(&predicted));
    }

    #[test]
    fn a_spent_budget_precedes_only_the_revert_whose_retry_it_holds() {
        let spent = Code::BudgetSpent.error("spent");
        let reason = |earlier: &Diagnostic| {
            let mut facts = Facts { background: vec![earlier.clone()], ..declared(due(Ok(false))) };
            facts.steps.findings = vec![spent.clone()];
            decide(&[], facts).verdict
        };
        assert_eq!(reason(&Code::LastRunReverted.error("reverted")), refused(&spent));
        assert_eq!(reason(&Code::NoGasFunds.error("too little")), refused(&Code::NoGasFunds.error("too little")));
    }

    #[test]
    fn failed_reads_are_reported_in_a_fixed_order() {
        let order = [
            FailedRead::HeadBehind { timestamp: 1, now: 1_000 },
            FailedRead::Progress,
            FailedRead::Events(None),
            FailedRead::Request(None),
            FailedRead::DryRun("crashed".into()),
            FailedRead::Lateness,
        ];
        for (first, expected) in order.iter().enumerate() {
            let failure = |index: usize| (index >= first).then(|| order[index].clone());
            let mut facts = declared(due(Err(FailedRead::Lateness)));
            facts.stale_head = failure(0);
            facts.unknown_past = failure(1);
            facts.unknown_due = failure(2);
            facts.steps.incomplete = failure(3);
            facts.incomplete = failure(4);
            let assessment = decide(&[], facts);
            assert_eq!(assessment.verdict, unknown(expected));
            assert_eq!(assessment.failed_read, Some(expected.diagnostic()));
        }
    }

    #[test]
    fn a_missing_endpoint_is_a_finding_and_hides_no_failed_read() {
        let missing = || Facts { unknown_due: Some(FailedRead::OtherChain), ..Facts::default() };
        let assessment = decide(&[], missing());
        assert_eq!(assessment.verdict, unknown(&FailedRead::OtherChain));
        assert_eq!(assessment.findings, [FailedRead::OtherChain.diagnostic()]);
        assert_eq!(assessment.failed_read, None);

        let failing = Facts { incomplete: Some(FailedRead::Code(None)), ..missing() };
        assert_eq!(decide(&[], failing).verdict, unknown(&FailedRead::Code(None)));
    }

    #[test]
    fn a_script_that_was_not_run_is_owed_only_once_it_has_begun() {
        let untried = decide(&[], scripted(due(Ok(true)), ScriptCheck::NotRun));
        assert_matches!(&untried.verdict, Verdict::Unknown { reason } if reason.code == Code::ScriptNotRun);
        assert!(untried.overdue.is_none() && untried.failed_read.is_none());

        let begun = scripted(Due { has_begun: true, ..due(Ok(true)) }, ScriptCheck::NotRun);
        assert_eq!(decide(&[], begun).verdict, Verdict::Owed { since: SINCE, overdue: true });

        let idle = decide(&[], Facts { due: None, ..scripted(due(Ok(true)), ScriptCheck::NotRun) });
        assert_eq!(idle.verdict, Verdict::Waiting);
        assert_eq!(idle.findings[0].code, Code::ScriptNotRun);
    }

    #[test]
    fn a_conclusive_dry_run_decides_whether_a_run_is_owed() {
        let redated = Due { since: SINCE + 60, ..due(Ok(false)) };
        let acts = scripted(due(Ok(true)), conclusive(Vec::new(), false, Some(redated)));
        assert_eq!(decide(&[], acts).verdict, Verdict::Owed { since: SINCE + 60, overdue: false });

        // Neither an unknown lateness nor a passing problem matters without work.
        let begun = Due { has_begun: true, ..due(Err(FailedRead::Lateness)) };
        let idle = scripted(begun, conclusive(vec![Code::BudgetSpent.error("spent")], false, None));
        assert_eq!(decide(&[], idle).verdict, Verdict::Waiting);
    }

    #[test]
    fn an_inconclusive_dry_run_is_shown_and_predicts_nothing() {
        let script = ScriptCheck::Inconclusive(dry_run(vec![Code::Reverts.error("reverts")]));
        let facts = Facts { incomplete: Some(FailedRead::Request(None)), ..scripted(due(Ok(true)), script) };
        let assessment = decide(&[], facts);
        assert_eq!(assessment.verdict, unknown(&FailedRead::Request(None)));
        assert!(assessment.attempted.is_some() && assessment.predicted.is_empty() && assessment.overdue.is_none());
    }

    #[test]
    fn nothing_is_overdue_if_the_code_cannot_be_read() {
        let begun = Due { has_begun: true, ..due(Ok(true)) };
        let facts = Facts { due: Some(begun), incomplete: Some(FailedRead::Code(None)), ..Facts::default() };
        assert!(decide(&[], facts).overdue.is_none());
    }
}
