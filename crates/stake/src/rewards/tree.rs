//! The Merkle tree over all earnings, as `contracts/src/stake/EarningsTree.sol` computes it.

use alloy::primitives::{B256, keccak256};

use super::Earned;

/// A tree over earnings in ascending order of their accounts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    /// From the leaves up to the root.
    levels: Vec<Vec<B256>>,
}

impl Tree {
    #[must_use]
    pub fn new(earned: &[Earned]) -> Self {
        let mut level: Vec<B256> = earned.iter().map(Earned::leaf).collect();
        let mut levels = Vec::new();
        while level.len() > 1 {
            let above = level.chunks(2).map(parent).collect();
            levels.push(std::mem::replace(&mut level, above));
        }
        levels.push(level);
        Self { levels }
    }

    /// Zero when there are no earnings.
    #[must_use]
    pub fn root(&self) -> B256 {
        self.levels.last().and_then(|top| top.first()).copied().unwrap_or_default()
    }

    /// The siblings on the way from a leaf to the root.
    #[must_use]
    pub fn proof(&self, leaf: usize) -> Vec<B256> {
        let siblings = self.levels.iter().enumerate().map(|(height, level)| level.get((leaf >> height) ^ 1));
        siblings.flatten().copied().collect()
    }
}

/// Pairs are hashed in ascending order, so a proof needs no sides. A node without a partner goes up unchanged.
fn parent(pair: &[B256]) -> B256 {
    match pair {
        [one, two] => keccak256([one.min(two).as_slice(), one.max(two).as_slice()].concat()),
        [one] => *one,
        _ => B256::ZERO,
    }
}
