//! The whole aggregator on a real chain, and the operators' side of the network.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ditto_aggregator::config::AggregatorConfig;
use ditto_aggregator::node;
use ditto_chain::{ChainConfig, Clients, Head, SetReader};
use ditto_p2p::admission::{AcceptedSets, ConsensusIdentity, SetAdmission};
use ditto_p2p::{self as p2p, Event, Keypair, Network, P2pConfig};
use ditto_protocol::bls::Purpose;
use ditto_protocol::election::performers;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::verdict::VerdictVector;
use ditto_protocol::wire::Vote;
use ditto_telemetry::Metrics;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::support::{CHAIN, Chain, Operator, free_port, now_ms};

pub struct Aggregator {
    stop: CancellationToken,
    running: JoinHandle<bool>,
    http: u16,
}

fn target(chain: &Chain) -> ChainConfig {
    serde_json::from_value(json!({ "rpc": [chain.anvil.url], "poll_ms": 100, "contracts": chain.contracts })).unwrap()
}

pub fn config(chain: &Chain, state: &Path, p2p: u16, http: u16) -> AggregatorConfig {
    serde_json::from_value(json!({
        "network": chain.network,
        "chains": { CHAIN.to_string(): target(chain) },
        "p2p": { "listen": [format!("/ip4/127.0.0.1/tcp/{p2p}")], "allow_loopback_colocation": true },
        "telemetry": { "listen": format!("127.0.0.1:{http}") },
        "state_dir": state,
        "submission": { "poll_ms": 100 },
    }))
    .unwrap()
}

impl Aggregator {
    pub fn start(chain: &Chain, state: &Path, p2p: u16) -> Self {
        let http = free_port();
        let (config, signer) = (config(chain, state, p2p, http), chain.submitter.clone());
        let metrics = Metrics::install("ditto-aggregator", "test").unwrap();
        let stop = CancellationToken::new();
        let running = tokio::spawn(node::run(config, Clients::default(), signer.into(), metrics, stop.clone(), |_| {}));
        let running = tokio::spawn(async move { running.await.unwrap().unwrap() });
        Self { stop, running, http }
    }

    pub async fn get(&self, path: &str) -> String {
        get(self.http, path).await
    }

    pub async fn until(&self, path: &str, what: &str) {
        let shows = async || {
            assert!(!self.running.is_finished(), "the aggregator ended by itself while {path} was asked for {what}");
            self.get(path).await.contains(what).then_some(())
        };
        let shown = ditto_support::wait::within_patience(shows).await;
        assert!(shown.is_some(), "{path} never showed {what}: {}", self.get(path).await);
    }

    pub async fn end(self) {
        self.stop.cancel();
        assert!(self.running.await.unwrap(), "the pipeline drains");
    }
}

/// The answer, or an empty text when there is none (yet): the callers repeat the request for a limited time.
pub async fn get(port: u16, path: &str) -> String {
    let mut answer = String::new();
    let asking = async {
        let mut stream = tokio::net::TcpStream::connect(("127.0.0.1", port)).await?;
        stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).await?;
        stream.read_to_string(&mut answer).await
    };
    match tokio::time::timeout(Duration::from_secs(5), asking).await {
        Ok(Ok(_)) => answer,
        _ => String::new(),
    }
}

/// Joins the network as an operator that accepts all gossip.
fn join(chain: &Chain, operator: &Operator, set: &Arc<OperatorSet>, p2p: u16, stop: &CancellationToken) -> Network {
    let sets = AcceptedSets::new();
    sets.replace(vec![set.clone()]);
    let (sender, mut events) = mpsc::channel(64);
    let config = P2pConfig {
        listen: vec!["/ip4/127.0.0.1/tcp/0".parse().unwrap()],
        bootstrap: vec![format!("/ip4/127.0.0.1/tcp/{p2p}").parse().unwrap()],
        allow_loopback_colocation: true,
        ..P2pConfig::default()
    };
    let (network, _service) = p2p::spawn(
        None,
        config,
        &chain.network.realm(&target(chain)),
        CHAIN,
        Keypair::generate_ed25519(),
        Arc::new(ConsensusIdentity::new(operator.consensus.clone())),
        Arc::new(SetAdmission::new(sets, chain.network.aggregator)),
        sender,
        stop.clone(),
    )
    .unwrap();
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            if let Event::Gossip { token, .. } = event {
                token.answer(p2p::Acceptance::Accept);
            }
        }
    });
    network
}

/// Joins as every operator, and returns when the aggregator has admitted them all.
pub async fn join_all(chain: &Chain, set: &Arc<OperatorSet>, p2p: u16, stop: &CancellationToken) -> Vec<Network> {
    let networks: Vec<Network> = chain.operators.iter().map(|o| join(chain, o, set, p2p, stop)).collect();
    for network in &networks {
        assert!(sees_the_aggregator(network, true).await, "no operator is admitted");
    }
    networks
}

/// Waits until the aggregator is among the peers, or is not; `false` when that takes too long.
pub async fn sees_the_aggregator(network: &Network, wanted: bool) -> bool {
    for _ in 0..400 {
        if network.peers().iter().any(|peer| peer.role.is_aggregator()) == wanted {
            return true;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    false
}

/// The operator elected for a slot, by rank.
pub fn elected<'a>(chain: &'a Chain, set: &OperatorSet, slot: u64, rank: usize) -> &'a Operator {
    let signer = set.members[performers(set, slot, 4)[rank]].signer;
    chain.operators.iter().find(|operator| operator.signer.address() == signer).unwrap()
}

pub fn vote(chain: &Chain, set: &OperatorSet, operator: &Operator, batch: &ProposedBatch, verdicts: &[u8]) -> Vec<u8> {
    let id: BatchId = batch.id(&chain.domain());
    let verdicts = VerdictVector::from_bytes(verdicts).unwrap();
    let digest = chain.domain().verdict_digest(id.proposal, &batch.tasks, &verdicts);
    let (attester, _) = set.by_key(&operator.consensus.public()).unwrap();
    let signature = operator.consensus.sign(&digest.0, Purpose::Vote).to_bytes();
    let attester = u32::try_from(attester).unwrap();
    Vote { batch: id, set_id: set.id, attester, verdicts, signature }.encode().unwrap()
}

pub async fn head(chain: &Chain) -> Head {
    let block = chain.ask("eth_getBlockByNumber", json!(["latest", false])).await;
    let of = |field: &str| serde_json::from_value(block[field].clone()).unwrap();
    let number: alloy::primitives::U64 = serde_json::from_value(block["number"].clone()).unwrap();
    Head { number: number.to(), hash: of("hash"), parent: of("parentHash"), timestamp: 0, base_fee: 0 }
}

pub async fn operator_set(chain: &Chain) -> Arc<OperatorSet> {
    SetReader::new(chain.rpc.clone(), chain.contracts.obls, chain.network.set_settles_blocks)
        .current(&head(chain).await)
        .await
        .unwrap()
}

/// Waits for the beginning of a slot, so that a proposal has the whole slot.
pub async fn fresh_slot(chain: &Chain) -> u64 {
    let next = chain.slot() + 1;
    let at = chain.network.schedule().start_seconds(next) * 1000 + 50;
    tokio::time::sleep(Duration::from_millis(at.saturating_sub(now_ms()))).await;
    next
}
