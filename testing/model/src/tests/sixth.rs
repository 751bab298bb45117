//! The rules about reverts, from the sixth edition on.

use super::*;

const PAUSES: Urgency = Urgency { tip: 0, spare_gas: 0, pauses: true, drains: false };

/// One event in slot 2, whose runs revert in all of these slots but the last.
fn attempts(urgency: Urgency, slots: &[u64]) -> Workflow {
    let effect = |slot| if Some(slot) == slots.last() { Effect::Paid } else { Effect::Reverted };
    let executions =
        Vec::from_iter(slots.iter().map(|slot| Execution { effect: effect(slot), ..paid(1, *slot, &[2]) }));
    workflow(&[publish(1, 1, Version { urgency, ..on(&[]) })], &executions)
}

fn judge_sixth(from: u64, workflow: &Workflow) -> Result<(), Violation> {
    History { sixth: Some(from), ..fifth(0, &[2]) }.judge(workflow, &PATIENCE)
}

#[test]
fn a_pause_takes_the_place_of_the_suspension_and_doubles() {
    let then = |urgency, later: &[u64]| judge_sixth(0, &attempts(urgency, &[&[2, 3, 4, 5, 6], later].concat()));
    let refused = |slot, reason| Err(Violation::NotOwed { slot, reason });
    assert_eq!(then(PAUSES, &[10, 18, 34]), Ok(()));
    assert_eq!(then(PAUSES, &[9]), refused(9, Reason::PausedByReverts));
    assert_eq!(then(PAUSES, &[10, 18, 33]), refused(33, Reason::PausedByReverts));
    assert_eq!(then(PAUSES, &[10, 40]), Err(Violation::Lost { slot: 26, due: 2, events: 1 }));
    assert_eq!(then(Urgency::default(), &[10]), refused(10, Reason::Suspended));
}

#[test]
fn a_pause_lasts_at_most_a_day_and_128_reverts_suspend() {
    let pauses = [19, 20, 127, 128].map(|reverts| fifth(0, &[]).pause(PAUSES, reverts));
    assert_eq!(pauses, [Some(65_536), Some(86_400), Some(86_400), None]);
}

#[test]
fn a_version_with_its_options_waits_for_the_edition() {
    let with = |slot| judge_sixth(30, &attempts(PAUSES, &[slot]));
    assert_eq!([29, 30].map(with), [Err(Violation::NotOwed { slot: 29, reason: Reason::UnknownOption }), Ok(())]);
}

#[test]
fn an_operation_that_competes_with_others_waits_instead_of_reverting() {
    let with =
        |slots| judge_sixth(0, &Workflow { has_foreseeable_reverts: true, ..attempts(Urgency::default(), slots) });
    assert_eq!(with(&[5]), Ok(()));
    assert_eq!(with(&[2, 5]), Err(Violation::ForeseeableRevert { slot: 2 }));
}

#[test]
fn in_the_seventh_edition_each_revert_costs_a_period() {
    let history = History { sixth: Some(0), seventh: Some(0), ..fifth(0, &[2]) };
    let with = |slots| history.judge(&attempts(Urgency::default(), slots), &PATIENCE);
    assert_eq!(with(&[3]), Ok(()));
    assert_eq!(with(&[5, 6, 10]), Ok(()));
    assert_eq!(with(&[2, 5]), Err(Violation::RetriedEarly { slot: 5 }));
    assert_eq!(with(&[2, 6, 9]), Err(Violation::RetriedEarly { slot: 9 }));
}
