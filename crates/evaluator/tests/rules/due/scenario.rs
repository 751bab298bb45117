//! A workflow, and the chains that it reads.
//!
//! Slot `n` begins at second `10 * n`, and `attempt_every` is 5. Both chains have a block in every second, whose number is
//! its timestamp.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_evaluator::{
    AtSlot, Cursor, Decided, Executed, Execution, History, NotDue, Owed, Part, Position, Progress, Stop, Trailer,
    Unknown, open_slots, pace,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, PinTimes};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_sandbox_api::Event;
use ditto_sandbox_api::event::MAX_EVENTS;
use ditto_workflow::registry::triggers::{Comparison, Condition, EventFilter, Limit, Reading};
use ditto_workflow::registry::{Publication, Trigger, Workflow};
use futures::executor::block_on;
use serde_json::{Value, json};

use crate::fixtures::{TARGET, network, workflow};

/// A second chain. Its pins lag by five seconds, and the target chain's do not.
pub const OTHER: u64 = 2;
/// The signatures of two events.
pub const ORDER: u8 = 1;
pub const REFUND: u8 = 2;

pub fn every(slots: u64) -> Trigger {
    Trigger::Interval { every: slots, phase: 0 }
}

pub fn count(count: u64) -> Trigger {
    Trigger::Limit(Limit { count, interval_seconds: 0 })
}

pub fn interval(interval_seconds: u64) -> Trigger {
    Trigger::Limit(Limit { count: 0, interval_seconds })
}

pub fn on(chain_id: u64, signature: u8) -> Trigger {
    let signature = B256::repeat_byte(signature);
    Trigger::Event(Box::new(EventFilter { chain_id, emitter: Address::ZERO, signature, topics: Vec::new() }))
}

pub fn orders() -> Trigger {
    on(TARGET, ORDER)
}

pub fn price_below(level: u64) -> Trigger {
    price_on(TARGET, level)
}

pub fn price_on(chain_id: u64, level: u64) -> Trigger {
    Trigger::Condition(Box::new(Condition {
        chain_id,
        target: Address::ZERO,
        data: Bytes::new(),
        position: 0,
        reading: Reading::Unsigned,
        comparison: Comparison::LessThan,
        operands: vec![word(level).into()],
    }))
}

pub fn word(number: u64) -> B256 {
    U256::from(number).into()
}

pub fn not_due<T>(why: NotDue) -> Result<T, Stop> {
    Err(Stop::NotDue(why))
}

pub struct Record {
    pub occurrence: Occurrence,
    pub share: Share,
    pub success: bool,
    pub trailer: Option<Trailer>,
}

pub struct Scenario {
    pub network: NetworkConfig,
    /// The chains that have a pin.
    pub chains: Vec<u64>,
    pub workflow: Workflow,
    pub records: Vec<Record>,
    pub events: Vec<Event>,
    /// The conditions' answers, from a block on. Before the first one, their call reverts.
    pub prices: BTreeMap<u64, u64>,
    /// The last finalized block of the chains whose finality is late.
    pub finalized: BTreeMap<u64, u64>,
    /// Executions before this slot belong to a preceding network.
    pub founded: Slot,
    pub answers_conditions: bool,
    /// The operator's own records.
    pub has_new_values: bool,
    pub is_in_flight: bool,
    pub is_attempted: bool,
    pub had_nothing_to_do: bool,
    /// The slot from which the last decision counted its attempts.
    pub could_act: Cell<Option<Slot>>,
    /// The slots of the executions whose results were read.
    pub results_read: RefCell<Vec<Slot>>,
    pub publications_read: RefCell<Vec<Publication>>,
}

impl Scenario {
    /// A workflow that is published at second 1,000, on a new network. The price is 1.
    pub fn new(triggers: &[Trigger], options: Value) -> Self {
        Self {
            network: network(),
            chains: vec![TARGET, OTHER],
            workflow: Workflow { published_at: 1_000, ..workflow(triggers, &options) },
            records: Vec::new(),
            events: Vec::new(),
            prices: [(0, 1)].into(),
            finalized: BTreeMap::new(),
            founded: 0,
            answers_conditions: true,
            has_new_values: true,
            is_in_flight: false,
            is_attempted: true,
            had_nothing_to_do: false,
            could_act: Cell::default(),
            results_read: RefCell::default(),
            publications_read: RefCell::default(),
        }
    }

    pub fn of(triggers: &[Trigger]) -> Self {
        Self::new(triggers, json!({}))
    }

    /// Publishes a version that takes over the due times and events of the earlier ones.
    pub fn edit(&mut self, time: u64, triggers: &[Trigger], mut options: Value) {
        options["takes_over"] = json!({ "due_since": 1_000, "events_since": 1_000 });
        self.republish(time, triggers, options);
    }

    /// Publishes a version that only counts the executions of the earlier ones, as after a cancellation.
    pub fn republish(&mut self, published_at: u64, triggers: &[Trigger], mut options: Value) {
        let mut predecessors = self.workflow.predecessors.clone();
        predecessors.push(self.workflow.publication());
        options["replaces"] = predecessors.iter().map(|version| version.id).collect();
        let id = self.workflow.id + 1;
        self.workflow = Workflow { id, published_at, predecessors, ..workflow(triggers, &options) };
    }

    /// Adds orders to a block of the target chain.
    pub fn emit(&mut self, block: u64, count: u64) {
        (0..count).for_each(|_| self.emit_on(TARGET, ORDER, block));
    }

    pub fn emit_on(&mut self, chain_id: u64, signature: u8, block_number: u64) {
        let previous = self.events.last().filter(|last| (last.chain_id, last.block_number) == (chain_id, block_number));
        let log_index = previous.map_or(0, |previous| previous.log_index + 1);
        let topics = vec![B256::repeat_byte(signature)];
        self.events.push(Event { chain_id, topics, block_number, log_index, ..Event::default() });
    }

    pub fn record(&mut self, slot: Slot, share: Share, success: bool, trailer: Option<Trailer>) {
        self.records.push(Record { occurrence: self.occurrence(slot), share, success, trailer });
    }

    pub fn occurrence(&self, slot: Slot) -> Occurrence {
        Occurrence { workflow: self.workflow.id, slot }
    }

    /// Records a whole run without a trailer.
    pub fn succeed(&mut self, slot: Slot) {
        self.record(slot, Share::Whole, true, None);
    }

    pub fn revert(&mut self, slots: impl IntoIterator<Item = Slot>) {
        slots.into_iter().for_each(|slot| self.record(slot, Share::Whole, false, None));
    }

    pub fn succeed_with_cursor(&mut self, slot: Slot, share: Share, cursor: Cursor) {
        self.record(slot, share, true, Some(Trailer { cursor, part: None }));
    }

    pub fn succeed_with_part(&mut self, slot: Slot, share: Share, cursor: Cursor, part: Part) {
        self.record(slot, share, true, Some(Trailer { cursor, part: Some(part) }));
    }

    /// Asks the rules of a slot.
    pub fn at<T>(&self, slot: Slot, ask: impl FnOnce(&AtSlot<'_, &Self>, &Arc<Workflow>) -> T) -> T {
        let pin = |chain: &u64| block(*chain, History::pin_times(&self, *chain).at(slot));
        let pins: Vec<Pin> = self.chains.iter().map(pin).collect();
        let rules = AtSlot { history: self, network: &self.network, slot, pins: &pins };
        ask(&rules, &Arc::new(self.workflow.clone()))
    }

    pub fn decide(&self, slot: Slot) -> Result<Decided, Stop> {
        self.at(slot, |rules, workflow| {
            let pace = pace(&self.network, &rules.history.pin_times(TARGET), workflow);
            let open = open_slots(workflow, &pace.schedule, pace.attempt_every);
            let first = workflow.first_due_time(&pace).max(slot.saturating_sub(open));
            let due_time = workflow.last_due_time(first, slot, &pace.schedule);
            let past = block_on(rules.past(workflow))?;
            block_on(rules.decide(workflow, &past, due_time))
        })
    }

    /// The due time of the run in a slot.
    pub fn due(&self, slot: Slot) -> Result<Slot, Stop> {
        self.decide(slot).map(|decided| decided.due_slot)
    }

    #[track_caller]
    pub fn owed(&self, slot: Slot) -> Owed {
        self.decide(slot).unwrap().owed
    }

    #[track_caller]
    pub fn progress(&self, slot: Slot) -> Arc<Progress> {
        self.owed(slot).progress.unwrap()
    }

    /// The blocks of the events that the script receives.
    #[track_caller]
    pub fn blocks(&self, slot: Slot) -> Vec<u64> {
        self.owed(slot).logs.iter().map(|log| log.block_number).collect()
    }

    fn find(&self, execution: Occurrence) -> &Record {
        self.records.iter().find(|record| record.occurrence == execution).unwrap()
    }
}

fn block(chain_id: u64, number: u64) -> Pin {
    Pin { chain_id, number, hash: word(number) }
}

impl History for &Scenario {
    fn pin_times(&self, chain: u64) -> PinTimes<'_> {
        self.network.pin_times(chain, if chain == OTHER { 5 } else { 0 })
    }

    async fn executions(&self, of: Publication) -> Result<Executed, Unknown> {
        self.publications_read.borrow_mut().push(of);
        let mut executed = Executed::default();
        for record in self.records.iter().filter(|record| record.occurrence.workflow == of.id) {
            executed.push(Execution { slot: record.occurrence.slot, share: record.share, success: None });
        }
        Ok(executed)
    }

    async fn succeeded(&self, _: Address, execution: Occurrence) -> Result<bool, Unknown> {
        self.results_read.borrow_mut().push(execution.slot);
        Ok(self.find(execution).success)
    }

    async fn is_inherited(&self, _: Address, execution: Occurrence, _: Share) -> Result<bool, Unknown> {
        Ok(execution.slot < self.founded)
    }

    async fn trailer(&self, _: Address, execution: Occurrence) -> Result<Arc<Trailer>, Unknown> {
        self.find(execution).trailer.clone().map(Arc::new).ok_or(Unknown)
    }

    async fn has_trailer(&self, _: Address, execution: Occurrence) -> Result<bool, Unknown> {
        Ok(self.find(execution).trailer.is_some())
    }

    async fn block_at(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        Ok((seconds > 0).then(|| block(pin.chain_id, seconds.min(pin.number))))
    }

    async fn block_time(&self, pin: Pin, number: u64) -> Result<u64, Unknown> {
        if number <= pin.number { Ok(number) } else { Err(Unknown) }
    }

    async fn logs(
        &self,
        _: &Arc<Workflow>,
        (_, filter): (u8, &EventFilter),
        (from, pin): (Position, Pin),
        runs: usize,
    ) -> Result<Vec<Event>, Unknown> {
        let matches = |log: &&Event| log.chain_id == pin.chain_id && filter.matches(log.address, &log.topics);
        let is_in_range = |log: &&Event| {
            (log.block_number, log.log_index) >= (from.block, from.index.into()) && log.block_number <= pin.number
        };
        Ok(self.events.iter().filter(is_in_range).filter(matches).take(runs * MAX_EVENTS + 1).cloned().collect())
    }

    async fn answer(&self, _: &Condition, block: Pin) -> Result<Bytes, Unknown> {
        let price = self.prices.range(..=block.number).next_back();
        self.answers_conditions.then(|| price.map_or_default(|(_, price)| word(*price).into())).ok_or(Unknown)
    }

    async fn is_final(&self, chain: u64, number: u64) -> bool {
        self.finalized.get(&chain).is_none_or(|last| number <= *last)
    }

    fn has_new_values(&self, _: &Workflow, _: Option<Slot>) -> bool {
        self.has_new_values
    }

    fn is_in_flight(&self, _: WorkflowId, _: Option<Slot>) -> bool {
        self.is_in_flight
    }

    fn had_nothing_to_do(&self, _: WorkflowId, _: Slot) -> bool {
        self.had_nothing_to_do
    }

    fn is_attempted(&self, _: &Workflow, _: Slot, could_act: Slot, _: Option<Slot>) -> bool {
        self.could_act.set(Some(could_act));
        self.is_attempted
    }

    fn is_continued(&self, _: WorkflowId, last: Slot, _: Option<Slot>) -> bool {
        self.could_act.set(Some(last));
        self.is_attempted
    }
}
