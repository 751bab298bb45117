//! The standby: after the contract's deadline, every member of the operator set may submit certificates, and an
//! operator does so automatically.
//!
//! The standby runs the aggregator's own pipeline ([`ditto_settlement::service`]) beside the operator's, on the
//! same p2p node. The delegated signer pays. Its only other transactions activate and deactivate the operator
//! ([`crate::duties::activation`]), with nonces from the same [`Account`]. While the aggregator works, the pipeline gets no
//! input, because votes go to the aggregator. When it fails, votes are gossiped, and [`intake`] passes them on with
//! the batches that this operator judged.
//!
//! Operators submit one after the other, in an order that changes with the slot, so that only one transaction is
//! sent. `docs/spec/decisions/0012-operators-are-standbys-for-the-aggregator.md` has the reasons.

mod intake;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{ContractsConfig, Heads, Rpc};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Acceptance, MessageToken, Network, PeerId, PublishError, SendError, Topic, Transport, VoteReceipt};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::wire::Split;
use ditto_settlement::config::{
    CollectionConfig, EvidenceConfig, LedgerConfig, StagesConfig, SubmissionConfig, Tuning,
};
use ditto_settlement::edition_check;
use ditto_settlement::governance::Governance;
use ditto_settlement::report::Report;
use ditto_settlement::service::{Checks, Service, ServiceError};
use ditto_settlement::submit::RightOfWay;
use ditto_telemetry::Readiness;
use ditto_tx::{Account, Signer};
use futures::future::BoxFuture;
pub use intake::{Feed, Heard};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

/// Most of our own requests for votes that wait for the judge.
const QUESTIONS_CAPACITY: usize = 64;
/// Milliseconds that a shutdown waits for these stages, after the operator's own.
const DRAIN_MS: u64 = 3_000;
/// Most votes and batches that wait for the first stage.
const EVENTS_CAPACITY: usize = 1_024;

/// The `[standby]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StandbyConfig {
    /// Whether this operator submits certificates after the contract's deadline, if the aggregator has not. Its
    /// delegated signer pays, and the operations refund it; without funds, nothing is sent.
    pub enabled: bool,
    /// Delay between consecutive operators, in seconds of the chain's time. At least the time until a transaction
    /// is mined, or two operators will submit the same certificate.
    pub step_seconds: u64,
    /// How certificates are submitted.
    pub submission: SubmissionConfig,
    /// The ledger of submitted certificates.
    pub ledger: LedgerConfig,
    /// Storage of proven faults.
    pub evidence: EvidenceConfig,
}

impl Default for StandbyConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            step_seconds: 4,
            submission: SubmissionConfig::default(),
            ledger: LedgerConfig::default(),
            evidence: EvidenceConfig::default(),
        }
    }
}

/// Everything that the standby needs from the operator.
pub struct Deps<'a> {
    pub config: StandbyConfig,
    /// The operator's state directory.
    pub state_dir: &'a Path,
    pub network: &'a NetworkConfig,
    pub contracts: ContractsConfig,
    /// The domain of signatures.
    pub domain: SigningDomain,
    pub clock: SlotClock,
    pub rpc: Arc<Rpc>,
    pub heads: Heads,
    pub signer: Signer,
    pub peers: Network,
    /// Readiness checks of the standby. Separate from the process's, because an operator without a working standby
    /// can still vote.
    pub readiness: Readiness,
}

/// A running standby.
pub struct Standby {
    service: Service,
    intake: JoinHandle<()>,
    stop: CancellationToken,
}

/// The operator's connections to its standby.
pub struct Ends {
    /// Sends votes to the standby.
    pub feed: Feed,
    /// Receives the standby's requests for votes in parts.
    pub questions: mpsc::Receiver<Split>,
}

impl Ends {
    #[must_use]
    pub fn none() -> Self {
        Self { feed: Feed::none(), questions: mpsc::channel(1).1 }
    }
}

impl Standby {
    /// Starts the standby.
    ///
    /// # Errors
    /// When the disk or the operating system refuses.
    pub fn start(deps: Deps<'_>) -> Result<(Self, Ends), ServiceError> {
        let Deps { config, state_dir, network, contracts, domain, clock, rpc, heads, signer, peers, readiness } = deps;
        // Each signer has its own transactions, and so its own directory.
        let directory = state_dir.join("standby").join(signer.address().to_string());
        let checks = Checks {
            ledger: readiness.check("standby_ledger"),
            chain: readiness.check("standby_chain"),
            set: readiness.check("standby_set"),
        };
        let ledger_check = checks.ledger.clone();
        let validity_slots = network.validity_in(clock.current().unwrap_or_default());
        let validity_ms = network.slot_seconds.saturating_mul(validity_slots).saturating_mul(1_000);
        // Votes may arrive long before this operator has judged their batch: up to a whole slot.
        let collection = CollectionConfig { park_ms: validity_ms, ..CollectionConfig::default() };
        let StandbyConfig { step_seconds, submission, ledger, evidence, .. } = config;
        let stages = StagesConfig { drain_ms: DRAIN_MS, ..StagesConfig::default() };
        let tuning = Tuning { stages, collection, submission, ledger, evidence, ..Tuning::default() };
        let governance = Governance::new(AcceptedSets::new());
        let turn = intake::Turn {
            governance: governance.clone(),
            signer: signer.address(),
            step_seconds,
            validity_seconds: validity_ms / 1_000,
        };
        let right_of_way =
            RightOfWay::Member { governance: governance.clone(), step_seconds, peers: peers.watch_peers() };
        let (to_judge, questions) = mpsc::channel(QUESTIONS_CAPACITY);
        let (to_events, events) = mpsc::channel(EVENTS_CAPACITY);
        let stop = CancellationToken::new();
        let service = Service::start(ditto_settlement::service::Deps {
            network: network.clone(),
            contracts,
            domain,
            clock: clock.clone(),
            tuning,
            directory: &directory,
            rpc,
            heads,
            governance,
            signer,
            right_of_way,
            transport: Arc::new(LoopbackTransport { peers: peers.clone(), own: to_judge }),
            peers: peers.clone(),
            events,
            checks,
            stop: stop.clone(),
        })
        .inspect_err(|error| ledger_check.not_ready(error.to_string()))?;
        let edition = edition_check::watch(network.clone(), clock, readiness.check("standby_edition"));
        tokio::spawn(stop.clone().run_until_cancelled_owned(edition));
        let (feed, heard) = Feed::new();
        let intake = tokio::spawn(intake::run(heard, to_events, peers.local_peer_id(), turn, stop.clone()));
        tracing::info!(signer = %service.account.address(), "standby ready: this operator submits what the aggregator has not submitted by the deadline");
        Ok((Self { service, intake, stop }, Ends { feed, questions }))
    }

    /// The delegated signer's account, which assigns all of its nonces in this process.
    #[must_use]
    pub fn account(&self) -> Arc<Account> {
        self.service.account.clone()
    }

    /// The report of its work.
    #[must_use]
    pub fn report(&self) -> Report {
        self.service.report.clone()
    }

    /// Waits until one of its tasks ends, which is a fault, and returns the task's name.
    pub async fn fault(&self) -> &'static str {
        self.service.pipeline.first_to_end().await
    }

    /// Cancelled when its ledger cannot be written any more.
    #[must_use]
    pub fn failed(&self) -> CancellationToken {
        self.service.ledger.failed()
    }

    /// Drains the standby.
    pub async fn shutdown(self) {
        let drained = self.service.pipeline.shutdown().await;
        for left in &drained.left_behind {
            tracing::warn!(stage = left.stage, items = left.items, "a stage did not finish in time");
        }
        self.stop.cancel();
        for task in [self.intake, self.service.following] {
            if let Err(error) = task.await {
                tracing::error!(%error, "a task failed");
            }
        }
    }
}

/// The operator's p2p node, as the standby's pipeline uses it. Gossip does not return to its sender, so requests
/// for votes are also passed to this operator's own judge.
struct LoopbackTransport {
    peers: Network,
    own: mpsc::Sender<Split>,
}

impl Transport for LoopbackTransport {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        Box::pin(async move {
            let question = if topic == Topic::Splits { Split::decode(&bytes).ok() } else { None };
            self.peers.publish(topic, bytes).await?;
            if let Some(question) = question
                && self.own.try_send(question).is_err()
            {
                metrics::counter!("ditto_operator_standby_dropped_total", "what" => "question").increment(1);
            }
            Ok(())
        })
    }

    fn send_vote(&self, bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(self.peers.send_vote(bytes))
    }

    fn send_vote_to(&self, to: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(self.peers.send_vote_to(to, bytes))
    }

    fn report(&self, token: MessageToken, verdict: Acceptance) {
        self.peers.report(token, verdict);
    }

    fn ban(&self, peer: PeerId, length: Duration, reason: &'static str) {
        self.peers.ban(peer, length, reason);
    }
}
