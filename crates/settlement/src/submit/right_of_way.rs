//! Decides when this node may submit.
//!
//! The contract accepts a certificate at any time from the aggregator that the proposal names, and from every
//! member of the operator set beginning `aggregatorDeadline` seconds after the slot's start. Standbys submit one
//! after the other: each of them simulates first, and does not repeat what an earlier one submitted.
//!
//! Standby aggregators go first, by rank. The slot's `n` attesters follow, `step_seconds` apart, in the order of the
//! operator set and starting at position `slot mod n`.

use std::collections::HashSet;
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{LATEST, Rpc, RpcError};
use ditto_p2p::{PeerInfo, Role};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::committee::Eligibility;
use tokio::sync::{OnceCell, watch};

use crate::batch::Batch;
use crate::config::StandbyConfig;
use crate::governance::Governance;
use crate::submit::SubmitError;
pub use crate::submit::error::NoTurn;

/// When this node may submit.
#[derive(Clone, Debug)]
pub enum RightOfWay {
    /// Immediately: it is the aggregator that proposals name.
    Named,
    /// It is a standby process with a configured rank.
    Standby(StandbyConfig),
    /// It is an operator. Its rank changes with the slot ([`ditto_protocol::operators::OperatorSet::standbys`]), and it
    /// comes after the standby processes, which it sees among its peers.
    Member {
        /// The operator sets.
        governance: Governance,
        /// Delay between one operator and the next, in seconds of the chain's time.
        step_seconds: u64,
        /// The peers.
        peers: watch::Receiver<Arc<[PeerInfo]>>,
    },
}

/// Seconds after a slot's start from which others than the aggregator may submit. Read once, because it never
/// changes.
#[derive(Debug, Default)]
pub struct ContractDeadline(OnceCell<u32>);

impl ContractDeadline {
    /// The deadline in seconds.
    ///
    /// # Errors
    /// When it must be read and the endpoint does not answer.
    pub async fn seconds(&self, rpc: &Rpc, attestation_center: Address) -> Result<u64, RpcError> {
        let read = || rpc.view(attestation_center, &AttestationCenter::aggregatorDeadlineCall {}, LATEST);
        Ok(u64::from(*self.0.get_or_try_init(read).await?))
    }
}

impl RightOfWay {
    /// The configuration table that says how this node submits.
    #[must_use]
    pub fn table(&self) -> &'static str {
        match self {
            Self::Named | Self::Standby(_) => "submission",
            Self::Member { .. } => "standby.submission",
        }
    }

    /// Seconds between the contract's deadline and this node's turn; `None` if it may submit before the deadline.
    ///
    /// # Errors
    /// When the node has no turn: it is not a member, or another process uses its key.
    pub fn after_deadline(&self, batch: &Batch, own: Address) -> Result<Option<u64>, NoTurn> {
        match self {
            Self::Named => Ok(None),
            Self::Standby(StandbyConfig { rank, step_seconds }) => {
                Ok(rank.checked_sub(1).map(|before| before.saturating_mul(*step_seconds)))
            }
            Self::Member { governance, step_seconds, peers } => {
                let accepted = governance.sets().get();
                let set = accepted.set(batch.set_id());
                let (rank, member) = set
                    .and_then(|set| set.standbys(batch.slot()).enumerate().find(|(_, member)| member.signer == own))
                    .ok_or(NoTurn::NoMember)?;
                let rank = rank_among_attesters(governance, batch.set_id(), batch.slot(), own).unwrap_or(rank);
                let peers = peers.borrow();
                // A process that stands by with the same key, or a copy of this operator.
                let same_key_roles = [Role::Standby(own.into_array()), Role::Operator(member.controller.into_array())];
                if peers.iter().any(|peer| same_key_roles.contains(&peer.role)) {
                    return Err(NoTurn::KeyInUse);
                }
                let standbys = peers.iter().filter(|peer| matches!(peer.role, Role::Standby(_)));
                let before = rank.saturating_add(standbys.count());
                Ok(Some(u64::try_from(before).unwrap_or(u64::MAX).saturating_mul(*step_seconds)))
            }
        }
    }
}

/// An operator's position in the order of standbys. Only a slot's attesters count, because the others have no batches.
#[must_use]
pub fn rank_among_attesters(governance: &Governance, set_id: u32, slot: Slot, signer: Address) -> Option<usize> {
    let (set, electorate) = governance.electorate(set_id, slot)?;
    let attesters =
        set.members.iter().enumerate().filter(|(index, _)| electorate.eligibility(*index) == Eligibility::Attests);
    let attesters: HashSet<Address> = attesters.map(|(_, member)| member.signer).collect();
    set.standbys(slot).filter(|member| attesters.contains(&member.signer)).position(|member| member.signer == signer)
}

/// The second of the chain's time from which on a node may submit a batch of `slot`.
///
/// # Errors
/// When that time has not come yet.
pub fn not_before(
    schedule: SlotSchedule,
    batch: &Batch,
    deadline: u64,
    after: u64,
    head_seconds: u64,
) -> Result<u64, SubmitError> {
    let at = schedule.start_seconds(batch.slot()).saturating_add(deadline).saturating_add(after);
    if head_seconds >= at { Ok(at) } else { Err(SubmitError::NotYet(at)) }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use ditto_p2p::Keypair;
    use ditto_p2p::admission::AcceptedSets;

    use super::*;
    use crate::testing::*;

    #[test]
    fn operators_submit_after_standby_processes_and_never_with_a_key_in_use() {
        let set = operator_set(&[5, 5, 5, 5]);
        let sets = AcceptedSets::new();
        sets.replace(vec![set.clone()]);
        let batch = batch(0, 1);
        let own = set.members[2].signer;
        let (peers, watching) = watch::channel::<Arc<[PeerInfo]>>(Arc::new([]));
        let right = RightOfWay::Member { governance: Governance::new(sets.clone()), step_seconds: 3, peers: watching };
        let rank = set.standby_rank(SLOT, own).unwrap() as u64;
        assert_eq!(right.after_deadline(&batch, own), Ok(Some(3 * rank)));
        assert_eq!(right.after_deadline(&batch, Address::with_last_byte(99)), Err(NoTurn::NoMember));

        let peer = |role| PeerInfo {
            peer_id: Keypair::generate_ed25519().public().to_peer_id(),
            role,
            address: "/ip4/127.0.0.1/tcp/1".parse().unwrap(),
        };
        let standby = peer(Role::Standby([7; 20]));
        peers.send_replace(Arc::new([standby.clone(), peer(Role::Operator([8; 20]))]));
        assert_eq!(
            right.after_deadline(&batch, own),
            Ok(Some(3 * (rank + 1))),
            "the operator's turn comes after the standby process"
        );
        peers.send_replace(Arc::new([standby, peer(Role::Standby(own.into_array()))]));
        assert_eq!(right.after_deadline(&batch, own), Err(NoTurn::KeyInUse));
        peers.send_replace(Arc::new([peer(Role::Operator(set.members[2].controller.into_array()))]));
        assert_eq!(right.after_deadline(&batch, own), Err(NoTurn::KeyInUse), "a copy of the operator");
        sets.replace(vec![]);
        assert_eq!(right.after_deadline(&batch, own), Err(NoTurn::NoMember), "the set is no longer accepted");
    }

    #[test]
    fn the_named_aggregator_waits_for_nobody() {
        let batch = batch(0, 1);
        assert_eq!(RightOfWay::Named.after_deadline(&batch, Address::ZERO), Ok(None));
        let standby = |rank| RightOfWay::Standby(StandbyConfig { rank, step_seconds: 2 });
        let after = |rank| standby(rank).after_deadline(&batch, Address::ZERO).unwrap();
        assert_eq!([after(0), after(1), after(2), after(3)], [None, Some(0), Some(2), Some(4)]);
    }
}
