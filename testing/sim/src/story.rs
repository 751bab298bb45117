//! Draws what authors and other users do during a run: publications, edits, pauses, deposits and events.

use std::fmt;

use ditto_model::{Condition, Filter, Schedule, Version};
use serde::Deserialize;

use crate::chain::token::Change;
use crate::chain::{FINALITY, SELECTIVE, SOURCE, SPONSORS, TARGET};
use crate::os::BEGINNING;
use crate::random::Random;
use crate::workflows::{DECLARED_ZONE, LEAST, Script, Spec, ZONES};

/// The first name of a story's workflows. Lower ones belong to the steady workflows.
pub const FIRST_NAME: u64 = 10_000;
/// Events have one of this many topics.
pub const TOPICS: u64 = 3;
/// The oldest second of a new network at which a workflow can be published.
pub const EARLY: i64 = -32;
const HOUR: i64 = 3_600;
/// With `late_hours = 0`, events of this age wait only until the pins reach the run's beginning.
const EXPIRING: i64 = 330;

/// An action, at a second since the run's beginning.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub second: i64,
    pub act: Act,
}

/// Each number is a workflow's name, unless stated otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub enum Act {
    /// Publishes a version: the first one, an edit, or one after a cancellation.
    Publish(u64, Box<Spec>),
    Cancel(u64),
    Pause(u64, bool),
    /// Empties the account's deposit, or refills it.
    Drain(u64, bool),
    /// Signs a feed's value for these Unix seconds, and delivers it.
    Sign(u64, u64, u64),
    /// Emits events in one block: on this chain, with this topic, so many.
    Emit(u64, u64, u64),
    /// Changes what the token does for the account.
    Token(u64, Change),
    /// Replaces the block that published two workflows by one with the other order, so that they swap their ids.
    Swap(u64, u64),
    /// Announces the curator's next release, with this `max_value`.
    Announce(u64),
    /// Withdraws the curator's last release.
    Withdraw,
}

/// The time and the means that a story has.
#[derive(Clone, Copy, Debug)]
pub struct Stage {
    pub ends: i64,
    pub is_old: bool,
    pub has_source: bool,
}

fn unix(second: i64) -> u64 {
    BEGINNING.saturating_add_signed(second)
}

/// Draws the steps of one to three workflows.
pub fn draw(random: &mut Random, stage: Stage) -> Vec<Step> {
    let mut teller = Teller { random, stage, steps: Vec::new() };
    for name in FIRST_NAME..FIRST_NAME + teller.random.within(1, 3) {
        match teller.random.within(0, 9) {
            0..3 if name == FIRST_NAME => teller.backlog(name),
            3 => teller.past(name),
            _ => teller.life(name),
        }
    }
    teller.steps.sort_by_key(|step| step.second);
    // Half of the workflows that always pay declare their calls.
    let draw = teller.steps.len() as u64;
    for step in &mut teller.steps {
        if let Act::Publish(name, spec) = &mut step.act
            && spec.script == Script::Pays
            && (draw + *name).is_multiple_of(2)
        {
            spec.script = Script::Steps;
        }
    }
    teller.steps
}

/// Five workflows that are due once, in this slot. They have nothing to do then, and would act in a retry.
#[must_use]
pub fn idle_at(slot: u64, second: i64) -> Vec<Step> {
    let publish = |name| {
        let mut spec = Spec { script: Script::IdleUntil(unix(second + 1)), ..Spec::new(name) };
        spec.version.schedule = Some(Schedule::Every { slots: 10 * slot, phase: slot });
        Step { second: EARLY, act: Act::Publish(name, spec.into()) }
    };
    (FIRST_NAME..FIRST_NAME + 5).map(publish).collect()
}

struct Teller<'a> {
    random: &'a mut Random,
    stage: Stage,
    steps: Vec<Step>,
}

impl Teller<'_> {
    fn at(&mut self, second: i64, act: Act) {
        if second < self.stage.ends {
            self.steps.push(Step { second, act });
        }
    }

    fn seconds(&mut self, least: u64, most: u64) -> i64 {
        self.random.within(least, most).cast_signed()
    }

    fn first_second(&mut self) -> i64 {
        if self.random.happens(600) { EARLY } else { 1 }
    }

    /// A workflow with any triggers and options, whose author keeps changing it.
    fn life(&mut self, name: u64) {
        let mut second = self.first_second();
        let script = self.random.pick(&[Script::Usual, Script::Pays, Script::Pays, Script::Discards]);
        let paymaster = self.random.happens(300).then(|| self.random.pick(&SPONSORS));
        // Until its first operation, such a paymaster's workflow gets only rare runs, and an idle one would use them up.
        let script = if paymaster == Some(SELECTIVE) { Script::Pays } else { script };
        let mut spec = Spec { version: self.version(second), script, paymaster, ..Spec::new(name) };
        self.at(second, Act::Publish(name, spec.clone().into()));
        if spec.version.follows_feed {
            let next = self.stage.ends - self.seconds(2, 12);
            self.at(second.max(0) + 1, Act::Sign(name, unix(0), unix(next)));
            self.at(next - 2, Act::Sign(name, unix(next), unix(HOUR)));
        }
        second = second.max(0);
        for _ in 0..self.random.within(0, 4) {
            second += self.seconds(2, 9);
            let later = (second + self.seconds(2, 9)).min(self.stage.ends - 1);
            let (stops, resumes) = match self.random.within(0, 7) {
                0 | 1 => (Act::Cancel(name), Act::Publish(name, spec.clone().into())),
                2 => (Act::Pause(name, true), Act::Pause(name, false)),
                3 if paymaster.is_none() => (Act::Drain(name, true), Act::Drain(name, false)),
                _ => {
                    self.edit(&mut spec.version, second);
                    self.at(second, Act::Publish(name, spec.clone().into()));
                    continue;
                }
            };
            self.at(second, stops);
            if later > second && self.random.happens(850) {
                self.at(later, resumes);
            }
            second = later.max(second);
        }
    }

    /// More events than a run receives, and an edit while the rest waits.
    fn backlog(&mut self, name: u64) {
        let mut spec = Spec { script: self.random.pick(&[Script::Usual, Script::Pays]), ..Spec::new(name) };
        spec.version.filters = self.filters();
        // The edit widens the filter, narrows it, or does both.
        let edits: [(&[u64], &[u64]); 5] = [(&[0], &[0, 1]), (&[0], &[]), (&[], &[0]), (&[], &[2]), (&[0, 1], &[1, 2])];
        let (before, after) = self.random.pick(&edits);
        spec.version.filters[0].topics = before.into();
        (spec.version.count, spec.version.interval) = self.random.pick(&[(0, 0), (0, 12), (0, 3_600), (1, 0)]);
        self.at(EARLY, Act::Publish(name, spec.clone().into()));
        let (chain, second) = (spec.version.filters[0].chain, self.seconds(0, 3));
        for (topic, least) in [(1, 1), (0, 501), (2, 1)] {
            let count = self.random.within(least, least + 20);
            self.at(second, Act::Emit(chain, topic, count));
        }
        spec.version.filters[0].topics = after.into();
        (spec.version.count, spec.version.interval) = (0, 0);
        let edited = second + self.seconds(6, 14);
        self.at(edited, Act::Publish(name, spec.into()));
    }

    /// Events from before the operators' start. The run begins at a full hour.
    fn past(&mut self, name: u64) {
        let ages: &[i64] = if self.stage.is_old { &[26 * HOUR, 2 * HOUR, HOUR, 420, 240, 4] } else { &[-EARLY - 8, 4] };
        let mut spec = Spec { script: Script::Pays, ..Spec::new(name) };
        spec.version.filters = vec![Filter { chain: TARGET, topics: Vec::new() }];
        spec.version.late_hours = self.random.pick(&[0, 0, 1, 24]);
        spec.version.schedule = self.random.happens(300).then(|| self.schedule());
        self.at(-ages[0] - 8, Act::Publish(name, spec.into()));
        // A backlog whose events expire a few slots after its first run.
        let burst = (self.stage.is_old && self.random.happens(600)).then_some(EXPIRING);
        for age in ages {
            self.at(-age, Act::Emit(TARGET, 0, 1));
        }
        if let Some(age) = burst {
            self.at(-age, Act::Emit(TARGET, 0, 501));
        }
    }

    fn version(&mut self, second: i64) -> Version {
        let mut version = Version { late_hours: self.random.pick(&[0, 1, 24, 24]), ..Version::default() };
        let kind = self.random.within(0, 9);
        if kind < 5 {
            version.filters = self.filters();
            version.any_event = self.random.happens(500);
        }
        if matches!(kind, 4..7) {
            version.schedule = Some(self.schedule());
        }
        if matches!(kind, 7 | 8) || self.random.happens(150) {
            let once_per_crossing = kind >= 5 && self.random.happens(600);
            version.condition = Some(Condition { chain: self.chain(), at_least: LEAST, once_per_crossing });
        }
        if kind == 9 {
            (version.follows_feed, version.schedule) = (true, Some(Schedule::Every { slots: 1, phase: 0 }));
        }
        version.keeps_state = self.random.happens(250);
        self.limits(&mut version, second);
        // Drawn from the other values, so that it changes no other part of a seed's story.
        let draw = crate::random::mix(second.cast_unsigned() ^ (kind << 32) ^ (version.late_hours << 40));
        if !version.follows_feed && draw.is_multiple_of(4) {
            // An age below the chain's time to finality asks only for confirmations.
            version.finality = 1 + draw / 4 % (FINALITY + 5);
        }
        version
    }

    fn limits(&mut self, version: &mut Version, second: i64) {
        let mut some =
            |per_mille, least, most| if self.random.happens(per_mille) { self.random.within(least, most) } else { 0 };
        (version.count, version.interval) = (some(250, 1, 3), some(250, 3, 14));
        let [after, until] = [some(200, 4, 12), some(100, 13, 24)];
        [version.valid_after, version.valid_until] = [after, until].map(|seconds| match seconds {
            0 => 0,
            _ => unix(second.max(0)) + seconds,
        });
    }

    /// Changes one part, all of them, or none.
    fn edit(&mut self, version: &mut Version, second: i64) {
        match self.random.within(0, 5) {
            0 | 1 if !version.filters.is_empty() => version.filters = self.filters(),
            0 | 1 if version.schedule.is_some() && !version.follows_feed => version.schedule = Some(self.schedule()),
            2 | 3 => self.limits(version, second),
            4 if !version.follows_feed => *version = Version { follows_feed: false, ..self.version(second) },
            _ => {}
        }
    }

    fn schedule(&mut self) -> Schedule {
        if self.random.happens(330) {
            let (_, offset) = if self.random.happens(450) { DECLARED_ZONE } else { self.random.pick(&ZONES) };
            return Schedule::Daily { minute: (BEGINNING / 60 + offset) % 1_440, offset };
        }
        let slots = self.random.pick(&[1, 2, 3, 7, 12]);
        Schedule::Every { slots, phase: self.random.within(0, slots - 1) }
    }

    fn filters(&mut self) -> Vec<Filter> {
        let count = if self.random.happens(300) { 2 } else { 1 };
        (0..count).map(|_| Filter { chain: self.chain(), topics: self.topics() }).collect()
    }

    fn topics(&mut self) -> Vec<u64> {
        (0..TOPICS).filter(|_| self.random.happens(400)).collect()
    }

    fn chain(&mut self) -> u64 {
        if self.stage.has_source && self.random.happens(500) { SOURCE } else { TARGET }
    }
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let second = |time: &u64| time.cast_signed() - BEGINNING.cast_signed();
        match self {
            Self::Publish(name, spec) => write!(f, "publish {name}: {}", describe(spec).join(", ")),
            Self::Cancel(name) => write!(f, "cancel {name}"),
            Self::Pause(name, pauses) => write!(f, "{} {name}", if *pauses { "pause" } else { "resume" }),
            Self::Drain(name, drains) => {
                write!(f, "{} the deposit of {name}", if *drains { "empty" } else { "refill" })
            }
            Self::Sign(name, from, until) => {
                write!(f, "deliver a value to {name}, for {} to {} s", second(from), second(until))
            }
            Self::Emit(chain, topic, count) => write!(f, "emit {count} events with topic {topic} on chain {chain}"),
            Self::Swap(one, other) => write!(f, "reorganise, so that {one} and {other} swap their ids"),
            Self::Announce(max_value) => write!(f, "announce a release with max_value {max_value}"),
            Self::Withdraw => write!(f, "withdraw the last release"),
            Self::Token(name, change) => write!(f, "change the token of {name}: {change:?}"),
        }
    }
}

/// The triggers and options of a version that differ from the defaults.
fn describe(Spec { version, paymaster, script, .. }: &Spec) -> Vec<String> {
    let mut parts: Vec<String> = version.filters.iter().map(|filter| format!("{filter:?}")).collect();
    parts.extend(version.schedule.map(|schedule| format!("{schedule:?}")));
    parts.extend(version.condition.map(|condition| format!("{condition:?}")));
    parts.extend(paymaster.map(|paymaster| format!("paymaster {paymaster:#}")));
    let flags = [
        ("any_event", version.any_event),
        ("overlap", version.overlap),
        ("the default wait", version.has_default_wait),
        ("a grant", version.has_grant),
        ("a feed", version.follows_feed),
        ("state", version.keeps_state),
        ("skipping", version.skips_failures),
        ("pauses after reverts", version.urgency.pauses),
    ];
    parts.extend(flags.iter().filter(|(_, is_set)| *is_set).map(|(name, _)| (*name).to_owned()));
    let [after, until] = [version.valid_after, version.valid_until].map(|time| time.saturating_sub(BEGINNING));
    let numbers = [
        ("per_run", version.per_run),
        ("oversized", version.oversized),
        ("per_day", version.per_day),
        ("max_value", version.max_value),
        ("a curator with notice", version.notice.unwrap_or(0)),
        ("tip", version.urgency.tip),
        ("spare gas", version.urgency.spare_gas),
        ("count", version.count),
        ("interval", version.interval),
        ("valid_after", after),
        ("valid_until", until),
    ];
    parts.extend(numbers.iter().filter(|(_, number)| *number != 0).map(|(name, number)| format!("{name} {number}")));
    parts.extend((version.finality != 0).then(|| format!("triggers wait {} s", version.finality)));
    parts.push(format!("late_hours {}, script {script:?}", version.late_hours));
    parts
}
