//! Attacks by a hostile peer: a bare swarm that speaks our protocols and ignores their rules. `bounds` tests how
//! much memory it can make a node use, `unadmitted` what an unadmitted peer learns, `copies` whether it can stop an operator, and `real_time` the limits that
//! depend on time.

mod bounds;
mod copies;
mod real_time;
mod unadmitted;

use std::sync::Arc;
use std::time::Duration;

use ditto_telemetry::measured;
use futures::StreamExt;
use libp2p::identity::Keypair;
use libp2p::request_response::{Event as Exchange, Message};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId, Swarm};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::auth::{self, Ends, Realm};
use super::behaviour::{self, Behaviour, BehaviourEvent};
use super::*;

/// Only ends a test that would hang.
const TIMEOUT: Duration = Duration::from_secs(240);

/// Signs by copying the digest, which is enough to distinguish bindings.
struct Key(u8);

impl Identity for Key {
    fn consensus_key(&self) -> Vec<u8> {
        vec![self.0; 96]
    }
    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
        digest.to_vec()
    }
}

/// Admits keys below 100 that signed the binding.
struct Below100;

impl Admission for Below100 {
    fn admit(&self, claim: &Claim) -> Result<Role, Refusal> {
        match claim.key.first() {
            Some(first) if *first >= 100 => Err(Refusal::UnknownKey),
            Some(first) if claim.signature == claim.binding => Ok(Role::Operator([*first; 20])),
            _ => Err(Refusal::BadSignature),
        }
    }
}

struct Node {
    network: Network,
    events: mpsc::Receiver<Event>,
    address: Multiaddr,
    stop: CancellationToken,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn config() -> P2pConfig {
    P2pConfig {
        listen: vec!["/ip4/127.0.0.1/tcp/0".parse().unwrap()],
        // Longer than `TIMEOUT`, so that neither passes for the event that a test waits for.
        auth_timeout_ms: 300_000,
        request_timeout_ms: 300_000,
        allow_loopback_colocation: true,
        ..P2pConfig::default()
    }
}

fn realm() -> Realm {
    Realm { network: "test".into(), chain_id: 7 }
}

async fn node(config: P2pConfig, key: u8, bootstrap: Vec<Multiaddr>) -> Node {
    let (sender, events) = mpsc::channel(64);
    let stop = CancellationToken::new();
    let (keypair, config) = (Keypair::generate_ed25519(), P2pConfig { bootstrap, ..config });
    let (network, _) =
        spawn(None, config, "test", 7, keypair, Arc::new(Key(key)), Arc::new(Below100), sender, stop.clone()).unwrap();
    let mut listening = network.watch_listen_addresses();
    let listens = tokio::time::timeout(TIMEOUT, listening.wait_for(|addresses| !addresses.is_empty())).await;
    let address = listens.expect("the node listens").unwrap()[0].clone();
    Node { network, events, address, stop }
}

/// A connection to the node that has sent nothing yet.
async fn unknown_peer(node: &Node) -> Swarm<Behaviour> {
    let mut swarm = behaviour::build(&config(), &realm(), Keypair::generate_ed25519(), false).unwrap();
    swarm.dial(node.address.clone()).unwrap();
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionEstablished { .. }).then_some(())).await;
    swarm
}

async fn until<T>(swarm: &mut Swarm<Behaviour>, pick: impl Fn(SwarmEvent<BehaviourEvent>) -> Option<T>) -> T {
    let found = async {
        loop {
            if let Some(found) = pick(swarm.select_next_some().await) {
                return found;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, found).await.expect("the event arrives")
}

/// The claim that this key makes between two peers.
fn claimed(key: u8, from: &PeerId, to: &PeerId) -> Vec<u8> {
    realm().own_claim(Ends { from, to }, &Key(key)).unwrap()
}

async fn claim(swarm: &mut Swarm<Behaviour>, to: PeerId, claim: Vec<u8>) -> Result<(), Refusal> {
    swarm.behaviour_mut().auth.send_request(&to, claim);
    until(swarm, |event| match event {
        SwarmEvent::Behaviour(BehaviourEvent::Auth(Exchange::Message {
            message: Message::Response { response, .. },
            ..
        })) => Some(auth::decode_answer(&response)),
        _ => None,
    })
    .await
}

/// Publishes as soon as the swarm knows the node's subscription.
async fn shout(swarm: &mut Swarm<Behaviour>, topic: Topic, bytes: &[u8]) {
    let topic = topic.name(&realm());
    // A muted peer's score is below the publish threshold, so nothing would be sent to it; this swarm mutes no peer.
    while swarm.behaviour_mut().gossip.publish(topic.clone(), bytes.to_vec()).is_err() {
        until(swarm, |event| matches!(event, SwarmEvent::Behaviour(_)).then_some(())).await;
    }
}

async fn vote(swarm: &mut Swarm<Behaviour>, to: PeerId, bytes: &[u8]) -> vote::VoteAnswer {
    swarm.behaviour_mut().votes.send_request(&to, bytes.to_vec());
    until(swarm, |event| match event {
        SwarmEvent::Behaviour(BehaviourEvent::Votes(Exchange::Message {
            message: Message::Response { response, .. },
            ..
        })) => Some(vote::decode(&response)),
        _ => None,
    })
    .await
}

/// An admitted peer of this node that the test still drives by hand.
async fn member(target: &Node) -> Swarm<Behaviour> {
    let (mut swarm, id) = (unknown_peer(target).await, target.network.local_peer_id());
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    swarm
}

async fn next_gossip(node: &mut Node) -> Vec<u8> {
    let found = async {
        loop {
            if let Event::Gossip { bytes, .. } = node.events.recv().await.unwrap() {
                return bytes;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, found).await.expect("gossip arrives")
}

#[tokio::test]
async fn an_unadmitted_peer_is_ignored_and_cannot_censor_by_being_first() {
    let mut target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    shout(&mut swarm, Topic::Proposals, b"proposal").await;
    shout(&mut swarm, Topic::Proposals, b"nonsense").await;
    // Refused, like the gossip before it on the same connection: the vote's answer shows that the gossip was read.
    assert_eq!(vote(&mut swarm, id, b"vote").await, Err(VoteRefusal::NotAuthenticated));
    let driven = tokio::spawn(async move {
        loop {
            swarm.select_next_some().await;
        }
    });

    let honest = node(config(), 2, vec![target.address.clone()]).await;
    let mut peers = honest.network.watch_peers();
    tokio::time::timeout(TIMEOUT, peers.wait_for(|peers| peers.len() == 1)).await.unwrap().unwrap();
    let published = async {
        while honest.network.publish(Topic::Proposals, b"proposal".to_vec()).await == Err(PublishError::NoPeers) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, published).await.expect("the target listens");
    // The first delivered gossip is the honest peer's, though the unadmitted peer sent the same bytes before.
    assert_eq!(next_gossip(&mut target).await, b"proposal");
    let mut peers = target.network.watch_peers();
    tokio::time::timeout(TIMEOUT, peers.wait_for(|peers| peers.len() == 1)).await.unwrap().unwrap();
    driven.abort();
}

#[tokio::test]
#[test_fork::fork]
async fn a_silent_peer_is_disconnected() {
    let disconnects = || measured("ditto_p2p_disconnects_total", &[("reason", "not_admitted")]);
    let before = disconnects();
    let target = node(P2pConfig { auth_timeout_ms: 300, ..config() }, 1, vec![]).await;
    let mut swarm = unknown_peer(&target).await;
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;
    assert!(disconnects() > before);
}

#[tokio::test]
async fn unadmitted_peers_evict_each_other() {
    let target = node(P2pConfig { max_unauthenticated: 2, ..config() }, 1, vec![]).await;
    let mut first = unknown_peer(&target).await;
    let _others = (unknown_peer(&target).await, unknown_peer(&target).await);
    until(&mut first, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;
    let member = node(config(), 2, vec![target.address.clone()]).await;
    let mut peers = member.network.watch_peers();
    tokio::time::timeout(TIMEOUT, peers.wait_for(|peers| peers.len() == 1)).await.unwrap().unwrap();
}

#[tokio::test]
async fn a_listen_failure_is_reported_with_its_reason() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let config = P2pConfig { listen: vec![format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap()], ..config() };
    let (sender, _events) = mpsc::channel(1);
    let start = |config: P2pConfig, name: &str| {
        let keys = (Keypair::generate_ed25519(), Arc::new(Key(1)), Arc::new(Below100));
        spawn(None, config, name, 7, keys.0, keys.1, keys.2, sender.clone(), CancellationToken::new()).map(|_| ())
    };
    let error = start(config.clone(), "test").unwrap_err().to_string();
    assert!(error.to_lowercase().contains("in use"), "{error}");
    let error = start(config, &"x".repeat(65)).unwrap_err().to_string();
    assert!(error.contains("1 to 55 bytes") && error.contains("has 65 bytes"), "{error}");
}
