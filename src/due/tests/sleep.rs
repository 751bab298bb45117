//! Compares the scheduler's selection with full evaluation.

use ditto_sandbox::{Outcome, ReadRequest, Report};
use ditto_telemetry::measured;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::slot_state::context::close;
use crate::slot_state::hints::Hint;

fn random_workflow(id: u64, random: &mut StdRng) -> Arc<Workflow> {
    let schedules = [every(1), every(4), every(7), every(23), (KIND_CRON, b"*/2 * * * *".to_vec())];
    let triggers = [
        schedules.get(random.random_range(0..9)).cloned(),
        random.random_ratio(1, 3).then(|| event(Some(random.random_range(0..3)))),
        random.random_ratio(1, 2).then(|| above(random.random_range(0..10))),
        random.random_ratio(1, 3).then(|| limit(random.random_range(0..4), 60)),
    ];
    let options = Ok(Options { overlap: id != ID && random.random_ratio(1, 4), ..Options::default() });
    let time = |slot: Slot| GENESIS + slot * SLOT_SECONDS;
    let (valid_after, valid_until) = (time(random.random_range(250..320)), time(random.random_range(350..450)));
    Arc::new(Workflow { id, options, valid_after, valid_until, ..workflow(triggers.into_iter().flatten().collect()) })
}

#[tokio::test(start_paused = true)]
async fn skipping_never_changes_what_is_due() {
    let summary = |due: Candidate| (due.occurrence, due.due_slot, due.evidence.unwrap());
    let (mut selected, mut all, mut found) = (0, 0, 0);
    for seed in 0..12 {
        let (bench, mut random) = (Bench::new(), StdRng::seed_from_u64(seed));
        let workflows: Vec<_> = (ID..ID + 8).map(|id| random_workflow(id, &mut random)).collect();
        let (sleeping, full) = (bench.operator(), bench.operator());
        let mut slot = 300;
        while slot < 380 {
            if random.random_ratio(1, 20) && bench.chain().fork.1 == 0 {
                // The same slot is planned again, on another fork.
                let (mut chain, from) = (bench.chain(), 2 * slot - random.random_range(1..20));
                chain.fork = (from, 1);
                chain.logs.retain(|(block, _)| *block < from);
                chain.oracle.retain(|(block, _)| *block < from);
                chain.executed.retain(|(_, block, _)| *block < from);
            } else {
                slot += if random.random_ratio(1, 20) { 3 } else { 1 };
                let (mut chain, block) = (bench.chain(), window(slot)[0]);
                chain.logs.push((block, random.random_range(0..40)));
                chain.oracle.extend(random.random_ratio(1, 6).then(|| (block, random.random_range(0..10))));
            }
            let (context, same) = (sleeping.context(slot), full.context(slot));
            let (awake, checks) = (sleeping.awake(&workflows, &context).await, full.all_checks(&workflows, &same));
            (selected, all) = (selected + awake.len(), all + checks.len());
            let expected: Vec<_> = full.evaluate(checks, &same).await.into_iter().map(summary).collect();
            // A frequent schedule's sleep closes no due time. Once it wakes, it may also act between two of them.
            let is_between_due_times = |due: &Candidate| {
                let is_frequent =
                    due.workflow.is_scheduled() && sleeping.occurrences.is_continuous(&due.workflow, slot);
                is_frequent && due.workflow.is_serial() && due.due_slot < slot
            };
            let mut due = sleeping.evaluate(awake, &context).await;
            due.retain(|due| !is_between_due_times(due) || expected.contains(&summary(due.clone())));
            let due: Vec<_> = due.into_iter().map(summary).collect();
            assert_eq!(due, expected, "seed {seed}, slot {slot}");
            if due.iter().any(|(occurrence, ..)| occurrence.workflow == ID) && random.random_ratio(2, 3) {
                bench.chain().executed.push((slot, 2 * slot + 1, true));
            }
            found += due.len();
        }
    }
    assert!(found > 300 && 3 * (selected - found) < all - found, "{selected} of {all} checks, {found} due");
}

#[tokio::test(start_paused = true)]
async fn no_condition_runs_without_a_session_and_funds() {
    for overlap in [false, true] {
        let options = Ok(Options { overlap, ..Options::default() });
        let (bench, workflows) = (Bench::new(), [Arc::new(Workflow { options, ..workflow(vec![above(0)]) })]);
        *bench.chain() = Chain { oracle: vec![(0, 1)], session_from: 604, deposit_from: 608, ..Chain::default() };
        let operator = bench.operator();
        for slot in 300..305 {
            assert!(operator.all_candidates(slot, &workflows).await.is_empty());
        }
        assert_eq!(bench.chain().oracle_calls, 0);
        assert_eq!(operator.all_candidates(305, &workflows).await[0].occurrence.slot, 305);
    }
}

#[tokio::test(start_paused = true)]
async fn a_paused_workflow_sleeps_until_its_pause_ends_or_it_is_resumed() {
    for (until, resumed_in) in [(305, Slot::MAX), (1 << 40, 305)] {
        let (bench, workflows) = (Bench::new(), [Arc::new(workflow(vec![above(0)]))]);
        bench.chain().oracle = vec![(0, 1)];
        let operator = bench.operator();
        for slot in 300..=305 {
            bench.chain().paused_until = if slot < resumed_in { GENESIS + until * SLOT_SECONDS } else { 0 };
            assert_eq!(operator.awake(&workflows, &operator.context(slot)).await.is_empty(), slot < 305, "{slot}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_reorganisation_wakes_only_the_sleepers_that_executed() {
    let bench = Bench::new();
    *bench.chain() = Chain { logs: vec![(300, 0)], executed: vec![(295, 591, true)], ..Chain::default() };
    let of_topic = |topic| Arc::new(Workflow { id: ID + u64::from(topic), ..workflow(vec![event(Some(topic))]) });
    let (operator, workflows) = (bench.operator(), [0, 1, 2].map(of_topic));
    for slot in 300..303 {
        assert!(operator.all_candidates(slot, &workflows).await.is_empty());
    }
    bench.chain().fork = (590, 1);
    bench.chain().executed.clear();
    let awake = operator.awake(&workflows, &operator.context(303)).await;
    assert_eq!(awake.iter().map(|check| check.workflow.id).collect::<Vec<_>>(), [ID]);
}

#[tokio::test(start_paused = true)]
async fn the_logs_of_an_expired_or_cancelled_trigger_are_no_longer_requested() {
    for (valid_until, cancelled_in) in [(GENESIS + 303 * SLOT_SECONDS, Slot::MAX), (0, 302)] {
        let (bench, workflows) = (Bench::new(), [Arc::new(Workflow { valid_until, ..workflow(vec![event(None)]) })]);
        let (operator, mut searched) = (bench.operator(), Vec::new());
        for slot in 300..308 {
            operator.all_candidates(slot, if slot < cancelled_in { &workflows } else { &[] }).await;
            searched.extend((std::mem::take(&mut bench.chain().event_searches) > 0).then_some(slot));
        }
        assert_eq!(searched, [300, 301, 302, 303]);
    }
}

#[tokio::test(start_paused = true)]
async fn an_event_trigger_with_overlap_sleeps_except_while_an_event_is_attempted() {
    let options = Ok(Options { overlap: true, ..Options::default() });
    let (bench, workflows) = (Bench::new(), [Arc::new(Workflow { options, ..workflow(vec![event(Some(0))]) })]);
    bench.chain().logs.push((window(305)[0], 0));
    let network = || NetworkConfig { attempts: 3, event_catch_up_slots: 0, ..network() };
    let (operator, mut awake, mut due) = (bench.operator_of(network(), 1), Vec::new(), Vec::new());
    for slot in 300..350 {
        let context = operator.context(slot);
        let checks = operator.awake(&workflows, &context).await;
        awake.extend(checks.first().map(|_| slot));
        due.extend(operator.evaluate(checks, &context).await.iter().map(|due| due.occurrence.slot));
    }
    assert_eq!(due, [305; 3]);
    assert!(awake.starts_with(&[300, 305]) && awake.last() < Some(&340), "{awake:?}");
}

#[tokio::test(start_paused = true)]
async fn no_event_is_lost_when_the_index_cannot_read_logs_or_blocks() {
    let (logs, blocks) = (&["eth_getLogs"][..], &["eth_getBlockByNumber", "eth_getBlockByHash"][..]);
    // Only a serial workflow can wait for the index to catch up.
    for (fails, overlap, waits) in
        [(logs, false, true), (logs, true, false), (blocks, false, true), (blocks, true, false)]
    {
        let options = Ok(Options { overlap, ..Options::default() });
        let (bench, workflows) = (Bench::new(), [Arc::new(Workflow { options, ..workflow(vec![event(Some(0))]) })]);
        bench.chain().logs.push((window(302)[0], 0));
        let operator = bench.operator();
        assert!(operator.all_candidates(300, &workflows).await.is_empty());
        assert!(operator.awake(&workflows, &operator.context(301)).await.is_empty());
        bench.chain().fails.extend(fails);
        let context = operator.context(302);
        let checks = operator.awake(&workflows, &context).await;
        bench.chain().fails.clear();
        let mut due = operator.evaluate(checks, &context).await;
        assert_eq!(due.is_empty(), waits, "{fails:?}, {overlap}");
        for slot in 303..315 {
            due.extend(operator.all_candidates(slot, &workflows).await);
        }
        assert!(due[0].evidence.is_ok() && due[0].due_slot == 302, "{fails:?}, {overlap}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_condition_that_needs_much_gas_at_the_node_counts_as_heavy_and_is_still_due() {
    for (oracle_gas, is_heavy) in [(300_000, false), (300_001, true), (25_000_000, true)] {
        let (bench, workflows) = (Bench::new(), [Arc::new(workflow(vec![above(0)]))]);
        *bench.chain() = Chain { oracle: vec![(0, 1)], oracle_gas, ..Chain::default() };
        let operator = bench.operator();
        let context = operator.context(300);
        let checks = operator.awake(&workflows, &context).await;
        assert_eq!(checks[0].is_heavy, is_heavy);
        assert!(operator.evaluate(checks, &context).await[0].evidence.is_ok());
    }
}

/// The hint of a run that read this value of the oracle.
fn idle_at(value: u64) -> Hint {
    let params = Read::Call { to: ORACLE, data: [1].into() }.params();
    let answer = keccak256(format!("\0\"{}\"", B256::from(U256::from(value))));
    Hint::IdleScript(vec![(ReadRequest { chain_id: CHAIN, method: "eth_call".to_owned(), params }, answer.0)])
}

#[tokio::test(start_paused = true)]
async fn an_idle_script_runs_again_at_the_first_due_time_with_another_answer() {
    for (interval, expected) in [(1, 322), (20, 340)] {
        let (bench, workflows) = (Bench::new(), [Arc::new(workflow(vec![every(interval)]))]);
        bench.chain().oracle = vec![(0, 1), (window(322)[0], 2)];
        let (operator, mut ran) = (bench.operator(), Vec::new());
        for slot in 300..370 {
            let context = operator.context(slot);
            for check in operator.awake(&workflows, &context).await {
                close(&operator.occurrences.in_flight, vec![(ID, check.due_slot())], &context).await;
                context.hints.add(&check.workflow, idle_at(if slot < 322 { 1 } else { 2 }));
                ran.push(slot);
            }
        }
        assert_eq!(ran, [300, expected]);
    }
}

#[tokio::test(start_paused = true)]
#[test_fork::fork]
async fn a_sleeper_that_a_recheck_contradicts_is_counted_and_stays_awake() {
    let differences = || measured("ditto_operator_sleep_differences_total", &[("kind", "script")]);
    assert!(differences() < 0.5);
    let operator = Bench { recheck: 1, ..Bench::new() }.operator();
    let workflows: Vec<_> = (ID..ID + 4).map(|id| Arc::new(Workflow { id, ..workflow(vec![every(1)]) })).collect();
    let mut awake = Vec::new();
    for slot in 300..304 {
        let context = operator.context(slot);
        let checks = operator.awake(&workflows, &context).await;
        for check in &checks {
            context.hints.add(&check.workflow, idle_at(0));
        }
        context.hints.ran(&workflows[1], &Report::without_run(Outcome::Calls(Vec::new())), true);
        awake.push(checks.iter().map(|check| check.workflow.id - ID).collect::<Vec<_>>());
    }
    assert_eq!(awake, [vec![0, 1, 2, 3], vec![1], vec![1, 2], vec![1, 3]]);
    assert!((differences() - 1.0).abs() < 0.5);
    let shown = operator.stats.workflows.lock().clone().unwrap();
    assert_eq!((shown.awake, shown.asleep, shown.changes[&CHAIN].as_str()), (1, 3, "polling"));
}

#[tokio::test(start_paused = true)]
async fn too_many_awake_workflows_take_turns_and_delay_no_slow_schedule() {
    let operator = Bench::new().operator();
    let most = WatchersConfig::default().awake_per_second.get() * SLOT_SECONDS as usize;
    let (frequent, last) = (workflow(vec![every(1)]), most as u64 + 100);
    let mut workflows: Vec<_> = (1..=last).map(|id| Arc::new(Workflow { id, ..frequent.clone() })).collect();
    workflows.push(Arc::new(Workflow { id: last + 1, ..workflow(vec![every(100)]) }));
    let mut visited = Vec::new();
    for slot in [300, 301] {
        let checks = operator.awake(&workflows, &operator.context(slot)).await;
        assert!(checks.len() <= most);
        visited.extend(checks.iter().map(|check| check.workflow.id));
        // Without a result, the next slot would attempt the slow schedule again.
        operator.occurrences.in_flight.record_empty_run(last + 1, slot);
    }
    visited.sort_unstable();
    assert!(visited.into_iter().eq(1..=last + 1));
}
