//! How executed occurrences affect which ones are due.

use super::*;

/// Carried-over occurrences of an earlier slot.
fn carried(count: usize) -> Vec<Candidate> {
    let workflow = Arc::new(workflow(vec![every(1)]));
    let occurrence = Occurrence { workflow: ID, slot: 45 };
    let (due_slot, events, in_flight) = (occurrence.slot, Events::default(), false);
    vec![Candidate { occurrence, workflow, due_slot, evidence: Ok(Arc::from([])), events, in_flight }; count]
}

#[tokio::test(start_paused = true)]
async fn a_workflow_with_a_count_executes_exactly_that_often() {
    let bench = Bench::new();
    let operator = bench.operator();
    // It may execute in every fifth slot; 9 is its id.
    let periods: Vec<Slot> = (300..340).filter(|slot| (slot + ID).is_multiple_of(5)).collect();
    let mut executed = Vec::new();
    for slot in 300..340 {
        let due = operator.due(slot, vec![every(1), limit(3, 0)]).await;
        if periods.contains(&slot) && executed.len() < 3 {
            assert_eq!(due, [(slot, Ok(vec![]))], "slot {slot}");
            // The second attempt reaches no quorum, so nothing is spent.
            if slot != periods[1] {
                bench.chain().spent.push(slot);
                executed.push(slot);
            }
        } else {
            assert_eq!(due, [], "slot {slot}");
        }
    }
    assert_eq!(executed, [periods[0], periods[2], periods[3]]);
    assert_eq!(
        bench.operator().due(periods[6], vec![every(1), limit(3, 0)]).await,
        [],
        "an operator that has just started agrees"
    );
}

#[tokio::test(start_paused = true)]
async fn a_finished_workflow_causes_no_more_requests() {
    let bench = Bench::new();
    let operator = bench.operator();
    bench.chain().spent = vec![101];
    let due = |slot| operator.due(slot, vec![every(1), limit(1, 0)]);
    // The bench follows no heads, so each plan asks whether its pin descends from the last one.
    operator.all_candidates(1_146, &[]).await;
    operator.all_candidates(1_151, &[]).await;
    let before = bench.chain().asked;
    operator.all_candidates(1_156, &[]).await;
    let for_the_pin = bench.chain().asked - before;
    // An hour after the last slot that shares a bitmap word with its execution.
    assert_eq!(due(1_161).await, []);
    let asked = bench.chain().asked;
    let words_read = bench.chain().words_read;
    assert_eq!(due(1_166).await, []);
    assert!(bench.chain().asked <= asked + for_the_pin);
    assert_eq!(bench.chain().words_read, words_read);
}

#[tokio::test(start_paused = true)]
async fn an_old_workflow_s_history_is_read_over_several_slots() {
    let bench = Bench::new();
    let operator = bench.operator();
    // Its history takes three calls, and it has executed during the first two of them.
    let now = 256 * 5_000 + 1;
    bench.chain().spent = vec![101, 256 * 3_000];
    let workflow = Arc::new(overlapping(vec![every(1), limit(3, 0)]));
    let mut results = Vec::new();
    for slot in [now, now + 5, now + 10] {
        bench.chain().calls_left = Some(1);
        // Without the check for a suspension, which would use up the call.
        let context = operator.context(slot);
        for check in operator.all_checks(std::slice::from_ref(&workflow), &context) {
            results.push(operator.occurrences.at(&context).overlapping(&workflow, &check.spans).await);
        }
    }
    assert_eq!(results, [Err(Unknown), Err(Unknown), Ok(Some(vec![]))]);
    bench.chain().calls_left = Some(1);
    assert_eq!(operator.due(now + 15, vec![every(1), limit(2, 0)]).await, [], "both executions were counted");
}

#[tokio::test(start_paused = true)]
async fn a_failed_read_of_earlier_occurrences_affects_only_those() {
    let bench = Bench::new();
    let operator = bench.operator();
    bench.chain().fails = vec!["eth_call"];
    let open = operator.occurrences.unspent(carried(300), B256::ZERO, Deadline::none()).await;
    assert_eq!(open.len(), 300);
    assert!(open.iter().all(|candidate| candidate.evidence == Err(Unknown)));
}

#[tokio::test(start_paused = true)]
#[test_fork::fork]
async fn executions_are_not_requested_once_the_slot_is_over() {
    let bench = Bench::new();
    let operator = bench.operator();
    let counted = || ditto_telemetry::measured("ditto_operator_triggers_unknown_total", &[]) as u64;
    let before = counted();
    let mut late = carried(3);
    late[0].evidence = Err(Unknown);
    let open = operator.occurrences.unspent(late, B256::ZERO, Deadline::after(Duration::ZERO)).await;
    assert!(open.len() == 3 && open.iter().all(|candidate| candidate.evidence == Err(Unknown)));
    assert_eq!(bench.chain().asked, 0);
    assert_eq!(counted() - before, 2, "the first occurrence was counted when its triggers were checked");
}

#[tokio::test(start_paused = true)]
async fn executions_keep_their_interval() {
    let bench = Bench::new();
    let operator = bench.operator();
    let mut executed = Vec::new();
    for slot in 300..360 {
        for (found, _) in operator.due(slot, vec![every(1), limit(0, 45)]).await {
            executed.push(found);
            bench.chain().spent.push(found);
        }
    }
    // 45 seconds are more than eleven slots, and every fifth slot ends a period.
    assert_eq!(executed, [301, 316, 331, 346]);
}

#[tokio::test(start_paused = true)]
async fn a_trigger_that_fires_within_a_period_is_served_once_at_its_end() {
    let bench = Bench::new();
    let operator = bench.operator();
    bench.chain().logs = vec![(window(303)[0], 1)];
    let triggers = || vec![event(None), limit(5, 0)];
    let mut due = Vec::new();
    for slot in 300..345 {
        due.extend(operator.due(slot, triggers()).await);
    }
    let served: Vec<Slot> = due.iter().map(|(slot, _)| *slot).collect();
    assert_eq!(
        served,
        [306, 311, 316, 321, 326, 331, 336],
        "the occurrence stays due in each period within the bound until it executes"
    );
    assert!(due.iter().all(|(_, evidence)| *evidence == Ok(vec![(0, window(303)[0])])));
    bench.chain().spent.push(306);
    for slot in 307..340 {
        assert_eq!(bench.operator().due(slot, triggers()).await, [], "slot {slot}");
    }
}
