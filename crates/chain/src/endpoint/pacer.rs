//! Lets an endpoint's batches take turns at its [`Pace`], so that small ones cannot starve a large one.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use metrics::Counter;
use parking_lot::Mutex;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::pace::Pace;

/// For this long, a wait for the rate may explain a delay: about a slot on Ethereum.
const THROTTLED: Duration = Duration::from_secs(12);

pub(super) struct Pacer {
    pace: Mutex<Pace>,
    /// Held for the batch that waits for the pace.
    turn: tokio::sync::Mutex<()>,
    /// The requests of the batches that wait.
    queued: AtomicUsize,
    /// When a batch last waited for it.
    last_wait: Mutex<Option<Instant>>,
    /// Counts the batches that have waited.
    waits: Counter,
}

/// Counts a batch's requests as queued while it lives.
struct Queued<'a> {
    count: &'a AtomicUsize,
    requests: usize,
}

impl Drop for Queued<'_> {
    fn drop(&mut self) {
        self.count.fetch_sub(self.requests, Ordering::Relaxed);
    }
}

impl Pacer {
    pub(super) fn new(configured: Option<NonZeroU32>, waits: Counter) -> Arc<Self> {
        let pace = Mutex::new(Pace::new(configured, now()));
        Arc::new(Self {
            pace,
            turn: tokio::sync::Mutex::default(),
            queued: AtomicUsize::new(0),
            last_wait: Mutex::default(),
            waits,
        })
    }

    /// Returns when this many requests may be sent.
    pub(super) async fn wait(self: &Arc<Self>, requests: usize) {
        if self.turn.try_lock().is_ok_and(|_turn| self.pace.lock().take(requests, now()).is_ok()) {
            return;
        }
        // A caller that is no longer polled would otherwise keep the turn, and stop all requests.
        let waiting = AbortOnDropHandle::new(tokio::spawn(self.clone().wait_in_turn(requests)));
        // The task fails only while the runtime shuts down.
        drop(waiting.await);
    }

    async fn wait_in_turn(self: Arc<Self>, requests: usize) {
        self.queued.fetch_add(requests, Ordering::Relaxed);
        let _queued = Queued { count: &self.queued, requests };
        let _turn = self.turn.lock().await;
        let mut has_waited = false;
        loop {
            let Err(wait) = self.pace.lock().take(requests, now()) else { return };
            self.waits.increment(u64::from(!has_waited));
            has_waited = true;
            *self.last_wait.lock() = Some(Instant::now());
            tokio::time::sleep(wait).await;
        }
    }

    /// Requests per second; `None` without a limit.
    pub(super) fn rate(&self) -> Option<f64> {
        self.pace.lock().rate(now())
    }

    /// How long a further request would wait behind the others.
    pub(super) fn queue_time(&self) -> Duration {
        let queued = self.queued.load(Ordering::Relaxed);
        self.rate().map_or(Duration::ZERO, |rate| Duration::from_secs_f64((queued + 1) as f64 / rate))
    }

    pub(super) fn answered(&self, requests: usize) {
        self.pace.lock().answered(requests, now());
    }

    /// Lowers the rate. Returns whether this is the first refusal for a while.
    pub(super) fn refused(&self) -> bool {
        self.pace.lock().refused(now())
    }

    /// Whether batches have recently waited.
    pub(super) fn has_throttled(&self) -> bool {
        self.last_wait.lock().is_some_and(|last| last.elapsed() < THROTTLED)
    }

    /// Whether a batch is waiting now.
    fn is_waiting(&self) -> bool {
        self.turn.try_lock().is_err()
    }

    /// Whether a further batch would delay no other one.
    pub(super) fn has_spare(&self) -> bool {
        !self.is_waiting() && self.pace.lock().has_spare(now())
    }
}

/// The time of the timers that enforce the pace.
fn now() -> std::time::Instant {
    Instant::now().into_std()
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_caller_that_is_no_longer_polled_delays_others_only_by_its_own_requests() {
        let pacer = Pacer::new(NonZeroU32::new(10), Counter::noop());
        pacer.wait(10).await;
        let mut parked = pacer.wait(10).boxed();
        assert!((&mut parked).now_or_never().is_none());
        tokio::task::yield_now().await;
        assert_eq!(pacer.queue_time(), Duration::from_millis(1_100));
        assert!(tokio::time::timeout(Duration::from_secs(3), pacer.wait(10)).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancelled_caller_uses_no_requests() {
        let pacer = Pacer::new(NonZeroU32::new(10), Counter::noop());
        pacer.wait(10).await;
        assert!(tokio::time::timeout(Duration::from_millis(500), pacer.wait(10)).await.is_err());
        assert!(tokio::time::timeout(Duration::from_millis(600), pacer.wait(10)).await.is_ok());
    }
}
