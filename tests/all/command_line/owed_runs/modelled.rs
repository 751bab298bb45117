//! Drives random histories through `workflow test` and the reference model, and compares their executions.
//!
//! The model says in which slots a run is owed. A run is attempted in its first such slot if that has a block, and in
//! each slot in which the test is called. Only a call executes it.

use alloy::primitives::{Bytes, U64};
use alloy::sol_types::SolCall;
use ditto_model::{
    Action, Block, Effect, Event, Execution, Filter, History, Part, Patience, Schedule, Version, Violation, Workflow,
};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{ANVIL_ID, GATE, GENESIS, INBOX, Project, SLOT_SECONDS, mintCall, on_event, quantity};

/// The slots between two retries. An edit waits this long for its predecessor's operations.
const PERIOD: u64 = 5;
/// The script's answer changes after this many slots, and with each mint to [`GATE`].
const PHASE_SLOTS: u64 = 4;
const HOUR: u64 = 3_600;

#[derive(Clone, Copy, Debug)]
enum Triggers {
    Event { interval: u64 },
    Every { slots: u64 },
    Both { slots: u64 },
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Event,
    /// Changes the state that the script reads.
    Toggle,
    Jump {
        seconds: u64,
    },
    Call,
    /// A call with a changed script.
    Edit,
}

/// An execution: its version, its slot, and one bit for each of its events.
type Executed = (u64, u64, u64);

impl Triggers {
    fn manifest(self) -> String {
        let on_event = on_event(ANVIL_ID);
        let triggers = match self {
            Self::Event { interval: 0 } => on_event,
            Self::Event { interval } => format!("interval = {interval}\n{on_event}"),
            Self::Every { slots } => format!("[[triggers]]\nevery = {slots}\n"),
            Self::Both { slots } => format!("[[triggers]]\nevery = {slots}\n{on_event}"),
        };
        format!("late_hours = 1\n{triggers}")
    }

    fn version(self) -> Version {
        let filters = vec![Filter { chain: ANVIL_ID, topics: Vec::new() }];
        let every = |slots| Some(Schedule::Every { slots, phase: 0 });
        let version = Version { late_hours: 1, ..Version::default() };
        match self {
            Self::Event { interval } => Version { filters, interval, ..version },
            Self::Every { slots } => Version { schedule: every(slots), ..version },
            Self::Both { slots } => Version { filters, schedule: every(slots), ..version },
        }
    }
}

/// The model, with a record of empty runs as operators keep it.
struct Reference {
    history: History,
    workflow: Workflow,
    version: Version,
    id: u64,
    /// The first slot in which the present version acts.
    first_turn: u64,
    /// The earlier slots have had their attempts.
    next_slot: u64,
}

impl Reference {
    fn new(version: Version) -> Self {
        let history = History {
            genesis: GENESIS,
            slot_seconds: SLOT_SECONDS,
            pin_lag: 1,
            chains: [(ANVIL_ID, Vec::new())].into(),
            period: PERIOD,
            ..History::default()
        };
        Self { history, workflow: Workflow::default(), version, id: 0, first_turn: 0, next_slot: 1 }
    }

    fn blocks(&self) -> &[Block] {
        &self.history.chains[&ANVIL_ID]
    }

    /// Adds anvil's new blocks. The last one has these events, and leaves this balance of [`GATE`].
    async fn follow(&mut self, project: &Project, events: Vec<Event>, gate: u64) {
        let head = quantity(&project.anvil.ask("eth_blockNumber", json!([])).await);
        let blocks = self.history.chains.get_mut(&ANVIL_ID).unwrap();
        let value = blocks.last().map_or(0, |block| block.value);
        for number in blocks.len() as u64..=head {
            blocks.push(Block { time: project.time_of(json!(U64::from(number))).await, events: Vec::new(), value });
        }
        let last = blocks.last_mut().unwrap();
        last.events.extend(events);
        last.value = gate;
    }

    fn publish(&mut self, time: u64) {
        let slot = first_showing(time);
        self.attempt_before(slot);
        self.id += 1;
        self.first_turn = if self.id == 1 { slot } else { slot + PERIOD };
        let version = self.version.clone();
        // Operators attempt the waiting events again for a new version.
        if version.schedule.is_none() {
            self.workflow.empty_runs.clear();
        }
        self.workflow.actions.push((time, Action::Publish { id: self.id, version, prepared: time }));
    }

    /// The due time and the number of events of the run that is owed in a slot.
    fn owed(&self, slot: u64) -> Option<(u64, usize)> {
        if slot < self.first_turn {
            return None;
        }
        match self.history.judge(&self.workflow, &Patience { healthy: slot..slot + 1, slots: 0, max_age: u64::MAX }) {
            Ok(()) => None,
            Err(Violation::Lost { due, events, .. }) => Some((due, events)),
            Err(violation) => panic!("the model refuses its own executions: {violation:?}"),
        }
    }

    fn seen_in(&self, slot: u64) -> impl Iterator<Item = &Block> {
        self.blocks().iter().filter(move |block| first_showing(block.time) <= slot)
    }

    fn script_acts(&self, slot: u64) -> bool {
        let gate = self.seen_in(slot).last().unwrap().value;
        (gate + slot / PHASE_SLOTS) % 2 == 1
    }

    /// Makes the first attempts in the slots between two calls.
    fn attempt_before(&mut self, end: u64) {
        let mut slots = Vec::from_iter(self.blocks().iter().map(|block| first_showing(block.time)));
        slots.retain(|slot| (self.next_slot..end).contains(slot));
        slots.dedup();
        for slot in slots {
            let due = |slot| self.owed(slot).map(|(due, _)| due);
            let is_first = due(slot).is_some() && due(slot) != due(slot - 1);
            if is_first && !self.script_acts(slot) {
                self.workflow.empty_runs.push(slot);
            }
        }
        self.next_slot = end;
    }

    fn call(&mut self, slot: u64) -> Option<Executed> {
        self.attempt_before(slot);
        let (_, count) = self.owed(slot)?;
        if !self.script_acts(slot) {
            self.workflow.empty_runs.push(slot);
            return None;
        }
        let mut events = Vec::from_iter(self.seen_in(slot).flat_map(|block| &block.events).map(|event| event.id));
        events.drain(..events.len() - count);
        let bits = events.iter().map(|id| 1 << id).sum();
        self.workflow.executions.push(Execution {
            id: self.id,
            slot,
            time: GENESIS + slot * SLOT_SECONDS,
            is_canonical: true,
            effect: Effect::Paid,
            events,
            state: None,
            part: Part::default(),
        });
        Some((self.id, slot, bits))
    }
}

/// The first slot whose pin shows a block with this time.
fn first_showing(time: u64) -> u64 {
    (time - GENESIS) / SLOT_SECONDS + 1
}

fn slot_in(report: &Value) -> u64 {
    (report["time"].as_u64().unwrap() - GENESIS) / SLOT_SECONDS
}

fn executed_in(report: &Value) -> Option<Executed> {
    let operation = report["operations"].get(0)?;
    let data: Bytes = serde_json::from_value(operation["calls"][0]["data"].clone()).unwrap();
    Some((report["workflow"].as_u64().unwrap(), slot_in(report), mintCall::abi_decode(&data).unwrap().amount.to()))
}

async fn compare(triggers: Triggers, steps: Vec<Step>) {
    let project = Project::start(ANVIL_ID).await;
    let mut reference = Reference::new(triggers.version());
    let mut now = GENESIS;
    let mut gate = 0;
    let mut next_event = 0;
    for (index, step) in [vec![Step::Edit], steps, vec![Step::Call]].concat().into_iter().enumerate() {
        let mut events = Vec::new();
        let mut is_called = false;
        match step {
            Step::Event => {
                project.mint(INBOX, next_event).await;
                events.push(Event { id: next_event, topic: 0 });
                next_event += 1;
            }
            Step::Toggle => {
                project.mint(GATE, 1).await;
                gate += 1;
            }
            Step::Jump { seconds } => {
                now += seconds;
                project.jump_to(now).await;
                // In the model, even a due time without a block closes if no event waits for it.
                is_called = matches!(triggers, Triggers::Both { .. });
            }
            Step::Call => is_called = true,
            Step::Edit => {
                let acts = format!("(gate + ctx.slot / {PHASE_SLOTS}n) % 2n === 1n && {index} >= 0");
                project.write(&triggers.manifest(), &acts);
                reference.publish(now);
                is_called = true;
            }
        }
        let report = is_called.then(|| project.test());
        reference.follow(&project, events, gate).await;
        now = now.max(reference.blocks().last().unwrap().time);
        if let Some(report) = report {
            assert_eq!(executed_in(&report), reference.call(slot_in(&report)), "step {index}: {report:#}");
        }
    }
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        5 => Just(Step::Event),
        3 => Just(Step::Toggle),
        6 => (1..6 * SLOT_SECONDS).prop_map(|seconds| Step::Jump { seconds }),
        1 => (HOUR..2 * HOUR).prop_map(|seconds| Step::Jump { seconds }),
        5 => Just(Step::Call),
        1 => Just(Step::Edit),
    ];
    proptest::collection::vec(step, 20..30)
}

fn run(triggers: Triggers, steps: Vec<Step>) {
    tokio::runtime::Runtime::new().unwrap().block_on(compare(triggers, steps));
}

proptest! {
    // A history takes seconds. `PROPTEST_CASES` and `PROPTEST_RNG_SEED` select more and other ones.
    #![proptest_config(ProptestConfig { cases: 3, max_shrink_iters: 20, ..ProptestConfig::default() })]

    #[test]
    fn events_execute_as_in_the_model(interval in prop_oneof![Just(0), 20..60u64], steps in steps()) {
        run(Triggers::Event { interval }, steps);
    }

    #[test]
    fn schedules_execute_as_in_the_model(slots in 2..6u64, steps in steps()) {
        run(Triggers::Every { slots }, steps);
    }

    #[test]
    fn events_with_a_schedule_execute_as_in_the_model(slots in 2..6u64, steps in steps()) {
        run(Triggers::Both { slots }, steps);
    }
}
