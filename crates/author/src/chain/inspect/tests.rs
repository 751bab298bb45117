use super::*;

fn execution(workflow: WorkflowId, slot: Slot, ended: Ended) -> Execution {
    let reason = None;
    let transaction = None;
    let at = None;
    let cost_wei = None;
    Execution { workflow, slot, due: 0, ended, reason, transaction, at, cost_wei, has_transfers: false, unconfirmed: 0 }
}

#[test]
fn reverted_executions_do_not_count_and_retries_are_limited() {
    let mixed = [execution(4, 9, Ended::Reverted), execution(4, 7, Ended::Succeeded), execution(1, 5, Ended::Unknown)];
    let text = past(4, 10, 2, &mixed);
    assert_eq!((text.counted, text.earlier, text.last), (11, 2, Some(7)));
    let failing: Vec<_> = (0..7).rev().map(|slot| execution(4, slot, Ended::Reverted)).collect();
    assert_eq!([None, Some(2)].map(|uncounted| reverts_in_a_row(4, &failing, uncounted)), [7, 4]);
    assert_eq!(reverts_in_a_row(4, &mixed, None), 1);
    assert_eq!(reverts_in_a_row(6, &failing, None), 0, "an edit is tried again");
}
