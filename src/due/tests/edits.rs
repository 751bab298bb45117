//! The rules for edits, late runs and discarded events.

use ditto_workflow::registry::due_slots::{Done, Pace};

use super::*;

fn pace() -> Pace {
    Pace { schedule: network().schedule(), attempt_every: 5, pin_lag: 1 }
}

/// The next version of a workflow, published in time for slot 400. Its first turn is slot 405.
fn corrected(old: &Workflow) -> Arc<Workflow> {
    let published_at = GENESIS + 400 * SLOT_SECONDS - 1;
    let takes_over = old.takeover_from(old, &pace(), published_at).map(Box::new);
    let options = Ok(Options { replaces: vec![ID], takes_over, ..Options::default() });
    Arc::new(Workflow { id: ID + 1, published_at, options, predecessors: vec![old.publication()], ..old.clone() })
}

fn monthly() -> Workflow {
    workflow(vec![(KIND_INTERVAL, (600_000u64, 300u64).abi_encode())])
}

async fn first_due(operator: &Operator, workflow: &Arc<Workflow>) -> Option<Candidate> {
    for slot in 400..420 {
        if let Some(due) = operator.candidates(slot, workflow).await.pop() {
            return Some(due);
        }
    }
    None
}

#[tokio::test(start_paused = true)]
async fn a_correction_makes_the_failed_payment_at_its_first_turn() {
    let (bench, new) = (Bench::new(), corrected(&monthly()));
    bench.chain().executed =
        (0..REVERTS as u64).map(|attempt| (300 + 5 * attempt, 601 + 10 * attempt, false)).collect();
    let due = first_due(&bench.operator(), &new).await.unwrap();
    assert_eq!((due.occurrence.slot, due.due_slot, due.evidence.is_ok()), (405, 300, true));
    assert_eq!(new.due_slots(&pace(), Done::default(), 400, 2), Some(vec![405, 600_300]));
}

#[tokio::test(start_paused = true)]
async fn a_correction_repeats_nothing_that_the_old_version_finished() {
    let (bench, new) = (Bench::new(), corrected(&monthly()));
    let operator = bench.operator();
    operator.occurrences.in_flight.record_empty_run(ID, 300);
    assert!(first_due(&operator, &new).await.is_none(), "it had nothing to do");
    // On time, and with an operation that was in flight during the edit.
    for success in [(300, 601, true), (399, 804, true)] {
        bench.chain().executed = vec![success];
        assert!(first_due(&bench.operator(), &new).await.is_none(), "{success:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_correction_gets_the_events_that_were_waiting() {
    let bench = Bench::new();
    bench.chain().logs = vec![(500, 1), (605, 1), (700, 1)];
    let new = corrected(&Workflow { published_at: GENESIS + 550 * BLOCK_SECONDS, ..workflow(vec![event(None)]) });
    for (executed, expected) in [(vec![], vec![605, 700]), (vec![(303, 607, true)], vec![700])] {
        bench.chain().executed = executed;
        let due = first_due(&bench.operator(), &new).await.unwrap();
        assert_eq!(
            (due.occurrence.slot, due.events.owed.logs.iter().map(|log| log.block_number).collect()),
            (405, expected)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_run_does_not_swallow_the_next() {
    let bench = Bench::new();
    // Minutes begin in slots 305, 320 and 335.
    bench.chain().executed = vec![(315, 631, true)];
    for (interval, expected) in [(60, 320), (61, 335)] {
        let operator = bench.operator();
        let workflow = Arc::new(workflow(vec![(KIND_CRON, b"* * * * *".to_vec()), limit(0, interval)]));
        for slot in 317..=expected {
            assert_eq!(operator.candidates(slot, &workflow).await.len(), usize::from(slot == expected), "slot {slot}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn discarded_events_do_not_return_and_use_up_no_limit() {
    // From the events, and from the bitmap.
    for hidden in [vec![], vec![607]] {
        let bench = Bench::new();
        let (logs, executed, shares) =
            (vec![(605, 1), (799, 1)], vec![(303, 607, true)], [(303, Share::Discarded)].into());
        *bench.chain() = Chain { logs, executed, shares, hidden, ..Chain::default() };
        let workflow = Arc::new(workflow(vec![event(None), limit(1, 3_600)]));
        let due = first_due(&bench.operator(), &workflow).await.unwrap();
        assert!(due.events.owed.logs.iter().map(|log| log.block_number).eq([799]));
        // A discard does not hide the success before it from `interval`.
        bench.chain().executed.insert(0, (200, 401, true));
        let hourly = Arc::new(super::workflow(vec![event(None), limit(0, 3_600)]));
        assert!(first_due(&bench.operator(), &hourly).await.is_none());
    }
}
