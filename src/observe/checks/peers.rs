//! The readiness check `peers`: whether this operator has the voting power that peers require, and is
//! connected to the aggregator. It warns if no other operator is connected, because standbys then get no votes.

use std::sync::Arc;
use std::time::Duration;

use ditto_daemon::{Condition, Wait};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Network, PeerInfo, Role};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::OperatorSet;
use ditto_service::doctor::ports::NOT_IN_THE_SET;
use ditto_telemetry::Check;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

/// Operators that can reach each other connect within this time, also when one of them restarts.
const CONNECT_GRACE: Duration = Duration::from_secs(20);
const ISOLATED: &str = "not connected to any other operator, so nothing executes if the aggregator stops. Open the port of \
    `p2p.listen` for TCP and UDP; if the public port differs, set `p2p.external`";

/// Inputs of the check.
pub(crate) struct Inputs {
    pub network: Network,
    pub sets: AcceptedSets,
    /// This operator's consensus key.
    pub key: PublicKey,
    /// Notified when the operator set changes.
    pub set_changed: Arc<Notify>,
    /// Describes the rules that keep this node from connecting, if there are any.
    pub rule_mismatch: watch::Receiver<Option<String>>,
}

/// Keeps the readiness check for peers up to date, and checks peers again when the set changes.
pub(crate) fn follow(inputs: Inputs, ready: Check, stop: CancellationToken) {
    let Inputs { network, sets, key, set_changed, mut rule_mismatch } = inputs;
    tokio::spawn(async move {
        let mut peers = network.watch_peers();
        let mut warns_at: Option<Instant> = None;
        loop {
            let set = sets.get().current().cloned();
            let power = set.as_ref().and_then(|set| Some(set.by_key(&key)?.1.power));
            let connected = peers.borrow_and_update().clone();
            let now = Instant::now();
            if set.is_some_and(|set| is_isolated(&set, &key, &connected)) {
                warns_at.get_or_insert(now + CONNECT_GRACE);
            } else {
                warns_at = None;
            }
            let warns = warns_at.is_some_and(|time| time <= now);
            ready.change(match condition(power, &connected, rule_mismatch.borrow_and_update().as_deref()) {
                Condition::Ready if warns => Condition::Warns(ISOLATED.to_owned()),
                condition => condition,
            });
            tokio::select! {
                () = stop.cancelled() => return,
                () = sleep_until(warns_at.unwrap_or(now)), if warns_at.is_some() && !warns => {}
                () = set_changed.notified() => network.recheck(),
                changed = peers.changed() => if changed.is_err() { return },
                Ok(()) = rule_mismatch.changed() => {}
            }
        }
    });
}

/// Whether this operator has a peer, and the set has other members with power, but none of them is connected.
fn is_isolated(set: &OperatorSet, key: &PublicKey, peers: &[PeerInfo]) -> bool {
    let others = set.members.iter().filter(|member| member.key != *key && member.power > 0);
    let roles: Vec<Role> = others.map(|member| Role::Operator(member.controller.into_array())).collect();
    !peers.is_empty() && !roles.is_empty() && !peers.iter().any(|peer| roles.contains(&peer.role))
}

/// The check's state. `power` is this operator's in the current set. `rule_mismatch` describes the rules that keep this
/// node from connecting.
fn condition(power: Option<u128>, peers: &[PeerInfo], rule_mismatch: Option<&str>) -> Condition {
    let has_aggregator = peers.iter().any(|peer| peer.role.is_aggregator());
    if !has_aggregator && let Some(why) = rule_mismatch {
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
    use std::assert_matches;

    use ditto_fixtures::{controller, operator_set, secret};
    use ditto_p2p::{Multiaddr, PeerId};

    use super::*;

    #[test]
    fn an_operator_is_isolated_if_no_other_member_is_connected() {
        let peer = |role| PeerInfo { peer_id: PeerId::random(), role, address: Multiaddr::empty() };
        let operator = |index| peer(Role::Operator(controller(index).into_array()));
        let aggregator = peer(Role::Aggregator([9; 20]));
        let key = secret(0).public();
        let set = operator_set(&[1, 1, 0]);
        assert!(is_isolated(&set, &key, std::slice::from_ref(&aggregator)));
        assert!(is_isolated(&set, &key, &[operator(0), operator(2)]), "its own copy, and a jailed operator");
        assert!(!is_isolated(&set, &key, &[operator(1)]));
        assert!(!is_isolated(&operator_set(&[1, 0]), &key, &[aggregator]), "it has all voting power");
    }

    #[test]
    fn a_connected_operator_without_power_is_not_ready() {
        let peers =
            [PeerInfo { peer_id: PeerId::random(), role: Role::Aggregator([1; 20]), address: Multiaddr::empty() }];
        assert_eq!(condition(Some(1), &peers, None), Condition::Ready);
        assert_matches!(condition(None, &[], None), Condition::Waits(Wait::OperatorSet, _));
        assert_matches!(condition(None, &peers, None), Condition::Fails(text) if text.contains("not in the current operator set"));
        assert_matches!(condition(Some(0), &peers, None), Condition::Fails(text) if text.contains("jailed"));
        assert_matches!(condition(Some(1), &[], None), Condition::Fails(text) if text.contains("any other peer"));
    }
}
