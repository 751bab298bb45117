//! Adds to a seed what could make a network drop work that it owes, or pay for nothing: a paused contract, a lost index,
//! a sequencer's limit on bytes, and a call that depends on its gas.

use ditto_model::{Filter, Schedule};

use super::{DETECTION_SLOTS, Distance, FaultEvent, LinkQuality, Setting, USUAL_FEE, VALIDITY_SLOTS};
use crate::age::FIRST_SLOT;
use crate::chain::token::{Change, Refusal, Stop};
use crate::chain::{LogFaults, TARGET};
use crate::random::Random;
use crate::sessions;
use crate::story::{Act, EARLY, FIRST_NAME, Step, TOPICS};
use crate::workflows::{Script, Spec};

/// The names follow those of the urgent workflows, and precede the rush.
const ORDERS: u64 = FIRST_NAME + 50;
const PAYROLL: u64 = ORDERS + 1;
const UPKEEP: u64 = ORDERS + 2;
/// No other events have this topic.
const ORDER_TOPIC: u64 = TOPICS + 2;
/// No payee is a multiple of this, so all of them revert for an unknown cause.
const PAUSED: Change = Change::Refuse(Some((u64::MAX, Refusal::Lapsed)));
/// The payroll is due in this slot, and lacks funds two slots later.
const PAYROLL_SLOT: u64 = 3;
/// Operators read this many blocks again after a start, so their index can only lack older ones.
const RECENT_BLOCKS: u64 = 64;
/// Enough for one ordinary operation in a transaction, and for about four.
const DATA_LIMITS: [usize; 2] = [1_100, 1_500];

impl Setting {
    pub(super) fn add_owed_work(&mut self, random: &mut Random) {
        if self.slots == DETECTION_SLOTS {
            return;
        }
        if random.happens(200) {
            self.add_paused_orders(random);
        }
        if self.can_begin_payroll() && random.happens(400) {
            self.add_lost_index();
        }
        // At the highest fees, a transaction with all the gas of a policy exceeds the cap on fees.
        let has_high_fees = self.happenings.iter().any(|(_, fault)| matches!(fault, FaultEvent::Fee(_)));
        if random.happens(300) && self.base_fee == USUAL_FEE && !has_high_fees {
            self.add_upkeep(random);
        }
        if !self.is_healthy && random.happens(120) {
            let end = self.slots * self.slot_seconds * 1_000 - 1;
            self.happenings.push((random.within(0, end / 4), FaultEvent::DataLimit(Some(random.pick(&DATA_LIMITS)))));
            self.happenings.push((end, FaultEvent::DataLimit(None)));
        }
        self.story.sort_by_key(|step| step.second);
        self.happenings.sort_by_key(|(time, _)| *time);
    }

    /// Orders arrive in every slot, also while their contract is paused. Some are for a second contract.
    fn add_paused_orders(&mut self, random: &mut Random) {
        let mut spec = Spec { script: Script::EventItems, ..Spec::new(ORDERS) };
        let version = &mut spec.version;
        version.filters.push(Filter { chain: TARGET, topics: vec![ORDER_TOPIC] });
        version.skips_failures = true;
        version.has_grant = random.happens(600);
        version.paid_elsewhere = random.pick(&[0, 3]);
        spec.session = sessions::key(version);
        self.add_step(EARLY, Act::Publish(ORDERS, spec.into()));
        for slot in 0..self.slots {
            // A large first list is still open when the pause begins.
            let count = if slot == 0 { random.pick(&[1, 20]) } else { 1 };
            self.add_step(self.second(slot), Act::Emit(TARGET, ORDER_TOPIC, count));
        }
        let pauses = random.within(0, self.slots / 2);
        self.add_step(self.second(pauses), Act::Token(ORDERS, PAUSED));
        self.add_step(self.second(self.slots - 1), Act::Token(ORDERS, Change::Refuse(None)));
    }

    /// Whether a seed with faults lets a payroll begin in time, on a new chain with short slots.
    fn can_begin_payroll(&self) -> bool {
        let is_prompt = self.distance == Distance::default() && self.validity_slots == VALIDITY_SLOTS;
        let is_honest = self.liars.is_empty() && !self.mute;
        !self.is_healthy && is_prompt && is_honest && self.age.seconds == 0 && self.slot_seconds < 12
    }

    /// While a payroll waits for funds, all operators lose their index, and their endpoints have pruned its first operation.
    /// This replaces the seed's other faults, which would keep the payroll from beginning.
    fn add_lost_index(&mut self) {
        self.happenings.clear();
        self.link_quality = LinkQuality::default();
        let stops = PAYROLL_SLOT + 2;
        let pruned_seconds = EARLY.unsigned_abs() + (stops + VALIDITY_SLOTS) * self.slot_seconds;
        let restarts = (pruned_seconds + RECENT_BLOCKS * self.block_seconds).div_ceil(self.slot_seconds);
        let resumes = restarts + VALIDITY_SLOTS;
        self.slots = self.slots.max(resumes + 1);

        let mut spec = Spec { script: Script::List, ..Spec::new(PAYROLL) };
        spec.version.schedule = Some(Schedule::Every { slots: FIRST_SLOT, phase: PAYROLL_SLOT });
        spec.version.late_hours = 0;
        self.add_step(EARLY, Act::Token(PAYROLL, Change::List((1..=60).collect())));
        self.add_step(EARLY, Act::Publish(PAYROLL, spec.into()));
        self.add_step(self.second(stops), Act::Token(PAYROLL, Change::Stop(Some(Stop::NoFunds))));
        self.add_step(self.second(resumes), Act::Token(PAYROLL, Change::Stop(None)));

        let ms = restarts * self.slot_seconds * 1_000;
        for at in 1..=self.operators {
            self.happenings.push((ms, FaultEvent::Kill(at)));
            self.happenings.push((ms + 100, FaultEvent::LoseIndex(at)));
            self.happenings.push((ms + 500, FaultEvent::Start(at)));
        }
        let pruned = (pruned_seconds / self.block_seconds) as usize;
        self.happenings.push((ms, FaultEvent::Logs(LogFaults { late: 0, pruned, admits_pruning: true })));
        self.happenings.push((resumes * self.slot_seconds * 1_000, FaultEvent::Logs(LogFaults::default())));
    }

    /// Some are published again.
    fn add_upkeep(&mut self, random: &mut Random) {
        let mut spec = Spec { script: Script::Loops, ..Spec::new(UPKEEP) };
        spec.version.schedule = Some(Schedule::Every { slots: 4, phase: 0 });
        self.add_step(EARLY, Act::Publish(UPKEEP, spec.clone().into()));
        if random.happens(500) {
            self.add_step(self.second(self.slots - 1), Act::Publish(UPKEEP, spec.into()));
        }
    }

    fn second(&self, slot: u64) -> i64 {
        (slot * self.slot_seconds).cast_signed()
    }

    fn add_step(&mut self, second: i64, act: Act) {
        self.story.push(Step { second, act });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_of_a_test_have_each_way_to_lose_owed_work() {
        let all: Vec<Setting> = (1..=200).map(Setting::of).collect();
        let count = |has: &dyn Fn(&Setting) -> bool| all.iter().filter(|setting| has(setting)).count();
        let publishes = |name| {
            count(&|setting| setting.story.iter().any(|step| matches!(step.act, Act::Publish(own, _) if own == name)))
        };
        let has_limit = |setting: &Setting| setting.happenings.iter().any(|(_, of)| *of == FaultEvent::DataLimit(None));
        for (what, count) in [
            ("a paused contract", publishes(ORDERS)),
            ("a lost index", publishes(PAYROLL)),
            ("an upkeep", publishes(UPKEEP)),
            ("a limit on bytes", count(&has_limit)),
        ] {
            assert!(count >= 3, "{count} of 200 have {what}");
        }
    }
}
