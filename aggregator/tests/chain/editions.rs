//! An aggregator on a network that this release cannot serve: outside its edition, or with contracts that are too old.

use std::assert_matches;

use ditto_aggregator::node::{self, StartError};
use ditto_announcement::ContractsError;
use ditto_chain::Clients;
use ditto_fixtures::PATIENCE;
use ditto_protocol::edition::{EDITION, EditionStarts, OutsideEdition};
use ditto_telemetry::Metrics;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::support::{Chain, free_port};
use crate::whole::{Aggregator, config};

#[tokio::test(flavor = "multi_thread")]
async fn an_aggregator_is_ready_only_in_its_edition() {
    let mut chain = Chain::start(1, 0).await;
    let state = tempfile::tempdir().unwrap();
    let later = chain.slot() + 100_000;
    let lasts = |begins, ends| EditionStarts::from_fn(|edition| Some(if edition > EDITION { ends } else { begins }));
    for (editions, outside) in [
        (EditionStarts::default(), OutsideEdition::Unannounced),
        (lasts(later, later + 1), OutsideEdition::NotBegun { from: later }),
        (lasts(0, 0), OutsideEdition::Ended { from: 0 }),
    ] {
        editions.configure(&mut chain.network);
        let aggregator = Aggregator::start(&chain, state.path(), free_port());
        aggregator.until("/status", &outside.to_string()).await;
        aggregator.until("/health/ready", &outside.to_string()).await;
        aggregator.until("/health/ready", "503 Service Unavailable").await;
        aggregator.end().await;
    }
    lasts(0, later).configure(&mut chain.network);
    let aggregator = Aggregator::start(&chain, state.path(), free_port());
    aggregator.until("/health/ready", r#""edition":{"ready":true"#).await;
    aggregator.end().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_aggregator_refuses_old_contracts() {
    let chain = Chain::start(1, 0).await;
    // A module that reverts, as an old one does for the functions that it lacks.
    chain.ask("anvil_setCode", json!([chain.contracts.validator_module, "0x5f5ffd"])).await;
    chain.ask("anvil_mine", json!([1])).await;
    let state = tempfile::tempdir().unwrap();
    let config = config(&chain, state.path(), free_port(), free_port());
    let metrics = Metrics::install("ditto-aggregator", "test").unwrap();
    let signer = chain.submitter.clone().into();
    let running = node::run(config, Clients::default(), signer, metrics, CancellationToken::new(), |_| {});
    let ended = tokio::time::timeout(PATIENCE, running).await.unwrap();
    assert_matches!(ended, Err(StartError::Contracts(ContractsError::TooOld)));
}
