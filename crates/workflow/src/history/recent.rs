//! The latest runs of each workflow with their results, in words for its author.
//!
//! The history on disk has more, but is for the operator only. These runs are kept in memory, up to a fixed number,
//! and contain nothing about the operator: no answers of its endpoint, no verdicts, no proposers.

use std::collections::{HashMap, VecDeque};

use ditto_host::Untrusted;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::history::{Event, Line};

/// The most workflows in memory. Those with the oldest runs are removed first.
const WORKFLOWS: usize = 4_096;
/// Number of workflows that are evicted at once, because finding them takes a full scan.
const REMOVED: usize = WORKFLOWS / 8;
/// The most runs of each workflow.
const RUNS: usize = 8;
/// The most characters of a reason, because contracts and scripts write some of them.
const REASON: usize = 300;

/// A run, as reported to its author.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The slot in which it was due.
    pub slot: Slot,
    /// The slot of the attempt: a later one if an earlier attempt failed.
    pub attempt: Slot,
    /// The time of its latest event, in Unix seconds.
    pub at: u64,
    /// `running`, `nothing_to_do`, `refused`, `not_run`, `deferred`, `ready`, `executed`, `reverted`, or `not_included`.
    pub state: String,
    /// The reason, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// The runs in memory.
#[derive(Debug, Default)]
pub struct Recent(Mutex<HashMap<WorkflowId, VecDeque<Run>>>);

impl Recent {
    /// Adds a line of the history.
    pub fn note(&self, line: &Line) {
        let Some((state, reason)) = describe(&line.event) else { return };
        let mut workflows = self.0.lock();
        if workflows.len() >= WORKFLOWS && !workflows.contains_key(&line.workflow) {
            let mut ages: Vec<_> = workflows.iter().map(|(id, runs)| (runs.back().map(|run| run.at), *id)).collect();
            for (_, oldest) in ages.select_nth_unstable(REMOVED).0 {
                workflows.remove(oldest);
            }
        }
        let runs = workflows.entry(line.workflow).or_default();
        let reason = reason.map(|reason| Untrusted(reason).shortened(REASON));
        let slot = line.slot;
        let attempt = line.attempt;
        let at = line.at_ms / 1_000;
        match runs.iter_mut().rev().find(|run| (run.slot, run.attempt) == (slot, attempt)) {
            Some(run) => {
                run.at = at;
                // The history has a refusal's reason in the line before the finding, so the finding keeps it.
                if reason.is_some() || state != "refused" {
                    run.reason = reason;
                }
                run.state = state.to_owned();
            }
            None => {
                runs.push_back(Run { slot, attempt, at, state: state.to_owned(), reason });
                if runs.len() > RUNS {
                    runs.pop_front();
                }
            }
        }
    }

    /// The latest runs of a workflow, newest first.
    #[must_use]
    pub fn of(&self, workflow: WorkflowId) -> Vec<Run> {
        self.0.lock().get(&workflow).into_iter().flatten().rev().cloned().collect()
    }
}

/// The event in words for the author; `None` if it concerns only the operator.
fn describe(event: &Event) -> Option<(&'static str, Option<String>)> {
    Some(match event {
        Event::Due { .. } => ("running", None),
        Event::Simulated { outcome, detail, .. } => match outcome.as_str() {
            "calls" => ("running", None),
            "nothing_to_do" => ("nothing_to_do", None),
            // These errors concern this machine and its endpoint. Another operator may succeed.
            "read_failed" | "crashed" => ("not_run", Some("this operator could not run it; others may have".into())),
            "timed_out" => ("not_run", Some("it exceeded the time limit, at least on this operator".into())),
            "put_off" => (
                "not_run",
                Some("more was due in this slot than this operator could do; others may have run it".into()),
            ),
            "chain_full" => ("not_run", Some(format!("the chain is full: {detail}"))),
            "no_value" => ("deferred", Some(detail.clone())),
            "out_of_memory" => ("not_run", Some("it exceeded the memory limit".into())),
            _ if detail.is_empty() => ("refused", Some(outcome.replace('_', " "))),
            _ => ("refused", Some(format!("{}: {detail}", outcome.replace('_', " ")))),
        },
        Event::Refused { why } => ("refused", Some(why.clone())),
        Event::Found { finding, .. } => match finding.as_str() {
            "operation" => ("ready", None),
            "nothing" => ("nothing_to_do", None),
            "refused" => ("refused", None),
            // The simulation has reported the reason, or there is none to report.
            _ => return None,
        },
        Event::Rejected { reason, .. } => ("refused", Some(format!("operators refused it: {reason}"))),
        Event::Executed { .. } => ("executed", None),
        Event::Reverted { reason, .. } => ("reverted", Some(reason.clone())),
        Event::Expired => (
            "not_included",
            Some("no block contained it while it was valid. That is normal if an earlier attempt executed".into()),
        ),
        Event::Judged { .. } | Event::Proposed { .. } | Event::Certified { .. } => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(workflow: u64, slot: Slot, event: Event) -> Line {
        Line { at_ms: slot * 1_000, workflow, slot, attempt: slot, event }
    }

    fn simulated(outcome: &str, detail: &str) -> Event {
        let (outcome, detail) = (outcome.to_owned(), detail.to_owned());
        Event::Simulated { outcome, detail, wall_ms: 1, reads: 0, memory_bytes: 0 }
    }

    fn found(finding: &str) -> Event {
        Event::Found { finding: finding.into(), detail: "policy".into() }
    }

    #[test]
    fn a_refusal_is_reported_with_its_reason() {
        let recent = Recent::default();
        let why = "the policy's fee cap is below what the chain asks now".to_owned();
        for event in [simulated("calls", ""), Event::Refused { why: why.clone() }, found("refused")] {
            recent.note(&line(5, 70, event));
        }
        let runs = recent.of(5);
        assert_eq!((runs.len(), runs[0].state.as_str(), &runs[0].reason), (1, "refused", &Some(why)));
        assert_eq!(recent.of(6), [], "nobody else's");
    }

    #[test]
    fn operator_details_are_omitted() {
        let recent = Recent::default();
        recent.note(&line(5, 1, simulated("read_failed", "http://user:secret@10.0.0.7 does not answer")));
        recent.note(&line(5, 1, found("trouble")));
        let run = &recent.of(5)[0];
        assert_eq!(run.state, "not_run");
        assert!(!format!("{run:?}").contains("secret"), "{run:?}");
        recent.note(&line(5, 2, simulated("threw", "no\u{1b}[2Jprice")));
        assert_eq!(recent.of(5)[0].reason.as_deref(), Some("threw: no\u{fffd}[2Jprice"));
    }

    #[test]
    fn the_number_of_remembered_runs_is_bounded() {
        let recent = Recent::default();
        for slot in 0..20 {
            recent.note(&line(1, slot, found("nothing")));
        }
        let slots: Vec<Slot> = recent.of(1).iter().map(|run| run.slot).collect();
        assert_eq!(slots, [19, 18, 17, 16, 15, 14, 13, 12]);
        for workflow in 2..=WORKFLOWS as u64 + 1 {
            recent.note(&line(workflow, 100 + workflow, found("nothing")));
        }
        let is_kept = |workflow: usize| !recent.of(workflow as u64).is_empty();
        assert_eq!([1, REMOVED, REMOVED + 1, WORKFLOWS + 1].map(is_kept), [false, false, true, true]);
        assert_eq!((1..=WORKFLOWS + 1).filter(|workflow| is_kept(*workflow)).count(), WORKFLOWS + 1 - REMOVED);
    }
}
