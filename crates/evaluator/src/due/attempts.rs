//! The slots in which operators attempt a run that has not executed. All of them compute the same ones.

use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use super::expiry::GRACE_SECONDS;

/// A due time is retried in each of this many periods.
pub const MAX_BACKOFF_PERIODS: u64 = 64;
/// Later retries are this many periods apart, so that a run soon follows a refill or a fee spike's end.
const LATE_PAUSE_PERIODS: u64 = 4;
/// A run continues in every slot of this many periods after its last operation's slot. The operation executes in the first.
const CONTINUING_PERIODS: u64 = 2;

/// Whether `slot` is a regular attempt at a run that could first act in slot `first`. A period has `every` slots.
#[must_use]
pub fn is_attempt(workflow: WorkflowId, first: Slot, slot: Slot, every: u64) -> bool {
    let Some(behind) = slot.checked_sub(first) else { return false };
    let is_late = behind > every.saturating_mul(MAX_BACKOFF_PERIODS);
    let pause = if is_late { every.saturating_mul(LATE_PAUSE_PERIODS) } else { every };
    // The slot depends on the workflow, so the retries of a burst use all slots.
    behind == 0 || (behind >= every && behind.wrapping_add(workflow).is_multiple_of(pause))
}

/// Whether `slot` attempts a run that could first act in slot `first`. `result` is the slot of the workflow's last result.
///
/// A result pauses the run until its next regular attempt. Every other slot attempts it, so a deferral or a missed quorum
/// causes no pause, and a run has no more results than regular attempts.
#[must_use]
pub fn is_attempt_after(result: Option<Slot>, workflow: WorkflowId, first: Slot, slot: Slot, every: u64) -> bool {
    match result {
        Some(result) if (first..slot).contains(&result) => {
            (result + 1..=slot).any(|later| is_attempt(workflow, first, later, every))
        }
        _ => first <= slot,
    }
}

/// The last slot up to which every slot attempts a run after an operation of slot `last`.
#[must_use]
pub fn last_prompt_slot(network: &NetworkConfig, last: Slot) -> Slot {
    last + CONTINUING_PERIODS * network.attempt_every_in(last)
}

/// The last slot in which a run continues after an operation of slot `last`.
#[must_use]
pub fn last_chance(network: &NetworkConfig, workflow: &Workflow, last: Slot) -> Slot {
    let without_retries = last_prompt_slot(network, last).max(last + GRACE_SECONDS / network.slot_seconds);
    without_retries + workflow.late_slots(&network.schedule())
}

/// Whether a run whose last success has slot `last` is attempted in `slot`. `result` is as in [`is_attempt_after`].
#[must_use]
pub fn is_continued(
    network: &NetworkConfig,
    workflow: WorkflowId,
    last: Slot,
    result: Option<Slot>,
    slot: Slot,
) -> bool {
    let every = network.attempt_every_in(last);
    let is_retry = is_attempt_after(result.filter(|result| *result > last), workflow, last, slot, every);
    last < slot && (slot <= last_prompt_slot(network, last) || is_retry)
}

/// The number of slots after a due time in which it is still open.
#[must_use]
pub fn open_slots(workflow: &Workflow, schedule: &SlotSchedule, every: u64) -> u64 {
    workflow.late_slots(schedule).max(every.saturating_sub(1))
}
