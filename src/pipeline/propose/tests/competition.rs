//! Operations that compete for a resource, for a place in a block, or with their own earlier version.

use alloy::primitives::Bytes;
use alloy::sol_types::SolCall;
use alloy::transports::http::reqwest::Url;
use ditto_chain::{Batcher, CallSequence, CallsAt, ChainConfig, MockTransport, Rpc, StepResult};
use ditto_workflow::dry_run::{BENEFICIARY, DryRuns};
use serde_json::{Value, json};

use super::*;
use crate::slot_state::unexecuted::SlotView;

/// The call data of a purchase. Any other operation is a sale.
const PURCHASE: &[u8] = b"buy";

/// An endpoint whose pool takes three sales, and one more for each purchase.
#[derive(Debug)]
struct ShallowPool;

impl MockTransport for ShallowPool {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let answer = |request: &Value| {
            let data: Bytes = serde_json::from_value(request["params"][0]["data"].clone()).unwrap_or_default();
            let mut room = 3;
            let execute = |step: &CallSequence::Step| {
                if step.callData[..] == *PURCHASE {
                    room += 1;
                } else if room > 0 {
                    room -= 1;
                } else {
                    return StepResult::Reverts as u8;
                }
                StepResult::Succeeds as u8
            };
            let result = match CallSequence::runCall::abi_decode(&data) {
                Ok(call) => json!(Bytes::from(CallSequence::runCall::abi_encode_returns(
                    &call.steps.iter().map(execute).collect()
                ))),
                Err(_) if request["method"] == "eth_chainId" => json!("0x1"),
                Err(_) => json!(B256::ZERO),
            };
            json!({ "jsonrpc": "2.0", "id": request["id"], "result": result })
        };
        let body: Value = serde_json::from_str(&body).unwrap();
        let answers = body.as_array().map_or_else(|| answer(&body), |all| all.iter().map(answer).collect());
        Box::pin(async move { Ok(answers.to_string().into_bytes()) })
    }
}

/// The proposal of a rank for which five operations are due.
async fn in_shallow_pool(rank: usize, in_flight: &[Task], seen: &[Task]) -> Vec<Vec<u64>> {
    in_shallow_pool_after(SlotContext::bare(SLOT - 1).view(), rank, in_flight, seen).await
}

async fn in_shallow_pool_after(earlier: SlotView, rank: usize, in_flight: &[Task], seen: &[Task]) -> Vec<Vec<u64>> {
    proposal_of([1, 2, 3, 4, 5].map(task), earlier, rank, in_flight, seen).await
}

async fn proposal_of(
    due: [Task; 5],
    earlier: SlotView,
    rank: usize,
    in_flight: &[Task],
    seen: &[Task],
) -> Vec<Vec<u64>> {
    let mut config = ChainConfig::new(vec!["http://127.0.0.1:1".into()]);
    config.evm.calls = CallsAt::Node;
    config.timeout_ms = ditto_fixtures::PATIENCE_MS;
    let node = Batcher::start(Arc::new(Rpc::with_transport(1, &config, Arc::new(ShallowPool)).unwrap()), 100);
    let names = ["entry_point", "attestation_center", "obls", "hook", "validator_module", "registry"];
    let contracts =
        serde_json::from_value(names.into_iter().map(|name| (name, json!(Address::repeat_byte(2)))).collect()).unwrap();
    let dry_runs = DryRuns::start(&node, contracts, BENEFICIARY);
    let mut bench = Bench::new(rank, 5).await;
    bench.propose.sequencer = Some(Sequencer { node, dry_runs, entry_point: Address::repeat_byte(2) });
    for task in in_flight {
        bench.propose.in_flight.unexecuted.approved(task, &earlier);
    }
    for task in due {
        bench.find(task).await;
    }
    bench.at(1_400_000).await;
    // It arrives during the simulation.
    bench.seen(seen).await;
    while let Some(tick) = bench.propose.next_tick() {
        tokio::time::sleep_until(tick.into()).await;
        bench.propose.tick().await;
    }
    bench.proposed()
}

#[test]
fn unsimulated_operations_begin_with_one_and_double_while_nothing_is_known() {
    let own = |workflow| (task(workflow), TaskHashes { operation: B256::ZERO, proof: B256::ZERO });
    let mut unsimulated = Unsimulated::default();
    let mut proposed = |results: &[bool]| {
        let passes = (1..).map(|workflow| task(workflow).occurrence).zip(results.iter().copied()).collect();
        unsimulated.select((1..=20).map(own).collect(), &passes).len()
    };
    assert_eq!([proposed(&[]), proposed(&[]), proposed(&[])], [1, 2, 4]);
    assert_eq!(proposed(&[true, false, true]), 2, "they compete");
    assert_eq!([proposed(&[true; 5]), proposed(&[true; 5]), proposed(&[])], [6, 6, 1]);
}

#[tokio::test]
#[test_fork::fork]
async fn every_rank_leaves_out_what_would_revert() {
    let counted = || ditto_telemetry::measured("ditto_operator_left_out_total", &[]) as u64;
    let before = counted();
    assert_eq!(in_shallow_pool(0, &[], &[]).await, [[1, 2, 3]]);
    assert_eq!(counted() - before, 2);
    assert_eq!(in_shallow_pool(0, &[task(1), task(9)], &[]).await, [[2]], "operations in flight keep their places");
    assert_eq!(in_shallow_pool(1, &[], &[task(2), task(5)]).await, [[1]]);
    assert!(in_shallow_pool(1, &[], &[task(3), task(4), task(5)]).await.is_empty());
}

#[tokio::test]
async fn an_overdue_operation_keeps_its_place_when_it_is_proposed_again() {
    let overdue = || SlotView { expected_by: 0, ..SlotContext::bare(SLOT - 1).view() };
    assert_eq!(in_shallow_pool_after(overdue(), 0, &[task(3), task(4), task(5)], &[]).await, [[3, 4, 5]]);
    assert_eq!(in_shallow_pool_after(overdue(), 0, &[task(5), task(9)], &[]).await, [[1, 5]]);
}

#[tokio::test]
async fn a_sale_relies_on_no_cheaper_purchase_even_beside_a_higher_tip() {
    let sale = |workflow, tip| {
        let mut task = task(workflow);
        task.op.max_priority_fee = tip;
        task
    };
    let purchase = |workflow, tip| {
        let mut task = sale(workflow, tip);
        task.op.call_data = PURCHASE.into();
        task
    };
    let in_flight = [purchase(6, 0), purchase(7, 0), sale(8, 40), sale(9, 40), sale(10, 40)];
    let due = [purchase(1, 100), sale(2, 40), sale(3, 40), sale(4, 40), sale(5, 40)];
    assert_eq!(proposal_of(due, SlotContext::bare(SLOT - 1).view(), 0, &in_flight, &[]).await, [[1], [2]]);
}

#[tokio::test]
async fn each_tip_has_its_own_batch_and_the_highest_comes_first() {
    let mut bench = Bench::new(0, 5).await;
    for (workflow, gwei) in (1..).zip([0, 3, 0, 9, 3]) {
        let mut task = task(workflow);
        task.op.max_priority_fee = gwei * 1_000_000_000;
        bench.find(task).await;
    }
    assert_eq!(bench.proposed(), [vec![4], vec![2, 5], vec![1, 3]]);
}

#[tokio::test]
async fn the_pins_base_fee_limits_a_batch_whatever_its_operations_offer() {
    for (gwei, batches) in [(1, 1), (92, 2), (300, 4)] {
        let mut bench = Bench::new(0, 4).await;
        bench.base_fee = gwei * 1_000_000_000;
        bench.plan(Some(0), 4, Deadline::none()).await;
        for mut task in (1..=4).map(task) {
            task.op.call_gas = 2_000_000;
            bench.find(task).await;
        }
        assert_eq!(bench.proposed().len(), batches, "{gwei} gwei");
    }
}

#[tokio::test]
async fn a_workflow_whose_operations_never_execute_comes_last() {
    let mut bench = Bench::new(0, 3).await;
    Arc::make_mut(&mut bench.propose.network).validity_slots = 2;
    bench.propose.in_flight.approved(1, 0);
    bench.propose.in_flight.approved(2, SLOT - 3);
    for workflow in 1..=3 {
        bench.find(task(workflow)).await;
    }
    assert_eq!(bench.proposed(), [[2, 3, 1]]);
}
