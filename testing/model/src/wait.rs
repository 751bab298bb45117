//! How long triggers wait before they see a block.

use crate::history::{History, Version};

impl History {
    /// The age that a chain's block needs before the version's triggers see it.
    pub(crate) fn wait(&self, version: &Version, chain: u64) -> u64 {
        self.default_wait(version, chain).unwrap_or(version.finality)
    }

    /// Whether the block must also be final.
    pub(crate) fn needs_final(&self, version: &Version, chain: u64) -> bool {
        version.waits_for_finality || self.default_wait(version, chain).is_some()
    }

    /// Whether that holds for any of its triggers.
    pub(crate) fn waits_for_finality(&self, version: &Version) -> bool {
        let mut chains = version.filters.iter().map(|filter| filter.chain).chain(version.condition.map(|of| of.chain));
        version.waits_for_finality || chains.any(|chain| self.needs_final(version, chain))
    }

    fn default_wait(&self, version: &Version, chain: u64) -> Option<u64> {
        self.default_waits.get(&chain).copied().filter(|_| version.has_default_wait)
    }
}
