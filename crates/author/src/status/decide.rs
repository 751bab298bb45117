//! Turns the loaded facts into an assessment, without I/O or a clock.

use ditto_evaluator::Code;

use super::facts::{Due, Facts, ScriptCheck};
use super::failed_read::FailedRead;
use super::finding::Finding;
use super::verdict::Verdict;
use crate::chain::feed_status::FeedStatus;
use crate::status::overdue::Overdue;

pub(super) struct Decision {
    pub verdict: Verdict,
    pub findings: Vec<Finding>,
    /// What could not be checked, whatever the verdict.
    pub failed_read: Option<Finding>,
}

pub(super) fn decide(facts: &Facts) -> Decision {
    let mut findings = findings(facts);
    let unsupported = facts.unsupported.clone().map(Finding::Unsupported);
    let failed_read = unsupported.or_else(|| first_failed_read(facts).cloned().map(Finding::Unread));
    let verdict = verdict(facts, &findings, failed_read.as_ref());
    // Operators that follow other rules may not owe the run.
    if let Some(late) = owed_run(facts).filter(|owed| owed.is_late == Ok(true) && facts.unsupported.is_none()) {
        findings.push(Finding::Overdue(Overdue {
            since: late.since,
            has_begun: late.has_begun,
            causes: findings.iter().filter(|found| found.is_refusal()).map(ToString::to_string).collect(),
            has_operator: facts.has_operator,
        }));
    }
    findings.extend(failed_read.clone());
    Decision { verdict, findings, failed_read }
}

/// The first rule that applies decides.
fn verdict(facts: &Facts, findings: &[Finding], failed_read: Option<&Finding>) -> Verdict {
    // A workflow is only certain to be done if the results of its runs are known.
    let done = findings.iter().find(|found| matches!(found, Finding::Done { .. }) && failed_read.is_none());
    if let Some(refusal) = done.or_else(|| findings.iter().find(|found| found.is_refusal())) {
        // A reverted run is repeated, unless a spent limit holds it.
        let is_revert = matches!(refusal, Finding::LastRunReverted { .. });
        let spent = findings.iter().find(|found| is_revert && found.code() == Code::BudgetSpent);
        return Verdict::Refused { reason: spent.unwrap_or(refusal).clone() };
    }
    if let Some(failed) = failed_read {
        return Verdict::Unknown { reason: failed.clone() };
    }
    if let Some(owed) = owed_run(facts) {
        return Verdict::Owed { since: owed.since, overdue: owed.is_late == Ok(true) };
    }
    let untried = untried_run(facts).map(|due| script_not_run(Some(due)));
    untried.or_else(|| missing_endpoint(facts)).map_or(Verdict::Waiting, |reason| Verdict::Unknown { reason })
}

/// The results of all checks. An operator's report comes last, because the others are more precise.
fn findings(facts: &Facts) -> Vec<Finding> {
    let mut findings = facts.standing.clone();
    findings.extend(missing_endpoint(facts));
    findings.extend(facts.steps.findings.iter().cloned().map(Finding::Checked));
    match &facts.script {
        ScriptCheck::NotRun => findings.push(script_not_run(untried_run(facts))),
        ScriptCheck::Closed { note, .. } => findings.push(Finding::Checked(note.clone())),
        ScriptCheck::Skipped | ScriptCheck::Inconclusive(_) | ScriptCheck::Conclusive { .. } => {}
    }
    findings.extend(facts.funds.iter().cloned().map(Finding::Checked));
    findings.extend(facts.feeds.iter().filter_map(FeedStatus::problem).map(Finding::Checked));
    findings.extend(facts.predicted().iter().cloned().map(Finding::Predicted));
    findings.extend(facts.reported.iter().cloned().map(Finding::Checked));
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

fn missing_endpoint(facts: &Facts) -> Option<Finding> {
    (facts.unknown_due == Some(FailedRead::OtherChain)).then_some(Finding::Unread(FailedRead::OtherChain))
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

fn script_not_run(due: Option<&Due>) -> Finding {
    Finding::ScriptNotRun { late_since: due.filter(|due| due.is_late == Ok(true)).map(|due| due.since) }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ditto_evaluator::Diagnostic;

    use super::*;
    use crate::fixtures::dry_run;
    use crate::status::summary::Summary;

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

    fn conclusive(problems: Vec<Diagnostic>, persists: bool, owed: Option<Due>) -> ScriptCheck {
        ScriptCheck::Conclusive { attempted: dry_run(problems), persists, budgets_renew: false, owed }
    }

    fn decide(standing: &[Finding], facts: Facts) -> Decision {
        super::decide(&Facts { standing: standing.to_vec(), ..facts })
    }

    fn overdue(decision: &Decision) -> Option<&Overdue> {
        decision
            .findings
            .iter()
            .find_map(|found| if let Finding::Overdue(overdue) = found { Some(overdue) } else { None })
    }

    fn error(code: Code, message: &str) -> Finding {
        Finding::Checked(code.error(message))
    }

    fn unknown(failed: &FailedRead) -> Verdict {
        Verdict::Unknown { reason: Finding::Unread(failed.clone()) }
    }

    fn refused(reason: &Finding) -> Verdict {
        Verdict::Refused { reason: reason.clone() }
    }

    #[test]
    fn a_refusal_precedes_a_failed_read_which_precedes_an_owed_run() {
        assert_eq!(decide(&[], Facts::default()).verdict, Verdict::Waiting);
        assert_eq!(decide(&[], declared(due(Ok(false)))).verdict, Verdict::Owed { since: SINCE, overdue: false });
        assert_eq!(decide(&[], declared(due(Ok(true)))).verdict, Verdict::Owed { since: SINCE, overdue: true });

        let failing = || Facts { incomplete: Some(FailedRead::Request(None)), ..declared(due(Ok(true))) };
        assert_eq!(decide(&[], failing()).verdict, unknown(&FailedRead::Request(None)));

        let error = error(Code::Policy, "refused");
        let assessment = decide(std::slice::from_ref(&error), failing());
        assert_eq!(assessment.verdict, refused(&error));
        assert!(assessment.failed_read.is_some());
        assert_eq!(overdue(&assessment).unwrap().causes, ["refused"]);
    }

    #[test]
    fn under_other_rules_a_workflow_is_neither_well_nor_overdue() {
        let reason = Code::NeedsEdition.warning("not begun");
        let outside = |facts| Facts { unsupported: Some(reason.clone()), ..facts };
        for facts in [Facts::default(), declared(due(Ok(false))), declared(due(Ok(true)))] {
            let assessment = decide(&[], outside(facts));
            assert_eq!(assessment.verdict, Verdict::Unknown { reason: Finding::Unsupported(reason.clone()) });
            assert!(overdue(&assessment).is_none());
        }

        // Its owner learns what the coming rules will refuse, and that they are not in force yet.
        let error = error(Code::NoGasFunds, "too little");
        let assessment = decide(std::slice::from_ref(&error), outside(Facts::default()));
        assert_eq!(
            (assessment.verdict, assessment.failed_read),
            (refused(&error), Some(Finding::Unsupported(reason.clone())))
        );
    }

    #[test]
    fn done_precedes_an_error_unless_a_read_has_failed() {
        let status = [error(Code::Policy, "refused"), Finding::Done { executed: 1, earlier: 0 }];
        let failing = || Facts { unknown_past: Some(FailedRead::Progress), ..Facts::default() };
        assert_eq!(decide(&status, Facts::default()).verdict, refused(&status[1]));
        assert_eq!(decide(&status, failing()).verdict, refused(&status[0]));
        assert_eq!(decide(&status[1..], failing()).verdict, unknown(&FailedRead::Progress));
    }

    #[test]
    fn the_first_error_is_the_reason() {
        let [steps, predicted] = ["steps", "predicted"].map(|message| Code::Reverts.error(message));
        let reason = |standing: &[Finding], steps: &[Diagnostic]| {
            let mut facts = scripted(due(Ok(false)), conclusive(vec![predicted.clone()], true, None));
            facts.steps.findings = steps.to_vec();
            decide(standing, facts).verdict
        };
        let steps = [steps];
        assert_eq!(reason(&[Finding::Suspended], &steps), refused(&Finding::Suspended));
        assert_eq!(reason(&[], &steps), refused(&Finding::Checked(steps[0].clone())));
        assert_eq!(reason(&[], &[]), refused(&Finding::Predicted(predicted.clone())));
    }

    #[test]
    fn a_spent_budget_precedes_only_the_revert_whose_retry_it_holds() {
        let spent = error(Code::BudgetSpent, "spent");
        let reason = |earlier: Finding| decide(&[earlier, spent.clone()], declared(due(Ok(false)))).verdict;
        assert_eq!(reason(Finding::LastRunReverted { due: SINCE, reason: String::new() }), refused(&spent));
        assert_eq!(reason(Finding::Suspended), refused(&Finding::Suspended));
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
            assert_eq!(assessment.failed_read, Some(Finding::Unread(expected.clone())));
        }
    }

    #[test]
    fn a_missing_endpoint_is_a_finding_and_hides_no_failed_read() {
        let missing = || Facts { unknown_due: Some(FailedRead::OtherChain), ..Facts::default() };
        let assessment = decide(&[], missing());
        assert_eq!(assessment.verdict, unknown(&FailedRead::OtherChain));
        assert_eq!(assessment.findings, [Finding::Unread(FailedRead::OtherChain)]);
        assert_eq!(assessment.failed_read, None);

        let failing = Facts { incomplete: Some(FailedRead::Code(None)), ..missing() };
        assert_eq!(decide(&[], failing).verdict, unknown(&FailedRead::Code(None)));
    }

    #[test]
    fn a_script_that_was_not_run_is_owed_only_once_it_has_begun() {
        let untried = decide(&[], scripted(due(Ok(true)), ScriptCheck::NotRun));
        assert_matches!(
            &untried.verdict,
            Verdict::Unknown { reason: Finding::ScriptNotRun { late_since: Some(SINCE) } }
        );
        assert!(overdue(&untried).is_none() && untried.failed_read.is_none());

        let begun = scripted(Due { has_begun: true, ..due(Ok(true)) }, ScriptCheck::NotRun);
        assert_eq!(decide(&[], begun).verdict, Verdict::Owed { since: SINCE, overdue: true });

        let idle = decide(&[], Facts { due: None, ..scripted(due(Ok(true)), ScriptCheck::NotRun) });
        assert_eq!(idle.verdict, Verdict::Waiting);
        assert_eq!(idle.findings[0].code(), Code::ScriptNotRun);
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
    fn an_inconclusive_dry_run_predicts_nothing() {
        let script = ScriptCheck::Inconclusive(dry_run(vec![Code::Reverts.error("reverts")]));
        let facts = Facts { incomplete: Some(FailedRead::Request(None)), ..scripted(due(Ok(true)), script) };
        let assessment = decide(&[], facts);
        assert_eq!(assessment.verdict, unknown(&FailedRead::Request(None)));
        assert_eq!(assessment.findings, [Finding::Unread(FailedRead::Request(None))]);
    }

    #[test]
    fn nothing_is_overdue_if_the_code_cannot_be_read() {
        let begun = Due { has_begun: true, ..due(Ok(true)) };
        let facts = Facts { due: Some(begun), incomplete: Some(FailedRead::Code(None)), ..Facts::default() };
        assert!(overdue(&decide(&[], facts)).is_none());
    }
}
