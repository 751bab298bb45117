//! Finds the last announcement whose [guarded values](super::guarded) have had their notice.
//!
//! The notice begins when these values last changed, so it starts again with each further change.

use serde::{Deserialize, Serialize};

use super::guarded::NOTICE_SECONDS;
use super::history::Text;

/// A notice that has not ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Notice {
    /// Unix time.
    pub ends: u64,
    pub settled: Settled,
}

/// The text whose guarded values apply during a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Settled {
    /// The text at this index.
    Text(usize),
    /// The endpoint did not return it.
    Unknown,
}

/// The notice that is running for the last of these texts, at the Unix time `now`.
pub(super) fn at(texts: &[Text], now: u64) -> Option<Notice> {
    let newest = texts.last().filter(|newest| newest.entry.needs_notice)?;
    let latest_end = newest.entry.time + NOTICE_SECONDS;
    let mut ends = latest_end;
    let mut later = newest;
    // The time at which a later text replaced this text's guarded values.
    let mut replaced_at = None;
    for (index, text) in texts.iter().enumerate().rev() {
        if text.content.guarded != later.content.guarded {
            replaced_at = Some(later.entry.time);
        }
        // Nodes have skipped an incomplete text if a complete one precedes it, which a gap may hide.
        let may_be_skipped = newest.content.is_complete
            && !text.content.is_complete
            && texts[..=index].iter().any(|earlier| earlier.unknown_since.is_some());
        if may_be_skipped {
            break;
        }
        if text.entry.is_founding || text.entry.time + NOTICE_SECONDS <= replaced_at.unwrap_or(now) {
            // If these are still the newest values, no notice is running.
            return if replaced_at.is_some() { Some(Notice { ends, settled: Settled::Text(index) }) } else { None };
        }
        if text.unknown_since.is_some() {
            break;
        }
        if replaced_at.is_none() {
            ends = text.entry.time + NOTICE_SECONDS;
        }
        later = text;
    }
    Some(Notice { ends: latest_end, settled: Settled::Unknown })
}
