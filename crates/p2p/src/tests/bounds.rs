//! How much memory one peer can make a node use.

use std::assert_matches;
use std::pin::Pin;
use std::task::Poll;

use futures::{AsyncWrite, future::poll_fn};
use libp2p::core::Endpoint;
use libp2p::core::muxing::StreamMuxerExt;
use libp2p::core::transport::{DialOpts, PortUse};
use libp2p::core::upgrade::Version;
use libp2p::request_response::{self, ProtocolSupport};
use libp2p::{StreamProtocol, SwarmBuilder, Transport as _, noise, tcp, yamux};

use super::*;
use crate::behaviour::Requests;
use crate::codec::FrameCodec;
use ditto_protocol::wire::{MAX_SPLIT_BYTES, MAX_VOTE_BYTES};

#[tokio::test]
async fn reads_from_an_unadmitted_peer_are_limited_to_the_size_of_a_vote() {
    let target = node(config(), 1, vec![]).await;
    let id = target.network.local_peer_id();
    // It speaks only the vote protocol, and ignores its size limit.
    let requests = |_: &Keypair| {
        let protocols = [(StreamProtocol::new("/ditto/vote/1"), ProtocolSupport::Full)];
        let codec = FrameCodec { max_request: 1 << 20, max_response: 1 };
        Requests::with_codec(codec, protocols, request_response::Config::default().with_request_timeout(2 * TIMEOUT))
    };
    let mut swarm = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_behaviour(requests)
        .unwrap()
        .with_swarm_config(|swarm| swarm.with_idle_connection_timeout(TIMEOUT))
        .build();
    swarm.dial(target.address.clone()).unwrap();
    let connected =
        async { while !matches!(swarm.select_next_some().await, SwarmEvent::ConnectionEstablished { .. }) {} };
    tokio::time::timeout(TIMEOUT, connected).await.expect("the peer connects");
    for (length, read) in [(MAX_VOTE_BYTES, true), (MAX_VOTE_BYTES + 1, false), (1 << 18, false)] {
        swarm.behaviour_mut().send_request(&id, vec![7; length]);
        let answered = async {
            loop {
                match swarm.select_next_some().await {
                    SwarmEvent::Behaviour(Exchange::Message {
                        message: Message::Response { response, .. }, ..
                    }) => {
                        return Some(vote::decode(&response));
                    }
                    SwarmEvent::Behaviour(Exchange::OutboundFailure { .. }) => return None,
                    _ => {}
                }
            }
        };
        let answer = tokio::time::timeout(TIMEOUT, answered).await.expect("answered, or given up");
        assert_eq!(answer, read.then_some(Err(VoteRefusal::NotAuthenticated)), "{length} bytes");
    }
}

/// Bytes sent on a stream wait in the node's memory until they are read, and the layers below let a peer send
/// before the first read.
#[tokio::test]
async fn a_connection_with_too_many_streams_is_ended() {
    let target = node(config(), 1, vec![]).await;
    let mut transport = tcp::tokio::Transport::new(tcp::Config::default())
        .upgrade(Version::V1)
        .authenticate(noise::Config::new(&Keypair::generate_ed25519()).unwrap())
        .multiplex(yamux::Config::default())
        .boxed();
    let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };
    let (_, mut connection) = transport.dial(target.address.clone(), options).unwrap().await.unwrap();
    let mut streams = Vec::new();
    let ended = poll_fn(|context| {
        while streams.len() < 200
            && let Poll::Ready(Ok(mut stream)) = connection.poll_outbound_unpin(context)
        {
            // The length of a line that never arrives: the protocol is not negotiated yet.
            assert_matches!(Pin::new(&mut stream).poll_write(context, &[19]), Poll::Ready(Ok(1)));
            streams.push(stream);
        }
        connection.poll_unpin(context).map(|event| event.map(|_| ()))
    });
    let ended = tokio::time::timeout(TIMEOUT, ended).await.expect("the node ends a connection with 200 streams");
    assert!(ended.is_err());
}

#[tokio::test]
#[test_fork::fork]
async fn gossip_longer_than_its_topic_allows_does_not_reach_the_application() {
    let mut target = node(config(), 1, vec![]).await;
    let mut swarm = member(&target).await;
    for (topic, most) in [(Topic::Votes, MAX_VOTE_BYTES), (Topic::Splits, MAX_SPLIT_BYTES)] {
        let rejected = || measured("ditto_p2p_messages_total", &[("topic", topic.label()), ("verdict", "rejected")]);
        let before = rejected();
        shout(&mut swarm, topic, &vec![1; most + 1]).await;
        shout(&mut swarm, topic, &vec![2; most]).await;
        let heard = tokio::select! {
            heard = next_gossip(&mut target) => heard,
            () = swarm.by_ref().for_each(|_| std::future::ready(())) => panic!("a swarm has no end"),
        };
        assert_eq!((heard.len(), heard[0]), (most, 2));
        assert!(rejected() > before);
        let too_large = target.network.publish(topic, vec![1; most + 1]).await;
        assert_eq!(too_large, Err(PublishError::TooLarge { size: most + 1, max: most }));
    }
}

#[tokio::test]
#[test_fork::fork]
async fn one_peer_cannot_fill_the_validation_queue() {
    let dropped = || measured("ditto_p2p_dropped_total", &[("what", "gossip"), ("reason", "too_many_pending")]);
    let before = dropped();
    let small = P2pConfig { max_message_bytes: 1024, ..config() };
    let mut target = node(small, 1, vec![]).await;
    let mut swarm = member(&target).await;
    // 64 of the largest messages may wait; none of them gets a verdict.
    for round in 0..80u8 {
        shout(&mut swarm, Topic::Proposals, &[round; 1024]).await;
    }
    let driven = tokio::spawn(async move {
        loop {
            swarm.select_next_some().await;
        }
    });
    let mut waiting = Vec::new();
    let all = async {
        while waiting.len() < 64 || dropped() < before + 16.0 {
            if let Ok(Some(event)) = tokio::time::timeout(Duration::from_millis(20), target.events.recv()).await {
                waiting.push(event);
            }
        }
    };
    tokio::time::timeout(TIMEOUT, all).await.expect("all events arrive, although they were sent at once");
    let gossip = waiting.iter().filter(|event| matches!(event, Event::Gossip { .. })).count();
    assert_eq!(gossip, 64);
    driven.abort();
}
