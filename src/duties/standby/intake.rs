//! Selects the messages for the aggregator's pipeline in an operator: the batches with votes by others, and these
//! votes.
//!
//! A batch is passed on only when another operator's vote on it arrives, by gossip or directly, because that means
//! that the aggregator is not reachable. Until then, a standby writes nothing and sends no requests. Only batches
//! that this operator judged and voted on are passed on: their performer and time are checked, and the judge's
//! limits bound their number. An operator skips a batch if its turn would come after the operations have expired.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_daemon::stage::Deadline;
use ditto_p2p::{Event, MessageToken, PeerId, Role, Topic, VoteRefusal, VoteReply};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::wire::{Vote, encode_batch};
use ditto_settlement::governance::Governance;
use ditto_settlement::submit::rank_among_attesters;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::pipeline::messages::{Ballot, FIRST_STANDBYS};

/// Most messages that wait.
const QUEUE_CAPACITY: usize = 1_024;
/// Most batches that are remembered; a slot has a handful.
const MAX_BATCHES: usize = 256;
/// Most ids remembered of batches that others voted on before this operator did.
const MAX_WANTED: usize = 1_024;

/// A message to the standby.
#[derive(Debug)]
pub enum Heard {
    /// This operator's own vote, until this deadline.
    Own(Arc<Ballot>, Deadline),
    /// A gossiped vote: batch, bytes, forwarder and its role.
    Gossiped(BatchId, Vec<u8>, PeerId, Role),
    /// A direct vote by another operator.
    Direct {
        bytes: Vec<u8>,
        /// Its sender.
        from: PeerId,
        /// The sender's role.
        role: Role,
        /// Answers the vote.
        reply: VoteReply,
    },
}

/// Sends messages to the standby. Clones share the channel; without a standby, messages are dropped.
#[derive(Clone, Debug)]
pub struct Feed(Option<mpsc::Sender<Heard>>);

impl Feed {
    /// Creates a feed and its receiver.
    #[must_use]
    pub fn new() -> (Self, mpsc::Receiver<Heard>) {
        let (sender, heard) = mpsc::channel(QUEUE_CAPACITY);
        (Self(Some(sender)), heard)
    }

    /// A feed without a standby.
    #[must_use]
    pub fn none() -> Self {
        Self(None)
    }

    /// Reports this operator's own vote.
    pub fn own(&self, ballot: &Arc<Ballot>, until: Deadline) {
        self.send("own_vote", || Heard::Own(ballot.clone(), until));
    }

    /// Reports an own vote that found no peer as gossip, because no other vote will arrive. It may be a quorum alone.
    pub(crate) fn isolated(&self, ballot: &Ballot) {
        // The empty multihash: nobody has forwarded it.
        if let Ok(nobody) = PeerId::from_bytes(&[0, 0]) {
            self.gossiped(ballot.id, ballot.bytes.clone(), nobody, Role::Operator([0; 20]));
        }
    }

    /// Reports a gossiped vote.
    pub fn gossiped(&self, batch: BatchId, bytes: Vec<u8>, from: PeerId, role: Role) {
        self.send("gossiped_vote", || Heard::Gossiped(batch, bytes, from, role));
    }

    /// Passes on a direct vote. Without a standby it is refused; when the queue is full, the answer is *busy*.
    pub fn direct(&self, bytes: Vec<u8>, from: PeerId, role: Role, reply: VoteReply) {
        if self.0.is_none() {
            return reply.refuse(VoteRefusal::Unwanted);
        }
        self.send("direct_vote", || Heard::Direct { bytes, from, role, reply });
    }

    fn send(&self, what: &'static str, heard: impl FnOnce() -> Heard) {
        if let Some(sender) = &self.0
            && sender.try_send(heard()).is_err()
        {
            metrics::counter!("ditto_operator_standby_dropped_total", "what" => what).increment(1);
        }
    }
}

/// This operator's position in the order of submitters.
pub(super) struct Turn {
    pub governance: Governance,
    pub signer: Address,
    /// The delay between consecutive submitters.
    pub step_seconds: u64,
    /// How long operations are valid.
    pub validity_seconds: u64,
}

impl Turn {
    /// Whether this operator may have to act on the batch: its turn comes before the operations expire, or it is among
    /// the first standbys, which ask for votes in parts.
    fn may_act_on(&self, ballot: &Ballot) -> bool {
        let set = ballot.batch.proposal.setId;
        let among_all = || self.governance.sets().get().set(set)?.standby_rank(ballot.slot, self.signer);
        let rank = rank_among_attesters(&self.governance, set, ballot.slot, self.signer).or_else(among_all);
        rank.is_none_or(|rank| {
            rank < FIRST_STANDBYS || self.step_seconds.saturating_mul(rank as u64) < self.validity_seconds
        })
    }
}

/// Passes the selected messages to `events`, until `stop`.
pub(super) async fn run(
    mut heard: mpsc::Receiver<Heard>,
    events: mpsc::Sender<Event>,
    own: PeerId,
    turn: Turn,
    stop: CancellationToken,
) {
    let mut intake = Intake::new(own);
    loop {
        let next = tokio::select! {
            () = stop.cancelled() => return,
            next = heard.recv() => next,
        };
        // The operator is stopping.
        let Some(next) = next else { return };
        if matches!(&next, Heard::Own(ballot, _) if !turn.may_act_on(ballot)) {
            continue;
        }
        for event in intake.hear(next) {
            tokio::select! {
                () = stop.cancelled() => return,
                sent = events.send(event) => if sent.is_err() { return },
            }
        }
    }
}

/// A batch that this operator voted on.
struct VotedBatch {
    /// The first vote, which contains the batch, and the votes on parts of it.
    votes: Vec<Arc<Ballot>>,
    until: Deadline,
    is_forwarded: bool,
}

struct Intake {
    own: PeerId,
    batches: HashMap<BatchId, VotedBatch>,
    /// The batches that others voted on before this operator did.
    wanted: HashSet<BatchId>,
}

impl Intake {
    fn new(own: PeerId) -> Self {
        Self { own, batches: HashMap::new(), wanted: HashSet::new() }
    }

    fn hear(&mut self, heard: Heard) -> Vec<Event> {
        match heard {
            Heard::Own(ballot, until) => self.record_own_vote(ballot, until),
            Heard::Gossiped(batch, bytes, from, role) => {
                let mut events = self.forward_batch(batch);
                let token = MessageToken::detached();
                events.push(Event::Gossip { topic: Topic::Votes, bytes, from, role, token });
                events
            }
            Heard::Direct { bytes, from, role, reply } => {
                let Ok(vote) = Vote::decode(&bytes) else {
                    reply.refuse(VoteRefusal::Malformed);
                    return Vec::new();
                };
                let mut events = self.forward_batch(vote.batch);
                events.push(Event::Vote { bytes, from, role, reply });
                events
            }
        }
    }

    fn record_own_vote(&mut self, ballot: Arc<Ballot>, until: Deadline) -> Vec<Event> {
        self.batches.retain(|_, voted| !voted.until.expired());
        let id = ballot.id;
        if let Some(voted) = self.batches.get_mut(&id) {
            if voted.is_forwarded {
                return vec![gossip(Topic::Votes, ballot.bytes.clone(), self.own)];
            }
            voted.votes.push(ballot);
            return Vec::new();
        }
        if self.batches.len() >= MAX_BATCHES {
            metrics::counter!("ditto_operator_standby_dropped_total", "what" => "batch").increment(1);
            return Vec::new();
        }
        self.batches.insert(id, VotedBatch { votes: vec![ballot], until, is_forwarded: false });
        if self.wanted.remove(&id) { self.forward_batch(id) } else { Vec::new() }
    }

    /// Returns the batch and our own votes on it as events, unless they were passed on before.
    fn forward_batch(&mut self, id: BatchId) -> Vec<Event> {
        let Some(voted) = self.batches.get_mut(&id) else {
            // The pipeline keeps the vote until the batch follows, after this operator has judged it.
            if self.wanted.len() >= MAX_WANTED {
                self.wanted.clear();
            }
            self.wanted.insert(id);
            return Vec::new();
        };
        if std::mem::replace(&mut voted.is_forwarded, true) {
            return Vec::new();
        }
        let Some(batch) = voted.votes.first().and_then(|vote| encode_batch(&vote.batch).ok()) else {
            return Vec::new();
        };
        let votes = voted.votes.iter().map(|vote| gossip(Topic::Votes, vote.bytes.clone(), self.own));
        std::iter::once(gossip(Topic::Proposals, batch, self.own)).chain(votes).collect()
    }
}

/// Wraps our own message as gossip, which the pipeline expects.
fn gossip(topic: Topic, bytes: Vec<u8>, from: PeerId) -> Event {
    // The bytes name the author; the forwarder is this node.
    Event::Gossip { topic, bytes, from, role: Role::Operator([0; 20]), token: MessageToken::detached() }
}

#[cfg(test)]
mod tests;
