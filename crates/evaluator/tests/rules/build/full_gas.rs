//! A new publication's call gets all the gas of its policy, if its work depends on the gas that is left.

use ditto_evaluator::Refusal;
use ditto_protocol::network::{Edition, EditionStarts};
use ditto_sandbox_api::Call;

use super::ledger::{Behaviour, OPERATION_GAS, VAULT, call, work};
use super::run::{Run, each, executed};

/// The seventh edition begins in slot 5, at this second.
const SEVENTH: u64 = 50;

pub fn published_at(second: u64, mut run: Run) -> Run {
    EditionStarts::from_fn(|edition| Some(if edition == Edition::Seven { 5 } else { 0 })).configure(&mut run.network);
    run.workflow.published_at = second;
    run
}

fn limit(second: u64, call: Call) -> Result<(u64, bool), Refusal> {
    let run = published_at(second, Run::of_calls(vec![call]));
    if !run.is_built() {
        return Err(run.refusal());
    }
    let built = run.built();
    Ok((built.task.op.call_gas, built.depends_on_gas))
}

#[test]
fn a_call_that_does_less_or_fails_under_the_measured_limit_gets_all_gas() {
    let idles = || call(VAULT, 100_000, Behaviour::IdlesWithLessGas);
    let fails = || call(VAULT, 100_000, Behaviour::NeedsAllGas);
    assert_eq!(limit(SEVENTH, idles()), Ok((OPERATION_GAS, true)));
    assert_eq!(limit(SEVENTH, fails()), Ok((OPERATION_GAS, true)));
    assert_eq!(limit(SEVENTH - 1, idles()), Ok((135_000, true)));
    assert!(matches!(limit(SEVENTH - 1, fails()), Err(Refusal::Reverts { gas: 135_000, .. })));
}

#[test]
fn a_call_without_room_for_the_margin_gets_all_gas_and_others_keep_their_limit() {
    assert_eq!(limit(SEVENTH, work(690_000)), Ok((OPERATION_GAS, true)));
    assert!(matches!(limit(SEVENTH - 1, work(690_000)), Err(Refusal::Policy(_))));
    assert_eq!(limit(SEVENTH, work(100_000)), Ok((135_000, false)));
}

#[test]
fn the_limit_leaves_room_for_the_rest_of_the_transaction() {
    let mut run = published_at(SEVENTH, Run::of_calls(vec![call(VAULT, 100_000, Behaviour::NeedsAllGas)]));
    run.ledger.policy.maxCallGas = 30_000_000;
    let built = run.built();
    assert!(built.task.op.call_gas > 13_000_000 && run.network.fits(&[built.task]));
}

#[test]
fn items_and_events_keep_their_margin_unless_one_needs_all_gas() {
    let calls = || each([work(300_000), work(300_000), work(690_000)]);
    let mut list = published_at(SEVENTH, Run::of_items(calls()));
    assert_eq!([(); 3].map(|()| executed(&list.step())), ["0", "1", "2"]);
    let mut events = published_at(SEVENTH, Run::of_events(calls()));
    assert_eq!([(); 3].map(|()| events.step().task.op.call_gas), [385_000, 385_000, OPERATION_GAS]);
}
