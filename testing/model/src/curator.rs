//! Which of a curator's releases a follower runs.

use crate::history::{History, Release, Version};

impl History {
    /// The release that is in force for a version in a slot, with its number. `None` unless the version follows one.
    pub(crate) fn release(&self, version: &Version, slot: u64) -> Option<(u64, &Release)> {
        let notice = version.notice?;
        let now = self.blocks(self.curator.chain, slot, 0).last()?.time;
        let applies = |(number, release): &(u64, &Release)| {
            let from = release.announced + notice;
            // A later withdrawal would change the script without notice.
            *number == 1 || (from <= now && release.withdrawn.is_none_or(|withdrawn| withdrawn >= from))
        };
        (1..).zip(&self.curator.releases).filter(applies).last()
    }
}
