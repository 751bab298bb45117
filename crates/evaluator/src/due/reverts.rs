//! What follows consecutive reverts: a suspension or, if the workflow asks for it, a pause that doubles.

use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_workflow::registry::{REVERTS, Workflow};

/// Even a workflow that pauses is suspended after this many, which takes months. Its last success must stay among the
/// executions that operators keep.
pub const MOST_REVERTS: usize = 128;
/// A workflow still tries once in each period of its daily budgets.
const LONGEST_PAUSE_SECONDS: u64 = 86_400;

/// The number of consecutive reverts that suspend a workflow.
#[must_use]
pub fn suspending_reverts(workflow: &Workflow) -> usize {
    if workflow.pauses_after_reverts() { MOST_REVERTS } else { REVERTS }
}

/// The first slot in which a workflow may run after this many reverts, of which the last has slot `last`. `None` if they
/// cause no pause.
#[must_use]
pub fn pause_ends(network: &NetworkConfig, reverts: usize, last: Slot) -> Option<Slot> {
    let doublings = u32::try_from(reverts.checked_sub(REVERTS)?).unwrap_or(u32::MAX);
    let pause = network.attempt_every_in(last).saturating_mul(2_u64.saturating_pow(doublings));
    Some(last + pause.min(LONGEST_PAUSE_SECONDS / network.slot_seconds.max(1)))
}
