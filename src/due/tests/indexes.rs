//! The indexes of executions and events save requests, and change no result.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

pub(super) fn counted(count: u64) -> Arc<Workflow> {
    Arc::new(workflow(vec![every(1), limit(count, 0)]))
}

impl Operator {
    async fn is_due(&self, slot: Slot, workflow: &Arc<Workflow>) -> bool {
        self.candidates(slot, workflow).await.pop().is_some_and(|due| due.evidence.map(|_| true).unwrap())
    }

    /// The check of a workflow whose record is incomplete waits for the index.
    async fn index_up_to(&self, slot: Slot) {
        let other = Workflow { account: Address::repeat_byte(0x77), ..Workflow::clone(&counted(9)) };
        self.candidates(slot, &Arc::new(other)).await;
    }

    /// Waits until the executions are indexed up to a slot. Returns the readiness shown meanwhile.
    async fn catch_up(&self, slot: Slot) -> Vec<String> {
        self.all_candidates(slot, &[]).await;
        let mut shown = Vec::new();
        while shown.len() < 2 || shown.last().is_some_and(|line| line != "ready") {
            shown.push(self.occurrences.failures.line(slot));
            shown.dedup();
            tokio::task::yield_now().await;
        }
        shown
    }
}

#[tokio::test]
async fn a_restart_costs_the_same_at_any_age() {
    let mut costs = Vec::new();
    for now in [20_000, 200_000] {
        let (bench, state) = (Bench::new(), tempfile::tempdir().unwrap());
        bench.chain().executed = vec![(100, 201, true), (5_000, 10_001, false), (9_000, 18_001, true)];
        let first = bench.operator_in(network(), 1, Some(state.path()));
        let shown = first.catch_up(now).await;
        assert!(shown.iter().any(|line| line.contains("indexed up to block")), "{shown:?}");
        drop(first);
        // Lets the follower end, which closes the file.
        tokio::task::yield_now().await;
        bench.chain().blocks_searched = 0;
        bench.chain().executed.push((now + 3, 2 * now + 7, true));
        // Not earlier: a paused clock would skip ahead while the store's thread writes.
        tokio::time::pause();
        let restarted = bench.operator_in(network(), 1, Some(state.path()));
        assert!(restarted.is_due(now + 10, &counted(4)).await && !restarted.is_due(now + 10, &counted(3)).await);
        tokio::time::resume();
        let chain = bench.chain();
        costs.push((chain.blocks_searched, chain.words_read));
    }
    assert_eq!(costs, [(84, 0); 2]);
}

/// The clock runs, because a paused one would end the wait for the index while the store's thread writes.
#[tokio::test]
async fn a_damaged_index_is_rebuilt() {
    let (bench, state) = (Bench::new(), tempfile::tempdir().unwrap());
    std::fs::write(state.path().join("index.redb"), "not a database").unwrap();
    bench.chain().executed = vec![(100, 201, true)];
    assert!(!bench.operator_in(network(), 1, Some(state.path())).is_due(300, &counted(1)).await);
}

#[tokio::test(start_paused = true)]
async fn executions_without_events_are_read_from_the_bitmap_once() {
    let upgraded = network_with(EditionStarts::since(150));
    for (network, hidden) in [(network(), vec![401]), (upgraded, vec![])] {
        let bench = Bench::new();
        *bench.chain() = Chain { executed: vec![(200, 401, true), (250, 501, true)], hidden, ..Chain::default() };
        let since = network.editions().trailers_since();
        let once =
            words(Region::Whole, 0, 300) + words(Region::Parts, since, 300) + words(Region::Discards, since, 300);
        let operator = bench.operator_of(network, 1);
        assert!(!operator.is_due(300, &counted(2)).await && operator.is_due(301, &counted(3)).await);
        assert_eq!(bench.chain().words_read, once);
        bench.chain().executed.push((301, 603, true));
        for slot in [310, 400, 500] {
            assert!(!operator.is_due(slot, &counted(3)).await);
        }
        assert_eq!(bench.chain().words_read, once);
    }
}

#[tokio::test(start_paused = true)]
async fn an_answer_from_a_later_block_does_not_hide_or_repeat_an_execution() {
    for (ahead, hidden) in [((5, 0), vec![]), ((5, 0), vec![401]), ((0, 5), vec![401])] {
        let bench = Bench::new();
        let executed = vec![(200, 401, true), (299, 602, true)];
        *bench.chain() = Chain { executed, hidden, ahead, ..Chain::default() };
        let operator = bench.operator();
        operator.candidates(300, &counted(9)).await;
        bench.chain().ahead = (0, 0);
        // Lets the index reach the later execution, which corrects a wrong seed.
        if !bench.chain().hidden.is_empty() {
            operator.index_up_to(309).await;
        }
        assert!(!operator.is_due(310, &counted(2)).await, "{ahead:?}");
        assert!(operator.is_due(311, &counted(3)).await, "{ahead:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_reorganisation_can_change_a_result_without_changing_the_nonce() {
    // Within the recent blocks, and deeper.
    for now in [305, 500] {
        let bench = Bench::new();
        bench.chain().executed = vec![(300, 601, true)];
        let operator = bench.operator();
        assert!(!operator.is_due(now, &counted(1)).await);
        bench.chain().fork = (601, 1);
        bench.chain().executed = vec![(300, 602, false)];
        assert!(operator.is_due(now + 1, &counted(1)).await);
    }
}

pub(super) fn watchers(count: u8) -> Vec<Arc<Workflow>> {
    (0..count)
        .map(|topic| Arc::new(Workflow { id: ID + u64::from(topic), ..workflow(vec![event(Some(topic))]) }))
        .collect()
}

#[tokio::test(start_paused = true)]
async fn idle_event_triggers_share_one_search_and_read_no_history() {
    let (bench, workflows) = (Bench::new(), watchers(100));
    bench.chain().logs = vec![(609, 7), (611, 200)];
    let operator = bench.operator();
    operator.all_candidates(300, &workflows).await;
    bench.chain().event_searches = 0;
    // The due workflow's nonce, in each of its layouts.
    bench.chain().calls_left = Some(3);
    let mut due = Vec::new();
    for slot in 301..=305 {
        due.extend(
            operator.all_candidates(slot, &workflows).await.iter().map(|due| (due.occurrence, due.evidence.is_ok())),
        );
    }
    assert_eq!(due, [(Occurrence { workflow: ID + 7, slot: 305 }, true)]);
    assert_eq!(bench.chain().event_searches, 5);
}

#[tokio::test(start_paused = true)]
async fn unknown_triggers_fail_readiness_with_their_cause_and_lose_no_event() {
    let (bench, workflows) = (Bench::new(), watchers(2));
    let operator = bench.operator();
    operator.all_candidates(300, &workflows).await;
    bench.chain().logs = vec![(603, 1)];
    bench.chain().fails = vec!["eth_getLogs"];
    for slot in 301..307 {
        operator.all_candidates(slot, &workflows).await;
    }
    let line = operator.occurrences.failures.line(307);
    assert!(line.starts_with("not ready (triggers: event triggers") && line.contains("not now"), "{line}");
    bench.chain().fails.clear();
    assert_eq!(operator.all_candidates(307, &workflows).await[0].events.owed.logs[0].block_number, 603);
    assert!(operator.occurrences.failures.line(307).starts_with("ready"));
}

#[tokio::test(start_paused = true)]
async fn a_running_operator_finds_what_a_new_one_finds() {
    let summary = |due: Vec<Candidate>| -> Vec<_> {
        due.into_iter().map(|due| (due.occurrence, due.evidence.unwrap(), due.events.owed.logs.len())).collect()
    };
    for seed in 0..3 {
        let (bench, mut random, mut workflows) = (Bench::new(), StdRng::seed_from_u64(seed), watchers(2));
        workflows.push(Arc::new(Workflow { id: ID + 2, ..workflow(vec![event(None), event(Some(3))]) }));
        let (running, mut found) = (bench.operator(), 0);
        for slot in 300..340 {
            if slot == 320 {
                let (mut chain, from) = (bench.chain(), random.random_range(605..638));
                chain.fork = (from, 1);
                chain.logs.retain(|(block, _)| *block < from);
                chain.executed.retain(|(_, block, _)| *block < from);
            }
            bench.chain().logs.push((window(slot)[random.random_range(0..2)], random.random_range(0..5)));
            let due = summary(running.all_candidates(slot, &workflows).await);
            assert_eq!(due, summary(bench.operator().all_candidates(slot, &workflows).await), "{seed}");
            if due.iter().any(|(occurrence, ..)| occurrence.workflow == ID) {
                bench.chain().executed.push((slot, 2 * slot + 1, random.random_ratio(3, 4)));
            }
            found += due.len();
        }
        assert!(found > 10, "{found}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_log_that_no_header_reveals_is_found() {
    for slots_late in [1, 6] {
        let (bench, workflows) = (Bench::new(), watchers(1));
        let (operator, mut due) = (bench.operator(), Vec::new());
        for slot in 300..320 {
            if slot == 302 + slots_late {
                bench.chain().logs = vec![(603, 0)];
            }
            due.extend(operator.all_candidates(slot, &workflows).await);
        }
        assert!(!due.is_empty() && due.iter().all(|due| due.events.owed.logs.len() == 1), "{slots_late}: {due:?}");
    }
}
