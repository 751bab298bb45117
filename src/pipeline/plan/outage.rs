//! Logs slots without a plan: once for each cause, and not in every slot while it lasts.

use ditto_protocol::clock::Slot;

use parking_lot::Mutex;

/// Identifies a fault. The errors' texts cannot be compared, because they contain times and blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Cause {
    pub fault: &'static str,
    /// An endpoint that hangs looks like a chain without blocks, until a request has timed out.
    pub is_endpoint_down: bool,
}

impl Cause {
    /// An endpoint that is down is one fault, whichever step of a slot it stops.
    fn is_same_fault(self, other: Self) -> bool {
        self == other || (self.is_endpoint_down && other.is_endpoint_down)
    }
}

/// The current sequence of slots without a plan.
#[derive(Default)]
pub(crate) struct Outage(Mutex<Option<Ongoing>>);

struct Ongoing {
    first_slot: Slot,
    cause: Cause,
}

impl Outage {
    /// Records a slot without a plan. Returns whether its cause is new.
    pub(super) fn extend(&self, slot: Slot, cause: Cause) -> bool {
        let mut ongoing = self.0.lock();
        let first_slot = ongoing.as_ref().map_or(slot, |ongoing| ongoing.first_slot);
        ongoing.replace(Ongoing { first_slot, cause }).is_none_or(|before| !before.cause.is_same_fault(cause))
    }

    /// Records a slot with a plan. Returns the length of the outage that it ends, in slots.
    pub(super) fn end(&self, slot: Slot) -> Option<u64> {
        self.0.lock().take().map(|ongoing| slot.saturating_sub(ongoing.first_slot))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_cause_is_new_only_once() {
        let outage = Outage::default();
        let no_block = Cause { fault: "no_pin", is_endpoint_down: false };
        let no_endpoint = Cause { is_endpoint_down: true, ..no_block };
        assert_eq!(outage.end(4), None);
        assert!(outage.extend(5, no_block));
        assert!(outage.extend(6, no_endpoint));
        assert!(!outage.extend(7, Cause { fault: "behind", ..no_endpoint }));
        assert_eq!(outage.end(8), Some(3));
        assert!(outage.extend(9, no_endpoint));
    }
}
