//! The network between the nodes: gossip, direct votes, peers.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{B256, keccak256};
use ditto_p2p::{
    Acceptance, Event, MessageToken, Multiaddr, PeerId, PeerInfo, PublishError, SendError, Topic, Transport,
    VoteReceipt, VoteReply,
};
use futures::future::BoxFuture;
use tokio::sync::oneshot;

use crate::os::{self, MS};
use crate::world::{World, with};

/// The time that a direct vote waits for its answer.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A node's connection to the others while it runs.
#[derive(Clone, Copy, Debug)]
pub struct Connection {
    /// The node.
    pub node: usize,
}

type Answer = Result<VoteReceipt, SendError>;

impl Transport for Connection {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        let published = with(|world| {
            let messages = world.outgoing(self.node, topic, bytes).into_iter();
            messages.map(|bytes| world.publish(self.node, topic, bytes)).reduce(|first, _| first).unwrap_or(Ok(()))
        });
        Box::pin(std::future::ready(published))
    }

    fn send_vote(&self, bytes: Vec<u8>) -> BoxFuture<'_, Answer> {
        Box::pin(send(self.node, None, bytes))
    }

    fn send_vote_to(&self, to: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Answer> {
        Box::pin(send(self.node, Some(to), bytes))
    }

    // The simulation forwards all messages but reports, whatever the nodes report, because that is harder for the network.
    fn report(&self, _: MessageToken, _: Acceptance) {}

    fn ban(&self, peer: PeerId, length: Duration, reason: &'static str) {
        with(|world| {
            let Some(other) = world.nodes.iter().position(|node| node.peer == peer) else { return };
            let until = os::now().saturating_add(u64::try_from(length.as_nanos()).unwrap_or(u64::MAX));
            world.checker.note(format_args!("{} bans {}: {reason}", self.node, other));
            world.nodes[self.node].bans.insert(other, until);
        });
    }
}

async fn send(from: usize, to: Option<[u8; 20]>, bytes: Vec<u8>) -> Answer {
    let (answer, answered) = oneshot::channel();
    with(|world| {
        let mut messages = world.outgoing(from, Topic::Votes, bytes).into_iter();
        match messages.next() {
            Some(bytes) => world.vote(from, to, bytes, answer),
            None => drop(answer.send(Ok(VoteReceipt::Accepted))),
        }
        // The other messages of a liar.
        messages.for_each(|bytes| drop(world.publish(from, Topic::Votes, bytes)));
    });
    match tokio::time::timeout(TIMEOUT, answered).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(_)) => Err(SendError::Connection("it was reset".to_owned())),
        Err(_) => Err(SendError::Silent),
    }
}

impl World {
    /// The messages that a node sends instead of this one. An honest node sends it unchanged.
    fn outgoing(&mut self, from: usize, topic: Topic, bytes: Vec<u8>) -> Vec<Vec<u8>> {
        let Some(liar) = &self.nodes[from].liar else { return vec![bytes] };
        if topic == Topic::Votes {
            // It may still submit a batch that it does not publish.
            self.checker.published(from, topic, &bytes);
        }
        liar.outgoing(topic, bytes, &self.checker.batches)
    }

    /// Whether two nodes are connected.
    #[must_use]
    pub fn connected(&self, one: usize, other: usize) -> bool {
        let (a, b) = (&self.nodes[one], &self.nodes[other]);
        let banned = |node: &crate::world::Node, who| node.bans.get(&who).is_some_and(|until| *until > os::now());
        one != other && a.up && b.up && a.side == b.side && !banned(a, other) && !banned(b, one)
    }

    fn publish(&mut self, from: usize, topic: Topic, bytes: Vec<u8>) -> Result<(), PublishError> {
        let id = keccak256([topic.label().as_bytes(), &bytes].concat());
        self.checker.published(from, topic, &bytes);
        if topic == Topic::Proposals {
            self.performs(from, &bytes);
        }
        if (0..self.nodes.len()).all(|other| !self.connected(from, other)) {
            return Err(PublishError::NoPeers);
        }
        if !self.nodes[from].seen.insert(id) {
            return Err(PublishError::Duplicate);
        }
        self.spread(from, topic, id, &Arc::from(bytes));
        Ok(())
    }

    /// Forwards a message to all connected nodes that do not have it.
    fn spread(&mut self, from: usize, topic: Topic, id: B256, bytes: &Arc<[u8]>) {
        for to in 0..self.nodes.len() {
            if !self.connected(from, to)
                || self.nodes[to].seen.contains(&id)
                || self.random.happens(self.link_quality.loss)
            {
                continue;
            }
            let (delay, bytes, life) = (self.delay(), bytes.clone(), self.nodes[to].life);
            self.after(delay, move |world| {
                if world.nodes[to].life != life || !world.connected(from, to) || !world.nodes[to].seen.insert(id) {
                    return;
                }
                let (peer, role) = (world.nodes[from].peer, world.nodes[from].role);
                let token = MessageToken::detached();
                world.deliver(to, Event::Gossip { topic, bytes: bytes.to_vec(), from: peer, role, token });
                if topic != Topic::Reports {
                    world.spread(to, topic, id, &bytes);
                }
            });
        }
    }

    /// Passes an event to a node, unless its queue is full.
    fn deliver(&mut self, to: usize, event: Event) {
        if let Some(events) = &self.nodes[to].events
            && events.try_send(event).is_err()
        {
            self.checker.note(format_args!("{to} had no room for an event"));
        }
        self.touch(to);
    }

    fn vote(&mut self, from: usize, to: Option<[u8; 20]>, bytes: Vec<u8>, answer: oneshot::Sender<Answer>) {
        self.checker.published(from, Topic::Votes, &bytes);
        let to = self.nodes.iter().position(|node| match to {
            Some(address) => node.role.address() == address,
            None => node.role.is_aggregator(),
        });
        let Some(to) = to.filter(|to| self.connected(from, *to)) else {
            // The sender may have stopped waiting.
            drop(answer.send(Err(SendError::NotConnected)));
            return;
        };
        if self.random.happens(self.link_quality.loss) {
            // Never answered.
            self.after(60_000 * MS, move |_| drop(answer));
            return;
        }
        let delay = self.delay();
        self.after(delay, move |world| {
            let (peer, role) = (world.nodes[from].peer, world.nodes[from].role);
            let (reply, replied) = VoteReply::detached();
            let Some(handle) = world.nodes[to].handle.clone().filter(|_| world.connected(from, to)) else { return };
            handle.spawn(async move {
                let Ok(replied) = replied.await else { return };
                with(|world| {
                    let delay = world.delay();
                    world.after(delay, move |world| {
                        drop(answer.send(replied.map_err(SendError::Refused)));
                        world.touch(from);
                    });
                });
            });
            world.deliver(to, Event::Vote { bytes, from: peer, role, reply });
        });
    }

    /// Reports new and lost peers to each node.
    pub fn update_peers(&mut self) {
        for at in 0..self.nodes.len() {
            let now = (0..self.nodes.len()).filter(|other| self.connected(at, *other));
            let now = now.fold(0u64, |all, other| all | 1 << other);
            let before = std::mem::replace(&mut self.nodes[at].known, now);
            if before == now {
                continue;
            }
            let has = |nodes: u64| (0..self.nodes.len()).filter(move |other| nodes >> other & 1 == 1);
            let info = |other: usize| PeerInfo {
                peer_id: self.nodes[other].peer,
                role: self.nodes[other].role,
                address: Multiaddr::empty(),
            };
            let peers: Vec<PeerInfo> = has(now).map(info).collect();
            self.nodes[at].peers.send_replace(peers.into());
            for other in has(before ^ now).collect::<Vec<_>>() {
                let (peer, role) = (self.nodes[other].peer, self.nodes[other].role);
                let came = now >> other & 1 == 1;
                self.deliver(
                    at,
                    if came { Event::PeerAdmitted { peer, role } } else { Event::PeerLost { peer, role } },
                );
            }
        }
    }
}
