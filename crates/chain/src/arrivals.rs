//! Collects the requests that arrive at about the same time, without a task that waits for them.

use std::time::Duration;

use parking_lot::Mutex;

/// Most pauses of one collection, so that a steady stream does not hold up the first request.
const MOST_PAUSES: usize = 5;

#[derive(Debug)]
pub(crate) struct Arrivals<T>(Mutex<Vec<T>>);

impl<T> Default for Arrivals<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> Arrivals<T> {
    /// Returns whether the item is the first one. Its caller must then start a task that calls [`Self::collect`].
    pub(crate) fn add(&self, item: T) -> bool {
        let mut waiting = self.0.lock();
        waiting.push(item);
        waiting.len() == 1
    }

    /// Takes all items, once a pause has brought no new one.
    pub(crate) async fn collect(&self, pause: Duration) -> Vec<T> {
        let mut known = 0;
        for _ in 0..MOST_PAUSES {
            let waiting = self.0.lock().len();
            if waiting == known {
                break;
            }
            known = waiting;
            tokio::time::sleep(pause).await;
        }
        std::mem::take(&mut *self.0.lock())
    }
}
