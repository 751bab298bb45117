//! Finds runs that a workflow has missed.
//!
//! A due workflow need not have missed anything: most runs have nothing to do, and leave no trace on the chain. So
//! this module runs the workflow as of the slot in which it was due. Only a run that returns calls was missed.

use std::collections::BTreeMap;

use ditto_evaluator::internal::{Diagnostic, Unknown};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::declared_calls;
use futures::future::BoxFuture;

use crate::chain::inspect::WorkflowStatus;
use crate::chain::published;
use crate::model::outcome::Attempt;
use crate::trial::attempt;
use crate::trial::overdue::{self, OverdueCheck, due_at};

/// The results of earlier checks, by workflow.
#[derive(Debug, Default)]
pub struct Memory(BTreeMap<WorkflowId, Seen>);

#[derive(Clone, Debug, Default)]
struct Seen {
    /// The due time that was checked last, and the result.
    tried: Option<(u64, Option<Diagnostic>)>,
    /// The time since which a chain has made it due.
    since: Option<u64>,
}

impl Memory {
    /// The missed run, if there is one.
    pub async fn missed(&mut self, check: &OverdueCheck<'_>, status: &WorkflowStatus) -> Option<String> {
        self.overdue(check, status).await.map(|missed| missed.to_string())
    }

    pub(crate) async fn overdue(&mut self, check: &OverdueCheck<'_>, status: &WorkflowStatus) -> Option<Diagnostic> {
        let seen = self.0.entry(status.found.id).or_default();
        let date = due_at(check, status, &mut seen.since).await?;
        if let Some((_, text)) = seen.tried.as_ref().filter(|(tried, _)| *tried == date) {
            return text.clone();
        }
        // An unknown result is not remembered, so that the next check tries again.
        let text = missed_at(check, status, date).await.ok()?;
        seen.tried = Some((date, text.clone()));
        text
    }
}

/// Whether the run that was due at that time makes calls, or may make some.
pub(crate) fn would_act<'a>(
    check: &'a OverdueCheck<'a>,
    status: &'a WorkflowStatus,
    second: u64,
) -> BoxFuture<'a, bool> {
    Box::pin(async move { !matches!(missed_at(check, status, second).await, Ok(None)) })
}

/// Reports the run at that time, if it would have acted.
async fn missed_at(
    check: &OverdueCheck<'_>,
    status: &WorkflowStatus,
    second: u64,
) -> Result<Option<Diagnostic>, Unknown> {
    let has_begun = status.unfinished.is_some();
    let code = published::code(check.network, &status.found).await.ok();
    let is_declared = code.as_ref().is_some_and(|code| declared_calls(code).is_some());
    let options = status.found.options();
    // Past values are not kept. Only declared calls are known to act whatever the value is.
    let needs_values = !options.feed_triggers.is_empty() || (!options.feeds.is_empty() && !is_declared);
    let tried = match code.filter(|_| !needs_values) {
        Some(code) => attempt_at(check, status, &code, second).await,
        None => None,
    };
    match tried {
        Some(tried) => Ok(describe_missed(&tried, &status.hindrances, second, has_begun)),
        // Such a run is owed, whatever a dry run would show.
        None if has_begun || (is_declared && !needs_values) => {
            Ok(Some(overdue::diagnostic(second, has_begun, &status.hindrances)))
        }
        None if needs_values => Ok(None),
        None => Err(Unknown),
    }
}

/// A dry run of the run that was due at that time, if one is possible.
async fn attempt_at(check: &OverdueCheck<'_>, status: &WorkflowStatus, code: &[u8], second: u64) -> Option<Attempt> {
    let OverdueCheck { network, nodes, .. } = check;
    let found = &status.found;
    if let Some(owed) = attempt::owed(network, status, nodes).await {
        let tried = attempt::of_owed(network, found, code, nodes, None, Some(owed)).await.ok()?;
        return Some(tried.attempt);
    }
    let pace = network.pace()?;
    let slot = match found.for_operators().events().next() {
        // The first slot whose pin contains the event.
        Some(_) => Some(pace.slot_from(second.saturating_add(pace.pin_lag))),
        None => pace.schedule.slot_at_ms(second.saturating_mul(1_000)),
    };
    let then = attempt::attempt(network, found, code, nodes, slot).await;
    // The endpoint may no longer have that block's state.
    match then.ok().filter(|attempt| attempt.outcome != "read_failed") {
        Some(attempt) => Some(attempt),
        None => attempt::attempt(network, found, code, nodes, None).await.ok(),
    }
}

fn describe_missed(tried: &Attempt, hindrances: &[String], second: u64, has_begun: bool) -> Option<Diagnostic> {
    let causes = [hindrances, &tried.problems].concat();
    (tried.outcome != "nothing_to_do").then(|| overdue::diagnostic(second, has_begun, &causes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_with_nothing_to_do_is_not_missed() {
        let tried = |outcome, problems: &[&str]| Attempt {
            watching: Vec::new(),
            has_broken_condition: false,
            block: 1,
            outcome,
            calls: Vec::new(),
            works: problems.is_empty(),
            problems: problems.iter().map(|&problem| problem.to_owned()).collect(),
            tells: true,
            warnings: Vec::new(),
        };
        assert_eq!(describe_missed(&tried("nothing_to_do", &[]), &["it has no money".into()], 0, false), None);
        let refused =
            describe_missed(&tried("calls", &["the policy refuses it"]), &["its fee cap is low".into()], 0, false)
                .map(|missed| missed.to_string())
                .unwrap_or_default();
        assert!(refused.contains("its fee cap is low; the policy refuses it"), "{refused}");
        assert!(
            describe_missed(&tried("calls", &[]), &[], 0, false)
                .is_some_and(|missed| missed.to_string().contains("an operator may know"))
        );
    }
}
