//! When signed values make a workflow due, or defer it.

use super::*;
use crate::feeds::Feeds;
use crate::feeds::tests::signed;

fn with_feed(is_trigger: bool) -> Arc<Workflow> {
    let mut options = crate::feeds::tests::workflow(1).options.clone().unwrap();
    options.feed_triggers.extend(is_trigger.then(|| "nav".to_owned()));
    Arc::new(Workflow { options: Ok(options), ..workflow(vec![every(1)]) })
}

/// An operator with one value for the slots 302 to 304, and another for 305 and 306.
fn operator(bench: &Bench) -> Operator {
    let mut operator = bench.operator();
    operator.occurrences.feeds = Arc::new(Feeds::new(1, Default::default()));
    let pin_time = |slot| GENESIS + slot * SLOT_SECONDS - 1;
    for (from, until) in [(pin_time(301) + 1, pin_time(305)), (pin_time(305), pin_time(307))] {
        operator.occurrences.learn_values(&with_feed(true), &[signed(1, from, until, "a")], 302);
    }
    operator
}

/// The slots in which it runs, and those in which it is deferred.
async fn slots(operator: &Operator, is_trigger: bool) -> [Vec<Slot>; 2] {
    let (workflow, mut found) = (with_feed(is_trigger), [Vec::new(), Vec::new()]);
    for slot in 301..308 {
        for due in operator.candidates(slot, &workflow).await {
            found[usize::from(due.events.inputs.missing.is_some())].push(slot);
        }
    }
    found
}

#[tokio::test(start_paused = true)]
async fn a_value_triggers_until_a_run_succeeds_or_has_nothing_to_do() {
    for (success, expected) in [(true, vec![302, 305, 306]), (false, vec![302, 303, 304, 305, 306])] {
        let bench = Bench::new();
        bench.chain().executed = vec![(302, 605, success)];
        assert_eq!(slots(&operator(&bench), true).await, [expected, vec![]]);
    }
    let operator = operator(&Bench::new());
    operator.occurrences.in_flight.record_empty_run(ID, 302);
    assert_eq!(slots(&operator, true).await, [vec![305, 306], vec![]]);
}

#[tokio::test(start_paused = true)]
async fn a_schedule_is_deferred_without_a_value() {
    let bench = Bench::new();
    assert_eq!(slots(&operator(&bench), false).await, [vec![302, 303, 304, 305, 306], vec![301, 307]]);
}
