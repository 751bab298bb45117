//! The address book: which peers to dial, where, and when.
//!
//! There are two kinds of entries. *Bootstrap* addresses come from the configuration and are dialled for ever.
//! *Known* peers were named by other peers (or connected before) and are dropped after a number of consecutive
//! failures. Both pause longer after each failure. Pure bookkeeping: the service asks for due dials and reports
//! their results.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId};

use super::address::split_peer;
use super::auth::Role;
use super::config::P2pConfig;

/// Most addresses kept per peer.
pub(super) const MAX_ADDRESSES: usize = 8;
/// Most dials started at once.
pub(super) const MAX_DIALS_PER_TICK: usize = 8;
/// Consecutive failures after which a known peer is dropped, until another peer names it again.
const MAX_FAILURES: u32 = 12;

/// The first [`MAX_ADDRESSES`] different addresses, in their order.
pub(super) fn first_distinct(mut addresses: Vec<Multiaddr>) -> Vec<Multiaddr> {
    let mut seen = HashSet::new();
    addresses.retain(|address| seen.insert(address.clone()));
    addresses.truncate(MAX_ADDRESSES);
    addresses
}

/// A dial that is due.
#[derive(Debug)]
pub(super) struct DueDial {
    pub entry: Entry,
    pub peer: Option<PeerId>,
    pub addresses: Vec<Multiaddr>,
}

/// Which entry a dial belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    Bootstrap(usize),
    Known(PeerId),
}

/// A failed dial, as the log needs it.
#[derive(Debug)]
pub(super) struct Failed {
    /// The bootstrap address, if it was one.
    pub bootstrap: Option<Multiaddr>,
    pub retry_in: Duration,
}

#[derive(Debug)]
pub(super) struct Backoff {
    failures: u32,
    next: Instant,
    dialing: bool,
}

impl Backoff {
    pub(super) fn new(now: Instant) -> Self {
        Self { failures: 0, next: now, dialing: false }
    }

    pub(super) fn is_due(&self, now: Instant) -> bool {
        !self.dialing && self.next <= now
    }

    pub(super) fn not_before(&mut self, time: Instant) {
        self.next = self.next.max(time);
    }

    /// The pause doubles with every failure, with jitter in its upper half, so that a restarted network does not
    /// dial in step.
    pub(super) fn fail(&mut self, min: Duration, max: Duration, now: Instant) -> Duration {
        let pause = min.saturating_mul(1 << self.failures.min(16)).min(max);
        let pause = pause.mul_f64(rand::random_range(0.5..=1.0));
        self.failures = self.failures.saturating_add(1);
        self.next = now + pause;
        self.dialing = false;
        pause
    }
}

#[derive(Debug)]
struct Bootstrap {
    address: Multiaddr,
    /// The peer id that the configuration requires.
    pinned: Option<PeerId>,
    /// The peer that answered last.
    peer: Option<PeerId>,
    /// The address is this node's own.
    is_self: bool,
    backoff: Backoff,
}

#[derive(Debug)]
struct KnownPeer {
    addresses: Vec<Multiaddr>,
    role: Option<Role>,
    backoff: Backoff,
}

#[derive(Debug)]
pub(super) struct AddressBook {
    local: PeerId,
    bootstrap: Vec<Bootstrap>,
    known: HashMap<PeerId, KnownPeer>,
    dials: HashMap<ConnectionId, Entry>,
    min_delay: Duration,
    max_delay: Duration,
    capacity: usize,
}

impl AddressBook {
    pub(crate) fn new(config: &P2pConfig, local: PeerId, now: Instant) -> Self {
        let bootstrap = config.bootstrap.iter().cloned().map(|address| {
            let (address, pinned) = split_peer(address);
            Bootstrap { address, pinned, peer: pinned, is_self: pinned == Some(local), backoff: Backoff::new(now) }
        });
        Self {
            local,
            bootstrap: bootstrap.collect(),
            known: HashMap::new(),
            dials: HashMap::new(),
            min_delay: Duration::from_millis(config.redial_min_ms),
            max_delay: Duration::from_millis(config.redial_max_ms),
            capacity: config.max_peers.saturating_mul(4),
        }
    }

    /// Records a peer's addresses; a new peer is dialled after `delay`. The newest addresses come first, except
    /// `hearsay` (addresses from a third peer) about a peer that has connected before: it must not displace them.
    pub(crate) fn learn(
        &mut self,
        peer: PeerId,
        addresses: Vec<Multiaddr>,
        hearsay: bool,
        delay: Duration,
        now: Instant,
    ) {
        if peer == self.local || addresses.is_empty() {
            return;
        }
        if !self.known.contains_key(&peer) && self.known.len() >= self.capacity {
            // Evict the never-admitted peer with the most failures, so that a flood of invented peers displaces only
            // invented peers.
            let worst = self
                .known
                .iter()
                .filter(|(_, known)| known.role.is_none())
                .max_by_key(|(_, known)| known.backoff.failures);
            let Some(worst) = worst.map(|(peer, _)| *peer) else { return };
            self.known.remove(&worst);
        }
        let known = self.known.entry(peer).or_insert_with(|| KnownPeer {
            addresses: Vec::new(),
            role: None,
            backoff: Backoff::new(now + delay),
        });
        let old = std::mem::take(&mut known.addresses);
        let merged =
            if hearsay && known.role.is_some() { [old, addresses].concat() } else { [addresses, old].concat() };
        known.addresses = first_distinct(merged);
    }

    /// The role a peer had when it was last admitted.
    pub(crate) fn role(&self, peer: &PeerId) -> Option<Role> {
        self.known.get(peer).and_then(|known| known.role)
    }

    /// A connection is established; if we dialled it, its entry records the peer.
    pub(crate) fn connected(&mut self, connection: ConnectionId, peer: PeerId) {
        match self.dials.remove(&connection) {
            Some(Entry::Bootstrap(index)) => {
                if let Some(target) = self.bootstrap.get_mut(index) {
                    target.peer = Some(peer);
                    target.backoff.dialing = false;
                }
            }
            Some(Entry::Known(dialled)) => {
                if let Some(known) = self.known.get_mut(&dialled) {
                    known.backoff.dialing = false;
                }
            }
            None => {}
        }
    }

    /// The peer is admitted: its failures no longer delay a dial.
    pub(crate) fn admitted(&mut self, peer: &PeerId, role: Role, addresses: Vec<Multiaddr>, now: Instant) {
        self.learn(*peer, addresses, false, Duration::ZERO, now);
        if let Some(known) = self.known.get_mut(peer) {
            known.role = Some(role);
            known.backoff.failures = 0;
        }
        for target in self.bootstrap.iter_mut().filter(|target| target.peer == Some(*peer)) {
            target.backoff.failures = 0;
        }
    }

    /// Forgets earlier peer ids of a role that has a new one: operators have another id after each start. Connected peers
    /// stay.
    pub(crate) fn forget_earlier_ids(&mut self, peer: &PeerId, role: Role, connected: impl Fn(&PeerId) -> bool) {
        self.known.retain(|other, known| other == peer || known.role != Some(role) || connected(other));
    }

    /// Whether a peer with this role is still dialled by its peer id.
    pub(crate) fn has_role(&self, role: Role) -> bool {
        self.known.values().any(|known| known.role == Some(role))
    }

    /// Another peer id answered this dial. If it was meant for an operator, forgets the old id: the operator has
    /// probably restarted.
    pub(crate) fn forget_restarted(&mut self, connection: ConnectionId) {
        if let Some(Entry::Known(peer)) = self.dials.get(&connection)
            && matches!(self.role(peer), Some(Role::Operator(_)))
        {
            self.known.remove(peer);
        }
    }

    /// The last connection to the peer closed.
    pub(crate) fn disconnected(&mut self, peer: &PeerId, now: Instant) {
        let targets =
            self.bootstrap.iter_mut().filter(|target| target.peer == Some(*peer)).map(|target| &mut target.backoff);
        for backoff in targets.chain(self.known.get_mut(peer).map(|known| &mut known.backoff)) {
            backoff.fail(self.min_delay, self.max_delay, now);
        }
    }

    /// One of our dials failed.
    pub(crate) fn failed(&mut self, connection: ConnectionId, own_address: bool, now: Instant) -> Option<Failed> {
        match self.dials.remove(&connection)? {
            Entry::Bootstrap(index) => {
                let target = self.bootstrap.get_mut(index)?;
                target.is_self |= own_address;
                let retry_in = target.backoff.fail(self.min_delay, self.max_delay, now);
                if target.is_self {
                    return None;
                }
                Some(Failed { bootstrap: Some(target.address.clone()), retry_in })
            }
            Entry::Known(peer) => {
                let known = self.known.get_mut(&peer)?;
                let retry_in = known.backoff.fail(self.min_delay, self.max_delay, now);
                if known.backoff.failures >= MAX_FAILURES {
                    self.known.remove(&peer);
                }
                Some(Failed { bootstrap: None, retry_in })
            }
        }
    }

    /// The dials that are due. Known peers only while there is `room`: some connections stay free for inbound
    /// peers.
    pub(crate) fn due(&self, now: Instant, connected: impl Fn(&PeerId) -> bool, room: usize) -> Vec<DueDial> {
        let bootstrap = self.bootstrap.iter().enumerate().filter(|(_, target)| {
            !target.is_self && target.backoff.is_due(now) && !target.peer.as_ref().is_some_and(&connected)
        });
        let bootstrap = bootstrap.map(|(index, target)| DueDial {
            entry: Entry::Bootstrap(index),
            peer: target.pinned,
            addresses: vec![target.address.clone()],
        });
        let known = self.known.iter().filter(|(peer, known)| known.backoff.is_due(now) && !connected(peer));
        let known = known.take(room).map(|(peer, known)| DueDial {
            entry: Entry::Known(*peer),
            peer: Some(*peer),
            addresses: known.addresses.clone(),
        });
        bootstrap.chain(known).take(MAX_DIALS_PER_TICK).collect()
    }

    pub(crate) fn dialing(&mut self, entry: Entry, connection: ConnectionId) {
        let backoff = match entry {
            Entry::Bootstrap(index) => self.bootstrap.get_mut(index).map(|target| &mut target.backoff),
            Entry::Known(peer) => self.known.get_mut(&peer).map(|known| &mut known.backoff),
        };
        if let Some(backoff) = backoff {
            backoff.dialing = true;
            self.dials.insert(connection, entry);
        }
    }

    /// Whether the peer answers at a configured address.
    pub(crate) fn is_bootstrap(&self, peer: &PeerId) -> bool {
        self.bootstrap.iter().any(|target| target.peer == Some(*peer))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> Multiaddr {
        text.parse().unwrap()
    }

    fn book(bootstrap: &[&str]) -> AddressBook {
        let config = P2pConfig {
            bootstrap: bootstrap.iter().map(|text| address(text)).collect(),
            max_peers: 2,
            ..P2pConfig::default()
        };
        AddressBook::new(&config, PeerId::random(), Instant::now())
    }

    #[test]
    fn a_bootstrap_node_is_dialled_forever_with_growing_pauses() {
        let mut book = book(&["/ip4/1.2.3.4/tcp/1"]);
        let mut now = Instant::now();
        for round in 0..50 {
            let due = book.due(now, |_| false, 0);
            assert_eq!(due.len(), 1, "round {round}");
            let connection = ConnectionId::new_unchecked(round);
            book.dialing(due[0].entry, connection);
            assert!(book.due(now, |_| false, 0).is_empty());
            let failed = book.failed(connection, false, now).unwrap();
            assert_eq!(failed.bootstrap, Some(address("/ip4/1.2.3.4/tcp/1")));
            assert!(failed.retry_in <= book.max_delay && (round < 10 || failed.retry_in >= book.max_delay / 2));
            assert!(book.due(now, |_| false, 0).is_empty());
            now += failed.retry_in;
        }
    }

    #[test]
    fn known_peers_are_bounded_and_given_up() {
        let (mut book, now) = (book(&[]), Instant::now());
        let friend = PeerId::random();
        book.admitted(&friend, Role::Operator([1; 20]), vec![address("/ip4/1.2.3.4/tcp/1")], now);
        for _ in 0..100 {
            book.learn(PeerId::random(), vec![address("/ip4/1.2.3.4/tcp/1"); 99], true, Duration::ZERO, now);
        }
        assert_eq!(book.known.len(), book.capacity);
        assert_eq!(book.role(&friend), Some(Role::Operator([1; 20])));
        assert_eq!(book.due(now, |peer| *peer == friend, 3).len(), 3);
        let stranger = *book.known.keys().find(|peer| **peer != friend).unwrap();
        assert_eq!(book.known[&stranger].addresses.len(), 1);
        for round in 0..MAX_FAILURES as usize {
            book.dialing(Entry::Known(stranger), ConnectionId::new_unchecked(round));
            book.failed(ConnectionId::new_unchecked(round), false, now);
        }
        assert!(!book.known.contains_key(&stranger) && book.dials.is_empty());
    }

    #[test]
    fn an_operator_that_started_again_is_dialled_by_its_new_id_alone() {
        let (mut book, now, role) = (book(&[]), Instant::now(), Role::Operator([1; 20]));
        let [old, twin, new, other] = [(); 4].map(|()| PeerId::random());
        for (peer, role) in [(old, role), (twin, role), (new, role), (other, Role::Operator([2; 20]))] {
            book.admitted(&peer, role, vec![address("/ip4/1.2.3.4/tcp/1")], now);
        }
        book.forget_earlier_ids(&new, role, |peer| *peer == twin);
        assert_eq!([old, twin, new, other].map(|peer| book.known.contains_key(&peer)), [false, true, true, true]);
    }

    #[test]
    fn our_own_address_is_dialled_once() {
        let (mut book, now) = (book(&["/ip4/1.2.3.4/tcp/1"]), Instant::now());
        book.dialing(Entry::Bootstrap(0), ConnectionId::new_unchecked(0));
        assert!(book.failed(ConnectionId::new_unchecked(0), true, now).is_none());
        assert!(book.due(now + Duration::from_secs(3600), |_| false, 0).is_empty());
    }
}
