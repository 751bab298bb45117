//! A call gets all the gas of its policy, if its work depends on the gas that is left.

use ditto_sandbox_api::Call;

use super::ledger::{Behaviour, OPERATION_GAS, VAULT, call, work};
use super::run::{Run, each, executed};

/// The call's gas limit, and whether its work depends on the gas that is left.
fn limit(call: Call) -> (u64, bool) {
    let built = Run::of_calls(vec![call]).built();
    (built.task.op.call_gas, built.depends_on_gas)
}

#[test]
fn a_call_that_does_less_or_fails_under_the_measured_limit_gets_all_gas() {
    let idles = call(VAULT, 100_000, Behaviour::IdlesWithLessGas);
    let fails = call(VAULT, 100_000, Behaviour::NeedsAllGas);
    assert_eq!(limit(idles), (OPERATION_GAS, true));
    assert_eq!(limit(fails), (OPERATION_GAS, true));
}

#[test]
fn a_call_without_room_for_the_margin_gets_all_gas_and_others_keep_their_limit() {
    assert_eq!(limit(work(690_000)), (OPERATION_GAS, true));
    assert_eq!(limit(work(100_000)), (135_000, false));
}

#[test]
fn the_limit_leaves_room_for_the_rest_of_the_transaction() {
    let mut run = Run::of_calls(vec![call(VAULT, 100_000, Behaviour::NeedsAllGas)]);
    run.ledger.policy.maxCallGas = 30_000_000;
    let built = run.built();
    assert!(built.task.op.call_gas > 13_000_000 && run.network.fits(&[built.task]));
}

#[test]
fn items_and_events_keep_their_margin_unless_one_needs_all_gas() {
    let calls = || each([work(300_000), work(300_000), work(690_000)]);
    let mut list = Run::of_items(calls());
    assert_eq!([(); 3].map(|()| executed(&list.step())), ["0", "1", "2"]);
    let mut events = Run::of_events(calls());
    assert_eq!([(); 3].map(|()| events.step().task.op.call_gas), [385_000, 385_000, OPERATION_GAS]);
}
