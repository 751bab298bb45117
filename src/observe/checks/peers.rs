//! The readiness check `peers`: whether this operator has the voting power that peers require, and is
//! connected to the aggregator.

use std::sync::Arc;

use ditto_core::doctor::ports::NOT_IN_THE_SET;
use ditto_core::telemetry::Check;
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Network, PeerInfo};
use ditto_protocol::bls::PublicKey;
use ditto_runtime::internal::{Condition, Wait};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

/// Keeps the readiness check for peers up to date, and checks peers again when the set changes.
pub(crate) fn follow(
    network: Network,
    (sets, key): (AcceptedSets, PublicKey),
    (set_changed, mut apart): (Arc<Notify>, watch::Receiver<Option<String>>),
    ready: Check,
    stop: CancellationToken,
) {
    tokio::spawn(async move {
        let mut peers = network.watch_peers();
        loop {
            let power = sets.get().current().and_then(|set| Some(set.by_key(&key)?.1.power));
            ready.change(condition(power, &peers.borrow_and_update(), apart.borrow_and_update().as_deref()));
            tokio::select! {
                () = stop.cancelled() => return,
                () = set_changed.notified() => network.recheck(),
                changed = peers.changed() => if changed.is_err() { return },
                Ok(()) = apart.changed() => {}
            }
        }
    });
}

/// `power`: in the current set. `apart`: the rules that keep this node from connecting.
fn condition(power: Option<u128>, peers: &[PeerInfo], apart: Option<&str>) -> Condition {
    let has_aggregator = peers.iter().any(|peer| peer.role.is_aggregator());
    if let Some(why) = apart.filter(|_| !has_aggregator) {
        return Condition::Fails(format!("not connected to the aggregator: {why}"));
    }
    let problem = match power {
        None if peers.is_empty() => {
            let reason = format!(
                "{NOT_IN_THE_SET}: peers admit only its members, and this operator watches until it is one. `ditto-operator doctor` \
                 shows what is missing, or that it was convicted"
            );
            return Condition::Waits(Wait::OperatorSet, reason);
        }
        // Peers still admit the members of the previous set.
        None => {
            "not in the current operator set, so its votes do not count. `ditto-operator doctor` shows why".to_owned()
        }
        Some(0) => "jailed, or without power in the operator set, so its votes do not count".to_owned(),
        Some(_) if has_aggregator => return Condition::Ready,
        Some(_) if peers.is_empty() => "not connected to the aggregator or any other peer".to_owned(),
        Some(_) => "not connected to the aggregator; votes go to the other peers".to_owned(),
    };
    Condition::Fails(problem)
}

#[cfg(test)]
mod tests {
    use ditto_p2p::{Multiaddr, PeerId, Role};

    use super::*;

    #[test]
    fn a_connected_operator_without_power_is_not_ready() {
        let peers =
            [PeerInfo { peer_id: PeerId::random(), role: Role::Aggregator([1; 20]), address: Multiaddr::empty() }];
        assert_eq!(condition(Some(1), &peers, None), Condition::Ready);
        assert!(matches!(condition(None, &[], None), Condition::Waits(Wait::OperatorSet, _)));
        assert!(
            matches!(condition(None, &peers, None), Condition::Fails(text) if text.contains("not in the current operator set"))
        );
        assert!(matches!(condition(Some(0), &peers, None), Condition::Fails(text) if text.contains("jailed")));
        assert!(matches!(condition(Some(1), &[], None), Condition::Fails(text) if text.contains("any other peer")));
    }
}
