//! Whose fault a failure is, and whether it is skipped.

use std::assert_matches;

use alloy::primitives::Address;
use ditto_evaluator::{Evaluation, Failure, Key, Refusal, may_return_false};
use ditto_protocol::task::Share;
use ditto_protocol::verdict::Reason;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Breach;

use super::ledger::{
    Behaviour, OPERATION_GAS, POOL, TOKEN, TREASURY, VAULT, call, charge, forbidden, oversized, padded, pay, person,
    send, work,
};
use super::run::{Run, assert_skips, at, each, executed, list, part, payments, reverts};
use crate::fixtures::ACCOUNT;

/// The same calls as items and for events, with the prefix of their keys.
fn both(calls: Vec<Vec<Call>>) -> [(Run, &'static str); 2] {
    [(Run::of_items(calls.clone()), ""), (Run::of_events(calls), "1:5:")]
}

fn reverting(target: Address) -> Call {
    call(target, 1, Behaviour::Reverts)
}

#[test]
fn by_default_the_earlier_payments_execute_and_the_run_waits_at_the_failure() {
    for (mut run, prefix) in both(each(payments(0..4))) {
        run.ledger.blocked.insert(person(2));
        assert_eq!(run.step().calls, payments(0..2));
        assert_eq!(run.refusal(), at(&format!("{prefix}2"), reverts(b"blocked", OPERATION_GAS)));
    }
}

#[test]
fn failing_transfers_alone_are_skipped_to_pass_their_events_or_to_finish_a_list() {
    let [(items, _), events] = both(each(payments(0..2)));
    for (run, prefix) in [(items.begun(), ""), events] {
        let mut run = run.skipping();
        run.ledger.blocked.insert(person(0));
        run.ledger.declined.insert(person(1));
        let built = run.built();
        let keys = [0, 1].map(|index| format!("{prefix}{index}"));
        assert_skips(&built, &[(&keys[0], Failure::Reverted), (&keys[1], Failure::ReturnedFalse)]);
        assert_eq!((built.calls.len(), built.task.terms.share), (0, Share::Discarded));
    }
}

#[test]
fn a_scheduled_list_in_which_no_item_works_sends_nothing() {
    for count in [1, 2, 200] {
        let mut run = Run::of_items(each(payments(0..count))).skipping();
        run.ledger.blocked.extend((0..count).map(person));
        assert_eq!(run.refusal(), at("0", reverts(b"blocked", OPERATION_GAS)));
    }
}

#[test]
fn a_scheduled_list_skips_its_way_to_the_only_item_that_works() {
    let mut run = Run::of_items(each(payments(0..200))).skipping();
    run.ledger.blocked.extend((0..199).map(person));
    run.finish();
    assert_eq!((run.ledger.balance(person(199)), run.skipped.len()), (1, 199));
}

#[test]
fn a_returned_false_fails_every_kind_of_run() {
    for (mut run, prefix) in both(each(payments(0..1))) {
        run.ledger.declined.insert(person(0));
        assert_eq!(run.refusal(), at(&format!("{prefix}0"), Refusal::ReturnsFalse { token: TOKEN }));
    }
    for is_declared in [false, true] {
        let mut run = Run { is_declared, ..Run::of_calls(payments(0..3)) };
        run.ledger.declined.insert(person(1));
        assert_eq!(run.refusal(), Refusal::ReturnsFalse { token: TOKEN });
    }
}

#[test]
fn no_operation_has_a_transfer_that_the_endpoint_had_no_gas_to_try() {
    for mut run in [Run::of_calls(payments(0..4)), Run::of_events(each(payments(0..4)))] {
        run.ledger.most_outcomes = 2;
        assert_matches!(run.evaluate(), Evaluation::Trouble("read_failed"));
    }
}

#[test]
fn plain_calls_are_tried_alone_only_up_to_the_last_token_call() {
    for (calls, tried) in [(vec![work(1)], vec![]), (vec![work(1), pay(person(0), 1), work(1)], vec![2])] {
        let run = Run::of_calls(calls);
        assert!(run.is_built());
        assert_eq!(*run.ledger.item_trials.borrow(), tried);
    }
}

#[test]
fn an_event_s_calls_after_its_last_token_call_are_tried_alone_only_if_the_operation_fails() {
    let run = Run::of_events(vec![vec![pay(person(0), 1), work(1)]]);
    assert!(run.is_built());
    assert_eq!(*run.ledger.item_trials.borrow(), [1]);

    let run = Run::of_events(vec![vec![pay(person(0), 1), reverting(VAULT)]]);
    assert!(!run.is_built());
    assert_eq!(run.ledger.item_trials.borrow()[..2], [1, 2]);
}

#[test]
fn calls_that_end_with_a_token_call_are_tried_alone_only_once() {
    let run = Run::of_events(vec![vec![reverting(VAULT), pay(person(0), 1)]]);
    assert!(!run.is_built());
    assert_eq!(*run.ledger.item_trials.borrow(), [2]);
}

#[test]
fn only_transfer_transfer_from_and_approve_may_return_false() {
    let approve = Call { data: vec![0x09, 0x5e, 0xa7, 0xb3], ..work(1) };
    let calls = [pay(TREASURY, 1), charge(TREASURY, ACCOUNT, 1), approve, work(1), send(1)];
    assert_eq!(calls.map(|call| may_return_false(&call)), [true, true, true, false, false]);
}

#[test]
fn missing_tokens_or_ether_skip_nobody() {
    for (unfunded, token) in [(pay(person(1), 2_000), Some(TOKEN)), (send(1), None)] {
        for (run, prefix) in both(vec![vec![work(1), unfunded.clone()], payments(0..1)]) {
            assert_eq!(run.skipping().refusal(), at(&format!("{prefix}0"), Refusal::LacksFunds { token, payer: None }));
        }
    }
}

#[test]
fn a_paused_token_skips_nobody() {
    for (run, prefix) in both(each([pay(person(0), 1), work(1)])) {
        let mut run = run.skipping();
        run.ledger.is_paused = true;
        assert_eq!(run.refusal(), at(&format!("{prefix}0"), Refusal::TokenStopped { token: TOKEN }));
    }
}

#[test]
fn the_customer_who_cannot_pay_is_skipped_in_any_position() {
    for count in [2, 6, 7] {
        for insolvent in 0..count {
            let funded: Vec<_> =
                (0..count).filter(|index| *index != insolvent).map(|index| (person(index), 3)).collect();
            for (run, prefix) in both(each((0..count).map(|index| charge(person(index), TREASURY, 1)))) {
                let mut run = run.skipping().with_balances(&funded);
                run.finish();
                assert_eq!(
                    (run.ledger.balance(TREASURY), run.skipped),
                    (count - 1, vec![format!("{prefix}{insolvent}")])
                );
            }
        }
    }
}

#[test]
fn the_only_customer_is_skipped_if_the_tokens_go_to_the_account() {
    let built = Run::of_items(each([charge(person(0), ACCOUNT, 1)])).skipping().begun().built();
    assert_skips(&built, &[("0", Failure::Reverted)]);
}

#[test]
fn an_empty_treasury_skips_no_event() {
    let run = Run::of_events(each((0..2).map(|index| charge(TREASURY, person(index), 1)))).skipping();
    assert_eq!(run.refusal(), at("1:5:0", Refusal::LacksFunds { token: Some(TOKEN), payer: Some(TREASURY) }));
}

#[test]
fn an_empty_treasury_skips_nobody_and_holds_back_the_next_run() {
    let payouts = each((0..12).map(|index| charge(TREASURY, person(index), 1)));
    let mut run = Run::of_items(payouts).skipping().with_balances(&[(TREASURY, 7)]);
    run.progress.has_successor = true;
    run.step();
    run.step();
    assert_eq!(run.refusal(), at("7", Refusal::LacksFunds { token: Some(TOKEN), payer: Some(TREASURY) }));
    run.ledger.balances.insert(TREASURY, 100);
    run.finish();
    assert!((0..12).all(|index| run.ledger.balance(person(index)) == 1) && run.skipped.is_empty());
}

#[test]
fn another_call_is_skipped_only_if_an_item_works_and_no_other_fails_at_its_contract() {
    let with = |other: Vec<Call>| Run::of_items(vec![vec![work(1), reverting(POOL)], other]).skipping();
    let pool = || call(POOL, 1, Behaviour::Works);
    assert_eq!(with(vec![work(1), reverting(POOL)]).refusal(), at("0", reverts(&[0xee; 120], OPERATION_GAS)));
    let needs_account = call(VAULT, 1, Behaviour::NeedsAccount);
    for other in [vec![work(1)], vec![pool()], vec![pool(), work(1)], vec![pool(), needs_account]] {
        assert_skips(&with(other).built(), &[("0", Failure::Reverted)]);
    }
}

#[test]
fn a_forbidden_or_oversized_item_is_skipped_only_if_any_other_works() {
    for (bad, failure) in [(forbidden(), Failure::NotAllowed), (oversized(600_000), Failure::TooLarge)] {
        for (run, prefix) in both(each([bad.clone()])) {
            assert_matches!(run.skipping().refusal(), Refusal::At { key, .. } if key == Key::new(&format!("{prefix}0")));
        }
        for (run, prefix) in both(each([bad, pay(person(0), 1)])) {
            assert_skips(&run.skipping().built(), &[(&format!("{prefix}0"), failure)]);
        }
    }
}

#[test]
fn the_calls_before_the_items_are_never_skipped_and_prove_nothing() {
    let mut run = Run::of_calls(list(vec![pay(TREASURY, 1)], each(payments(0..1)))).skipping();
    run.ledger.blocked.insert(TREASURY);
    assert_matches!(run.refusal(), Refusal::At { key, .. } if key.is_opening());
    let run = Run::of_calls(list(vec![work(1)], each([reverting(VAULT)]))).skipping();
    assert_eq!(run.refusal(), at("0", reverts(&[0xee; 120], OPERATION_GAS)));
}

#[test]
fn a_skip_records_100_bytes_of_revert_data_and_calls_of_up_to_2_048_bytes() {
    for (bytes, is_recorded) in [(944, true), (945, false)] {
        let calls = vec![padded(work(1), 1_000), padded(reverting(VAULT), bytes)];
        let built = Run::of_items(vec![calls.clone(), vec![work(1)]]).skipping().built();
        let skipped = &part(&built).skipped[0];
        assert_eq!(skipped.data[..], [0xee; 100]);
        assert_eq!(skipped.calls, if is_recorded { calls } else { Vec::new() });
    }
}

#[test]
fn an_operation_takes_eight_payments_after_two_reverts_and_one_after_three() {
    for (reverts, expected) in [(1, 10), (2, 8), (3, 1), (4, 1)] {
        for (mut run, _) in both(vec![vec![work(1)]; 10]) {
            run.progress.reverts = reverts;
            assert_eq!(run.built().calls.len(), expected);
        }
    }
}

#[test]
fn the_first_payment_is_skipped_after_four_reverts() {
    for (reverts, is_skipped) in [(3, false), (4, true)] {
        for (run, prefix) in both(each(payments(0..3))) {
            let mut run = run.skipping();
            run.progress.reverts = reverts;
            run.progress.reverted_items = vec![Key::new("0")];
            let built = run.built();
            let key = format!("{prefix}0");
            let skipped = [(key.as_str(), Failure::RevertedOnChain)];
            assert_skips(&built, if is_skipped { &skipped } else { &[] });
            assert_eq!(built.calls, payments(0..u64::from(!is_skipped)));
        }
    }
}

#[test]
fn the_calls_before_the_items_are_not_skipped_after_four_reverts() {
    let mut run = Run::of_calls(list(vec![work(1)], each(payments(0..2)))).skipping();
    run.progress.reverts = 4;
    let built = run.built();
    assert_eq!((executed(&built).as_str(), built.calls), ("", vec![work(1)]));
}

#[test]
fn attesters_name_the_cause_of_a_refusal() {
    let refusals = [
        (Refusal::Script("threw"), Reason::Threw),
        (Refusal::KeysChanged, Reason::Threw),
        (Refusal::SessionClosed, Reason::Session),
        (at("a", Refusal::Policy(Breach::Unreadable)), Reason::Policy),
        (Refusal::CallData { bytes: 70_000 }, Reason::Policy),
        (at("a", Refusal::TokenStopped { token: TOKEN }), Reason::Reverts),
    ];
    for (refusal, reason) in refusals {
        assert_eq!(refusal.reason(), reason, "{refusal}");
    }
}
