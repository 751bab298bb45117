//! The cursor: on each chain, the first event that a success leaves to the next run.
//!
//! It follows the arguments of `execute` in the operation's call data, where accounts ignore it and the module logs it. A
//! position means the same under every filter, so it survives edits.

use std::collections::BTreeMap;

use alloy::primitives::Bytes;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Event;
use ditto_workflow::registry::Workflow;

/// The bytes for one chain: its id and the block in 64 bits each, and the log's index in 32.
const ENTRY: usize = 20;

/// The most gas that the module takes to log a cursor. A session's limits may need all of the usual verification gas.
pub(crate) const VALIDATION_GAS: u64 = 4_096;

/// A place among a chain's logs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub block: u64,
    pub index: u32,
}

impl Position {
    #[must_use]
    pub fn from_event(log: &Event) -> Self {
        Self { block: log.block_number, index: u32::try_from(log.log_index).unwrap_or(u32::MAX) }
    }

    /// The first position after a block.
    #[must_use]
    pub fn after(block: u64) -> Self {
        Self { block: block.saturating_add(1), index: 0 }
    }
}

/// The positions by chain id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor(Box<[(u64, Position)]>);

impl FromIterator<(u64, Position)> for Cursor {
    fn from_iter<I: IntoIterator<Item = (u64, Position)>>(positions: I) -> Self {
        Self(positions.into_iter().collect::<BTreeMap<_, _>>().into_iter().collect())
    }
}

impl Cursor {
    /// The cursor after these blocks, on the chains whose events a workflow watches.
    #[must_use]
    pub fn after(workflow: &Workflow, blocks: &[Pin]) -> Self {
        let is_watched = |block: &&Pin| workflow.events().any(|(_, event)| event.chain_id == block.chain_id);
        blocks.iter().filter(is_watched).map(|block| (block.chain_id, Position::after(block.number))).collect()
    }

    /// This cursor, moved back so that it leaves these events.
    #[must_use]
    pub fn before<'a>(mut self, left: impl IntoIterator<Item = &'a Event>) -> Self {
        for log in left {
            if let Some((_, first)) = self.0.iter_mut().find(|(chain, _)| *chain == log.chain_id) {
                *first = Position::from_event(log).min(*first);
            }
        }
        self
    }

    /// The minimum of this cursor and `other` on each chain. On a chain that `other` lacks, `start` is the bound.
    #[must_use]
    pub(crate) fn not_after(mut self, other: &Self, start: &Self) -> Self {
        for (chain, position) in &mut self.0 {
            *position = other.on(*chain).or(start.on(*chain)).unwrap_or_default().min(*position);
        }
        self
    }

    /// Whether an event lies before it.
    #[must_use]
    pub fn has_passed(&self, log: &Event) -> bool {
        self.on(log.chain_id).is_some_and(|position| Position::from_event(log) < position)
    }

    /// Whether this cursor is at or past `other` on each of its own chains.
    #[must_use]
    pub(crate) fn has_reached(&self, other: &Self) -> bool {
        self.0.iter().all(|(chain, position)| other.on(*chain).is_none_or(|other| other <= *position))
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The maximum of this cursor and `other`, on each of its own chains.
    #[must_use]
    pub fn not_before(mut self, other: &Self) -> Self {
        for (chain, position) in &mut self.0 {
            *position = other.on(*chain).unwrap_or_default().max(*position);
        }
        self
    }

    /// The position on a chain.
    #[must_use]
    pub fn on(&self, chain_id: u64) -> Option<Position> {
        self.0.iter().find(|(chain, _)| *chain == chain_id).map(|(_, position)| *position)
    }

    #[must_use]
    pub fn encode(&self) -> Bytes {
        let entry = |(chain, Position { block, index }): &(u64, Position)| {
            [&chain.to_be_bytes()[..], &block.to_be_bytes(), &index.to_be_bytes()].concat()
        };
        self.0.iter().flat_map(entry).collect()
    }

    /// Ignores an incomplete entry, and those beyond the eight triggers that a workflow can have.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Self {
        let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        let entry = |entry: &[u8; ENTRY]| {
            (number(&entry[..8]), Position { block: number(&entry[8..16]), index: number(&entry[16..]) as u32 })
        };
        Self(bytes.as_chunks().0.iter().take(8).map(entry).collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_cursor_survives_its_encoding(entries in prop::collection::vec(any::<(u64, u64, u32)>(), 0..=8), rest in 0..ENTRY) {
            let cursor = Cursor(entries.into_iter().map(|(chain, block, index)| (chain, Position { block, index })).collect());
            prop_assert_eq!(Cursor::decode(&[cursor.encode().to_vec(), vec![1; rest]].concat()), cursor);
        }
    }
}
