//! The steps that planning and verifiers take without a script.

use std::assert_matches;

use ditto_evaluator::{Built, Evaluation, Refusal};
use futures::executor::block_on;

use super::ledger::forbidden;
use super::run::{Run, each, payments};

fn rebuild(run: &Run, built: Built) -> Evaluation {
    run.with_evaluator(|evaluator| block_on(evaluator.rebuild(built.calls, built.task.terms.share, built.trailer)))
        .unwrap()
}

#[test]
fn each_operation_of_a_list_is_rebuilt_from_its_calls_and_trailer() {
    let mut run = Run::of_items(each(payments(0..30)));
    for _ in 0..2 {
        let built = run.built();
        let Evaluation::Operation(rebuilt) = rebuild(&run, built.clone()) else { panic!("it is refused") };
        assert_eq!((rebuilt.task, rebuilt.certificate), (built.task, built.certificate));
        run.step();
    }
}

#[test]
fn claimed_calls_must_pass_the_policy() {
    let run = Run::of_items(each(payments(0..2)));
    let claimed = Built { calls: vec![forbidden()], ..run.built() };
    assert_matches!(rebuild(&run, claimed), Evaluation::Refused(Refusal::Policy(_)));
}

#[test]
fn a_session_is_not_open_while_the_fee_exceeds_its_cap() {
    let mut run = Run::of_calls(payments(0..1));
    let is_open = |run: &Run| run.with_evaluator(|evaluator| block_on(evaluator.has_open_session())).unwrap();
    assert!(is_open(&run));
    run.ledger.policy.maxFeePerGas = 1;
    assert!(!is_open(&run));
}
