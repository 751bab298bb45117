//! The session's limits, and the totals of a run.

use std::assert_matches;

use alloy::primitives::U256;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, Budget, CallRule, Limits};
use ditto_evaluator::{Failure, Key, Refusal, amounts};
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;

use super::ledger::{GRANT, TOKEN, TREASURY, VAULT, charge, padded, pay, person, redeem, send, work};
use super::run::{BLOCK, Run, assert_skips, at, each, executed, list, part, payments};
use crate::fixtures::{ACCOUNT, cursor};

/// Allows transfers of the token, from the first budget.
fn transfers() -> CallRule {
    CallRule {
        target: TOKEN,
        selector: [0xa9, 0x05, 0x9c, 0xbb].into(),
        maxValue: U256::ZERO,
        arguments: Vec::new(),
        recipientArgument: 0,
        recipients: Vec::new(),
        budget: 1,
        amountArgument: 1,
    }
}

/// Allows up to 10 wei for the treasury, from the second budget.
fn ether() -> CallRule {
    let selector = Default::default();
    CallRule { target: TREASURY, selector, maxValue: U256::from(10), budget: 2, amountArgument: 65_535, ..transfers() }
}

/// Two budgets of 10 for each run.
fn limits(rules: Vec<CallRule>) -> Limits {
    Limits { rules, budgets: vec![Budget { maxPerOperation: U256::from(10), maxPerDay: U256::ZERO }; 2] }
}

fn allows(rule: &CallRule, call: Call) -> bool {
    amounts(&limits(vec![rule.clone()]), &[call]).is_ok()
}

fn numbers(numbers: [u64; 2]) -> Vec<U256> {
    numbers.map(U256::from).into()
}

fn with_budget(mut run: Run) -> Run {
    run.ledger.limits = limits(vec![transfers()]);
    run
}

fn over(budget: Option<usize>, amount: u64) -> Refusal {
    Refusal::RunLimit { budget, amount: U256::from(amount), most: U256::from(10), fits_new_run: true }
}

#[test]
fn each_call_takes_from_the_budget_of_its_first_matching_rule() {
    let free = CallRule { recipients: vec![person(9)], budget: 0, amountArgument: 7, ..transfers() };
    let limits = limits(vec![free, transfers(), ether()]);
    let calls = [pay(person(0), 3), send(5), pay(person(9), 100), pay(person(1), 4)];
    assert_eq!(amounts(&limits, &calls), Ok(numbers([7, 5])));
    assert_eq!(amounts(&limits, &[send(1), work(1)]), Err(1));
}

#[test]
fn a_session_without_rules_has_no_limits() {
    assert_eq!(amounts(&limits(Vec::new()), &[work(1)]), Ok(numbers([0, 0])));
}

#[test]
fn a_rule_matches_its_target_and_selector_up_to_its_value() {
    assert!(!allows(&transfers(), Call { to: VAULT.into(), ..pay(person(0), 1) }));
    assert!(!allows(&transfers(), charge(person(0), person(1), 1)));
    assert_eq!([10, 11].map(|wei| allows(&ether(), send(wei))), [true, false]);
}

#[test]
fn only_a_call_without_data_has_selector_zero() {
    assert_eq!([0, 1, 3, 4].map(|bytes| allows(&ether(), padded(send(1), bytes))), [true, false, false, false]);
}

#[test]
fn a_rule_bounds_arguments_and_lists_recipients() {
    let bounds = ArgumentRule { number: 1, least: U256::from(3), most: U256::from(5) };
    let bounded = CallRule { arguments: vec![bounds], ..transfers() };
    assert_eq!([2, 3, 5, 6].map(|amount| allows(&bounded, pay(person(0), amount))), [false, true, true, false]);
    let listed = CallRule { recipients: vec![person(0), person(1)], ..transfers() };
    assert_eq!([1, 2].map(|index| allows(&listed, pay(person(index), 1))), [true, false]);
}

#[test]
fn a_rule_with_a_budget_does_not_match_a_call_that_lacks_its_amount() {
    let rules = vec![CallRule { amountArgument: 2, ..transfers() }, CallRule { budget: 2, ..transfers() }];
    assert_eq!(amounts(&limits(rules), &[pay(person(0), 3)]), Ok(numbers([0, 3])));
}

#[test]
fn a_budget_applies_to_all_operations_of_a_run_and_what_is_left_skips_nobody() {
    let calls = || each((0..7).map(|index| pay(person(index), if index == 5 { 5 } else { 1 })));
    for (run, key) in [(Run::of_items(calls()), "6"), (Run::of_events(calls()), "1:5:6")] {
        let mut run = with_budget(run.skipping());
        assert_eq!(part(&run.step()).spent.budgets, numbers([5, 0]));
        assert_eq!(part(&run.step()).spent.budgets, numbers([10, 0]));
        assert_eq!(run.refusal(), at(key, over(Some(1), 11)));
    }
}

#[test]
fn max_value_applies_to_all_operations_of_a_run() {
    let mut run = Run::of_items(vec![vec![send(2), send(4)], vec![send(4)], vec![send(1)]]).skipping();
    run.ledger.ether = 100;
    run.ledger.policy.maxValuePerOp = U256::from(10);
    assert_eq!(part(&run.step()).spent.value, U256::from(10));
    assert_eq!(run.refusal(), at("2", over(None, 11)));
}

#[test]
fn a_list_waits_at_an_item_above_the_whole_limit_although_the_next_run_is_due() {
    let mut run = with_budget(Run::of_items(each([pay(person(0), 1), pay(person(1), 11), pay(person(2), 1)])));
    assert_eq!(executed(&run.step()), "0");
    run.progress.has_successor = true;
    assert_matches!(run.refusal().cause(), Refusal::RunLimit { fits_new_run: false, .. });
}

#[test]
fn an_item_above_one_whole_budget_is_oversized_although_it_also_exceeds_the_rest_of_another() {
    let with_two_budgets = |mut run: Run| {
        run.ledger.limits = limits(vec![transfers(), ether()]);
        run.ledger.ether = 100;
        run
    };
    let calls = || vec![vec![pay(person(0), 6)], vec![pay(person(1), 6), send(6), send(6)], payments(2..3)];
    let mut waiting = with_two_budgets(Run::of_items(calls()));
    assert_eq!(executed(&waiting.step()), "0");
    waiting.progress.has_successor = true;
    assert_matches!(waiting.refusal().cause(), Refusal::RunLimit { budget: Some(2), fits_new_run: false, .. });

    let skipping = with_two_budgets(Run::of_items(calls()).skipping()).built();
    assert_eq!(executed(&skipping), "0 2");
    assert_skips(&skipping, &[("1", Failure::NotAllowed)]);
}

#[test]
fn only_an_item_above_the_whole_limit_is_skipped() {
    let after_one = |amount| {
        let items = each([pay(person(0), 1), pay(person(1), amount), pay(person(2), 1)]);
        with_budget(Run::of_items(items).skipping()).built()
    };
    assert_eq!(executed(&after_one(10)), "0");
    assert_skips(&after_one(10), &[]);
    assert_eq!(executed(&after_one(11)), "0 2");
    assert_skips(&after_one(11), &[("1", Failure::NotAllowed)]);
}

#[test]
fn an_event_above_the_whole_limit_is_skipped_behind_one_without_calls() {
    let oversized = vec![pay(person(1), 6), pay(person(1), 5)];
    let built = with_budget(Run::of_events(vec![Vec::new(), oversized, payments(2..3)]).skipping()).built();
    assert_eq!(built.calls, payments(2..3));
    assert_skips(&built, &[("1:5:1", Failure::NotAllowed)]);
}

#[test]
fn an_item_that_matches_no_rule_of_the_limits_is_refused() {
    let run = with_budget(Run::of_items(vec![vec![pay(person(0), 1), work(1)]]));
    assert_eq!(run.refusal(), at("0", Refusal::OutOfLimits { index: 1 }));
}

#[test]
fn the_limits_are_left_to_the_module_only_for_the_only_event_of_a_run_without_skip_failures() {
    let large = |count| with_budget(Run::of_events(vec![vec![pay(person(0), 11)]; count]));
    assert!(large(1).is_built());
    for run in [large(2), large(1).with_more_events(), large(1).begun(), large(1).skipping()] {
        let amount = U256::from(11);
        let oversized = Refusal::RunLimit { budget: Some(1), amount, most: U256::from(10), fits_new_run: false };
        assert_eq!(run.refusal(), at("1:5:0", oversized));
    }
}

#[test]
fn a_run_redeems_its_grant_once_for_plain_calls() {
    let script = |events| Outcome::Calls([vec![redeem()], payments(events)].concat());
    let mut run = Run::of_script(script).with_events(12).with_balances(&[]);
    run.finish();
    assert_eq!(run.ledger.balance(ACCOUNT), GRANT - 12);
}

#[test]
fn a_later_list_of_a_run_repeats_all_preceding_calls_but_the_redemption() {
    for (opening, paid) in [(vec![redeem()], 4), (vec![redeem(), pay(TREASURY, 1)], 6)] {
        let mut run = Run::of_calls(list(opening, each(payments(0..2)))).with_balances(&[]);
        run.finish();
        run.finish();
        assert_eq!(run.ledger.balance(ACCOUNT), GRANT - paid);
    }
}

/// A new run, for the events of a list whose first item an earlier run has paid.
fn continued_list(items: u64) -> Run {
    let calls = list(vec![redeem(), pay(TREASURY, 1)], each(payments(0..items)));
    let mut run = Run::of_calls(calls).with_events(2).with_balances(&[]);
    run.progress.handled = [Key::default(), Key::new("0")].into();
    run.progress.listed_until = cursor(BLOCK + 1, 0);
    run
}

#[test]
fn a_new_run_that_continues_a_list_repeats_only_the_redemption() {
    assert_eq!(continued_list(2).built().calls, [redeem(), pay(person(1), 1)]);
    let mut run = continued_list(12);
    run.finish();
    assert_eq!(run.ledger.balance(ACCOUNT), GRANT - 11);
}

#[test]
fn a_new_run_does_not_redeem_for_a_list_without_open_items_or_whose_first_is_refused() {
    assert_eq!(continued_list(1).built().calls, []);
    let mut run = continued_list(3);
    run.ledger.blocked.insert(person(1));
    assert_matches!(run.refusal(), Refusal::At { key, .. } if key == Key::new("1"));
}

#[test]
fn the_sdk_leaves_out_the_preceding_calls_unless_a_new_run_redeems_again() {
    let left_out = |change: fn(&mut Run)| {
        let mut run = continued_list(2);
        change(&mut run);
        run.progress.handled_keys()
    };
    let handled = |keys: &[&str]| Some(("handled".to_owned(), keys.iter().map(|key| key.to_string()).collect()));
    assert_eq!(left_out(|_| {}), handled(&["0"]));
    assert_eq!(left_out(|run| run.progress.is_counted = true), handled(&["", "0"]));
    assert_eq!(left_out(|run| run.progress.spent.has_redeemed = true), handled(&["", "0"]));
    assert_eq!(left_out(|run| run.progress.listed_until = Default::default()), handled(&["", "0"]));
    assert_eq!(left_out(|run| run.progress.handled.clear()), None);
}

#[test]
fn calls_that_together_exceed_the_limit_of_a_whole_run_are_skipped() {
    let calls = || vec![vec![pay(person(0), 6), pay(person(1), 6)], payments(2..3)];
    assert_skips(&with_budget(Run::of_items(calls()).skipping()).built(), &[("0", Failure::NotAllowed)]);
    assert_skips(&with_budget(Run::of_events(calls()).skipping()).built(), &[("1:5:0", Failure::NotAllowed)]);
}
