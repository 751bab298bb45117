//! Adds competition for blocks to a seed's network: high fees, crowded blocks, and a performer that splits.
//!
//! Each is drawn from its own random numbers, so it leaves the rest of a seed as it is. Only some seeds without a story
//! get another network.

use ditto_model::Payments;

use super::{DETECTION_SLOTS, FaultEvent, Setting, USUAL_FEE};
use crate::chain::token::{Change, Refusal};
use crate::chain::{Demand, Key, Market};
use crate::liar::Lie;
use crate::random::Random;
use crate::story::Act;

const GWEI: u128 = 1_000_000_000;
/// At these base fees, the cap leaves an operation about seven, three and one of its twelve payments.
const HIGH_FEES: [u128; 3] = [450 * GWEI, 550 * GWEI, LONE_OPERATION_FEE];
/// From this base fee on, the pools' cap on a transaction's fee leaves room for one operation.
pub(super) const LONE_OPERATION_FEE: u128 = 700 * GWEI;
/// At the first share of a block, the network's own transactions decide whether it is crowded.
const CROWD_PERCENTS: [u64; 2] = [60, 65];
/// More than a submitter bids at the usual fee, and less than owners tip.
const CROWD_TIP: u128 = 2 * GWEI;
/// Enough for a crash and its sales.
const CRASH_SLOTS: u64 = 12;

impl Setting {
    pub(super) fn add_competition(&mut self, random: &mut Random) {
        let is_plain = self.story.is_empty() && self.slots != DETECTION_SLOTS && !self.has_announcements;
        if is_plain && random.happens(600) {
            self.replace_by_healthy_network(random);
        }
        if self.slots == DETECTION_SLOTS {
            return;
        }
        self.add_high_fees(&mut Random::new(self.seed, 41));
        self.add_crowd(&mut Random::new(self.seed, 42));
        self.add_splitter(&mut Random::new(self.seed, 43));
        self.add_urgency(&mut Random::new(self.seed, 44));
        self.add_bad_customers(&mut Random::new(self.seed, 45));
        self.happenings.sort_by_key(|(time, _)| *time);
    }

    /// Whether the pool holds only one of the aggregator's transactions until the faults end. More may be due than that.
    #[must_use]
    pub fn has_limited_aggregator(&self) -> bool {
        self.happenings.iter().any(|(_, event)| matches!(event, FaultEvent::AggregatorKey(Key::Poor | Key::Delegated)))
    }

    /// Reverts and the submitters' gain are judged only in healthy networks, of which few other seeds have one.
    fn replace_by_healthy_network(&mut self, random: &mut Random) {
        let Self { seed, slot_seconds, block_seconds, pin_lag, standby, .. } = *self;
        *self = Self { seed, slot_seconds, block_seconds, pin_lag, standby, ..Self::default() };
        self.make_healthy(random, CRASH_SLOTS);
        self.add_jobs(random);
        self.add_distance(random);
    }

    /// The last millisecond with faults.
    fn last_ms(&self) -> u64 {
        self.slots * self.slot_seconds * 1_000 - 1
    }

    fn add_high_fees(&mut self, random: &mut Random) {
        let is_job = |act: &Act| matches!(act, Act::Publish(_, spec) if spec.script.payments() != Payments::Once);
        let per_mille = if self.story.iter().any(|step| is_job(&step.act)) { 550 } else { 120 };
        if !random.happens(per_mille) {
            return;
        }
        let end = self.last_ms();
        let fee = random.pick(&HIGH_FEES);
        // A sudden rise is a fault, because it strands the operations in flight.
        if self.is_healthy || random.happens(500) {
            self.base_fee = fee;
        } else {
            self.happenings.push((random.within(1_000, end / 2), FaultEvent::Fee(fee)));
        }
        // Otherwise the network has to pay its debts at that fee.
        if !self.is_healthy || random.happens(500) {
            self.happenings.push((random.within(end / 2, end), FaultEvent::Fee(USUAL_FEE)));
        }
        if random.happens(500) {
            let key = random.pick(&[Key::Poor, Key::Delegated]);
            self.happenings.extend([(0, FaultEvent::AggregatorKey(key)), (end, FaultEvent::AggregatorKey(Key::Usual))]);
        }
    }

    /// Crowds the blocks for a while. As a fault, it may leave no room for operations without a tip.
    fn add_crowd(&mut self, random: &mut Random) {
        if !random.happens(600) {
            return;
        }
        let percent = if !self.is_healthy && random.happens(300) { 100 } else { random.pick(&CROWD_PERCENTS) };
        let demand = Demand { tip: CROWD_TIP, gas: Market::default().block_gas * percent / 100 };
        let end = self.last_ms();
        self.happenings.push((random.within(0, end / 4), FaultEvent::Crowd(Some(demand))));
        self.happenings.push((random.within(end / 2, end), FaultEvent::Crowd(None)));
    }

    /// Lets most of a job's payees fail, in dry runs or only on the chain, and lets its waiting events begin runs.
    fn add_bad_customers(&mut self, random: &mut Random) {
        let drains = random.happens(600);
        for step in &mut self.story {
            match &mut step.act {
                Act::Token(_, Change::Refuse(Some((every, Refusal::OnChain)))) if random.happens(500) => *every = 1,
                Act::Token(_, Change::Refuse(Some((_, how @ Refusal::Reverts)))) if random.happens(500) => {
                    *how = Refusal::Lapsed
                }
                Act::Publish(_, spec) if spec.script.payments() != Payments::Once => {
                    spec.version.urgency.drains = drains && !spec.version.filters.is_empty();
                }
                _ => {}
            }
        }
    }

    /// In a healthy network, the next rank has to make up for such a performer within the slot.
    fn add_splitter(&mut self, random: &mut Random) {
        if !random.happens(250) {
            return;
        }
        if let [(_, lie)] = &mut self.liars[..] {
            *lie = Lie::Splitting;
        } else if self.is_healthy && self.abstainer.is_none() && !self.triggers.source {
            self.liars.push((self.any(random), Lie::Splitting));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workflows::{FRUGAL_SESSION, Script, Spec};

    fn publishes(setting: &Setting, has: fn(&Spec) -> bool) -> bool {
        setting.story.iter().any(|step| matches!(&step.act, Act::Publish(_, spec) if has(spec)))
    }

    fn skips(setting: &Setting, has: fn(u64, Refusal) -> bool) -> bool {
        let refuses = |act: &Act| matches!(act, Act::Token(_, Change::Refuse(Some((every, how)))) if has(*every, *how));
        publishes(setting, |spec| spec.version.skips_failures) && setting.story.iter().any(|step| refuses(&step.act))
    }

    #[test]
    fn the_seeds_of_a_test_have_each_kind_of_competition() {
        let all: Vec<Setting> = (1..=200).map(Setting::of).collect();
        let some = |has: &dyn Fn(&Setting) -> bool| all.iter().filter(|setting| has(setting)).count();
        let has = |of: &Setting, event| of.happenings.iter().any(|(_, own)| *own == event);
        let is_crowded = |of: &Setting| has(of, FaultEvent::Crowd(None));
        let is_dear = |of: &Setting| HIGH_FEES.iter().any(|fee| of.base_fee == *fee || has(of, FaultEvent::Fee(*fee)));
        for (what, count) in [
            ("lists at high fees", some(&|of| is_dear(of) && publishes(of, |spec| spec.script == Script::List))),
            ("events at high fees", some(&|of| is_dear(of) && publishes(of, |spec| spec.script == Script::EachEvent))),
            ("high fees without faults", some(&|of| is_dear(of) && of.is_healthy)),
            ("a poor aggregator", some(&|of| has(of, FaultEvent::AggregatorKey(Key::Poor)))),
            ("a delegated aggregator", some(&|of| has(of, FaultEvent::AggregatorKey(Key::Delegated)))),
            ("sales without faults", some(&|of| of.is_healthy && publishes(of, |spec| spec.script == Script::Sells))),
            ("tips", some(&|of| is_crowded(of) && publishes(of, |spec| spec.version.urgency.tip > 0))),
            ("limited tips", some(&|of| is_crowded(of) && publishes(of, |spec| spec.session == FRUGAL_SESSION))),
            ("spare gas", some(&|of| publishes(of, |spec| spec.version.urgency.spare_gas > 0))),
            ("pauses", some(&|of| of.is_healthy && publishes(of, |spec| spec.script == Script::Swaps))),
            ("lapsed customers", some(&|of| skips(of, |_, how| how == Refusal::Lapsed))),
            ("neighbours that fail on the chain", some(&|of| skips(of, |every, _| every == 1))),
            (
                "draining",
                some(&|of| {
                    publishes(of, |spec| {
                        spec.version.urgency.drains && spec.version.per_run + spec.version.max_value > 0
                    })
                }),
            ),
            ("a splitter", some(&|of| matches!(of.liars[..], [(_, Lie::Splitting)]))),
        ] {
            assert!(count >= 3, "{count} of 200 have {what}");
        }
    }
}
