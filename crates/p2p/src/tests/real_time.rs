//! Rate limits, scores and grace periods. They follow the real clock, so the hostile peer must be fast enough to
//! exceed them.

use super::*;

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

/// Drives both for a while, and until the second one has received `least` messages. Answers each with this verdict,
/// and counts them.
async fn together(
    one: &mut Swarm<Behaviour>,
    two: &mut Swarm<Behaviour>,
    length: Duration,
    least: usize,
    verdict: Acceptance,
) -> usize {
    let mut heard = 0;
    let end = tokio::time::Instant::now() + length;
    loop {
        tokio::select! {
            () = tokio::time::sleep_until(if heard < least { end + TIMEOUT } else { end }) => return heard,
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
    together(&mut one, &mut two, Duration::from_secs(4), 0, Acceptance::Accept).await;
    let (first, second) = (*one.local_peer_id(), *two.local_peer_id());
    let score =
        |swarm: &Swarm<Behaviour>, of: &PeerId| swarm.behaviour().gossip.peer_score(of).expect("the peer has a score");
    assert!(score(&two, &first) >= 0.0, "silence cost {}", score(&two, &first));
    assert!(score(&one, &second) >= 0.0, "silence cost {}", score(&one, &second));
    let topic = Topic::Votes.name(&realm());
    for round in 0..30u8 {
        one.behaviour_mut().gossip.publish(topic.clone(), vec![round; 40]).unwrap();
    }
    let heard = together(&mut one, &mut two, Duration::from_secs(2), 30, Acceptance::Ignore).await;
    assert_eq!(heard, 30);
    assert!(score(&two, &first) >= 0.0, "ignored messages cost {}", score(&two, &first));
    for round in 0..5u8 {
        one.behaviour_mut().gossip.publish(topic.clone(), vec![round; 41]).unwrap();
    }
    let heard = together(&mut one, &mut two, Duration::from_secs(2), 1, Acceptance::Reject).await;
    assert!(heard > 0);
    assert!(score(&two, &first) < gossip_threshold(), "rejected messages cost only {}", score(&two, &first));
}

fn gossip_threshold() -> f64 {
    crate::gossip::THRESHOLDS.gossip_threshold
}

#[tokio::test]
#[test_fork::fork]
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

/// Peers count forwarded votes as this node's own, and ban it when there are too many. A third peer must not be able
/// to cause that.
#[tokio::test]
#[test_fork::fork]
async fn votes_are_not_passed_on_as_fast_as_one_peer_may_send_them() {
    let held_back = || measured("ditto_p2p_dropped_total", &[("what", "vote_passed_on")]);
    let before = held_back();
    // The node accepts a burst of 40, and 20 per second.
    let mut target = node(P2pConfig { gossip_rate_per_second: 20, ..config() }, 1, vec![]).await;
    let mut swarm = member(&target).await;
    let flood = async {
        let mut sent = 0u32;
        while held_back() <= before {
            shout(&mut swarm, Topic::Votes, &sent.to_be_bytes()).await;
            sent += 1;
            let token = loop {
                tokio::select! {
                    event = target.events.recv() => {
                        if let Some(Event::Gossip { token, .. }) = event {
                            break token;
                        }
                    }
                    _ = swarm.select_next_some() => {}
                }
            };
            target.network.report(token, Acceptance::Accept);
        }
        sent
    };
    let sent = tokio::time::timeout(TIMEOUT, flood).await.expect("the node holds back some votes");
    assert!(sent > 20, "{sent}: an honest node sends its votes that fast");
}
