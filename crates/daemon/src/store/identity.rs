//! The identity of a store.

use std::fmt;

use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};

const IDENTITY: TableDefinition<'static, &str, &str> = TableDefinition::new("ditto_identity");

/// The owner and purpose of a store, written into it when it is created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreIdentity {
    /// The network, for example the governance contract and its chain: `eip155:1/0x…`.
    pub network: String,
    /// The public identifier of the key whose actions are recorded.
    pub key: String,
    /// The kind of records: `sign-once journal`, `ledger`.
    pub kind: String,
    /// Version of the tables' layout, incremented when it changes.
    pub schema: u32,
}

impl StoreIdentity {
    /// Whether owner and purpose are equal, whatever the version.
    pub(super) fn same_owner(&self, other: &Self) -> bool {
        (&self.network, &self.key, &self.kind) == (&other.network, &other.key, &other.kind)
    }

    pub(super) fn write(&self, tx: &WriteTransaction) -> Result<(), redb::Error> {
        let mut table = tx.open_table(IDENTITY)?;
        table.insert("network", self.network.as_str())?;
        table.insert("key", self.key.as_str())?;
        table.insert("kind", self.kind.as_str())?;
        table.insert("schema", self.schema.to_string().as_str())?;
        Ok(())
    }

    /// Reads the identity; `None` when the file is a redb file without one.
    pub(super) fn read(tx: &ReadTransaction) -> Result<Option<Self>, redb::Error> {
        let table = match tx.open_table(IDENTITY) {
            Ok(table) => table,
            Err(TableError::Storage(cause)) => return Err(cause.into()),
            Err(_missing_or_of_another_type) => return Ok(None),
        };
        let get = |name: &str| table.get(name).map(|value| value.map(|value| value.value().to_owned()));
        let network = get("network")?;
        let key = get("key")?;
        let kind = get("kind")?;
        let schema = get("schema")?.and_then(|schema| schema.parse().ok());
        Ok(match (network, key, kind, schema) {
            (Some(network), Some(key), Some(kind), Some(schema)) => Some(Self { network, key, kind, schema }),
            _ => None,
        })
    }
}

impl fmt::Display for StoreIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { network, key, kind, schema } = self;
        write!(f, "{kind} of key {key} on network {network}, schema {schema}")
    }
}
