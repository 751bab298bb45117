//! Admission: sends, judges and answers claims.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::{OutboundFailure, ResponseChannel};

use super::Service;
use super::table::snapshot;
use crate::auth::{self, Claim, Ends, Refusal, Role};
use crate::gossip;
use crate::handle::{Event, OthersRules};

/// Most claims judged at once; each costs a signature check.
const MAX_JUDGEMENTS: usize = 16;
/// Time for a refused peer to read the reason before it is disconnected.
const GRACE: Duration = Duration::from_millis(500);
/// Pause between two attempts to be admitted over one connection.
const CLAIM_AGAIN: Duration = Duration::from_secs(1);

/// The result of judging a claim.
#[derive(Debug)]
pub(super) struct Judgement {
    peer: PeerId,
    claim: Claim,
    verdict: Result<Role, Refusal>,
    /// Answers the claim; `None` at a recheck, which no peer requested.
    channel: Option<ResponseChannel<Vec<u8>>>,
}

impl Service {
    /// Sends our claim to a peer. The first time, it must be signed, because it is valid only for this connection.
    pub(super) fn send_claim(&mut self, peer: PeerId) {
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        entry.claimed_at = Instant::now();
        entry.claim_pending = true;
        if let Some(claim) = &entry.own_claim {
            self.swarm.behaviour_mut().auth.send_request(&peer, claim.clone());
            return;
        }
        let realm = self.realm.clone();
        let local = self.local;
        let identity = Arc::clone(&self.identity);
        self.claims.spawn_blocking(move || {
            let ends = Ends { from: &local, to: &peer };
            (peer, realm.own_claim(ends, identity.as_ref()))
        });
    }

    /// Our claim is signed. If signing failed, the peer gets no claim, disconnects us after its timeout, and both
    /// sides retry.
    pub(super) fn on_own_claim(&mut self, signed: Option<(PeerId, Option<Vec<u8>>)>) {
        let Some((peer, Some(claim))) = signed else {
            return tracing::error!("cannot sign a claim with the node's key; a peer will not admit this node");
        };
        if let Some(entry) = self.peers.get_mut(&peer) {
            entry.own_claim = Some(claim.clone());
            self.swarm.behaviour_mut().auth.send_request(&peer, claim);
        }
    }

    /// Resends claims that were not answered, or answered *busy*.
    pub(super) fn send_claims_again(&mut self, now: Instant) {
        let waiting = self.peers.iter().filter(|(_, peer)| {
            !peer.accepted && !peer.claim_pending && now.saturating_duration_since(peer.claimed_at) >= CLAIM_AGAIN
        });
        let waiting: Vec<_> = waiting.map(|(peer, _)| *peer).collect();
        for peer in waiting {
            self.send_claim(peer);
        }
    }

    /// Handles a peer's claim.
    pub(super) fn on_claim(&mut self, peer: PeerId, bytes: &[u8], channel: ResponseChannel<Vec<u8>>) {
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        if !entry.requests.take(Instant::now()) {
            return self.answer_claim(peer, Some(channel), Err(Refusal::Busy));
        }
        // Any peer may connect to this node, and a saved address may belong to another network by now.
        if entry.dialled
            && let Some(realm) = self.realm.claimed_realm(bytes)
            && (realm == self.realm.network || self.book.is_bootstrap(&peer))
        {
            let rules = if realm == self.realm.network { OthersRules::Same } else { OthersRules::Other(realm) };
            self.others_rules.send_if_modified(|current| {
                let changed = *current != rules;
                *current = rules;
                changed
            });
        }
        let claim = match self.realm.read_claim(Ends { from: &peer, to: &self.local }, bytes) {
            Ok(claim) => claim,
            Err(refusal) => return self.answer_claim(peer, Some(channel), Err(refusal)),
        };
        if entry.role.is_some() && entry.claim.as_ref() == Some(&claim) {
            return self.answer_claim(peer, Some(channel), Ok(()));
        }
        if entry.judging || self.judgements.len() >= MAX_JUDGEMENTS {
            return self.answer_claim(peer, Some(channel), Err(Refusal::Busy));
        }
        entry.judging = true;
        self.judge(peer, claim, Some(channel));
    }

    fn judge(&mut self, peer: PeerId, claim: Claim, channel: Option<ResponseChannel<Vec<u8>>>) {
        let admission = Arc::clone(&self.admission);
        self.judgements.spawn(async move {
            let judged = claim.clone();
            let verdict = tokio::task::spawn_blocking(move || admission.admit(&judged)).await;
            let verdict = verdict.unwrap_or_else(|error| {
                tracing::error!(%peer, %error, "the admission check failed");
                Err(Refusal::Busy)
            });
            Judgement { peer, claim, verdict, channel }
        });
    }

    pub(super) fn on_judgement(&mut self, judgement: Option<Judgement>) {
        let Some(Judgement { peer, claim, verdict, channel }) = judgement else { return };
        self.continue_recheck();
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        entry.judging = false;
        let recheck = channel.is_none();
        if recheck && (entry.claim.as_ref() != Some(&claim) || verdict == Err(Refusal::Busy)) {
            // The peer was admitted again in the meantime, or nothing was decided.
            return;
        }
        match verdict.and_then(|role| self.admit(peer, role, claim)) {
            Ok(()) => self.answer_claim(peer, channel, Ok(())),
            Err(refusal) => {
                self.demote(peer);
                self.answer_claim(peer, channel, Err(refusal));
            }
        }
    }

    /// Admits a peer, unless it is banned or there is no free slot.
    fn admit(&mut self, peer: PeerId, role: Role, claim: Claim) -> Result<(), Refusal> {
        let now = Instant::now();
        if self.bans.peer_is_banned(&peer, now) || self.bans.operator_is_banned(&role.address(), now) {
            return Err(Refusal::Banned);
        }
        let mut others: Vec<_> = self
            .peers
            .iter()
            .filter(|(id, other)| **id != peer && other.role.is_some())
            .map(|(id, other)| (other.since, *id, other.role))
            .collect();
        // A bootstrap node always gets a slot: without it there is no network.
        if others.len() >= self.config.max_peers && !self.book.is_bootstrap(&peer) {
            return Err(Refusal::Busy);
        }
        others.retain(|(_, _, other)| other.is_some_and(|other| other.address() == role.address()));
        if others.len() >= self.config.max_peers_per_operator
            && let Some((_, oldest, _)) = others.iter().min_by_key(|(since, ..)| *since)
        {
            tracing::warn!(%peer, %role, replaced = %oldest, "an operator is connected under too many peer ids; disconnecting the oldest");
            let oldest = *oldest;
            self.demote(oldest);
            self.disconnect(oldest, "replaced");
        }
        let Some(entry) = self.peers.get_mut(&peer) else { return Ok(()) };
        if entry.role != Some(role) && entry.announced {
            // Same key, new role: withdraw the old announcement first.
            self.demote(peer);
        }
        if let Some(entry) = self.peers.get_mut(&peer) {
            entry.role = Some(role);
            entry.claim = Some(claim);
            gossip::unmute(&mut self.swarm.behaviour_mut().gossip, &peer);
            self.announce(peer);
        }
        Ok(())
    }

    fn answer_claim(&mut self, peer: PeerId, channel: Option<ResponseChannel<Vec<u8>>>, answer: Result<(), Refusal>) {
        let outcome = answer.map_or_else(Refusal::label, |()| "admitted");
        metrics::counter!("ditto_p2p_claims_total", "outcome" => outcome).increment(1);
        if let Err(refusal) = answer
            && refusal != Refusal::Busy
            && let Some(entry) = self.peers.get_mut(&peer)
        {
            // An operator that waits for voting power tries again and again.
            if refusal == Refusal::UnknownKey {
                tracing::debug!(%peer, address = %entry.address, "peer not admitted: {refusal}");
            } else {
                tracing::info!(%peer, address = %entry.address, "peer not admitted: {refusal}");
            }
            entry.deadline = entry.deadline.min(Instant::now() + GRACE);
        }
        if let Some(channel) = channel {
            // Fails when the peer is gone, which needs no answer.
            self.swarm.behaviour_mut().auth.send_response(channel, auth::encode_answer(answer)).ok();
        }
    }

    /// Handles the answer to our claim.
    pub(super) fn on_claim_answer(&mut self, peer: PeerId, bytes: &[u8]) {
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        entry.claim_pending = false;
        match auth::decode_answer(bytes) {
            Ok(()) => {
                entry.accepted = true;
                self.last_refusal = None;
                self.announce(peer);
            }
            Err(Refusal::Busy) => {}
            Err(refusal) => {
                // An operator that waits for voting power is refused at every attempt, for days.
                if self.last_refusal.replace(refusal) == Some(refusal) {
                    tracing::debug!(%peer, address = %entry.address, "this node is still not admitted: {refusal}");
                } else {
                    tracing::warn!(%peer, address = %entry.address, "this node is not admitted by a peer: {refusal}");
                }
                entry.deadline = entry.deadline.min(Instant::now() + GRACE);
            }
        }
    }

    pub(super) fn on_claim_failure(&mut self, peer: PeerId, error: &OutboundFailure) {
        if let Some(entry) = self.peers.get_mut(&peer) {
            entry.claim_pending = false;
            tracing::debug!(%peer, %error, "claim not answered");
        }
    }

    /// Announces the peer to the application once both sides have admitted each other.
    fn announce(&mut self, peer: PeerId) {
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        let Some(role) = entry.role else { return };
        if !entry.accepted || entry.announced {
            return;
        }
        entry.announced = true;
        tracing::info!(%peer, %role, address = %entry.address, "peer admitted");
        self.record_addresses(peer);
        let peers = &self.peers;
        self.book.forget_earlier_ids(&peer, role, |other| peers.contains_key(other));
        self.on_peers_changed();
        self.emit(Event::PeerAdmitted { peer, role });
        self.check_liveness(peer);
        self.start_rounds(Instant::now());
    }

    /// Revokes a peer's admission immediately; the caller handles its connection.
    pub(super) fn demote(&mut self, peer: PeerId) {
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        let former_role = entry.announced_role();
        entry.role = None;
        entry.claim = None;
        entry.announced = false;
        gossip::mute(&mut self.swarm.behaviour_mut().gossip, &peer);
        if let Some(role) = former_role {
            // It gets only the grace period, not the time that a new peer has to authenticate.
            entry.deadline = Instant::now() + GRACE;
            tracing::info!(%peer, %role, "peer no longer admitted");
            self.on_peers_changed();
            self.emit(Event::PeerLost { peer, role });
        }
    }

    /// Queues all admitted peers for another check.
    pub(super) fn start_recheck(&mut self) {
        self.recheck = self.peers.iter().filter(|(_, peer)| peer.claim.is_some()).map(|(peer, _)| *peer).collect();
        self.continue_recheck();
    }

    /// Judges queued peers again. It uses half of [`MAX_JUDGEMENTS`], so that new peers are still judged.
    fn continue_recheck(&mut self) {
        while self.judgements.len() < MAX_JUDGEMENTS / 2 {
            let Some(peer) = self.recheck.pop_front() else { return };
            if let Some(claim) = self.peers.get(&peer).and_then(|peer| peer.claim.clone()) {
                self.judge(peer, claim, None);
            }
        }
    }

    /// Updates everything that is derived from the admitted peers. Must be called whenever they change.
    pub(super) fn on_peers_changed(&mut self) {
        self.find_duplicated_operators();
        let peers = snapshot(self.peers.iter());
        // An operator that starts again has a new peer id, and its old connection may last for some seconds.
        let count = |wanted: fn(&Role) -> bool| {
            let wanted = peers.iter().filter(|peer| wanted(&peer.role));
            wanted.map(|peer| peer.role.address()).collect::<HashSet<_>>().len() as f64
        };
        metrics::gauge!("ditto_p2p_peers", "role" => "aggregator").set(count(Role::is_aggregator));
        metrics::gauge!("ditto_p2p_peers", "role" => "standby").set(count(|role| matches!(role, Role::Standby(_))));
        metrics::gauge!("ditto_p2p_peers", "role" => "operator").set(count(|role| matches!(role, Role::Operator(_))));
        self.snapshot.send_replace(peers);
        self.publish_peers_and_copy();
    }
}
