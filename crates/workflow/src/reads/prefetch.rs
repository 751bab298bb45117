//! Prefetches reads: as soon as a slot's block arrives, it repeats the last slot's reads of that chain. The plan is
//! still waiting for other chains, sets and code then; its runs find the answers in the cache, or on their way.

use std::sync::Arc;

use ditto_chain::{Heads, unconfirmed_pin};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::proposal::Pin;
use tokio_util::sync::CancellationToken;

use crate::reads::ReadCache;
use crate::slot::begins;

/// Prefetches for one chain, slot by slot. Never falls behind: a slot without a pin is skipped at its end. If a
/// clock that was ahead is corrected, it follows the clock back.
pub async fn follow_pins(
    cache: Arc<ReadCache>,
    clock: SlotClock,
    chain_id: u64,
    pin_time: impl Fn(Slot) -> u64,
    heads: Heads,
    stopping: CancellationToken,
) {
    let mut slot = clock.current().map_or(0, |slot| slot + 1);
    loop {
        let ahead = async {
            // Answers are cached by block hash, so a block that is replaced does no harm.
            let Some(head) = unconfirmed_pin(&heads, pin_time(slot)).await else { return };
            let pin = Pin { chain_id, number: head.number, hash: head.hash };
            let count = cache.prefetch(slot, pin).await;
            tracing::debug!(chain = chain_id, slot, count, "prefetched");
        };
        let begun = async {
            ahead.await;
            // Wait for this slot: the next one repeats its reads.
            begins(&clock, slot).await
        };
        let current = tokio::select! {
            () = stopping.cancelled() => return,
            // Too late to help: a pending request continues only if a run waits for it.
            current = begins(&clock, slot + 1) => current,
            current = begun => current,
        };
        if heads.ended() {
            return;
        }
        if current < slot {
            // The clock was set back.
            slot = current + 1;
            continue;
        }
        if current > slot + 1 {
            tracing::debug!(chain = chain_id, from = slot, to = current, "skipped prefetching for some slots");
        }
        slot = current.max(slot + 1);
    }
}
