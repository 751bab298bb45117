//! Collects the requests that arrive at about the same time, without a task that waits for them.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

/// Most pauses of one collection, so that a steady stream does not hold up the first request.
const MAX_PAUSES: usize = 5;
/// Most pauses that a [`Hold`] adds. It lasts microseconds, unless its thread has to wait for a processor.
const MAX_HELD_PAUSES: usize = 25;

#[derive(Debug)]
pub(crate) struct Arrivals<T> {
    waiting: Mutex<Vec<T>>,
    holds: AtomicUsize,
}

/// Shows that a caller is adding several items. A collection does not end meanwhile.
pub(crate) struct Hold<'a>(&'a AtomicUsize);

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl<T> Default for Arrivals<T> {
    fn default() -> Self {
        Self { waiting: Mutex::default(), holds: AtomicUsize::new(0) }
    }
}

impl<T> Arrivals<T> {
    /// Returns whether the item is the first one. Its caller must then see to it that the items are taken.
    pub(crate) fn add(&self, item: T) -> bool {
        let mut waiting = self.waiting.lock();
        waiting.push(item);
        waiting.len() == 1
    }

    pub(crate) fn hold(&self) -> Hold<'_> {
        self.holds.fetch_add(1, Ordering::Relaxed);
        Hold(&self.holds)
    }

    /// Waits until a pause passes without a new item, and then takes all items.
    pub(crate) async fn collect(&self, pause: Duration) -> Vec<T> {
        for _ in 0..MAX_HELD_PAUSES {
            if self.holds.load(Ordering::Relaxed) == 0 {
                break;
            }
            tokio::time::sleep(pause).await;
        }
        self.wait_for_pause(pause, MAX_PAUSES).await;
        std::mem::take(&mut *self.waiting.lock())
    }

    /// Waits until a pause passes without a new item, but for at most `max_pauses`.
    pub(crate) async fn wait_for_pause(&self, pause: Duration, max_pauses: usize) {
        let mut last_count = 0;
        for _ in 0..max_pauses {
            let waiting = self.waiting.lock().len();
            if waiting == last_count {
                break;
            }
            last_count = waiting;
            tokio::time::sleep(pause).await;
        }
    }

    /// The items, oldest first, for a caller that takes them itself.
    pub(crate) fn items(&self) -> MutexGuard<'_, Vec<T>> {
        self.waiting.lock()
    }
}
