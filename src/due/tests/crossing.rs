//! Conditions that fire once for each crossing, and operations that only save state.

use ditto_workflow::registry::crossing::CrossingOption;

use super::*;

/// Slots for which each value lasts.
const STEP: u64 = 6;

/// Fires above 100, and re-arms at 90.
fn crossing(others: Vec<(u8, Vec<u8>)>) -> Arc<Workflow> {
    let crossing = Some(CrossingOption { trigger: 0, rearm_at: Some(U256::from(90).into()) });
    let options = Ok(Options { crossing: crossing.map(Box::new), ..Options::default() });
    Arc::new(Workflow { options, ..workflow([vec![above(100)], others].concat()) })
}

/// The operations during each value: `f` fires, `x` reverts, `r` re-arms. A new operator must agree in every slot.
async fn operations(workflow: &Arc<Workflow>, values: &[u64], mut reverts: u64, hides_logs: bool) -> Vec<String> {
    let bench = Bench::new();
    bench.chain().oracle = (1..).map(|step| 2 * step * STEP - 1).zip(values.iter().copied()).collect();
    let running = bench.operator();
    let mut made = vec![String::new(); values.len()];
    for slot in STEP..STEP * (1 + values.len() as u64) {
        let decision = |mut due: Vec<Candidate>| due.pop().map(|due| (due.events.owed.rearms, due.evidence.unwrap()));
        let due = decision(running.candidates(slot, workflow).await);
        assert_eq!(decision(bench.operator().candidates(slot, workflow).await), due, "slot {slot}");
        let Some((rearms, _)) = due else { continue };
        let (mut chain, block, success) = (bench.chain(), 2 * slot + 1, reverts == 0);
        reverts = reverts.saturating_sub(1);
        chain.executed.push((slot, block, success));
        chain.shares.extend(rearms.then_some((slot, Share::Discarded)));
        chain.hidden.extend(hides_logs.then_some(block));
        made[(slot / STEP - 1) as usize].push(match (rearms, success) {
            (true, _) => 'r',
            (false, true) => 'f',
            (false, false) => 'x',
        });
    }
    made
}

#[tokio::test(start_paused = true)]
async fn a_crossing_fires_again_only_after_the_value_has_returned() {
    let values = [80, 101, 91, 120, 90, 80, 100, 101];
    for (others, hides_logs) in [(vec![], false), (vec![], true), (vec![every(STEP)], false)] {
        assert_eq!(operations(&crossing(others), &values, 0, hides_logs).await, ["", "f", "", "", "r", "", "", "f"]);
    }
}

#[tokio::test(start_paused = true)]
async fn reverts_and_rearming_count_towards_no_limit() {
    let values = [101, 80, 101, 80, 101];
    assert_eq!(operations(&crossing(vec![limit(2, 0)]), &values, 2, false).await, ["xxf", "r", "f", "", ""]);
    let slow = crossing(vec![limit(0, 4 * STEP * SLOT_SECONDS)]);
    assert_eq!(operations(&slow, &values, 0, false).await, ["f", "r", "", "", "f"]);
}

#[tokio::test(start_paused = true)]
async fn saving_state_serves_its_due_time_and_uses_up_no_limit() {
    let options = Ok(Options { state: true, ..Options::default() });
    let workflow = Arc::new(Workflow { options, ..workflow(vec![every(20), limit(1, 3_600)]) });
    for hidden in [vec![], vec![41]] {
        let bench = Bench::new();
        let (executed, shares) = (vec![(20, 41, true)], [(20, Share::Discarded)].into());
        *bench.chain() = Chain { executed, shares, hidden, ..Chain::default() };
        let operator = bench.operator();
        for slot in 21..=40 {
            assert_eq!(operator.candidates(slot, &workflow).await.len(), usize::from(slot == 40), "slot {slot}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_crossing_state_and_a_time_zone_are_due() {
    let bench = Bench::new();
    bench.chain().oracle = vec![(0, 101)];
    let with_state =
        Workflow { options: Ok(Options { state: true, ..Options::default() }), ..workflow(vec![every(1)]) };
    let zoned = workflow(vec![(KIND_CRON, b"* * * * *@Asia/Tokyo".to_vec())]);
    for workflow in [crossing(vec![]), with_state.into(), zoned.into()] {
        assert_eq!(bench.operator().candidates(35, &workflow).await.len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_crossing_sleeps_until_a_late_execution_wakes_it() {
    let (bench, workflows) = (Bench::new(), [crossing(vec![])]);
    // The operation of slot 10 executes when the value is already back.
    *bench.chain() = Chain { oracle: vec![(19, 101), (20, 80)], executed: vec![(10, 27, true)], ..Chain::default() };
    let operator = bench.operator();
    let mut seen = Vec::new();
    for slot in 7..=14 {
        let context = operator.context(slot);
        let checks = operator.awake(&workflows, &context).await;
        if !checks.is_empty() {
            seen.push((slot, operator.evaluate(checks, &context).await.pop().map(|due| due.events.owed.rearms)));
        }
    }
    assert_eq!(seen, [(7, None), (10, Some(false)), (11, None), (14, Some(true))]);
}
