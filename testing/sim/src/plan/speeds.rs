//! Adds unequal operators to a seed's network, a rollup's validity, and more work in one slot than a quorum can do.

use ditto_model::{Filter, Schedule};
use ditto_settlement::config::SubmissionConfig;

use super::competition::LONE_OPERATION_FEE;
use super::{DETECTION_SLOTS, Setting, VALIDITY_SLOTS};
use crate::age::FIRST_SLOT;
use crate::chain::TARGET;
use crate::link::Distance;
use crate::random::Random;
use crate::story::{Act, EARLY, FIRST_NAME, Step, TOPICS};
use crate::workflows::{Script, Spec};

/// Runs in a slot. Even the slowest machine carries a seed's usual work, in which a job may run its script twenty times.
const SPEEDS: [u64; 4] = [45, 60, 120, 300];
/// That of a rollup with slots of two seconds.
const LONG_VALIDITY: u64 = 7;
/// The slots that the slowest machine needs for the rush.
const RUSH_WORK_SLOTS: u64 = 2;
/// The workflows that become due together.
const RUSH: u64 = RUSH_WORK_SLOTS * SPEEDS[0];
/// Their names follow those of all other stories.
const FIRST_IN_RUSH: u64 = FIRST_NAME + 100;
/// No other events have this topic.
const RUSH_TOPIC: u64 = TOPICS + 1;
/// The slot in which they are due, after a crash's sales have ended.
const RUSH_SLOT: u64 = 18;
/// The slots for which one of them may stay owed: two of work, one beside other work, and two after a missed quorum or
/// block.
const RUSH_PATIENCE: u64 = 5;

impl Setting {
    pub(super) fn add_speeds(&mut self, random: &mut Random) {
        if self.slots == DETECTION_SLOTS {
            return;
        }
        let is_prompt = self.distance == Distance::default();
        let has_rush = self.is_healthy && is_prompt && !self.has_limited_aggregator();
        if has_rush || random.happens(500) {
            self.speeds = (0..self.operators).map(|_| random.pick(&SPEEDS)).collect();
            self.check_percent = random.within(0, 3);
        }
        if self.slot_seconds < 12 && self.validity_slots == VALIDITY_SLOTS && random.happens(150) {
            self.validity_slots = LONG_VALIDITY;
        }
        if has_rush {
            self.add_rush(random);
        }
    }

    /// The slots for which a workflow of the rush may stay owed.
    #[must_use]
    pub fn rush_slots(&self, name: u64) -> Option<u64> {
        (FIRST_IN_RUSH..FIRST_IN_RUSH + RUSH).contains(&name).then(|| self.rush_patience())
    }

    /// With one operation in a transaction, a submitter's limit on unmined transactions decides how long the rush takes.
    fn rush_patience(&self) -> u64 {
        if self.base_fee < LONE_OPERATION_FEE {
            return RUSH_PATIENCE;
        }
        let blocks = RUSH.div_ceil(SubmissionConfig::default().max_in_flight);
        let mining_slots = (blocks * self.block_seconds).div_ceil(self.slot_seconds);
        RUSH_PATIENCE + mining_slots.saturating_sub(RUSH_WORK_SLOTS)
    }

    /// Makes many workflows due once, by a schedule or an event.
    fn add_rush(&mut self, random: &mut Random) {
        self.slots = self.slots.max(RUSH_SLOT + self.rush_patience() + 1);
        let due = FIRST_SLOT + self.age.seconds / self.slot_seconds + RUSH_SLOT;
        for name in FIRST_IN_RUSH..FIRST_IN_RUSH + RUSH {
            let mut spec = Spec { script: Script::Pays, ..Spec::new(name) };
            if random.happens(500) {
                spec.version.filters.push(Filter { chain: TARGET, topics: vec![RUSH_TOPIC] });
            } else {
                spec.version.schedule = Some(Schedule::Every { slots: FIRST_SLOT, phase: due % FIRST_SLOT });
            }
            self.story.push(Step { second: EARLY, act: Act::Publish(name, spec.into()) });
        }
        let emitted = RUSH_SLOT * self.slot_seconds - self.pin_lag - self.block_seconds;
        self.story.push(Step { second: emitted.cast_signed(), act: Act::Emit(TARGET, RUSH_TOPIC, 1) });
        self.story.sort_by_key(|step| step.second);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_of_a_test_have_unequal_operators() {
        let all: Vec<Setting> = (1..=200).map(Setting::of).collect();
        let count = |has: fn(&Setting) -> bool| all.iter().filter(|setting| has(setting)).count();
        let is_unequal = |setting: &Setting| setting.speeds.iter().min() != setting.speeds.iter().max();
        let has_rush =
            |setting: &Setting| setting.story.iter().any(|step| matches!(step.act, Act::Emit(_, RUSH_TOPIC, _)));
        for (what, count) in [
            ("unequal operators", count(is_unequal)),
            ("checks that take time", count(|setting| setting.check_percent > 0)),
            ("a long validity", count(|setting| setting.validity_slots == LONG_VALIDITY)),
            ("a rush", count(has_rush)),
        ] {
            assert!(count >= 3, "{count} of 200 have {what}");
        }
    }
}
