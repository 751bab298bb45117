//! The time until which an item is worth handling.

use std::time::{Duration, Instant};

/// The time until which an item is worth handling: usually the end of its slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deadline(Option<Instant>);

impl Deadline {
    /// No deadline: for items that must not be lost, such as the submission of a certificate.
    pub const NONE: Self = Self(None);

    #[must_use]
    pub fn at(instant: Instant) -> Self {
        Self(Some(instant))
    }

    /// Worth handling for this long from now.
    #[must_use]
    pub fn after(duration: Duration) -> Self {
        // An instant that cannot be represented is centuries away.
        Self(Instant::now().checked_add(duration))
    }

    #[must_use]
    pub fn none() -> Self {
        Self::NONE
    }

    /// The instant; `None` when there is none.
    #[must_use]
    pub fn instant(self) -> Option<Instant> {
        self.0
    }

    /// Whether the deadline has passed.
    #[must_use]
    pub fn expired(self) -> bool {
        self.0.is_some_and(|at| Instant::now() >= at)
    }

    /// Time left, zero after the deadline; `None` when there is no deadline.
    #[must_use]
    pub fn remaining(self) -> Option<Duration> {
        self.0.map(|at| at.saturating_duration_since(Instant::now()))
    }

    /// The result of this work, or `None` if the deadline comes first.
    pub async fn within<T>(self, work: impl Future<Output = T>) -> Option<T> {
        match self.0 {
            Some(at) => tokio::time::timeout_at(at.into(), work).await.ok(),
            None => Some(work.await),
        }
    }

    /// The earlier of the two.
    #[must_use]
    pub fn earlier(self, other: Self) -> Self {
        match (self.0, other.0) {
            (Some(a), Some(b)) => Self(Some(a.min(b))),
            (a, b) => Self(a.or(b)),
        }
    }
}
