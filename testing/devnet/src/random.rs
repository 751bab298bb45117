//! Reproducible random numbers.

use alloy::primitives::keccak256;

/// A sequence of numbers that follows from a seed.
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    #[must_use]
    pub fn new(seed: &str) -> Self {
        let seed = keccak256(seed);
        Self(u64::from_be_bytes(std::array::from_fn(|i| seed[i])) | 1)
    }

    /// The next number, below `limit`.
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % limit
    }
}
