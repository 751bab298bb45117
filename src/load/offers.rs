//! Lets overloaded operators agree on one [quota](crate::load::quota). `ditto-operator` does not use this module; it is kept
//! for programs that do (docs/design/compatibility.md).
//!
//! An operator that defers work sends its peers an offer: how much it can do in the next slot. The agreed quota is
//! the largest number that a quorum can do, according to the offers. An operator without an offer counts as
//! unlimited. So only operators that could prevent a quorum anyway can lower the quota.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Acceptance, Role, Topic, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::wire::Offer;
use parking_lot::{Mutex, MutexGuard};

/// How many slots ahead an offer may be: one for working ahead, one for the next slot, and one for clock skew.
const AHEAD: Slot = 3;

/// The offers of all operators for the slots around the present one.
pub struct Offers {
    transport: Arc<dyn Transport>,
    sets: AcceptedSets,
    clock: SlotClock,
    /// The quotas by slot and controller.
    quotas: Mutex<BTreeMap<Slot, HashMap<Address, u32>>>,
}

impl Offers {
    #[must_use]
    pub fn new(transport: Arc<dyn Transport>, sets: AcceptedSets, clock: SlotClock) -> Arc<Self> {
        Arc::new(Self { transport, sets, clock, quotas: Mutex::default() })
    }

    /// Sends this member's quota for a slot to the peers. `None` is sent once, to withdraw a quota.
    pub async fn make(&self, slot: Slot, set: &OperatorSet, member: usize, quota: Option<usize>) {
        let Some(own) = set.members.get(member) else { return };
        let Ok(member) = u32::try_from(member) else { return };
        let quota = quota.and_then(|quota| u32::try_from(quota).ok()).unwrap_or(Offer::UNLIMITED);
        if quota == Offer::UNLIMITED && self.offered_quota(own.controller, slot).is_none() {
            return;
        }
        self.note(slot, own.controller, quota);
        let offer = Offer { slot, set_id: set.id, member, quota };
        if let Err(error) = self.transport.publish(Topic::Offers, offer.encode()).await {
            tracing::debug!(slot, %error, "an offer reached no peer");
        }
    }

    /// Handles a peer's message. It is never accepted, because then it would be forwarded.
    pub fn hear(&self, bytes: &[u8], from: Role) -> Acceptance {
        let Ok(offer) = Offer::decode(bytes) else {
            metrics::counter!("ditto_operator_undecodable_total").increment(1);
            return Acceptance::Reject;
        };
        let sets = self.sets.get();
        // The peer may know a set that this operator does not know yet.
        let Some(member) = sets.member(offer.set_id, offer.member) else { return Acceptance::Ignore };
        if ![member.controller, member.signer].contains(&Address::from(from.address())) {
            tracing::info!(%from, "a peer sent an offer in another operator's name");
            return Acceptance::Reject;
        }
        self.note(offer.slot, member.controller, offer.quota);
        Acceptance::Ignore
    }

    /// The most occurrences of a slot that can find a quorum, if the offers limit them.
    pub fn agreed(&self, slot: Slot, set: &OperatorSet, rule: &TaskRule) -> Option<usize> {
        let offered = set.members.iter().enumerate();
        let mut offered: Vec<(u32, usize)> =
            offered.filter_map(|(index, member)| Some((self.offered_quota(member.controller, slot)?, index))).collect();
        if offered.is_empty() {
            return None;
        }
        offered.sort_unstable();
        let electorate = Electorate::new(set, rule, slot);
        let mut left = electorate.total();
        let (quota, _) = offered.into_iter().find(|(_, member)| {
            let weight = electorate.weight(*member);
            left = left.saturating_sub(weight);
            weight > 0 && !electorate.suffices(true, left)
        })?;
        usize::try_from(quota).ok()
    }

    /// An operator's limit in a slot. An operator that is behind offers late, so its previous offer counts until then.
    fn offered_quota(&self, controller: Address, slot: Slot) -> Option<u32> {
        let quotas = self.quotas();
        let last = quotas.range(slot.saturating_sub(1)..=slot).rev().find_map(|(_, quotas)| quotas.get(&controller));
        last.copied().filter(|quota| *quota != Offer::UNLIMITED)
    }

    fn note(&self, slot: Slot, controller: Address, quota: u32) {
        let now = self.clock.current().unwrap_or_default();
        let mut quotas = self.quotas();
        quotas.entry(slot).or_default().insert(controller, quota);
        quotas.retain(|slot, _| (now.saturating_sub(1)..=now.saturating_add(AHEAD)).contains(slot));
    }

    fn quotas(&self) -> MutexGuard<'_, BTreeMap<Slot, HashMap<Address, u32>>> {
        self.quotas.lock()
    }
}

#[cfg(test)]
mod tests;
