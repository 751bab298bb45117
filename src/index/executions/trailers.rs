//! A cache of the trailers that the module has logged, in memory and on disk.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_daemon::cache::Cache;
use ditto_daemon::store::{ReadableTable, TableDefinition, WriteTransaction, Writer, redb};
use ditto_evaluator::Trailer;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};

use crate::index::write_behind::WriteBehind;

/// Most plain cursors, in some 60 MB. A missing one costs a request.
const MAX_CURSORS: usize = 262_144;
/// Most parts: those of twenty lists of 10,000 items, at 50 items each. One takes 5 KB, and 200 KB at worst.
const MAX_PARTS: usize = 4_096;
/// The stored cursors of a publication: that of its last success, and those of the reverts that may follow.
const STORED_CURSORS: usize = 8;
/// The stored parts of a publication: those of a list of 10,000 items, at 40 items each.
const STORED_PARTS: usize = 256;

/// Account, workflow, whether it is a part, and slot.
type Key = ([u8; 20], WorkflowId, bool, Slot);
/// The topics and the data of a log.
type Logged = (Vec<[u8; 32]>, Vec<u8>);
const TRAILERS: TableDefinition<'static, Key, Logged> = TableDefinition::new("trailers");

/// An occurrence has only one certified operation, so no reorganisation makes an entry wrong.
#[derive(Default)]
pub(crate) struct Trailers {
    /// The last cursor of each publication.
    cursors: Cache<(Address, WorkflowId), (Slot, Arc<Trailer>), MAX_CURSORS>,
    /// A list's next operation needs all earlier ones.
    parts: Cache<(Address, Occurrence), Arc<Trailer>, MAX_PARTS>,
    store: Option<WriteBehind<(Key, Logged)>>,
}

impl Trailers {
    pub(super) fn new(store: Option<Writer>) -> Self {
        Self { store: store.map(|writer| WriteBehind::start(writer, write)), ..Self::default() }
    }

    pub(crate) fn get(&self, account: Address, execution: Occurrence) -> Option<Arc<Trailer>> {
        let cursor = self.cursors.get(&(account, execution.workflow)).filter(|(slot, _)| *slot == execution.slot);
        let cached = cursor.map(|(_, trailer)| trailer).or_else(|| self.parts.get(&(account, execution)));
        cached.or_else(|| self.load(account, execution))
    }

    /// Stores and returns the content of a `CursorRecorded` log of the module.
    pub(crate) fn note(&self, topics: &[B256], data: &[u8]) -> Option<(Occurrence, Arc<Trailer>)> {
        let (account, execution, trailer) = Trailer::logged(topics, data)?;
        if let Some(store) = &self.store {
            let logged = (topics.iter().map(|topic| topic.0).collect(), data.to_vec());
            store.push((key(account, execution, trailer.part.is_some()), logged));
        }
        Some((execution, self.cache(account, execution, trailer)))
    }

    fn load(&self, account: Address, execution: Occurrence) -> Option<Arc<Trailer>> {
        let (topics, data) = self.store.as_ref()?.read(|tx| {
            let table = tx.open_table(TRAILERS)?;
            let cursor = table.get(key(account, execution, false))?;
            Ok(cursor.or(table.get(key(account, execution, true))?).map(|logged| logged.value()))
        })??;
        let topics: Vec<B256> = topics.into_iter().map(B256::from).collect();
        let (_, _, trailer) = Trailer::logged(&topics, &data)?;
        Some(self.cache(account, execution, trailer))
    }

    fn cache(&self, account: Address, execution: Occurrence, trailer: Trailer) -> Arc<Trailer> {
        let trailer = Arc::new(trailer);
        match trailer.part {
            Some(_) => self.parts.insert((account, execution), trailer.clone()),
            None => self.cursors.insert((account, execution.workflow), (execution.slot, trailer.clone())),
        }
        trailer
    }
}

fn key(account: Address, execution: Occurrence, is_part: bool) -> Key {
    (account.into_array(), execution.workflow, is_part, execution.slot)
}

fn write(tx: &WriteTransaction, trailers: &[(Key, Logged)]) -> Result<(), redb::Error> {
    let mut table = tx.open_table(TRAILERS)?;
    for (key, logged) in trailers {
        table.insert(key, logged)?;
        let (account, workflow, is_part, _) = *key;
        let kept = if is_part { STORED_PARTS } else { STORED_CURSORS };
        let publication_keys = (account, workflow, is_part, 0)..=(account, workflow, is_part, Slot::MAX);
        let surplus = table.range(publication_keys)?.nth_back(kept).transpose()?.map(|(key, _)| key.value());
        if let Some(oldest) = surplus {
            table.remove(oldest)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("index", TRAILERS);
    }
}
