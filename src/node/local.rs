//! The parts on this machine that only the operator's owner can repair: sandbox, journal and other stores.

use std::sync::Arc;

use ditto_sandbox::Sandbox;
use ditto_settlement::evidence::Store;
use tokio::sync::watch;

use super::process::Process;
use super::stores;
use crate::observe::checks::neighbour::{self, Neighbour};
use crate::slashing_protection::Journal;
use crate::slot_state::in_flight::InFlight;
use crate::workers::Fleet;

pub(super) struct Local {
    pub sandbox: Sandbox,
    pub workers: Option<Arc<Fleet>>,
    /// The journal before its slots are checked against the chain's time. Sign only with the one in `Synced`.
    pub unguarded_journal: Journal,
    pub neighbour: watch::Receiver<Neighbour>,
    pub in_flight: Arc<InFlight>,
    pub evidence: Option<Store>,
}

impl Local {
    pub(super) async fn open(process: &Process) -> anyhow::Result<Self> {
        let Process { config, keys, contracts, clock, readiness, stop, .. } = process;
        // The zygotes start while the operator waits for its chains.
        let sandbox = Sandbox::start(config.sandbox_with_room())?;
        let workers = Fleet::start(config, || readiness.check("workers"), stop.clone())?;
        let journal = stores::journal(config, keys, clock)?;
        let neighbour = neighbour::watch(
            &keys.consensus.to_bytes(),
            config.network.target_chain,
            contracts.attestation_center,
            stop.clone(),
        )
        .await;
        if let Neighbour::Process(process) = *neighbour.borrow() {
            tracing::error!(
                process,
                "another process on this machine has this operator's consensus key: signing nothing until it ends"
            );
            journal.pause(clock.current().unwrap_or_default());
        }
        let in_flight = Arc::new(stores::in_flight(config, keys));
        let evidence = match Store::open(&config.state_dir, config.standby.evidence) {
            Ok(store) => Some(store),
            // Not fatal: voting is more important.
            Err(error) => {
                tracing::error!(%error, "cannot store evidence: other operators' faults are only counted");
                None
            }
        };
        Ok(Self { sandbox, workers, unguarded_journal: journal, neighbour, in_flight, evidence })
    }
}
