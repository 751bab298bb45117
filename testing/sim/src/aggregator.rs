//! The aggregator, with its own stages and stores, as `ditto-aggregator` starts them.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use alloy::signers::local::PrivateKeySigner;
use ditto_announcement::Follower;
use ditto_chain::{ChainConfig, ContractsConfig, Heads, Rpc};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Network, PeerId, PeerInfo};
use ditto_protocol::clock::{SlotClock, SystemClock};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_settlement::config::Tuning;
use ditto_settlement::governance::Governance;
use ditto_settlement::service::{self, Checks, Service};
use ditto_settlement::submit::RightOfWay;
use ditto_telemetry::Readiness;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use crate::endpoint::Endpoint;
use crate::net::Connection;

/// The arguments of an aggregator.
pub struct StartArgs {
    /// The node's number.
    pub node: usize,
    /// Its directory.
    pub directory: PathBuf,
    /// The network's rules.
    pub network: NetworkConfig,
    /// Whether it follows governance's announcements.
    pub has_announcements: bool,
    /// The target chain.
    pub chain: ChainConfig,
    /// Its contracts.
    pub contracts: ContractsConfig,
    /// The signing domain.
    pub domain: SigningDomain,
    /// The configuration of its stages.
    pub tuning: Tuning,
    /// Its key.
    pub signer: PrivateKeySigner,
    /// Its network events.
    pub events: mpsc::Receiver<Event>,
    /// Its p2p id.
    pub peer: PeerId,
    /// Its peers.
    pub peers: watch::Receiver<Arc<[PeerInfo]>>,
}

/// A running aggregator.
pub struct Aggregator {
    /// Its stages and stores.
    pub service: Service,
    around: CancellationToken,
}

impl Aggregator {
    /// Drains the aggregator.
    pub async fn shutdown(self) {
        self.service.pipeline.shutdown().await;
        self.around.cancel();
    }
}

/// Starts the aggregator.
///
/// # Errors
/// As the product reports them.
pub async fn start(args: StartArgs) -> anyhow::Result<Aggregator> {
    let StartArgs {
        node,
        directory,
        network,
        has_announcements,
        chain,
        contracts,
        domain,
        tuning,
        signer,
        events,
        peer,
        peers,
    } = args;
    std::fs::create_dir_all(&directory)?;
    let clock = SlotClock::new(network.schedule(), Arc::new(SystemClock));
    let (around, line) = (CancellationToken::new(), Arc::new(Connection { node }));
    let endpoint = Endpoint { node, chain: network.target_chain };
    let rpc = Arc::new(Rpc::with_transport(network.target_chain, &chain, Arc::new(endpoint))?);
    let heads = Heads::follow(rpc.clone(), Duration::from_millis(chain.poll_ms), around.clone());
    let readiness = Readiness::new();
    if has_announcements {
        let follower = Follower {
            network: network.clone(),
            rpc: rpc.clone(),
            heads: heads.clone(),
            contract: contracts.attestation_center,
            check: readiness.check("announcement"),
        };
        ditto_announcement::follow_for_submitting(follower, &directory, around.clone());
    }
    let checks = Checks {
        ledger: readiness.check("ledger"),
        chain: readiness.check("target_chain"),
        set: readiness.check("operator_set"),
    };
    let service = Service::start(service::Deps {
        network,
        contracts,
        domain,
        clock,
        tuning,
        directory: &directory,
        rpc,
        heads,
        governance: Governance::new(AcceptedSets::new()),
        signer: signer.into(),
        right_of_way: RightOfWay::Named,
        peers: Network::over(peer, 1 << 18, line.clone(), peers),
        transport: line,
        events,
        checks,
        stop: around.clone(),
    })?;
    Ok(Aggregator { service, around })
}
