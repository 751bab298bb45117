//! The service's state of each connected peer.

use std::sync::Arc;
use std::time::Instant;

use libp2p::{Multiaddr, PeerId};

use crate::auth::{Claim, Role};
use crate::config::P2pConfig;
use crate::copy_proof::Challenge;
use crate::handle::PeerInfo;
use crate::limits::Bucket;

/// Requests other than votes (claims, peer lists) accepted from one peer per second.
const REQUESTS_PER_SECOND: u32 = 5;
/// Invalid messages accepted from one peer per second, with a burst of twice as many; an honest peer sends none.
const FAULTS_PER_SECOND: u32 = 16;

#[derive(Debug)]
pub(super) struct Peer {
    /// The time of its connection.
    pub since: Instant,
    /// When to disconnect it, unless both sides have admitted each other by then.
    pub deadline: Instant,
    pub address: Multiaddr,
    /// Whether we dialled it, so that `address` can be dialled again.
    pub dialled: bool,
    /// The addresses at which it probably listens, the likeliest first.
    pub listens: Vec<Multiaddr>,

    /// Its role, once admitted here.
    pub role: Option<Role>,
    /// The claim that proved its role.
    pub claim: Option<Claim>,
    /// A claim of the peer is being judged.
    pub judging: bool,
    /// The peer has admitted us.
    pub accepted: bool,
    /// Our signed claim for it.
    pub own_claim: Option<Vec<u8>>,
    /// When our claim was last sent.
    pub claimed_at: Instant,
    /// Our claim has not been answered yet.
    pub claim_pending: bool,
    /// Both sides have admitted each other, and the application was notified.
    pub announced: bool,

    /// The time of the last liveness request.
    pub asked_at: Instant,
    /// Consecutive liveness requests without an answer.
    pub unanswered: u32,
    /// Liveness requests in total.
    pub questions: u32,

    /// When this node may next relay a proof to it, if its operator has another process.
    pub next_round: Instant,
    /// The last challenge that it got from this node for such a proof, and the time of that.
    pub challenge: Option<(Challenge, Instant)>,

    pub votes: Bucket,
    pub gossip: Bucket,
    /// Votes beyond the rate limit: ignored, until they exceed this limit and count as a flood.
    pub excess_votes: Bucket,
    pub excess_gossip: Bucket,
    /// The limit of invalid messages: rejected gossip, and votes that cannot be decoded.
    pub faults: Bucket,
    pub requests: Bucket,
    /// Bytes of its gossip that wait for the application's verdict.
    pub held_bytes: usize,
    /// Our votes in flight to it.
    pub votes_out: usize,
}

impl Peer {
    pub(crate) fn new(config: &P2pConfig, address: Multiaddr, dialled: bool, now: Instant) -> Self {
        Self {
            since: now,
            deadline: now + config.auth_timeout(),
            address,
            dialled,
            listens: Vec::new(),
            role: None,
            claim: None,
            judging: false,
            accepted: false,
            own_claim: None,
            claimed_at: now,
            claim_pending: false,
            announced: false,
            asked_at: now,
            unanswered: 0,
            questions: 0,
            next_round: now,
            challenge: None,
            votes: Bucket::new(config.vote_rate_per_second, now),
            gossip: Bucket::new(config.gossip_rate_per_second, now),
            excess_votes: Bucket::new(config.vote_rate_per_second, now),
            excess_gossip: Bucket::new(config.gossip_rate_per_second, now),
            faults: Bucket::new(FAULTS_PER_SECOND, now),
            requests: Bucket::new(REQUESTS_PER_SECOND, now),
            held_bytes: 0,
            votes_out: 0,
        }
    }

    /// Its role, if both sides have admitted each other.
    pub(crate) fn announced_role(&self) -> Option<Role> {
        if self.announced { self.role } else { None }
    }

    /// [`Self::announced_role`], if it is an operator.
    pub(crate) fn operator(&self) -> Option<Role> {
        self.announced_role().filter(|role| matches!(role, Role::Operator(_)))
    }

    /// Its role and state, if it is admitted here.
    pub(crate) fn admitted_mut(&mut self) -> Option<(Role, &mut Self)> {
        self.role.map(|role| (role, self))
    }

    /// Its addresses to dial, beginning with the one that we reached.
    pub(crate) fn dialable(&self) -> Vec<Multiaddr> {
        let mut addresses = self.listens.clone();
        if self.dialled {
            addresses.retain(|address| *address != self.address);
            addresses.insert(0, self.address.clone());
        }
        addresses
    }
}

/// The snapshot that other threads read.
pub(super) fn snapshot<'a>(peers: impl Iterator<Item = (&'a PeerId, &'a Peer)>) -> Arc<[PeerInfo]> {
    let infos = peers.filter_map(|(peer_id, peer)| {
        Some(PeerInfo { peer_id: *peer_id, role: peer.announced_role()?, address: peer.address.clone() })
    });
    let mut infos: Vec<_> = infos.collect();
    infos.sort_by_key(|info| info.peer_id);
    infos.into()
}
