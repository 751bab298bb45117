//! When waiting events expire.

use ditto_protocol::clock::Slot;
use ditto_workflow::registry::Workflow;

use super::AtSlot;
use super::history::History;
use super::past::Past;

pub(super) const HOUR: u64 = 3_600;
const DAY: u64 = 24 * HOUR;
/// The longest that an event waits for its workflow's other triggers: a quarter, and the longest `late_hours`.
pub const LONGEST_WAIT_DAYS: u64 = 100;
/// Events wait this long beyond `late_hours`. An operation in flight or a backlog delays them on a healthy network too.
pub(super) const GRACE_SECONDS: u64 = 300;
/// The grace period with a schedule. An hourly run must see the events of its whole hour, and a day can have 25 hours.
const SCHEDULED_GRACE_SECONDS: u64 = HOUR;
/// Events expire in steps of this length, because each step's block must be searched for.
const EXPIRY_STEP_SECONDS: u64 = 60;

/// Whether a workflow's events wait for something besides the network.
#[must_use]
pub fn waits_long(workflow: &Workflow) -> bool {
    workflow.is_scheduled() || interval(workflow) != 0 || waits_for_unknown_time(workflow)
}

/// Whether the chain's present state does not show when the workflow could first have acted.
fn waits_for_unknown_time(workflow: &Workflow) -> bool {
    let needs_all = workflow.options.as_ref().is_ok_and(|options| !options.any_event);
    workflow.conditions().next().is_some()
        || workflow.feed_triggers().next().is_some()
        || (needs_all && workflow.events().nth(1).is_some())
        || (workflow.is_scheduled() && interval(workflow) != 0)
}

fn interval(workflow: &Workflow) -> u64 {
    workflow.limit().map_or(0, |limit| limit.interval_seconds)
}

/// The seconds for which an event may wait until a run takes it, including the trigger's own `wait`.
#[must_use]
pub fn lateness(workflow: &Workflow, wait: u64) -> u64 {
    let late = workflow.options.as_ref().map_or(0, |options| options.late_hours).saturating_mul(HOUR);
    let grace = if workflow.is_scheduled() { SCHEDULED_GRACE_SECONDS } else { GRACE_SECONDS };
    late + grace + wait
}

impl<H: History> AtSlot<'_, H> {
    /// The Unix time up to which a chain's events have expired, unless the last success is later.
    #[must_use]
    pub fn expired(&self, workflow: &Workflow, past: &Past, chain: u64) -> u64 {
        self.expired_in(self.slot, workflow, past.success, chain)
    }

    /// Like [`Self::expired`], in any slot, given the last success before it.
    pub(super) fn expired_in(&self, slot: Slot, workflow: &Workflow, success: Option<Slot>, chain: u64) -> u64 {
        let wait = self.wait(workflow, chain).seconds;
        let expired = self.expired_with(wait, slot, workflow, success, chain);
        let since = self.network.editions().default_waits_since();
        if wait == 0 || since == 0 || workflow.chosen_wait().is_some() {
            return expired;
        }
        // What had expired before the default wait began stays expired.
        expired.max(self.expired_with(0, slot.min(since), workflow, success, chain))
    }

    /// Like [`Self::expired_in`], if the trigger waits this many seconds.
    fn expired_with(&self, wait: u64, slot: Slot, workflow: &Workflow, success: Option<Slot>, chain: u64) -> u64 {
        let pins = self.history.pin_times(chain);
        let lateness = lateness(workflow, wait);
        let late = self.expired_by_lateness(lateness, chain, slot);
        if slot < self.network.editions().long_waits_since() || !waits_long(workflow) {
            return late;
        }
        let longest = pins.at(slot).saturating_sub(LONGEST_WAIT_DAYS * DAY + wait) / DAY * DAY;
        let schedule = self.network.schedule();
        let earlier = workflow.options.as_ref().map_or(0, |options| options.earlier.last);
        let last_run = success.map_or(0, |success| schedule.start_seconds(success)).max(earlier);
        let missed = if waits_for_unknown_time(workflow) {
            0
        } else if workflow.is_scheduled() {
            // The events that the last missed due time could have taken.
            let last = pins.first_showing(late + wait).saturating_sub(1);
            let due = workflow.last_due_time(pins.first_showing(longest), last, &schedule);
            due.map_or(0, |due| pins.at(due).saturating_sub(wait))
        } else if last_run != 0 && last_run.saturating_add(interval(workflow)) > late {
            0
        } else {
            late
        };
        missed.max(longest).max(self.expired_before_upgrade(workflow, lateness, chain)).min(late)
    }

    /// The expiry time if waiting counts from the event itself.
    fn expired_by_lateness(&self, lateness: u64, chain: u64, slot: u64) -> u64 {
        let time = self.history.pin_times(chain).at(slot).saturating_sub(lateness);
        time / EXPIRY_STEP_SECONDS * EXPIRY_STEP_SECONDS
    }

    /// What had expired before long waits began or before this version stays expired, because its owner may have paid it
    /// by hand.
    fn expired_before_upgrade(&self, workflow: &Workflow, lateness: u64, chain: u64) -> u64 {
        let since = self.network.editions().long_waits_since();
        let before_edition = if since == 0 { 0 } else { self.expired_by_lateness(lateness, chain, since) };
        let before_version = workflow.published_at.saturating_sub(lateness);
        let stated = workflow.unexpired_since().unwrap_or(u64::MAX);
        before_edition.max(before_version.min(stated))
    }
}
