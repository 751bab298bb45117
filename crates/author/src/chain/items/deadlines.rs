//! Applies the evaluator's deadlines to a workflow's past: which due times it had, and which version could last serve
//! each of them.

use ditto_evaluator::{Unknown, last_chance, last_prompt_slot, open_slots};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;

use crate::model::due::interval_end;

pub(super) struct Version {
    /// Its time of publication is zero if that is unknown.
    pub workflow: Workflow,
    /// When it was replaced or cancelled, in Unix seconds.
    pub end: Result<Option<u64>, Unknown>,
    /// The last slot in which a new run can be owed, if its `count` or its session has ended.
    pub owes_until: Slot,
    /// Whether its due times without a run are reported.
    pub has_due_times: bool,
}

/// The last slot in which operators can build an operation for a run, and the version for which they would.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Deadline {
    pub version: WorkflowId,
    pub slot: Slot,
}

/// The run before a due time, which may have delayed it.
#[derive(Clone, Copy)]
pub(super) struct Preceding {
    pub last_success: Slot,
    /// The last slot in which it could continue.
    pub until: Slot,
}

pub(super) struct Timeline {
    pub rules: NetworkConfig,
    pub pace: Pace,
    /// Oldest first.
    pub versions: Vec<Version>,
}

impl Timeline {
    /// The deadline of a run whose last successful operation left items.
    pub(super) fn run_deadline(&self, due: Slot, last: Occurrence) -> Result<Deadline, Unknown> {
        self.follow(last.workflow, due, |workflow| Some(last_chance(&self.rules, workflow, last.slot)))
    }

    /// The deadline of a due time at which no run has begun.
    pub(super) fn due_time_deadline(&self, due: Occurrence, preceding: Option<Preceding>) -> Result<Deadline, Unknown> {
        let Pace { schedule, attempt_every, .. } = &self.pace;
        let slot = due.slot;
        let delayed = preceding.map_or(0, |run| run.until.max(last_prompt_slot(&self.rules, run.last_success)));
        self.follow(due.workflow, slot, |workflow| {
            workflow.last_due_time(slot, slot, schedule)?;
            let late = delayed.max(slot + open_slots(workflow, schedule, *attempt_every));
            // Operators catch up only on the latest due time.
            Some(workflow.next_due_time(slot + 1, late, schedule).map_or(late, |next| next - 1))
        })
    }

    /// Follows a due time through the edits that took it over in time.
    fn follow(
        &self,
        id: WorkflowId,
        due: Slot,
        last_slot: impl Fn(&Workflow) -> Option<Slot>,
    ) -> Result<Deadline, Unknown> {
        let mut deadline = None;
        for version in self.versions.iter().filter(|version| version.workflow.id >= id) {
            let workflow = &version.workflow;
            let Some(last) = last_slot(workflow) else { continue };
            if workflow.id == id || (self.first_slot(version)? <= last && workflow.first_due_time(&self.pace) <= due) {
                deadline = Some(Deadline { version: workflow.id, slot: last.min(self.last_slot(version)?) });
            }
        }
        deadline.ok_or(Unknown)
    }

    /// A version's due times from `first` to `last`, newest first.
    pub(super) fn due_times(
        &self,
        version: &Version,
        first: Slot,
        last: Slot,
        most: usize,
    ) -> Result<Vec<Slot>, Unknown> {
        let workflow = &version.workflow;
        if !version.has_due_times {
            return Ok(Vec::new());
        }
        let first = first.max(self.first_slot(version)?);
        let last = last.min(self.last_slot(version)?).min(version.owes_until);
        let latest = |last| workflow.last_due_time(first, last, &self.pace.schedule);
        Ok(std::iter::successors(latest(last), |due| latest(due.checked_sub(1)?)).take(most).collect())
    }

    /// Whether a version can begin a run that no reported due time announces: it has none, or its schedule is too fast.
    pub(super) fn runs_unannounced(&self, version: &Version, present: Slot) -> Result<bool, Unknown> {
        if self.last_slot(version)?.min(version.owes_until) < present {
            return Ok(false);
        }
        let latest = self.due_times(version, 0, present, 1)?;
        Ok(!version.has_due_times
            || latest.iter().any(|slot| !gets_own_run(&version.workflow, &self.pace, *slot, None)))
    }

    fn first_slot(&self, version: &Version) -> Result<Slot, Unknown> {
        let Workflow { published_at, valid_after, .. } = version.workflow;
        let first = self.pace.slot_from((published_at + self.pace.pin_lag).max(valid_after));
        if published_at == 0 { Err(Unknown) } else { Ok(first) }
    }

    fn last_slot(&self, version: &Version) -> Result<Slot, Unknown> {
        let valid_until = version.workflow.valid_until;
        let ends = [version.end?.map(|end| end + self.pace.pin_lag), (valid_until != 0).then_some(valid_until + 1)];
        Ok(ends.into_iter().flatten().min().map_or(Slot::MAX, |end| self.pace.slot_from(end).saturating_sub(1)))
    }
}

/// Whether a serial workflow has a schedule, and waits for no events or values of feeds.
fn has_own_due_times(workflow: &Workflow) -> bool {
    workflow.is_scheduled()
        && !workflow.publication().overlap
        && !workflow.has_events()
        && workflow.feed_triggers().next().is_none()
}

/// Whether the schedule alone decides when a serial workflow is due.
pub(super) fn is_due_by_clock(workflow: &Workflow) -> bool {
    has_own_due_times(workflow)
        && workflow.chains().next().is_none()
        && workflow.limit().is_none_or(|limit| limit.interval_seconds == 0)
}

/// Whether the owner may pay the items of a due time at which no run began.
///
/// Such a due time uses up no `count`, saves no state and disarms no crossing. With one of those, a later run makes up for it,
/// and the owner's payment would be the second. Past values of feeds are not kept, so their list cannot be made again.
pub(super) fn leaves_items_to_owner(workflow: &Workflow) -> bool {
    has_own_due_times(workflow)
        && !workflow.has_count()
        && workflow.options.as_ref().is_ok_and(|options| !options.state)
        && !workflow.has_crossing()
        && !workflow.uses_feeds()
}

/// Whether `interval` lets a due time have a run of its own: the `last` operation is long enough ago, and the next due time
/// would not make up for it.
pub(super) fn gets_own_run(workflow: &Workflow, pace: &Pace, slot: Slot, last: Option<Slot>) -> bool {
    let Pace { schedule, attempt_every, .. } = pace;
    let due = schedule.start_seconds(slot);
    let rested = pace.slot_from(interval_end(workflow, Some(due)));
    // A schedule that is faster than an operation passes due times on a healthy network too.
    let until = (slot + attempt_every).max(rested.saturating_sub(1));
    interval_end(workflow, last.map(|last| schedule.start_seconds(last))) <= due
        && workflow.next_due_time(slot + 1, until, schedule).is_none()
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::SolValue;
    use ditto_protocol::clock::SlotSchedule;
    use ditto_workflow::registry::options::{Options, Takeover};
    use ditto_workflow::registry::triggers::{KIND_CRON, KIND_LIMIT, Trigger};

    use super::*;
    use crate::chain::block::Rules;

    /// A slot lasts a second.
    const HOUR: u64 = 3_600;
    const NINE: Occurrence = Occurrence { workflow: 1, slot: 9 * HOUR };

    /// Daily at nine with two late hours, in versions that are published at these hours.
    fn edited(hours: &[u64]) -> Timeline {
        let schedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 1 };
        let version = |index: usize| {
            let takes_over = (index > 0).then(|| Box::new(Takeover { due_since: Some(HOUR), events_since: None }));
            let workflow = Workflow {
                triggers: Trigger::parse_all([(KIND_CRON, b"0 9 * * *".as_slice())]),
                published_at: hours[index] * HOUR,
                options: Ok(Options { late_hours: 2, takes_over, ..Options::default() }),
                ..Workflow::bare(index as u64 + 1)
            };
            Version {
                workflow,
                end: Ok(hours.get(index + 1).map(|hour| hour * HOUR)),
                owes_until: Slot::MAX,
                has_due_times: true,
            }
        };
        Timeline {
            rules: Rules::without_terms(1).network(schedule).unwrap(),
            pace: Pace { schedule, attempt_every: 5, pin_lag: 1 },
            versions: (0..hours.len()).map(version).collect(),
        }
    }

    #[test]
    fn only_an_edit_before_the_deadline_changes_what_is_owed() {
        let timeline = edited(&[1, 10, 12]);
        assert_eq!(timeline.due_time_deadline(NINE, None), Ok(Deadline { version: 2, slot: 11 * HOUR }));
        assert_eq!(timeline.run_deadline(NINE.slot, NINE), Ok(Deadline { version: 2, slot: 11 * HOUR + 300 }));
    }

    #[test]
    fn a_version_that_revives_a_run_keeps_the_owner_from_paying_it() {
        let mut timeline = edited(&[1, 12]);
        timeline.versions[1].workflow.options.as_mut().unwrap().late_hours = 72;
        assert_eq!(timeline.run_deadline(NINE.slot, NINE), Ok(Deadline { version: 2, slot: 81 * HOUR + 300 }));
    }

    #[test]
    fn a_cancellation_ends_a_run_and_an_unknown_time_decides_nothing() {
        let mut timeline = edited(&[1, 10]);
        timeline.versions[1].workflow.options.as_mut().unwrap().takes_over = None;
        assert_eq!(timeline.run_deadline(NINE.slot, NINE), Ok(Deadline { version: 1, slot: 10 * HOUR }));
        timeline.versions[1].workflow.published_at = 0;
        assert_eq!(timeline.run_deadline(NINE.slot, NINE), Err(Unknown));
    }

    #[test]
    fn a_due_time_waits_behind_a_run_until_the_next_one() {
        let behind =
            |until| edited(&[1]).due_time_deadline(NINE, Some(Preceding { last_success: 0, until })).unwrap().slot;
        assert_eq!([8 * HOUR, 20 * HOUR, 70 * HOUR].map(behind), [11 * HOUR, 20 * HOUR, 33 * HOUR - 1]);
    }

    #[test]
    fn a_later_run_makes_up_for_a_due_time_with_a_count_a_state_or_a_longer_interval() {
        let Timeline { pace, mut versions, .. } = edited(&[1]);
        let daily = versions.remove(0).workflow;
        let limited = |count: u64, interval: u64| {
            let limit = (count, interval).abi_encode();
            let triggers = Trigger::parse_all([(KIND_CRON, b"0 9 * * *".as_slice()), (KIND_LIMIT, &limit)]);
            Workflow { triggers, ..daily.clone() }
        };
        assert!(leaves_items_to_owner(&daily) && leaves_items_to_owner(&limited(0, HOUR)));
        assert!(!leaves_items_to_owner(&limited(3, 0)));
        assert!(!leaves_items_to_owner(&Workflow {
            options: Ok(Options { state: true, ..Options::default() }),
            ..daily.clone()
        }));

        let second = 33 * HOUR;
        assert!(gets_own_run(&daily, &pace, second, Some(second - 1)));
        assert!(gets_own_run(&limited(0, 20 * HOUR), &pace, second, Some(NINE.slot)));
        assert!(!gets_own_run(&limited(0, 20 * HOUR), &pace, second, Some(20 * HOUR)));
        assert!(!gets_own_run(&limited(0, 48 * HOUR), &pace, second, None));
    }

    #[test]
    fn each_due_time_belongs_to_one_version() {
        let timeline = edited(&[1, 33]);
        let of = |index: usize| timeline.due_times(&timeline.versions[index], 0, 60 * HOUR, 9).unwrap();
        assert_eq!([of(0), of(1)], [vec![33 * HOUR, 9 * HOUR], vec![57 * HOUR]]);
    }
}
