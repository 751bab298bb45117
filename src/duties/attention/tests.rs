#![allow(clippy::unwrap_used)]
use alloy::primitives::U256;
use ditto_protocol::verdict::Reason;
use ditto_stake::rewards::attention::{secret, shown};
use ditto_testing::task;

use super::*;

/// A task as this operator's own run gave it.
pub(super) fn ran(workflow: u64, reads: B256) -> (Task, ProofOfTask) {
    let mut task = task(workflow, 7);
    let run = ProofOfTask {
        occurrence: task.occurrence,
        code_hash: B256::repeat_byte(1),
        engine_id: B256::repeat_byte(2),
        trigger: B256::repeat_byte(3),
        pins: B256::repeat_byte(4),
        reads,
        call_data: B256::repeat_byte(5),
        user_op_hash: B256::repeat_byte(6),
    };
    task.run = run.hash();
    (task, run)
}

#[test]
fn an_operator_that_ran_a_batch_knows_when_to_be_silent() {
    let attention = Attention::default();
    let runs: Vec<_> = (1..=3).map(|seed| ran(seed, B256::from(U256::from(seed)))).collect();
    let tasks: Vec<Task> = runs.iter().map(|(task, _)| task.clone()).collect();
    let verdicts = VerdictVector(vec![Verdict::Approve, Verdict::Reject(Reason::Reverts), Verdict::Approve]);
    let operators: Vec<Address> = (0..64).map(Address::with_last_byte).collect();
    let silent = |attention: &Attention, verdicts: &VerdictVector| {
        operators.iter().filter(|operator| attention.silences(**operator, 0, &tasks, verdicts)).count()
    };
    attention.set_rule(Some(Rule::always(2)));
    assert_eq!(silent(&attention, &verdicts), 0, "the proposal alone does not reveal it");
    for (task, run) in &runs {
        attention.note(task, run);
    }
    assert!((10..=54).contains(&silent(&attention, &verdicts)), "about half: {}", silent(&attention, &verdicts));
    assert_eq!(silent(&attention, &VerdictVector(vec![Verdict::Reject(Reason::Reverts); 3])), 0);

    // The proofs in the call data give the same result.
    let approved = [tasks[0].proof(), tasks[2].proof()];
    let bytes = attention.runs(approved).unwrap();
    assert_eq!(shown(&bytes, &approved), Some(secret([runs[0].1.reads, runs[2].1.reads])));
    for operator in &operators {
        let expected = is_silent(shown(&bytes, &approved).unwrap(), *operator, 2);
        assert_eq!(attention.silences(*operator, 0, &tasks, &verdicts), expected);
    }
    attention.set_rule(None);
    assert_eq!(silent(&attention, &verdicts), 0, "no test, no silence");
}

#[test]
fn the_last_runs_are_remembered() {
    let attention = Attention::default();
    let first = ran(1, B256::ZERO);
    attention.note(&first.0, &first.1);
    attention.note(&first.0, &first.1);
    for seed in 0..MAX_RUNS as u64 {
        let (task, run) = ran(seed + 2, B256::ZERO);
        attention.note(&task, &run);
    }
    assert_eq!(attention.runs([first.0.proof()]), None);
    assert_eq!(attention.runs.lock().preimages.len(), MAX_RUNS);
}

/// Governance announces a change more than an epoch ahead, so the last rule holds until it is read again.
#[test]
fn the_test_belongs_to_the_epoch_of_the_slot() {
    let rule = Rule::new(1_000, 100, 4, [2, 0, 8]);
    // Epoch 4 begins at 1,300 s.
    let expected = [(999, 0), (1_299, 0), (1_300, 2), (1_399, 2), (1_400, 0), (1_500, 8), (9_999, 8)];
    assert_eq!(expected.map(|(start, _)| (start, rule.attention(start))), expected);
    assert!(rule.is_on() && !Rule::new(1_000, 100, 4, [0; 3]).is_on());
}
