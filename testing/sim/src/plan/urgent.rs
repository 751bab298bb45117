//! Adds the options of urgent workflows to a seed's story, and workflows that need them: sales in a crash, and a swap that
//! keeps reverting.

use ditto_model::{Condition, Filter, Schedule, Urgency};

use super::{Setting, USUAL_FEE};
use crate::age::FIRST_SLOT;
use crate::chain::TARGET;
use crate::chain::exchange::{DEPTH, HIDDEN_GAS};
use crate::link::Distance;
use crate::os::BEGINNING;
use crate::random::Random;
use crate::story::{Act, EARLY, FIRST_NAME, Step, TOPICS};
use crate::workflows::{FRUGAL_SESSION, Script, Spec};

/// The names follow those of all other stories.
const SWAPPER: u64 = FIRST_NAME + 5;
const FIRST_SELLER: u64 = SWAPPER + 1;
/// They need three blocks.
const SELLERS: u64 = 2 * DEPTH + 1;
/// No other events have this topic.
const CRASH: u64 = TOPICS;
/// In wei per gas. The second exceeds the fee limit of [`FRUGAL_SESSION`].
const TIPS: [u64; 2] = [3_000_000_000, 6_000_000_000];

impl Setting {
    pub(super) fn add_urgency(&mut self, random: &mut Random) {
        for step in &mut self.story {
            if let Act::Publish(_, spec) = &mut step.act
                && !spec.version.overlap
            {
                spec.version.urgency = urgency(random);
            }
        }
        if random.happens(if self.is_healthy { 600 } else { 150 }) {
            self.add_crash(random);
        }
        if random.happens(if self.is_healthy { 400 } else { 120 }) {
            self.add_swapper(random);
        }
        self.story.sort_by_key(|step| step.second);
    }

    /// Whether no fault or distance delays its batches.
    #[must_use]
    pub fn is_prompt(&self) -> bool {
        self.is_healthy && self.distance == Distance::default() && !self.has_limited_aggregator()
    }

    /// The slots for which a sale or a swap may stay owed, if nothing but other sales and one missed block delays it.
    #[must_use]
    pub fn urgent_slots(&self, script: Script) -> Option<u64> {
        // The slots until a pin shows an operation.
        let turn = (self.block_seconds + self.pin_lag).div_ceil(self.slot_seconds);
        (self.is_prompt() && matches!(script, Script::Sells | Script::Swaps))
            .then_some(SELLERS.div_ceil(DEPTH) * turn + 1)
    }

    /// Makes all sellers due once, at about the same time: by a schedule, an event or a condition.
    fn add_crash(&mut self, random: &mut Random) {
        let slot = random.within(4, 7);
        if slot >= self.slots {
            return;
        }
        let second = slot * self.slot_seconds;
        let due = FIRST_SLOT + self.age.seconds / self.slot_seconds + slot;
        for name in FIRST_SELLER..FIRST_SELLER + SELLERS {
            let mut spec = Spec { script: Script::Sells, ..Spec::new(name) };
            let version = &mut spec.version;
            version.urgency = urgency(random);
            match random.within(0, 3) {
                0 => version.filters.push(Filter { chain: TARGET, topics: vec![CRASH] }),
                1 => {
                    version.condition = Some(Condition { chain: TARGET, at_least: 0, once_per_crossing: true });
                    version.valid_after = BEGINNING + second;
                }
                _ => version.schedule = Some(Schedule::Every { slots: FIRST_SLOT, phase: due % FIRST_SLOT }),
            }
            if version.urgency.tip == TIPS[1] && self.base_fee == USUAL_FEE {
                spec.session = FRUGAL_SESSION;
            }
            self.story.push(Step { second: EARLY, act: Act::Publish(name, spec.into()) });
        }
        let emitted = second.saturating_sub(self.pin_lag + self.block_seconds);
        self.story.push(Step { second: emitted.cast_signed(), act: Act::Emit(TARGET, CRASH, 1) });
    }

    /// Some owners give the swap spare gas in the end.
    fn add_swapper(&mut self, random: &mut Random) {
        let mut spec = Spec { script: Script::Swaps, ..Spec::new(SWAPPER) };
        spec.version.count = 1;
        spec.version.urgency.pauses = true;
        if random.happens(500) {
            spec.version.schedule = Some(Schedule::Every { slots: 1, phase: 0 });
        } else {
            spec.version.condition = Some(Condition { chain: TARGET, at_least: 0, once_per_crossing: false });
        }
        self.story.push(Step { second: EARLY, act: Act::Publish(SWAPPER, spec.clone().into()) });
        if random.happens(400) {
            spec.version.urgency.spare_gas = HIDDEN_GAS;
            let second = ((self.slots - 1) * self.slot_seconds).cast_signed();
            self.story.push(Step { second, act: Act::Publish(SWAPPER, spec.into()) });
        }
    }
}

fn urgency(random: &mut Random) -> Urgency {
    Urgency {
        tip: if random.happens(400) { random.pick(&TIPS) } else { 0 },
        // With this much, a full operation reaches the policy's limit.
        spare_gas: if random.happens(300) { 100_000 } else { 0 },
        pauses: random.happens(300),
        drains: false,
    }
}
