//! Two processes with one key, and a common peer that is honest or not.

use super::*;
use crate::copy_proof::{self, Challenge, Request};

/// A node that nobody can dial, so that it reaches its copy only through a common peer.
fn behind_nat(key: u8, bootstrap: &Node) -> (Network, CancellationToken) {
    let config = P2pConfig { listen: Vec::new(), bootstrap: vec![bootstrap.address.clone()], ..config() };
    let (events, _) = mpsc::channel(1);
    let stop = CancellationToken::new();
    let keypair = Keypair::generate_ed25519();
    let (network, _) =
        spawn(None, config, "test", 7, keypair, Arc::new(Key(key)), Arc::new(Below100), events, stop.clone()).unwrap();
    (network, stop)
}

fn copy_in(peers: &[PeerInfo]) -> Option<PeerId> {
    peers.iter().find(|peer| peer.role == Role::Operator([1; 20])).map(|peer| peer.peer_id)
}

/// Waits until a process of operator 1 knows this copy, or none.
async fn await_copy(network: &Network, expected: Option<PeerId>) {
    let mut known = network.watch_peers_and_copy();
    tokio::time::timeout(TIMEOUT, known.wait_for(|peers| copy_in(peers) == expected)).await.unwrap().unwrap();
}

/// The response, or `None` if the node gives none.
async fn ask(relay: &mut Swarm<Behaviour>, to: PeerId, request: Request) -> Option<Vec<u8>> {
    // Below the limit on a peer's requests, which would otherwise hide the answers.
    tokio::time::sleep(Duration::from_millis(250)).await;
    relay.behaviour_mut().copies.send_request(&to, request.encode());
    until(relay, |event| match event {
        SwarmEvent::Behaviour(BehaviourEvent::Copies(Exchange::Message {
            message: Message::Response { response, .. },
            ..
        })) => Some(Some(response)),
        SwarmEvent::Behaviour(BehaviourEvent::Copies(Exchange::OutboundFailure { .. })) => Some(None),
        _ => None,
    })
    .await
}

async fn challenge(relay: &mut Swarm<Behaviour>, to: PeerId) -> Challenge {
    ask(relay, to, Request::Challenge).await.unwrap().try_into().unwrap()
}

#[tokio::test]
async fn copies_that_cannot_dial_each_other_know_of_each_other_until_one_ends() {
    let relay = node(config(), 2, vec![]).await;
    let (original, _running) = behind_nat(1, &relay);
    let (copy, stop) = behind_nat(1, &relay);
    await_copy(&original, Some(copy.local_peer_id())).await;
    await_copy(&copy, Some(original.local_peer_id())).await;
    assert_eq!(copy_in(&original.peers()), None, "they are not connected");
    stop.cancel();
    await_copy(&original, None).await;
}

#[tokio::test]
async fn only_a_fresh_signature_of_another_process_on_this_chain_is_a_proof() {
    let target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();
    assert_eq!(ask(&mut unknown_peer(&target).await, id, Request::Challenge).await, None);
    let mut relay = member(&target).await;
    let copy = PeerId::random();
    let signed = |realm: Realm, from: PeerId, to: PeerId, challenge: Challenge| {
        Key(1).sign_message(&copy_proof::message(&realm, Ends { from: &from, to: &to }, &challenge)).unwrap()
    };
    let proof = |signature| Request::Proof { copy, address: Multiaddr::empty(), signature };

    let old = challenge(&mut relay, id).await;
    let fresh = challenge(&mut relay, id).await;
    assert_eq!(ask(&mut relay, id, Request::Sign { verifier: id, challenge: fresh }).await, None);
    let own = ask(&mut relay, id, Request::Sign { verifier: copy, challenge: fresh }).await.unwrap();
    assert_eq!(own, signed(realm(), id, copy, fresh));
    let known = target.network.watch_peers_and_copy();
    for signature in [
        Vec::new(),
        own,
        signed(realm(), copy, id, old),
        signed(Realm { chain_id: 8, ..realm() }, copy, id, fresh),
        signed(Realm { network: "other".into(), ..realm() }, copy, id, fresh),
        signed(realm(), copy, PeerId::random(), fresh),
    ] {
        assert_eq!(ask(&mut relay, id, proof(signature)).await, Some(Vec::new()));
    }
    let last = challenge(&mut relay, id).await;
    assert!(!known.has_changed().unwrap());

    let valid = proof(signed(realm(), copy, id, last));
    ask(&mut relay, id, valid.clone()).await;
    await_copy(&target.network, Some(copy)).await;
    // Repeating it does not keep the operator silent.
    let repeating = async {
        while copy_in(&known.borrow()).is_some() {
            ask(&mut relay, id, valid.clone()).await;
        }
    };
    tokio::time::timeout(TIMEOUT, repeating).await.unwrap();
}
