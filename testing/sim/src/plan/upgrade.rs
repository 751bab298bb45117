//! Adds what an upgrade needs to some seeds: an announcement and a restart of all nodes, behind a provider's limits.
//!
//! It is drawn from its own random numbers, so it leaves the rest of a seed as it is.

use ditto_announcement::NOTICE_SLOTS;
use ditto_support::proxy::provider::{Preset, Provider, RateRefusal};

use super::{DETECTION_SLOTS, FaultEvent, Setting};
use crate::chain::{Postponement, TipChange};
use crate::random::Random;

/// A simulated chain has at most a few hundred blocks, so only short ranges need several pages.
const LOG_BLOCKS: [u64; 3] = [5, 10, 40];
/// Those of paid plans. A node needs more than the free ones allow.
const CALLS_PER_SECOND: [u64; 3] = [50, 100, 250];
/// Those of dRPC's free plan and of Base's public endpoint, and none.
const BATCHES: [u64; 3] = [3, 10, 0];
/// One for each vendor's errors.
const PRESETS: [Preset; 5] =
    [Preset::AlchemyPaid, Preset::InfuraTeam, Preset::QuicknodeBuild, Preset::DrpcFree, Preset::BasePublic];
/// Longer than most slots, so that nodes miss blocks and due times.
const LONGEST_DOWNTIME_MS: u64 = 4_000;

impl Setting {
    pub(super) fn add_upgrade(&mut self, random: &mut Random) {
        if self.is_healthy || self.slots == DETECTION_SLOTS || !random.happens(300) {
            return;
        }
        self.provider = Some(draw_provider(random));
        self.has_announcements = true;
        let slot_ms = self.slot_seconds * 1_000;
        // An aggregator that is lost at this time must stay lost.
        let end = self.slots * slot_ms;
        let announced = random.within(0, end / 2);
        let change = random.pick(&[TipChange::Lower, TipChange::Higher]);
        self.happenings.push((announced, FaultEvent::Announce(change)));
        // Some announcements come while the nodes are down.
        let stops = random.within(announced.saturating_sub(LONGEST_DOWNTIME_MS).max(1_000), end - 1_000);
        for at in 0..=self.operators {
            let starts = (stops + random.within(200, LONGEST_DOWNTIME_MS)).min(end - 1);
            let stop = random.pick(&[FaultEvent::Stop(at), FaultEvent::Kill(at)]);
            self.happenings.extend([(stops, stop), (starts, FaultEvent::Start(at))]);
        }
        self.happenings.sort_by_key(|(time, _)| *time);
        // The network then has to execute under the changed rules.
        self.slots = self.slots.max(announced.div_ceil(slot_ms) + NOTICE_SLOTS);
    }

    /// In some networks whose nodes follow announcements, the next edition is announced and then called off.
    pub(super) fn add_postponement(&mut self, random: &mut Random) {
        if !self.has_announcements || !random.happens(400) {
            return;
        }
        let time = random.within(0, self.slots * self.slot_seconds * 1_000 / 2);
        let postponement = random.pick(&[Postponement::Later, Postponement::Withdrawn]);
        self.happenings.push((time, FaultEvent::Postpone(postponement)));
        self.happenings.sort_by_key(|(time, _)| *time);
        // The network then has to execute in the slot that was announced first.
        self.slots = self.slots.max(self.postponed_after().unwrap_or_default());
    }

    /// The slots of the run after which the founding text begins the next edition, if governance calls that off.
    #[must_use]
    pub fn postponed_after(&self) -> Option<u64> {
        let (time, _) = self.happenings.iter().find(|(_, event)| matches!(event, FaultEvent::Postpone(_)))?;
        Some(self.after_halts(*time).div_ceil(self.slot_seconds * 1_000) + NOTICE_SLOTS)
    }

    /// The time of a transaction, or the end of a halt of the chain that it has to wait for. Both are in milliseconds.
    fn after_halts(&self, sent: u64) -> u64 {
        let mut time = sent;
        for (begins, event) in &self.happenings {
            if let FaultEvent::Halts(seconds) = event
                && *begins <= time + self.block_seconds * 1_000
            {
                time = time.max(begins + seconds * 1_000);
            }
        }
        time
    }
}

fn draw_provider(random: &mut Random) -> Provider {
    let preset = random.pick(&PRESETS);
    Provider {
        preset,
        log_blocks: Some(random.pick(&LOG_BLOCKS)),
        rate: Some(random.pick(&CALLS_PER_SECOND) * preset.units("eth_call")),
        // A longer burst would cover most of a run.
        burst_seconds: Some(1),
        rate_refuses: Some(random.pick(&[RateRefusal::Request, RateRefusal::Batch, RateRefusal::StrictBatch])),
        batch: Some(random.pick(&BATCHES)),
        ..Provider::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_of_a_test_postpone_and_withdraw_an_edition() {
        let events: Vec<FaultEvent> =
            (1..=200).flat_map(|seed| Setting::of(seed).happenings).map(|(_, event)| event).collect();
        for postponement in [Postponement::Later, Postponement::Withdrawn] {
            assert!(events.contains(&FaultEvent::Postpone(postponement)), "{postponement:?}");
        }
    }
}
