//! `feeds.redb`: a copy of the store, so that a value that was delivered once survives a restart of all operators.
//!
//! Values are kept until they expire. Those of a paused or cancelled workflow stay until the operator restarts.

use std::path::Path;
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_daemon::store::{ReadableTable, StoreError, StoreIdentity, TableDefinition, Writer, redb};
use ditto_protocol::network::NetworkConfig;

use super::Feeds;
use crate::cache_file;

/// A feed's id, and its values.
const VALUES: TableDefinition<'static, [u8; 32], Vec<Vec<u8>>> = TableDefinition::new("values");
const SCHEMA: u32 = 1;

/// Keeps the file equal to the store. Without a usable file, values are kept in memory only.
pub(crate) struct FeedsFile {
    feeds: Arc<Feeds>,
    /// Locked during a save, so that an older state cannot overwrite a newer one.
    writer: Option<tokio::sync::Mutex<Writer>>,
}

impl FeedsFile {
    /// Opens the file in a state directory, and hands its values to the store.
    pub(crate) fn open(feeds: Arc<Feeds>, state_dir: &Path, network: &NetworkConfig) -> Self {
        let network = format!("{}/eip155:{}", network.name, network.target_chain);
        let identity = StoreIdentity { network, key: String::new(), kind: "feeds".into(), schema: SCHEMA };
        let writer = cache_file::open("feeds", state_dir, identity);
        match writer.as_ref().map(read) {
            Some(Ok(values)) => feeds.restore(values),
            Some(Err(error)) => tracing::warn!(%error, "cannot load the stored signed values"),
            None => {}
        }
        Self { feeds, writer: writer.map(Into::into) }
    }

    #[cfg(test)]
    pub(crate) fn none(feeds: Arc<Feeds>) -> Self {
        Self { feeds, writer: None }
    }

    /// Writes the feeds that have changed. After a failure, the next save tries again.
    pub(crate) async fn save(&self) {
        let Some(writer) = &self.writer else {
            // Without a file, only clear the list of changes.
            self.feeds.take_changed();
            return;
        };
        let writer = writer.lock().await;
        let changed = self.feeds.take_changed();
        let ids: Vec<B256> = changed.iter().map(|(id, _)| *id).collect();
        if ids.is_empty() {
            return;
        }
        let written = writer.write(move |tx| {
            let mut table = tx.open_table(VALUES)?;
            for (id, values) in &changed {
                if values.is_empty() {
                    table.remove(id.0)?;
                } else {
                    table.insert(id.0, values)?;
                }
            }
            Ok(())
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot store signed values; a restart would lose them");
            self.feeds.mark_changed(ids);
        }
    }
}

/// A feed's id, and the bytes of its values.
type StoredFeed = (B256, Vec<Vec<u8>>);

fn read(writer: &Writer) -> Result<Vec<StoredFeed>, StoreError> {
    writer.store().read(|tx| match tx.open_table(VALUES) {
        Ok(table) => {
            let entries = table.iter()?.map(|entry| entry.map(|(id, values)| (id.value().into(), values.value())));
            Ok(entries.collect::<Result<_, _>>()?)
        }
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    })
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("feeds", VALUES);
    }
}
