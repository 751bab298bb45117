//! Passes the nonces of transactions that the base fee has overtaken to new certificates.
//!
//! No block can include such a transaction, so cancelling it is not urgent. The next slots' operations pay the new fee,
//! and replace it for free. Its submission stays in the confirm stage until that sees the successor.

use std::collections::BTreeMap;

use ditto_tx::Signed;
use parking_lot::Mutex;

use super::{InFlight, Submit};

/// Slots after its expiry for which a transaction waits for a successor: the pins must show the new fee first.
const WAIT_SLOTS: u64 = 3;
/// The base fee changes by at most one part in this many per block (EIP-1559).
const FEE_STEP_PARTS: u128 = 8;

/// The last transaction of each unmined nonce, and whether a new certificate may replace it.
#[derive(Debug, Default)]
pub(super) struct Unmined(Mutex<BTreeMap<u64, (Signed, bool)>>);

impl Unmined {
    pub fn record(&self, nonce: u64, last: &Signed) {
        self.0.lock().insert(nonce, (last.clone(), false));
    }

    pub fn forget_below(&self, mined: u64) {
        self.0.lock().retain(|nonce, _| *nonce >= mined);
    }

    /// The lowest nonce that a new certificate may take, and the transaction that it must outbid.
    pub fn stranded(&self) -> Option<(u64, Signed)> {
        self.0.lock().iter().find(|(_, (_, is_free))| *is_free).map(|(nonce, (last, _))| (*nonce, last.clone()))
    }

    /// Offers a transaction's nonce to new certificates, or takes it back. `false` if one has taken it.
    fn set_free(&self, nonce: u64, own: &Signed, free: bool) -> bool {
        let mut unmined = self.0.lock();
        let is_own = unmined.get(&nonce).is_none_or(|(last, _)| last.max_fee <= own.max_fee);
        if is_own {
            unmined.insert(nonce, (own.clone(), free));
        }
        is_own
    }

    /// Whether all of these nonces are known to offer less than this fee.
    fn are_below(&self, mut nonces: impl Iterator<Item = u64>, fee: u128) -> bool {
        let unmined = self.0.lock();
        nonces.all(|nonce| unmined.get(&nonce).is_some_and(|(last, _)| u128::from(last.max_fee) < fee))
    }
}

impl Submit {
    /// Whether a stuck transaction is left alone, because its nonce waits for a new certificate or has found one.
    pub(super) async fn passes_nonce_on(&self, flight: &InFlight, last: &Signed, is_useless: bool) -> bool {
        // Holding the turn keeps certificates from taking a nonce meanwhile. Without it, the nonce is not offered.
        let Ok(next) = self.account.turn(&self.rpc).await else { return false };
        let nonce = flight.submission.nonce;
        let unmined = &self.backlog.unmined;
        let free = flight.certified.as_ref().zip(self.heads.latest()).is_some_and(|(certified, head)| {
            let until = certified.batch.valid_until().saturating_add(WAIT_SLOTS * self.clock.schedule().slot_seconds);
            // An expired transaction would revert, which costs more than a cancellation.
            let margin = if self.is_too_late(certified) { head.base_fee / FEE_STEP_PARTS } else { 0 };
            // It must not hold up a later transaction that could be mined.
            is_useless
                && head.timestamp < until
                && u128::from(last.max_fee) < head.base_fee - margin
                && unmined.are_below(nonce + 1..next.nonce(), head.base_fee)
        });
        let has_successor = !unmined.set_free(nonce, last, free);
        has_successor || free
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paying(max_fee: u64) -> Signed {
        let (hash, raw) = Default::default();
        Signed { hash, raw, max_fee, priority_fee: 1, at_ms: 0, cancels: false }
    }

    #[test]
    fn a_nonce_goes_to_one_successor_which_its_predecessor_cannot_cancel() {
        let (unmined, old) = (Unmined::default(), paying(2));
        (5..8).for_each(|nonce| unmined.record(nonce, &old));
        assert!(unmined.are_below(5..8, 20) && !unmined.are_below(5..9, 20), "another sender may have nonce 8");
        assert_eq!(unmined.stranded(), None);
        assert!([7, 5, 6].into_iter().all(|nonce| unmined.set_free(nonce, &old, true)));
        assert_eq!(unmined.stranded(), Some((5, paying(2))));
        unmined.record(5, &paying(40));
        assert!(!unmined.set_free(5, &old, true) && !unmined.are_below(5..8, 20));
        assert!(unmined.set_free(6, &old, false));
        assert_eq!(unmined.stranded(), Some((7, old)));
        unmined.forget_below(8);
        assert_eq!(unmined.stranded(), None);
    }
}
