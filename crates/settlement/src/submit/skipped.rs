//! Holds back certificates that are about as large as one that a sequencer has skipped. Each would block the later nonces again.

use ditto_protocol::network::SMALL_BATCH_BYTES;
use parking_lot::Mutex;

/// Whether a transaction would probably be skipped like one of `skipped` bytes. A proposal's full batches differ a little.
pub(crate) fn is_as_large(bytes: usize, skipped: usize) -> bool {
    bytes > SMALL_BATCH_BYTES && 4 * bytes > 3 * skipped
}

/// The last transaction that was skipped. While it counts, only smaller ones are sent.
#[derive(Debug, Default)]
pub(super) struct Skipped(Mutex<Option<Limit>>);

#[derive(Clone, Copy, Debug)]
struct Limit {
    /// Its compressed size.
    bytes: usize,
    /// In Unix seconds.
    until: u64,
}

impl Skipped {
    /// Holds back certificates of this size until that time.
    pub(super) fn record(&self, bytes: usize, until: u64) {
        *self.0.lock() = Some(Limit { bytes, until });
    }

    /// Whether a certificate of this size has to wait at this time.
    pub(super) fn holds_back(&self, now: u64, bytes: impl FnOnce() -> usize) -> bool {
        self.0.lock().is_some_and(|limit| now < limit.until && is_as_large(bytes(), limit.bytes))
    }
}
