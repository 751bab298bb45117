//! The rules about reverts.

use super::*;

const PAUSES: Urgency = Urgency { tip: 0, spare_gas: 0, pauses: true, drains: false };

/// One event in slot 2, whose runs revert in all of these slots but the last.
fn attempts(urgency: Urgency, slots: &[u64]) -> Workflow {
    let effect = |slot| if Some(slot) == slots.last() { Effect::Paid } else { Effect::Reverted };
    let executions =
        Vec::from_iter(slots.iter().map(|slot| Execution { effect: effect(slot), ..paid(1, *slot, &[2]) }));
    workflow(&[publish(1, 1, Version { urgency, ..on(&[]) })], &executions)
}

fn judge_attempts(workflow: &Workflow) -> Result<(), Violation> {
    long_history(&[2]).judge(workflow, &PATIENCE)
}

#[test]
fn a_pause_takes_the_place_of_the_suspension_and_doubles() {
    let then = |urgency, later: &[u64]| judge_attempts(&attempts(urgency, &[&[2, 6, 10, 14, 18], later].concat()));
    let refused = |slot, reason| Err(Violation::NotOwed { slot, reason });
    assert_eq!(then(PAUSES, &[22, 30, 46]), Ok(()));
    assert_eq!(then(PAUSES, &[21]), refused(21, Reason::PausedByReverts));
    assert_eq!(then(PAUSES, &[22, 30, 45]), refused(45, Reason::PausedByReverts));
    assert_eq!(then(PAUSES, &[22, 52]), Err(Violation::Lost { slot: 38, due: 2, events: 1 }));
    assert_eq!(then(Urgency::default(), &[22]), refused(22, Reason::Suspended));
}

#[test]
fn a_pause_lasts_at_most_a_day_and_128_reverts_suspend() {
    let pauses = [19, 20, 127, 128].map(|reverts| long_history(&[]).pause(PAUSES, reverts));
    assert_eq!(pauses, [Some(65_536), Some(86_400), Some(86_400), None]);
}

#[test]
fn an_operation_that_competes_with_others_waits_instead_of_reverting() {
    let with =
        |slots| judge_attempts(&Workflow { has_foreseeable_reverts: true, ..attempts(Urgency::default(), slots) });
    assert_eq!(with(&[5]), Ok(()));
    assert_eq!(with(&[2, 5]), Err(Violation::ForeseeableRevert { slot: 2 }));
}

#[test]
fn each_revert_costs_a_period() {
    let with = |slots| judge_attempts(&attempts(Urgency::default(), slots));
    assert_eq!(with(&[3]), Ok(()));
    assert_eq!(with(&[5, 6, 10]), Ok(()));
    assert_eq!(with(&[2, 5]), Err(Violation::RetriedEarly { slot: 5 }));
    assert_eq!(with(&[2, 6, 9]), Err(Violation::RetriedEarly { slot: 9 }));
}
