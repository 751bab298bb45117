//! The inputs of each query, and the queries of each input.

use std::collections::BTreeSet;
use std::hash::BuildHasher;

use alloy::primitives::map::{DefaultHashBuilder, HashMap};

use super::QueryId;
use super::query::Input;

/// Inputs are stored as hashes, in a seventh of the memory. A collision only repeats a query needlessly.
#[derive(Default)]
pub(super) struct ReadSets {
    hasher: DefaultHashBuilder,
    inputs: HashMap<QueryId, Box<[u64]>>,
    readers: BTreeSet<(u64, QueryId)>,
    /// The number of inputs that have lost their last reader.
    pub unused: usize,
}

impl ReadSets {
    pub(super) fn readers(&self, input: Input) -> impl Iterator<Item = QueryId> {
        self.readers_of(self.hasher.hash_one(input))
    }

    fn readers_of(&self, input: u64) -> impl Iterator<Item = QueryId> {
        self.readers.range((input, 0)..=(input, QueryId::MAX)).map(|(_, query)| *query)
    }

    pub(super) fn queries(&self) -> impl Iterator<Item = QueryId> {
        self.inputs.keys().copied()
    }

    /// Replaces a query's inputs. A query without inputs is forgotten.
    pub(super) fn set(&mut self, query: QueryId, inputs: &[Input]) {
        let mut new: Vec<u64> = inputs.iter().map(|input| self.hasher.hash_one(input)).collect();
        new.sort_unstable();
        new.dedup();
        let old = self.inputs.remove(&query).unwrap_or_default();
        for input in old.iter().filter(|input| new.binary_search(input).is_err()) {
            self.readers.remove(&(*input, query));
            let is_unused = self.readers_of(*input).next().is_none();
            self.unused += usize::from(is_unused);
        }
        self.readers.extend(new.iter().filter(|input| old.binary_search(input).is_err()).map(|input| (*input, query)));
        if !new.is_empty() {
            self.inputs.insert(query, new.into());
        }
    }
}
