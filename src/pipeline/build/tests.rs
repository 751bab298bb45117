#![allow(clippy::unwrap_used)]
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{ChainConfig, Rpc};
use ditto_daemon::stage::{Pipeline, StageConfig};
use ditto_protocol::task::Occurrence;
use ditto_sandbox::Call;
use ditto_workflow::dry_run::with_margin;
use ditto_workflow::registry::Workflow;
use serde_json::json;

use super::*;
use crate::pipeline::messages::{Events, SlotContext};
use crate::pipeline::script::NoScripts;

#[test]
fn the_margin_is_a_quarter_and_a_floor_rounded_up() {
    assert_eq!(with_margin(0), 10_000);
    assert_eq!(with_margin(40_000), 60_000);
    assert_eq!(with_margin(40_001), 65_000);
    assert_eq!(with_margin(u64::MAX) % 5_000, 0);
}

/// A run that returned calls, in a slot whose time for results ends immediately.
fn simulated() -> Simulated {
    let context = SlotContext { results_until: Deadline::after(Duration::ZERO), ..SlotContext::bare(10) };
    let due = Due {
        context: Arc::new(context),
        occurrence: Occurrence { workflow: 1, slot: 10 },
        permit: None,
        due_slot: 10,
        workflow: Arc::new(Workflow::bare(1)),
        code: Arc::from(*b"code"),
        evidence: Arc::from([]),
        events: Events::default(),
    };
    let call = Call { to: [1; 20], value: [0; 32], data: Vec::new() };
    Simulated { due, outcome: Ok(ditto_sandbox::Outcome::Calls(vec![call])), reads: B256::ZERO, permit: None }
}

#[tokio::test]
async fn a_node_that_never_answers_does_not_hold_up_the_next_slot() {
    // A server that accepts connections and never answers.
    let mute = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let mut config = ChainConfig::new(vec![format!("http://{}", mute.local_addr().unwrap()).into()]);
    config.timeout_ms = 600_000;
    let node = Batcher::start(Arc::new(Rpc::new(1, &config).unwrap()), 10);
    let contracts: ContractsConfig = serde_json::from_value(json!({
        "attestation_center": Address::ZERO, "obls": Address::ZERO, "hook": Address::ZERO,
        "validator_module": Address::ZERO, "registry": Address::ZERO,
    }))
    .unwrap();
    let network: NetworkConfig = serde_json::from_value(json!({
        "name": "test", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
    }))
    .unwrap();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (propose, _to_propose) = pipeline.queue("propose", &StageConfig::waiting(2, 1));
    let (judge, _to_judge) = pipeline.queue("judge", &StageConfig::waiting(2, 1));
    let build = Build {
        network: Arc::new(network),
        contracts,
        domain: SigningDomain { chain_id: 1, attestation_center: Address::ZERO, entry_point: Address::ZERO },
        engine: B256::ZERO,
        dry_runs: DryRuns::start(&node, contracts, Address::ZERO),
        node,
        sandbox: Arc::new(NoScripts),
        costs: Arc::new(crate::load::costs::Costs::new(1)),
        policies: Default::default(),
        call_gas: Default::default(),
        abstain: AbstainConfig::default(),
        finish: Finish { in_flight: Arc::default(), stats: Arc::default(), propose, judge: judge.clone() },
    };
    let handled = tokio::time::timeout(ditto_fixtures::PATIENCE, build.handle(simulated(), Deadline::none())).await;
    assert_eq!(handled, Ok("trouble"));
    assert_eq!(judge.depth(), 1, "the judge stage gets the finding");
}
