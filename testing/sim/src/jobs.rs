//! Draws the stories of jobs that pay many events or items, and what gets in their way.

use ditto_model::{Condition, Filter, Schedule, Version};

use crate::chain::token::{Change, Refusal, Stop};
use crate::chain::{FINALITY, SOURCE, TARGET};
use crate::random::Random;
use crate::story::{Act, EARLY, FIRST_NAME, Step};
use crate::workflows::{LEAST, Script, Spec};

const DAY: u64 = 86_400;
/// The sizes of bursts and lists: two to four operations.
const SMALLEST: u64 = 13;
const LARGEST: u64 = 40;
/// Ages of events in days, on both sides of `late_hours` and of the longest wait.
const AGES: [u64; 5] = [120, 89, 30, 6, 1];

/// The time and the means that jobs have.
#[derive(Clone, Copy, Debug)]
pub struct Stage {
    /// The slot in which the run begins.
    pub first_slot: u64,
    pub slot_seconds: u64,
    /// The slots in which authors act.
    pub slots: u64,
    /// The network's age, in seconds.
    pub age: u64,
    pub has_source: bool,
}

/// Draws the steps of one or two jobs.
pub fn draw(random: &mut Random, stage: Stage) -> Vec<Step> {
    let mut teller = Teller { random, stage, steps: Vec::new(), name: FIRST_NAME };
    for name in FIRST_NAME..FIRST_NAME + teller.random.within(1, 2) {
        teller.name = name;
        match teller.random.within(0, 9) {
            0..4 if stage.age > 0 => teller.long_wait(),
            0..5 => teller.orders(),
            _ => teller.payroll(),
        }
    }
    teller.steps.sort_by_key(|step| step.second);
    teller.steps
}

/// A frequent and a rare payment that are published for the block of this second, and then swap their ids.
#[must_use]
pub fn twins(second: i64) -> Vec<Step> {
    let names = [FIRST_NAME + 2, FIRST_NAME + 3];
    let publish = |name, slots| {
        // Declared calls need no script, which would have to know the fork.
        let mut spec = Spec { script: Script::Steps, ..Spec::new(name) };
        spec.version.schedule = Some(Schedule::Every { slots, phase: 0 });
        Step { second: second - 1, act: Act::Publish(name, spec.into()) }
    };
    let swap = Step { second: second + 1, act: Act::Swap(names[0], names[1]) };
    vec![publish(names[0], 1), publish(names[1], 365 * DAY), swap]
}

struct Teller<'a> {
    random: &'a mut Random,
    stage: Stage,
    steps: Vec<Step>,
    /// The job that is being drawn.
    name: u64,
}

impl Teller<'_> {
    /// Bursts of events that are paid one by one.
    fn orders(&mut self) {
        let script = self.random.pick(&[Script::EachEvent, Script::EachEvent, Script::EventItems]);
        let mut version = self.options();
        let filter = self.filter();
        let chain = filter.chain;
        version.filters.push(filter);
        if self.random.happens(200) {
            version.schedule = Some(self.schedule(&[3, 7]));
        }
        if self.random.happens(120) {
            version.condition = Some(self.condition(false));
        }
        if self.random.happens(300) {
            version.finality = self.random.within(FINALITY - 1, FINALITY + 2);
        }
        self.job(&Spec { version, script, ..Spec::new(self.name) });
        for _ in 0..self.random.within(1, 2) {
            let second = self.second_after(EARLY, 3);
            let size = self.random.within(SMALLEST, LARGEST);
            self.at(second, Act::Emit(chain, 0, size));
        }
    }

    /// A list that changes while it is paid. A schedule, an event or a condition wakes its script.
    fn payroll(&mut self) {
        let mut version = self.options();
        match self.random.within(0, 5) {
            0..4 => version.schedule = Some(self.schedule(&[3, 12, 12, 100])),
            4 => version.filters.push(self.filter()),
            _ => {
                let once_per_crossing = self.random.happens(500);
                version.condition = Some(self.condition(once_per_crossing));
                // Otherwise the job would never rest.
                version.count = version.count.max(u64::from(!once_per_crossing));
            }
        }
        if let Some(Schedule::Every { slots, .. }) = version.schedule.filter(|_| version.interval != 0) {
            // As in "daily, and at most once a day".
            version.interval = slots * self.stage.slot_seconds;
        }
        if version.schedule.is_some() && self.random.happens(200) {
            version.condition = Some(self.condition(false));
        }
        let mut list: Vec<u64> = (3..3 + self.random.within(SMALLEST, LARGEST)).collect();
        self.change(EARLY, Change::List(list.clone()));
        self.job(&Spec { version, script: Script::List, ..Spec::new(self.name) });
        let mut second = EARLY;
        if self.random.happens(500) {
            // Every position changes.
            list.extend(100..100 + self.random.within(0, 6));
            list.reverse();
            second = self.second_after(second, 6);
            self.change(second, Change::List(list.clone()));
        }
        if self.random.happens(400) {
            let kept = self.random.pick(&[3, list.len() / 2, list.len() - 1]);
            list.drain(..list.len() - kept);
            second = self.second_after(second, 6);
            self.change(second, Change::List(list));
        }
    }

    /// Events that wait for days or months, until a rare due time or a condition.
    fn long_wait(&mut self) {
        let mut version = Version { late_hours: self.random.pick(&[0, 24]), ..Version::default() };
        version.filters.push(Filter { chain: TARGET, topics: vec![0] });
        if self.random.happens(600) {
            let slots = self.random.pick(&[7, 91]) * DAY / self.stage.slot_seconds;
            version.schedule = Some(self.schedule(&[slots]));
        } else {
            version.condition = Some(self.condition(false));
        }
        let age = self.stage.age;
        let spec = Spec { version, script: Script::EachEvent, ..Spec::new(self.name) };
        self.at(-age.cast_signed(), Act::Publish(self.name, spec.clone().into()));
        if self.random.happens(400) {
            // Publishing it again keeps the events waiting.
            self.at(EARLY, Act::Publish(self.name, spec.into()));
        }
        for seconds in AGES.map(|days| days * DAY + DAY / 2).into_iter().filter(|seconds| *seconds < age) {
            let size = self.random.within(1, 8);
            self.at(-seconds.cast_signed(), Act::Emit(TARGET, 0, size));
        }
    }

    /// Publishes a job, and draws what its token and its author do afterwards.
    fn job(&mut self, spec: &Spec) {
        self.at(EARLY, Act::Publish(self.name, spec.clone().into()));
        if self.random.happens(if spec.version.skips_failures { 800 } else { 300 }) {
            self.refusals();
        }
        if self.random.happens(250) {
            let stop = self.random.pick(&[Stop::NoFunds, Stop::Paused]);
            let stops = self.second_after(EARLY, 6);
            let resumes = self.second_after(stops, 8);
            self.change(stops, Change::Stop(Some(stop)));
            self.change(resumes, Change::Stop(None));
        }
        if self.random.happens(500) {
            self.edit(spec.clone());
        }
    }

    /// Lets the token refuse some payees: from the start, or after a dry run may have passed.
    fn refusals(&mut self) {
        let kinds = [Refusal::Reverts, Refusal::Reverts, Refusal::ReturnsFalse, Refusal::OnChain, Refusal::OnEvenForks];
        let how = self.random.pick(&kinds);
        let is_late = how == Refusal::Reverts && self.random.happens(600);
        let second = if is_late { self.second_after(EARLY, 5) } else { EARLY };
        let every = self.random.pick(&[1, 3, 7, 11]);
        self.change(second, Change::Refuse(Some((every, how))));
        if self.random.happens(400) {
            let ends = self.second_after(second, 10);
            self.change(ends, Change::Refuse(None));
        }
    }

    /// Publishes a job again, unchanged, with an edit or after a cancellation: often in the middle of a run.
    fn edit(&mut self, mut spec: Spec) {
        let mut second = self.second_after(EARLY, 7);
        match self.random.within(0, 5) {
            0 => {
                self.at(second, Act::Cancel(self.name));
                second = self.second_after(second, 2);
            }
            1 => spec.version.skips_failures = true,
            2 if spec.script == Script::EachEvent => spec.version.filters[0].topics = vec![0, 1],
            _ => {}
        }
        self.at(second, Act::Publish(self.name, spec.into()));
    }

    fn options(&mut self) -> Version {
        let mut version = Version { late_hours: self.random.pick(&[0, 24]), ..Version::default() };
        version.skips_failures = self.random.happens(500);
        version.per_run = self.sometimes(300, 5, LARGEST);
        version.count = self.sometimes(250, 1, 2);
        version.interval = self.sometimes(250, 3, 12) * self.stage.slot_seconds;
        // The budget's rules allow only transfers.
        version.keeps_state = self.random.happens(200) && version.per_run == 0;
        version
    }

    /// A schedule with one of these periods, which is due early in the run.
    fn schedule(&mut self, periods: &[u64]) -> Schedule {
        let slots = self.random.pick(periods);
        let due = self.stage.first_slot + self.random.within(2, 4);
        Schedule::Every { slots, phase: due % slots }
    }

    fn condition(&mut self, once_per_crossing: bool) -> Condition {
        // Some always hold, so that a missed due time has no excuse.
        let at_least = if !once_per_crossing && self.random.happens(400) { 0 } else { LEAST };
        Condition { chain: self.chain(), at_least, once_per_crossing }
    }

    fn filter(&mut self) -> Filter {
        Filter { chain: self.chain(), topics: self.random.pick(&[vec![0], Vec::new()]) }
    }

    fn chain(&mut self) -> u64 {
        if self.stage.has_source && self.random.happens(500) { SOURCE } else { TARGET }
    }

    /// A number in this range, or mostly 0.
    fn sometimes(&mut self, per_mille: u64, least: u64, most: u64) -> u64 {
        if self.random.happens(per_mille) { self.random.within(least, most) } else { 0 }
    }

    /// A second of the run, up to this many slots after another.
    fn second_after(&mut self, second: i64, slots: u64) -> i64 {
        second.max(0) + self.random.within(2, slots * self.stage.slot_seconds).cast_signed()
    }

    fn change(&mut self, second: i64, change: Change) {
        self.at(second, Act::Token(self.name, change));
    }

    fn at(&mut self, second: i64, act: Act) {
        if second < (self.stage.slots * self.stage.slot_seconds).cast_signed() {
            self.steps.push(Step { second, act });
        }
    }
}
