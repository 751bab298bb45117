//! Waits briefly for more requests, so that one batch serves many.

use std::time::Duration;

use tokio::sync::mpsc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gathering {
    /// Send the batch when no request arrived for this long,
    pub quiet: Duration,
    /// and at the latest this long after the first request.
    pub longest: Duration,
}

impl Gathering {
    /// Takes more items from the queue, up to `most` in total, until a pause or the end of the time.
    pub async fn fill<T>(self, gathered: &mut Vec<T>, most: usize, queue: &mut mpsc::Receiver<T>) {
        let first = tokio::time::Instant::now();
        while gathered.len() < most {
            let until = (tokio::time::Instant::now() + self.quiet).min(first + self.longest);
            let room = most - gathered.len();
            // No more items arrive in time, or the queue is closed.
            let Ok(1..) = tokio::time::timeout_at(until, queue.recv_many(gathered, room)).await else { return };
        }
    }
}
