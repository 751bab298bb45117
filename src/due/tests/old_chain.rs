//! Starts and restarts on a chain whose history is long, paged or pruned.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::indexes::{counted, watchers};
use super::*;

/// Its pin is block 1,999,999. Events wait for about 43,000 blocks.
const NOW: Slot = 1_000_000;
const TIP: u64 = 2 * NOW;
const POLL: Duration = Duration::from_millis(20);

fn bench() -> Bench {
    let bench = Bench { searches_in_background: true, ..Bench::new() };
    bench.chain().page_blocks = Some(1_000);
    bench
}

impl Operator {
    /// The blocks of each workflow's waiting events, after the search in the background. `None` if they are unknown.
    async fn events(&self, slot: Slot, workflows: &[Arc<Workflow>]) -> Vec<Option<Vec<u64>>> {
        let context = self.context(slot);
        self.awake(workflows, &context).await;
        let read = async |workflow: &Arc<Workflow>| {
            let events = self.occurrences.at(&context).waiting_events(workflow, &Default::default()).await.ok()?;
            Some(events.iter().map(|event| event.block_number).collect())
        };
        loop {
            let line = self.occurrences.failures.line(slot);
            let events = futures::future::join_all(workflows.iter().map(read)).await;
            if !events.contains(&None) || (line.contains("has pruned") && !line.contains("more blocks")) {
                return events;
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Ends the operator once it has stored a slot's pin.
    async fn stop_at(self, slot: Slot) {
        let stored = || EventIndex::stored_tip(CHAIN, self.store.clone().unwrap());
        while stored().is_none_or(|tip| tip.number != window(slot)[1]) {
            tokio::time::sleep(POLL).await;
        }
        drop(self);
        // Lets its tasks end, which closes the file.
        tokio::time::sleep(POLL).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_operator_searches_the_window_once_for_all_triggers() {
    let bench = bench();
    bench.chain().logs = vec![(TIP - 50_000, 1), (TIP - 40_000, 1), (TIP - 5, 1), (TIP - 20_000, 99)];
    let events = bench.operator().events(NOW, &watchers(100)).await;
    assert_eq!(events[..2], [Some(vec![]), Some(vec![TIP - 40_000, TIP - 5])]);
    assert_eq!(events[99], Some(vec![TIP - 20_000]));
    let searches = bench.chain().event_searches;
    assert!(searches < 2 * 44, "{searches}");
}

#[tokio::test(start_paused = true)]
async fn a_busy_trigger_leaves_the_shared_search_and_gets_its_oldest_events() {
    let bench = bench();
    bench.chain().logs = (0..3_000).map(|index| (TIP - 30_000 + 9 * index, 0)).chain([(TIP - 35_000, 1)]).collect();
    let events = bench.operator().events(NOW, &watchers(2)).await;
    let oldest: Vec<u64> = (0..500).map(|index| TIP - 30_000 + 9 * index).collect();
    assert!(events[0].as_ref().unwrap().starts_with(&oldest));
    assert_eq!(events[1], Some(vec![TIP - 35_000]));
}

#[tokio::test(start_paused = true)]
async fn pruned_logs_concern_only_the_workflows_that_need_them_until_they_expire() {
    let bench = bench();
    bench.chain().logs = vec![(TIP - 3_000, 1), (TIP + 100, 0)];
    bench.chain().pruned_before = TIP - 10_000;
    let mut workflows = watchers(2);
    Arc::make_mut(&mut workflows[1]).published_at = GENESIS + (TIP - 5_000) * BLOCK_SECONDS;
    let operator = bench.operator();
    assert_eq!(operator.events(NOW, &workflows).await, [None, Some(vec![TIP - 3_000])]);
    let line = operator.occurrences.failures.line(NOW);
    assert!(line.starts_with("ready") && line.contains("abstains on workflow 9, because"), "{line}");
    for slot in (NOW..=NOW + 20_000).step_by(4_000) {
        bench.chain().pruned_before = 2 * slot - 10_000;
        operator.events(slot, &workflows).await;
        tokio::time::sleep(POLL).await;
    }
    assert_eq!(operator.events(NOW + 20_001, &workflows).await[0], Some(vec![TIP + 100]));
}

#[tokio::test(start_paused = true)]
async fn a_schedules_events_are_followed_before_its_due_time() {
    let bench = bench();
    bench.chain().logs = vec![(TIP - 3_000, 1), (TIP + 3, 1)];
    let workflows = [Arc::new(workflow(vec![every(NOW + 50), event(Some(1))]))];
    let operator = bench.operator();
    for slot in NOW..NOW + 50 {
        assert!(operator.all_candidates(slot, &workflows).await.is_empty());
        tokio::time::sleep(POLL).await;
    }
    bench.chain().pruned_before = TIP + 10;
    assert_eq!(operator.all_candidates(NOW + 50, &workflows).await[0].events.owed.logs.len(), 2);
}

/// The clock runs, because a paused one would skip ahead while the store's thread writes.
#[tokio::test]
async fn a_restart_reads_only_what_it_missed_or_a_reorganisation_has_replaced() {
    let restart = async |missed_slots: u64, replaced: u64, kept_logs: u64| {
        let bench = bench();
        let state = tempfile::tempdir().unwrap();
        bench.chain().logs = vec![(TIP - 30_000, 0), (TIP - 1_000, 0), (TIP - 10, 0)];
        let operator = bench.operator_in(network(), 1, Some(state.path()));
        for slot in [NOW - 80, NOW - 40, NOW] {
            operator.events(slot, &watchers(1)).await;
        }
        operator.stop_at(NOW).await;
        let expected: Vec<u64> = {
            let mut chain = bench.chain();
            chain.fork = (TIP - replaced, 1);
            chain.logs.retain(|(block, _)| *block < TIP - replaced);
            chain.logs.extend([(TIP - replaced, 0), (TIP + missed_slots, 0)]);
            chain.pruned_before = TIP - kept_logs;
            chain.logs.iter().map(|(block, _)| *block).collect()
        };
        let restarted = bench.operator_in(network(), 1, Some(state.path()));
        assert_eq!(
            restarted.events(NOW + missed_slots, &watchers(1)).await,
            [Some(expected)],
            "{missed_slots}, {replaced}"
        );
    };
    tokio::join!(
        restart(5, 0, 100),
        restart(3_000, 0, 100),
        restart(5, 30, 200),
        restart(3_000, 30, 200),
        restart(5, 5_000, TIP)
    );
}

#[tokio::test(start_paused = true)]
async fn a_new_operator_reads_a_schedules_last_runs_at_the_same_cost_at_any_age() {
    let mut costs = Vec::new();
    for now in [1 << 21, 1 << 25] {
        let bench = bench();
        bench.chain().executed =
            [100, now - 30_000, now - 20_000, now - 10_000].map(|slot| (slot, 2 * slot + 1, true)).into();
        let operator = bench.operator();
        let due = operator.candidates(now, &Arc::new(workflow(vec![every(1)]))).await;
        assert!(due[0].evidence.is_ok());
        let words = bench.chain().words_read;
        costs.push((words, bench.chain().blocks_searched));
    }
    assert_eq!(costs[0], costs[1]);
}

#[tokio::test(start_paused = true)]
async fn the_last_runs_give_the_same_past_as_all_runs() {
    const LATER: Slot = 2 * NOW;
    for seed in 0..30 {
        let bench = Bench::new();
        let mut random = StdRng::seed_from_u64(seed);
        let mut slot = LATER - 300_000;
        for _ in 0..random.random_range(1..14) {
            slot += random.random_range(20..20_000);
            let share =
                [Share::Whole, Share::Whole, Share::Part, Share::Idle, Share::Discarded][random.random_range(0..5)];
            bench.chain().executed.push((slot, 2 * slot + 1, random.random_ratio(2, 3)));
            bench.chain().shares.insert(slot, share);
        }
        let past = async |operator: &Operator, workflow: &Workflow| {
            let context = operator.context(LATER);
            operator.occurrences.follow(&context);
            operator.occurrences.past(workflow, &context).await.unwrap()
        };
        let operator = bench.operator();
        let of_last = past(&operator, &workflow(vec![every(1)])).await;
        // An edit may add a count, which the partial record cannot answer.
        let of_all = past(&operator, &counted(100)).await;
        assert_eq!(of_all, past(&bench.operator(), &counted(100)).await, "{seed}");
        assert_eq!(ditto_evaluator::Past { successes: of_all.successes, ..of_last }, of_all, "{seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn old_nonces_locate_old_runs_unless_the_endpoint_answers_from_later_state() {
    const LATER: Slot = 10 * NOW;
    for (state_from, most_words) in [(0, 15_000), (2 * LATER, 200_000)] {
        let bench = bench();
        bench.chain().executed = [1_000, 4 * NOW].map(|slot| (slot, 2 * slot + 1, true)).into();
        bench.chain().state_from = state_from;
        let operator = bench.operator();
        let context = operator.context(LATER);
        operator.occurrences.follow(&context);
        let past = operator.occurrences.past(&counted(5), &context).await.unwrap();
        assert_eq!((past.last, past.successes), (Some(4 * NOW), 2));
        let words = bench.chain().words_read;
        assert!(words <= most_words, "{words}");
    }
}
