//! Fails the readiness checks `triggers` and `trials` while an operator cannot do one kind of work.
//!
//! Such an operator abstains, and otherwise looks healthy. Failures that a workflow's author causes, such as a reverting
//! call, are not counted.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::task::WorkflowId;
use ditto_telemetry::Check;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::old_state::OldState;
use crate::slot_state::delay::OPEN_SLOTS;

/// Slots in a row in which most of a kind of work must fail. One lost request does not make an operator unready.
const STREAK: u64 = 3;
/// Failures are forgotten after this many slots without such work. That is longer than the gap between two attempts at
/// a run.
const QUIET_SLOTS: Slot = 384;
/// Interval between two updates of the checks, and between two log lines about a cause.
const INTERVAL: Duration = Duration::from_secs(1);

/// A kind of work that can fail while the others succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Work {
    /// Checking workflows whose triggers read no chain. They need their executions.
    Schedules,
    /// Checking workflows with event triggers.
    Events,
    /// Checking the other workflows, which have conditions.
    Conditions,
    /// Running workflows.
    Runs,
    /// Trying their operations.
    Trials,
}

impl Work {
    fn symptom(self) -> &'static str {
        match self {
            Self::Schedules => "the executions of scheduled workflows are unknown",
            Self::Events => "event triggers are unknown",
            Self::Conditions => "conditions are unknown",
            Self::Runs => "workflows cannot be run",
            Self::Trials => "operations cannot be built",
        }
    }
}

/// The results of one kind of work.
#[derive(Default)]
struct Tally {
    /// The last slot with such work.
    slot: Slot,
    succeeded: u64,
    failed: u64,
    /// The number of failed slots before it, leaving out those without such work.
    streak: u64,
}

impl Tally {
    fn failed_slots(&self, now: Slot) -> u64 {
        if self.failed > self.succeeded && self.slot.abs_diff(now) <= QUIET_SLOTS { self.streak + 1 } else { 0 }
    }
}

/// The recent failures of an operator's work.
#[derive(Default)]
pub struct Failures(Mutex<State>);

#[derive(Default)]
struct State {
    /// By the kind of work, and whether it only watches workflows that are not due.
    tallies: BTreeMap<(Work, bool), Tally>,
    trigger_cause: Option<(Instant, String)>,
    trial_cause: String,
    index_delay: Option<String>,
    /// By chain.
    unknown_events: BTreeMap<u64, Option<String>>,
    old_state: OldState,
}

impl Failures {
    /// Counts finished work of a slot.
    pub fn count(&self, work: Work, slot: Slot, succeeded: u64, failed: u64) {
        self.tally(work, false, slot, succeeded, failed);
    }

    /// Counts work that only watches workflows. It is counted separately, or sleeping workflows would hide the failures of
    /// due ones.
    pub(crate) fn count_watched(&self, work: Work, slot: Slot, succeeded: u64, failed: u64) {
        self.tally(work, true, slot, succeeded, failed);
    }

    fn tally(&self, work: Work, is_watched: bool, slot: Slot, succeeded: u64, failed: u64) {
        if succeeded + failed == 0 {
            return;
        }
        let mut state = self.0.lock();
        let tally = state.tallies.entry((work, is_watched)).or_default();
        // Work on earlier slots may finish after this one's has begun.
        if !(slot..slot + OPEN_SLOTS as Slot).contains(&tally.slot) {
            *tally = Tally { slot, succeeded: 0, failed: 0, streak: tally.failed_slots(slot) };
        }
        tally.succeeded += succeeded;
        tally.failed += failed;
    }

    /// Records and logs why a trigger is unknown.
    pub fn explain(&self, problem: &str, error: &dyn Display) {
        let cause = &mut self.0.lock().trigger_cause;
        if cause.as_ref().is_none_or(|(at, _)| at.elapsed() >= INTERVAL) {
            tracing::warn!(%error, "{problem}");
            *cause = Some((Instant::now(), format!("{problem}: {error}")));
        }
    }

    /// Counts a run or trial that failed for a reason outside its workflow.
    pub fn failed(&self, work: Work, slot: Slot, cause: &dyn Display) {
        self.count(work, slot, 0, 1);
        self.0.lock().trial_cause = cause.to_string();
    }

    /// Records why the index of executions is behind, or that it is not.
    pub fn set_index_delay(&self, delay: Option<String>) {
        self.0.lock().index_delay = delay;
    }

    /// Records which workflows' events on a chain are unknown, or that none are.
    pub(crate) fn set_unknown_events(&self, chain: u64, warning: Option<String>) {
        self.0.lock().unknown_events.insert(chain, warning);
    }

    /// Records that a workflow's condition is unknown at an earlier block. That is only a warning.
    pub(crate) fn lacks_old_state(&self, workflow: WorkflowId, slot: Slot, cause: String) {
        self.0.lock().old_state.note(workflow, slot, cause);
    }

    fn report(&self, now: Slot, triggers: &Check, trials: &Check) {
        let state = self.0.lock();
        let problem = |work: Work, cause: &str| {
            let slots =
                state.tallies.range((work, false)..=(work, true)).map(|(_, tally)| tally.failed_slots(now)).max()?;
            (slots >= STREAK)
                .then(|| format!("{}, so this operator abstained in {slots} slots: {cause}", work.symptom()))
        };
        trials.set([Work::Runs, Work::Trials].into_iter().find_map(|work| problem(work, &state.trial_cause)));
        let cause = match (&state.index_delay, &state.trigger_cause) {
            (Some(delay), _) => delay.clone(),
            (None, Some((at, cause))) => format!("{cause} ({} s ago)", at.elapsed().as_secs()),
            (None, None) => "the endpoint does not answer their reads in time".to_owned(),
        };
        let problem =
            [Work::Schedules, Work::Events, Work::Conditions].into_iter().find_map(|work| problem(work, &cause));
        let old_state = state.old_state.warning(now);
        let warnings = state.unknown_events.values().chain([&state.index_delay, &old_state]);
        let warnings: Vec<&str> = warnings.filter_map(Option::as_deref).collect();
        match problem {
            None if !warnings.is_empty() => triggers.warn(warnings.join("; ")),
            problem => triggers.set(problem),
        }
    }

    /// Keeps the two checks up to date, until `stop`.
    pub async fn watch(self: Arc<Self>, clock: SlotClock, triggers: Check, trials: Check, stop: CancellationToken) {
        while !stop.is_cancelled() {
            self.report(clock.current().unwrap_or_default(), &triggers, &trials);
            stop.run_until_cancelled(tokio::time::sleep(INTERVAL)).await;
        }
    }

    /// The readiness that the checks would show in a slot.
    #[cfg(test)]
    pub(crate) fn line(&self, now: Slot) -> String {
        let readiness = ditto_telemetry::Readiness::new();
        self.report(now, &readiness.check("triggers"), &readiness.check("trials"));
        readiness.line()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failing_trials_are_named_until_one_slot_succeeds() {
        let failures = Failures::default();
        for slot in [10, 15, 20] {
            assert_eq!(failures.line(slot), "ready");
            failures.failed(Work::Trials, slot, &"AA91 failed send to beneficiary");
        }
        let line = failures.line(21);
        assert!(line.starts_with("not ready (trials:") && line.contains("AA91"), "{line}");
        assert_eq!(failures.line(21 + QUIET_SLOTS), "ready");
        failures.count(Work::Trials, 30, 1, 0);
        assert_eq!(failures.line(30), "ready");
    }

    #[test]
    fn sleeping_workflows_do_not_hide_the_failures_of_due_ones() {
        let failures = Failures::default();
        for slot in 10..13 {
            failures.count_watched(Work::Events, slot, 1_000, 0);
            failures.count(Work::Events, slot, 0, 1);
        }
        assert!(failures.line(13).contains("event triggers are unknown"));
    }

    #[test]
    fn working_schedules_do_not_hide_unknown_events_and_one_bad_condition_is_no_fault() {
        let failures = Failures::default();
        for slot in 10..20 {
            failures.count(Work::Schedules, slot, 1_000, 0);
            failures.count(Work::Conditions, slot, 5, 1);
        }
        assert_eq!(failures.line(20), "ready");
        (17..20).for_each(|slot| failures.count(Work::Events, slot, 0, 1));
        assert!(failures.line(20).contains("event triggers are unknown"));
    }
}
