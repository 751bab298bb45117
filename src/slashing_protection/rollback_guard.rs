//! Rollback protection by time: decides from which slot on a journal may sign.
//!
//! If a snapshot of the whole directory is restored, journal and marks agree, and newer signatures are forgotten.
//! Nothing reveals that. So a journal signs for no slot for which the key could have signed before the journal was
//! opened.
//!
//! The opening time comes from the local clock, which is least reliable right after boot. So the time is checked
//! repeatedly, by the clock and by the chain's latest block:
//!
//! - Forgotten signatures were given before the opening, and so before every later check: they are for no slot
//!   beyond the one after the check's. When a clock that was ahead is corrected, the journal may soon sign again.
//! - A clock that is behind knows neither when the journal was opened nor what may have been signed since. The
//!   chain's blocks reveal it, and nothing is signed until it is corrected.
//!
//! The first block after the opening counts most: it gives a lower bound for the time, however little the clock is behind.
//! So a mistake needs both to be wrong at once. The marks on disk never decrease, whatever the checks show.

use std::time::Duration;

use ditto_chain::Heads;
use ditto_daemon::{Condition, Wait};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_service::doctor::ports::SIGNS_SOON;
use ditto_telemetry::Check;
use tokio_util::sync::CancellationToken;

use crate::slashing_protection::Journal;

/// A block this many slots ahead of the clock shows that the clock is behind. A smaller lead may be normal block timing.
const CLOCK_BEHIND_SLOTS: Slot = 2;
/// Pause between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Pause between two checks until the first block arrives: nothing should be signed before it is compared with the clock.
const FIRST_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Updates the journal's time immediately and then periodically, until `stop`; reports to `check` whether it can
/// sign.
pub fn follow(journal: Journal, clock: SlotClock, heads: Heads, check: Check, stop: CancellationToken) {
    let update = move || {
        // Read the block before the clock, so that a correct clock cannot be earlier than the block.
        let Some(head) = heads.latest() else { return FIRST_CHECK_INTERVAL };
        let block = clock.schedule().slot_at_ms(head.timestamp.saturating_mul(1_000)).unwrap_or_default();
        let now = clock.current().unwrap_or_default();
        check.change(match journal.update_time(now, block) {
            Ok(()) => match pause_reason(&journal, now) {
                Some(reason) => Condition::Waits(Wait::FirstSlot, reason),
                None => late_clock_warning(now, block).map_or(Condition::Ready, Condition::Fails),
            },
            Err(error) => Condition::Fails(error.to_string()),
        });
        CHECK_INTERVAL
    };
    let mut pause = update();
    tokio::spawn(async move {
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(pause) => pause = update(),
            }
        }
    });
}

/// The warning if the clock is so far behind that votes, though signed, come too late.
fn late_clock_warning(clock: Slot, block: Slot) -> Option<String> {
    (block >= clock.saturating_add(CLOCK_BEHIND_SLOTS)).then(|| {
        format!(
            "this machine's clock is behind: it is slot {clock} by it, and the target chain has a block of slot {block}. So votes come too \
             late to count. Set the clock right: `chronyc tracking` or `timedatectl` shows what it follows"
        )
    })
}

/// The reason why nothing is signed for the present slot, if it is before the first open one.
fn pause_reason(journal: &Journal, now: Slot) -> Option<String> {
    let first = journal.opens().ok().filter(|first| *first > now)?;
    Some(format!(
        "{SIGNS_SOON} {first}, and it is slot {now}: it skips the slots that its key may have signed for. Nothing to do"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::slashing_protection::first_slot::{ClockBehind, FirstSlot, MAX_CLOCK_GAP, PAUSE_SLOTS};

    #[test]
    fn a_clock_that_was_ahead_is_compensated_and_a_correct_one_changes_nothing() {
        let since = FirstSlot::new(1_000_000);
        assert_eq!((since.update_time(100, 98), since.first()), (Ok(()), 100 + MAX_CLOCK_GAP));
        assert_eq!(
            (since.update_time(101, 99), since.first()),
            (Ok(()), 100 + MAX_CLOCK_GAP),
            "the first open slot does not move on"
        );
        let right = FirstSlot::new(100);
        for slot in 100..200 {
            assert_eq!((right.update_time(slot, slot - 6), right.first()), (Ok(()), 100 + PAUSE_SLOTS));
        }
    }

    #[test]
    fn only_a_new_block_of_the_same_slot_confirms_a_corrected_clock() {
        let since = FirstSlot::new(1_000);
        let first = |(clock, block)| since.update_time(clock, block).map(|()| since.first());
        let times = [(100, 100), (100, 100), (102, 101), (102, 102), (103, 103), (95, 94), (95, 95)];
        assert_eq!(times.map(first), [116, 116, 116, 105, 105, 105, 105].map(Ok));
    }

    /// Opened in slot 100 with a restored journal: signatures up to slot 101 are forgotten.
    #[test]
    fn a_clock_that_is_set_back_opens_no_slot_that_may_have_been_signed_for() {
        let since = FirstSlot::new(100);
        for clock in (0..100).rev() {
            // The chain continues, with blocks several slots apart.
            since.update_time(clock, 94).ok();
            assert!(since.first() >= 100 + PAUSE_SLOTS, "with the clock at slot {clock}: {}", since.first());
        }
        assert!(since.update_time(0, 94).is_err());
    }

    /// The key has signed up to slot 369, and the clock shows 354.
    #[test]
    fn the_first_block_reveals_a_clock_that_is_slightly_behind() {
        let lost = FirstSlot::new(354);
        assert_eq!((lost.update_time(354, 369), lost.first()), (Ok(()), 369 + PAUSE_SLOTS));
        assert_eq!(
            (lost.update_time(355, 370), lost.first()),
            (Ok(()), 369 + PAUSE_SLOTS),
            "later blocks change nothing"
        );
        assert!(late_clock_warning(354, 369).is_some() && late_clock_warning(354, 355).is_none());
    }

    #[test]
    fn a_start_with_a_clock_that_is_behind_waits_for_the_chains_time() {
        let since = FirstSlot::new(51);
        assert_eq!(since.update_time(51, 100), Err(ClockBehind { clock: 51, block: 100 }));
        assert_eq!(since.first(), 100 + PAUSE_SLOTS);
        assert_eq!((since.update_time(101, 100), since.first()), (Ok(()), 100 + PAUSE_SLOTS));
    }
}
