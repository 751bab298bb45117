//! One operation proposed for several occurrences. A rejection does not name its occurrence, so an approval and a
//! rejection of one operation in one slot would prove a fault of their signer.

use super::*;

/// A task's operation, proposed for another workflow's occurrence.
fn reassigned(task: &Task, workflow: u64) -> Task {
    Task { occurrence: Occurrence { workflow, slot: SLOT }, ..task.clone() }
}

#[tokio::test]
async fn an_operation_is_never_rejected_where_it_does_not_belong() {
    let mut bench = Bench::new().await;
    bench.find(task(2)).await;
    // One occurrence is due and has another operation, the other one is not due.
    let strange = bench.batch(0, vec![reassigned(&task(1), 2), reassigned(&task(1), 99)], |_| {});
    assert_eq!(bench.hear(strange).await, "taken");
    bench.find(task(1)).await;
    let genuine = bench.batch(0, vec![task(1)], |_| {});
    assert_eq!(bench.hear(genuine).await, "taken");
    assert_eq!(bench.verdicts().await, [vec![Verdict::Abstain; 2], vec![Verdict::Approve]]);
}

#[tokio::test]
async fn of_two_occurrences_that_share_a_lane_one_has_the_verdict() {
    let mut bench = Bench::new().await;
    // There are 2^32 nonce lanes: some ten thousand workflows contain a colliding pair.
    let mut lanes = HashMap::new();
    let pair = (1u64..).find_map(|workflow| {
        let lane = Occurrence { workflow, slot: SLOT }.lane();
        Some((lanes.insert(lane, workflow)?, workflow))
    });
    let (one, other) = pair.unwrap();
    bench.find(task(one)).await;
    for tasks in [vec![task(one)], vec![reassigned(&task(one), other)]] {
        let batch = bench.batch(0, tasks, |_| {});
        assert_eq!(bench.hear(batch).await, "taken");
    }
    assert_eq!(bench.verdicts().await, [[Verdict::Approve], [Verdict::Abstain]]);
}
