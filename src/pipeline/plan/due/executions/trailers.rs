//! A cache of the trailers that the module has logged.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_evaluator::internal::Trailer;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};

use crate::cache::Cache;

/// Most plain cursors, in some 60 MB. A missing one costs a request.
const MAX_CURSORS: usize = 262_144;
/// Most parts: those of twenty lists of 10,000 items, at 50 items each. One takes 5 KB, and 200 KB at worst.
const MAX_PARTS: usize = 4_096;

/// An occurrence has only one certified operation, so no reorganisation makes an entry wrong.
#[derive(Default)]
pub(crate) struct Trailers {
    /// The last one of each publication.
    cursors: Cache<(Address, WorkflowId), (Slot, Arc<Trailer>), MAX_CURSORS>,
    /// A list's next operation needs all earlier ones.
    parts: Cache<(Address, Occurrence), Arc<Trailer>, MAX_PARTS>,
}

impl Trailers {
    pub(crate) fn get(&self, account: Address, execution: Occurrence) -> Option<Arc<Trailer>> {
        let cursor = self.cursors.get(&(account, execution.workflow)).filter(|(slot, _)| *slot == execution.slot);
        cursor.map(|(_, trailer)| trailer).or_else(|| self.parts.get(&(account, execution)))
    }

    /// Stores and returns the content of a `CursorRecorded` log of the module.
    pub(crate) fn note(&self, topics: &[B256], data: &[u8]) -> Option<(Occurrence, Arc<Trailer>)> {
        let (account, execution, trailer) = Trailer::logged(topics, data)?;
        let trailer = Arc::new(trailer);
        match trailer.part {
            Some(_) => self.parts.insert((account, execution), trailer.clone()),
            None => self.cursors.insert((account, execution.workflow), (execution.slot, trailer.clone())),
        }
        Some((execution, trailer))
    }
}
