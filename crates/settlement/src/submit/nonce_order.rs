//! The order in which certificates get their nonces.
//!
//! A proposal's batches follow each other, because their performer has simulated them in that order. Bundled certificates
//! also follow those that expire sooner: the oldest one falls back to the public pool first, where it could not be mined
//! behind a private transaction.

use std::collections::VecDeque;

use ditto_protocol::proposal::{BatchId, MAX_BATCHES};
use tokio::sync::watch;

/// Batches that are remembered as tried: those of several full proposals.
const MAX_REMEMBERED: usize = 8 * MAX_BATCHES;

#[derive(Debug, Default)]
pub(super) struct NonceOrder(watch::Sender<State>);

#[derive(Debug, Default)]
struct State {
    /// The certificates that workers are preparing.
    preparing: Vec<Entry>,
    /// The latest batches that have got a nonce or failed to.
    tried: VecDeque<BatchId>,
}

impl State {
    /// Whether no batch is missing between this one and the last one of its proposal that was tried, or the proposal's start.
    fn has_no_gap(&self, batch: BatchId) -> bool {
        for index in (0..=batch.index).rev() {
            let earlier = BatchId { index, ..batch };
            if self.tried.contains(&earlier) {
                return true;
            }
            if !self.preparing.iter().any(|entry| entry.batch == earlier) {
                return false;
            }
        }
        true
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Entry {
    batch: BatchId,
    valid_until: u64,
}

/// A certificate's place in the order, until it is dropped.
pub(super) struct Place<'a> {
    order: &'a NonceOrder,
    entry: Entry,
}

impl NonceOrder {
    pub fn join(&self, batch: BatchId, valid_until: u64) -> Place<'_> {
        let entry = Entry { batch, valid_until };
        self.0.send_modify(|state| state.preparing.push(entry));
        Place { order: self, entry }
    }
}

impl Place<'_> {
    /// Waits for the certificates of its proposal's earlier batches. The caller limits the wait, because a batch may get none.
    /// A batch that was tried before does not wait again.
    pub async fn until_no_gap(&self) {
        // The sender outlives this place, so the wait cannot fail.
        drop(self.order.0.subscribe().wait_for(|state| state.has_no_gap(self.entry.batch)).await);
    }

    /// Waits until the certificates that come first have left their places.
    pub async fn until_first(&self, is_bundled: bool) {
        let Entry { batch, valid_until } = self.entry;
        let precedes = |other: &Entry| {
            (other.batch.proposal == batch.proposal && other.batch.index < batch.index)
                || (is_bundled && other.valid_until < valid_until)
        };
        let is_first = |state: &State| !state.preparing.iter().any(precedes);
        // The sender outlives this place, so the wait cannot fail.
        drop(self.order.0.subscribe().wait_for(is_first).await);
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.order.0.send_modify(|state| {
            if let Some(index) = state.preparing.iter().position(|other| *other == self.entry) {
                state.preparing.swap_remove(index);
            }
            state.tried.push_front(self.entry.batch);
            state.tried.truncate(MAX_REMEMBERED);
        });
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;
    use futures::FutureExt;

    use super::*;

    fn batch(proposal: u8, index: u16) -> BatchId {
        BatchId { proposal: B256::repeat_byte(proposal), index }
    }

    #[test]
    fn a_bundled_certificate_waits_only_for_older_ones() {
        let order = NonceOrder::default();
        let is_first = |place: &Place<'_>| place.until_first(true).now_or_never().is_some();
        let [young, old, same_slot] = [(1, 24), (2, 12), (3, 12)].map(|(id, until)| order.join(batch(id, 0), until));
        assert_eq!([&young, &old, &same_slot].map(is_first), [false, true, true]);
        drop(old);
        assert!(!is_first(&young));
        drop(same_slot);
        assert!(is_first(&young));
    }

    #[test]
    fn a_batch_waits_for_its_predecessor_even_before_that_is_certified() {
        let order = NonceOrder::default();
        let is_first = |place: &Place<'_>| place.until_first(false).now_or_never().is_some();
        let has_no_gap = |place: &Place<'_>| place.until_no_gap().now_or_never().is_some();
        let [second, third] = [1, 2].map(|index| order.join(batch(1, index), 12));
        drop(order.join(batch(2, 0), 12));
        assert_eq!([&second, &third].map(has_no_gap), [false, false]);
        let first = order.join(batch(1, 0), 12);
        assert_eq!([&first, &second, &third].map(has_no_gap), [true; 3]);
        assert_eq!([&first, &second].map(is_first), [true, false]);
        drop(first);
        assert!(is_first(&second));
        drop(order.join(batch(1, 5), 12));
        assert_eq!([4, 5, 6].map(|index| has_no_gap(&order.join(batch(1, index), 12))), [false, true, true]);
    }
}
