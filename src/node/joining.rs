//! Joins the p2p network, and starts the checks of this operator's standing in it.

use std::sync::Arc;

use ditto_p2p::admission::{ConsensusIdentity, SetAdmission};
use ditto_p2p::{self as p2p, Event, Keypair, Network, Topic};
use tokio::sync::{Notify, mpsc};

use super::local::Local;
use super::process::Process;
use super::waiting::Synced;
use crate::observe::checks::{doppelganger, no_peers, peers, signer, suspension};
use crate::observe::{agreement, slot_stats};

/// Most events from the network that wait to be read.
const EVENTS: usize = 4_096;

pub(super) struct Joined {
    pub network: Network,
    pub events: mpsc::Receiver<Event>,
    /// The pipeline notifies it when the operator set changes.
    pub set_changed: Arc<Notify>,
}

impl Joined {
    pub(super) fn start(process: &Process, local: &Local, synced: &Synced) -> anyhow::Result<Self> {
        let Process { keys, clock, ready, stats, status, stop, .. } = process;
        let Synced { config, admitted, journal, contract, .. } = synced;
        let (event_sender, events) = mpsc::channel(EVENTS);
        // A new peer id at each start, so that this operator can connect to a copy of its whole `state_dir`.
        let keypair = Keypair::generate_ed25519();
        let admission = SetAdmission::following(admitted.clone(), config.network.clone(), clock.clone())
            .among(config.p2p.whitelist.clone());
        let (network, _service) = p2p::spawn(
            Some(&config.state_dir),
            config.p2p.clone(),
            &config.network.realm(&config.chains[&config.network.target_chain]),
            config.network.target_chain,
            keypair,
            Arc::new(ConsensusIdentity::new(keys.consensus.clone())),
            Arc::new(admission.clone()),
            event_sender,
            stop.clone(),
        )?;
        admission.enforce_handovers(network.clone(), stop.clone());
        status.peers(admitted.clone(), network.clone());
        let set_changed = Arc::new(Notify::new());
        let key = keys.consensus.public();
        let rule_sources = no_peers::RuleSources {
            peers: network.watch_peers(),
            contract: contract.clone(),
            nodes: network.watch_others_rules(),
        };
        let differing_rules = no_peers::watch(config.clone(), rule_sources, stop.clone());
        peers::follow(
            peers::Inputs {
                network: network.clone(),
                sets: admitted.clone(),
                key,
                set_changed: set_changed.clone(),
                rule_mismatch: differing_rules,
            },
            ready.peers.clone(),
            stop.clone(),
        );
        tokio::spawn(agreement::watch(stats.agreement.clone(), ready.agreement.clone(), stop.clone()));
        tokio::spawn(signer::watch(admitted.clone(), key, keys.signer.address(), ready.signer.clone(), stop.clone()));
        tokio::spawn(suspension::watch(admitted.clone(), key, ready.turns.clone(), stop.clone()));
        tokio::spawn(slot_stats::watch_load(stats.clone(), ready.load.clone(), stop.clone()));
        let duplicates = (local.neighbour.clone(), network.watch_peers_and_copy());
        let journal = journal.clone();
        let alone = ready.alone.clone();
        tokio::spawn(doppelganger::watch(
            duplicates,
            admitted.clone(),
            key,
            journal,
            clock.clone(),
            alone,
            stop.clone(),
        ));
        if config.stake.is_some() {
            // Only operators that certify receive these votes.
            network.subscribe(Topic::Internal);
        }
        network.subscribe(Topic::Feeds);
        network.subscribe(Topic::Reports);
        Ok(Self { network, events, set_changed })
    }
}
