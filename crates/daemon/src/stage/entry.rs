//! Counts every item exactly once on its way through the queue and its handling.

use std::sync::Arc;
use std::time::Instant;

use tracing::Span;

use super::meter::{DropReason, Meter};
use super::{Deadline, Outcome, PANICKED};

/// A waiting item.
pub(super) struct Entry<T> {
    item: T,
    deadline: Deadline,
    span: Span,
    guard: QueueGuard,
}

/// The record of an item that is being handled.
pub(super) struct Service {
    meter: Arc<Meter>,
    since: Instant,
    pub(super) deadline: Deadline,
    /// The span in which the item was sent: log lines of its handling belong to it.
    pub(super) span: Span,
    ended: bool,
}

/// Tracks a queued item. Dropping it without taking the item counts the item as abandoned.
struct QueueGuard {
    meter: Arc<Meter>,
    since: Instant,
    left: bool,
}

impl<T> Entry<T> {
    pub(super) fn new(meter: Arc<Meter>, item: T, deadline: Deadline) -> Self {
        meter.entered();
        let guard = QueueGuard { meter, since: Instant::now(), left: false };
        Self { item, deadline, span: Span::current(), guard }
    }

    /// Returns the item of an entry that the queue did not accept.
    pub(super) fn refused(mut self) -> T {
        self.guard.leave();
        self.item
    }

    /// Takes the item for handling; `None` when its deadline has passed, which is counted.
    pub(super) fn take(mut self) -> Option<(T, Service)> {
        self.guard.leave();
        let meter = self.guard.meter.clone();
        if self.deadline.expired() {
            meter.dropped(DropReason::Deadline);
            return None;
        }
        let since = Instant::now();
        meter.taken(since.duration_since(self.guard.since));
        Some((self.item, Service { meter, since, deadline: self.deadline, span: self.span, ended: false }))
    }
}

impl QueueGuard {
    fn leave(&mut self) {
        self.left = true;
        self.meter.left();
    }
}

impl Drop for QueueGuard {
    fn drop(&mut self) {
        if !self.left {
            self.leave();
            self.meter.dropped(DropReason::Abandoned);
        }
    }
}

impl Service {
    /// Records the item's outcome, which may be a panic.
    pub(super) fn end(mut self, outcome: Result<Outcome, Box<dyn std::any::Any + Send>>) {
        self.ended = true;
        let outcome = outcome.unwrap_or_else(|payload| {
            log_panic(&self.meter, "item", payload.as_ref());
            PANICKED
        });
        self.meter.handled(outcome, self.since.elapsed());
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.meter.released();
        if !self.ended {
            self.meter.dropped(DropReason::Abandoned);
        }
    }
}

/// Counts and logs a panic of the stage's code.
pub(super) fn log_panic(meter: &Meter, during: &'static str, payload: &(dyn std::any::Any + Send)) {
    meter.panicked();
    let message = payload
        .downcast_ref::<&'static str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("(no message)");
    tracing::error!(
        stage = meter.stage,
        during,
        message,
        "the stage panicked and continues with the next item; this is a bug"
    );
}
