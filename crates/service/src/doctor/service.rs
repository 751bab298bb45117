//! Turns the readiness checks of a running service into findings.

use ditto_daemon::{Condition, Wait};
use ditto_telemetry::status::Status;
use serde::Deserialize;

use super::finding::Findings;

/// A start takes seconds unless it waits for something, and then another check fails.
const START_SECONDS: u64 = 60;
/// The beginning of the reason why an operator that waits for governance has no peers.
pub const NOT_IN_THE_SET: &str = "not in the operator set yet";
/// The beginning of the reason why an operator signs nothing just after its start.
pub const SIGNS_SOON: &str = "nothing is signed before slot";
/// The running service is reported with its ports.
pub(super) const SECTION: &str = "ports";

/// `node_works`: whether the target chain can be read and has new blocks. If not, the section "chains" has the failure,
/// and its consequences are skipped here.
pub(super) fn examine(findings: &mut Findings, service: &str, status: &Status, node_works: bool) {
    let mut starting = Vec::new();
    let mut failures = Vec::new();
    let mut warnings = Vec::new();
    for (name, check) in &status.checks {
        match Condition::from(check) {
            Condition::Ready => {}
            Condition::Starting => starting.push(name.as_str()),
            Condition::Warns(reason) => warnings.push((name, reason)),
            Condition::Fails(reason) | Condition::Waits(_, reason) => failures.push((name, reason)),
        }
    }
    let follows_chain = node_works && !failures.iter().any(|(name, _)| is_chain_check(name));
    for (name, reason) in &failures {
        let what = format!("{service}, {name}");
        if !node_works && (is_chain_check(name) || *name == "executor") {
            let detail =
                "its node does not answer or has no new block, and it can do nothing without: see \"chains\" below";
            findings.skip(SECTION, what, detail);
        } else if let Some(wait) = expected_wait(status, name, reason) {
            let fix = match wait {
                Wait::OperatorSet => "\"registration\" below shows why it has no voting power.",
                Wait::FirstSlot => "Nothing to fix here: check again in that slot.",
            };
            findings.wait(SECTION, what, reason, fix);
        } else {
            findings.fail(SECTION, what, reason, failure_advice(name, status, follows_chain));
        }
    }
    if let Some(seconds) = starting.iter().map(|name| status.checks[*name].since_seconds).max() {
        let what = format!("{service}, {}", starting.join(", "));
        if !failures.is_empty() {
            findings.skip(SECTION, what, "they begin when the above is ready");
        } else if seconds < START_SECONDS {
            findings.skip(SECTION, what, "it is starting");
        } else {
            findings.fail(
                SECTION,
                what,
                format!("still starting after {seconds} s"),
                "Its log says what it waits for.",
            );
        }
    }
    for (name, reason) in warnings {
        findings.warn(SECTION, format!("{service}, {name}"), reason, warning_advice(name));
    }
    for (name, check) in status.standby.iter().filter(|(_, check)| !check.ready) {
        let what = format!("{service}, {name}");
        if is_chain_check(name) && !node_works {
            findings.skip(SECTION, what, "its node does not answer or has no new block: see \"chains\" below");
            continue;
        }
        let fix = "It still votes. The runbook says what to do by check, under DittoNotStandingBy.";
        findings.warn(SECTION, what, check.reason.clone().unwrap_or_default(), fix);
    }
}

fn expected_wait(status: &Status, check: &str, reason: &str) -> Option<Wait> {
    match status.more.get("waits") {
        Some(waits) => Wait::deserialize(&waits[check]).ok(),
        // A service of 1.0.0-rc.1 or earlier, which still runs during an upgrade, reports no codes.
        None if reason.starts_with(NOT_IN_THE_SET) => Some(Wait::OperatorSet),
        None => reason.starts_with(SIGNS_SOON).then_some(Wait::FirstSlot),
    }
}

fn failure_advice(check: &str, status: &Status, follows_chain: bool) -> &'static str {
    let own_power = status.operator_set.as_ref().and_then(|set| set.own_power.as_ref()?.parse::<u128>().ok());
    match check {
        "peers" if own_power == Some(0) => "\"registration\" below shows why it has no voting power.",
        "peers" => "The runbook says what to do, under DittoPeersLost and DittoAggregatorLost.",
        "signer" => "The runbook says what to do, under DittoWrongSigner.",
        "agreement" => "The runbook says what to do, under DittoDisagrees.",
        "executor" if follows_chain => {
            "Do what it says. Votes do not depend on it. The runbook has more, under DittoExecutorHindered."
        }
        _ => warning_advice(check),
    }
}

fn warning_advice(check: &str) -> &'static str {
    match check {
        "disk" => "The runbook says how, under DittoDiskFull.",
        "executor" => "Do what it says. The runbook has more, under DittoExecutorHindered.",
        "configuration" => "Correct the file and reload, or restart; the runbook says more under DittoReloadRefused.",
        "endpoints" => "Correct the list, and reload. The runbook has more, under DittoEndpointDown.",
        "peers" => "The runbook says what to do, under DittoNoOtherOperator.",
        "load" => "The runbook says what to do, under DittoOverloaded.",
        "turns" => "The runbook says what to do, under DittoLosesTurns.",
        _ => "The runbook says what to do by check, under DittoNotReady.",
    }
}

fn is_chain_check(check: &str) -> bool {
    ["chain", "target_chain", "standby_chain"].contains(&check)
}

#[cfg(test)]
mod tests {
    use ditto_telemetry::STARTING;
    use ditto_telemetry::status::CheckStatus;

    use super::*;
    use crate::doctor::Status as Finds;

    #[test]
    fn a_wait_is_recognised_by_its_code() {
        let readiness = ditto_telemetry::Readiness::new();
        readiness.check("journal").change(Condition::Waits(Wait::FirstSlot, "any wording".into()));
        readiness.check("peers").not_ready(NOT_IN_THE_SET);
        let mut status = Status { checks: readiness.report().checks, ..Status::default() };
        status.more.insert("waits".into(), serde_json::json!(readiness.waits()));
        let mut findings = Findings::new(false);
        examine(&mut findings, "operator", &status, true);
        assert_eq!(findings.list().iter().map(|found| found.status).collect::<Vec<_>>(), [Finds::Warn, Finds::Fail]);
    }

    #[test]
    fn a_released_service_that_is_not_ready_fails_unless_it_is_expected_to_wait() {
        for reason in [NOT_IN_THE_SET, SIGNS_SOON, STARTING, "a cause of a later release"] {
            let check = CheckStatus { ready: false, reason: Some(reason.to_owned()), since_seconds: START_SECONDS };
            let status = Status { checks: [("any".to_owned(), check)].into(), ..Status::default() };
            for requires_votes in [false, true] {
                let mut findings = Findings::new(requires_votes);
                examine(&mut findings, "operator", &status, true);
                let found = findings.list();
                let may_wait = !requires_votes && [NOT_IN_THE_SET, SIGNS_SOON].contains(&reason);
                assert_eq!(found[0].status, if may_wait { Finds::Warn } else { Finds::Fail });
                assert!(found[0].detail.contains(reason), "{found:?}");
            }
        }
    }

    #[test]
    fn a_failing_check_of_a_running_operator_is_reported_with_its_reason() {
        let check =
            |ready, reason: Option<&str>| CheckStatus { ready, reason: reason.map(str::to_owned), since_seconds: 9 };
        let why = "it signs for no slot before 900";
        let refused = "refused at the last reload: `chains.1.rpc`";
        let checks = [
            ("chain", check(true, None)),
            ("journal", check(false, Some(why))),
            ("configuration", check(true, Some(refused))),
        ];
        let checks = checks.into_iter().map(|(name, check)| (name.to_owned(), check)).collect();
        let standby = [("standby_ledger".to_owned(), check(false, Some("the disk is full")))].into();
        let mut findings = Findings::default();
        examine(&mut findings, "operator", &Status { checks, standby, ..Status::default() }, true);
        let found = findings.list();
        assert_eq!(found.len(), 3);
        assert_eq!((found[0].status, found[0].detail.as_str()), (Finds::Fail, why));
        assert!(found[0].what.contains("journal"));
        assert_eq!((found[1].status, found[1].detail.as_str()), (Finds::Warn, refused));
        assert_eq!((found[2].status, found[2].detail.as_str()), (Finds::Warn, "the disk is full"), "it votes");
    }

    #[test]
    fn an_unreachable_node_does_not_fail_the_checks_that_depend_on_it() {
        let check = |reason: &str| CheckStatus { ready: false, reason: Some(reason.to_owned()), since_seconds: 9 };
        let waiting =
            ["alone", "journal", "operator_set", "peers", "rules", "signer"].map(|name| (name, check("starting")));
        let silent = ["chain", "executor"].map(|name| (name, check("no endpoint of chain 1 answers")));
        let checks = waiting.into_iter().chain(silent);
        let checks = checks.map(|(name, check)| (name.to_owned(), check)).collect();
        let status = Status { checks, ..Status::default() };
        let statuses = |node_works| {
            let mut findings = Findings::default();
            examine(&mut findings, "operator", &status, node_works);
            findings.list().iter().map(|finding| finding.status).collect::<Vec<_>>()
        };
        assert_eq!(statuses(false), [Finds::Skip, Finds::Skip, Finds::Skip], "`chains` has the fault");
        assert_eq!(statuses(true), [Finds::Fail, Finds::Fail, Finds::Skip]);
    }
}
