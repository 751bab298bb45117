//! Keeps the final blocks that searches by time have found. Otherwise a restart would repeat one search for each workflow
//! whose events begin at its publication.

use ditto_daemon::store::{ReadableTable, ReadableTableMetadata, TableDefinition, WriteTransaction, Writer, redb};
use ditto_protocol::proposal::Pin;

use super::write_behind::WriteBehind;

/// Unix time and chain -> the number and hash of the last block at that time.
const BLOCKS: TableDefinition<'static, (u64, u64), (u64, [u8; 32])> = TableDefinition::new("blocks_by_time");
/// Most stored blocks, in some 20 MB; the oldest go first. Events wait for at most 100 days, and their expiry adds a block
/// every minute.
const MAX_STORED: u64 = 262_144;

enum Change {
    Found { seconds: u64, block: Pin },
    Clear { chain: u64 },
}

pub(super) struct BlockStore(WriteBehind<Change>);

impl BlockStore {
    pub(super) fn start(writer: Writer) -> Self {
        Self(WriteBehind::start(writer, write))
    }

    pub(super) fn get(&self, chain_id: u64, seconds: u64) -> Option<Pin> {
        let read = self.0.read(|tx| Ok(tx.open_table(BLOCKS)?.get((seconds, chain_id))?.map(|block| block.value())));
        read.flatten().map(|(number, hash)| Pin { chain_id, number, hash: hash.into() })
    }

    /// A chain's newest stored block. All others are its ancestors.
    pub(super) fn newest(&self, chain: u64) -> Option<Pin> {
        let seconds = self.0.read(|tx| {
            let table = tx.open_table(BLOCKS)?;
            let mut keys = table.iter()?.rev().map_while(Result::ok).map(|(key, _)| key.value());
            Ok(keys.find(|(_, chain_id)| *chain_id == chain).map(|(seconds, _)| seconds))
        });
        self.get(chain, seconds??)
    }

    pub(super) fn insert(&self, seconds: u64, block: Pin) {
        self.0.push(Change::Found { seconds, block });
    }

    pub(super) fn clear(&self, chain: u64) {
        self.0.push(Change::Clear { chain });
    }
}

fn write(tx: &WriteTransaction, changes: &[Change]) -> Result<(), redb::Error> {
    let mut table = tx.open_table(BLOCKS)?;
    for change in changes {
        match change {
            Change::Found { seconds, block } => {
                table.insert((*seconds, block.chain_id), (block.number, block.hash.0))?;
            }
            Change::Clear { chain } => table.retain(|(_, chain_id), _| chain_id != *chain)?,
        }
    }
    while table.len()? > MAX_STORED {
        table.pop_first()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("index", BLOCKS);
    }
}
