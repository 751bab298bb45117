//! The slot from which a journal may sign, by its last signature and the time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use ditto_protocol::clock::Slot;

/// How many slots after the current one a new or paused journal starts to sign: nobody proposes further ahead than
/// one slot.
pub(super) const AHEAD: Slot = 2;

/// If the last signature is at most this many slots old, a start counts as a mere restart, which costs no vote.
pub(super) const RESTART: Slot = 1;

/// Largest accepted difference between clock and latest block: some chains rarely make blocks, and one or two may
/// be missing.
pub(super) const MAX_CLOCK_GAP: Slot = 16;

/// The first slot that is open for signatures since the journal was opened. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Since(Arc<Opening>);

#[derive(Debug)]
struct Opening {
    first: AtomicU64,
    /// The last signature before the opening.
    last: Slot,
    /// Whether a block has been compared with the clock.
    compared: AtomicBool,
    /// The latest slots that the clock and a block have shown.
    clock: AtomicU64,
    block: AtomicU64,
}

impl Since {
    /// For a journal that is opened in slot `now`, with its last signature in slot `last`.
    pub fn opened(last: Slot, now: Slot) -> Self {
        let first = if last.saturating_add(RESTART) >= now { 0 } else { now.saturating_add(AHEAD) };
        if first > 0 {
            tracing::info!(last, from = first, "no recent signature: signing resumes in a few slots");
        }
        let [first, clock, block] = [first, now, 0].map(AtomicU64::new);
        Self(Arc::new(Opening { first, last, compared: AtomicBool::new(false), clock, block }))
    }

    pub fn first(&self) -> Slot {
        self.0.first.load(Ordering::SeqCst)
    }

    /// Pauses signing for all slots for which another process may have signed by now.
    pub fn pause(&self, now: Slot) {
        self.wait_for(now.saturating_add(AHEAD));
    }

    /// Opens no slot before this one.
    pub fn wait_for(&self, slot: Slot) {
        self.0.first.fetch_max(slot, Ordering::SeqCst);
    }

    /// Updates the current slot, by the clock and by the latest block.
    ///
    /// # Errors
    /// When the clock is behind.
    pub fn update_time(&self, clock: Slot, block: Slot) -> Result<(), ClockBehind> {
        if !self.0.compared.swap(true, Ordering::SeqCst) {
            // A restart costs no vote only because of blocks whose time is rounded up.
            let rounded = if self.first() == 0 { RESTART } else { 0 };
            if block > clock.saturating_add(rounded) && block > self.0.last.saturating_add(RESTART) {
                self.pause(block);
            }
        }
        let was_set_back = self.0.clock.fetch_max(clock, Ordering::SeqCst) > clock;
        let is_new_block = (1..block).contains(&self.0.block.fetch_max(block, Ordering::SeqCst));
        if block > clock.saturating_add(MAX_CLOCK_GAP) {
            self.pause(block);
            return Err(ClockBehind { clock, block });
        }
        // A new block that confirms a corrected clock is as much evidence as an opening has. One more slot lets copies of
        // this operator meet.
        let is_confirmed = was_set_back && is_new_block && block == clock;
        let latest = if is_confirmed { clock.saturating_add(AHEAD + 1) } else { latest(clock, block) };
        if self.0.first.fetch_min(latest, Ordering::SeqCst) > latest {
            tracing::warn!(
                from = latest,
                "the clock was ahead when the journal was opened: signing resumes in a few slots"
            );
        }
        Ok(())
    }
}

/// The latest slot in which a journal may start to sign, at this time.
pub(super) fn latest(clock: Slot, block: Slot) -> Slot {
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
