//! Gives nonces to bundled certificates in the order in which they expire.
//!
//! The oldest one falls back to the public pool first, where it could not be mined behind a private transaction.

use tokio::sync::watch;

/// The end of the validity of each certificate that a worker is preparing.
#[derive(Debug, Default)]
pub(super) struct NonceOrder(watch::Sender<Vec<u64>>);

/// A certificate's place in the order, until it is dropped.
pub(super) struct Place<'a> {
    order: &'a NonceOrder,
    valid_until: u64,
}

impl NonceOrder {
    pub fn join(&self, valid_until: u64) -> Place<'_> {
        self.0.send_modify(|all| all.push(valid_until));
        Place { order: self, valid_until }
    }
}

impl Place<'_> {
    /// Waits until no older certificate is being prepared.
    pub async fn until_first(&self) {
        // The sender outlives this place, so the wait cannot fail.
        drop(self.order.0.subscribe().wait_for(|all| all.iter().all(|other| *other >= self.valid_until)).await);
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.order.0.send_modify(|all| {
            if let Some(index) = all.iter().position(|other| *other == self.valid_until) {
                all.swap_remove(index);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_certificate_waits_only_for_older_ones() {
        let order = NonceOrder::default();
        let is_first = |place: &Place<'_>| place.until_first().now_or_never().is_some();
        let [young, old, same_slot] = [24, 12, 12].map(|until| order.join(until));
        assert_eq!([&young, &old, &same_slot].map(is_first), [false, true, true]);
        drop(old);
        assert!(!is_first(&young));
        drop(same_slot);
        assert!(is_first(&young));
    }
}
