//! Decides how many slots may wait before an ended one is skipped.
//!
//! Behind a remote endpoint, every plan can take longer than a slot. Operators must then skip the same slots, or the
//! remaining ones get no quorum.

use std::sync::atomic::{AtomicU64, Ordering};

use ditto_protocol::clock::Slot;

/// After a full backlog, or a plan that ran out of time, the operator catches up for this many slots, by skipping up to half of them.
const CATCH_UP_SLOTS: Slot = 32;

#[derive(Debug, Default)]
pub(crate) struct Backlog {
    catches_up_until: AtomicU64,
}

impl Backlog {
    pub(crate) fn catch_up_after(&self, slot: Slot) {
        self.catches_up_until.fetch_max(slot + CATCH_UP_SLOTS, Ordering::Relaxed);
    }

    /// Whether to skip a slot. `is_waiting` tells if a later slot could be planned now. A slot is skipped once
    /// `max_waiting` later ones wait; while catching up, one suffices unless the slot is preferred.
    pub(crate) fn skips(&self, slot: Slot, max_waiting: Slot, is_waiting: impl Fn(Slot) -> bool) -> bool {
        if is_waiting(slot + max_waiting) {
            self.catch_up_after(slot);
            return true;
        }
        let catches_up = slot < self.catches_up_until.load(Ordering::Relaxed);
        catches_up && !is_preferred(slot) && is_waiting(slot + 1)
    }
}

/// One slot of each pair, by the Thue-Morse sequence. It has no period, so no schedule loses all of its slots.
fn is_preferred(slot: Slot) -> bool {
    slot.count_ones().is_multiple_of(2)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The planned ones among 1,000 slots of a second.
    fn planned(plan_ms: u64) -> BTreeSet<Slot> {
        let backlog = Backlog::default();
        let mut planned = BTreeSet::new();
        let mut now = 0;
        for slot in 0..1_000 {
            now = u64::max(now, slot * 1_000);
            if !backlog.skips(slot, 4, |later| later * 1_000 <= now) {
                planned.insert(slot);
                now += plan_ms;
            }
        }
        planned
    }

    #[test]
    fn slow_operators_plan_the_same_slots() {
        assert_eq!(planned(1_000).len(), 1_000);
        let common = &(&planned(1_400) & &planned(1_600)) & &planned(1_900);
        assert!(common.len() > 450, "{}", common.len());
    }
}
