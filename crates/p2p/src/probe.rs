//! Asks the bootstrap nodes whether they have this configuration's rules, without joining the network.
//!
//! Both sides of a new connection send a claim, which contains the beginning of the network's id. So a node reveals its
//! realm by connecting; this side proves no identity, and is refused.

use std::sync::Arc;
use std::time::Duration;

use libp2p::identity::Keypair;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::auth::{Admission, Claim, ClaimKind, Identity, Refusal, Role};
use super::config::P2pConfig;
use super::handle::OthersRules;
use super::service::spawn;

/// A running node answers within a few round trips.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The rules of the first bootstrap node that answers, compared with this realm ([`ditto_protocol::network::NetworkConfig::realm`]).
pub async fn rules_of_bootstrap(config: &P2pConfig, realm: &str, chain_id: u64) -> OthersRules {
    if config.bootstrap.is_empty() {
        return OthersRules::Unknown;
    }
    let config = P2pConfig { listen: Vec::new(), external: Vec::new(), ..config.clone() };
    let stop = CancellationToken::new();
    let _stop_on_drop = stop.clone().drop_guard();
    let (events, _receiver) = mpsc::channel(1);
    let identity = Arc::new(Anonymous);
    let admission = Arc::new(Anonymous);
    let started = spawn(None, config, realm, chain_id, Keypair::generate_ed25519(), identity, admission, events, stop);
    // The service itself reports what is wrong with the configuration.
    let Ok((network, _service)) = started else { return OthersRules::Unknown };
    let mut rules = network.watch_others_rules();
    let answered = rules.wait_for(|rules| *rules != OthersRules::Unknown);
    match tokio::time::timeout(TIMEOUT, answered).await {
        Ok(Ok(rules)) => rules.clone(),
        _ => OthersRules::Unknown,
    }
}

/// Has no key, and admits no peer.
struct Anonymous;

impl Identity for Anonymous {
    fn kind(&self) -> ClaimKind {
        ClaimKind::Submitter
    }
    fn consensus_key(&self) -> Vec<u8> {
        // The zero address is an unknown key. A shorter one would be logged as a malformed claim.
        vec![0; 20]
    }
    fn sign_binding(&self, _: [u8; 32]) -> Vec<u8> {
        Vec::new()
    }
}

impl Admission for Anonymous {
    fn admit(&self, _: &Claim) -> Result<Role, Refusal> {
        // Any other refusal would make the peer warn that it is not registered.
        Err(Refusal::Busy)
    }
}
