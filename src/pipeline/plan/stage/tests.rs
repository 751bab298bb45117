#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, B256};
use ditto_chain::RpcError;
use ditto_telemetry::measured;
use ditto_workflow::registry::triggers::Trigger;

use super::*;

#[tokio::test(start_paused = true)]
async fn a_node_that_fails_for_a_moment_costs_no_slot() {
    let failed = || NoPlan::Rpc(RpcError::NoBlock { chain: 1, block: B256::ZERO });
    let mut outcomes = vec![Ok(()), Err(failed())];
    assert!(with_retries(Deadline::none(), || std::future::ready(outcomes.pop().unwrap())).await.is_ok());
    let over = Deadline::after(Duration::ZERO);
    assert!(
        with_retries(over, || std::future::ready(Err::<(), _>(failed()))).await.is_err(),
        "the deadline has passed"
    );
    let mut tries = 0;
    let without_a_pin = || {
        tries += 1;
        std::future::ready(Err::<(), _>(NoPlan::NoPin("no block".into())))
    };
    assert!(with_retries(Deadline::none(), without_a_pin).await.is_err());
    assert_eq!(tries, 1, "a missing pin is not tried again, because it was already waited for");
}

#[test_fork::test]
fn an_operator_without_a_rank_or_a_counted_vote_sits_out() {
    let context = |own_rank, own_eligibility| SlotContext {
        own_rank,
        own_index: Some(0),
        own_eligibility,
        ..SlotContext::bare(9)
    };
    let idle = || measured("ditto_operator_idle_slots_total", &[]) as u64;
    assert!(!sits_out(&context(None, Eligibility::Attests)) && !sits_out(&context(Some(2), Eligibility::Unseated)));
    assert_eq!(idle(), 0);
    for eligibility in [Eligibility::Unseated, Eligibility::BelowMinimum, Eligibility::Powerless] {
        assert!(sits_out(&context(None, eligibility)));
    }
    assert_eq!(idle(), 3);
}

#[test]
fn a_rare_due_time_is_run_by_all_and_a_frequent_one_by_its_committee() {
    let network: NetworkConfig = serde_json::from_value(serde_json::json!({
        "name": "n", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
    }))
    .unwrap();
    let every = |every| Workflow { triggers: Ok(vec![Trigger::Interval { every, phase: 0 }]), ..Workflow::bare(1) };
    let known = |workflow: &Workflow, due_slot, slot| must_be_known(&network, workflow, due_slot, slot);
    assert!(known(&every(1_800), 3_600, 3_600));
    assert!(!known(&every(1_800), 3_600, 3_605), "a later attempt has its own committee");
    assert!(known(&every(2), 3_600, 3_600), "the next slot attempts it again");
    assert!(!known(&every(1), 3_600, 3_600), "the next due time replaces it");
    assert!(!known(&Workflow::bare(1), 3_600, 3_600), "without a schedule every slot is a due time");
}
