//! Counts the requests that building a slot's operations costs, with the real stage and a proxy.

use std::time::Duration;

use ditto_chain::{Batcher, Heads};
use ditto_harness::operator::Fixture;
use futures::future::join_all;
use serde_json::json;
use tokio_util::sync::CancellationToken;

const OPERATIONS: u64 = 64;

#[tokio::test]
async fn a_slot_s_dry_runs_take_few_calls_and_a_policy_is_read_once() {
    let fixture = Fixture::start().await;
    let stage = fixture.stage(Batcher::start(fixture.rpc.clone(), 100));
    let mut runs = Vec::new();
    for id in 0..OPERATIONS {
        runs.push(fixture.run(id).await);
    }
    fixture.proxy.forget();
    let built = join_all(runs.into_iter().map(|run| stage.build(run))).await;
    assert!(built.iter().all(|label| *label == "operation"), "{built:?}");
    // Sessions and nonces, the gas meter, the meter with the limits, the complete dry-run, and the shared policy.
    // One call's gas is enough for some 45 operations. A pause of the machine may split one request.
    let asked = fixture.proxy.asked("eth_call");
    assert!((5..=24).contains(&asked), "{asked}");
}

#[tokio::test]
#[test_fork::fork]
async fn calls_that_need_spare_gas_get_it_up_to_their_policys_limit_wherever_they_run() {
    let own_calls = || ditto_telemetry::measured("ditto_evm_calls_total", &[]) as u64;
    let before = own_calls();
    let fixture = Fixture::start().await;
    let stage = fixture.stage(Batcher::start(fixture.rpc.clone(), 100));
    let mut rounds = Vec::new();
    for _ in 0..2 {
        rounds.push([fixture.run(0).await, fixture.run(1).await, fixture.run(2).await]);
    }
    // These accounts use hardly any gas, and revert unless they have this much. The policy allows 500,000.
    for (run, gas) in rounds[0][1..].iter().zip([200_000, 600_000]) {
        let code = format!("0x5a62{gas:06x}10600c575f5ffd5b");
        fixture.anvil.ask("anvil_setCode", json!([run.due.workflow.account, code])).await;
    }
    let stop = CancellationToken::new();
    let _stop = stop.drop_guard_ref();
    for (index, [plain, greedy, too_greedy]) in rounds.into_iter().enumerate() {
        let built = [stage.build(plain).await, stage.build(greedy).await, stage.build(too_greedy).await];
        assert_eq!(built, ["operation", "operation", "refused"], "round {index}");
        // From now on, calls at the head run in this process.
        assert!(Heads::follow(fixture.rpc.clone(), Duration::from_secs(60), stop.clone()).changed().await);
    }
    assert!(own_calls() > before);
}

#[tokio::test]
async fn an_operator_abstains_from_listed_addresses_and_code() {
    let fixture = Fixture::start().await;
    let mut stage = fixture.stage(Batcher::start(fixture.rpc.clone(), 100));
    let account = fixture.run(0).await.due.workflow.account;
    let address = |byte: &str| format!("0x{}", byte.repeat(20));
    for (table, result) in [
        (json!({ "addresses": [address("17")], "code": [format!("0x{}", "01".repeat(32))] }), "operation"),
        (json!({ "addresses": [account] }), "trouble"),
        // The call's target.
        (json!({ "addresses": [address("16")] }), "trouble"),
        (json!({ "code": [format!("0x{}", "00".repeat(32))] }), "trouble"),
    ] {
        stage.abstain(table.clone());
        assert_eq!(stage.build(fixture.run(0).await).await, result, "{table}");
    }
}
