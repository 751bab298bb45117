//! Proposals with needlessly small batches.

use super::*;

#[tokio::test]
async fn a_needlessly_split_proposal_gets_no_vote_and_covers_nothing() {
    let counted = || ditto_telemetry::measured("ditto_operator_split_abstentions_total", &[]) as u64;
    let before = counted();
    let mut bench = Bench::new().await;
    let hashes = [1, 2].map(|workflow| hash_batch(&bench.judge.domain, &[task(workflow)]));
    for index in [0, 1] {
        let task = task(u64::from(index) + 1);
        bench.find(task.clone()).await;
        let batch = bench.batch(0, vec![task], |batch| {
            batch.index = index;
            batch.batch_hashes = hashes.into();
            batch.proposal.tasks = hash_batches(&hashes);
        });
        assert_eq!(bench.hear(batch).await, "taken");
    }
    assert_eq!(counted() - before, 2);

    bench.clock.set((1_001 + SLOT * 2) * 1_000);
    assert_eq!(bench.hear(bench.batch(1, vec![task(1), task(2)], |_| {})).await, "taken");
    let notifications = bench.notifications.clone();
    assert_eq!(bench.verdicts().await, [[Verdict::Approve; 2]]);
    assert_eq!(notifications.lock().unwrap().len(), 1, "only the next rank's batch counts as proposed");
}
