//! The rules that decide whose fault a failure is. The simulator's seeds cover runs as a whole.
#![allow(clippy::unwrap_used, unreachable_pub)]

mod ledger;
mod run;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolError;
use ditto_chain::bindings::EntryPoint::FailedOp;
use ditto_evaluator::internal::{Evaluation, Item, Key, List, Position};
use ditto_sandbox_api::{Call, Event};

use crate::ledger::{ACCOUNT, GRANT, charge, pay, redeem};
use crate::run::Run;

const TREASURY: Address = Address::repeat_byte(0x77);

fn person(index: u64) -> Address {
    Address::left_padding_from(&(0x1000 + index).to_be_bytes())
}

/// A list whose keys are its items' positions.
fn list(opening: Vec<Call>, items: impl Iterator<Item = Vec<Call>>) -> Vec<Call> {
    let items = items.enumerate().map(|(index, calls)| Item { key: Key::new(&index.to_string()), calls });
    let items = [Item { key: Key::default(), calls: opening }].into_iter().chain(items).collect();
    List { items, further: 0, has_handled: false }.calls()
}

fn events(count: u64) -> Vec<Event> {
    let event = |log_index| Event {
        chain_id: 1,
        address: Address::ZERO,
        topics: Vec::new(),
        data: Bytes::new(),
        block_number: 5,
        block_hash: B256::ZERO,
        log_index,
        transaction_hash: B256::ZERO,
    };
    (0..count).map(event).collect()
}

fn refusal(evaluation: &Evaluation) -> Option<&'static str> {
    let Evaluation::Refused(refusal) = evaluation else { return None };
    Some(refusal.code().name())
}

#[test]
fn the_customer_who_cannot_pay_is_skipped_in_any_position() {
    for count in 2..13 {
        for insolvent in 0..count {
            let funded: Vec<_> =
                (0..count).filter(|index| *index != insolvent).map(|index| (person(index), 3)).collect();
            let bills =
                move |_: &[Event]| list(Vec::new(), (0..count).map(|index| vec![charge(person(index), TREASURY, 1)]));
            let mut run = Run::new(&funded, bills);
            run.finish();
            assert_eq!((run.ledger.balance(TREASURY), run.skipped), (count - 1, vec![insolvent.to_string()]));
        }
    }
}

#[test]
fn the_event_of_a_customer_who_cannot_pay_is_skipped() {
    let bills = |events: &[Event]| events.iter().map(|event| charge(person(event.log_index), TREASURY, 1)).collect();
    let mut run = Run::new(&[(person(1), 1), (person(2), 1)], bills);
    run.events = events(3);
    run.step();
    assert_eq!((run.ledger.balance(TREASURY), run.skipped), (2, vec!["1:5:0".to_owned()]));
}

#[test]
fn an_empty_treasury_skips_nobody_and_holds_back_the_next_run() {
    let payouts = |_: &[Event]| list(Vec::new(), (0..12).map(|index| vec![charge(TREASURY, person(index), 1)]));
    let mut run = Run::new(&[(TREASURY, 7)], payouts);
    run.progress.has_successor = true;
    assert_eq!(refusal(&run.finish()), Some("lacks_funds"));
    run.ledger.balances.insert(TREASURY, 100);
    run.finish();
    assert!((0..12).all(|index| run.ledger.balance(person(index)) == 1) && run.skipped.is_empty());
}

#[test]
fn a_later_list_of_a_run_does_not_redeem_its_grant_again() {
    let mut run = Run::new(&[], |_| list(vec![redeem()], (0..2).map(|index| vec![pay(person(index), 1)])));
    run.finish();
    run.progress.handled.clear();
    run.finish();
    assert_eq!(run.ledger.balance(ACCOUNT), GRANT - 4);
}

#[test]
fn a_new_run_that_continues_a_list_repeats_only_the_redemption() {
    let opening = || vec![redeem(), pay(TREASURY, 1)];
    let mut run = Run::new(&[], move |_| list(opening(), (0..2).map(|index| vec![pay(person(index), 1)])));
    run.progress.handled = [Key::default(), Key::new("0")].into();
    run.events = events(2);
    run.progress.open_before = 3;
    run.progress.listed_until = [(1, Position::after(5))].into_iter().collect();
    run.finish();
    assert_eq!(
        [person(0), person(1), TREASURY, ACCOUNT].map(|holder| run.ledger.balance(holder)),
        [0, 1, 0, GRANT - 1]
    );
}

#[test]
fn an_item_that_only_lacks_the_operation_s_remaining_gas_is_not_skipped() {
    // Alone, it lacks the grant's funds.
    let items = || [3, 4].into_iter().map(|calls| vec![pay(person(calls), 1); calls as usize]);
    let mut run = Run::new(&[], move |_| list(vec![redeem()], items()));
    run.finish();
    assert_eq!((run.ledger.balance(person(4)), run.skipped), (4, Vec::new()));
}

#[test]
fn only_a_refusal_that_may_depend_on_the_size_runs_the_script_again() {
    for (reason, is_repeated) in [("AA33 reverted", false), ("AA21 didn't pay prefund", true)] {
        let mut run =
            Run::new(&[(ACCOUNT, 9)], |events| events.iter().map(|event| pay(person(event.log_index), 1)).collect());
        run.events = events(4);
        run.ledger.refusal = Some(FailedOp { opIndex: U256::ZERO, reason: reason.into() }.abi_encode().into());
        assert_eq!(refusal(&run.step()), Some("validation"));
        assert_eq!(run.runs.get() > 1, is_repeated, "{reason}");
    }
}
