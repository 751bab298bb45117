//! Drives the queue against a small model of the network, which has only the protocol's rule for feed triggers.

use alloy::primitives::keccak256;
use proptest::prelude::*;

use super::*;

/// The model's slots are long, so that a day passes in few of them.
const SLOT: u64 = 1_200;
const PERIOD: u64 = 3 * SLOT;
const VALIDITY: u64 = 2 * SLOT;
const FINALITY: u64 = 5 * SLOT;
const DAY_SLOTS: u64 = MAX_PERIOD_SECONDS / SLOT;

#[derive(Clone, Debug)]
enum Event {
    Post(Kind),
    /// Slots pass, and their operations take this many further slots to reach a block.
    Pass {
        slots: u64,
        delay: u64,
    },
    Fund(usize, bool),
    Outage(bool),
    /// The blocks of this many slots are replaced by empty ones.
    Reorganise(u64),
    /// The next operation of a workflow reverts.
    Revert(usize),
    Edit(usize),
    /// A workflow is cancelled, and published again without its past.
    Republish(usize),
    /// The process ends, and stays down for this many slots.
    Restart(u64),
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    Order,
    Ignored,
    Broken,
}

#[derive(Clone)]
struct Operation {
    workflow: usize,
    version: WorkflowId,
    /// The start of its slot, which is also its pin time.
    slot: u64,
    nonce: usize,
    text: String,
    /// The time of its block.
    at: u64,
    succeeds: bool,
}

#[derive(Default)]
struct Workflow {
    id: WorkflowId,
    /// Its oldest version that `replaces` names.
    continues: WorkflowId,
    is_empty: bool,
    reverts_next: bool,
}

#[derive(Default)]
struct World {
    now: u64,
    queue: Queue,
    workflows: Vec<Workflow>,
    values: Vec<(u64, u64, String)>,
    pending: Vec<Operation>,
    chain: Vec<Operation>,
    /// How many of the last workflows belong to accounts that the listener does not follow.
    unnamed: usize,
    is_down: bool,
    feed_returns: u64,
    accepted: Vec<String>,
    set_aside: Vec<SetAside>,
}

fn receipt(text: &str) -> Receipt {
    Receipt { key: keccak256(text), text: keccak256(text) }
}

impl World {
    fn new(workflows: u64) -> Self {
        let workflows = (1..=workflows).map(|id| Workflow { id, continues: id, ..Workflow::default() }).collect();
        Self { now: 100 * SLOT, workflows, ..Self::default() }
    }

    fn apply(&mut self, event: &Event) {
        let count = self.workflows.len();
        let next_id = self.newest() + 1;
        match *event {
            Event::Post(kind) => {
                let text = format!("{kind:?} {}", self.accepted.len());
                assert_eq!(self.queue.accept(receipt(&text), &text, true), Ok(()));
                assert_eq!(self.queue.accept(receipt(&text), &text, true), Err(Refusal::Repeat));
                self.accepted.push(text);
            }
            Event::Pass { slots, delay } => {
                for _ in 0..slots {
                    self.pass_slot(delay);
                }
            }
            Event::Fund(index, has_funds) => self.workflows[index % count].is_empty = !has_funds,
            Event::Outage(is_down) => self.is_down = is_down,
            Event::Reorganise(slots) => self.chain.retain(|operation| operation.at + slots * SLOT <= self.now),
            Event::Revert(index) => self.workflows[index % count].reverts_next = true,
            Event::Edit(index) => self.workflows[index % count].id = next_id,
            Event::Republish(index) => {
                // Any new publication runs for a value that applies, so this waits until none does.
                if self.queue.signed_until + VALIDITY <= self.now {
                    self.workflows[index % count] = Workflow { id: next_id, continues: next_id, ..Workflow::default() };
                }
            }
            Event::Restart(slots) => {
                self.queue = serde_json::from_str(&serde_json::to_string(&self.queue).unwrap()).unwrap();
                self.feed_returns = self.now + slots * SLOT;
            }
        }
    }

    fn newest(&self) -> WorkflowId {
        self.workflows.iter().map(|workflow| workflow.id).max().unwrap()
    }

    fn pass_slot(&mut self, delay: u64) {
        self.now += SLOT;
        if !self.is_down {
            self.propose(delay);
        }
        for operation in std::mem::take(&mut self.pending) {
            if operation.at > self.now {
                self.pending.push(operation);
            } else if operation.nonce == self.nonce(operation.workflow) && self.now <= operation.slot + VALIDITY {
                self.chain.push(operation);
            }
        }
        if self.now >= self.feed_returns {
            self.run_feed();
        }
    }

    fn nonce(&self, workflow: usize) -> usize {
        self.chain.iter().filter(|operation| operation.workflow == workflow).count()
    }

    fn successes(&self, workflow: usize) -> impl Iterator<Item = &Operation> {
        self.chain.iter().filter(move |operation| operation.workflow == workflow && operation.succeeds)
    }

    fn served(&self, index: usize) -> Option<u64> {
        let own = self.successes(index).filter(|operation| operation.version >= self.workflows[index].continues);
        own.map(|operation| operation.slot).max()
    }

    fn current_value(&self) -> Option<(u64, u64, String)> {
        let mut current = self.values.iter().filter(|(from, until, _)| (*from..*until).contains(&self.now));
        let value = current.next().cloned();
        assert_eq!(current.next(), None, "two values apply");
        value
    }

    fn propose(&mut self, delay: u64) {
        let Some((from, _, text)) = self.current_value() else { return };
        for index in 0..self.workflows.len() {
            if self.workflows[index].is_empty || !text.starts_with("Order") || self.served(index) >= Some(from) {
                continue;
            }
            let succeeds = !std::mem::take(&mut self.workflows[index].reverts_next);
            self.pending.push(Operation {
                workflow: index,
                version: self.workflows[index].id,
                slot: self.now,
                nonce: self.nonce(index),
                text: text.clone(),
                at: self.now + delay * SLOT,
                succeeds,
            });
        }
    }

    fn progress(&self) -> Progress {
        let triggered = |(index, workflow): (usize, &Workflow)| Triggered {
            id: workflow.id,
            first: index as u64 + 1,
            successes: self.successes(index).map(|operation| operation.slot).collect(),
            served: self.served(index),
            is_running: false,
        };
        let mut workflows = Vec::from_iter(self.workflows.iter().enumerate().map(triggered));
        let unnamed = workflows.split_off(workflows.len() - self.unnamed);
        let mut progress = Progress {
            is_trigger: true,
            successes: workflows.iter().flat_map(|workflow| workflow.successes.clone()).collect(),
            workflows,
            newest: self.newest(),
            expired: self.now - VALIDITY,
            settled: self.now - VALIDITY - FINALITY,
            ..Progress::default()
        };
        if self.queue.settles_unexecuted(&progress) {
            progress.unnamed = unnamed.into_iter().flat_map(|workflow| workflow.successes).collect();
        }
        progress
    }

    fn run_feed(&mut self) {
        let progress = self.progress();
        let current = self.current_value();
        let failure = match self.queue.latest() {
            Some((text, _)) if current.is_none_or(|(.., current)| current != text) => None,
            Some((text, _)) if text.starts_with("Ignored") => Some(Failure::NothingToDo),
            Some((text, _)) if text.starts_with("Broken") => Some(Failure::Fails("it throws".into())),
            _ => None,
        };
        if let Some(failure) = failure {
            for workflow in &progress.workflows {
                self.queue.give_up(workflow.id, failure.clone());
            }
        }
        self.set_aside.extend(self.queue.advance(&progress, self.now + SLOT, PERIOD));
        if let Some((text, period)) = self.queue.latest().filter(|(_, period)| period.until > self.now) {
            assert!(period.until - period.from <= MAX_PERIOD_SECONDS);
            let value = (period.from, period.until, text.to_owned());
            if !self.values.contains(&value) {
                self.values.push(value);
            }
        }
        self.values.retain(|(_, until, _)| *until > self.now);
    }

    /// Removes all obstacles, and lets the queue work.
    fn recover(&mut self) {
        self.is_down = false;
        for workflow in &mut self.workflows {
            workflow.is_empty = false;
        }
        for _ in 0..3 {
            self.apply(&Event::Post(Kind::Order));
            self.apply(&Event::Pass { slots: 3 * DAY_SLOTS, delay: 0 });
        }
    }

    fn paid(&self, workflow: usize) -> Vec<&str> {
        self.successes(workflow).map(|operation| &*operation.text).collect()
    }

    fn play(workflows: u64, events: &[Event]) -> Self {
        let mut world = Self::new(workflows);
        for event in events {
            world.apply(event);
        }
        world
    }
}

fn event() -> impl Strategy<Value = Event> {
    let kind = prop_oneof![4 => Just(Kind::Order), 1 => Just(Kind::Ignored), 1 => Just(Kind::Broken)];
    let slots = prop_oneof![8 => 1..6_u64, 1 => 1..2 * DAY_SLOTS];
    prop_oneof![
        3 => kind.prop_map(Event::Post),
        8 => (slots, 0..4_u64).prop_map(|(slots, delay)| Event::Pass { slots, delay }),
        2 => (0..2_usize, any::<bool>()).prop_map(|(index, has_funds)| Event::Fund(index, has_funds)),
        1 => any::<bool>().prop_map(Event::Outage),
        2 => (1..=FINALITY / SLOT).prop_map(Event::Reorganise),
        1 => (0..2_usize).prop_map(Event::Revert),
        1 => (0..2_usize).prop_map(Event::Edit),
        1 => (0..2_usize).prop_map(Event::Republish),
        1 => (0..20_u64).prop_map(Event::Restart),
    ]
}

proptest! {
    #[test]
    fn each_message_executes_once_or_is_set_aside(workflows in 1..=2_u64, events in prop::collection::vec(event(), 0..60)) {
        let mut world = World::play(workflows, &events);
        world.recover();
        prop_assert_eq!(world.queue.len(), 0);
        for text in &world.accepted {
            let count = |index| world.paid(index).into_iter().filter(|paid| paid == text).count();
            let counts = Vec::from_iter((0..world.workflows.len()).map(count));
            let missed = counts.iter().filter(|count| **count == 0).count();
            let reported = world.set_aside.iter().filter(|aside| aside.text == *text);
            prop_assert!(counts.iter().all(|count| *count <= 1), "{} executed twice", text);
            prop_assert_eq!(reported.map(|aside| aside.not_executed.len()).sum::<usize>(), missed, "{}", text);
            prop_assert_eq!(text.starts_with("Order"), counts.contains(&1), "{}", text);
        }
    }
}

const ORDER: Event = Event::Post(Kind::Order);

fn pass(slots: u64) -> Event {
    Event::Pass { slots, delay: 1 }
}

#[test]
fn orders_keep_their_order_while_the_account_is_empty_for_days() {
    let events = [Event::Fund(0, false), ORDER, ORDER, pass(3 * DAY_SLOTS), Event::Fund(0, true), pass(30)];
    assert_eq!(World::play(1, &events).paid(0), ["Order 0", "Order 1"]);
}

#[test]
fn a_workflow_without_funds_catches_up_and_the_other_does_not_repeat() {
    let world = World::play(2, &[Event::Fund(1, false), ORDER, ORDER, pass(40), Event::Fund(1, true), pass(30)]);
    assert_eq!([world.paid(0), world.paid(1)], [["Order 0", "Order 1"]; 2]);
    assert_eq!(world.set_aside, []);
}

#[test]
fn after_a_day_a_message_is_set_aside_for_the_workflow_without_funds() {
    let world = World::play(2, &[Event::Fund(1, false), ORDER, pass(2 * DAY_SLOTS)]);
    assert_eq!(world.paid(0), ["Order 0"]);
    let [aside] = &world.set_aside[..] else { panic!("{:?}", world.set_aside) };
    assert!(aside.executed_by_others && aside.not_executed.keys().eq(&[2]));
}

#[test]
fn ignored_and_broken_messages_take_one_period_each() {
    let world = World::play(1, &[Event::Post(Kind::Ignored), Event::Post(Kind::Broken), ORDER, pass(10)]);
    assert_eq!(world.paid(0), ["Order 2"]);
}

#[test]
fn a_lone_failing_message_is_set_aside() {
    let world = World::play(1, &[Event::Post(Kind::Broken), pass(15)]);
    assert_eq!((world.queue.len(), world.set_aside.len()), (0, 1));
}

#[test]
fn a_waiting_message_does_not_begin_again_after_an_unnamed_account_has_executed_it() {
    let mut world = World { unnamed: 1, ..World::new(2) };
    for event in [Event::Fund(0, false), ORDER, pass(3 * DAY_SLOTS)] {
        world.apply(&event);
    }
    assert_eq!(world.paid(1), ["Order 0"]);
    let [aside] = &world.set_aside[..] else { panic!("{:?}", world.set_aside) };
    assert!(aside.executed_by_others && aside.not_executed.keys().eq(&[1]));
}

#[test]
fn the_next_message_waits_until_a_run_with_several_operations_is_final() {
    let mut world = World::play(1, &[ORDER, ORDER, pass(3)]);
    let first = world.queue.latest().unwrap().1.clone();
    let mut progress = world.progress();
    progress.parts.clone_from(&progress.successes);
    let mut advance = |is_running, expired, settled| {
        progress.workflows[0].is_running = is_running;
        world.queue.advance(&Progress { expired, settled, ..progress.clone() }, expired, PERIOD);
        world.queue.latest().map(|(text, period)| (text.to_owned(), period.until)).unwrap()
    };
    let extended = first.until + PERIOD;
    assert_eq!(advance(true, first.until, first.until), ("Order 0".into(), extended));
    assert_eq!(advance(false, extended, first.until), ("Order 0".into(), extended));
    assert_eq!(advance(false, extended, extended).0, "Order 1");
}

#[test]
fn a_full_queue_still_recognises_repeats() {
    for (is_trigger, capacity) in [(true, CAPACITY), (false, WAITING_READINGS)] {
        let mut queue = Queue::default();
        let mut post = |text: String| queue.accept(receipt(&text), &text, is_trigger);
        assert!((0..capacity).all(|number| post(number.to_string()).is_ok()));
        assert_eq!([post("new".into()), post("0".into())], [Err(Refusal::Full), Err(Refusal::Repeat)]);
        let other = Receipt { text: B256::ZERO, ..receipt("0") };
        assert_eq!(queue.accept(other, "", is_trigger), Err(Refusal::OtherText));
    }
}
