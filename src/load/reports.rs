//! Tells performers how many of a slot's runs a quorum can check in time. A task beyond that would expire, and block its
//! workflow until then.
//!
//! Every attester that has work reports its own count. The slot's count is the largest one that a quorum reaches, so a
//! minority can lower it only as far as it could by abstaining. Without reports from a quorum, there is no limit.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_p2p::{Acceptance, Role, Topic, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::Member;
use ditto_protocol::wire::Report;
use parking_lot::Mutex;

use crate::slot_state::context::SlotContext;
use crate::slot_state::delay::OPEN_SLOTS;

/// The reports about the open slots.
pub(crate) struct Reports {
    transport: Arc<dyn Transport>,
    clock: SlotClock,
    slots: Mutex<BTreeMap<Slot, SlotReports>>,
}

#[derive(Default)]
struct SlotReports {
    /// The count that this operator has sent last.
    sent: Option<u32>,
    /// The last count of each admitted peer.
    heard: HashMap<Address, u32>,
}

impl Reports {
    pub(crate) fn new(transport: Arc<dyn Transport>, clock: SlotClock) -> Self {
        Self { transport, clock, slots: Mutex::default() }
    }

    /// Sends this operator's count to its peers, if it has changed.
    pub(crate) async fn send(&self, slot: Slot, runs: u32) {
        if self.change(slot, |reports| reports.sent.replace(runs)) == Some(runs) {
            return;
        }
        let report = Report { slot, runs, salt: rand::random() };
        if let Err(error) = self.transport.publish(Topic::Reports, report.encode()).await {
            tracing::trace!(slot, %error, "a report reached no peer");
        }
    }

    /// Records a peer's report. It is never accepted, because then it would be forwarded.
    pub(crate) fn hear(&self, bytes: &[u8], from: Role) -> Acceptance {
        let Ok(report) = Report::decode(bytes) else { return Acceptance::Reject };
        self.change(report.slot, |reports| reports.heard.insert(from.address().into(), report.runs));
        Acceptance::Ignore
    }

    /// The most runs of a slot that a quorum can check, if a quorum has reported. This operator does not limit them, because
    /// it has run what it proposes.
    pub(crate) fn checkable(&self, context: &SlotContext) -> Option<usize> {
        let slots = self.slots.lock();
        let heard = &slots.get(&context.slot)?.heard;
        let count = |(index, member): (usize, &Member)| {
            let reported = heard.get(&member.signer).or_else(|| heard.get(&member.controller));
            Some((index, if context.own_index == Some(index) { u32::MAX } else { *reported? }))
        };
        let counts = context.set.members.iter().enumerate().filter_map(count).collect();
        reached_by_quorum(context.electorate.as_ref()?, counts).map(|runs| runs as usize)
    }

    fn change<R>(&self, slot: Slot, change: impl FnOnce(&mut SlotReports) -> R) -> R {
        let now = self.clock.current().unwrap_or_default();
        let mut slots = self.slots.lock();
        let result = change(slots.entry(slot).or_default());
        slots.retain(|slot, _| slot.abs_diff(now) < OPEN_SLOTS as Slot);
        result
    }
}

/// The largest count that a quorum reaches. Each of the `counts` follows its member's index.
fn reached_by_quorum(electorate: &Electorate, mut counts: Vec<(usize, u32)>) -> Option<u32> {
    counts.sort_unstable_by_key(|(_, runs)| Reverse(*runs));
    let mut weight = 0;
    for (member, runs) in counts {
        weight += electorate.weight(member);
        if electorate.suffices(true, weight) {
            return Some(runs);
        }
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::B256;
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::operators::OperatorSet;
    use ditto_protocol::quorum::TaskRule;

    use super::*;

    fn reached(powers: [u128; 4], counts: &[u32]) -> Option<u32> {
        let member = |(byte, power)| {
            let address = Address::repeat_byte(byte);
            Member {
                controller: address,
                signer: address,
                power,
                key: SecretKey::derive(&[byte; 32]).unwrap().public(),
            }
        };
        let set = OperatorSet::new(1, (1..).zip(powers).map(member).collect(), B256::ZERO);
        reached_by_quorum(&Electorate::new(&set, &TaskRule::default(), 0), counts.iter().copied().enumerate().collect())
    }

    #[test]
    fn the_limit_is_that_of_the_slowest_member_that_a_quorum_needs() {
        assert_eq!(reached([1; 4], &[40, 400, 120, 10]), Some(40));
        assert_eq!(reached([1; 4], &[40, 400, 120, 0]), Some(40), "a minority cannot lower it");
        assert_eq!(reached([1; 4], &[40, 40, 40, u32::MAX]), Some(40), "nor raise it");
        assert_eq!(reached([1, 1, 1, 3], &[40, 400, 120, 10]), Some(10));
        assert_eq!(reached([1; 4], &[40, 400]), None);
    }
}
