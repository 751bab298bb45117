//! Lets two processes with one consensus key find out about each other, although neither can dial the other.
//!
//! A node that has admitted both runs a round for each of them, and repeats it while both are connected. It fetches a challenge
//! from one, has the other sign it, and returns the [proof](crate::copy_proof). A crashed process signs nothing, so its
//! lingering connection does not affect its successor.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::keccak256;
use libp2p::request_response::{self, Message, OutboundRequestId, ResponseChannel};
use libp2p::{Multiaddr, PeerId};
use tokio::task::{JoinError, JoinSet};

use super::Service;
use super::table::Peer;
use crate::auth::{Claim, ClaimKind, Ends, Refusal, Role};
use crate::copy_proof::{self, Challenge, Request};
use crate::handle::PeerInfo;

/// The pause between two rounds. A round takes three of the five requests that a peer accepts in a second.
const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// A proof counts for this long after its challenge, so two rounds in a row may fail.
const PROOF_LIFETIME: Duration = Duration::from_secs(7);
/// Most signatures that are made or checked at once.
const MAX_TASKS: usize = 16;

#[derive(Default)]
pub(super) struct Copies {
    /// The operators that are admitted under several peer ids.
    duplicated: HashSet<Role>,
    /// This node's unanswered requests in its rounds for other operators.
    requests: HashMap<OutboundRequestId, Awaited>,
    pub tasks: JoinSet<Finished>,
    /// The copy of this operator with the latest proof, and the time at which that expires.
    proven: Option<(PeerInfo, Instant)>,
}

/// The response that a round waits for.
enum Awaited {
    Challenge,
    Signature { verifier: PeerId },
}

/// The result of a task on a blocking thread.
pub(super) enum Finished {
    Signed { channel: ResponseChannel<Vec<u8>>, signature: Vec<u8> },
    Checked { copy: PeerId, address: Multiaddr, expires: Instant, verdict: Result<Role, Refusal> },
}

// The side of the common peer, which relays the proofs.
impl Service {
    /// Records which operators have several processes among the admitted peers.
    pub(super) fn find_duplicated_operators(&mut self) {
        let mut seen = HashSet::new();
        self.copies.duplicated.clear();
        for role in self.peers.values().filter_map(Peer::operator) {
            if !seen.insert(role) {
                self.copies.duplicated.insert(role);
            }
        }
    }

    /// Starts the rounds that are due.
    pub(super) fn start_rounds(&mut self, now: Instant) {
        for (peer, entry) in &mut self.peers {
            let has_copy = entry.operator().is_some_and(|role| self.copies.duplicated.contains(&role));
            if has_copy && entry.next_round <= now {
                entry.next_round = now + ROUND_INTERVAL;
                let request = self.swarm.behaviour_mut().copies.send_request(peer, Request::Challenge.encode());
                self.copies.requests.insert(request, Awaited::Challenge);
            }
        }
    }

    fn on_response(&mut self, peer: PeerId, request: OutboundRequestId, response: Vec<u8>) {
        let Some(awaited) = self.copies.requests.remove(&request) else { return };
        let Some(entry) = self.peers.get(&peer) else { return };
        let Some(role) = entry.operator() else { return };
        let protocol = &mut self.swarm.behaviour_mut().copies;
        match awaited {
            Awaited::Challenge => {
                let Ok(challenge) = Challenge::try_from(response) else { return };
                let sign = Request::Sign { verifier: peer, challenge }.encode();
                for (other, entry) in &self.peers {
                    if *other != peer && entry.operator() == Some(role) {
                        let request = protocol.send_request(other, sign.clone());
                        self.copies.requests.insert(request, Awaited::Signature { verifier: peer });
                    }
                }
            }
            Awaited::Signature { verifier } => {
                if self.peers.contains_key(&verifier) {
                    let proof = Request::Proof { copy: peer, address: entry.address.clone(), signature: response };
                    protocol.send_request(&verifier, proof.encode());
                }
            }
        }
    }

    pub(super) fn on_copy_event(&mut self, event: request_response::Event<Vec<u8>, Vec<u8>>) {
        use request_response::Event;
        match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                self.on_request(peer, &request, channel);
            }
            Event::Message { peer, message: Message::Response { request_id, response }, .. } => {
                self.on_response(peer, request_id, response);
            }
            Event::OutboundFailure { peer, request_id, error, .. } => {
                tracing::debug!(%peer, %error, "no answer in the check for copies of an operator");
                self.copies.requests.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}

// The side of the operator's processes, which sign and check the proofs.
impl Service {
    fn on_request(&mut self, peer: PeerId, bytes: &[u8], channel: ResponseChannel<Vec<u8>>) {
        let now = Instant::now();
        let Some(entry) = self.peers.get_mut(&peer) else { return };
        if entry.role.is_none() || self.identity.kind() != ClaimKind::Consensus {
            return;
        }
        if !entry.requests.take(now) || self.copies.tasks.len() >= MAX_TASKS {
            return;
        }
        match Request::decode(bytes) {
            Some(Request::Challenge) => {
                let challenge: Challenge = rand::random();
                entry.challenge = Some((challenge, now));
                self.respond(channel, challenge.to_vec());
            }
            Some(Request::Sign { verifier, challenge }) => self.sign(verifier, &challenge, channel),
            Some(Request::Proof { copy, address, signature }) => {
                self.check(peer, copy, address, signature);
                self.respond(channel, Vec::new());
            }
            None => tracing::debug!(%peer, "malformed request in the check for copies of an operator"),
        }
    }

    fn sign(&mut self, verifier: PeerId, challenge: &Challenge, channel: ResponseChannel<Vec<u8>>) {
        // Otherwise a peer could return this process's own signature to it as a proof.
        if verifier == self.local {
            return;
        }
        let message = copy_proof::message(&self.realm, Ends { from: &self.local, to: &verifier }, challenge);
        let identity = Arc::clone(&self.identity);
        self.copies.tasks.spawn_blocking(move || {
            let signature = identity.sign_message(&message).unwrap_or_default();
            Finished::Signed { channel, signature }
        });
    }

    /// Checks a proof against this process's own key, and the last challenge that it gave to `relay`.
    fn check(&mut self, relay: PeerId, copy: PeerId, address: Multiaddr, signature: Vec<u8>) {
        let Some((challenge, issued)) = self.peers.get(&relay).and_then(|entry| entry.challenge) else { return };
        let message = copy_proof::message(&self.realm, Ends { from: &copy, to: &self.local }, &challenge);
        let key = self.identity.consensus_key();
        let claim = Claim { kind: ClaimKind::Consensus, key, binding: keccak256(message).0, signature };
        let admission = Arc::clone(&self.admission);
        self.copies.tasks.spawn_blocking(move || {
            let verdict = admission.admit(&claim);
            Finished::Checked { copy, address, expires: issued + PROOF_LIFETIME, verdict }
        });
    }

    pub(super) fn on_copy_task(&mut self, finished: Result<Finished, JoinError>) {
        match finished {
            Ok(Finished::Signed { channel, signature }) => self.respond(channel, signature),
            Ok(Finished::Checked { copy, address, expires, verdict: Ok(role) }) => {
                let last_expiry = self.copies.proven.as_ref().map(|(_, expires)| *expires);
                if Instant::now() < expires && last_expiry < Some(expires) {
                    self.copies.proven = Some((PeerInfo { peer_id: copy, role, address }, expires));
                    self.publish_peers_and_copy();
                }
            }
            Ok(Finished::Checked { copy, verdict: Err(refusal), .. }) => {
                tracing::debug!(%copy, %refusal, "invalid proof of a copy of this operator");
            }
            Err(error) => tracing::error!(%error, "the check for copies of this operator failed"),
        }
    }

    /// Forgets a copy whose last proof has expired.
    pub(super) fn expire_copy(&mut self, now: Instant) {
        if self.copies.proven.take_if(|(_, expires)| *expires <= now).is_some() {
            self.publish_peers_and_copy();
        }
    }

    pub(super) fn publish_peers_and_copy(&self) {
        let copy = self.copies.proven.as_ref().map(|(copy, _)| copy);
        let all = self.snapshot.borrow().iter().chain(copy).cloned().collect();
        self.peers_and_copy.send_replace(all);
    }

    fn respond(&mut self, channel: ResponseChannel<Vec<u8>>, response: Vec<u8>) {
        // Fails when the peer is gone.
        self.swarm.behaviour_mut().copies.send_response(channel, response).ok();
    }
}
