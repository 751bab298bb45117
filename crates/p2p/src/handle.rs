//! The interface of the p2p service: a handle for requests, and the events that it emits.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::{mpsc, oneshot, watch};

use super::auth::Role;
use super::gossip::{Acceptance, MessageToken, Topic};
use super::vote::{VoteReceipt, VoteRefusal, VoteReply};
use ditto_protocol::wire::MAX_VOTE_BYTES;

/// An event of the service. Events go through a bounded channel; when it is full, they are dropped and counted:
/// gossip is then ignored, a vote answered *busy*. [`Network::peers`] is always current, even when a peer event was
/// dropped.
#[derive(Debug)]
pub enum Event {
    /// A gossiped message, seen for the first time.
    Gossip {
        topic: Topic,
        bytes: Vec<u8>,
        /// The peer that sent it to us: not necessarily its author.
        from: PeerId,
        /// That peer's role.
        role: Role,
        /// Answer with [`Network::report`]; the message is not forwarded before.
        token: MessageToken,
    },
    /// A vote sent directly to this node.
    Vote {
        bytes: Vec<u8>,
        /// The peer that sent it.
        from: PeerId,
        /// That peer's role.
        role: Role,
        /// Answers the vote; answer before verifying it.
        reply: VoteReply,
    },
    /// A peer and this node have admitted each other.
    PeerAdmitted {
        peer: PeerId,
        /// Its role.
        role: Role,
    },
    /// An admitted peer disconnected, was banned, or lost its admission.
    PeerLost {
        peer: PeerId,
        /// Its former role.
        role: Role,
    },
}

/// A connected peer, admitted on both sides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerInfo {
    pub peer_id: PeerId,
    /// Its role.
    pub role: Role,
    /// The remote address of its connection.
    pub address: Multiaddr,
}

/// Whether other nodes have this node's rules, by their claims.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum OthersRules {
    /// No node has answered.
    #[default]
    Unknown,
    /// They have the same rules.
    Same,
    /// They have other rules. This is their realm: the network's name and the beginning of its id.
    Other(String),
}

/// Why a message was not published.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PublishError {
    /// No recipient; publish it again later.
    #[error("no admitted peer subscribes to this topic")]
    NoPeers,
    /// These bytes were already published or received: all peers have or will get them.
    #[error("these bytes were gossiped already")]
    Duplicate,
    /// The message exceeds the topic's limit.
    #[error("the message has {size} bytes; the limit is {max} (for proposals: p2p.max_message_bytes)")]
    TooLarge { size: usize, max: usize },
    /// Every peer's queue is full.
    #[error("the queues to all peers are full")]
    Busy,
    /// The service has ended.
    #[error("the p2p service has ended")]
    Closed,
}

/// Why a vote was not delivered. The caller may gossip it instead.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The aggregator (or the requested one) is not connected, or not admitted.
    #[error("not connected to the aggregator")]
    NotConnected,
    /// Larger than any valid vote.
    #[error("the vote has {size} bytes; the limit is {MAX_VOTE_BYTES}")]
    TooLarge {
        /// The vote's size.
        size: usize,
    },
    /// Too many votes in flight.
    #[error("too many votes are in flight (p2p.max_votes_in_flight)")]
    Busy,
    /// The receiver refused it.
    #[error("refused: {0}")]
    Refused(#[from] VoteRefusal),
    /// No answer in time; the aggregator may have the vote.
    #[error("the aggregator did not answer in time")]
    Silent,
    /// The connection broke; the aggregator may have the vote.
    #[error("the connection to the aggregator broke: {0}")]
    Connection(String),
    /// The service has ended.
    #[error("the p2p service has ended")]
    Closed,
}

/// A request to the service task that has an answer.
pub(super) enum Command {
    Publish { topic: Topic, bytes: Vec<u8>, reply: oneshot::Sender<Result<(), PublishError>> },
    Vote { to: Option<[u8; 20]>, bytes: Vec<u8>, reply: oneshot::Sender<Result<VoteReceipt, SendError>> },
}

/// A request without an answer. It has a separate channel, so that a ban does not queue behind a thousand votes.
#[derive(Debug)]
pub(super) enum Control {
    Ban { peer: PeerId, length: Duration, reason: &'static str },
    Recheck,
    Subscribe(Topic),
}

/// The handle of the service. Clones are cheap and equivalent.
#[derive(Clone)]
pub struct Network {
    pub(super) local: PeerId,
    pub(super) max_message_bytes: usize,
    pub(super) commands: mpsc::Sender<Command>,
    pub(super) controls: mpsc::Sender<Control>,
    pub(super) peers: watch::Receiver<Arc<[PeerInfo]>>,
    pub(super) peers_and_copy: watch::Receiver<Arc<[PeerInfo]>>,
    pub(super) listening: watch::Receiver<Arc<[Multiaddr]>>,
    pub(super) others_rules: watch::Receiver<OthersRules>,
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").field("local", &self.local).finish_non_exhaustive()
    }
}

impl Network {
    /// Gossips bytes to all other nodes. Waits while the service is busy.
    pub async fn publish(&self, topic: Topic, bytes: Vec<u8>) -> Result<(), PublishError> {
        let size = bytes.len();
        let max = topic.max_bytes(self.max_message_bytes);
        if size > max {
            return Err(PublishError::TooLarge { size, max });
        }
        let (reply, answer) = oneshot::channel();
        let command = Command::Publish { topic, bytes, reply };
        self.commands.send(command).await.map_err(|_| PublishError::Closed)?;
        answer.await.map_err(|_| PublishError::Closed)?
    }

    /// Sends a vote to the aggregator and to all its standbys. Returns as soon as the aggregator has it; an error
    /// means that the aggregator does not have it, though a standby may.
    pub async fn send_vote(&self, bytes: Vec<u8>) -> Result<VoteReceipt, SendError> {
        self.vote(None, bytes).await
    }

    /// Sends a vote to the node with this address: the aggregator, or an operator that collects votes.
    pub async fn send_vote_to(&self, aggregator: [u8; 20], bytes: Vec<u8>) -> Result<VoteReceipt, SendError> {
        self.vote(Some(aggregator), bytes).await
    }

    async fn vote(&self, to: Option<[u8; 20]>, bytes: Vec<u8>) -> Result<VoteReceipt, SendError> {
        if bytes.len() > MAX_VOTE_BYTES {
            return Err(SendError::TooLarge { size: bytes.len() });
        }
        let (reply, answer) = oneshot::channel();
        self.commands.send(Command::Vote { to, bytes, reply }).await.map_err(|_| SendError::Closed)?;
        answer.await.map_err(|_| SendError::Closed)?
    }

    /// Reports the verdict on a gossiped message. Never blocks; no verdict is lost.
    pub fn report(&self, token: MessageToken, verdict: Acceptance) {
        token.answer(verdict);
    }

    /// Disconnects a peer and bans it for at most a day, together with its operator under every peer id. `reason`
    /// becomes a metric label: use constants.
    pub fn ban(&self, peer: PeerId, length: Duration, reason: &'static str) {
        self.control(Control::Ban { peer, length, reason });
    }

    /// Runs admission again for every connected peer. Call it when the operator set or the whitelist changed.
    pub fn recheck(&self) {
        self.control(Control::Recheck);
    }

    /// Subscribes to a topic that not every node needs.
    pub fn subscribe(&self, topic: Topic) {
        self.control(Control::Subscribe(topic));
    }

    fn control(&self, control: Control) {
        if let Err(error) = self.controls.try_send(control) {
            let reason = match error {
                mpsc::error::TrySendError::Full(_) => "queue_full",
                mpsc::error::TrySendError::Closed(_) => "closed",
            };
            metrics::counter!("ditto_p2p_dropped_total", "what" => "control", "reason" => reason).increment(1);
        }
    }

    /// The connected peers that are admitted on both sides.
    #[must_use]
    pub fn peers(&self) -> Arc<[PeerInfo]> {
        Arc::clone(&self.peers.borrow())
    }

    /// [`Self::peers`], as a channel that reports changes.
    #[must_use]
    pub fn watch_peers(&self) -> watch::Receiver<Arc<[PeerInfo]>> {
        self.peers.clone()
    }

    /// Like [`Self::watch_peers`], plus a copy of this operator that is not connected, but has just proven its key
    /// through a common peer.
    #[must_use]
    pub fn watch_peers_and_copy(&self) -> watch::Receiver<Arc<[PeerInfo]>> {
        self.peers_and_copy.clone()
    }

    /// The addresses on which this node listens, with their actual ports.
    #[must_use]
    pub fn listen_addresses(&self) -> Arc<[Multiaddr]> {
        Arc::clone(&self.listening.borrow())
    }

    /// [`Self::listen_addresses`], as a channel that reports changes.
    #[must_use]
    pub fn watch_listen_addresses(&self) -> watch::Receiver<Arc<[Multiaddr]>> {
        self.listening.clone()
    }

    /// Whether the last node that this one dialled has the same rules, as a channel that reports changes.
    #[must_use]
    pub fn watch_others_rules(&self) -> watch::Receiver<OthersRules> {
        self.others_rules.clone()
    }

    #[must_use]
    pub fn local_peer_id(&self) -> PeerId {
        self.local
    }
}

/// The part of [`Network`] that pipelines use, as a trait. Tests wrap it to simulate faulty operators.
pub trait Transport: Send + Sync {
    /// See [`Network::publish`].
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>>;
    /// See [`Network::send_vote`].
    fn send_vote(&self, bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>>;
    /// See [`Network::send_vote_to`].
    fn send_vote_to(&self, aggregator: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>>;
    /// See [`Network::report`].
    fn report(&self, token: MessageToken, verdict: Acceptance);
    /// See [`Network::ban`].
    fn ban(&self, peer: PeerId, length: Duration, reason: &'static str);
}

impl Transport for Network {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        Box::pin(Network::publish(self, topic, bytes))
    }

    fn send_vote(&self, bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(Network::send_vote(self, bytes))
    }

    fn send_vote_to(&self, aggregator: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(Network::send_vote_to(self, aggregator, bytes))
    }

    fn report(&self, token: MessageToken, verdict: Acceptance) {
        Network::report(self, token, verdict);
    }

    fn ban(&self, peer: PeerId, length: Duration, reason: &'static str) {
        Network::ban(self, peer, length, reason);
    }
}
