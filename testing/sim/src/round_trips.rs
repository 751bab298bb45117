//! Counts the consecutive round trips to the endpoints, from a slot's start up to and including its batch's submission.
//!
//! The node runs all calls here, which takes the most requests. Simulated processors take no time, and a round trip is
//! longer than all other waits together. So the simulated time shows the exact count.

use ditto_model::{Condition, Filter, Schedule};

use crate::chain::TARGET;
use crate::link::Distance;
use crate::os::{MS, SECOND};
use crate::plan::Setting;
use crate::story::{Act, EARLY, FIRST_NAME, Step, TOPICS};
use crate::workflows::{Script, Spec};

const ROUND_TRIP_MS: u64 = 500;
const SLOT_SECONDS: u64 = 12;
const SLOTS: u64 = 10;
/// No other events have this topic.
const TOPIC: u64 = TOPICS;
/// Operators have polled the slot's block by its start, so the count begins there.
const PIN_LAG: u64 = 3;

/// What makes the workflow run, in every second slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Cause {
    /// An event. The calls are declared.
    Event,
    /// A condition. The calls are declared.
    Condition,
    /// Two events, for a script that reads a balance.
    Script,
    /// An event, but in every slot. The calls are declared.
    Repetition,
}

impl Cause {
    /// A network without faults, with one workflow.
    #[must_use]
    pub fn setting(self, seed: u64) -> Setting {
        let script = if self == Self::Script { Script::Pays } else { Script::Steps };
        let mut spec = Spec { script, ..Spec::new(FIRST_NAME) };
        if self == Self::Condition {
            spec.version.schedule = Some(Schedule::Every { slots: 2, phase: 0 });
            spec.version.condition = Some(Condition { chain: TARGET, at_least: 0, once_per_crossing: false });
        } else {
            spec.version.filters.push(Filter { chain: TARGET, topics: vec![TOPIC] });
        }
        let mut story = vec![Step { second: EARLY, act: Act::Publish(FIRST_NAME, spec.into()) }];
        let events = if self == Self::Script { 2 } else { 1 };
        // The first event runs a slot late, because operators that have just started may not sign yet.
        let later = (3..SLOTS).step_by(if self == Self::Repetition { 1 } else { 2 });
        for slot in [0].into_iter().chain(later) {
            story.push(Step { second: (slot * SLOT_SECONDS).cast_signed(), act: Act::Emit(TARGET, TOPIC, events) });
        }
        Setting {
            counts_round_trips: true,
            workflows: 0,
            slots: SLOTS,
            slot_seconds: SLOT_SECONDS,
            block_seconds: SLOT_SECONDS,
            pin_lag: PIN_LAG,
            is_healthy: true,
            slower: Vec::new(),
            distance: Distance { round_trip_ms: ROUND_TRIP_MS, late_blocks: 0 },
            story,
            ..Setting::calm(seed)
        }
    }
}

/// The round trips for a transaction that reaches the chain at this simulated time, halfway through the last one.
#[must_use]
pub fn count(arrival: u64) -> u64 {
    let since_slot_start = arrival % (SLOT_SECONDS * SECOND);
    (since_slot_start / MS + ROUND_TRIP_MS / 2) / ROUND_TRIP_MS
}
