//! The rules about lists that wait.

use super::*;

/// Judges the first operation of the payroll of items 1 to 3, all of which revert unless they are paid elsewhere.
fn judge_paused(paid_elsewhere: u64, executions: &[Execution]) -> Result<(), Violation> {
    let version = Version { skips_failures: true, has_items: true, paid_elsewhere, ..Version::default() };
    let has_grant = executions.iter().any(|execution| execution.part.redemptions > 0);
    let mut actions = payroll(&Version { has_grant, ..version });
    actions.push((GENESIS + 2, Action::Lapsed(u64::MAX)));
    long_history(&[]).judge(&workflow(&actions, executions), &PATIENCE)
}

#[test]
fn an_item_at_another_contract_is_no_witness_for_a_paused_one() {
    let skips = [part(1, 20, &[3], &[1, 2])];
    assert_eq!(judge_paused(3, &skips), Err(Violation::SkippedWithoutFault { slot: 20, payee: 1 }));
    assert_eq!(judge_paused(3, &[]), Ok(()));
}

#[test]
fn a_list_that_waits_pays_nothing() {
    let opening = [Execution { part: Part { redemptions: 1, ..Part::default() }, ..paid(1, 20, &[]) }];
    assert_eq!(judge_paused(0, &opening), Err(Violation::PaidForWaiting { slot: 20 }));
}

#[test]
fn reverts_on_the_chain_skip_only_the_item_that_caused_them() {
    let with = |reverting| {
        let mut actions =
            payroll(&Version { skips_failures: true, has_items: true, late_hours: 24, ..Version::default() });
        actions.push((GENESIS + 2, Action::List(vec![reverting, 2, 3])));
        actions.push((GENESIS + 33, Action::List(vec![1, 2, 3])));
        let reverted = |slot| Execution { effect: Effect::Reverted, ..part(1, slot, &[reverting], &[]) };
        let mut executions = Vec::from([20, 24, 28, 32].map(reverted));
        executions
            .extend([Execution { effect: Effect::Discarded, ..part(1, 36, &[], &[1]) }, part(1, 37, &[2, 3], &[])]);
        long_history(&[]).judge(&workflow(&actions, &executions), &PATIENCE)
    };
    assert_eq!(with(1), Ok(()));
    assert_eq!(with(9), Err(Violation::SkippedWithoutFault { slot: 36, payee: 1 }));
}

#[test]
fn a_run_may_wait_longer_only_if_a_sample_of_its_events_may_lack_a_witness() {
    let lost_in = |working_one_in| {
        let version = Version { payments: Payments::PerEvent, skips_failures: true, ..on(&[0]) };
        let actions = [
            publish(0, 1, version),
            (GENESIS, Action::Lapsed(working_one_in)),
            (GENESIS, Action::Paused(true)),
            (GENESIS + 40, Action::Paused(false)),
        ];
        let history = long_history(&Vec::from_iter(1..=32));
        match history.judge(&workflow(&actions, &[]), &PATIENCE) {
            Err(Violation::Lost { slot, .. }) => slot,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!([2, 8, 16, 32].map(lost_in), [48, 48, 48, 69]);
}
