#![allow(clippy::unwrap_used)]

use std::ops::Range;

use ditto_daemon::stage::Deadline;
use ditto_workflow::registry::options::Options;
use futures::FutureExt;

use super::*;
use crate::pipeline::messages::Events;

const LOOKAHEAD: usize = 8;

fn checks(queue: &RunQueue, workflows: Range<u64>) -> Vec<TriggerCheck> {
    let check = |workflow| {
        let occurrence = Occurrence { workflow, slot: queue.context.slot };
        TriggerCheck::new(occurrence, Arc::new(Workflow::bare(workflow)), Vec::new())
    };
    workflows.map(check).collect()
}

fn propose(queue: &RunQueue, workflows: Range<u64>) {
    propose_in(queue, 0, workflows);
}

fn propose_in(queue: &RunQueue, batch_index: u16, workflows: Range<u64>) {
    let proposed = checks(queue, workflows).into_iter().map(|check| (check.occurrence, Some(check)));
    queue.propose(batch_index, proposed.collect());
}

/// Checks a lane's next part, if it has run low, and returns its workflows.
fn check(queue: &RunQueue, origin: Origin, is_due: impl Fn(u64) -> bool) -> Vec<u64> {
    let part = queue.next_part(origin, || LOOKAHEAD, |_| false).now_or_never().flatten().unwrap_or_default();
    let run = |check: &TriggerCheck| Due {
        context: queue.context.clone(),
        occurrence: check.occurrence,
        permit: None,
        due_slot: queue.context.slot,
        workflow: check.workflow.clone(),
        code: Arc::default(),
        evidence: Arc::default(),
        events: Events::default(),
    };
    queue.add(origin, part.iter().filter(|check| is_due(check.workflow.id)).map(run).collect());
    queue.end_part(origin, part.len(), 0);
    part.iter().map(|check| check.workflow.id).collect()
}

fn begin(queues: &Queues, origin: Origin, most: usize) -> Vec<u64> {
    std::iter::from_fn(|| queues.pop(origin)).take(most).map(|(_, due)| due.workflow.id).collect()
}

#[test]
fn a_backlog_is_checked_as_its_runs_begin_and_faster_if_few_are_due() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    queue.list(checks(&queue, 0..10_000));
    assert_eq!(check(&queue, Origin::Own, |_| true).len(), LOOKAHEAD);
    assert!(check(&queue, Origin::Own, |_| true).is_empty());
    assert_eq!(begin(&queues, Origin::Own, 4), [0, 1, 2, 3]);
    let sizes = [(); 3].map(|()| check(&queue, Origin::Own, |_| false).len());
    assert_eq!(sizes, [4, 5, 8]);
}

#[test]
fn an_occurrence_in_both_lanes_is_checked_once_and_begins_once() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    queue.list(checks(&queue, 0..12));
    check(&queue, Origin::Own, |_| true);
    propose(&queue, 6..11);
    assert_eq!(check(&queue, Origin::Proposed, |_| true), [8, 9, 10]);
    assert_eq!(begin(&queues, Origin::Proposed, 100), [6, 7, 8, 9, 10]);
    assert_eq!(begin(&queues, Origin::Own, 100), [0, 1, 2, 3, 4, 5]);
    assert_eq!(check(&queue, Origin::Own, |_| true), [11]);
    propose(&queue, 0..11);
    assert!(check(&queue, Origin::Proposed, |_| true).is_empty());
}

#[test]
fn own_runs_wait_for_the_proposed_ones_of_any_slot_unless_they_offer_a_tip() {
    let queues = Queues::default();
    let [earlier, later] = [10, 11].map(|slot| queues.open(Arc::new(SlotContext::bare(slot))));
    let mut own = checks(&earlier, 0..3);
    let options = Options { tip_wei: Some(1), ..Options::default() };
    own[2].workflow = Arc::new(Workflow { options: Ok(options), ..Workflow::bare(2) });
    earlier.list(own);
    check(&earlier, Origin::Own, |_| true);
    propose(&later, 5..6);
    check(&later, Origin::Proposed, |_| true);
    assert_eq!(begin(&queues, Origin::Own, 100), [2]);
    assert_eq!(begin(&queues, Origin::Proposed, 100), [5]);
    assert_eq!(begin(&queues, Origin::Own, 100), [0, 1]);
}

#[test]
fn a_long_proposal_does_not_starve_the_own_lane() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    queue.list(checks(&queue, 0..2));
    check(&queue, Origin::Own, |_| true);
    propose(&queue, 100..200);
    for _ in 0..PROPOSED_IN_A_ROW {
        check(&queue, Origin::Proposed, |_| true);
        assert!(begin(&queues, Origin::Own, 100).is_empty());
        assert_eq!(begin(&queues, Origin::Proposed, 1).len(), 1);
    }
    assert_eq!(begin(&queues, Origin::Own, 100), [0]);
}

#[test]
fn what_the_own_lane_leaves_out_still_runs_if_it_is_proposed() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    queue.list(checks(&queue, 0..20));
    check(&queue, Origin::Own, |workflow| workflow > 0);
    propose(&queue, 0..1);
    assert!(check(&queue, Origin::Proposed, |_| true).is_empty(), "the own lane has claimed it");
    queue.release(&[Occurrence { workflow: 0, slot: 10 }]);
    let rest = queue.defer(|_| true);
    assert_eq!((rest.due.len(), rest.unchecked), (7, 12));
    propose(&queue, 7..9);
    assert_eq!(check(&queue, Origin::Proposed, |_| true), [0, 8]);
    assert_eq!(begin(&queues, Origin::Proposed, 100), [0, 7, 8]);
    assert!(begin(&queues, Origin::Own, 100).is_empty());
}

#[test]
fn released_checks_return_to_their_places() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    queue.list(checks(&queue, 0..2));
    check(&queue, Origin::Own, |_| false);
    propose(&queue, 0..2);
    assert!(check(&queue, Origin::Proposed, |_| true).is_empty());
    propose(&queue, 2..4);
    queue.release(&[0, 1].map(|workflow| Occurrence { workflow, slot: 10 }));
    assert_eq!(check(&queue, Origin::Proposed, |_| true), [0, 1, 2, 3]);
}

#[tokio::test]
async fn proposed_runs_of_a_slot_that_is_about_to_end_come_last() {
    let queues = Queues::default();
    for (slot, time) in [(10, BUSY_RUN), (11, 100 * BUSY_RUN), (12, 100 * BUSY_RUN)] {
        let queue =
            queues.open(Arc::new(SlotContext { results_until: Deadline::after(time), ..SlotContext::bare(slot) }));
        propose(&queue, slot..slot + 1);
        check(&queue, Origin::Proposed, |_| true);
    }
    assert_eq!(begin(&queues, Origin::Proposed, 2), [11, 12]);
}

#[test]
fn proposed_runs_begin_in_the_order_of_their_batches_however_those_arrive() {
    let queues = Queues::default();
    let queue = queues.open(Arc::new(SlotContext::bare(10)));
    for (index, batch) in [(3, 0..2), (2, 20..26), (0, 30..36), (1, 10..16)] {
        propose_in(&queue, index, batch);
    }
    assert_eq!(check(&queue, Origin::Proposed, |_| true), [30, 31, 32, 33, 34, 35, 10, 11]);
    assert_eq!(begin(&queues, Origin::Proposed, 7), [30, 31, 32, 33, 34, 35, 10]);
}
