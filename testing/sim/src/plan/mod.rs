//! Derives a run from a seed: the size of the network, the quality of its connections, and the faults with their
//! times.

mod catching_up;
mod competition;
mod faults;
mod jobs;
mod never_twice;
mod options;
mod owed;
mod speeds;
mod upgrade;
mod urgent;

use ditto_support::proxy::provider::Provider;
use serde::Deserialize;

use crate::age::{Age, FIRST_SLOT};
use crate::chain::{Demand, FINALITY, Key, LogFaults, Mixing, Postponement, TipChange, View};
use crate::editions::EditionSpan;
use crate::liar::Lie;
use crate::link::{Distance, LinkQuality};
use crate::os::Disk;
use crate::random::Random;
use crate::story::{self, Stage, Step};
use crate::workflows::Triggers;

/// A fault, or its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum FaultEvent {
    /// Kills a node's process.
    Kill(usize),
    /// Signals a process to end, so that it drains.
    Stop(usize),
    /// Starts it again.
    Start(usize),
    /// Deletes the index of a node that is down.
    LoseIndex(usize),
    /// Lets the sequencer skip transactions above this many compressed bytes.
    DataLimit(Option<usize>),
    /// Partitions the network: each node's bit selects its side. 0 ends the partition.
    Parts(u64),
    /// Changes a node's disk.
    Disk(usize, Disk),
    /// A node's power fails after this many writes and syncs.
    Power(usize, u64),
    /// Sets a node's clock ahead by this many milliseconds.
    Clock(usize, i64),
    /// Changes the view of a node's endpoint.
    Sees(usize, View),
    /// Changes the logs of all operators' endpoints, as when they share a provider.
    Logs(LogFaults),
    /// Lets all operators' endpoints answer some reads from another block.
    Mixes(Option<Mixing>),
    /// Replaces this many of the last blocks; their transactions may be lost.
    Reorganised(usize, bool),
    /// Changes the base fee, in wei per gas.
    Fee(u128),
    /// Changes other people's demand in every block.
    Crowd(Option<Demand>),
    /// Changes the state of the aggregator's key.
    AggregatorKey(Key),
    /// Stops the chain for this many seconds.
    Halts(u64),
    /// Commits an operator set with these members: a bit for each node.
    Set(u64),
    /// Lets governance announce a change.
    Announce(TipChange),
    /// Lets governance call off the next edition, which the founding text has announced with the shortest notice from now.
    Postpone(Postponement),
    /// Jails an operator, or releases it.
    Jail(usize, bool),
    /// Replaces this many of the second chain's last blocks.
    SourceReorganised(usize),
    /// Stops the second chain for this many seconds.
    SourceHalts(u64),
    /// Cuts off nodes from their endpoints of the second chain: a bit for each node. 0 ends the outage.
    SourceOutage(u64),
}

impl FaultEvent {
    /// Whether it restores the normal state.
    #[must_use]
    pub fn is_end(self) -> bool {
        match self {
            Self::Start(_)
            | Self::Parts(0)
            | Self::Crowd(None)
            | Self::Mixes(None)
            | Self::DataLimit(None)
            | Self::AggregatorKey(Key::Usual)
            | Self::SourceOutage(0)
            | Self::Disk(_, Disk::Works)
            | Self::Clock(_, 0)
            | Self::Jail(_, false) => true,
            Self::Sees(_, view) => view == View::default(),
            Self::Logs(logs) => logs == LogFaults::default(),
            Self::Fee(fee) => fee == USUAL_FEE,
            _ => false,
        }
    }
}

/// What happens on a [full chain](crate::full_chain). Unless stated otherwise, four times as much is due as it includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Scenario {
    /// Twice as much is due.
    Twice,
    /// Four times as much is due.
    FourTimes,
    /// Ten times as much is due.
    TenTimes,
    /// Lower tips would fill every block.
    LowerTips,
    /// Blocks are twice as large, and higher tips begin to take half of them.
    HigherTips,
    /// The base fee rises twentyfold, above the fee limit of every third workflow.
    FeeSpike,
    /// The aggregator submits nothing.
    NoAggregator,
    /// Ten slots' worth is due once, at the same time. One payer has nine tenths of it.
    Burst,
    /// For ten slots, half as much again is due as the chain includes. Each of these runs is owed.
    LongBurst,
    /// The same where the machines are the limit, and not the chain.
    BusyMachines,
}

/// What wakes the workflows of a [`Burst`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Trigger {
    Condition,
    Event,
    Schedule,
}

/// A [burst](crate::burst) of stop-losses.
#[derive(Clone, Copy, Debug)]
pub struct Burst {
    pub stop_losses: u64,
    pub trigger: Trigger,
    /// With this, they are due again in each of this many slots.
    pub steady_slots: Option<u64>,
    pub slot_seconds: u64,
    /// The requests per second that a provider allows. The nodes behind it are configured with it.
    pub rate: Option<u32>,
    /// The compressed bytes above which the sequencer skips a transaction.
    pub data_limit: Option<usize>,
}

/// The settings of a run.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Setting {
    /// Its seed.
    pub seed: u64,
    /// The number of operators. Those from [`Self::members`] on are not members at the beginning.
    pub operators: usize,
    /// The number of members of the first operator set.
    pub members: usize,
    /// The operators that lie, and how.
    pub liars: Vec<(usize, Lie)>,
    /// An operator with an abstain list, and the name of the workflow whose account it lists.
    pub abstainer: Option<(usize, u64)>,
    /// Whether most blocks before the run have other users' logs.
    pub has_traffic: bool,
    /// Whether operators stand by for the aggregator.
    pub standby: bool,
    /// Whether the aggregator collects votes, but offers too little for its transactions: then operators submit.
    pub mute: bool,
    /// The seats of a slot's committee; 0 if all members vote.
    pub seats: u16,
    /// The number of steady workflows, which no author touches.
    pub workflows: u64,
    /// The triggers of some workflows, besides intervals.
    pub triggers: Triggers,
    /// The time before the run.
    pub age: Age,
    /// The slots with this release's edition.
    pub edition: EditionSpan,
    /// Whether the module is that of release 1.0.0-rc.3, which charges daily budgets for operations that revert.
    pub has_earlier_module: bool,
    /// The number of slots with faults.
    pub slots: u64,
    /// Length of a slot, in seconds.
    pub slot_seconds: u64,
    /// Seconds between two blocks.
    pub block_seconds: u64,
    /// Seconds between a slot's start and the latest time of the block at which operators read a chain.
    pub pin_lag: u64,
    /// Seconds after which endpoints report a block as finalized.
    pub finality: u64,
    /// Whether operators opt out of the proof of their answers' blocks. No seed does that.
    pub unproved_state: bool,
    /// Whether its faults are so mild that no run may be lost, from the start.
    pub is_healthy: bool,
    /// How many times slower each operator's machine is than the fastest. Empty: unlimited capacity.
    pub slower: Vec<u64>,
    /// The runs that each operator's machine makes in a slot, instead. With 0, the operator is down.
    pub speeds: Vec<u64>,
    /// With [`Self::speeds`], the time of a check, in percent of that of a run.
    pub check_percent: u64,
    /// The only operator that has [`Self::provider`]'s limits, and that is this many milliseconds further from its endpoint.
    pub remote_operator: Option<(usize, u64)>,
    /// Whether all operators ask the first one's chain node, as in the devnet.
    pub one_node: bool,
    /// Makes the chain the limit.
    #[serde(skip)]
    pub full_chain: Option<Scenario>,
    /// Wakes many workflows at once.
    #[serde(skip)]
    pub burst: Option<Burst>,
    /// Whether it [counts round trips](crate::round_trips).
    pub counts_round_trips: bool,
    /// The quality of the connections in these slots.
    pub link_quality: LinkQuality,
    /// The distance to the endpoints, during the whole run.
    pub distance: Distance,
    /// The limits of all endpoints, during the whole run.
    pub provider: Option<Provider>,
    /// Whether nodes follow governance's announcements on the chain.
    pub has_announcements: bool,
    /// The slots for which operations are valid.
    pub validity_slots: u64,
    /// The base fee at the beginning, in wei per gas.
    pub base_fee: u128,
    /// The faults, with their times in milliseconds.
    pub happenings: Vec<(u64, FaultEvent)>,
    /// What authors do, in order.
    pub story: Vec<Step>,
}

/// The base fee without a fault, in wei per gas.
pub const USUAL_FEE: u128 = 1_000_000_000;
/// The most blocks that a reorganisation replaces. The aggregator waits for as many confirmations.
pub const DEEPEST: u64 = 2;
/// The slots for which a run may stay owed on a healthy network: operators may wait two periods for operations that they
/// approved, an edit waits for one, and a retry comes once in each.
pub const PATIENCE_SLOTS: u64 = 24;
/// The default validity, for which the simulator's numbers of slots are meant.
pub const VALIDITY_SLOTS: u64 = 3;

/// A pin lag in seconds with which pins are only known at a slot's start. With a longer one, operators work ahead.
const PIN_LAG: u64 = 1;
/// Ethereum's slot length and block time, and a longer pin lag, in seconds: operators do not see the last slot's effects.
const ETHEREUM: (u64, u64, u64) = (12, 12, 16);
/// Enough slots for a performer whose proposals are all wrong to be elected often enough to be detected.
const DETECTION_SLOTS: u64 = 40;
/// The consecutive requests that an operator makes while it starts.
const STARTING_ROUND_TRIPS: u64 = 30;

impl Default for Setting {
    /// Four operators with unlimited capacity, without faults.
    fn default() -> Self {
        Self { slower: Vec::new(), ..Self::calm(0) }
    }
}

impl Setting {
    /// The settings for a seed.
    #[must_use]
    pub fn of(seed: u64) -> Self {
        let mut setting = Self::with_faults(seed);
        setting.add_jobs_and_outages(&mut Random::new(seed, 27));
        setting.add_upgrade(&mut Random::new(seed, 31));
        setting.add_catching_up(&mut Random::new(seed, 37));
        setting.add_competition(&mut Random::new(seed, 40));
        setting.add_speeds(&mut Random::new(seed, 70));
        setting.add_owed_work(&mut Random::new(seed, 71));
        setting.add_postponement(&mut Random::new(seed, 61));
        setting.add_bridge(&mut Random::new(seed, 90));
        setting.add_mixing(&mut Random::new(seed, 91));
        setting.has_earlier_module = Random::new(seed, 80).happens(250);
        setting
    }

    /// The slots that the distance to its endpoint adds to an operator's start.
    #[must_use]
    pub fn remote_start_slots(&self) -> u64 {
        (STARTING_ROUND_TRIPS * self.distance.round_trip_ms).div_ceil(self.slot_seconds * 1_000)
    }

    /// A seed's operators, their common faults, and the authors' story.
    fn with_faults(seed: u64) -> Self {
        let (mut random, mut rare) = (Random::new(seed, 0), Random::new(seed, 4));
        let members = usize::try_from(random.within(4, 6)).unwrap_or(4);
        let (slots, slot_seconds, block_seconds) = (random.within(3, 7), random.within(2, 3), random.within(1, 2));
        let lag = if Random::new(seed, 7).happens(500) { slot_seconds + PIN_LAG } else { PIN_LAG };
        let usual = (slot_seconds, block_seconds, lag);
        let (slot_seconds, block_seconds, pin_lag) = if rare.happens(80) { ETHEREUM } else { usual };
        let mut setting = Self {
            seed,
            operators: members,
            members,
            standby: random.happens(250),
            workflows: random.within(2, 6),
            age: Age::draw(&mut Random::new(seed, 20)),
            slots,
            slot_seconds,
            block_seconds,
            pin_lag,
            link_quality: LinkQuality {
                loss: random.within(0, 60),
                delay_ms: random.within(5, 250),
                silence: random.within(0, 20),
            },
            ..Self::default()
        };
        if Random::new(seed, 25).happens(750) {
            setting.pin_lag = 0;
        }
        let mut teller = Random::new(seed, 23);
        let has_story = teller.happens(800);
        if has_story {
            (setting.slots, setting.workflows) = (slots + teller.within(4, 6), setting.workflows.min(4));
        }
        // At most a third of the power may lie.
        let most = (members as u64 - 1) / 3;
        let liars = random.within(0, most);
        for _ in 0..liars {
            let lies = [Lie::Contrary, Lie::TwoFaced, Lie::Forged, Lie::Invented, Lie::Silent];
            let at = setting.any(&mut random);
            let lie = lies[usize::try_from(random.within(0, 4)).unwrap_or(0)];
            let lie = if Random::new(seed, 60).happens(200) { Lie::Greedy } else { lie };
            if setting.liars.iter().all(|(liar, _)| *liar != at) {
                setting.liars.push((at, lie));
            }
        }
        if setting.liars.is_empty() && rare.happens(150) {
            // Each operation has a quorum, and most batches have none as a whole, so they are decided in parts.
            setting.liars = vec![(1, Lie::Dissenting(0)), (2, Lie::Dissenting(1))];
        }
        let end = setting.slots * slot_seconds * 1_000;
        for _ in 0..random.within(0, 6) {
            let begins = random.within(1_000, end - 1_000);
            let ends = begins + random.within(200, 8_000).min(end - begins);
            setting.add_fault(&mut random, begins, ends);
        }
        setting.add_features(&mut Random::new(seed, 3), end);
        setting.add_aggregator_kills(&mut rare, end);
        setting.add_common_faults(&mut Random::new(seed, 21), end);
        setting.add_gauge_forks(&mut Random::new(seed, 22), end);
        if has_story {
            setting.add_story(&mut teller, end);
        }
        setting.adds_source(&mut Random::new(seed, 26));
        setting.performs_badly(&mut Random::new(seed, 5));
        setting.returns_late(&mut Random::new(seed, 24));
        setting.mute = setting.standby && Random::new(seed, 6).happens(400);
        setting.happenings.sort_by_key(|(time, _)| *time);
        setting
    }

    /// Four operators on equal machines, without faults.
    #[must_use]
    pub fn calm(seed: u64) -> Self {
        Self {
            seed,
            operators: 4,
            members: 4,
            liars: Vec::new(),
            abstainer: None,
            has_traffic: false,
            standby: false,
            mute: false,
            seats: 0,
            workflows: 1,
            triggers: Triggers::default(),
            age: Age::default(),
            edition: EditionSpan::default(),
            has_earlier_module: false,
            slots: 8,
            slot_seconds: 2,
            block_seconds: 1,
            pin_lag: PIN_LAG,
            finality: FINALITY,
            unproved_state: false,
            is_healthy: false,
            slower: vec![1; 4],
            speeds: Vec::new(),
            check_percent: 0,
            remote_operator: None,
            one_node: false,
            full_chain: None,
            burst: None,
            counts_round_trips: false,
            link_quality: LinkQuality { loss: 0, delay_ms: 20, silence: 0 },
            distance: Distance::default(),
            provider: None,
            has_announcements: false,
            validity_slots: VALIDITY_SLOTS,
            base_fee: USUAL_FEE,
            happenings: Vec::new(),
            story: Vec::new(),
        }
    }

    /// Whether more is due than its machines or its chain can take.
    #[must_use]
    pub fn is_under_load(&self) -> bool {
        self.full_chain.is_some() || !self.slower.is_empty()
    }

    /// Seconds between two blocks of the second chain. The chains' blocks do not come together.
    #[must_use]
    pub fn source_block_seconds(&self) -> u64 {
        // Without a lag, that chain's pin needs its successor within the slot.
        if self.pin_lag == 0 { 1 } else { 3_u64.saturating_sub(self.block_seconds).clamp(1, self.slot_seconds) }
    }

    /// The second chain's pin lag. Operators do not wait for that pin's successor, so the lag covers a block, as in
    /// the presets.
    #[must_use]
    pub fn source_pin_lag(&self) -> u64 {
        self.pin_lag.max(self.source_block_seconds() + 1)
    }

    fn add_story(&mut self, random: &mut Random, end: u64) {
        let stage =
            Stage { ends: end.cast_signed() / 1_000, is_old: self.age.seconds > 0, has_source: self.triggers.source };
        self.story = story::draw(random, stage);
        // Just after a slot's start, a reorganisation can replace its pin.
        for _ in 0..random.within(0, 2) {
            let at = random.within(1, self.slots - 1) * self.slot_seconds * 1_000 + random.within(0, 900);
            self.happenings.push((at, FaultEvent::Reorganised(DEEPEST as usize, random.happens(300))));
        }
    }

    /// Lets governance add the second chain during the run.
    fn adds_source(&mut self, random: &mut Random) {
        if self.triggers.source && random.happens(600) {
            self.triggers.source_after = Some(random.within(1, self.slots - 1));
        }
    }

    /// In a few quiet networks, an operator misses a due time at which the others find nothing to do.
    fn returns_late(&mut self, random: &mut Random) {
        if self.liars.is_empty() && self.age.seconds == 0 && self.slot_seconds < 12 && random.happens(150) {
            let (at, due) = (self.any(random), 2 * self.slot_seconds);
            (self.slots, self.workflows) = (DETECTION_SLOTS, 0);
            self.story = story::idle_at(FIRST_SLOT + 2, due.cast_signed());
            self.happenings = vec![(1_000, FaultEvent::Kill(at)), (2_000 * due, FaultEvent::Start(at))];
        }
    }

    /// Lets an operator propose wrong operations only, in few networks, because that takes a long time.
    fn performs_badly(&mut self, random: &mut Random) {
        if self.liars.is_empty() && random.happens(120) {
            self.liars.push((self.any(random), Lie::Wrong));
            (self.slots, self.workflows) = (DETECTION_SLOTS, self.workflows.max(4));
        }
    }

    /// Draws the optional features: committees, other triggers, a second chain and jailed operators.
    fn add_features(&mut self, random: &mut Random, end: u64) {
        // With three seats, one liar among them could prevent every approval.
        let (least, most) = (3 + self.liars.len() as u64, self.members as u64 - 1);
        if random.happens(400) && least <= most {
            self.seats = u16::try_from(random.within(least, most)).unwrap_or_default();
        }
        let mut some = || random.happens(300);
        self.triggers = Triggers { events: some(), conditions: some(), source: some(), source_after: None };
        if random.happens(300) {
            // If an honest one were jailed while a new set is committed, liars could be a third of that set.
            let at = self.liars.first().map_or_else(|| self.any(random), |(liar, _)| *liar);
            let begins = random.within(1_000, end - 1_000);
            self.happenings.push((begins, FaultEvent::Jail(at, true)));
            self.happenings.push((random.within(begins, end), FaultEvent::Jail(at, false)));
        }
        if self.triggers.source && random.happens(500) {
            let depth = usize::try_from(random.within(1, DEEPEST)).unwrap_or(1);
            self.happenings.push((random.within(1_000, end), FaultEvent::SourceReorganised(depth)));
        }
        if self.triggers.source && random.happens(300) {
            self.happenings.push((random.within(1_000, end), FaultEvent::SourceHalts(random.within(1, 6))));
        }
    }

    fn any(&self, random: &mut Random) -> usize {
        usize::try_from(random.within(1, self.members as u64)).unwrap_or(1)
    }
}

#[cfg(test)]
mod tests {
    use ditto_model::Schedule;

    use super::*;
    use crate::chain::token::Change;
    use crate::story::Act;
    use crate::workflows::{Script, Spec};

    fn mixes(setting: &Setting, has: fn(i64) -> bool) -> bool {
        setting.happenings.iter().any(|(_, what)| matches!(what, FaultEvent::Mixes(Some(mixing)) if has(mixing.blocks)))
    }

    #[test]
    fn the_seeds_of_a_test_have_each_of_the_choices() {
        let all: Vec<Setting> = (1..=200).map(Setting::of).collect();
        let some = |has: fn(&Setting) -> bool| all.iter().filter(|setting| has(setting)).count();
        let jails = |setting: &Setting| setting.happenings.iter().any(|(_, what)| matches!(what, FaultEvent::Jail(..)));
        let dissents = |setting: &Setting| matches!(setting.liars.first(), Some((_, Lie::Dissenting(_))));
        let performs_badly = |setting: &Setting| matches!(setting.liars.first(), Some((_, Lie::Wrong)));
        let is_killed = |setting: &Setting| {
            setting.happenings.iter().filter(|(_, what)| *what == FaultEvent::Kill(0)).count() >= 10
        };
        let is_cut_off = |setting: &Setting| {
            setting.happenings.iter().any(|(_, what)| matches!(what, FaultEvent::SourceOutage(1..)))
        };
        let is_lost = |setting: &Setting| matches!(setting.happenings.last(), Some((_, FaultEvent::Kill(0))));
        let logs = |has: fn(&LogFaults) -> bool| {
            let faults = all.iter().flat_map(|setting| &setting.happenings);
            faults.filter(|(_, what)| matches!(what, FaultEvent::Logs(logs) if has(logs))).count()
        };
        let in_story =
            |has: &dyn Fn(&Act) -> bool| all.iter().filter(|of| of.story.iter().any(|step| has(&step.act))).count();
        let acts = |has: fn(&Act) -> bool| in_story(&has);
        let publishes = |has: fn(&Spec) -> bool| in_story(&|act| matches!(act, Act::Publish(_, spec) if has(spec)));
        for (what, count) in [
            ("old workflows", some(|setting| setting.age.seconds > 0)),
            ("remote endpoints", some(|setting| setting.distance.round_trip_ms > 0)),
            ("upgrades behind a provider", some(|setting| setting.provider.is_some())),
            ("the earlier module", some(|setting| setting.has_earlier_module)),
            ("healthy networks", some(|setting| setting.is_healthy)),
            ("slow finality", some(|setting| setting.finality > FINALITY)),
            ("outages of the second chain", some(is_cut_off)),
            ("a payment for each event", publishes(|spec| spec.script == Script::EachEvent)),
            ("lists", publishes(|spec| spec.script == Script::List)),
            ("skipping", publishes(|spec| spec.version.skips_failures)),
            ("budgets", publishes(|spec| spec.version.per_run > 0)),
            ("refused payments", acts(|act| matches!(act, Act::Token(_, Change::Refuse(Some(_)))))),
            ("stopped tokens", acts(|act| matches!(act, Act::Token(_, Change::Stop(Some(_)))))),
            ("swapped ids", acts(|act| matches!(act, Act::Swap(..)))),
            ("cancellations", acts(|act| matches!(act, Act::Cancel(_)))),
            ("pauses", acts(|act| matches!(act, Act::Pause(..)))),
            ("empty deposits", acts(|act| matches!(act, Act::Drain(..)))),
            ("backlogs", acts(|act| matches!(act, Act::Emit(_, _, 500..)))),
            ("signed values", acts(|act| matches!(act, Act::Sign(..)))),
            ("paymasters", publishes(|spec| spec.paymaster.is_some())),
            ("counts", publishes(|spec| spec.version.count > 0)),
            ("intervals", publishes(|spec| spec.version.interval > 0)),
            ("no late runs", publishes(|spec| spec.version.late_hours == 0)),
            ("a later start", publishes(|spec| spec.version.valid_after > 0)),
            ("crossings", publishes(|spec| spec.version.condition.is_some_and(|of| of.once_per_crossing))),
            ("state", publishes(|spec| spec.version.keeps_state)),
            (
                "time zones",
                publishes(|spec| matches!(spec.version.schedule, Some(Schedule::Daily { offset: 1.., .. }))),
            ),
            (
                "declared zone rules",
                publishes(
                    |spec| matches!(spec.version.schedule, Some(Schedule::Daily { offset, .. }) if offset == crate::workflows::DECLARED_ZONE.1),
                ),
            ),
            ("the default wait", publishes(|spec| spec.version.has_default_wait)),
            ("answers from earlier blocks", some(|setting| mixes(setting, |blocks| blocks < 0))),
            ("answers from later blocks", some(|setting| mixes(setting, |blocks| blocks > 0))),
            ("late logs", logs(|logs| logs.late > 0)),
            ("pruned logs", logs(|logs| logs.pruned > 0)),
            ("committees", some(|setting| setting.seats > 0)),
            ("committees with liars", some(|setting| setting.seats > 0 && !setting.liars.is_empty())),
            ("events", some(|setting| setting.triggers.events)),
            ("conditions", some(|setting| setting.triggers.conditions && setting.workflows >= 3)),
            ("a second chain", some(|setting| setting.triggers.source)),
            ("a chain that is added", some(|setting| setting.triggers.source_after.is_some())),
            ("jailed operators", some(jails)),
            ("Ethereum's times", some(|setting| setting.slot_seconds == 12)),
            ("operators that dissent", some(dissents)),
            ("performers that are always wrong", some(performs_badly)),
            ("an aggregator that is killed again and again", some(is_killed)),
            ("an aggregator that is killed for good", some(is_lost)),
            ("an aggregator that submits nothing", some(|setting| setting.mute)),
        ] {
            assert!((10..150).contains(&count), "{count} of 200 have {what}");
        }
    }
}
