//! The parts of an aggregator that work on an existing network: the ledger, the evidence, the operator sets from
//! the chain, the account, and the pipeline.
//!
//! Two programs use them. `ditto-aggregator` adds its own p2p node and telemetry. A standby
//! operator runs them next to its own pipeline, on its own p2p node.

use std::path::Path;
use std::sync::Arc;

use ditto_chain::{ContractsConfig, Heads, Rpc};
use ditto_daemon::stage::{Pipeline, PoolError};
use ditto_p2p::{Event, Network, Transport};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::{NetworkConfig, announced_route};
use ditto_telemetry::Check;
use ditto_tx::{Account, Broadcast, Private, RelayError, Signer};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::config::Tuning;
use crate::governance::{self, Following, Governance, OperatorsStandby};
use crate::ledger::{self, Ledger, LedgerError};
use crate::report::Report;
use crate::submit::RightOfWay;
use crate::{evidence, pipeline};

/// Why the service does not start.
#[derive(Debug, thiserror::Error)]
pub enum ServiceError {
    /// The ledger cannot be opened.
    #[error("the ledger (in `state_dir`): {0}")]
    Ledger(#[from] LedgerError),
    /// The evidence directory cannot be opened.
    #[error(transparent)]
    Evidence(#[from] evidence::StoreError),
    /// The relay cannot be used.
    #[error(transparent)]
    Relay(#[from] RelayError),
    /// The threads cannot start.
    #[error(transparent)]
    Pool(#[from] PoolError),
}

/// Readiness checks of the service.
#[derive(Clone)]
pub struct Checks {
    /// Whether the ledger accepts changes.
    pub ledger: Check,
    /// Whether the chain answers.
    pub chain: Check,
    /// Whether the operator sets and the quorum rule are known.
    pub set: Check,
}

/// Dependencies of the service.
pub struct Deps<'a> {
    /// The network's rules.
    pub network: NetworkConfig,
    /// The target chain's contracts.
    pub contracts: ContractsConfig,
    /// The domain of all signatures.
    pub domain: SigningDomain,
    /// The slot clock.
    pub clock: SlotClock,
    /// Settings of the pipeline.
    pub tuning: Tuning,
    /// Directory of the ledger and the evidence.
    pub directory: &'a Path,
    /// The target chain.
    pub rpc: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// Operator sets and quorum rule; kept up to date from now on.
    pub governance: Governance,
    /// The key that pays for submissions.
    pub signer: Signer,
    /// When this node may submit.
    pub right_of_way: RightOfWay,
    /// The p2p node; notified when the sets change.
    pub peers: Network,
    /// Sends messages to the peers.
    pub transport: Arc<dyn Transport>,
    /// Messages from the peers.
    pub events: mpsc::Receiver<Event>,
    /// Readiness checks.
    pub checks: Checks,
    /// Ends everything around the pipeline; cancelled when the pipeline has drained.
    pub stop: CancellationToken,
}

/// The running service.
pub struct Service {
    /// The stages.
    pub pipeline: Pipeline,
    /// Keeps the sets and the rule up to date, until the given token is cancelled.
    pub following: JoinHandle<()>,
    /// The state of every task.
    pub ledger: Ledger,
    /// Status for the operator.
    pub report: Report,
    /// The submitter's account. Other parts of this process that send with its key get their nonces here.
    pub account: Arc<Account>,
}

impl Service {
    /// Starts the service, which continues the unfinished work of an earlier run.
    ///
    /// # Errors
    /// When the disk or the operating system refuses.
    pub fn start(deps: Deps<'_>) -> Result<Self, ServiceError> {
        let Deps { network, contracts, domain, clock, tuning, directory, rpc, heads, governance, .. } = deps;
        let Deps { signer, right_of_way, peers, transport, events, checks, stop, .. } = deps;
        let report = Report::new(clock.schedule());
        let identity = ledger::identity(&network.name, &domain, signer.address());
        let ledger = Ledger::open(directory, &identity, domain, &tuning.ledger)?;
        report.ended(ledger.written_off(), clock.now_ms());
        let unfinished = ledger.unfinished()?;
        checks.ledger.ready();
        let evidence = evidence::Store::open(directory, tuning.evidence)?;
        // Nonces of transactions that may still be mined are not used again.
        let open = unfinished.iter().filter_map(|entry| entry.submission.as_ref());
        let open = open.filter(|submission| submission.is_in_flight()).map(|submission| submission.nonce);
        let account = Arc::new(Account::with_signer(signer.clone(), network.target_chain, open));
        let submission_config = tuning.submission.clone();
        let announced = network.adopted.clone();
        let broadcast = Broadcast::new(rpc.clone(), &submission_config.rpc)?
            .bundling(account.clone(), move || submission_config.route(announced_route(&announced)));
        let standby = matches!(right_of_way, RightOfWay::Member { .. })
            .then(|| OperatorsStandby { ledger: ledger.clone(), slot_seconds: network.slot_seconds });
        let following = tokio::spawn(governance::follow(
            Following {
                rpc: rpc.clone(),
                heads: heads.clone(),
                contracts,
                settling: network.settling(),
                task_definition: network.task_definition,
                network: peers,
                chain_check: checks.chain,
                set_check: checks.set,
            },
            standby,
            governance.clone(),
            stop,
        ));
        let pipeline = pipeline::start(pipeline::Deps {
            network,
            tuning,
            contracts,
            domain,
            clock,
            governance,
            rpc,
            heads,
            broadcast,
            transport,
            events,
            account: account.clone(),
            signer,
            right_of_way,
            evidence,
            ledger: ledger.clone(),
            unfinished,
            ledger_check: checks.ledger,
            report: report.clone(),
        })?;
        Ok(Self { pipeline, following, ledger, report, account })
    }
}
