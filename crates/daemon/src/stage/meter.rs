//! The metrics that every stage has, without any code in the stage itself.
//!
//! Handles are created once, when the queue is declared, so that recording is an atomic addition, and every series
//! is exported as zero before the first event.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Once, OnceLock};
use std::time::Duration;

use metrics::{
    Counter, Gauge, Histogram, Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};

use super::{Outcome, PANICKED, StageStatus};

/// Items waiting in the queue.
pub const QUEUE_DEPTH: &str = "ditto_stage_queue_depth";
/// Most items in the queue.
pub const QUEUE_CAPACITY: &str = "ditto_stage_queue_capacity";
/// Items sent to the stage.
pub const ITEMS_IN: &str = "ditto_stage_items_in_total";
/// Items handled, by outcome.
pub const ITEMS: &str = "ditto_stage_items_total";
/// Time from entering the queue to being taken.
pub const WAIT: &str = "ditto_stage_wait_seconds";
/// Time from being taken to the end of handling.
pub const SERVICE: &str = "ditto_stage_service_seconds";
/// Items being handled.
pub const BUSY: &str = "ditto_stage_busy_workers";
/// Most items handled at once.
pub const WORKERS: &str = "ditto_stage_workers";
/// Dropped items, by reason.
pub const DROPS: &str = "ditto_stage_drops_total";
/// Panics in items and timers.
pub const PANICS: &str = "ditto_stage_panics_total";

/// Why an item was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropReason {
    /// The queue was full, and the stage or the sender does not wait.
    Full,
    /// The deadline passed while the item waited for room or in the queue.
    Deadline,
    /// The stage had ended.
    Closed,
    /// The stage was stopped (drain timeout) before or while it handled the item.
    Abandoned,
}

impl DropReason {
    pub const ALL: [Self; 4] = [Self::Full, Self::Deadline, Self::Closed, Self::Abandoned];

    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::Deadline => "deadline",
            Self::Closed => "closed",
            Self::Abandoned => "abandoned",
        }
    }
}

/// The metric handles of one stage.
pub(super) struct Meter {
    pub(super) stage: &'static str,
    depth: Gauge,
    items_in: Counter,
    wait: Histogram,
    service: Histogram,
    busy: Gauge,
    panics: Counter,
    drops: [Counter; DropReason::ALL.len()],
    /// By declared outcome.
    items: OnceLock<Vec<(Outcome, Counter)>>,
    in_service: AtomicUsize,
    // For `/status`: the recorder's counters cannot be read.
    workers: AtomicUsize,
    handled: AtomicU64,
    dropped: AtomicU64,
}

impl Meter {
    pub(super) fn new(stage: &'static str, capacity: usize) -> Self {
        static ONCE: Once = Once::new();
        ONCE.call_once(describe);
        #[allow(clippy::cast_precision_loss)] // a queue of 2^53 items does not fit in memory
        gauge!(QUEUE_CAPACITY, "stage" => stage).set(capacity as f64);
        let depth = gauge!(QUEUE_DEPTH, "stage" => stage);
        depth.set(0.0);
        let busy = gauge!(BUSY, "stage" => stage);
        busy.set(0.0);
        Self {
            stage,
            depth,
            items_in: zero(counter!(ITEMS_IN, "stage" => stage)),
            wait: histogram!(WAIT, "stage" => stage),
            service: histogram!(SERVICE, "stage" => stage),
            busy,
            panics: zero(counter!(PANICS, "stage" => stage)),
            drops: DropReason::ALL.map(|reason| zero(counter!(DROPS, "stage" => stage, "reason" => reason.label()))),
            items: OnceLock::new(),
            in_service: AtomicUsize::new(0),
            workers: AtomicUsize::new(0),
            handled: AtomicU64::new(0),
            dropped: AtomicU64::new(0),
        }
    }

    /// Declares the outcome labels, and the number of workers.
    pub(super) fn declare(&self, outcomes: &[Outcome], workers: usize) {
        let items = outcomes.iter().chain([&PANICKED]).map(|outcome| (*outcome, zero(self.items(outcome))));
        self.items.get_or_init(|| items.collect());
        #[allow(clippy::cast_precision_loss)] // as above
        gauge!(WORKERS, "stage" => self.stage).set(workers as f64);
        self.workers.store(workers, Ordering::Relaxed);
    }

    fn items(&self, outcome: Outcome) -> Counter {
        counter!(ITEMS, "stage" => self.stage, "outcome" => outcome)
    }

    pub(super) fn offered(&self) {
        self.items_in.increment(1);
    }

    pub(super) fn entered(&self) {
        self.depth.increment(1.0);
    }

    pub(super) fn left(&self) {
        self.depth.decrement(1.0);
    }

    pub(super) fn dropped(&self, reason: DropReason) {
        self.drops[reason as usize].increment(1);
        self.dropped.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn taken(&self, waited: Duration) {
        self.wait.record(waited.as_secs_f64());
        self.busy.increment(1.0);
        self.in_service.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn released(&self) {
        self.busy.decrement(1.0);
        self.in_service.fetch_sub(1, Ordering::Relaxed);
    }

    pub(super) fn handled(&self, outcome: Outcome, served: Duration) {
        self.service.record(served.as_secs_f64());
        match self.items.get().into_iter().flatten().find(|(declared, _)| *declared == outcome) {
            Some((_, items)) => items.increment(1),
            None => self.items(outcome).increment(1),
        }
        self.handled.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn panicked(&self) {
        self.panics.increment(1);
    }

    /// The stage's status, with this many items waiting.
    pub(super) fn status(&self, queue: usize, capacity: usize) -> StageStatus {
        StageStatus {
            stage: self.stage.to_owned(),
            queue,
            capacity,
            busy: self.in_service(),
            workers: self.workers.load(Ordering::Relaxed),
            handled_total: self.handled.load(Ordering::Relaxed),
            dropped_total: self.dropped.load(Ordering::Relaxed),
        }
    }

    pub(super) fn in_service(&self) -> usize {
        self.in_service.load(Ordering::Relaxed)
    }
}

/// The recorder exports a counter only after its first use.
fn zero(counter: Counter) -> Counter {
    counter.increment(0);
    counter
}

pub fn describe() {
    describe_gauge!(QUEUE_DEPTH, Unit::Count, "Items waiting in the stage's queue.");
    describe_gauge!(QUEUE_CAPACITY, Unit::Count, "Items that may wait in the stage's queue.");
    describe_counter!(
        ITEMS_IN,
        Unit::Count,
        "Items offered to the stage: the sum of handled, dropped, waiting and in service."
    );
    describe_counter!(ITEMS, Unit::Count, "Items handled by the stage, by outcome.");
    describe_histogram!(WAIT, Unit::Seconds, "Time an item waited in the stage's queue.");
    describe_histogram!(SERVICE, Unit::Seconds, "Time the stage took to handle an item.");
    describe_gauge!(BUSY, Unit::Count, "Items in service at the stage.");
    describe_gauge!(WORKERS, Unit::Count, "Items that may be in service at the stage at once.");
    describe_counter!(DROPS, Unit::Count, "Items the stage dropped without handling them, by reason.");
    describe_counter!(PANICS, Unit::Count, "Panics in the stage's code, in items and timers; each one is a bug.");
}
