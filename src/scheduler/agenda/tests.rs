//! Drives the scheduler without a chain or a runtime, and compares it with evaluating every workflow. A slot is a second.
#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolValue;
use ditto_chain::mirror::Query;
use ditto_protocol::paymaster::Payer;
use ditto_sandbox::ReadRequest;
use ditto_workflow::registry::crossing::CrossingOption;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{Comparison, Condition, EventFilter, Reading, Trigger};
use ditto_workflow::watching::call;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::super::answer::read_of;
use super::super::slot::Timetable;
use super::*;
use crate::due::TriggerCheck;

const CHAIN: u64 = 1;
const PINS: [Pin; 1] = [Pin { chain_id: CHAIN, number: 1, hash: B256::ZERO }];
const ORACLE: Address = Address::repeat_byte(0xa1);
/// Every script reads this contract, and acts if it returns 0.
const INPUT: Address = Address::repeat_byte(0xa2);
const MODULE: Address = Address::repeat_byte(0xa3);
/// The times of a session that the module does not have.
const REVOKED: (u64, u64) = (0, 1);

/// The rules and the chain.
#[derive(Default)]
struct World {
    slot: Slot,
    price: u64,
    input: u64,
    prefund: u64,
    /// Without an entry, 100 wei.
    deposits: BTreeMap<Address, u64>,
    /// The first and last second of sessions. Without an entry, all.
    sessions: BTreeMap<Address, (u64, u64)>,
    /// The workflows with waiting events.
    events: BTreeSet<WorkflowId>,
    followed: BTreeSet<WorkflowId>,
    visited: Mutex<BTreeSet<WorkflowId>>,
}

/// What full evaluation sees of a workflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Facts {
    can_pay: bool,
    fires: bool,
    input: u64,
}

impl Facts {
    fn has_work(self) -> bool {
        self.can_pay && self.fires && self.input == 0
    }
}

fn every(workflow: &Workflow) -> u64 {
    if let Trigger::Interval { every, .. } = workflow.triggers.as_ref().unwrap()[0] { every } else { 1 }
}

fn has_events(workflow: &Workflow) -> bool {
    workflow.events().next().is_some()
}

impl Timetable for World {
    fn checks(&self, workflow: &Arc<Workflow>) -> Vec<TriggerCheck> {
        self.visited.lock().insert(workflow.id);
        self.is_due(workflow).then(|| TriggerCheck::bare(workflow.clone(), self.slot)).into_iter().collect()
    }

    fn next_check(&self, workflow: &Workflow, from: Slot) -> Option<Slot> {
        Some(from.next_multiple_of(every(workflow))).filter(|next| self.expiry(workflow).is_none_or(|end| *next < end))
    }

    fn expiry(&self, workflow: &Workflow) -> Option<Slot> {
        (workflow.valid_until != 0).then_some(workflow.valid_until + 1)
    }

    fn slot_from(&self, _: &Workflow, second: u64) -> Slot {
        second
    }

    fn is_continuous(&self, workflow: &Workflow) -> bool {
        every(workflow) == 1
    }

    fn awaits_events(&self, _: &Arc<Workflow>) -> bool {
        false
    }

    fn follows_events(&self, workflow: &Arc<Workflow>) -> bool {
        self.followed.contains(&workflow.id)
    }

    fn payer(&self, workflow: &Workflow) -> Payer {
        Payer::Account(workflow.account)
    }
}

impl World {
    fn now(&self) -> Now<'_> {
        let (slot, prefund) = (self.slot, U256::from(self.prefund));
        Now { slot, start_seconds: slot, pins: &PINS, prefund, rules: self }
    }

    fn is_due(&self, workflow: &Workflow) -> bool {
        self.next_check(workflow, self.slot) == Some(self.slot)
    }

    fn deposit(&self, account: Address) -> u64 {
        self.deposits.get(&account).copied().unwrap_or(100)
    }

    fn facts(&self, workflow: &Workflow) -> Facts {
        let (first, last) = self.sessions.get(&workflow.account).copied().unwrap_or_default();
        let is_open = first <= self.slot && (last == 0 || self.slot <= last);
        let holds = workflow.conditions().all(|(_, condition)| condition.holds(&self.price.abi_encode()));
        Facts {
            can_pay: is_open && self.deposit(workflow.account) >= self.prefund,
            fires: holds && (!has_events(workflow) || self.events.contains(&workflow.id)),
            input: if has_events(workflow) { 0 } else { self.input },
        }
    }

    fn answer(&self, query: &Query) -> Answer {
        let account = |data: &[u8]| Address::from_slice(&data[16..36]);
        let returned = match query {
            Query::Call { to: ORACLE, .. } => self.price.abi_encode(),
            Query::Call { to: INPUT, .. } => self.input.abi_encode(),
            Query::Call { to: MODULE, data, .. } => {
                let (first, last) = self.sessions.get(&account(data)).copied().unwrap_or_default();
                if (first, last) == REVOKED {
                    return Answer::local(Err(Default::default()));
                }
                (Address::ZERO, first, last, B256::ZERO).abi_encode()
            }
            Query::Call { data, .. } => self.deposit(account(data)).abi_encode(),
            _ => 0_u64.abi_encode(),
        };
        Answer::local(Ok(returned.into()))
    }
}

struct Bench {
    world: World,
    agenda: Agenda,
    workflows: BTreeMap<WorkflowId, Arc<Workflow>>,
    /// The workflows with new events.
    rung: Vec<WorkflowId>,
    hints: Vec<(Arc<Workflow>, Hint)>,
    answers: BTreeMap<QueryId, (Arc<Query>, Answer)>,
    /// The limits of a slot: workflows of the rotation, searches, and rechecks.
    most: (usize, usize, usize),
    /// The numbers of started and unfinished searches that the last plan reported.
    searches: (usize, usize),
    /// If set, there is no mirror, and the node answers only this many reads in a slot.
    polls: Option<usize>,
}

/// What a plan decided.
#[derive(Debug, Default)]
struct Planned {
    evaluated: Vec<WorkflowId>,
    closed: Vec<WorkflowId>,
    rechecked: Vec<WorkflowId>,
}

impl Bench {
    fn new() -> Self {
        let contracts = serde_json::from_value(serde_json::json!({
            "attestation_center": Address::ZERO, "obls": Address::ZERO, "hook": Address::ZERO,
            "validator_module": MODULE, "registry": Address::ZERO,
        }));
        let world = World { slot: 1_000, input: 1, prefund: 10, ..World::default() };
        let (workflows, rung, hints, answers, searches) = Default::default();
        let agenda = Agenda::new(TargetChain { id: CHAIN, contracts: contracts.unwrap() });
        Self { world, agenda, workflows, rung, hints, answers, most: (100, 100, 0), searches, polls: None }
    }

    fn publish(&mut self, id: WorkflowId, triggers: Vec<Trigger>, valid_until: u64) {
        self.add(Workflow { triggers: Ok(triggers), valid_until, ..Workflow::bare(id) });
    }

    /// Gives the workflow an account of its own.
    fn add(&mut self, workflow: Workflow) {
        let id = workflow.id;
        let account = Address::left_padding_from(&id.to_be_bytes());
        let workflow = Arc::new(Workflow { account, ..workflow });
        self.agenda.set(id, Some(&workflow));
        self.workflows.insert(id, workflow);
    }

    fn cancel(&mut self, id: WorkflowId) {
        self.agenda.set(id, None);
        self.workflows.remove(&id);
    }

    /// Plans the next slot as `Scheduler` does, and evaluates the awake workflows.
    fn plan(&mut self) -> Planned {
        self.world.slot += 1;
        self.world.visited.lock().clear();
        let is_mirrored = self.polls.is_none();
        let mut polls = 0..self.polls.unwrap_or(usize::MAX);
        let (Self { world, agenda, answers, searches, most, hints, rung, .. }, mut planned) =
            (&mut *self, Planned::default());
        let mut apply = |step: Step, world: &mut World| {
            for workflow in &step.unsubscribe {
                world.followed.remove(&workflow.id);
            }
            planned.evaluated.extend(step.checks.iter().map(|check| check.workflow.id));
            planned.closed.extend(step.empty_runs.iter().map(|(id, _)| *id));
        };
        hints.drain(..).for_each(|(workflow, hint)| agenda.hint(&workflow, hint, true, world.now()));
        apply(agenda.begin(world.now(), false, most.0), world);
        agenda.search(world.now(), |started, unfinished| {
            *searches = (started, unfinished);
            most.1
        });
        apply(agenda.visit(world.now()), world);
        agenda.wake(rung.drain(..).filter(|id| world.followed.contains(id)));
        apply(agenda.visit(world.now()), world);
        while agenda.reads.watched.has_work(CHAIN) {
            if !agenda.reads.watched.chain_mut(CHAIN).is_advanced {
                let stale = answers.iter().filter(|(_, (query, old))| world.answer(query) != *old);
                agenda.advanced(CHAIN, is_mirrored.then(|| stale.map(|(id, _)| *id).collect()));
                apply(agenda.visit(world.now()), world);
            }
            for ((job, _), _) in agenda.reads.watched.queue(CHAIN).into_iter().zip(&mut polls) {
                agenda.answered(job.id, world.answer(&job.query), false);
                answers.insert(job.id, (job.query.clone(), world.answer(&job.query)));
            }
            apply(agenda.visit(world.now()), world);
        }
        let rechecks = agenda.recheck(most.2, world.now());
        assert!(rechecks.sleepers.iter().map(|(id, _)| *id).eq(rechecks.checks.iter().map(|check| check.workflow.id)));
        planned.rechecked = rechecks.sleepers.iter().map(|(id, _)| *id).collect();
        planned.evaluated.sort_unstable();
        for id in &planned.evaluated {
            self.evaluate(*id);
        }
        planned
    }

    fn evaluate(&mut self, id: WorkflowId) {
        let workflow = self.workflows[&id].clone();
        let Facts { can_pay, fires, input } = self.world.facts(&workflow);
        self.world.followed.extend(has_events(&workflow).then_some(id));
        let query = call(INPUT, Default::default());
        let request = ReadRequest { chain_id: CHAIN, method: "eth_call".to_owned(), params: read_of(&query).params() };
        let hint = match (fires, can_pay, input) {
            (false, ..) => Hint::NoEvents,
            (_, false, _) => Hint::Doubtful,
            (.., 0) => return self.world.events.retain(|other| *other != id),
            _ => Hint::IdleScript(vec![(request, self.world.answer(&query).hash(&query).unwrap())]),
        };
        self.hints.push((workflow, hint));
    }

    fn evaluated_in(&mut self, slots: usize) -> Vec<Vec<WorkflowId>> {
        (0..slots).map(|_| self.plan().evaluated).collect()
    }

    fn watched(&self) -> usize {
        let counts = self.agenda.reads.watched.counts();
        counts.current + counts.stale + counts.unknown
    }
}

fn interval(every: u64) -> Trigger {
    Trigger::Interval { every, phase: 0 }
}

fn above(level: u64) -> Trigger {
    let (reading, comparison, operands) = (Reading::Unsigned, Comparison::GreaterThan, vec![level.abi_encode().into()]);
    let data = Default::default();
    Trigger::Condition(
        Condition { chain_id: CHAIN, target: ORACLE, data, position: 0, reading, comparison, operands }.into(),
    )
}

fn on_another_chain(mut trigger: Trigger) -> Trigger {
    if let Trigger::Condition(condition) = &mut trigger {
        condition.chain_id = CHAIN + 1;
    }
    trigger
}

fn event() -> Trigger {
    Trigger::Event(EventFilter { chain_id: CHAIN, emitter: ORACLE, signature: B256::ZERO, topics: Vec::new() }.into())
}

/// Changes one thing, and returns the workflows that it may concern.
fn change(bench: &mut Bench, random: &mut StdRng) -> Vec<WorkflowId> {
    let (id, slot) = (random.random_range(1..=8), bench.world.slot);
    let account = Address::left_padding_from(&u64::to_be_bytes(id));
    let soon = slot + random.random_range(2..20);
    match random.random_range(0..9) {
        0 => bench.world.price = random.random_range(0..10),
        1 => bench.world.input = random.random_range(0..3),
        2 => bench.world.prefund = random.random_range(4..8),
        kind => {
            match kind {
                3 => _ = bench.world.deposits.insert(account, random.random_range(3..9)),
                4 => {
                    _ = bench
                        .world
                        .sessions
                        .insert(account, [(0, 0), (soon, 0), (0, soon), REVOKED][random.random_range(0..4)])
                }
                5 => {
                    bench.world.events.insert(id);
                    bench.rung.push(id);
                }
                6 => bench.cancel(id),
                _ if bench.workflows.contains_key(&id) || bench.agenda.is_uncertain(id) => {}
                _ => {
                    let (level, every) =
                        (above(random.random_range(0..9)), interval([1, 7][random.random_range(0..2)]));
                    let kinds = [vec![level.clone()], vec![event()], vec![every.clone()], vec![every, level]];
                    let end = if random.random_ratio(1, 4) { soon + 20 } else { 0 };
                    bench.publish(id, kinds[random.random_range(0..4)].clone(), end);
                }
            }
            return vec![id];
        }
    }
    (1..=8).collect()
}

#[test]
fn all_work_is_evaluated_and_nothing_is_visited_without_a_cause() {
    let mut work = 0;
    for seed in 0..20 {
        let (mut bench, mut random) = (Bench::new(), StdRng::seed_from_u64(seed));
        let (mut changed, mut last_facts) = (BTreeMap::new(), BTreeMap::new());
        for _ in 0..250 {
            let concerned = if random.random_ratio(1, 3) { change(&mut bench, &mut random) } else { Vec::new() };
            let (planned, world) = (bench.plan(), &mut bench.world);
            changed.extend(concerned.into_iter().map(|id| (id, world.slot)));
            for (id, workflow) in &bench.workflows {
                let (facts, at) = (world.facts(workflow), format!("seed {seed}, slot {}, {workflow:?}", world.slot));
                let (is_due, is_evaluated) = (world.is_due(workflow), planned.evaluated.contains(id));
                if last_facts.insert(*id, facts) != Some(facts) || workflow.valid_until + 1 == world.slot {
                    changed.insert(*id, world.slot);
                }
                assert!(is_due || !is_evaluated, "not due: {at}");
                assert!(is_evaluated || !(is_due && facts.has_work()), "asleep: {at}");
                // A skipped due time must be closed, or it would be retried.
                assert_eq!(planned.closed.contains(id), is_due && !is_evaluated && every(workflow) > 1, "{at}");
                // After a change, an evaluation and its hint may lead to one more of each.
                let is_settled = changed[id] + 3 * every(workflow) < world.slot && !facts.has_work();
                let has_cause = every(workflow) > 1 && (is_due || !facts.can_pay);
                let is_reopened = world.sessions.get(&workflow.account).is_some_and(|(first, _)| *first == world.slot);
                assert!(!is_settled || has_cause || is_reopened || !world.visited.lock().contains(id), "visited: {at}");
                assert!(!is_settled || !is_evaluated || !facts.can_pay, "awake: {at}");
                work += usize::from(is_due && facts.has_work());
            }
        }
        (1..=8).for_each(|id| bench.cancel(id));
        assert_eq!(bench.evaluated_in(4).concat(), [0; 0]);
        let Agenda { timers, unfunded, removed, waiting, .. } = &bench.agenda;
        assert_eq!([bench.watched(), timers.len(), unfunded.len(), removed.len(), waiting.len()], [0; 5]);
        assert!(bench.world.followed.is_empty(), "seed {seed}");
    }
    assert!(work > 300, "{work}");
}

#[test]
fn a_node_that_answers_few_reads_in_a_slot_delays_runs_but_stops_none() {
    let own = |number: u64| {
        let Trigger::Condition(mut condition) = above(5) else { unreachable!() };
        condition.data = number.abi_encode().into();
        Trigger::Condition(condition)
    };
    for polls in [1, 7, 29, 60] {
        let mut bench = Bench { polls: Some(polls), most: (100, 100, 3), ..Bench::new() };
        for id in (0..40).step_by(4) {
            let crossing = Some(CrossingOption { trigger: 0, rearm_at: None }.into());
            let options = Ok(Options { crossing, ..Options::default() });
            bench.add(Workflow { triggers: Ok(vec![above(5)]), options, ..Workflow::bare(id + 1) });
            bench.publish(id + 2, vec![own(id), own(id + 1)], 0);
            bench.publish(id + 3, vec![above(5), own(id + 2)], 0);
            bench.publish(id + 4, vec![own(id + 3)], 0);
        }
        // Enough for every read to have several turns.
        let slots = 10 + 1_000 / polls;
        bench.evaluated_in(slots);
        // First the conditions begin to hold. Then the scripts, which have fallen asleep, get work.
        for input in [1, 0] {
            bench.world.price = 9;
            bench.world.input = input;
            let evaluated: BTreeSet<_> = bench.evaluated_in(slots).concat().into_iter().collect();
            assert_eq!(evaluated.len(), 40, "{polls} reads, input {input}");
            assert_eq!(bench.plan().evaluated.is_empty(), input == 1, "{polls} reads, input {input}");
        }
    }
}

#[test]
fn reads_are_watched_only_while_a_check_is_near_and_can_be_paid_for() {
    let mut bench = Bench::new();
    bench.publish(1, vec![interval(WATCH_SLOTS), above(5)], 0);
    bench.publish(2, vec![interval(WATCH_SLOTS + 2)], 0);
    bench.publish(3, vec![interval(1)], 1_090);
    let watched_at = |bench: &mut Bench, slot: Slot| {
        bench.evaluated_in((slot - bench.world.slot) as usize);
        bench.watched()
    };
    assert_eq!([1_023, 1_080, 1_095].map(|slot| watched_at(&mut bench, slot)), [1, 2, 1]);

    let mut bench = Bench::new();
    bench.publish(1, vec![above(5)], 0);
    bench.world.deposits.insert(bench.workflows[&1].account, 9);
    assert_eq!(watched_at(&mut bench, 1_002), 3, "its session and two kinds of funds");
    bench.world.prefund = 9;
    assert_eq!(watched_at(&mut bench, 1_003), 1, "only its condition");
    bench.world.sessions.insert(bench.workflows[&1].account, REVOKED);
    bench.hints.push((bench.workflows[&1].clone(), Hint::Doubtful));
    assert_eq!(watched_at(&mut bench, 1_004), 3, "no longer its condition");
}

#[test]
fn searches_begin_with_the_newest_workflows_and_report_their_progress() {
    let mut bench = Bench { most: (100, 2, 9), ..Bench::new() };
    (1..=5).for_each(|id| bench.publish(id, vec![event()], 0));
    let first = bench.plan();
    assert_eq!((first.evaluated, first.rechecked, bench.agenda.backlog.len()), (vec![4, 5], vec![], 3));
    // This one's search fails.
    bench.world.followed.remove(&5);
    assert_eq!((bench.plan().evaluated, bench.searches), (vec![2, 3, 5], (2, 1)));
    assert_eq!((bench.plan().evaluated, bench.searches), (vec![1], (3, 0)));
}

#[test]
fn only_workflows_that_lose_nothing_wait_for_their_turn() {
    let mut bench = Bench { most: (2, 100, 9), ..Bench::new() };
    bench.world.input = 0;
    (1..=4).for_each(|id| bench.publish(id, vec![interval(1)], 0));
    bench.publish(5, vec![interval(7)], 0);
    let [mut first, second] = [bench.plan(), bench.plan()];
    assert_eq!((first.evaluated.pop(), first.evaluated.len(), first.rechecked), (Some(5), 2, vec![]));
    assert!((1..=4).all(|id| first.evaluated.contains(&id) != second.evaluated.contains(&id)));
}

#[test]
fn new_events_wake_all_their_workflows_but_those_that_stay_awake_take_turns() {
    let mut bench = Bench { most: (2, 100, 0), ..Bench::new() };
    bench.world.input = 0;
    (1..=4).for_each(|id| bench.publish(id, vec![event()], 0));
    assert_eq!(bench.evaluated_in(2), [vec![1, 2, 3, 4], vec![]]);
    bench.world.events.extend(1..=4);
    bench.rung.extend(1..=4);
    let counts: Vec<usize> = bench.evaluated_in(4).iter().map(Vec::len).collect();
    assert_eq!(counts, [4, 2, 2, 0]);
}

#[test]
fn only_a_workflow_that_the_plan_has_not_visited_can_have_overslept() {
    for (plans, overslept) in [(1, vec![]), (2, vec![(1, Sleep::Trigger)])] {
        let mut bench = Bench::new();
        bench.publish(1, vec![interval(700)], 0);
        bench.evaluated_in(plans);
        // It gets a check while the last plan is still at work.
        bench.world.slot = 1_400;
        assert_eq!(bench.agenda.recheck(1, bench.world.now()).sleepers, overslept);
    }
}

#[test]
fn rechecks_reach_every_sleeper_and_eventually_its_funds() {
    let mut bench = Bench { most: (100, 100, 2), ..Bench::new() };
    (1..=3).for_each(|id| bench.publish(id, vec![above(5)], 0));
    assert_eq!([(); 3].map(|()| bench.plan().rechecked), [[1, 2], [3, 1], [2, 3]]);
    bench.world.prefund = 101;
    bench.world.slot = 1_000 + FUNDED_SLOTS;
    let unfunded = [(); 4].map(|()| {
        bench.plan();
        bench.agenda.unfunded.len()
    });
    assert_eq!(unfunded, [0, 0, 2, 3]);
}

#[test]
fn a_missing_check_is_uncertain_after_a_cancellation_or_a_wrong_sleep() {
    let mut bench = Bench::new();
    (1..=2).for_each(|id| bench.publish(id, vec![above(5)], 0));
    bench.plan();
    bench.cancel(1);
    let uncertain = [(); 3].map(|()| (bench.plan().evaluated.len(), [1, 2].map(|id| bench.agenda.is_uncertain(id))));
    assert_eq!(uncertain, [(0, [true, false]), (0, [true, false]), (0, [false, false])]);
    bench.hints.push((bench.workflows[&2].clone(), Hint::Overslept(Sleep::Trigger)));
    assert_eq!((bench.evaluated_in(2), bench.agenda.is_uncertain(2)), (vec![vec![2], vec![2]], true));
}

#[test]
fn a_limit_lets_a_workflow_sleep_until_its_slot_or_a_reorganisation() {
    for (undone_since, expected) in [(1_001, 1_010), (1_000, 1_003)] {
        let mut bench = Bench::new();
        bench.world.input = 0;
        bench.publish(1, vec![interval(1)], 0);
        bench.plan();
        bench
            .hints
            .extend([Hint::Executed(1_000), Hint::NotBefore(1_010)].map(|hint| (bench.workflows[&1].clone(), hint)));
        assert!(bench.plan().evaluated.is_empty());
        bench.agenda.wake_quiet(undone_since);
        let idle = bench.evaluated_in(9).iter().take_while(|evaluated| evaluated.is_empty()).count();
        assert_eq!(1_003 + idle, expected);
    }
}

#[test]
fn other_rules_make_sleeping_scripts_run_again() {
    let mut bench = Bench::new();
    bench.publish(1, vec![interval(1)], 0);
    (2..=3).for_each(|id| bench.publish(id, vec![above(5)], 0));
    assert_eq!(bench.evaluated_in(3), [vec![1], vec![], vec![]]);
    bench.agenda.revisit(|workflow| workflow.id == 2);
    assert_eq!((bench.plan().evaluated, bench.world.visited.lock().clone()), (vec![1], [1, 2].into()));
}

#[test]
fn only_a_current_hint_about_the_same_publication_lets_a_workflow_sleep() {
    let idle = || Hint::IdleScript(Vec::new());
    let cases = [
        (interval(1), Hint::NotBefore(9_999), (true, true), true),
        (interval(1), Hint::NotBefore(9_999), (false, true), false),
        (interval(1), Hint::NotBefore(9_999), (true, false), false),
        (interval(1), idle(), (false, true), true),
        (interval(1), idle(), (true, false), false),
        // Nothing would wake these.
        (interval(1), Hint::NoCrossing, (true, true), false),
        (event(), idle(), (true, true), false),
        (on_another_chain(above(5)), idle(), (true, true), false),
    ];
    for (case, (trigger, hint, (is_of_last, is_own), sleeps)) in cases.into_iter().enumerate() {
        let mut bench = Bench::new();
        bench.publish(1, vec![trigger], 0);
        bench.plan();
        bench.hints.clear();
        let workflow = bench.agenda.workflow(1).unwrap();
        let hinted = if is_own { workflow } else { Arc::new(Workflow::clone(&workflow)) };
        bench.agenda.hint(&hinted, hint, is_of_last, bench.world.now());
        assert_eq!(bench.plan().evaluated.is_empty(), sleeps, "case {case}");
        assert!(bench.agenda.ids().eq([1]));
    }
}

#[test]
fn a_recheck_reports_a_workflow_that_nothing_woke() {
    let mut bench = Bench { most: (100, 100, 1), ..Bench::new() };
    bench.publish(1, vec![above(5)], 0);
    bench.plan();
    // As if a change had been reported without its readers.
    bench.world.price = 6;
    let (id, (query, known)) = bench.answers.iter_mut().next_back().unwrap();
    *known = bench.world.answer(query);
    bench.agenda.reads.watched.answered(*id, known.clone(), false);
    let planned = bench.plan();
    assert_eq!((planned.evaluated, planned.rechecked), (vec![], vec![1]));
}
