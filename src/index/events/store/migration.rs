//! Converts the table of 1.0.0-rc.2 and 1.0.0-rc.3, in which a trigger's row holds all of its events.

use ditto_daemon::store::redb::TableHandle;
use ditto_daemon::store::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction, redb};

use super::rows::{self, EVENTS, StoredTrigger, TIPS, TRIGGERS, TriggerKey};

/// [`StoredTrigger`] as JSON, with its events.
pub(super) const OLD_TRIGGERS: TableDefinition<'static, TriggerKey, &[u8]> = TableDefinition::new("event_triggers");

pub(super) fn is_needed(tx: &ReadTransaction) -> Result<bool, redb::Error> {
    Ok(tx.list_tables()?.any(|table| table.name() == OLD_TRIGGERS.name()))
}

/// Converts the rows of all chains and deletes the old table, if there is one.
pub(super) fn run(tx: &WriteTransaction) -> Result<(), redb::Error> {
    if !tx.list_tables()?.any(|table| table.name() == OLD_TRIGGERS.name()) {
        return Ok(());
    }
    // After a downgrade these tables exist, but the tips have moved on without them.
    tx.delete_table(TRIGGERS)?;
    tx.delete_table(EVENTS)?;
    tx.open_table(TRIGGERS)?;
    tx.open_table(EVENTS)?;
    let old = tx.open_table(OLD_TRIGGERS)?;
    for row in old.iter()? {
        let (key, value) = row?;
        let key = key.value();
        match serde_json::from_slice::<StoredTrigger>(value.value()) {
            Ok(trigger) => rows::write(tx, key, &trigger)?,
            Err(error) => {
                let (chain, ..) = key;
                tracing::warn!(%error, chain, "cannot read a stored trigger; reading the events from the chain");
                tx.open_table(TIPS)?.remove(chain)?;
            }
        }
    }
    tx.delete_table(old)?;
    Ok(())
}
