//! Gossip and direct votes, in both directions.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use ditto_protocol::proposal::MAX_BATCHES;
use libp2p::request_response::{OutboundFailure, OutboundRequestId, ResponseChannel};
use libp2p::{PeerId, gossipsub};
use tokio::sync::oneshot;

use super::Service;
use super::table::Peer;
use crate::behaviour::MAX_STREAMS;
use crate::gossip::{Acceptance, Judged, MessageToken, Pending, Topic};
use crate::handle::{Command, Event, PublishError, SendError};
use crate::vote::{self, Answered, VoteReceipt, VoteRefusal, VoteReply};

/// Most votes in flight to one peer: half of the streams, because the peer's own votes need the others. An operator
/// casts as many at once.
const MAX_VOTES_TO_ONE: usize = MAX_STREAMS / 2;

/// Ban of a peer that keeps sending more than twice its rate limit, or invalid messages. Refusing a message costs
/// less than processing it, and a disconnected peer costs nothing.
const FLOOD_BAN: Duration = Duration::from_secs(60);

/// Our votes in flight.
#[derive(Debug, Default)]
pub(super) struct VotesOut {
    next: u64,
    /// Calls of [`Network::send_vote`] that wait for a result.
    calls: HashMap<u64, Call>,
    /// The requests that belong to them.
    requests: HashMap<OutboundRequestId, Request>,
}

#[derive(Debug)]
struct Call {
    reply: oneshot::Sender<Result<VoteReceipt, SendError>>,
    /// Requests without an answer.
    open: usize,
    /// The vote goes to all collectors, but only the aggregator's answer counts: a standby might withhold it.
    to_all_collectors: bool,
    /// The error so far.
    failed: Option<SendError>,
}

#[derive(Debug)]
struct Request {
    call: u64,
    peer: PeerId,
    /// The receiver is the network's aggregator.
    to_aggregator: bool,
    since: Instant,
}

fn count_dropped(what: &'static str, reason: &'static str) {
    metrics::counter!("ditto_p2p_dropped_total", "what" => what, "reason" => reason).increment(1);
}

impl Service {
    pub(super) fn on_command(&mut self, command: Command) {
        match command {
            Command::Publish { topic, bytes, reply } => {
                let outcome = self.publish(topic, bytes);
                // The caller may have stopped waiting; the message is sent anyway.
                reply.send(outcome).ok();
            }
            Command::Vote { to, bytes, reply } => self.send_vote(to, bytes, reply),
        }
    }

    fn publish(&mut self, topic: Topic, bytes: Vec<u8>) -> Result<(), PublishError> {
        let size = bytes.len();
        let published = if self.peers.values().any(|peer| peer.announced) {
            self.swarm.behaviour_mut().gossip.publish(topic.name(&self.realm), bytes)
        } else {
            // Peers may be connected that have not admitted us: they would ignore the message.
            Err(gossipsub::PublishError::NoPeersSubscribedToTopic)
        };
        let outcome = match published {
            Ok(_) => Ok(()),
            Err(gossipsub::PublishError::Duplicate) => Err(PublishError::Duplicate),
            Err(gossipsub::PublishError::NoPeersSubscribedToTopic) => Err(PublishError::NoPeers),
            Err(gossipsub::PublishError::MessageTooLarge) => {
                Err(PublishError::TooLarge { size, max: topic.max_bytes(self.config.max_message_bytes) })
            }
            Err(_) => Err(PublishError::Busy),
        };
        let label = match outcome {
            Ok(()) => "published",
            Err(PublishError::Duplicate) => "publish_duplicate",
            Err(PublishError::NoPeers) => "publish_no_peers",
            Err(_) => "publish_failed",
        };
        metrics::counter!("ditto_p2p_messages_total", "topic" => topic.label(), "verdict" => label).increment(1);
        outcome
    }

    pub(super) fn on_gossip(&mut self, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source, message_id, message } => {
                let Some(topic) = self.topics.get(&message.topic).copied() else { return };
                let bytes = message.data.len();
                let pending = Pending { topic, id: message_id, source: propagation_source, bytes };
                self.on_message(pending, message.data);
            }
            gossipsub::Event::SlowPeer { peer_id, .. } => count_slow_peer(peer_id),
            _ => {}
        }
    }

    fn on_message(&mut self, message: Pending, bytes: Vec<u8>) {
        let Some((role, peer)) = self.peers.get_mut(&message.source).and_then(Peer::admitted_mut) else {
            // Unreachable, because gossipsub's blacklist comes first; an unadmitted peer would still be ignored.
            count_dropped("gossip", "not_authenticated");
            return self.report_verdict(Judged { message, verdict: Acceptance::Ignore });
        };
        let now = Instant::now();
        if !peer.gossip.take(now) {
            count_dropped("gossip", "rate_limited");
            if !peer.excess_gossip.take(now) {
                self.ban(message.source, FLOOD_BAN, "flood");
            }
            return self.report_verdict(Judged { message, verdict: Acceptance::Ignore });
        }
        if bytes.len() > message.topic.max_bytes(self.config.max_message_bytes) {
            return self.report_verdict(Judged { message, verdict: Acceptance::Reject });
        }
        // The size of the largest proposal, so that one peer cannot fill the memory that all share.
        if peer.held_bytes.saturating_add(bytes.len()) > MAX_BATCHES.saturating_mul(self.config.max_message_bytes) {
            count_dropped("gossip", "too_many_pending");
            return self.report_verdict(Judged { message, verdict: Acceptance::Ignore });
        }
        let Ok(event_permit) = self.events.clone().try_reserve_owned() else {
            count_dropped("gossip", "queue_full");
            return self.report_verdict(Judged { message, verdict: Acceptance::Ignore });
        };
        let Ok(permit) = self.verdict_sender.clone().try_reserve_owned() else {
            count_dropped("gossip", "too_many_pending");
            return self.report_verdict(Judged { message, verdict: Acceptance::Ignore });
        };
        peer.held_bytes += bytes.len();
        let topic = message.topic;
        metrics::counter!("ditto_p2p_messages_total", "topic" => topic.label(), "verdict" => "delivered").increment(1);
        let from = message.source;
        event_permit.send(Event::Gossip { topic, bytes, from, role, token: MessageToken::new(permit, message) });
    }

    pub(super) fn on_verdict(&mut self, mut judged: Judged) {
        // If the peer reconnected, the new connection is credited with the old one's bytes.
        if let Some(peer) = self.peers.get_mut(&judged.message.source) {
            peer.held_bytes = peer.held_bytes.saturating_sub(judged.message.bytes);
        }
        // Forwarded votes count against our own rate limit at the receiver, and anyone can forge them. Cap what we
        // forward, so that a flood cannot get this node banned.
        let unproven = judged.verdict == Acceptance::Accept && judged.message.topic == Topic::Votes;
        if unproven && !self.votes_passed_on.take(Instant::now()) {
            count_dropped("vote_passed_on", "rate_limited");
            judged.verdict = Acceptance::Ignore;
        }
        self.report_verdict(judged);
    }

    /// Records a message that no honest peer sends. Repeated violations get a peer banned long before its rate
    /// limit would: invalid messages cost as much to process as valid ones.
    fn record_fault(&mut self, from: PeerId) {
        // A banned peer has no role any more, but messages that it sent before still arrive.
        let Some((_, peer)) = self.peers.get_mut(&from).and_then(Peer::admitted_mut) else { return };
        if !peer.faults.take(Instant::now()) {
            self.ban(from, FLOOD_BAN, "flood");
        }
    }

    /// Passes the verdict to gossipsub.
    fn report_verdict(&mut self, Judged { message, verdict }: Judged) {
        if verdict == Acceptance::Reject {
            self.record_fault(message.source);
        }
        let gossip = &mut self.swarm.behaviour_mut().gossip;
        let in_time = gossip.report_message_validation_result(&message.id, &message.source, verdict.into());
        let label = if in_time { verdict.label() } else { "late" };
        let topic = message.topic.label();
        metrics::counter!("ditto_p2p_messages_total", "topic" => topic, "verdict" => label).increment(1);
    }

    /// Handles a direct vote.
    pub(super) fn on_vote(&mut self, from: PeerId, bytes: Vec<u8>, channel: ResponseChannel<Vec<u8>>) {
        let Some((role, peer)) = self.peers.get_mut(&from).and_then(Peer::admitted_mut) else {
            return self.on_answered(Answered { from, channel, answer: Err(VoteRefusal::NotAuthenticated) });
        };
        let now = Instant::now();
        if !peer.votes.take(now) {
            if !peer.excess_votes.take(now) {
                self.ban(from, FLOOD_BAN, "flood");
            }
            return self.on_answered(Answered { from, channel, answer: Err(VoteRefusal::RateLimited) });
        }
        let Ok(event_permit) = self.events.clone().try_reserve_owned() else {
            count_dropped("vote", "queue_full");
            return self.on_answered(Answered { from, channel, answer: Err(VoteRefusal::Busy) });
        };
        let Ok(permit) = self.answer_sender.clone().try_reserve_owned() else {
            count_dropped("vote", "too_many_pending");
            return self.on_answered(Answered { from, channel, answer: Err(VoteRefusal::Busy) });
        };
        event_permit.send(Event::Vote { bytes, from, role, reply: VoteReply::new(permit, from, channel) });
    }

    pub(super) fn on_answered(&mut self, Answered { from, channel, answer }: Answered) {
        if answer == Err(VoteRefusal::Malformed) {
            self.record_fault(from);
        }
        let outcome = vote::label(&answer);
        metrics::counter!("ditto_p2p_votes_total", "direction" => "in", "outcome" => outcome).increment(1);
        // Fails when the sender is gone or has stopped waiting; it will send the vote again or gossip it.
        self.swarm.behaviour_mut().votes.send_response(channel, vote::encode(answer)).ok();
    }

    fn send_vote(
        &mut self,
        to: Option<[u8; 20]>,
        bytes: Vec<u8>,
        reply: oneshot::Sender<Result<VoteReceipt, SendError>>,
    ) {
        if reply.is_closed() {
            return count_dropped("vote_out", "abandoned");
        }
        let wanted = |peer: &Peer| match (peer.announced_role(), to) {
            (Some(role), Some(address)) => role.address() == address,
            (Some(role), None) => role.collects(),
            (None, _) => false,
        };
        let targets: Vec<_> =
            self.peers.iter().filter(|(_, peer)| wanted(peer)).map(|(id, peer)| (*id, peer.votes_out)).collect();
        if targets.is_empty() {
            return finish_vote(reply, Err(SendError::NotConnected));
        }
        let room = self.config.max_votes_in_flight.saturating_sub(self.votes_out.requests.len());
        let targets: Vec<_> =
            targets.into_iter().filter(|(_, out)| *out < MAX_VOTES_TO_ONE).map(|(id, _)| id).take(room).collect();
        if targets.is_empty() {
            return finish_vote(reply, Err(SendError::Busy));
        }
        let call = self.votes_out.next;
        self.votes_out.next = call.wrapping_add(1);
        let open = targets.len();
        self.votes_out.calls.insert(call, Call { reply, open, to_all_collectors: to.is_none(), failed: None });
        for peer in targets {
            let id = self.swarm.behaviour_mut().votes.send_request(&peer, bytes.clone());
            let mut to_aggregator = false;
            if let Some(entry) = self.peers.get_mut(&peer) {
                entry.votes_out += 1;
                to_aggregator = entry.role.is_some_and(|role| role.is_aggregator());
            }
            self.votes_out.requests.insert(id, Request { call, peer, to_aggregator, since: Instant::now() });
        }
    }

    pub(super) fn on_vote_answer(&mut self, id: OutboundRequestId, bytes: &[u8]) {
        self.vote_done(id, vote::decode(bytes).map_err(SendError::Refused));
    }

    pub(super) fn on_vote_failure(&mut self, id: OutboundRequestId, error: &OutboundFailure) {
        let error = match error {
            OutboundFailure::Timeout => SendError::Silent,
            // The receiver closed the stream: it timed out first, or had no stream left.
            OutboundFailure::Io(error) if error.kind() == std::io::ErrorKind::UnexpectedEof => SendError::Silent,
            other => SendError::Connection(other.to_string()),
        };
        self.vote_done(id, Err(error));
    }

    /// Handles the result of one request. The call ends when a receiver that counts has the vote, or no request is
    /// left.
    fn vote_done(&mut self, id: OutboundRequestId, outcome: Result<VoteReceipt, SendError>) {
        let Some(Request { call: number, peer, to_aggregator, since }) = self.votes_out.requests.remove(&id) else {
            return;
        };
        if let Some(entry) = self.peers.get_mut(&peer) {
            entry.votes_out = entry.votes_out.saturating_sub(1);
        }
        metrics::histogram!("ditto_p2p_vote_round_trip_seconds").record(since.elapsed().as_secs_f64());
        let Some(call) = self.votes_out.calls.get_mut(&number) else { return };
        call.open -= 1;
        let counts = to_aggregator || !call.to_all_collectors;
        let outcome = match outcome {
            Ok(receipt) if counts => Ok(receipt),
            // A standby has it; the aggregator may not.
            Ok(_) => Err(call.failed.clone().unwrap_or(SendError::NotConnected)),
            Err(error) => {
                if counts {
                    call.failed = Some(error);
                }
                Err(call.failed.clone().unwrap_or(SendError::NotConnected))
            }
        };
        if (outcome.is_ok() || call.open == 0)
            && let Some(call) = self.votes_out.calls.remove(&number)
        {
            finish_vote(call.reply, outcome);
        }
    }
}

fn finish_vote(reply: oneshot::Sender<Result<VoteReceipt, SendError>>, outcome: Result<VoteReceipt, SendError>) {
    let label = match &outcome {
        Ok(receipt) => vote::label(&Ok(*receipt)),
        Err(SendError::Refused(why)) => vote::label(&Err(*why)),
        Err(SendError::NotConnected) => "not_connected",
        Err(SendError::Busy) => "too_many_under_way",
        Err(SendError::Silent) => "silent",
        Err(_) => "connection",
    };
    metrics::counter!("ditto_p2p_votes_total", "direction" => "out", "outcome" => label).increment(1);
    // The caller may have stopped waiting.
    reply.send(outcome).ok();
}

/// gossipsub drops messages to a peer that does not read them, and reports this once per heartbeat.
fn count_slow_peer(peer: PeerId) {
    metrics::counter!("ditto_p2p_slow_peers_total").increment(1);
    tracing::debug!(%peer, "peer does not keep up with gossip");
}

#[cfg(test)]
mod tests {
    use ditto_telemetry::measured;

    use super::*;

    #[test_fork::test]
    fn a_slow_gossip_peer_is_counted() {
        let counted = || measured("ditto_p2p_slow_peers_total", &[]);
        let before = counted();
        count_slow_peer(PeerId::random());
        assert!(counted() > before);
    }
}
