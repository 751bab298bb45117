//! Chooses how many events to try next, to find the first one that makes a run fail.

use std::ops::Range;

/// The bounds of the search. All counts begin at the first event that has not been passed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bisection {
    start: usize,
    /// The number of all remaining events.
    open: usize,
    /// The most events for which the script had nothing to do.
    idle: usize,
    /// The fewest events that failed.
    failing: Option<usize>,
    count: usize,
}

impl Bisection {
    /// Begins with the first `most` of these events.
    pub(super) fn new(events: Range<usize>, most: usize) -> Self {
        Self { start: events.start, open: events.len(), idle: 0, failing: None, count: events.len().min(most) }
    }

    /// The index of the first event.
    pub(super) fn start(self) -> usize {
        self.start
    }

    /// The number of events to try next.
    pub(super) fn count(self) -> usize {
        self.count
    }

    pub(super) fn tries_all(self) -> bool {
        self.count == self.open
    }

    /// Records that the script had nothing to do for the tried events.
    pub(super) fn was_idle(&mut self) {
        self.idle = self.count;
        self.count = match self.failing {
            Some(failing) => self.idle.midpoint(failing),
            None => (2 * self.idle).min(self.open),
        };
    }

    /// Records that the tried events failed. Until the script has been idle, an `estimate` gives the next count.
    pub(super) fn has_failed(&mut self, estimate: impl FnOnce() -> usize) {
        let failing = self.count;
        self.failing = Some(failing);
        self.count = match self.idle {
            0 if failing > 1 => estimate().clamp(1, failing - 1),
            idle => idle.midpoint(failing),
        };
    }

    /// Once the event that fails is known, the number of events up to and including it.
    pub(super) fn up_to_cause(self) -> Option<usize> {
        self.failing.filter(|failing| *failing == self.idle + 1)
    }
}
