//! The texts that a contract has announced, as far as a node knows them.

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::guarded;
use super::validation::{Announced, Parsed};

/// Most texts that a node keeps: twenty years of weekly changes, in at most 16 MiB. It then forgets the oldest.
const MAX_KEPT: usize = 1_024;

/// One announcement.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Entry {
    /// Empty if it is broken, because such a text can have any length.
    pub text: String,
    pub is_broken: bool,
    /// The Unix time of its block; 0 if neither the contract nor a log shows it.
    pub time: u64,
    /// `None` if the endpoint did not return its log.
    pub block: Option<BlockNumHash>,
    /// Set if further texts may have been announced between this Unix time and the entry.
    pub unknown_since: Option<u64>,
    /// Whether it precedes the first operator set, so that no account depended on an earlier text.
    pub is_founding: bool,
    /// Whether the network gave notice when the node read it.
    pub needs_notice: bool,
    #[serde(skip)]
    pub content: Option<Arc<Content>>,
}

/// The parsed content of a text that is not broken.
#[derive(Debug, PartialEq)]
pub(super) struct Content {
    pub announced: Announced,
    /// Whether a node without a configuration file can load it.
    pub is_complete: bool,
    /// The part that needs notice.
    pub guarded: Value,
}

impl From<Parsed> for Content {
    fn from(parsed: Parsed) -> Self {
        let Parsed { announced, missing, .. } = parsed;
        Self { guarded: guarded::guarded_values(&announced), is_complete: missing.is_none(), announced }
    }
}

/// An entry that nodes have followed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Text<'a> {
    pub entry: &'a Entry,
    pub content: &'a Content,
    /// As [`Entry::unknown_since`], including the entries that were skipped before it.
    pub unknown_since: Option<u64>,
}

/// The entries that nodes have followed, from the founding on. They skip a broken text, and an incomplete one after a
/// complete one. Both lists begin with the oldest.
pub(super) fn followed(entries: &[Entry]) -> Vec<Text<'_>> {
    let mut texts: Vec<Text> = Vec::new();
    let mut unknown_since = None;
    for entry in entries {
        unknown_since = unknown_since.or(entry.unknown_since);
        let follows_complete = texts.last().is_some_and(|last| last.content.is_complete);
        let Some(content) = entry.content.as_deref() else { continue };
        if follows_complete && !content.is_complete {
            continue;
        }
        if entry.is_founding {
            texts.clear();
            unknown_since = None;
        }
        texts.push(Text { entry, content, unknown_since: unknown_since.take() });
    }
    texts
}

/// A contract's announcements up to a block.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct History {
    /// The oldest first.
    pub entries: Vec<Entry>,
    /// The contract's `announcedAt`, which those from before release 0.4 lack.
    pub announced_at: Option<u64>,
    /// The number and the Unix time of the block up to which it was read.
    pub block: u64,
    pub time: u64,
}

impl History {
    pub(super) fn has_gap(&self) -> bool {
        followed(&self.entries).iter().any(|text| text.unknown_since.is_some())
    }

    /// Drops repetitions, and the entries beyond the limit.
    pub(super) fn compact(&mut self) {
        self.entries.dedup_by(|later, earlier| {
            later.text == earlier.text && later.is_broken == earlier.is_broken && later.unknown_since.is_none()
        });
        if self.entries.len() > MAX_KEPT {
            self.entries.drain(..self.entries.len() - MAX_KEPT);
            self.entries[0].unknown_since = Some(0);
        }
    }
}
