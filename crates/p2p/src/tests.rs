//! Attacks by a hostile peer: a bare swarm that speaks our protocols and ignores their rules. `bounds` tests how
//! much memory it can make a node use, `unadmitted` what an unadmitted peer learns.

mod bounds;
mod unadmitted;

use std::sync::Arc;
use std::time::Duration;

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
use ditto_core::telemetry::measured;

const TIMEOUT: Duration = Duration::from_secs(60);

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
        auth_timeout_ms: 300_000,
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
        spawn(config, "test", 7, keypair, Arc::new(Key(key)), Arc::new(Below100), sender, stop.clone()).unwrap();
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
async fn a_claim_that_is_not_ones_own_is_refused() {
    let target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();

    // A copy of another peer's claim: the binding names another peer id.
    let mut swarm = unknown_peer(&target).await;
    assert_eq!(claim(&mut swarm, id, claimed(2, &PeerId::random(), &id)).await, Err(Refusal::BadSignature));
    // Its own claim, made for another node: the binding names another connection.
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(2, &local, &PeerId::random())).await, Err(Refusal::BadSignature));

    let mut swarm = unknown_peer(&target).await;
    assert_eq!(claim(&mut swarm, id, b"hello".to_vec()).await, Err(Refusal::Malformed));
    let mut swarm = unknown_peer(&target).await;
    let ends = Ends { from: swarm.local_peer_id(), to: &id };
    let elsewhere = Realm { chain_id: 8, ..realm() }.own_claim(ends, &Key(2)).unwrap();
    assert_eq!(claim(&mut swarm, id, elsewhere).await, Err(Refusal::WrongNetwork));
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(200, &local, &id)).await, Err(Refusal::UnknownKey));
    // It is disconnected soon after reading the reason, long before a silent peer's timeout.
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;

    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    // The node admits the peer. The peer does not admit the node, so the application gets no event, but the peer's
    // votes count from now on.
    let asked = tokio::spawn(async move { vote(&mut swarm, id, b"vote").await });
    let mut target = target;
    match tokio::time::timeout(TIMEOUT, target.events.recv()).await.unwrap().unwrap() {
        Event::Vote { bytes, from, role, reply } => {
            assert_eq!((&bytes[..], from, role), (&b"vote"[..], local, Role::Operator([3; 20])));
            reply.accept();
        }
        other => panic!("{other:?}"),
    }
    assert_eq!(asked.await.unwrap(), Ok(VoteReceipt::Accepted));
}

#[tokio::test]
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
async fn votes_beyond_the_rate_are_refused() {
    let mut target = node(P2pConfig { vote_rate_per_second: 1, ..config() }, 1, vec![]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    let drain = tokio::spawn(async move {
        while let Some(event) = target.events.recv().await {
            // Dropping a vote's reply answers *busy*.
            drop(event);
        }
    });
    let mut answers = Vec::new();
    while answers.len() < 100 && !answers.contains(&Err(VoteRefusal::RateLimited)) {
        answers.push(vote(&mut swarm, id, b"vote").await);
    }
    assert_eq!(answers[0], Err(VoteRefusal::Busy));
    assert_eq!(answers.last(), Some(&Err(VoteRefusal::RateLimited)));
    drain.abort();
}

#[tokio::test]
async fn rejected_gossip_silences_its_sender() {
    let mut target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    let mut heard = 0;
    for round in 0..50u8 {
        shout(&mut swarm, Topic::Proposals, &[round]).await;
        // The vote is answered after the gossip before it was read.
        let asked = vote(&mut swarm, id, b"vote");
        tokio::pin!(asked);
        loop {
            tokio::select! {
                event = target.events.recv() => match event.unwrap() {
                    Event::Gossip { token, .. } => { heard += 1; target.network.report(token, Acceptance::Reject); }
                    Event::Vote { reply, .. } => reply.accept(),
                    _ => {}
                },
                _ = &mut asked => break,
            }
        }
    }
    assert!((1..20).contains(&heard), "heard {heard} of 50");
}

/// Two connected swarms that have admitted each other.
async fn admitted_pair() -> (Swarm<Behaviour>, Swarm<Behaviour>) {
    let swarm = || behaviour::build(&config(), &realm(), Keypair::generate_ed25519(), false).unwrap();
    let (mut one, mut two) = (swarm(), swarm());
    two.listen_on("/ip4/127.0.0.1/tcp/0".parse().unwrap()).unwrap();
    let at = until(&mut two, |event| match event {
        SwarmEvent::NewListenAddr { address, .. } => Some(address),
        _ => None,
    })
    .await;
    one.dial(at).unwrap();
    (one, two)
}

/// Drives both for a while, answering every gossiped message with this verdict; counts what the second one
/// received.
async fn together(
    one: &mut Swarm<Behaviour>,
    two: &mut Swarm<Behaviour>,
    length: Duration,
    verdict: Acceptance,
) -> usize {
    let mut heard = 0;
    let end = tokio::time::Instant::now() + length;
    loop {
        tokio::select! {
            () = tokio::time::sleep_until(end) => return heard,
            _ = one.select_next_some() => {}
            event = two.select_next_some() => {
                if let SwarmEvent::Behaviour(BehaviourEvent::Gossip(libp2p::gossipsub::Event::Message {
                    propagation_source, message_id, ..
                })) = event {
                    heard += 1;
                    two.behaviour_mut().gossip.report_message_validation_result(
                        &message_id, &propagation_source, verdict.into(),
                    );
                }
            }
        }
    }
}

/// In most slots a peer sends nothing on a topic, and often its messages are known or late: neither may lower
/// its score. Provably invalid messages do.
#[tokio::test]
async fn honest_peers_on_quiet_topics_keep_their_score() {
    let (mut one, mut two) = admitted_pair().await;
    // Several heartbeats of silence, long enough for every delivery window to pass.
    together(&mut one, &mut two, Duration::from_secs(4), Acceptance::Accept).await;
    let (first, second) = (*one.local_peer_id(), *two.local_peer_id());
    let score =
        |swarm: &Swarm<Behaviour>, of: &PeerId| swarm.behaviour().gossip.peer_score(of).expect("the peer has a score");
    assert!(score(&two, &first) >= 0.0, "silence cost {}", score(&two, &first));
    assert!(score(&one, &second) >= 0.0, "silence cost {}", score(&one, &second));
    let topic = Topic::Votes.name(&realm());
    for round in 0..30u8 {
        one.behaviour_mut().gossip.publish(topic.clone(), vec![round; 40]).unwrap();
    }
    let heard = together(&mut one, &mut two, Duration::from_secs(2), Acceptance::Ignore).await;
    assert_eq!(heard, 30);
    assert!(score(&two, &first) >= 0.0, "ignored messages cost {}", score(&two, &first));
    for round in 0..5u8 {
        one.behaviour_mut().gossip.publish(topic.clone(), vec![round; 41]).unwrap();
    }
    let heard = together(&mut one, &mut two, Duration::from_secs(2), Acceptance::Reject).await;
    assert!(heard > 0);
    assert!(score(&two, &first) < gossip_threshold(), "rejected messages cost only {}", score(&two, &first));
}

fn gossip_threshold() -> f64 {
    super::gossip::THRESHOLDS.gossip_threshold
}

#[tokio::test]
async fn a_listen_failure_is_reported_with_its_reason() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let config = P2pConfig { listen: vec![format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap()], ..config() };
    let (sender, _events) = mpsc::channel(1);
    let start = |config: P2pConfig, name: &str| {
        let keys = (Keypair::generate_ed25519(), Arc::new(Key(1)), Arc::new(Below100));
        spawn(config, name, 7, keys.0, keys.1, keys.2, sender.clone(), CancellationToken::new()).map(|_| ())
    };
    let error = start(config.clone(), "test").unwrap_err().to_string();
    assert!(error.to_lowercase().contains("in use"), "{error}");
    let error = start(config, &"x".repeat(65)).unwrap_err().to_string();
    assert!(error.contains("1 to 55 bytes") && error.contains("has 65 bytes"), "{error}");
}

#[tokio::test]
async fn a_peer_that_keeps_exceeding_the_rate_is_banned() {
    let mut target = node(P2pConfig { vote_rate_per_second: 2, ..config() }, 1, vec![]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    let drain = tokio::spawn(async move { while target.events.recv().await.is_some() {} });
    // Four are accepted and four are refused, and some more on a slow machine; then the connection is closed.
    for round in 0..60u32 {
        swarm.behaviour_mut().votes.send_request(&id, round.to_be_bytes().to_vec());
    }
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;
    // Every tick sets the gauge.
    for _ in 0..1_000 {
        if measured("ditto_p2p_banned_peers", &[]) > 0.5 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    assert!(measured("ditto_p2p_banned_peers", &[]) > 0.5);
    drain.abort();
}

#[tokio::test]
async fn a_peer_that_sends_junk_is_banned_before_it_reaches_the_rate_limit() {
    let mut target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(4, &local, &id)).await, Ok(()));
    let refuses = tokio::spawn(async move {
        while let Some(event) = target.events.recv().await {
            if let Event::Vote { reply, .. } = event {
                reply.refuse(VoteRefusal::Malformed);
            }
        }
    });
    // At this rate per second, four times as many would be accepted.
    for round in 0..60u32 {
        swarm.behaviour_mut().votes.send_request(&id, round.to_be_bytes().to_vec());
    }
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;
    refuses.abort();
}
