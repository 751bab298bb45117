//! The `preVerificationGas` that a performer proposes: "The price of a batch" in `docs/spec/protocol.md`.

use ditto_protocol::CertificateCost;

use super::*;
use crate::load::room::{Room, Supply};

const USUAL: u64 = 80_000;

fn certificate() -> CertificateCost {
    CertificateCost::new(1, &Terms { pre_verification_gas: USUAL, ..Terms::default() }, 1, 4, 0)
}

fn priced(workflow: u64, gas: u64) -> Task {
    let mut task = task(workflow);
    task.op.pre_verification_gas = gas;
    task
}

impl Bench {
    async fn find_all(&mut self, count: u64, doubtful: &[u64]) {
        for workflow in 1..=count {
            let task = Box::new(priced(workflow, USUAL));
            let occurrence = task.occurrence;
            let hash = self.propose.domain.user_op_hash(&task);
            let is_doubtful = doubtful.contains(&workflow);
            self.found(occurrence, LocalResult::Operation { task, hash, certificate: certificate(), is_doubtful })
                .await;
        }
    }

    /// Each batch's size, and the amount that all its operations pay.
    fn prices(&self) -> Vec<(usize, u64)> {
        let price = |batch: &ProposedBatch| {
            let gas = batch.tasks[0].op.pre_verification_gas;
            assert!(batch.tasks.iter().all(|task| task.op.pre_verification_gas == gas));
            (batch.tasks.len(), gas)
        };
        self.batches().iter().map(price).collect()
    }
}

async fn prices(count: u64, doubtful: &[u64]) -> Vec<(usize, u64)> {
    let mut bench = Bench::new(0, count).await;
    bench.find_all(count, doubtful).await;
    bench.prices()
}

#[tokio::test]
async fn each_batch_pays_for_its_own_certificate() {
    assert_eq!(prices(1, &[]).await, [(1, 293_400)]);
    assert_eq!(prices(24, &[]).await, [(24, 32_600)]);
    assert_eq!(prices(40, &[]).await, [(32, 29_700), (8, 55_800)]);
}

#[tokio::test]
async fn a_last_batch_that_would_lose_money_shares_the_tasks_of_the_one_before() {
    assert_eq!(prices(33, &[]).await, [(17, 37_377), (16, 38_400)]);
    assert_eq!(prices(71, &[]).await, [(32, 29_700), (20, 34_920), (19, 35_653)]);
}

#[tokio::test]
async fn a_doubtful_operation_costs_its_batch_the_discount_and_keeps_the_surcharge() {
    assert_eq!(prices(64, &[40]).await, [(32, 29_700), (32, USUAL)]);
    assert_eq!(prices(1, &[1]).await, [(1, 293_400)]);
}

#[tokio::test]
async fn there_is_no_discount_while_the_chain_is_full() {
    let mut bench = Bench::new(0, 24).await;
    let previous = Room::default();
    previous.set(Supply { per_block: 30_000_000, per_slot: 30_000_000 });
    previous.add(task(1).occurrence, 90_000_000);
    bench.propose.open[&SLOT].context.room.follow(&previous, 3);
    bench.find_all(24, &[]).await;
    assert_eq!(bench.prices(), [(24, USUAL)]);
}

#[tokio::test]
async fn the_next_rank_recognises_a_task_only_at_a_price_that_attesters_approve() {
    let mut bench = Bench::new(1, 24).await;
    let mut seen: Vec<Task> = (1..=24).map(|workflow| priced(workflow, 32_600)).collect();
    seen[0] = priced(1, USUAL);
    seen[1] = priced(2, 29_700);
    seen[2].op.call_gas += 1;
    bench.seen(&seen).await;
    bench.find_all(24, &[]).await;
    bench.at(1_100_000).await;
    assert_eq!(bench.proposed(), [[2, 3]]);
}
