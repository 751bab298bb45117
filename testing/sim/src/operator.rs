//! An operator, with the product's own stages and stores, assembled as in `ditto_operator::node`, between the
//! simulated network, chain, disk and sandbox.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use alloy::signers::local::PrivateKeySigner;
use ditto_announcement::Follower;
use ditto_chain::{Batcher, Heads, Rpc, SetReader};
use ditto_daemon::stage::Pipeline;
use ditto_operator::config::OperatorConfig;
use ditto_operator::duties::standby::{self, Standby};
use ditto_operator::observe::history::History;
use ditto_operator::observe::performances::Performances;
use ditto_operator::observe::slot_stats::SlotStats;
use ditto_operator::pipeline::plan::Checks;
use ditto_operator::pipeline::values::Deliveries;
use ditto_operator::pipeline::{self, Deps, InFlight};
use ditto_operator::slashing_protection::{Journal, rollback_guard};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Network, PeerId, PeerInfo};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::{SlotClock, SystemClock};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_settlement::contracts_check;
use ditto_telemetry::Readiness;
use tokio::sync::{Notify, mpsc, watch};
use tokio_util::sync::CancellationToken;

use crate::endpoint::Endpoint;
use crate::net::Connection;
use crate::scripts::Scripts;

/// Pause between two attempts to read something that does not exist yet.
const PAUSE: Duration = Duration::from_millis(500);

/// The arguments of an operator.
pub struct StartArgs {
    /// The node's number.
    pub node: usize,
    /// Its configuration.
    pub config: OperatorConfig,
    /// Whether it follows governance's announcements.
    pub has_announcements: bool,
    /// Its consensus key.
    pub consensus: SecretKey,
    /// Its delegated signer.
    pub signer: PrivateKeySigner,
    /// Its network events.
    pub events: mpsc::Receiver<Event>,
    /// Its route for signed values.
    pub deliveries: Arc<Deliveries>,
    /// Its p2p id.
    pub peer: PeerId,
    /// Its peers.
    pub peers: watch::Receiver<Arc<[PeerInfo]>>,
}

/// A running operator.
pub struct Operator {
    /// Its stages.
    pub pipeline: Pipeline,
    /// Its standby for the aggregator.
    pub standby: Option<Standby>,
    /// Cancelled when the journal cannot be written any more.
    pub journal_failed: CancellationToken,
    /// Its assessment of other operators' proposals.
    pub performances: Arc<Performances>,
    /// Its rules, with what it has adopted.
    pub network: NetworkConfig,
    stop: CancellationToken,
}

impl Operator {
    /// Drains the operator.
    pub async fn shutdown(self) {
        self.pipeline.shutdown().await;
        if let Some(standby) = self.standby {
            standby.shutdown().await;
        }
        self.stop.cancel();
    }
}

/// Creates the journal, which an operator does once.
///
/// # Errors
/// When the disk refuses the write.
pub fn prepare(directory: &Path, config: &OperatorConfig, key: &SecretKey, slot: u64) -> anyhow::Result<()> {
    std::fs::create_dir_all(directory)?;
    let identity = Journal::identity(&config.network.name, config.network.target_chain, &key.public());
    Journal::init(directory, &identity, slot)?;
    Ok(())
}

/// Each chain's client and heads.
async fn connect(
    node: usize,
    config: &OperatorConfig,
    stop: &CancellationToken,
) -> anyhow::Result<(BTreeMap<u64, Batcher>, BTreeMap<u64, Heads>)> {
    let mut chains = BTreeMap::new();
    let mut heads = BTreeMap::new();
    for (id, chain) in &config.chains {
        let rpc = Arc::new(Rpc::with_transport(*id, chain, Arc::new(Endpoint { node, chain: *id }))?);
        let rpc = rpc.with_block_proofs(chain).await?;
        heads.insert(*id, Heads::follow(rpc.clone(), Duration::from_millis(chain.poll_ms), stop.clone()));
        chains.insert(*id, Batcher::start(rpc, chain.batch));
    }
    Ok((chains, heads))
}

async fn first_head(heads: &Heads) {
    while heads.latest().is_none() {
        tokio::time::sleep(PAUSE).await;
    }
}

/// Starts an operator. Waits for the chain and the operator set.
///
/// # Errors
/// As the product reports them.
pub async fn start(args: StartArgs) -> anyhow::Result<Operator> {
    let StartArgs { node, config, has_announcements, consensus, signer, events, deliveries, peer, peers } = args;
    let config = Arc::new(config);
    let contracts = config.contracts().ok_or_else(|| anyhow::anyhow!("the target chain names no contracts"))?;
    let network = config.network.clone();
    let target = network.target_chain;
    let (stop, line) = (CancellationToken::new(), Arc::new(Connection { node }));
    let clock = SlotClock::new(config.network.schedule(), Arc::new(SystemClock));
    let (chains, heads) = connect(node, &config, &stop).await?;
    let identity = Journal::identity(&config.network.name, target, &consensus.public());
    let journal = Journal::open(&config.state_dir, &identity, &config.journal, clock.current().unwrap_or_default())?;
    let journal_failed = journal.failed();
    let key = alloy::hex::encode(consensus.public().to_bytes());
    let turns = Arc::new(InFlight::open(&config.state_dir, &config.network.name, &key)?);
    let readiness = Readiness::new();
    let checks = Checks { chain: readiness.check("chain"), set: readiness.check("operator_set") };
    let (rpc, target_heads) = (chains[&target].rpc().clone(), heads[&target].clone());

    let sets = SetReader::new(rpc.clone(), contracts.obls, config.network.settling());
    let admitted = AcceptedSets::new();
    first_head(&target_heads).await;
    contracts_check::wait(&rpc, &target_heads, contracts, &readiness.check("contracts")).await?;
    if has_announcements {
        let network = network.clone();
        let contract = contracts.attestation_center;
        let check = readiness.check("announcement");
        let follower = Follower { network, rpc: rpc.clone(), heads: target_heads.clone(), contract, check };
        ditto_announcement::follow_for_signing(follower, &config.state_dir, |_| (), stop.clone()).await;
    }
    rollback_guard::follow(
        journal.clone(),
        clock.clone(),
        target_heads.clone(),
        readiness.check("journal"),
        stop.clone(),
    );
    loop {
        let Some(head) = target_heads.latest() else { continue };
        match sets.current(&head).await {
            Ok(set) => {
                admitted.replace(vec![set]);
                break;
            }
            Err(error) => tracing::debug!(%error, "no operator set yet"),
        }
        tokio::time::sleep(PAUSE).await;
    }
    let domain = SigningDomain {
        chain_id: target,
        attestation_center: contracts.attestation_center,
        entry_point: contracts.entry_point,
    };
    let (standby, ends) = if config.standby.enabled {
        let means = standby::Deps {
            config: config.standby.clone(),
            state_dir: &config.state_dir,
            network: &config.network,
            contracts,
            domain,
            clock: clock.clone(),
            rpc,
            heads: target_heads,
            signer: signer.clone().into(),
            peers: Network::over(peer, config.p2p.max_message_bytes, line.clone(), peers),
            readiness: Readiness::new(),
        };
        let (standby, ends) = Standby::start(means)?;
        (Some(standby), ends)
    } else {
        (None, standby::Ends::none())
    };
    let stats = Arc::new(SlotStats::new(History::default()));
    let performances = stats.performances.clone();
    let pipeline = pipeline::start(Deps {
        workers: None,
        contracts,
        domain,
        clock,
        chains: Arc::new(chains),
        heads: Arc::new(heads),
        sets,
        admitted,
        set_changed: Arc::new(Notify::new()),
        sandbox: Arc::new(Scripts { node }),
        consensus,
        signer: signer.into(),
        journal,
        turns,
        transport: line,
        events,
        deliveries,
        stats,
        evidence: None,
        checks,
        standby: ends,
        stake: None,
        config,
    })?;
    Ok(Operator { pipeline, standby, journal_failed, performances, network, stop })
}
