//! Delays that double with each failure.

/// An exponential back-off without jitter. The caller chooses the unit, such as blocks or milliseconds, and counts the
/// failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exponential {
    /// The delay after the first failure.
    pub first: u64,
    /// The longest delay. Never shortens the first.
    pub longest: u64,
}

impl Exponential {
    /// The delay after a failure that follows this many `earlier` ones.
    #[must_use]
    pub fn delay(self, earlier: u32) -> u64 {
        self.first.saturating_mul(2_u64.saturating_pow(earlier)).min(self.longest.max(self.first))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_up_to_the_longest_without_overflow() {
        let backoff = Exponential { first: 10, longest: 50 };
        assert_eq!([0, 1, 2, 3, u32::MAX].map(|earlier| backoff.delay(earlier)), [10, 20, 40, 50, 50]);
        assert_eq!(Exponential { first: 10, longest: 1 }.delay(3), 10);
    }
}
