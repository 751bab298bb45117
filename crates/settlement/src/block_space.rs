//! The room in a chain's recent blocks.

pub use ditto_chain::{BlockSpace, BlockUsage};

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// One-second blocks of 30 million gas, up to number 100.
    pub(crate) fn space(gas_used: u64, tips: &[u64]) -> BlockSpace {
        let block =
            |number| BlockUsage { number, timestamp: number, gas_limit: 30_000_000, gas_used, tips: tips.into() };
        BlockSpace::new((85..=100).map(block).collect())
    }
}
