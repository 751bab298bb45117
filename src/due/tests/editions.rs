//! Histories that reach back into earlier editions, under this release's rules.

use super::indexes::counted;
use super::*;

/// The first slot of this release's edition.
const FORK: Slot = 300;

/// An operator on a network that has come straight from the first edition.
fn after_fork(bench: &Bench) -> Operator {
    bench.operator_of(network_with(EditionStarts::since(FORK)), 1)
}

/// Whether a slot is known to have a run of a workflow.
async fn is_due(operator: &Operator, slot: Slot, workflow: &Arc<Workflow>) -> bool {
    let found = operator.candidates(slot, workflow).await;
    assert!(found.iter().all(|candidate| candidate.evidence.is_ok()), "slot {slot}");
    !found.is_empty()
}

#[tokio::test(start_paused = true)]
async fn a_count_that_was_used_up_before_lanes_is_not_paid_again() {
    let bench = Bench::new();
    // The operation had a nonce of its own, so the lane is at 0.
    bench.chain().spent = vec![100];
    let running = after_fork(&bench);
    let once = counted(1);
    for slot in (FORK..FORK + 20).chain([100_000]) {
        assert!(!is_due(&running, slot, &once).await, "slot {slot}");
        assert!(!is_due(&after_fork(&bench), slot, &once).await, "after a restart in slot {slot}");
    }
    assert!(is_due(&after_fork(&bench), FORK + 20, &counted(2)).await, "it has executed only once");
    assert!(
        is_due(&bench.operator(), FORK + 20, &once).await,
        "if lanes had always existed, only the lane would count"
    );
}

#[tokio::test(start_paused = true)]
async fn an_operation_from_before_lanes_counts_although_it_executes_after_they_began() {
    let bench = Bench::new();
    let operator = after_fork(&bench);
    let once = counted(1);
    assert!(is_due(&operator, FORK, &once).await);
    bench.chain().spent = vec![FORK - 1];
    for slot in FORK + 1..FORK + 20 {
        assert!(!is_due(&operator, slot, &once).await, "slot {slot}");
    }
}

#[tokio::test(start_paused = true)]
async fn each_region_of_the_bitmap_is_read_from_the_edition_that_could_first_write_it() {
    const LANES: Slot = 2_048;
    const DISCARDS: Slot = 4_096;
    const TRAILERS: Slot = 8_192;
    const NOW: Slot = 10_000;
    // The editions are in order, and the one after this release's is not announced.
    let mut starts = [LANES, DISCARDS, DISCARDS].into_iter();
    let all = EditionStarts::since(TRAILERS);
    let editions = EditionStarts::from_fn(|edition| starts.next().or(all.get(edition)));
    assert_eq!(
        [editions.lanes_since(), editions.discards_since(), editions.trailers_since()],
        [LANES, DISCARDS, TRAILERS]
    );
    for (triggers, parts_from, discards_from) in
        [(vec![event(None)], LANES, DISCARDS), (vec![every(1)], TRAILERS, TRAILERS)]
    {
        let bench = Bench::new();
        let history = [(100, Share::Whole), (parts_from, Share::Part), (discards_from + 1, Share::Discarded)];
        bench.chain().spent = history.iter().map(|(slot, _)| *slot).collect();
        bench.chain().shares = history.into();
        let operator = bench.operator_of(network_with(editions), 1);
        let context = operator.context(NOW);
        operator.occurrences.follow(&context);
        let rules = operator.occurrences.at(&context);
        let executed = ditto_evaluator::History::executions(&rules.history, workflow(triggers).publication()).await;
        let found: Vec<_> =
            executed.unwrap().recent.iter().map(|execution| (execution.slot, execution.share)).collect();
        assert_eq!(found, history);
        let expected = words(Region::Whole, 0, NOW)
            + words(Region::Parts, parts_from, NOW)
            + words(Region::Discards, discards_from, NOW);
        assert_eq!(bench.chain().words_read, expected, "earlier words cannot have an execution");
    }
}

#[tokio::test(start_paused = true)]
async fn work_that_came_due_while_operators_waited_is_found_in_the_editions_first_slot() {
    let bench = Bench::new();
    let emitted = window(FORK - 10)[0];
    bench.chain().logs = vec![(emitted, 1)];
    let monthly = Arc::new(workflow(vec![(KIND_INTERVAL, (600_000u64, FORK - 20).abi_encode())]));
    let on_events = Arc::new(Workflow { id: ID + 1, ..workflow(vec![event(None)]) });
    let due = after_fork(&bench).all_candidates(FORK, &[monthly, on_events]).await;
    let found: Vec<_> =
        due.iter().map(|due| (due.due_slot, due.evidence.is_ok(), due.events.owed.logs.len())).collect();
    assert_eq!(found, [(FORK - 20, true, 0), (FORK - 10, true, 1)]);
}
