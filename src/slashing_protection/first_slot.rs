//! Computes the first slot for which a journal may sign, from the current time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use ditto_protocol::clock::Slot;

/// How many slots after the current one a new or paused journal starts to sign: nobody proposes further ahead than
/// one slot.
pub(super) const PAUSE_SLOTS: Slot = 2;

/// Largest accepted difference between clock and latest block: some chains rarely make blocks, and one or two may
/// be missing.
pub(super) const MAX_CLOCK_GAP: Slot = 16;

/// The first slot that is open for signatures since the journal was opened. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct FirstSlot(Arc<State>);

#[derive(Debug)]
struct State {
    first: AtomicU64,
    /// Whether a block has been compared with the clock.
    has_seen_block: AtomicBool,
    /// The highest slot that the clock has shown.
    highest_clock: AtomicU64,
    /// The highest slot that a block has shown; zero before the first one.
    highest_block: AtomicU64,
}

impl FirstSlot {
    /// For a journal that is opened in slot `now`.
    pub fn new(now: Slot) -> Self {
        Self(Arc::new(State {
            first: AtomicU64::new(now.saturating_add(PAUSE_SLOTS)),
            has_seen_block: AtomicBool::new(false),
            highest_clock: AtomicU64::new(now),
            highest_block: AtomicU64::new(0),
        }))
    }

    pub fn first(&self) -> Slot {
        self.0.first.load(Ordering::SeqCst)
    }

    /// Pauses signing for all slots for which another process may have signed by now.
    pub fn pause(&self, now: Slot) {
        self.wait_for(now.saturating_add(PAUSE_SLOTS));
    }

    /// Raises the first open slot to at least this one.
    pub fn wait_for(&self, slot: Slot) {
        self.0.first.fetch_max(slot, Ordering::SeqCst);
    }

    /// Updates the current slot, by the clock and by the latest block.
    ///
    /// # Errors
    /// When the clock is behind.
    pub fn update_time(&self, clock: Slot, block: Slot) -> Result<(), ClockBehind> {
        let is_first_block = !self.0.has_seen_block.swap(true, Ordering::SeqCst);
        if is_first_block && block > clock {
            self.pause(block);
        }
        let was_set_back = self.0.highest_clock.fetch_max(clock, Ordering::SeqCst) > clock;
        let previous_block = self.0.highest_block.fetch_max(block, Ordering::SeqCst);
        let is_new_block = previous_block > 0 && previous_block < block;
        if block > clock.saturating_add(MAX_CLOCK_GAP) {
            self.pause(block);
            return Err(ClockBehind { clock, block });
        }
        // A new block that confirms a corrected clock is as good a reference as the time of opening. The extra slot lets
        // copies of this operator detect each other.
        let is_confirmed = was_set_back && is_new_block && block == clock;
        let latest = if is_confirmed { clock.saturating_add(PAUSE_SLOTS + 1) } else { max_first_slot(clock, block) };
        if self.0.first.fetch_min(latest, Ordering::SeqCst) > latest {
            tracing::warn!(
                from = latest,
                "the clock was ahead when the journal was opened: signing resumes in a few slots"
            );
        }
        Ok(())
    }
}

/// The upper bound for a journal's first open slot, given the current slots by the clock and by the latest block.
pub(super) fn max_first_slot(clock: Slot, block: Slot) -> Slot {
    clock.max(block).saturating_add(MAX_CLOCK_GAP)
}

/// The chain has a block that is later than the clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this machine's clock is behind: it is slot {clock} by it, and the target chain has a block of slot {block}. Nothing is \
     signed until it is set right"
)]
pub struct ClockBehind {
    /// The slot by the clock.
    pub clock: Slot,
    /// The slot of the latest block.
    pub block: Slot,
}
