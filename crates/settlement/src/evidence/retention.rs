//! Decides which records stay when the store is full. Pure state.
//!
//! Each kind of fault has its own limit per operator, and only a less serious kind makes room for more bytes. So an
//! operator cannot crowd out a proof with records that convict nobody.
//!
//! Beyond `per_operator` records, a further one replaces the oldest if that is a day old. At `max_bytes`, a new record
//! replaces those of less serious kinds, or expired ones of its own kind.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_stake::proofs::PROOF_LIFETIME;

use super::record::{Kind, Record};
use crate::config::EvidenceConfig;

/// A proof of this age makes room for a newer one of the same kind against the same operator. The contracts refuse old
/// proofs, and a day is enough to send one.
const REPLACEABLE_AFTER_MS: u64 = 86_400_000;

/// What retention needs to know of a record.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    operator: Address,
    kind: Kind,
    seen_ms: u64,
    bytes: u64,
}

impl Entry {
    pub fn new(record: &Record, bytes: u64) -> Self {
        Self { operator: record.operator, kind: record.kind(), seen_ms: record.seen_ms, bytes }
    }
}

/// The stored records, by file name.
#[derive(Debug, Default)]
pub(super) struct Index {
    entries: BTreeMap<String, Entry>,
    bytes: u64,
}

impl Index {
    pub fn contains(&self, name: &str) -> bool {
        self.entries.contains_key(name)
    }

    pub fn add(&mut self, name: String, entry: Entry) {
        self.bytes = self.bytes.saturating_add(entry.bytes);
        self.entries.insert(name, entry);
    }

    /// A file that cannot be read takes room, and is never removed.
    pub fn add_unreadable(&mut self, bytes: u64) {
        self.bytes = self.bytes.saturating_add(bytes);
    }

    pub fn remove(&mut self, name: &str) {
        self.bytes -= self.entries.remove(name).map_or(0, |entry| entry.bytes);
    }

    /// The files that a new record replaces; `None` if there is no room for it.
    pub fn make_room(&self, new: &Entry, config: &EvidenceConfig) -> Option<Vec<String>> {
        let age_ms = |entry: &Entry| new.seen_ms.saturating_sub(entry.seen_ms);
        let mut bytes = self.bytes.saturating_add(new.bytes);
        let mut replaced = Vec::new();
        let similar = self.entries.iter().filter(|(_, entry)| entry.operator == new.operator && entry.kind == new.kind);
        if similar.clone().count() >= config.per_operator {
            let oldest = similar.min_by_key(|(_, entry)| entry.seen_ms);
            let (name, oldest) = oldest.filter(|(_, entry)| age_ms(entry) >= REPLACEABLE_AFTER_MS)?;
            bytes -= oldest.bytes;
            replaced.push(name.clone());
        }
        if bytes <= config.max_bytes {
            return Some(replaced);
        }
        let is_expired = |entry: &Entry| entry.kind == new.kind && age_ms(entry) > PROOF_LIFETIME * 1_000;
        let mut evictable: Vec<_> = self.entries.iter().filter(|(name, _)| !replaced.contains(name)).collect();
        evictable.retain(|(_, entry)| entry.kind < new.kind || is_expired(entry));
        evictable.sort_by_key(|(_, entry)| (entry.kind, entry.seen_ms));
        for (name, entry) in evictable {
            bytes -= entry.bytes;
            replaced.push(name.clone());
            if bytes <= config.max_bytes {
                return Some(replaced);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    const KINDS: [Kind; 5] =
        [Kind::OppositeVotes, Kind::Dissent, Kind::Rejected, Kind::DoubleProposal, Kind::DoubleApproval];
    const CONFIG: EvidenceConfig = EvidenceConfig { per_operator: 2, max_bytes: 100 };

    proptest! {
        #[test]
        fn less_serious_records_never_displace_or_block_a_proof(
            arrivals in vec((0..3u8, 0..KINDS.len(), 0..REPLACEABLE_AFTER_MS, 1..40u64), 0..80),
        ) {
            let mut index = Index::default();
            let mut now_ms = 0;
            for (number, (operator, kind, pause_ms, bytes)) in arrivals.into_iter().enumerate() {
                now_ms += pause_ms;
                let new = Entry { operator: Address::repeat_byte(operator), kind: KINDS[kind], seen_ms: now_ms, bytes };
                let is_similar = |entry: &&Entry| entry.operator == new.operator && entry.kind == new.kind;
                let Some(replaced) = index.make_room(&new, &CONFIG) else {
                    let as_serious = index.entries.values().filter(|entry| entry.kind >= new.kind);
                    let is_full = as_serious.map(|entry| entry.bytes).sum::<u64>() + bytes > CONFIG.max_bytes;
                    let recent = index.entries.values().filter(is_similar);
                    let recent = recent.filter(|entry| now_ms - entry.seen_ms < REPLACEABLE_AFTER_MS);
                    prop_assert!(is_full || recent.count() == CONFIG.per_operator);
                    continue;
                };
                for name in replaced {
                    prop_assert!(index.entries[&name].kind <= new.kind);
                    index.remove(&name);
                }
                index.add(number.to_string(), new);
                prop_assert_eq!(index.bytes, index.entries.values().map(|entry| entry.bytes).sum::<u64>());
                prop_assert!(index.bytes <= CONFIG.max_bytes);
                prop_assert!(index.entries.values().filter(is_similar).count() <= CONFIG.per_operator);
            }
        }
    }
}
