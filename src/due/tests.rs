//! Checks which occurrences are due, on a chain that each test defines: a block every two seconds, a slot every
//! four.
//!
//! The clock is paused, because a check waits for the indexes only for a part of a slot.
#![allow(clippy::unwrap_used)]
use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use alloy::transports::http::reqwest::Url;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{Head, MockTransport, Rpc};
use ditto_daemon::stage::Deadline;
use ditto_evaluator::{Cursor, Part, Position, Trailer};
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::proposal::hash_pins;
use ditto_protocol::task::{Region, Share};
use ditto_protocol::userop::lane_key;
use ditto_sandbox::Read;
use ditto_workflow::reads::{ReadsConfig, SlotReads};
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{
    Comparison, Condition, EventFilter, KIND_CONDITION, KIND_CRON, KIND_EVENT, KIND_INTERVAL, KIND_LIMIT, Reading,
    Trigger,
};
use futures::future::BoxFuture;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::config::WatchersConfig;
use crate::index::open_index;
use crate::load::visits::Visits;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::ending::{Ending, Run, remember};
use crate::scheduler::Scheduler;

mod chain;
mod changes;
mod crossing;
mod editions;
mod edits;
mod executed;
mod feeds;
mod indexes;
mod mixed_blocks;
mod old_chain;
mod old_state;
mod serial;
mod sleep;

use chain::Chain;

const GENESIS: u64 = 1_000;
const SLOT_SECONDS: u64 = 4;
const BLOCK_SECONDS: u64 = 2;
const CHAIN: u64 = 7;
const EMITTER: Address = Address::repeat_byte(1);
const ORACLE: Address = Address::repeat_byte(2);
const MODULE: Address = Address::repeat_byte(3);
const EVENT: B256 = B256::repeat_byte(4);
const ID: u64 = 9;

struct Bench {
    chain: Arc<Mutex<Chain>>,
    batcher: Batcher,
    recheck: usize,
    searches_in_background: bool,
}

/// Answers without a connection, because a test makes thousands of requests, one after the other.
#[derive(Debug)]
struct Node(Arc<Mutex<Chain>>);

impl MockTransport for Node {
    fn answer<'a>(&'a self, _node: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let mut chain = self.0.lock().unwrap();
        let answer: Value = match serde_json::from_str(&body).unwrap() {
            Value::Array(requests) => requests.iter().map(|request| chain.answer(request)).collect(),
            request => chain.answer(&request),
        };
        Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
    }
}

impl Bench {
    fn new() -> Self {
        let chain = Arc::new(Mutex::new(Chain::default()));
        let mut config = ChainConfig::new(vec!["http://127.0.0.1:1".to_owned().into()]);
        config.evm.calls = ditto_chain::CallsAt::Node;
        let rpc = Rpc::with_transport(CHAIN, &config, Arc::new(Node(chain.clone()))).unwrap();
        // A single request does not wait for a batch to fill.
        Self { chain, batcher: Batcher::start(Arc::new(rpc), 1), recheck: 0, searches_in_background: false }
    }

    fn chain(&self) -> MutexGuard<'_, Chain> {
        self.chain.lock().unwrap()
    }

    /// An operator that has just started.
    fn operator(&self) -> Operator {
        self.operator_of(network(), 1)
    }

    /// An operator on a network with these rules, whose pins lag by this many seconds.
    fn operator_of(&self, network: NetworkConfig, lag: u64) -> Operator {
        self.operator_in(network, lag, None)
    }

    /// The same, optionally with a state directory.
    fn operator_in(&self, network: NetworkConfig, lag: u64, state_dir: Option<&std::path::Path>) -> Operator {
        let chains = Arc::new(BTreeMap::from([(CHAIN, self.batcher.clone())]));
        let reads = ReadCache::new(chains, &ReadsConfig::default());
        let mut config = ChainConfig::new(vec!["http://127.0.0.1:1".to_owned().into()]);
        config.pin_lag_seconds = lag;
        let contracts = serde_json::from_value(json!({
            "attestation_center": Address::ZERO, "obls": Address::ZERO, "hook": Address::ZERO,
            "validator_module": MODULE, "registry": Address::ZERO,
        }))
        .unwrap();
        let store = state_dir.map(|state_dir| open_index(state_dir, &network, contracts).unwrap());
        let index = IndexOptions {
            store: store.clone(),
            searches_in_background: self.searches_in_background,
            ..IndexOptions::default()
        };
        let configs = Arc::new(BTreeMap::from([(CHAIN, config)]));
        let (node, in_flight) = (self.batcher.clone(), Arc::default());
        let config = WatchersConfig { recheck: self.recheck, ..WatchersConfig::default() };
        let visits = Visits::new(config.awake_per_second.get() * SLOT_SECONDS as usize);
        let mut stats = SlotStats::default();
        stats.failures = index.failures.clone();
        let stats = Arc::new(stats);
        let scheduler = Scheduler::new(config, &network, contracts, reads.chains(), stats.clone()).into();
        let occurrences =
            Occurrences::new(Arc::new(network), configs, reads.clone(), node, contracts, in_flight, index);
        Operator { scheduler, visits, stats, occurrences, reads, chain: self.chain.clone(), lag, store }
    }
}

struct Operator {
    scheduler: Arc<Scheduler>,
    visits: Visits,
    stats: Arc<SlotStats>,
    occurrences: Occurrences,
    reads: Arc<ReadCache>,
    chain: Arc<Mutex<Chain>>,
    lag: u64,
    store: Option<ditto_daemon::store::Writer>,
}

type Slots = Vec<(Slot, Result<Vec<(u8, u64)>, Unknown>)>;

impl Operator {
    /// The slots of the due occurrences of a workflow with `overlap`, with the trigger and block of each observation.
    async fn due(&self, slot: Slot, triggers: Vec<(u8, Vec<u8>)>) -> Slots {
        let found = self.candidates(slot, &Arc::new(overlapping(triggers))).await;
        let seen = |evidence: Arc<[Observation]>| evidence.iter().map(|one| (one.trigger, one.block_number)).collect();
        found.into_iter().map(|one| (one.occurrence.slot, one.evidence.map(seen))).collect()
    }

    async fn candidates(&self, slot: Slot, workflow: &Arc<Workflow>) -> Vec<Candidate> {
        self.all_candidates(slot, std::slice::from_ref(workflow)).await
    }

    async fn all_candidates(&self, slot: Slot, workflows: &[Arc<Workflow>]) -> Vec<Candidate> {
        let context = self.context(slot);
        self.evaluate(self.awake(workflows, &context).await, &context).await
    }

    /// The checks that the scheduler selects.
    async fn awake(&self, workflows: &[Arc<Workflow>], context: &SlotContext) -> Vec<TriggerCheck> {
        let (scheduler, (sender, mut checks)) =
            (self.scheduler.reserve().await, tokio::sync::mpsc::unbounded_channel());
        for id in (0..ID + 100).filter(|id| workflows.iter().all(|workflow| workflow.id != *id)) {
            scheduler.set(id, None);
        }
        for workflow in workflows {
            scheduler.set(workflow.id, Some(workflow));
        }
        scheduler.run(&self.occurrences, &self.visits, context, sender).await;
        std::iter::from_fn(|| checks.try_recv().ok()).collect()
    }

    /// The checks of all these workflows, without a scheduler.
    fn all_checks(&self, workflows: &[Arc<Workflow>], context: &SlotContext) -> Vec<TriggerCheck> {
        self.occurrences.follow(context);
        workflows.iter().flat_map(|workflow| self.occurrences.checks_of(workflow, context.slot, Origin::Own)).collect()
    }

    async fn evaluate(&self, mut checks: Vec<TriggerCheck>, context: &SlotContext) -> Vec<Candidate> {
        checks.sort_by_key(|check| check.workflow.id);
        let mut found = Vec::new();
        for check in checks {
            match self.occurrences.decide(&check, context).await {
                Ok(candidate) => found.push(candidate),
                Err(why) => {
                    remember(&self.occurrences.in_flight, &Run::from(&check), &Ending::NotDue(why), context).await;
                }
            }
        }
        found
    }

    fn context(&self, slot: Slot) -> SlotContext {
        let pin = {
            let number = (self.occurrences.network.pin_times(CHAIN, self.lag).at(slot) - GENESIS) / BLOCK_SECONDS;
            Pin { chain_id: CHAIN, number, hash: self.chain.lock().unwrap().hash(number) }
        };
        let pins = vec![pin];
        let timestamp = GENESIS + pin.number * BLOCK_SECONDS;
        let reads: SlotReads = self.reads.slot(slot, &pins);
        // The paused clock runs ahead of the real one, on which deadlines are based.
        let later = || Deadline::after(Duration::from_secs(86_400));
        SlotContext {
            start_seconds: GENESIS + slot * SLOT_SECONDS,
            head: Head { number: pin.number, hash: pin.hash, parent: B256::ZERO, timestamp, base_fee: 1 },
            pins_hash: hash_pins(&pins),
            reads: Arc::new(reads),
            pins,
            own_eligibility: ditto_protocol::committee::Eligibility::Powerless,
            end: later(),
            results_until: later(),
            votes_until: later(),
            terms: self.occurrences.network.terms(),
            ..SlotContext::bare(slot)
        }
    }
}

/// A network that this release has founded.
fn network() -> NetworkConfig {
    network_with(EditionStarts::since(0))
}

fn network_with(editions: EditionStarts) -> NetworkConfig {
    let mut network = serde_json::from_value(json!({
        "name": "test", "target_chain": CHAIN, "genesis_seconds": GENESIS, "slot_seconds": SLOT_SECONDS,
        "aggregator": Address::ZERO,
    }))
    .unwrap();
    editions.configure(&mut network);
    network
}

fn limit(count: u64, interval_seconds: u64) -> (u8, Vec<u8>) {
    (KIND_LIMIT, (count, interval_seconds).abi_encode())
}

fn workflow(triggers: Vec<(u8, Vec<u8>)>) -> Workflow {
    Workflow {
        account: Address::repeat_byte(6),
        triggers: Trigger::parse_all(triggers.iter().map(|(kind, data)| (*kind, data.as_slice()))),
        published_at: GENESIS,
        ..Workflow::bare(ID)
    }
}

fn overlapping(triggers: Vec<(u8, Vec<u8>)>) -> Workflow {
    Workflow { options: Ok(Options { overlap: true, ..Options::default() }), ..workflow(triggers) }
}

/// The share and the trailer that the evaluator records for an operation that handles all the events of its run.
fn recorded(slot: Slot, owed: &Owed, makes_calls: bool) -> (Share, Trailer) {
    let progress = owed.progress.as_ref().unwrap();
    let counts = makes_calls && !progress.is_counted;
    let share = match (counts, owed.part) {
        (true, false) => Share::Whole,
        (true, true) => Share::Part,
        (false, true) => Share::Idle,
        (false, false) => Share::Discarded,
    };
    let part = Part {
        due: progress.due,
        first: progress.first.unwrap_or(slot),
        is_counted: progress.is_counted || counts,
        end: owed.end.clone(),
        ..Part::default()
    };
    (share, Trailer { cursor: owed.cursor.clone(), part: (owed.part || owed.follows_backlog).then_some(part) })
}

fn every(slots: u64) -> (u8, Vec<u8>) {
    (KIND_INTERVAL, (slots, 0u64).abi_encode())
}

fn event(topic: Option<u8>) -> (u8, Vec<u8>) {
    let topics = topic.map(|topic| vec![B256::with_last_byte(topic)]).into_iter().collect();
    let filter = EventFilter { chain_id: CHAIN, emitter: EMITTER, signature: EVENT, topics };
    (KIND_EVENT, filter.published().unwrap())
}

fn above(operand: u64) -> (u8, Vec<u8>) {
    let condition = Condition {
        chain_id: CHAIN,
        target: ORACLE,
        data: vec![1, 2, 3, 4].into(),
        position: 0,
        reading: Reading::Unsigned,
        comparison: Comparison::GreaterThan,
        operands: vec![U256::from(operand).abi_encode().into()],
    };
    (KIND_CONDITION, condition.published().unwrap())
}

/// The number of words that a region of the bitmap has for these slots.
fn words(region: Region, first: Slot, last: Slot) -> u64 {
    last / region.slots() - first / region.slots() + 1
}

/// The blocks of a slot's window: the pin of the previous slot is two blocks earlier.
fn window(slot: Slot) -> [u64; 2] {
    [slot * 2 - 2, slot * 2 - 1]
}

#[tokio::test(start_paused = true)]
async fn an_event_is_due_in_the_slot_in_whose_window_it_was_emitted() {
    let bench = Bench::new();
    let operator = bench.operator();
    let [first, last] = window(50);
    bench.chain().logs = vec![(first - 1, 1), (last, 2), (first, 2), (last + 1, 1)];
    assert_eq!(operator.due(49, vec![event(None)]).await, [(49, Ok(vec![(0, first - 1)]))]);
    assert_eq!(
        operator.due(50, vec![event(None)]).await,
        [(50, Ok(vec![(0, first), (0, last)]))],
        "the events come in the order of their blocks"
    );
    assert_eq!(operator.due(50, vec![event(Some(1))]).await, []);
    assert_eq!(operator.due(50, vec![event(Some(2)), every(7)]).await, [], "AND");
    assert_eq!(operator.due(50, vec![every(10), event(Some(2))]).await, [(50, Ok(vec![(1, first), (1, last)]))]);
    bench.chain().logs = vec![(first, 1); 9];
    let operator = bench.operator();
    let due = operator.due(50, vec![event(None)]).await;
    assert_eq!(due, [(50, Ok(vec![(0, first); 4]))], "many events make one occurrence, with four of them as evidence");
}

#[tokio::test(start_paused = true)]
async fn all_operators_catch_up_on_the_same_missed_slots_within_the_bound() {
    let bench = Bench::new();
    let old = bench.operator();
    let [first, _] = window(50);
    bench.chain().logs = vec![(first, 1)];
    let expected: Slots = vec![(50, Ok(vec![(0, first)]))];
    for slot in 50..90 {
        // One operator ran all the time, the other one has just started.
        let due = old.due(slot, vec![event(None)]).await;
        assert_eq!(due, bench.operator().due(slot, vec![event(None)]).await, "slot {slot}");
        let caught_up = (slot - 50) % 5 == 0 && slot <= 80;
        assert_eq!(due, if caught_up { expected.clone() } else { vec![] }, "slot {slot}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_event_that_a_reorganisation_removed_is_withdrawn() {
    let bench = Bench::new();
    let operator = bench.operator();
    let [first, _] = window(50);
    bench.chain().logs = vec![(first, 1)];
    assert_eq!(operator.due(50, vec![event(None)]).await.len(), 1);
    {
        let mut chain = bench.chain();
        chain.fork = (first, 1);
        chain.logs = vec![(first + 1, 1)];
    }
    let due = operator.due(55, vec![event(None)]).await;
    assert_eq!(due, [(50, Ok(vec![(0, first + 1)]))], "the event of the other fork is another event");
    bench.chain().fork = (first, 2);
    bench.chain().logs.clear();
    assert_eq!(operator.due(55, vec![event(None)]).await, []);
    assert_eq!(operator.due(60, vec![event(None)]).await, []);
}

#[tokio::test(start_paused = true)]
async fn a_condition_must_hold_at_the_pin_and_at_a_later_attempt() {
    let bench = Bench::new();
    let operator = bench.operator();
    let pin = |slot: Slot| window(slot)[1];
    bench.chain().oracle = vec![(0, 5), (pin(50), 11), (pin(55) - 1, 3), (pin(60), 12)];
    let due = |slot| operator.due(slot, vec![above(10)]);
    assert_eq!(due(49).await, []);
    assert_eq!(due(50).await, [(50, Ok(vec![(0, pin(50))]))]);
    assert_eq!(due(55).await, [], "the condition no longer holds");
    let both = vec![(60, Ok(vec![(0, pin(60))])), (50, Ok(vec![(0, pin(50))]))];
    assert_eq!(due(60).await, both, "the condition holds again, and still holds at the earlier pin");
    assert_eq!(bench.operator().due(60, vec![above(10)]).await, both, "an operator that has just started agrees");
    assert_eq!(operator.due(60, vec![above(10), above(20)]).await, []);
}

#[tokio::test(start_paused = true)]
#[test_fork::fork]
async fn an_unanswered_check_is_unknown_unless_another_trigger_did_not_fire() {
    let counted = || ditto_telemetry::measured("ditto_operator_triggers_unknown_total", &[]);
    let before = counted();
    let bench = Bench::new();
    bench.chain().oracle = vec![(0, 5)];
    bench.chain().logs = vec![(window(50)[0], 1)];
    bench.chain().fails = vec!["eth_getLogs"];
    let due = |triggers| {
        let operator = bench.operator();
        async move { operator.due(50, triggers).await }
    };
    let unknown = due(vec![event(None)]).await;
    assert_eq!(unknown[0], (50, Err(Unknown)));
    assert!(unknown.iter().all(|(_, evidence)| *evidence == Err(Unknown)), "every checked window is unknown");
    assert_eq!(due(vec![event(None), above(10)]).await, [], "the condition does not hold, so the events do not matter");
    assert_eq!(due(vec![event(None), every(11)]).await, [], "no checked slot is a multiple of eleven");
    bench.chain().fails = vec!["eth_call"];
    let due = due(vec![event(None), above(1)]).await;
    assert_eq!(due, [(50, Err(Unknown))], "a window without an event is not due");
    assert!(counted() > before);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 6, ..ProptestConfig::default() })]
    /// Compares an operator that ran all the time, and others that have just started, with the blocks' content.
    #[test]
    fn events_and_conditions_match_the_blocks(
        logs in proptest::collection::btree_set(80u64..140, 0..12),
        oracle in proptest::collection::vec((80u64..140, 0u64..3), 0..6),
        forked in 90u64..130,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let bench = Bench::new();
            let old = bench.operator();
            let mut oracle = oracle.clone();
            oracle.sort_unstable();
            bench.chain().oracle = oracle.clone();
            bench.chain().logs = logs.iter().map(|block| (*block, 1)).collect();
            let oracle_value = |block: u64| oracle.iter().rev().find(|(from, _)| *from <= block).map_or(0, |(_, oracle_value)| *oracle_value);
            for slot in 45..70 {
                if slot == 60 {
                    bench.chain().fork = (forked, 1);
                }
                let triggers = || vec![event(None), above(0)];
                let due = old.due(slot, triggers()).await;
                // Each has to read all blocks again.
                if slot % 3 == 0 {
                    prop_assert_eq!(&due, &bench.operator().due(slot, triggers()).await);
                }
                let fires = |at: u64| {
                    let seen: Vec<_> = window(at).into_iter().filter(|block| logs.contains(block)).map(|block| (0, block)).collect();
                    let pin = window(at)[1];
                    let all = seen.iter().copied().chain([(1, pin)]).collect::<Vec<_>>();
                    (!seen.is_empty() && oracle_value(pin) > 0 && oracle_value(window(slot)[1]) > 0).then_some((at, Ok(all)))
                };
                let expected: Slots = (0..7).map(|attempt| slot - attempt * 5).filter_map(fires).collect();
                prop_assert_eq!(due, expected);
            }
            Ok(())
        })?;
    }
}

impl TriggerCheck {
    /// A serial workflow's check of a slot's own due time.
    pub(crate) fn bare(workflow: Arc<Workflow>, slot: Slot) -> Self {
        let occurrence = Occurrence { workflow: workflow.id, slot };
        Self::new(occurrence, workflow, vec![Span::of(slot)])
    }
}
