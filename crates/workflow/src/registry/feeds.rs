//! The feeds that a published workflow declares.

use super::Workflow;
use crate::feeds::Feed;

impl Workflow {
    /// Its feeds, by name.
    pub fn feeds(&self) -> impl Iterator<Item = Feed<'_>> {
        self.options.iter().flat_map(|options| &options.feeds).map(|(name, source)| Feed { name, source })
    }

    /// Whether its runs depend on values from outside the chain.
    #[must_use]
    pub fn uses_feeds(&self) -> bool {
        self.feeds().next().is_some()
    }

    /// The feeds that must have a new value for it to be due.
    pub fn feed_triggers(&self) -> impl Iterator<Item = Feed<'_>> {
        self.feeds().filter(|feed| self.options.as_ref().is_ok_and(|options| options.feed_triggers.contains(feed.name)))
    }
}
