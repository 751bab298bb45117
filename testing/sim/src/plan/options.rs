//! Adds further options to a seed's jobs: `max_value`, grants, daily budgets, a curator, an operator's abstain list, a
//! workflow with `overlap`, and a single transfer that the token refuses.

use ditto_model::{Condition, Filter, Schedule, Version};

use super::{FaultEvent, Setting};
use crate::chain::TARGET;
use crate::chain::token::{Change, Refusal};
use crate::random::Random;
use crate::sessions;
use crate::story::{Act, EARLY, FIRST_NAME, Step};
use crate::workflows::{LEAST, Script, Spec};

/// The name of the workflow with `overlap`. Jobs and twins have the ones before it.
const OVERLAPPING: u64 = FIRST_NAME + 4;
/// The name of the workflow with a single transfer.
const TRANSFERRING: u64 = FIRST_NAME + 40;
/// Limits on both sides of the twelve payments that fit an operation.
const LIMITS: [u64; 5] = [7, 14, 17, 26, 60];

impl Setting {
    pub(super) fn add_options(&mut self, random: &mut Random) {
        let mut has_followers = false;
        for name in [FIRST_NAME, FIRST_NAME + 1] {
            let draws = Random::new(random.draw(), name);
            let versions = self.story.iter_mut().filter_map(|step| match &mut step.act {
                Act::Publish(own, spec) if *own == name => Some(spec),
                _ => None,
            });
            for spec in versions {
                // All versions of a job draw the same.
                limit(&mut spec.version, &mut draws.clone(), self.slot_seconds);
                if spec.version.has_grant || spec.version.max_value != 0 {
                    spec.session = sessions::key(&spec.version);
                }
                has_followers |= spec.version.notice.is_some();
            }
        }
        if has_followers {
            self.add_releases(random);
        }
        if random.happens(if self.is_healthy { 500 } else { 250 }) {
            self.add_overlap(random);
        }
        if random.happens(400) {
            self.add_abstainer(random);
        }
        if random.happens(300) {
            self.add_refused_transfer(random);
        }
        self.story.sort_by_key(|step| step.second);
    }

    /// Adds a scheduled transfer, for which the token returns `false` or reverts during the first slots.
    fn add_refused_transfer(&mut self, random: &mut Random) {
        let mut spec = Spec { script: Script::Transfers, ..Spec::new(TRANSFERRING) };
        spec.version.payee = 7;
        spec.version.schedule = Some(Schedule::Every { slots: random.pick(&[4, 6]), phase: 0 });
        spec.version.count = random.within(1, 2);
        let how = random.pick(&[Refusal::ReturnsFalse, Refusal::ReturnsFalse, Refusal::Reverts]);
        let ends = random.within(7, self.slots - 1) * self.slot_seconds;
        self.story.extend([
            Step { second: EARLY, act: Act::Token(TRANSFERRING, Change::Refuse(Some((spec.version.payee, how)))) },
            Step { second: EARLY, act: Act::Publish(TRANSFERRING, spec.into()) },
            Step { second: ends.cast_signed(), act: Act::Token(TRANSFERRING, Change::Refuse(None)) },
        ]);
    }

    /// Lets the curator announce two releases while the jobs run. Some are withdrawn, before or after their notice.
    fn add_releases(&mut self, random: &mut Random) {
        let mut second = 0;
        for _ in 0..2 {
            second += random.within(1, 2 * self.slot_seconds).cast_signed();
            self.story.push(Step { second, act: Act::Announce(random.pick(&LIMITS)) });
            if random.happens(400) {
                second += random.within(1, self.slot_seconds).cast_signed();
                self.story.push(Step { second, act: Act::Withdraw });
            }
        }
    }

    fn add_overlap(&mut self, random: &mut Random) {
        // It takes the processor time of a steady workflow.
        self.workflows -= 1;
        let mut spec = Spec { script: Script::Steps, ..Spec::new(OVERLAPPING) };
        let version = &mut spec.version;
        version.overlap = true;
        if random.happens(500) {
            version.filters.push(Filter { chain: TARGET, topics: vec![0] });
        } else {
            version.schedule = Some(Schedule::Every { slots: random.pick(&[1, 4, 6]), phase: 0 });
        }
        match random.within(0, 5) {
            0 => version.count = random.within(1, 3),
            1 => version.interval = random.within(3, 12) * self.slot_seconds,
            2 => version.condition = Some(Condition { chain: TARGET, at_least: LEAST, once_per_crossing: false }),
            _ => {}
        }
        self.story.push(Step { second: random.pick(&[EARLY, 1]), act: Act::Publish(OVERLAPPING, spec.into()) });
        if random.happens(300) {
            let second = random.within(self.slots / 2, self.slots - 1) * self.slot_seconds;
            self.story.push(Step { second: second.cast_signed(), act: Act::Cancel(OVERLAPPING) });
        }
    }

    /// Lets one operator abstain from the first job, if the others are sure to have a quorum.
    fn add_abstainer(&mut self, random: &mut Random) {
        let costs_votes = |fault: &FaultEvent| match *fault {
            FaultEvent::Set(_) => true,
            FaultEvent::SourceOutage(nodes) => self.is_healthy && nodes.is_power_of_two(),
            _ => false,
        };
        if self.liars.is_empty() && self.seats == 0 && !self.happenings.iter().any(|(_, fault)| costs_votes(fault)) {
            self.abstainer = Some((self.any(random), FIRST_NAME));
        }
    }
}

/// Draws where a job's funds come from, and what limits them.
fn limit(version: &mut Version, random: &mut Random, slot_seconds: u64) {
    version.has_grant = random.happens(300);
    if random.happens(450) {
        version.max_value = random.pick(&LIMITS);
        // Releases pay different amounts, and the model's budgets count payments.
        if version.per_run == 0 && random.happens(600) {
            version.notice = Some(random.within(1, 3 * slot_seconds));
        }
    }
    if version.per_run != 0 && random.happens(600) {
        version.per_day = version.per_run + random.within(0, 10);
    }
    if version.per_run != 0 && random.happens(500) {
        version.oversized = random.pick(&[4, 9]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_of_a_test_have_each_option() {
        let all: Vec<Setting> = (1..=200).map(Setting::of).collect();
        let some = |has: &dyn Fn(&Setting) -> bool| all.iter().filter(|setting| has(setting)).count();
        let publishes = |has: fn(&Version) -> bool| {
            some(&|of| of.story.iter().any(|step| matches!(&step.act, Act::Publish(_, spec) if has(&spec.version))))
        };
        let is_silent =
            |fault: &FaultEvent| matches!(fault, FaultEvent::Logs(of) if of.pruned > 0 && !of.admits_pruning);
        for (what, count) in [
            ("max_value", publishes(|version| version.max_value > 0)),
            ("grants", publishes(|version| version.has_grant)),
            ("daily budgets", publishes(|version| version.per_day > 0)),
            ("oversized payments", publishes(|version| version.oversized > 0 && version.skips_failures)),
            ("followers", publishes(|version| version.notice.is_some())),
            ("overlap", publishes(|version| version.overlap)),
            ("refused single transfers", publishes(|version| version.payee != 0)),
            ("abstain lists", some(&|of| of.abstainer.is_some())),
            ("silent pruning", some(&|of| of.has_traffic && of.happenings.iter().any(|(_, fault)| is_silent(fault)))),
        ] {
            assert!(count >= 3, "{count} of 200 have {what}");
        }
    }
}
