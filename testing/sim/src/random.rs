//! Random numbers from a seed: SplitMix64, which gives the same numbers on every machine.

/// A source of random numbers.
#[derive(Clone, Debug)]
pub struct Random(u64);

/// Mixes the bits of a number.
#[must_use]
pub fn mix(state: u64) -> u64 {
    let state = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let state = (state ^ (state >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    state ^ (state >> 31)
}

impl Random {
    /// Creates the source of a seed for one purpose. So a change in the draws for one purpose does not affect the
    /// others.
    #[must_use]
    pub fn new(seed: u64, purpose: u64) -> Self {
        Self(mix(seed ^ mix(purpose)))
    }

    /// Any number.
    pub fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// A number from `least` to `most`, both included.
    pub fn within(&mut self, least: u64, most: u64) -> u64 {
        least + self.draw() % (most - least + 1)
    }

    /// One of these values.
    pub fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.within(0, values.len() as u64 - 1) as usize].clone()
    }

    /// True in this many of a thousand cases.
    pub fn happens(&mut self, permille: u64) -> bool {
        self.draw() % 1_000 < permille
    }
}
