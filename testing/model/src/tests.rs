//! Each violation is found in a small history, and its corrected form passes.

mod reverts;
mod waiting_lists;

use std::assert_matches;

use crate::*;

/// Slot `n` begins at `GENESIS + n`, and sees the block with that time.
const GENESIS: u64 = 1_000_000_020;
const PERIOD: u64 = 4;

fn on(topics: &[u64]) -> Version {
    Version { filters: vec![Filter { chain: 1, topics: topics.to_vec() }], late_hours: 24, ..Version::default() }
}

fn publish(slot: u64, id: u64, version: Version) -> (u64, Action) {
    (GENESIS + slot, Action::Publish { id, version, prepared: GENESIS + slot })
}

fn paid(id: u64, slot: u64, events: &[u64]) -> Execution {
    let (time, events) = (GENESIS + slot, events.to_vec());
    Execution { id, slot, time, is_canonical: true, effect: Effect::Paid, events, state: None, part: Part::default() }
}

/// Event `n` is in slot `n`, and has the topic `n % 2`. The value is 1 from slot 20 to 29.
fn judge(events: &[u64], actions: &[(u64, Action)], executions: &[Execution]) -> Result<(), Violation> {
    let block = |slot| Block {
        time: GENESIS + slot,
        events: events.contains(&slot).then_some(Event { id: slot, topic: slot % 2 }).into_iter().collect(),
        value: u64::from((20..30).contains(&slot)),
    };
    let chains = [(1, (0..60).map(block).collect())].into();
    let workflow = Workflow { actions: actions.to_vec(), executions: executions.to_vec(), ..Workflow::default() };
    let history = History { genesis: GENESIS, slot_seconds: 1, period: PERIOD, chains, ..History::default() };
    history.judge(&workflow, &Patience { healthy: 0..60, slots: 8, max_age: 100 })
}

#[test]
fn an_edit_continues_at_the_cursor() {
    let (events, widened) = ([2, 3, 5, 7], [publish(1, 1, on(&[1])), publish(9, 2, on(&[]))]);
    let then = |second: &[u64]| judge(&events, &widened, &[paid(1, 8, &[3, 5]), paid(2, 10, second)]);
    assert_eq!(then(&[7]), Ok(()));
    assert_eq!(then(&[5, 7]), Err(Violation::EventTwice { slot: 10, event: 5 }));
    assert_eq!(then(&[2, 7]), Err(Violation::EventNotOwed { slot: 10, event: 2 }));
    assert_eq!(judge(&events, &widened, &[paid(1, 8, &[3, 5])]), Err(Violation::Lost { slot: 17, due: 9, events: 1 }));
    assert_eq!(judge(&events, &widened, &[paid(1, 8, &[5])]), Err(Violation::EventSkipped { slot: 8, event: 3 }));
    assert_eq!(judge(&events, &widened, &[paid(1, 9, &[3])]), Err(Violation::OtherVersion { slot: 9 }));
}

#[test]
fn steps_execute_once_for_all_confirmed_events() {
    let actions = [publish(1, 1, Version { has_steps: true, finality: 3, ..on(&[]) })];
    let with =
        |slots: &[u64]| judge(&[2, 3, 5], &actions, &Vec::from_iter(slots.iter().map(|slot| paid(1, *slot, &[]))));
    assert_eq!(with(&[6, 8]), Ok(()));
    assert_eq!(with(&[6]), Err(Violation::Lost { slot: 16, due: 8, events: 1 }));
    assert_eq!(with(&[8, 9]), Err(Violation::NotOwed { slot: 9, reason: Reason::NoEvents }));
}

#[test]
fn an_event_on_another_chain_is_owed_once_it_is_final() {
    let block = |slot| Block {
        time: GENESIS + slot,
        events: (slot == 2).then_some(Event { id: 2, topic: 0 }).into_iter().collect(),
        value: 0,
    };
    let paid_in = |slot, finality| {
        let chains = [(1, (0..60).map(block).collect())].into();
        let default_waits = [(1, 10)].into();
        let history = History {
            genesis: GENESIS,
            slot_seconds: 1,
            period: PERIOD,
            chains,
            finality,
            default_waits,
            ..History::default()
        };
        let actions = vec![publish(1, 1, Version { has_default_wait: true, ..on(&[]) })];
        let workflow = Workflow { actions, executions: vec![paid(1, slot, &[2])], ..Workflow::default() };
        history.judge(&workflow, &Patience { healthy: 0..60, slots: 8, max_age: 100 })
    };
    assert_eq!(paid_in(12, 10), Ok(()));
    assert_eq!(paid_in(11, 5), Err(Violation::NotOwed { slot: 11, reason: Reason::NoEvents }));
    assert_eq!(paid_in(12, 15), Err(Violation::NotFinal { slot: 12, event: 2 }));
}

#[test]
fn events_before_the_start_are_not_owed() {
    let again = [publish(1, 1, on(&[])), (GENESIS + 2, Action::Cancel), publish(4, 2, on(&[]))];
    let later = [publish(1, 2, Version { valid_after: GENESIS + 5, ..on(&[]) })];
    for actions in [&again[..], &later] {
        assert_eq!(judge(&[3, 5], actions, &[paid(2, 6, &[5])]), Ok(()));
        assert_eq!(judge(&[3, 5], actions, &[paid(2, 6, &[3, 5])]), Err(Violation::EventNotOwed { slot: 6, event: 3 }));
    }
    let cancelled = Violation::NotOwed { slot: 3, reason: Reason::Cancelled };
    assert_eq!(judge(&[3], &again, &[paid(1, 3, &[3])]), Err(cancelled));
}

#[test]
fn a_due_time_is_served_once_and_within_the_limits() {
    let every =
        Version { schedule: Some(Schedule::Every { slots: 20, phase: 5 }), late_hours: 1, ..Version::default() };
    let with = |version: &Version, slots: &[u64]| {
        let executions: Vec<_> = slots.iter().map(|slot| paid(1, *slot, &[])).collect();
        judge(&[], &[publish(1, 1, version.clone())], &executions)
    };
    let refused = |slot, reason| Err(Violation::NotOwed { slot, reason });
    assert_eq!(with(&every, &[5, 30, 45]), Ok(()));
    assert_eq!(with(&every, &[5, 6]), refused(6, Reason::Served));
    assert_eq!(with(&every, &[5, 45]), Err(Violation::Lost { slot: 33, due: 25, events: 0 }));
    assert_eq!(with(&Version { count: 1, ..every.clone() }, &[5, 25]), refused(25, Reason::CountUsed));
    assert_eq!(with(&Version { interval: 21, ..every.clone() }, &[5, 25]), refused(25, Reason::Interval));
    let prompt = Version { late_hours: 0, ..every };
    assert_eq!(with(&prompt, &[8, 25, 45]), Ok(()));
    assert_eq!(with(&prompt, &[9]), refused(9, Reason::NoDueTime));
}

#[test]
fn a_crossing_fires_once_and_is_rearmed() {
    let condition = Some(Condition { chain: 1, at_least: 1, once_per_crossing: true });
    let actions = [publish(1, 1, Version { condition, ..Version::default() })];
    let then = |second| judge(&[], &actions, &[paid(1, 20, &[]), second]);
    assert_eq!(then(Execution { effect: Effect::Rearmed, ..paid(1, 30, &[]) }), Ok(()));
    assert_eq!(then(paid(1, 25, &[])), Err(Violation::NotOwed { slot: 25, reason: Reason::Disarmed }));
    assert_eq!(then(paid(1, 30, &[])), Err(Violation::WrongEffect { slot: 30, effect: Effect::Paid }));
    let fresh = Version { condition, armed_from: 23, ..Version::default() };
    let actions = [actions[0].clone(), (GENESIS + 21, Action::Cancel), publish(22, 2, fresh)];
    let rearmed = Execution { effect: Effect::Rearmed, ..paid(2, 30, &[]) };
    assert_eq!(judge(&[], &actions, &[paid(1, 20, &[]), paid(2, 25, &[]), rearmed]), Ok(()));
}

#[test]
fn a_run_needs_its_pin_and_the_last_state() {
    let only = |execution| judge(&[2], &[publish(1, 1, on(&[]))], &[execution]);
    assert_eq!(only(Execution { is_canonical: false, ..paid(1, 2, &[2]) }), Err(Violation::ReplacedPin { slot: 2 }));
    let stale = Violation::StaleState { slot: 2, read: 1, saved: 0 };
    assert_eq!(only(Execution { state: Some(1), ..paid(1, 2, &[2]) }), Err(stale));
}

#[test]
fn events_wait_until_their_chain_is_added() {
    let block = |slot| Block {
        time: GENESIS + slot,
        events: Vec::from_iter((slot == 3).then_some(Event { id: 3, topic: 0 })),
        value: 0,
    };
    let (chains, added) = ([(1, (0..60).map(block).collect())].into(), [(1, 30)].into());
    let history = History { genesis: GENESIS, slot_seconds: 1, period: PERIOD, chains, added, ..History::default() };
    let with = |executions| {
        let workflow = Workflow { actions: vec![publish(1, 1, on(&[]))], executions, ..Workflow::default() };
        history.judge(&workflow, &Patience { healthy: 0..60, slots: 8, max_age: 100 })
    };
    assert_eq!(with(vec![paid(1, 30, &[3])]), Ok(()));
    assert_eq!(with(vec![paid(1, 29, &[3])]), Err(Violation::NotOwed { slot: 29, reason: Reason::ChainNotRead }));
    assert_eq!(with(Vec::new()), Err(Violation::Lost { slot: 38, due: 3, events: 1 }));
}

/// As [`judge`], for a longer history. The value is 1 from slot 500 on.
fn judge_long(events: &[u64], actions: &[(u64, Action)], executions: &[Execution]) -> Result<(), Violation> {
    long_history(events).judge(&workflow(actions, executions), &PATIENCE)
}

const PATIENCE: Patience = Patience { healthy: 0..520, slots: 8, max_age: 100 };

fn workflow(actions: &[(u64, Action)], executions: &[Execution]) -> Workflow {
    Workflow { actions: actions.to_vec(), executions: executions.to_vec(), ..Workflow::default() }
}

fn long_history(events: &[u64]) -> History {
    let block = |slot| Block {
        time: GENESIS + slot,
        events: events.contains(&slot).then_some(Event { id: slot, topic: 0 }).into_iter().collect(),
        value: u64::from(slot >= 500),
    };
    let chains = [(1, (0..520).map(block).collect())].into();
    History { genesis: GENESIS, slot_seconds: 1, period: PERIOD, chains, ..History::default() }
}

/// A list of the items 1 to 3, which is due once, in slot 20.
fn payroll(version: &Version) -> Vec<(u64, Action)> {
    let schedule = Some(Schedule::Every { slots: 1_000, phase: 20 });
    let version = Version { schedule, payments: Payments::PerItem, ..version.clone() };
    vec![(GENESIS, Action::List(vec![1, 2, 3])), publish(1, 1, version)]
}

fn part(id: u64, slot: u64, items: &[u64], skipped: &[u64]) -> Execution {
    Execution { part: Part { items: items.into(), skipped: skipped.into(), ..Part::default() }, ..paid(id, slot, &[]) }
}

#[test]
fn a_run_counts_once_and_pays_each_item_once_across_an_edit() {
    let mut actions = payroll(&Version { count: 1, ..Version::default() });
    let Action::Publish { version, .. } = actions[1].1.clone() else { unreachable!() };
    actions.extend([publish(22, 2, version), (GENESIS + 22, Action::List(vec![4, 3, 1]))]);
    let then = |rest: &[u64]| judge_long(&[], &actions, &[part(1, 20, &[1, 2], &[]), part(2, 24, rest, &[])]);
    assert_eq!(then(&[4, 3]), Ok(()));
    assert_eq!(then(&[4, 3, 1]), Err(Violation::ItemTwice { slot: 24, item: 1 }));
    assert_eq!(then(&[4, 3, 5]), Err(Violation::ItemNotOwed { slot: 24, item: 5 }));
    assert_eq!(then(&[4]), Err(Violation::Lost { slot: 33, due: 25, events: 1 }));
    assert_eq!(judge_long(&[], &actions[..2], &[]), Err(Violation::Missed { slot: 24, due: 20 }));
}

#[test]
fn a_budget_holds_for_all_parts_together() {
    let actions = payroll(&Version { per_run: 2, ..Version::default() });
    let first = part(1, 20, &[1, 2], &[]);
    let then = |second| judge_long(&[], &actions, &[first.clone(), second]);
    assert_eq!(judge_long(&[], &actions, std::slice::from_ref(&first)), Ok(()));
    assert_eq!(then(part(1, 21, &[3], &[])), Err(Violation::OverBudget { slot: 21, spent: 3 }));
    let ended = Execution { effect: Effect::Ended, ..paid(1, 21, &[]) };
    assert_eq!(then(ended), Err(Violation::WrongEffect { slot: 21, effect: Effect::Ended }), "no other run is due");
}

#[test]
fn only_an_items_own_failure_is_skipped() {
    let with = |skips_failures, action: Action, execution| {
        let mut actions = payroll(&Version { skips_failures, ..Version::default() });
        actions.extend([(GENESIS + 2, Action::Refuses(2)), (GENESIS + 2, action)]);
        judge_long(&[], &actions, &[execution])
    };
    let works = || Action::TokenStopped(false);
    let without_fault = |payee| Err(Violation::SkippedWithoutFault { slot: 20, payee });
    assert_eq!(with(true, works(), part(1, 20, &[1, 3], &[2])), Ok(()));
    assert_eq!(with(false, works(), part(1, 20, &[1], &[])), Ok(()));
    assert_eq!(with(false, works(), part(1, 20, &[1, 3], &[2])), without_fault(2));
    assert_eq!(with(true, works(), part(1, 20, &[1], &[2, 3])), without_fault(3));
    assert_eq!(with(true, Action::TokenStopped(true), part(1, 20, &[], &[2])), without_fault(2));
    assert_eq!(
        with(true, works(), part(1, 20, &[1, 2, 3], &[])),
        Err(Violation::FailingPayment { slot: 20, payee: 2 })
    );
}

#[test]
fn a_scheduled_list_in_which_no_item_works_sends_nothing() {
    let mut actions = payroll(&Version { skips_failures: true, ..Version::default() });
    actions.push((GENESIS + 2, Action::Refuses(1)));
    assert_eq!(judge_long(&[], &actions, &[]), Ok(()));
    let skips_all = part(1, 20, &[], &[1, 2, 3]);
    assert_eq!(judge_long(&[], &actions, &[skips_all]), Err(Violation::PaidForWaiting { slot: 20 }));
}

#[test]
fn a_single_transfer_waits_while_the_token_refuses_it() {
    let schedule = Some(Schedule::Every { slots: 1_000, phase: 20 });
    let version = Version { schedule, payee: 7, late_hours: 24, ..Version::default() };
    let actions = [publish(1, 1, version), (GENESIS + 2, Action::Refuses(7)), (GENESIS + 40, Action::Refuses(0))];
    assert_eq!(judge_long(&[], &actions, &[paid(1, 42, &[])]), Ok(()));
    assert_eq!(judge_long(&[], &actions, &[paid(1, 20, &[])]), Err(Violation::FailingPayment { slot: 20, payee: 7 }));
    assert_matches!(judge_long(&[], &actions, &[]), Err(Violation::Lost { .. }));
}

#[test]
fn an_item_above_the_whole_budget_is_skipped_if_another_works() {
    let with = |oversized, executions: &[Execution]| {
        let actions = payroll(&Version { per_run: 5, oversized, skips_failures: true, ..Version::default() });
        judge_long(&[], &actions, executions)
    };
    assert_eq!(with(2, &[part(1, 20, &[1, 3], &[2])]), Ok(()));
    assert_matches!(with(2, &[part(1, 20, &[1], &[])]), Err(Violation::Lost { .. }));
    assert_eq!(with(2, &[part(1, 20, &[1, 2, 3], &[])]), Err(Violation::FailingPayment { slot: 20, payee: 2 }));
    assert_eq!(with(1, &[]), Ok(()));
    assert_eq!(with(1, &[part(1, 20, &[], &[1])]), Err(Violation::SkippedWithoutFault { slot: 20, payee: 1 }));
}

#[test]
fn later_events_belong_to_the_next_run() {
    let actions = [publish(1, 1, Version { count: 1, payments: Payments::PerEvent, ..on(&[]) })];
    let then = |rest: &[u64]| judge_long(&[2, 3, 5], &actions, &[paid(1, 4, &[2]), paid(1, 6, rest)]);
    assert_eq!(then(&[3]), Ok(()));
    assert_eq!(then(&[3, 5]), Err(Violation::EventNotOwed { slot: 6, event: 5 }));
}

#[test]
fn an_event_waits_for_its_condition() {
    let condition = Some(Condition { chain: 1, at_least: 1, once_per_crossing: false });
    let actions = [publish(1, 1, Version { condition, late_hours: 0, ..on(&[]) })];
    let late = [paid(1, 500, &[2])];
    assert_eq!(judge_long(&[2], &actions, &late), Ok(()));
    assert_eq!(judge_long(&[2], &actions, &[]), Err(Violation::Lost { slot: 508, due: 2, events: 1 }));
}

/// A part whose payments send one wei each.
fn sending(slot: u64, items: &[u64], release: Option<u64>) -> Execution {
    let part = Part { items: items.into(), value: items.len() as u64, release, ..Part::default() };
    Execution { part, ..paid(1, slot, &[]) }
}

#[test]
fn max_value_holds_for_all_parts_together() {
    let parts = [sending(20, &[1, 2], None), sending(21, &[3], None)];
    let with = |max_value, parts| judge_long(&[], &payroll(&Version { max_value, ..Version::default() }), parts);
    assert_eq!(with(3, &parts), Ok(()));
    assert_eq!(with(2, &parts[..1]), Ok(()));
    assert_eq!(with(2, &parts), Err(Violation::OverMaxValue { slot: 21, sent: 3 }));
    assert_eq!(with(3, &parts[..1]), Err(Violation::Lost { slot: 29, due: 21, events: 1 }));
}

#[test]
fn a_daily_budget_holds_across_runs_and_skips_nobody() {
    let version = Version { per_day: 2, skips_failures: true, payments: Payments::PerEvent, ..on(&[]) };
    let actions = [publish(1, 1, version)];
    let spent = [paid(1, 2, &[2]), paid(1, 4, &[4])];
    let then = |rest: &[Execution]| judge_long(&[2, 4, 6], &actions, &[&spent, rest].concat());
    assert_eq!(then(&[]), Ok(()));
    assert_eq!(then(&[paid(1, 6, &[6])]), Err(Violation::OverBudget { slot: 6, spent: 3 }));
    assert_eq!(then(&[part(1, 6, &[], &[6])]), Err(Violation::SkippedWithoutFault { slot: 6, payee: 6 }));
}

#[test]
fn a_revert_spends_a_daily_budget_only_on_the_earlier_module() {
    let actions = [publish(1, 1, Version { per_day: 1, payments: Payments::PerEvent, ..on(&[]) })];
    let reverted = Execution { effect: Effect::Reverted, ..paid(1, 2, &[2]) };
    let retried = [reverted, paid(1, 6, &[2])];
    assert_eq!(judge_long(&[2], &actions, &retried), Ok(()));
    assert_matches!(judge_long(&[2], &actions, &retried[..1]), Err(Violation::Lost { events: 1, .. }));

    let earlier = History { charges_reverts: true, ..long_history(&[2]) };
    let judge = |executions| earlier.judge(&workflow(&actions, executions), &PATIENCE);
    assert_eq!(judge(&retried), Err(Violation::OverBudget { slot: 6, spent: 2 }));
    assert_eq!(judge(&retried[..1]), Ok(()));
}

#[test]
fn a_run_takes_its_grants_amount_once() {
    let actions = payroll(&Version { has_grant: true, ..Version::default() });
    let with = |first, second| {
        let mut parts = [part(1, 20, &[1, 2], &[]), part(1, 21, &[3], &[])];
        parts[0].part.redemptions = first;
        parts[1].part.redemptions = second;
        judge_long(&[], &actions, &parts)
    };
    assert_eq!(with(1, 0), Ok(()));
    assert_eq!(with(1, 1), Err(Violation::OverGrant { slot: 21 }));
    assert_eq!(with(0, 1), Err(Violation::GrantNotRedeemed { slot: 20 }));
}

#[test]
fn a_run_that_continues_a_spent_ones_work_redeems_the_grant_again() {
    let actions =
        [publish(1, 1, Version { has_grant: true, per_run: 1, count: 2, payments: Payments::PerEvent, ..on(&[]) })];
    let pays = |slot, event, redemptions| Execution {
        part: Part { redemptions, ..Part::default() },
        ..paid(1, slot, &[event])
    };
    let ended = Execution { effect: Effect::Ended, ..paid(1, 5, &[]) };
    let then = |second| judge_long(&[2, 3, 5], &actions, &[pays(4, 2, 1), ended.clone(), second]);
    assert_eq!(then(pays(6, 3, 1)), Ok(()));
    assert_eq!(then(pays(6, 3, 0)), Err(Violation::GrantNotRedeemed { slot: 6 }));
}

#[test]
fn a_release_applies_after_its_notice_and_within_the_owners_limit() {
    let first = Release { announced: GENESIS, withdrawn: None, max_value: 9 };
    let second = Release { announced: GENESIS + 17, ..first };
    let with = |max_value, second, slot, release| {
        let history = History { curator: Curator { chain: 1, releases: vec![first, second] }, ..long_history(&[]) };
        let actions = payroll(&Version { notice: Some(5), max_value, ..Version::default() });
        let parts = [sending(20, &[1, 2], Some(1)), sending(slot, &[3], Some(release))];
        history.judge(&workflow(&actions, &parts), &PATIENCE)
    };
    let withdrawn = |slot| Release { withdrawn: Some(GENESIS + slot), ..second };
    assert_eq!(with(3, second, 22, 2), Ok(()));
    assert_eq!(with(3, second, 21, 2), Err(Violation::OtherRelease { slot: 21, release: 2 }));
    assert_eq!(with(3, second, 22, 1), Err(Violation::OtherRelease { slot: 22, release: 1 }));
    assert_eq!(with(3, withdrawn(21), 23, 2), Err(Violation::OtherRelease { slot: 23, release: 2 }));
    assert_eq!(with(3, withdrawn(22), 23, 2), Ok(()));
    let too_much = Err(Violation::OverMaxValue { slot: 22, sent: 3 });
    assert_eq!(with(2, second, 22, 2), too_much);
    assert_eq!(with(3, Release { max_value: 2, ..second }, 22, 2), too_much);
}

#[test]
fn the_next_due_time_does_not_hide_a_lost_one() {
    let without = |lost: u64, slots: u64, needs_no_retry| {
        let schedule = Some(Schedule::Every { slots, phase: 0 });
        let actions = [publish(1, 1, Version { schedule, late_hours: 24, ..Version::default() })];
        let served = (1..520).filter(|slot| slot % slots == 0 && *slot != lost);
        let executions: Vec<_> = served.map(|slot| paid(1, slot, &[])).collect();
        let workflow = Workflow { needs_no_retry, ..workflow(&actions, &executions) };
        long_history(&[]).judge(&workflow, &Patience { slots: 24, ..PATIENCE })
    };
    assert_eq!(without(0, 3, true), Ok(()));
    assert_eq!(without(36, 12, false), Err(Violation::Missed { slot: 48, due: 36 }));
    assert_eq!(without(36, 3, true), Err(Violation::Missed { slot: 39, due: 36 }));
    assert_eq!(without(36, 3, false), Ok(()), "the next due time comes before a retry");
}

#[test]
fn with_overlap_each_slot_that_fires_is_paid_once() {
    let actions = [publish(1, 1, Version { overlap: true, ..on(&[]) })];
    let retry = |due| Execution { part: Part { retries: Some(due), ..Part::default() }, ..paid(1, 9, &[]) };
    let then = |rest: &[Execution]| judge_long(&[5, 6], &actions, &[&[paid(1, 6, &[])], rest].concat());
    assert_eq!(then(&[retry(5)]), Ok(()));
    assert_eq!(then(&[retry(6)]), Err(Violation::NotOwed { slot: 9, reason: Reason::Served }));
    assert_eq!(then(&[retry(7)]), Err(Violation::NotOwed { slot: 9, reason: Reason::NoEvents }));
    assert_eq!(then(&[]), Err(Violation::Missed { slot: 17, due: 5 }));
}

#[test]
fn with_overlap_count_and_interval_hold() {
    let with = |count, interval, slots: &[u64]| {
        let actions = [publish(1, 1, Version { overlap: true, count, interval, ..on(&[]) })];
        let executions: Vec<_> = slots.iter().map(|slot| paid(1, *slot, &[])).collect();
        judge_long(&[5, 6, 10], &actions, &executions)
    };
    assert_eq!(with(2, 4, &[7, 11]), Ok(()));
    assert_eq!(with(1, 0, &[7, 11]), Err(Violation::NotOwed { slot: 11, reason: Reason::CountUsed }));
    assert_eq!(with(0, 5, &[7, 11]), Err(Violation::NotOwed { slot: 11, reason: Reason::Interval }));
    assert_eq!(with(3, 0, &[7, 11, 15]), Err(Violation::NotOwed { slot: 15, reason: Reason::Served }));
    assert_eq!(with(2, 0, &[7]), Err(Violation::Missed { slot: 22, due: 10 }));
}

#[test]
fn an_event_that_arrives_during_a_long_run_expires_with_its_last_success() {
    let actions = [publish(1, 1, Version { late_hours: 0, payments: Payments::PerEvent, ..on(&[]) })];
    let history = long_history(&[2, 3, 4, 6]);
    let patience = Patience { healthy: 0..0, ..PATIENCE };
    let parts = [paid(1, 5, &[2]), paid(1, 250, &[3]), paid(1, 500, &[4]), paid(1, 502, &[6])];
    assert_eq!(history.judge(&workflow(&actions, &parts), &patience), Ok(()));
}
