//! Adds jobs to a seed's network, and what can delay them: slow finality, outages and remote endpoints.

use ditto_model::{Schedule, Version};

use super::PATIENCE_SLOTS;
use super::{DEEPEST, DETECTION_SLOTS, FaultEvent, Setting};
use crate::age::{FIRST_SLOT, OLD_BLOCKS};
use crate::chain::{FINALITY, LogFaults};
use crate::jobs::{self, Stage};
use crate::link::{Distance, LinkQuality};
use crate::random::Random;
use crate::story::{Act, EARLY};

/// The slots with faults that a job needs to get into its second operation.
const JOB_SLOTS: u64 = 11;
/// A healthy network runs for longer than the model's patience, so that a starved job is noticed.
const HEALTHY_SLOTS: u64 = PATIENCE_SLOTS + 8;
/// Slower than any job's `finality_seconds`.
const SLOW_FINALITY: u64 = FINALITY + 3;
/// The slot length, block time and pin lag with which networks are founded on Ethereum and on Base, in seconds.
const PRESETS: [(u64, u64, u64); 2] = [(12, 12, 1), (1, 1, 1)];
/// The least validity with which networks are founded on public chains, in seconds.
const FOUNDING_VALIDITY: u64 = 14;

impl Setting {
    pub(super) fn add_jobs_and_outages(&mut self, random: &mut Random) {
        let has_jobs = self.slots != DETECTION_SLOTS && random.happens(450) && !self.has_rare_story();
        if random.happens(300) {
            self.finality = SLOW_FINALITY;
        }
        if has_jobs && random.happens(300) {
            self.make_healthy(random, HEALTHY_SLOTS);
        }
        if self.triggers.source && random.happens(if self.is_healthy { 800 } else { 400 }) {
            self.add_source_outage(random);
        }
        if has_jobs {
            self.add_jobs(random);
        }
        if !self.is_healthy && random.happens(80) {
            self.add_long_halt(random);
        }
        if self.slots != DETECTION_SLOTS {
            self.add_distance(&mut Random::new(self.seed, 30));
        }
        self.happenings.sort_by_key(|(time, _)| *time);
    }

    /// Puts the endpoints of some networks 100 ms away, and of others 500 ms with blocks 2 s late.
    pub(super) fn add_distance(&mut self, random: &mut Random) {
        if !random.happens(if self.is_healthy { 400 } else { 100 }) {
            return;
        }
        self.distance.round_trip_ms = 100;
        if random.happens(500) || self.slot_seconds == 1 {
            self.distance = Distance { round_trip_ms: 500, late_blocks: (2 / self.block_seconds) as usize };
            self.validity_slots = self.validity_slots.max(FOUNDING_VALIDITY.div_ceil(self.slot_seconds));
        }
    }

    /// Whether its story has a time zone or a feed. Few seeds do, so jobs leave those in place.
    fn has_rare_story(&self) -> bool {
        let is_rare =
            |version: &Version| version.follows_feed || matches!(version.schedule, Some(Schedule::Daily { .. }));
        self.story.iter().any(|step| matches!(&step.act, Act::Publish(_, spec) if is_rare(&spec.version)))
    }

    /// Replaces the story by jobs.
    pub(super) fn add_jobs(&mut self, random: &mut Random) {
        self.slots = self.slots.max(JOB_SLOTS);
        // Jobs take the processor time of the other steady workflows.
        self.workflows = 2;
        let stage = Stage {
            first_slot: FIRST_SLOT + self.age.seconds / self.slot_seconds,
            slot_seconds: self.slot_seconds,
            slots: self.slots,
            age: self.age.seconds,
            has_source: self.triggers.source,
        };
        self.story = jobs::draw(random, stage);
        if !self.is_healthy && self.story.iter().any(|step| step.second < EARLY) {
            self.prune_old_events(&mut Random::new(self.seed, 28));
        }
        self.add_options(&mut Random::new(self.seed, 29));
        if !self.is_healthy && random.happens(500) {
            // Just after a slot's start, a reorganisation can replace its pin.
            let at = random.within(2, self.slots - 1) * self.slot_seconds * 1_000 + random.within(0, 900);
            self.happenings.push((at, FaultEvent::Reorganised(DEEPEST as usize, random.happens(300))));
        }
        // With a longer lag, no reorganisation reaches a pin.
        if !self.is_healthy && self.pin_lag <= 1 && random.happens(450) {
            let pinned = random.within(3, self.slots - 2) * self.slot_seconds - self.pin_lag;
            self.story.extend(jobs::twins(pinned.cast_signed()));
            self.story.sort_by_key(|step| step.second);
        }
    }

    /// Lets endpoints prune the logs of events that have waited for months, mostly without saying so.
    fn prune_old_events(&mut self, random: &mut Random) {
        self.has_traffic = true;
        if random.happens(200) {
            return;
        }
        self.happenings.retain(|(_, fault)| !matches!(fault, FaultEvent::Logs(_)));
        let pruned = random.within(OLD_BLOCKS * 3 / 4, OLD_BLOCKS) as usize;
        let logs = LogFaults { late: 0, pruned, admits_pruning: random.happens(250) };
        // Operators have read the publications by then, and no due time has come. After a restart they search again.
        let begins = self.slot_seconds * 1_000 + random.within(500, 1_500);
        let ends = random.within(7, self.slots) * self.slot_seconds * 1_000 - 1;
        self.happenings.extend([(begins, FaultEvent::Logs(logs)), (ends, FaultEvent::Logs(LogFaults::default()))]);
        for at in 1..=self.operators {
            self.happenings.extend([(begins, FaultEvent::Kill(at)), (begins + 200, FaultEvent::Start(at))]);
        }
    }

    /// Removes all faults but a missed block, so that the model judges losses while events come and conditions change.
    pub(super) fn make_healthy(&mut self, random: &mut Random, slots: u64) {
        self.is_healthy = true;
        self.slots = slots;
        self.operators = 4;
        self.members = 4;
        self.seats = 0;
        self.mute = false;
        self.liars.clear();
        self.link_quality = LinkQuality { delay_ms: 20, ..LinkQuality::default() };
        self.triggers.source_after = None;
        if random.happens(400) {
            (self.slot_seconds, self.block_seconds, self.pin_lag) = random.pick(&PRESETS);
        }
        let missed = random.within(4, slots) * self.slot_seconds * 1_000 - 1_500;
        self.happenings = vec![(missed, FaultEvent::Halts(self.block_seconds))];
    }

    /// Stops the target chain for at least half of the slots with faults.
    fn add_long_halt(&mut self, random: &mut Random) {
        let end = self.slots * self.slot_seconds;
        let begins = random.within(1, end / 2);
        self.happenings.push((begins * 1_000, FaultEvent::Halts(end - begins)));
    }

    /// Cuts off one operator or all from the second chain. On a healthy network, that outlasts the model's patience.
    fn add_source_outage(&mut self, random: &mut Random) {
        let end = self.slots * self.slot_seconds * 1_000;
        let nodes = if random.happens(500) { u64::MAX } else { 1 << self.any(random) };
        let begins = random.within(1_000, if self.is_healthy { 3 * self.slot_seconds * 1_000 } else { end - 1_000 });
        let ends = if self.is_healthy { end - 1 } else { random.within(begins, end - 1) };
        self.happenings.extend([(begins, FaultEvent::SourceOutage(nodes)), (ends, FaultEvent::SourceOutage(0))]);
    }
}
