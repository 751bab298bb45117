//! Doppelganger protection. Another process with this operator's consensus key has its own journal, so the two could
//! contradict each other. When they detect each other, on this machine ([`super::neighbour`]) or on the network,
//! neither signs until the other is gone.
//!
//! On the network, a copy counts if it has proven the key to this process: on a connection, or by signing a challenge that a
//! common peer relays. So nobody without the key can keep an operator silent. Every process has a peer id of its own, even in
//! a copy of a whole disk. After every start, an operator gives the proof some seconds before it signs. Reasons:
//! `docs/spec/decisions/0023-doppelganger-detection-between-peers.md`.

use std::sync::Arc;
use std::time::Duration;

use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{PeerInfo, Role};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_telemetry::Check;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::neighbour::Neighbour;
use crate::slashing_protection::Journal;

/// Pause between two checks: a part of the shortest slot.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Time that a new process needs after its first peer to get the proof of a copy, or to connect to it.
const DETECTION_TIME: Duration = Duration::from_secs(3);

/// Checks for a doppelganger until `stop`, and updates `check`.
pub async fn watch(
    (neighbour, peers): (watch::Receiver<Neighbour>, watch::Receiver<Arc<[PeerInfo]>>),
    sets: AcceptedSets,
    key: PublicKey,
    journal: Journal,
    clock: SlotClock,
    check: Check,
    stop: CancellationToken,
) {
    // The first peer starts the wait for a copy's proof.
    let mut awaits_first_peer = true;
    let mut remote_copy: Option<String> = None;
    loop {
        let connected = peers.borrow().clone();
        if awaits_first_peer && !connected.is_empty() {
            awaits_first_peer = false;
            journal.wait_for(first_slot_after(&clock, DETECTION_TIME));
        }
        if let Some(copy) = find(&connected, &sets, &key) {
            remote_copy = Some(format!("as peer {} at {}", copy.peer_id, copy.address));
        } else if remote_copy.is_some() && connected.iter().any(|peer| peer.role.is_aggregator()) {
            // Both copies dial the aggregator, so only it can show that one has ended. It may just have restarted.
            remote_copy = None;
            journal.wait_for(first_slot_after(&clock, DETECTION_TIME));
        }
        let local_copy = match *neighbour.borrow() {
            Neighbour::Process(number) => Some(format!("on this machine, as process {number}")),
            Neighbour::None | Neighbour::Unknown => None,
        };
        let problem = local_copy.or_else(|| remote_copy.clone()).map(|twin| {
            format!(
                "another process runs with this operator's consensus key, {twin}. With two journals, they can sign \
                 contradictions, which are slashed: end one of them. Until then, this one signs nothing"
            )
        });
        if problem.is_some() {
            journal.pause(clock.current().unwrap_or_default());
        }
        check.set(problem);
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// The first slot that begins more than `time` from now.
fn first_slot_after(clock: &SlotClock, time: Duration) -> Slot {
    let then = clock.now_ms().saturating_add(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
    clock.schedule().slot_at_ms(then).map_or(0, |slot| slot + 1)
}

/// The peer that has proven the same key. Its role names the controller, and every controller has its own key.
fn find<'a>(peers: &'a [PeerInfo], sets: &AcceptedSets, key: &PublicKey) -> Option<&'a PeerInfo> {
    let accepted = sets.get();
    let (_, own) = accepted.current()?.by_key(key)?;
    let role = Role::Operator(own.controller.into_array());
    peers.iter().find(|peer| peer.role == role)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{Address, B256};
    use ditto_daemon::store::WriterConfig;
    use ditto_p2p::PeerId;
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::operators::{Member, OperatorSet};

    use super::*;

    fn key(n: u8) -> PublicKey {
        SecretKey::derive(&[n; 32]).unwrap().public()
    }

    fn peer(role: Role) -> PeerInfo {
        PeerInfo { peer_id: PeerId::random(), role, address: "/ip4/1.2.3.4/tcp/1".parse().unwrap() }
    }

    /// The first slot that is open for signatures, for an operator that has just got its first peer in slot 100.
    async fn opens(journal: Journal) -> Slot {
        let at = ditto_fixtures::middle_of(100) + 1_000;
        let clock = SlotClock::new(ditto_fixtures::network().schedule(), ditto_fixtures::ManualClock::at(at));
        let (_here, neighbour) = watch::channel(Neighbour::None);
        let (_there, peers) = watch::channel(Arc::from([peer(Role::Aggregator([2; 20]))]));
        let (sets, check) = (AcceptedSets::new(), ditto_telemetry::Readiness::new().check("alone"));
        let watching =
            super::watch((neighbour, peers), sets, key(1), journal.clone(), clock, check, CancellationToken::new());
        assert!(futures::poll!(std::pin::pin!(watching)).is_pending());
        journal.opens().unwrap()
    }

    /// Otherwise an operator that starts from an old copy could contradict the one that still runs.
    #[tokio::test]
    async fn an_operator_connects_to_peers_before_it_signs() {
        let directory = tempfile::tempdir().unwrap();
        let identity = Journal::identity("test", 1, &key(1));
        Journal::init(directory.path(), &identity, 0).unwrap();
        let open = |now| Journal::open(directory.path(), &identity, &WriterConfig::default(), now).unwrap();
        assert_eq!(open(100).opens().unwrap(), 102);
        // Three seconds after the first peer, it is slot 102.
        assert_eq!(opens(open(100)).await, 103);
        assert!(open(1).propose(99, B256::ZERO).await.unwrap());
        assert_eq!(opens(open(100)).await, 103, "a recent signature changes nothing");
    }

    /// The common peer may only have restarted.
    #[tokio::test(start_paused = true)]
    async fn a_known_copy_counts_until_the_aggregator_shows_that_it_has_ended() {
        let directory = tempfile::tempdir().unwrap();
        let own = ditto_fixtures::secret(0).public();
        let identity = Journal::identity("test", 1, &own);
        Journal::init(directory.path(), &identity, 0).unwrap();
        let journal = Journal::open(directory.path(), &identity, &WriterConfig::default(), 1).unwrap();
        let time = ditto_fixtures::ManualClock::at(ditto_fixtures::middle_of(90));
        let clock = SlotClock::new(ditto_fixtures::network().schedule(), time.clone());
        let sets = AcceptedSets::new();
        sets.replace(vec![Arc::new(ditto_fixtures::operator_set(&[1, 1]))]);
        let readiness = ditto_telemetry::Readiness::new();
        let aggregator = peer(Role::Aggregator([2; 20]));
        let copy = peer(Role::Operator(ditto_fixtures::controller(0).into_array()));
        let other = peer(Role::Operator(ditto_fixtures::controller(1).into_array()));
        let (_here, neighbour) = watch::channel(Neighbour::None);
        let (connected, peers) = watch::channel(Arc::from([aggregator.clone()]));
        let check = readiness.check("alone");
        tokio::spawn(super::watch(
            (neighbour, peers),
            sets,
            own,
            journal.clone(),
            clock,
            check,
            CancellationToken::new(),
        ));
        tokio::time::sleep(2 * CHECK_INTERVAL).await;
        time.set(ditto_fixtures::middle_of(100) + 1_000);

        for (peers, is_alone, opens) in
            [(vec![aggregator.clone(), copy], false, 102), (vec![other], false, 102), (vec![aggregator], true, 103)]
        {
            connected.send_replace(peers.into());
            tokio::time::sleep(2 * CHECK_INTERVAL).await;
            assert_eq!(readiness.is_ready(), is_alone);
            assert_eq!(journal.opens().unwrap(), opens);
        }
    }

    #[test]
    fn only_a_peer_that_proved_the_same_key_is_a_doppelganger() {
        let member = |n: u8| Member {
            controller: Address::repeat_byte(n),
            signer: Address::repeat_byte(n + 100),
            power: 1,
            key: key(n),
        };
        let (own, other) = (peer(Role::Operator([1; 20])), peer(Role::Operator([2; 20])));
        let (sets, standby) = (AcceptedSets::new(), peer(Role::Standby([1; 20])));
        let all = [other.clone(), standby.clone(), own.clone()];
        assert_eq!(find(&all, &sets, &key(1)), None, "no set is known yet");
        sets.replace(vec![Arc::new(OperatorSet::new(1, vec![member(1), member(2)], B256::ZERO))]);
        assert_eq!(find(&all, &sets, &key(1)), Some(&own));
        assert_eq!(find(&[other, standby], &sets, &key(1)), None);
        assert_eq!(find(&all, &sets, &key(3)), None, "an operator outside the set signs nothing");
    }
}
