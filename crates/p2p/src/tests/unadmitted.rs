//! What an unauthenticated peer learns from a node: nothing that only members may know.

use libp2p::gossipsub;

use super::*;
use crate::peers::Question;

fn is_gossip(event: &SwarmEvent<BehaviourEvent>) -> bool {
    matches!(event, SwarmEvent::Behaviour(BehaviourEvent::Gossip(gossipsub::Event::Message { .. })))
}

fn is_list(event: &SwarmEvent<BehaviourEvent>) -> bool {
    let SwarmEvent::Behaviour(BehaviourEvent::Peers(Exchange::Message { message, .. })) = event else { return false };
    matches!(message, Message::Response { .. })
}

async fn publish(node: &Node, number: u32) {
    let published = async {
        // Admitted does not mean subscribed yet.
        let bytes = number.to_be_bytes().to_vec();
        while node.network.publish(Topic::Proposals, bytes.clone()).await == Err(PublishError::NoPeers) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, published).await.expect("a member listens");
}

#[tokio::test]
async fn an_unadmitted_peer_receives_no_gossip_and_no_peer_list() {
    let target = node(config(), 1, vec![]).await;
    let mut member = node(config(), 2, vec![target.address.clone()]).await;
    let id = target.network.local_peer_id();
    let mut swarm = unknown_peer(&target).await;
    let subscribed = |event: SwarmEvent<BehaviourEvent>| match event {
        SwarmEvent::Behaviour(BehaviourEvent::Gossip(gossipsub::Event::Subscribed { .. })) => Some(()),
        _ => None,
    };
    until(&mut swarm, subscribed).await;
    swarm.behaviour_mut().peers.send_request(&id, Question::PeerList.encode());
    let publishing = async {
        for number in 0..20 {
            publish(&target, number).await;
            // A message goes to all peers at the same time.
            assert_eq!(next_gossip(&mut member).await, number.to_be_bytes());
        }
    };
    tokio::select! {
        () = publishing => {}
        () = until(&mut swarm, |event| (is_gossip(&event) || is_list(&event)).then_some(())) => panic!("the unadmitted peer received a message"),
    }
    // The answer to its vote shows that everything before it would have arrived.
    swarm.behaviour_mut().votes.send_request(&id, b"vote".to_vec());
    let refused = |event: SwarmEvent<BehaviourEvent>| {
        assert!(!is_gossip(&event) && !is_list(&event), "the unadmitted peer received gossip or a peer list");
        matches!(event, SwarmEvent::Behaviour(BehaviourEvent::Votes(Exchange::Message { .. }))).then_some(())
    };
    until(&mut swarm, refused).await;

    // The same peer, once admitted, receives both.
    let local = *swarm.local_peer_id();
    assert_eq!(claim(&mut swarm, id, claimed(3, &local, &id)).await, Ok(()));
    swarm.behaviour_mut().peers.send_request(&id, Question::PeerList.encode());
    until(&mut swarm, |event| is_list(&event).then_some(())).await;
    let saying = async {
        for number in 20..=u32::MAX {
            publish(&target, number).await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        () = saying => {}
        () = until(&mut swarm, |event| is_gossip(&event).then_some(())) => {}
    }
}
