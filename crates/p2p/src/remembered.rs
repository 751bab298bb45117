//! The addresses at which operators and standbys were last admitted, so that they find each other without a bootstrap node.
//!
//! An operator has a new peer id after each start. So entries are keyed by role and dialled without a peer id;
//! admission proves who answered.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use libp2p::Multiaddr;
use libp2p::swarm::ConnectionId;
use tokio::sync::watch;

use crate::address_book::{Backoff, first_distinct};
use crate::auth::Role;
use crate::config::P2pConfig;
use crate::peer_file::Addresses;

/// A peer that stays away for this long has probably left the network. If it returns, it dials this node.
const FORGET_AFTER: Duration = Duration::from_secs(7 * 24 * 3600);

/// The state of redialling one peer.
#[derive(Debug)]
struct Redial {
    seen: Instant,
    /// The index of the next address. They are tried one by one, with a pause after the last.
    next: usize,
    backoff: Backoff,
}

impl Redial {
    fn new(now: Instant) -> Self {
        Self { seen: now, next: 0, backoff: Backoff::new(now) }
    }
}

#[derive(Debug)]
pub(super) struct Remembered {
    /// The file's writer subscribes to these.
    addresses: watch::Sender<Addresses>,
    redials: HashMap<Role, Redial>,
    dials: HashMap<ConnectionId, Role>,
    min_delay: Duration,
    max_delay: Duration,
    capacity: usize,
}

impl Remembered {
    pub(super) fn new(config: &P2pConfig, saved: Addresses, now: Instant) -> Self {
        let addresses: Addresses = saved.into_iter().take(config.max_peers).collect();
        Self {
            redials: addresses.keys().map(|role| (*role, Redial::new(now))).collect(),
            addresses: watch::Sender::new(addresses),
            dials: HashMap::new(),
            min_delay: Duration::from_millis(config.redial_min_ms),
            max_delay: Duration::from_millis(config.redial_max_ms),
            capacity: config.max_peers,
        }
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Addresses> {
        self.addresses.subscribe()
    }

    /// Records an admitted peer's addresses, the most promising first. Earlier ones follow them: a peer behind a NAT may
    /// not report the address at which it was once reached.
    pub(super) fn admitted(&mut self, role: Role, mut addresses: Vec<Multiaddr>, now: Instant) {
        addresses.extend(self.addresses.borrow().get(&role).into_iter().flatten().cloned());
        // The aggregator is a bootstrap node, and keeps its peer id.
        if role.is_aggregator() || addresses.is_empty() {
            return;
        }
        let addresses = first_distinct(addresses);
        self.redials.insert(role, Redial::new(now));
        self.addresses.send_if_modified(|all| all.insert(role, addresses.clone()) != Some(addresses));
        if self.redials.len() > self.capacity {
            self.forget_oldest(now, Duration::ZERO);
        }
    }

    /// Notes which peers are connected. A node without any forgets none, because the outage may be its own.
    pub(super) fn refresh(&mut self, connected: &HashSet<Role>, now: Instant) {
        for role in connected {
            if let Some(redial) = self.redials.get_mut(role) {
                redial.seen = now;
            }
        }
        if !connected.is_empty() {
            self.forget_oldest(now, FORGET_AFTER);
        }
    }

    fn forget_oldest(&mut self, now: Instant, least_absence: Duration) {
        let Some((&role, redial)) = self.redials.iter().min_by_key(|(_, redial)| redial.seen) else { return };
        if now.saturating_duration_since(redial.seen) >= least_absence {
            self.redials.remove(&role);
            self.addresses.send_if_modified(|all| all.remove(&role).is_some());
        }
    }

    /// The next address of each peer whose dial is due.
    pub(super) fn due(&self, now: Instant, wanted: impl Fn(&Role) -> bool) -> Vec<(Role, Multiaddr)> {
        let addresses = self.addresses.borrow();
        let due = self.redials.iter().filter(|(role, redial)| redial.backoff.is_due(now) && wanted(role));
        let due = due.filter(|(role, _)| !self.dials.values().any(|dialled| dialled == *role));
        due.filter_map(|(role, redial)| Some((*role, addresses.get(role)?.get(redial.next)?.clone()))).collect()
    }

    pub(super) fn dialing(&mut self, role: Role, connection: ConnectionId) {
        self.dials.insert(connection, role);
    }

    /// A dial has ended. Even a connection counts as a failure until the admission, because another node may have the
    /// address now. The next dial waits for at least `delay`.
    pub(super) fn dialled(&mut self, connection: ConnectionId, delay: Duration, now: Instant) {
        let Some(role) = self.dials.remove(&connection) else { return };
        let Some(redial) = self.redials.get_mut(&role) else { return };
        redial.next += 1;
        if redial.next >= self.addresses.borrow().get(&role).map_or(0, Vec::len) {
            redial.next = 0;
            redial.backoff.fail(self.min_delay, self.max_delay, now);
        }
        redial.backoff.not_before(now + delay);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(port: u8) -> Multiaddr {
        format!("/ip4/192.0.2.1/tcp/{port}").parse().unwrap()
    }

    fn operator(number: u8) -> Role {
        Role::Operator([number; 20])
    }

    #[test]
    fn every_address_is_tried_in_turn_however_often_it_fails() {
        let mut now = Instant::now();
        let saved = [(operator(1), vec![address(1), address(2)])].into();
        let mut remembered = Remembered::new(&P2pConfig::default(), saved, now);
        let connection = ConnectionId::new_unchecked(0);
        for _ in 0..100 {
            for port in [1, 2] {
                assert_eq!(remembered.due(now, |_| true), [(operator(1), address(port))]);
                remembered.dialing(operator(1), connection);
                assert_eq!(remembered.due(now, |_| true), []);
                remembered.dialled(connection, Duration::ZERO, now);
            }
            assert_eq!(remembered.due(now, |_| true), [], "a pause follows the last address");
            now += remembered.max_delay;
        }
    }

    #[test]
    fn the_longest_absent_peer_is_forgotten_but_not_during_an_outage_of_this_node() {
        let mut now = Instant::now();
        let config = P2pConfig { max_peers: 2, ..P2pConfig::default() };
        let mut remembered = Remembered::new(&config, Addresses::new(), now);
        let saved = remembered.subscribe();
        let kept = || [1, 2, 3].map(|number| saved.borrow().contains_key(&operator(number)));
        for number in 1..=3 {
            now += Duration::from_secs(1);
            remembered.admitted(operator(number), vec![address(number)], now);
        }
        remembered.refresh(&HashSet::new(), now + FORGET_AFTER);
        assert_eq!(kept(), [false, true, true]);
        remembered.refresh(&[operator(2)].into(), now + FORGET_AFTER);
        assert_eq!(kept(), [false, true, false]);
    }
}
