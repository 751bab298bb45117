//! Waits for what a starting operator needs from the target chain.

use std::sync::Arc;
use std::time::Duration;

use ditto_announcement::ContractsError;
use ditto_chain::{Head, Heads, SetReader, first_block};
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::operators::OperatorSet;
use ditto_service::doctor::network::Compared;
use ditto_settlement::{contracts_check, edition_check};
use tokio::sync::watch;

use super::endpoints::Endpoints;
use super::local::Local;
use super::process::Process;
use crate::config::OperatorConfig;
use crate::observe::certificates::Certificates;
use crate::observe::checks::rules::Rules;
use crate::observe::checks::votes;
use crate::observe::history::ends::Endings;
use crate::pipeline::plan::Checks;
use crate::slashing_protection::{Journal, rollback_guard};

/// Pause between two checks for something that does not exist yet.
const PAUSE: Duration = Duration::from_millis(500);

/// An operator that knows the target chain's head, the network's rules and an operator set.
pub(super) struct Synced {
    /// The configuration, completed with the registry's first block.
    pub config: Arc<OperatorConfig>,
    pub sets: SetReader,
    pub admitted: AcceptedSets,
    /// Guarded against a rollback, so it may sign.
    pub journal: Journal,
    /// The comparison of the configured rules with the contract's.
    pub contract: watch::Receiver<Arc<Compared>>,
}

impl Synced {
    /// Fails only if the contracts are too old. It does not wait for the edition, which vaults do not need.
    pub(super) async fn wait(process: &Process, endpoints: &Endpoints, local: &Local) -> Result<Self, ContractsError> {
        let Process { config, keys, clock, readiness, ready, history, stats, stop, .. } = process;
        let contracts = process.contracts;
        let target = endpoints.rpc();
        let heads = &endpoints.target_heads;
        let admitted = AcceptedSets::new();
        let checks = &ready.plan;
        first_head(heads, checks, clock).await;
        contracts_check::wait(&target, heads, contracts, &ready.contracts).await?;
        let (compared, contract) = watch::channel(Arc::default());
        let rules = Rules {
            config: config.clone(),
            node: target.clone(),
            heads: heads.clone(),
            contract: contracts.attestation_center,
            check: ready.rules.clone(),
            announcement: readiness.check("announcement"),
            compared,
        };
        rules.adopt(stop.clone()).await;
        let edition = edition_check::watch(config.network.clone(), clock.clone(), ready.edition.clone());
        tokio::spawn(stop.clone().run_until_cancelled_owned(edition));
        let sets = SetReader::new(target.clone(), contracts.obls, config.network.settling());
        // Checked before anything is signed: the clock may have been wrong when the journal was opened.
        let journal = local.unguarded_journal.clone();
        rollback_guard::follow(journal.clone(), clock.clone(), heads.clone(), ready.journal.clone(), stop.clone());
        let endings = Endings {
            history: history.clone(),
            rpc: target.clone(),
            contracts,
            network: config.network.clone(),
            agreement: stats.agreement.clone(),
        };
        tokio::spawn(endings.follow(heads.clone(), stop.clone()));
        let certificates = Certificates {
            node: endpoints.target.clone(),
            contract: contracts.attestation_center,
            network: config.network.clone(),
            stats: stats.clone(),
        };
        tokio::spawn(stop.clone().run_until_cancelled_owned(certificates.follow(heads.clone())));
        let votes = votes::watch(config.clone(), stats.clone(), clock.clone(), readiness.clone(), ready.votes.clone());
        tokio::spawn(stop.clone().run_until_cancelled_owned(votes));
        let set = first_set(&sets, heads, checks, clock).await;
        if set.by_key(&keys.consensus.public()).is_none() {
            tracing::warn!(
                set = set.id,
                "this operator's consensus key is not in the current operator set; it will watch"
            );
        }
        admitted.replace(vec![set]);
        let registry_first_block = loop {
            let Head { number, hash, .. } = first_head(heads, checks, clock).await;
            match first_block(&target, &contracts, config.registry_first_block, (number, hash).into()).await {
                Ok(block) => break block,
                Err(error) => checks.set.not_ready(format!("cannot find `registry_first_block`; set it ({error})")),
            }
            tokio::time::sleep(PAUSE).await;
        };
        checks.set.ready();
        let config = Arc::new(OperatorConfig { registry_first_block, ..OperatorConfig::clone(config) });
        Ok(Self { config, sets, admitted, journal, contract })
    }
}

/// Waits for the target chain's head.
async fn first_head(heads: &Heads, checks: &Checks, clock: &SlotClock) -> Head {
    loop {
        if let Some(head) = heads.latest() {
            checks.chain.ready();
            return head;
        }
        checks.chain.not_ready(heads.lacking(clock.now_ms()));
        tokio::time::sleep(PAUSE).await;
    }
}

/// Waits for the current operator set.
async fn first_set(sets: &SetReader, heads: &Heads, checks: &Checks, clock: &SlotClock) -> Arc<OperatorSet> {
    let mut last_logged = String::new();
    loop {
        let head = first_head(heads, checks, clock).await;
        match sets.current(&head).await {
            Ok(set) => {
                checks.set.ready();
                return set;
            }
            Err(error) => {
                let message = error.to_string();
                // A reorganisation between the head and the read resolves itself. Other problems are logged once.
                if message != last_logged {
                    tracing::warn!(%error, "no operator set yet; trying again");
                    checks.set.not_ready(message.clone());
                    last_logged = message;
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}
