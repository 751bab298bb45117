//! Draws a seed's faults and their times.

use super::{DEEPEST, FaultEvent, Setting, USUAL_FEE};
use crate::chain::{LogFaults, View};
use crate::os::Disk;
use crate::random::Random;

impl Setting {
    /// Kills the aggregator many times, also while it recovers, or once permanently: then operators submit.
    pub(super) fn add_aggregator_kills(&mut self, random: &mut Random, end: u64) {
        if random.happens(150) {
            for _ in 0..random.within(10, 50) {
                let dies = random.within(1_000, end - 1_000);
                self.happenings.push((dies, FaultEvent::Kill(0)));
                self.happenings.push((dies + random.within(0, 100), FaultEvent::Start(0)));
            }
        }
        if self.standby && random.happens(500) {
            self.happenings.push((end, FaultEvent::Kill(0)));
        }
    }

    /// Adds faults that hit all operators together: a restart, as in an upgrade, and a provider's missing logs.
    pub(super) fn add_common_faults(&mut self, random: &mut Random, end: u64) {
        if random.happens(if self.age.seconds > 0 { 500 } else { 50 }) {
            let stops = random.within(end / 2, end - 1_000);
            for at in 1..=self.operators {
                self.happenings.extend([(stops, FaultEvent::Kill(at)), (stops + 500, FaultEvent::Start(at))]);
            }
        }
        let mut blocks = |most, per_mille| if random.happens(per_mille) { random.within(1, most) as usize } else { 0 };
        let late = blocks(3, 250);
        let pruned = if self.age.seconds > 0 { blocks(70, 400) } else { 0 };
        let logs = LogFaults { late, pruned, admits_pruning: false };
        if logs != LogFaults::default() {
            let begins = random.within(0, end / 2);
            self.happenings
                .extend([(begins, FaultEvent::Logs(logs)), (end - 1, FaultEvent::Logs(LogFaults::default()))]);
        }
    }

    /// Adds reorganisations where workflows have conditions, because few of the others replace a pin.
    pub(super) fn add_gauge_forks(&mut self, random: &mut Random, end: u64) {
        if !self.triggers.conditions {
            return;
        }
        for _ in 0..random.within(1, 4) {
            let (depth, is_source) = (DEEPEST as usize, self.triggers.source && random.happens(500));
            let fault =
                if is_source { FaultEvent::SourceReorganised(depth) } else { FaultEvent::Reorganised(depth, false) };
            self.happenings.push((random.within(1_000, end - 1), fault));
        }
    }

    /// Adds a fault, and its end.
    pub(super) fn add_fault(&mut self, random: &mut Random, begins: u64, ends: u64) {
        let at = self.any(random);
        let (fault, end) = match random.within(0, 12) {
            0 => (FaultEvent::Kill(at), Some(FaultEvent::Start(at))),
            1 => (FaultEvent::Stop(at * usize::from(random.happens(700))), None),
            2 => (FaultEvent::Kill(0), Some(FaultEvent::Start(0))),
            3 => (FaultEvent::Parts(random.draw()), Some(FaultEvent::Parts(0))),
            4 => {
                let (at, disk) = (at * usize::from(random.happens(700)), [Disk::Full, Disk::Broken]);
                (FaultEvent::Disk(at, disk[usize::from(random.happens(500))]), Some(FaultEvent::Disk(at, Disk::Works)))
            }
            5 => {
                let far = if random.happens(300) { 3_600_000 } else { 6_000 };
                let ahead = i64::try_from(random.within(0, 2 * far)).unwrap_or_default() - far.cast_signed();
                (FaultEvent::Clock(at, ahead), Some(FaultEvent::Clock(at, 0)))
            }
            6 => {
                let view = View {
                    behind: usize::try_from(random.within(1, 5)).unwrap_or(1),
                    lies: random.happens(500),
                    ..View::default()
                };
                (FaultEvent::Sees(at, view), Some(FaultEvent::Sees(at, View::default())))
            }
            7 | 8 => {
                let depth = usize::try_from(random.within(1, DEEPEST)).unwrap_or(1);
                (FaultEvent::Reorganised(depth, random.happens(300)), None)
            }
            9 => (FaultEvent::Fee(u128::from(random.within(2, 400)) * 1_000_000_000), Some(FaultEvent::Fee(USUAL_FEE))),
            10 => (FaultEvent::Power(at * usize::from(random.happens(700)), random.within(1, 60)), None),
            11 => (FaultEvent::Halts(random.within(1, 6)), None),
            _ => {
                // Adds an operator that is ready, or removes one.
                let all = (1u64 << (self.members + 1)) - 2;
                if random.happens(500) && self.operators == self.members {
                    self.operators += 1;
                    (FaultEvent::Set(all | 1 << self.operators), None)
                } else if 3 * self.liars.len() < self.members - 1 {
                    (FaultEvent::Set(all & !(1 << at)), None)
                } else {
                    // Without one of the others the liars would be a third.
                    (FaultEvent::Set(all), None)
                }
            }
        };
        self.happenings.push((begins, fault));
        let end = if let FaultEvent::Stop(at) = fault { Some(FaultEvent::Start(at)) } else { end };
        self.happenings.extend(end.map(|end| (ends, end)));
    }
}
