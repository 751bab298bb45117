//! A signer is jailed after its certificate was recorded, and before the certificate is on the chain.

use std::time::Duration;

use alloy::primitives::U256;
use ditto_p2p::Topic;
use ditto_protocol::wire::encode_batch;
use ditto_telemetry::measured;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::support::{Chain, free_port};
use crate::whole::{Aggregator, elected, fresh_slot, join_all, operator_set, vote};

pub async fn other_signers_certify_again(chain: &Chain) {
    let state = tempfile::tempdir().unwrap();
    let p2p = free_port();
    let aggregator = Aggregator::start(chain, state.path(), p2p);
    aggregator.until("/health/ready", "200 OK").await;
    let (set, stop) = (operator_set(chain).await, CancellationToken::new());
    let networks = join_all(chain, &set, p2p, &stop).await;

    // Without funds, the certificate of the first three signers waits.
    let submitter = chain.submitter.address();
    chain.ask("anvil_setBalance", json!([submitter, U256::ZERO])).await;
    let slot = fresh_slot(chain).await;
    // The performer must not be the operator who will be jailed, because the contract refuses his proposal.
    let performers = (0..2).map(|rank| elected(chain, &set, slot, rank));
    let performer = performers.into_iter().find(|who| who.controller != chain.operators[0].controller).unwrap();
    let batch = chain.propose(&performer.signer, set.id, slot, vec![chain.record(0, slot)]);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    let voters: Vec<_> = chain.operators.iter().zip(&networks).collect();
    for (operator, network) in &voters[..3] {
        network.send_vote(vote(chain, &set, operator, &batch, &[0])).await.unwrap();
    }
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"certified\"} 1").await;

    // Two of the remaining three are not more than two thirds; the fourth vote replaces the first.
    chain.jail(chain.operators[0].controller).await;
    let (last, network) = voters[3];
    network.send_vote(vote(chain, &set, last, &batch, &[0])).await.unwrap();
    let recertified = || measured("ditto_stage_items_total", &[("stage", "aggregate"), ("outcome", "made_anew")]);
    for _ in 0..300 {
        if recertified() > 0.5 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    chain.fund(submitter).await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 1").await;
    assert!(recertified() > 0.5 && chain.executions().await == 1);
    stop.cancel();
    aggregator.end().await;
}
