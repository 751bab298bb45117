//! The executions of serial workflows by nonce lane: settled records, and the changes of recent blocks on top of them.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use ditto_protocol::task::{Share, WorkflowId};

use super::records::{Execution, Key, Record, Records};

/// A change of a lane's record.
#[derive(Clone, Debug)]
pub(super) enum Change {
    /// The operation with this sequence number executed.
    Operation(u64, Execution),
    /// The whole record, from the bitmap.
    Seed(Record),
}

impl Change {
    /// Whether it shows an operation that may be one of several in its run.
    fn has_part(&self) -> bool {
        let is_part = |execution: &Execution| execution.share != Share::Whole;
        match self {
            Self::Operation(_, execution) => is_part(execution),
            Self::Seed(seed) => seed.executed.recent.iter().any(is_part),
        }
    }

    fn apply(&self, record: &mut Record) {
        match self {
            // After a gap the record stays behind the lane's nonce, so it is not used.
            Self::Operation(sequence, _) if *sequence != record.next => {}
            Self::Operation(_, execution) => {
                record.next += 1;
                record.executed.push(*execution);
            }
            Self::Seed(seed) => record.clone_from(seed),
        }
    }
}

pub(super) struct Index {
    records: Arc<Records>,
    /// The block up to which changes are in the records.
    pub settled: Option<BlockNumHash>,
    /// The last blocks of the later pages, in order.
    checkpoints: VecDeque<BlockNumHash>,
    /// The changes in those pages, with their blocks.
    recent: HashMap<Key, Vec<(u64, Change)>>,
    /// A pin whose chain contains all indexed blocks.
    pub anchor: Option<BlockNumHash>,
    /// The last pin for which checks need not wait: the index has reached it, or has failed or is far behind.
    pub finished: Option<BlockNumHash>,
    /// The workflows with a new operation that may be one of several in its run, until the scheduler takes them.
    pub with_parts: BTreeSet<WorkflowId>,
    /// How often it has skipped blocks, or dropped all records, since the start.
    pub gaps: u64,
}

impl Index {
    pub(super) fn new(records: Arc<Records>, settled: Option<BlockNumHash>) -> Self {
        Self {
            records,
            settled,
            checkpoints: VecDeque::new(),
            recent: HashMap::new(),
            anchor: None,
            finished: None,
            with_parts: BTreeSet::new(),
            gaps: 0,
        }
    }

    /// The last indexed block.
    pub(super) fn tip(&self) -> Option<BlockNumHash> {
        self.checkpoints.back().copied().or(self.settled)
    }

    /// A lane's record at the tip.
    pub(super) fn record(&self, key: Key) -> Record {
        let mut record = self.records.get(key);
        for (_, change) in self.recent.get(&key).into_iter().flatten() {
            change.apply(&mut record);
        }
        record
    }

    pub(super) fn add(&mut self, key: Key, block: u64, change: Change) {
        if change.has_part() {
            self.with_parts.insert(key.0);
        }
        self.recent.entry(key).or_default().push((block, change));
    }

    /// Replaces a lane's record by the bitmap at a block, if that is the tip. Returns whether it did.
    pub(super) fn seed(&mut self, key: Key, block: BlockNumHash, seed: Record) -> bool {
        let is_taken = self.tip() == Some(block);
        if is_taken {
            self.add(key, block.number, Change::Seed(seed));
        }
        is_taken
    }

    /// Ends a page, and moves the pages up to block `last_final` into the records.
    pub(super) fn reached(&mut self, block: BlockNumHash, last_final: u64) {
        self.checkpoints.push_back(block);
        let pages = self.checkpoints.partition_point(|checkpoint| checkpoint.number <= last_final);
        let Some(settled) = self.checkpoints.drain(..pages).next_back() else { return };
        self.settled = Some(settled);
        self.recent.retain(|key, changes| {
            let count = changes.partition_point(|(block, _)| *block <= settled.number);
            if count > 0 {
                let mut record = self.records.get(*key);
                for (_, change) in changes.drain(..count) {
                    change.apply(&mut record);
                }
                self.records.set(*key, record);
            }
            !changes.is_empty()
        });
    }

    /// Undoes the recent pages, or everything if there are none.
    pub(super) fn rewind(&mut self) {
        if self.checkpoints.is_empty() {
            self.records.reset();
            self.settled = None;
            self.gaps += 1;
        }
        *self = Self { gaps: self.gaps, ..Self::new(self.records.clone(), self.settled) };
    }
}
