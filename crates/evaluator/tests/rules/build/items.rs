//! How many items an operation takes.

use std::assert_matches;

use ditto_evaluator::{Evaluation, Failure, Refusal, read_call_data};
use ditto_protocol::network::{NetworkConfig, gas_excess};
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Breach;

use super::ledger::{Behaviour, VAULT, call, failed_op, forbidden, oversized, padded, pay, person, redeem, work};
use super::run::{Run, assert_skips, at, each, executed, list, part, payments};

fn taken(items: Vec<Vec<Call>>) -> String {
    executed(&Run::of_items(items).built())
}

/// The numbers of calls in the operations that were tried with fees.
fn sizes(run: &Run) -> Vec<usize> {
    let dry_runs = run.ledger.dry_runs.borrow();
    let priced = dry_runs.iter().filter(|op| op.max_fee > 0);
    let mut sizes: Vec<usize> = priced.map(|op| read_call_data(&op.call_data).unwrap().0.len()).collect();
    sizes.dedup();
    sizes
}

/// A list of small items, of which the EntryPoint accepts this many in an operation.
fn accepting(most: usize, items: usize) -> Run {
    let mut run = Run::of_items(vec![vec![work(1)]; items]);
    run.ledger.policy.maxCallGas = 5_000_000;
    let calls = |op: &UserOperation| read_call_data(&op.call_data).unwrap().0.len();
    run.ledger.refusal = Box::new(move |op| (op.max_fee > 0 && calls(op) > most).then(|| failed_op("AA21")));
    run
}

#[test]
fn items_are_taken_while_their_gas_and_2_000_for_each_call_fit_with_the_margin() {
    let items = |last| vec![vec![work(100_000), work(100_000)], vec![work(100_000)], vec![work(1), work(last)]];
    assert_eq!(taken(items(241_999)), "0 1 2");
    assert_eq!(taken(items(242_000)), "0 1");
}

#[test]
fn a_first_item_is_taken_if_its_own_gas_fits_with_the_margin_or_it_works_with_all_gas() {
    assert_eq!(taken(each([work(552_000), work(1)])), "0");
    assert_eq!(taken(each([work(552_001), work(1)])), "0");
    let too_large = Run::of_items(each([oversized(552_001), work(1)]));
    assert_matches!(too_large.refusal().cause(), Refusal::Policy(Breach::Gas { cap: 700_000, .. }));
    let built = too_large.skipping().built();
    assert_eq!(executed(&built), "1");
    assert_skips(&built, &[("0", Failure::TooLarge)]);
}

#[test]
fn the_candidates_are_the_first_items_whose_calls_fit_the_call_data_and_always_the_first() {
    // Forbidden items count, although they are only recorded. Each call counts as 160 bytes and its data.
    let with_last = |bytes| {
        let items = vec![vec![work(1)], vec![padded(forbidden(), 32_000), padded(forbidden(), bytes)]];
        Run::of_items(items).skipping().built()
    };
    assert_skips(&with_last(33_024), &[("1", Failure::NotAllowed)]);
    assert_skips(&with_last(33_025), &[]);
    let refusal = Run::of_items(each([padded(work(1), 70_000), work(1)])).refusal();
    assert_matches!(refusal.cause(), Refusal::CallData { .. }, "{refusal}");
}

#[test]
fn the_candidates_end_before_the_65th_failure() {
    let mut run = Run::of_items(each(payments(0..70))).skipping();
    run.ledger.blocked = (1..70).map(person).collect();
    let built = run.built();
    assert_eq!((executed(&built).as_str(), part(&built).skipped.len(), part(&built).left), ("0", 64, 5));
}

#[test]
fn the_candidates_end_where_the_outcomes_do() {
    let mut run = Run::of_items(each(payments(0..4)));
    run.ledger.most_outcomes = 2;
    assert_eq!(executed(&run.built()), "0 1");
    run.ledger.most_outcomes = 0;
    assert_matches!(run.evaluate(), Evaluation::Trouble("read_failed"));
}

#[test]
fn the_candidates_end_before_a_failure_that_used_half_of_the_gas_that_a_success_left() {
    let failing = |gas| call(VAULT, gas, Behaviour::Reverts);
    let built = |calls: [Call; 3]| Run::of_items(each(calls)).skipping().built();
    assert_eq!(executed(&built([work(100_000), failing(299_999), work(1)])), "0 2");
    assert_eq!(executed(&built([work(100_000), failing(300_000), work(1)])), "0");
    assert_eq!(executed(&built([failing(600_000), failing(600_000), work(1)])), "2");
}

#[test]
fn an_item_that_only_lacks_the_operations_remaining_gas_is_not_skipped() {
    // Alone, it lacks the grant's funds.
    let items = [3, 4].map(|calls| vec![pay(person(calls), 1); calls as usize]);
    let mut run = Run::of_calls(list(vec![redeem()], items)).skipping().with_balances(&[]);
    run.finish();
    assert_eq!((run.ledger.balance(person(4)), run.skipped), (4, Vec::new()));
}

#[test]
fn an_item_that_works_only_on_the_real_account_executes_alone() {
    let mut run = Run::of_items(each([work(1), call(VAULT, 1, Behaviour::NeedsAccount), work(1)])).skipping();
    assert_eq!([(); 3].map(|()| executed(&run.step())), ["0", "1", "2"]);
}

#[test]
fn a_refused_operation_is_tried_with_a_half_of_the_items_and_then_a_quarter_of_those() {
    let run = accepting(12, 100);
    assert_eq!((part(&run.built()).left, sizes(&run)), (88, vec![100, 50, 12]));
    let run = accepting(0, 300);
    assert_eq!(run.refusal(), at("0", Refusal::Validation { data: failed_op("AA21") }));
    assert_eq!(sizes(&run), [300, 150, 37, 4, 1]);
}

#[test]
fn an_operation_that_exceeds_a_limit_is_tried_with_95_percent_of_the_items_that_would_fit() {
    let mut run = Run::of_items(vec![vec![work(100_000)]; 100]);
    run.ledger.policy.maxCallGas = 13_000_000;
    run.network.batch_gas = 13_100_000;
    // The 100 items need about 14.4 million gas in a batch, so 90 would fit.
    assert_eq!(part(&run.built()).executed.len(), 85);
}

#[test]
fn a_paymasters_refusal_is_not_tried_with_fewer_items() {
    let mut run = Run::of_items(each(payments(0..4)));
    run.ledger.refusal = Box::new(|op| (op.max_fee > 0).then(|| failed_op("AA33 reverted")));
    assert_eq!((run.refusal(), sizes(&run)), (Refusal::Validation { data: failed_op("AA33 reverted") }, vec![4]));
}

#[test]
fn the_sixth_try_has_one_item() {
    // The first item takes most of the gas, so the tries have 100, 93, 87, 81 and 76 items.
    let of_size = |count: usize| {
        let mut run = Run::of_items([vec![vec![work(5_000_000)]], vec![vec![work(1_000)]; count - 1]].concat());
        run.ledger.policy.maxCallGas = 10_000_000;
        run
    };
    for (room, expected) in [(78, 76), (74, 1)] {
        let mut run = of_size(100);
        let without_room = NetworkConfig { batch_gas: 0, ..run.network.clone() };
        run.network.batch_gas = gas_excess(&without_room, &[of_size(room).built().task]).unwrap().0;
        assert_eq!(run.built().calls.len(), expected);
    }
}

#[test]
fn items_that_need_more_gas_on_the_real_account_are_reduced_in_proportion() {
    let mut run = Run::of_items(each(payments(0..5)));
    run.ledger.account_gas = 60_000;
    // Five need a limit of 710,000, so four would fit.
    assert_eq!(executed(&run.built()), "0 1 2");
}
