//! Simulates a serial workflow: an operator decides slot by slot, and its operations reach the chain late,
//! in any order, or never. The chain accepts an operation if its nonce is the next one, as the EntryPoint does.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use ditto_workflow::registry::due_slots::{Done, Pace};
use ditto_workflow::registry::options::Successes;

const FIRST: Slot = 300;
/// Some operations are lost until this slot.
const LOSSY: Slot = 370;
/// Validity of an operation in slots, from the one in which it was decided.
const VALID: u64 = 3;

/// An operation in flight.
struct Sent {
    slot: Slot,
    nonce: usize,
    block: u64,
    events: Events,
}

/// Settings of a simulation.
struct Simulation<'a> {
    bench: &'a Bench,
    lag: u64,
    /// Whether the operator restarts in every slot, and remembers nothing.
    forgets: bool,
    random: StdRng,
    sent: Vec<Sent>,
    /// The events of successful runs, by block and index.
    acted_on: Vec<(u64, u64)>,
}

impl<'a> Simulation<'a> {
    fn new(bench: &'a Bench, lag: u64, forgets: bool, seed: u64) -> Self {
        Self { bench, lag, forgets, random: StdRng::seed_from_u64(seed), sent: Vec::new(), acted_on: Vec::new() }
    }

    fn operator(&self) -> Operator {
        self.bench.operator_of(network(), self.lag)
    }

    /// Simulates these slots. `fate` decides from the state whether an accepted operation succeeds.
    async fn run(
        &mut self,
        slots: impl Iterator<Item = Slot>,
        workflow: &Arc<Workflow>,
        mut fate: impl FnMut(&mut Chain, u64) -> bool,
    ) {
        let mut operator = self.operator();
        for slot in slots {
            if self.forgets {
                operator = self.operator();
            }
            self.mine(slot * SLOT_SECONDS / BLOCK_SECONDS, &mut fate);
            let pin = (slot * SLOT_SECONDS - self.lag) / BLOCK_SECONDS;
            for due in operator.candidates(slot, workflow).await {
                if due.in_flight {
                    continue;
                }
                due.evidence.as_ref().unwrap();
                assert_eq!(due.occurrence, Occurrence { workflow: ID, slot });
                let nonce = self.bench.chain().executed.iter().filter(|(_, block, _)| *block <= pin).count();
                // For a while, one in four is not proposed, finds no quorum or is not mined in time.
                if slot < LOSSY && self.random.random_ratio(1, 4) {
                    continue;
                }
                operator.occurrences.in_flight.approved(ID, slot);
                let first = slot * SLOT_SECONDS / BLOCK_SECONDS + 1;
                let block = self.random.random_range(first..=first + VALID * SLOT_SECONDS / BLOCK_SECONDS - 1);
                self.sent.push(Sent { slot, nonce, block, events: due.events });
            }
        }
        self.mine(u64::MAX, &mut fate);
    }

    /// The chain continues to a block.
    fn mine(&mut self, to: u64, fate: &mut impl FnMut(&mut Chain, u64) -> bool) {
        self.sent.sort_by_key(|sent| sent.block);
        while self.sent.first().is_some_and(|sent| sent.block < to) {
            let Sent { slot, nonce, block, events } = self.sent.remove(0);
            let mut chain = self.bench.chain();
            if chain.executed.len() != nonce {
                continue;
            }
            let makes_calls = !events.owed.part || self.random.random_ratio(3, 4);
            let success = fate(&mut chain, block);
            chain.execute(slot, block, success, recorded(slot, &events.owed, makes_calls));
            if success {
                self.acted_on.extend(events.owed.logs.iter().map(|log| (log.block_number, log.log_index)));
            }
        }
    }

    fn successes(&self) -> Vec<Slot> {
        let chain = self.bench.chain();
        chain.executed.iter().filter(|(.., success)| *success).map(|(slot, ..)| *slot).collect()
    }
}

/// Lags of less than a slot, more than one, and two, the first and the last also without memory; each with its own seed.
fn scenarios() -> impl Iterator<Item = (u64, bool, u64)> {
    [(1, false, 0), (1, true, 1), (6, false, 2), (8, true, 5)].into_iter()
}

#[tokio::test(start_paused = true)]
async fn a_wallet_is_filled_once_each_time_it_runs_low() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        // The oracle's value is the missing amount: the wallet runs low at two blocks, and one payment fills it.
        bench.chain().oracle = vec![(0, 0), (610, 11), (700, 11)];
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        let workflow = Arc::new(workflow(vec![above(10)]));
        let filled = |chain: &mut Chain, block: u64| {
            let at = chain.oracle.iter().position(|(from, _)| *from > block).unwrap_or(chain.oracle.len());
            let missing = chain.oracle[at - 1].1;
            assert!(missing > 0, "paid although nothing is missing: lag {lag}, forgets {forgets}, seed {seed}");
            chain.oracle.insert(at, (block, 0));
            true
        };
        simulation.run(FIRST..420, &workflow, filled).await;
        assert_eq!(simulation.successes().len(), 2, "lag {lag}, forgets {forgets}, seed {seed}");
    }
}

/// The slots predicted for authors are those in which operators evaluate the workflow, also right after an edit.
#[tokio::test(start_paused = true)]
async fn the_predicted_slots_are_those_of_operators() {
    let bench = Bench::new();
    let limited = [every(4), limit(0, 40)];
    let schedules =
        [vec![every(1)], vec![every(4)], vec![every(13)], vec![(KIND_CRON, b"* * * * *".to_vec())], limited.to_vec()];
    for overlap in [true, false] {
        for (lag, edited, late_hours) in [(1, true, 24), (6, true, 24), (8, false, 24), (1, true, 0)] {
            let rules = network();
            let pace = Pace { schedule: rules.schedule(), attempt_every: rules.attempt_every(), pin_lag: lag };
            for (triggers, published) in schedules.iter().flat_map(|one| (FIRST..FIRST + 15).map(move |at| (one, at))) {
                let replaces = if edited { vec![3] } else { Vec::new() };
                let workflow = Arc::new(Workflow {
                    published_at: GENESIS + published * SLOT_SECONDS - 1,
                    options: Ok(Options { replaces, late_hours, overlap, ..Options::default() }),
                    ..workflow(triggers.clone())
                });
                let operator = bench.operator_of(rules.clone(), lag);
                let checked = (published..published + 60).find(|slot| {
                    // With `overlap`, missed slots are attempted again.
                    operator
                        .occurrences
                        .checks_of(&workflow, *slot, Origin::Own)
                        .iter()
                        .any(|check| check.occurrence.slot == *slot)
                });
                let predicted = workflow.due_slots(&pace, Done::default(), published, 1).unwrap();
                let case = format!(
                    "overlap {overlap}, lag {lag}, edited {edited}, {late_hours} h, {triggers:?}, slot {published}"
                );
                let (predicted, checked) = (predicted[0], checked.unwrap());
                let first = workflow.first_due_time(&pace);
                let first_turn = workflow.first_turn(&pace);
                let has_due_time_before =
                    |end: Slot| (first..end).any(|slot| workflow.schedule_names(slot, &pace.schedule));
                if overlap && workflow.limit().is_some() && !has_due_time_before(predicted + 1) {
                    // The prediction counts a due time from before the publication, and operators do not.
                    assert_eq!(predicted + pace.attempt_every, checked, "{case}");
                } else if !overlap && has_due_time_before(first_turn) {
                    // Operators attempt that due time at the edit's first turn. The prediction expects a later attempt.
                    assert!((first_turn..=predicted).contains(&checked), "{case}");
                } else {
                    assert_eq!(predicted, checked, "{case}");
                }
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_count_is_of_successes_and_is_never_exceeded() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        let workflow = Arc::new(workflow(vec![every(1), limit(3, 0)]));
        let mut tries = 0;
        let every_other = |_: &mut Chain, _| {
            tries += 1;
            tries % 2 == 0
        };
        simulation.run(FIRST..400, &workflow, every_other).await;
        assert_eq!((simulation.successes().len(), tries), (3, 6), "lag {lag}, forgets {forgets}, seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn successes_keep_their_interval() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        simulation.run(FIRST..420, &Arc::new(workflow(vec![every(1), limit(0, 60)])), |_, _| true).await;
        let successes = simulation.successes();
        assert!(successes.len() >= 5, "{successes:?}");
        assert!(successes.windows(2).all(|two| two[1] - two[0] >= 15), "{successes:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_failing_workflow_stops_after_a_few_reverts() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        simulation.run(FIRST..400, &Arc::new(workflow(vec![every(1)])), |_, _| false).await;
        assert_eq!(bench.chain().executed.len(), REVERTS, "lag {lag}, forgets {forgets}, seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn due_times_missed_in_an_outage_execute_once_and_late() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        // Due in slots 310, 320, …, 390; no slot is planned from 305 to 349.
        let workflow = Arc::new(workflow(vec![every(10)]));
        let slots = (FIRST..305).chain(350..352);
        simulation.run(slots, &workflow, |_, _| true).await;
        let done = simulation.successes().len();
        assert!(done <= 2, "once for 300, and once for all missed slots: {:?}", simulation.successes());
        // Monthly, while the network is unavailable at the due time.
        let bench = Bench::new();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        let monthly = Arc::new(super::workflow(vec![(KIND_INTERVAL, (100_000u64, 310u64).abi_encode())]));
        simulation.run((FIRST..305).chain(330..1_000), &monthly, |_, _| true).await;
        assert_eq!(simulation.successes().len(), 1, "lag {lag}, forgets {forgets}, seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn every_event_is_in_one_successful_run() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        let emitted: Vec<u64> = vec![605, 606, 607, 611, 640, 641, 655, 700, 701, 702, 703, 704];
        bench.chain().logs = emitted.iter().map(|block| (*block, 1)).collect();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        let mut tries = 0;
        let most = |_: &mut Chain, _| {
            tries += 1;
            tries % 3 != 0
        };
        // The network is also unavailable for some slots.
        simulation.run((FIRST..325).chain(333..460), &Arc::new(workflow(vec![event(None)])), most).await;
        let emitted: Vec<(u64, u64)> = emitted.into_iter().zip(0..).collect();
        assert_eq!(simulation.acted_on, emitted, "lag {lag}, forgets {forgets}, seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn events_that_exceed_a_run_go_to_the_next() {
    for (lag, forgets, seed) in scenarios() {
        let bench = Bench::new();
        // More events in one block than a run can get, and more while the first ones are handled.
        let emitted: Vec<u64> = [vec![605; 3], vec![611; 1_130], vec![625; 290], (640..700).collect()].concat();
        bench.chain().logs = emitted.iter().map(|block| (*block, 1)).collect();
        let mut simulation = Simulation::new(&bench, lag, forgets, seed);
        let mut tries = 0;
        let most = |_: &mut Chain, _| {
            tries += 1;
            tries % 4 != 0
        };
        simulation.run((FIRST..325).chain(333..420), &Arc::new(workflow(vec![event(None)])), most).await;
        let emitted: Vec<(u64, u64)> = emitted.into_iter().zip(0..).collect();
        assert!(
            simulation.acted_on == emitted,
            "lag {lag}, forgets {forgets}, seed {seed}: {:?}",
            simulation.acted_on.len()
        );
        let parts = bench.chain().shares.values().filter(|share| **share != Share::Whole).count();
        assert!(parts >= 2, "{parts}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_old_backlog_is_dropped_and_no_event_is_handled_twice() {
    let bench = Bench::new();
    bench.chain().logs = vec![(605, 1); 1_200];
    let workflow = Arc::new(workflow(vec![event(None)]));
    let operator = Simulation::new(&bench, 1, false, 0).operator();
    let first = operator.candidates(303, &workflow).await;
    assert_eq!((first[0].events.owed.logs.len(), first[0].events.owed.part), (500, true));
    bench.chain().execute(303, 607, true, recorded(303, &first[0].events.owed, true));
    let second = operator.candidates(310, &workflow).await;
    assert_eq!(second[0].events.owed.logs[0].log_index, 500);
    // A day and an hour later.
    let later = 303 + 25 * 3_600 / SLOT_SECONDS;
    assert!(operator.candidates(later, &workflow).await.is_empty(), "the remaining events are too old");
    bench.chain().logs.extend([(later * 2, 1); 2]);
    let fresh = operator.candidates(later + 1, &workflow).await;
    assert_eq!((fresh[0].events.owed.logs.len(), fresh[0].events.owed.part), (2, false));
}

#[tokio::test(start_paused = true)]
async fn an_awaited_operation_keeps_a_workflow_out_of_the_own_list_only() {
    let bench = Bench::new();
    bench.chain().oracle = vec![(0, 11)];
    let workflow = Arc::new(workflow(vec![above(10)]));
    let operator = Simulation::new(&bench, 6, false, 0).operator();
    operator.occurrences.in_flight.approved(ID, FIRST);
    assert!(operator.candidates(FIRST + 1, &workflow).await.iter().all(|due| due.in_flight));
    let context = operator.context(FIRST + 1);
    let checks = operator.occurrences.open_checks(&workflow, &context, Origin::Proposed);
    let proposed = operator.evaluate(checks, &context).await;
    assert_eq!(proposed.iter().map(|due| due.in_flight).collect::<Vec<_>>(), [false]);
}

#[tokio::test(start_paused = true)]
async fn an_edited_workflow_goes_on_counting() {
    let bench = Bench::new();
    // The replaced publication has another number. This chain knows only one, so it continues itself.
    bench.chain().executed = vec![(200, 402, true)];
    let operator = Simulation::new(&bench, 1, false, 0).operator();
    let options = Ok(Options { replaces: vec![ID], ..Options::default() });
    let successor = Workflow { id: ID + 1, options, ..workflow(vec![every(1), limit(1, 0)]) };
    assert!(operator.candidates(FIRST, &Arc::new(successor)).await.is_empty(), "the workflow executed before the edit");
    let earlier = Successes { count: 1, last: 0 };
    let options = Ok(Options { earlier, ..Options::default() });
    let moved = Workflow { id: ID + 1, options, ..workflow(vec![every(1), limit(1, 0)]) };
    assert!(
        operator.candidates(FIRST, &Arc::new(moved)).await.is_empty(),
        "the workflow executed in an earlier deployment"
    );
    let other = Workflow { id: ID + 1, ..workflow(vec![every(1), limit(1, 0)]) };
    assert_eq!(operator.candidates(FIRST, &Arc::new(other)).await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_due_time_without_an_operation_is_not_retried() {
    let bench = Bench::new();
    let operator = Simulation::new(&bench, 1, false, 0).operator();
    let workflow = Arc::new(workflow(vec![(KIND_INTERVAL, (1_000u64, 300u64).abi_encode())]));
    assert_eq!(operator.candidates(300, &workflow).await.len(), 1);
    operator.occurrences.in_flight.record_empty_run(ID, 300);
    for slot in 301..340 {
        assert!(operator.candidates(slot, &workflow).await.is_empty(), "slot {slot}");
    }
}
