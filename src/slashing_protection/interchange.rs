//! Exports and imports the signing journal as JSON, to move an operator to another server.
//!
//! The format follows the ideas of EIP-3076: it holds everything that was signed and is still remembered, the first
//! remembered slot, and the owner. An import never lowers a mark and never forgets: afterwards the signatures
//! of both journals restrict what may be signed.
//! A journal that was exported for a move is *retired*, so that the key does not sign in two places.
//!
//! An export has the journal's identity, the first retained slot (`floor`), the last signed slot (`high`), a digest for
//! each proposal, and each occurrence's approved and rejected operations, for at least 8,192 slots. If two journals
//! approved different operations for an occurrence, nothing more is signed for it.

use std::cell::RefCell;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use alloy::primitives::B256;
use ditto_daemon::store::{
    ReadTransaction, ReadableTable, ReadableTableMetadata, Store, StoreError, StoreIdentity, TableDefinition, redb,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use serde::ser::SerializeSeq;
use serde::{Deserialize, Serialize, Serializer};

use super::journal::{
    FLOOR, HIGH, Journal, JournalError, MARKS, PROPOSALS, RETIRED, SINCE, VERDICTS, create_retired_note, is_retired,
    move_away, raise, remove_retired_note, verdict_key,
};
use super::record::Record;

const KIND: &str = "ditto sign-once journal";
const VERSION: u32 = 1;

/// An exported journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Interchange<P = Vec<SignedProposal>, V = Vec<SignedVerdicts>> {
    /// Its owner and format.
    pub metadata: Metadata,
    /// The first remembered slot; nothing is signed for earlier ones.
    #[serde(with = "decimal")]
    pub floor: Slot,
    /// The last slot with a signature.
    #[serde(with = "decimal")]
    pub high: Slot,
    /// One per slot with a signed proposal.
    pub proposals: P,
    /// One per attempted occurrence.
    pub verdicts: V,
}

/// The owner and format of a journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Metadata {
    /// The name of the format.
    pub format: String,
    pub version: u32,
    pub network: String,
    /// The consensus key, compressed, in hexadecimal.
    pub consensus_key: String,
}

/// A signed proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedProposal {
    #[serde(with = "decimal")]
    pub slot: Slot,
    /// Its EIP-712 digest.
    pub digest: B256,
}

/// The verdicts on an occurrence in a slot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedVerdicts {
    /// The slot of the attempt.
    #[serde(with = "decimal")]
    pub slot: Slot,
    #[serde(with = "decimal")]
    pub workflow: u64,
    /// The slot in which it was due.
    #[serde(with = "decimal")]
    pub due: Slot,
    /// The approved operation's userOpHash; all ones when the occurrence is sealed, so that no further verdict is
    /// signed.
    pub approved: Option<B256>,
    /// The rejected operations.
    pub rejected: Vec<B256>,
}

/// 64-bit numbers as strings, because JSON parsers in other languages round them.
mod decimal {
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(number: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(number)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(|_cause| serde::de::Error::custom(format!("{text:?} is not a number of 64 bits")))
    }
}

/// Why a journal cannot be exported or imported.
#[derive(Debug, thiserror::Error)]
pub enum InterchangeError {
    #[error(transparent)]
    Journal(#[from] JournalError),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Not an exported journal.
    #[error("this is not an exported journal: {0}")]
    Unreadable(#[from] serde_json::Error),
    /// Another format or version.
    #[error("this is a {format:?} of version {version}, not a {KIND:?} of version {VERSION}")]
    Format { format: String, version: u32 },
    /// The import would reactivate a retired journal without the signatures that the key has given elsewhere since.
    #[error(
        "{} was exported with --retire, and this file knows of nothing that was signed since: it is what was exported here. It belongs on \
         the new server. To come back from there, import what `journal export --retire` writes there. Only if nothing signs with this key \
         any more, because that server is lost or never started: add `--signs-nowhere-else`", path.display()
    )]
    NothingNew { path: PathBuf },
    /// The journal belongs to another network or key.
    #[error(
        "this is the journal of key {found_key} on network {found_network}, and this operator has key {key} on network {network}"
    )]
    Foreign {
        /// The key in the file.
        found_key: String,
        /// The network in the file.
        found_network: String,
        /// This operator's key.
        key: String,
        /// This operator's network.
        network: String,
    },
}

/// The result of an import.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Imported {
    /// Occurrences with imported verdicts.
    pub verdicts: usize,
    /// Imported proposals.
    pub proposals: usize,
    /// Occurrences on which the journals contradict each other: they are sealed.
    pub sealed: usize,
    /// The first slot for which the operator may sign anything new.
    pub floor: Slot,
}

/// A journal during its export. While it is open, the operator cannot sign.
pub struct Exporting {
    store: Store,
    /// The number of signed proposals.
    pub proposals: u64,
    /// The number of occurrences with verdicts.
    pub verdicts: u64,
}

impl Exporting {
    /// Opens the journal.
    ///
    /// # Errors
    /// When the journal is missing or not trusted, or the operator is running.
    pub fn open(state_dir: &Path, identity: &StoreIdentity) -> Result<Self, InterchangeError> {
        let store = Journal::open_store(state_dir, identity)?;
        let proposals = store.read(|tx| count(tx, PROPOSALS))?;
        let verdicts = store.read(|tx| count(tx, VERDICTS))?;
        Ok(Self { store, proposals, verdicts })
    }

    /// Writes everything that the journal remembers as JSON, one row at a time.
    ///
    /// # Errors
    /// When the journal cannot be read, or `out` fails.
    pub fn write(&self, out: impl Write) -> io::Result<()> {
        let mut out = BufWriter::new(out);
        let written = self.store.read(|tx| write_json(tx, self.store.identity(), &mut out));
        written.map_err(io::Error::other)??;
        out.write_all(b"\n")?;
        out.flush()
    }

    /// Retires the journal: it signs nothing from now on.
    ///
    /// # Errors
    /// When that cannot be written; the journal is then not retired.
    pub fn retire(&self) -> Result<(), StoreError> {
        self.store.write(|tx| raise(tx, RETIRED, 1))?;
        create_retired_note(self.store.path());
        Ok(())
    }
}

/// Serialises rows as a list, while they are read.
struct Rows<I>(RefCell<I>);

impl<T: Serialize, I: Iterator<Item = Result<T, redb::StorageError>>> Serialize for Rows<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut rows = self.0.borrow_mut();
        let mut list = serializer.serialize_seq(None)?;
        for row in rows.by_ref() {
            let row = row.map_err(<S::Error as serde::ser::Error>::custom)?;
            list.serialize_element(&row)?;
        }
        list.end()
    }
}

/// `None` if the table was never written.
fn open_table<K: redb::Key + 'static, V: redb::Value + 'static>(
    tx: &ReadTransaction,
    table: TableDefinition<'_, K, V>,
) -> Result<Option<redb::ReadOnlyTable<K, V>>, redb::Error> {
    match tx.open_table(table) {
        Ok(table) => Ok(Some(table)),
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn count<K: redb::Key + 'static, V: redb::Value + 'static>(
    tx: &ReadTransaction,
    table: TableDefinition<'_, K, V>,
) -> Result<u64, redb::Error> {
    let Some(table) = open_table(tx, table)? else { return Ok(0) };
    Ok(table.len()?)
}

fn mark(tx: &ReadTransaction, name: &str) -> Result<Slot, redb::Error> {
    let Some(marks) = open_table(tx, MARKS)? else { return Ok(0) };
    let found = marks.get(name)?;
    Ok(found.map_or(0, |mark| mark.value()))
}

/// The inner result is that of writing.
fn write_json(
    tx: &ReadTransaction,
    identity: &StoreIdentity,
    out: impl Write,
) -> Result<serde_json::Result<()>, redb::Error> {
    let proposal_table = open_table(tx, PROPOSALS)?;
    let proposals = proposal_table.as_ref().map(ReadableTable::iter).transpose()?.into_iter().flatten();
    let proposals = proposals
        .map(|row| row.map(|(slot, digest)| SignedProposal { slot: slot.value(), digest: digest.value().into() }));
    let verdict_table = open_table(tx, VERDICTS)?;
    let verdicts = verdict_table.as_ref().map(ReadableTable::iter).transpose()?.into_iter().flatten();
    let verdicts =
        verdicts.map(|row| row.map(|(key, record)| signed_verdicts(key.value(), &Record::read(record.value()))));
    let content = Interchange {
        metadata: Metadata {
            format: KIND.to_owned(),
            version: VERSION,
            network: identity.network.clone(),
            consensus_key: identity.key.clone(),
        },
        // Slots before the last pause must stay closed in the importing journal too.
        floor: mark(tx, FLOOR)?.max(mark(tx, SINCE)?),
        high: mark(tx, HIGH)?,
        proposals: Rows(RefCell::new(proposals)),
        verdicts: Rows(RefCell::new(verdicts)),
    };
    Ok(serde_json::to_writer_pretty(out, &content))
}

/// Reads an exported journal.
///
/// # Errors
/// When the text is not one.
pub fn parse(text: &str) -> Result<Interchange, InterchangeError> {
    let interchange: Interchange = serde_json::from_str(text)?;
    let Metadata { format, version, .. } = &interchange.metadata;
    if format != KIND || *version != VERSION {
        return Err(InterchangeError::Format { format: format.clone(), version: *version });
    }
    Ok(interchange)
}

/// Whether a retired journal's key may be signing on another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Elsewhere {
    /// Another server may be signing.
    Possible,
    /// No: that server is lost, or never started. The user asserts this.
    Nobody,
}

/// Merges an exported journal into this one, which is created if missing. A retired journal becomes active again if
/// the import contains what its key has signed elsewhere since, or if nobody else signs.
///
/// # Errors
/// When it belongs to another network or key, the existing journal is not trusted, or the existing journal was
/// retired and this is its own export.
pub fn import(
    state_dir: &Path,
    identity: &StoreIdentity,
    from: &Interchange,
    elsewhere: Elsewhere,
) -> Result<Imported, InterchangeError> {
    let Metadata { network, consensus_key, .. } = &from.metadata;
    if *network != identity.network || *consensus_key != identity.key {
        return Err(InterchangeError::Foreign {
            found_key: consensus_key.clone(),
            found_network: network.clone(),
            key: identity.key.clone(),
            network: identity.network.clone(),
        });
    }
    let store = match Journal::open_store(state_dir, identity) {
        Err(JournalError::Absent { path }) => Store::create_with_marks(path, identity, |_| Ok(()))?,
        // The retired journal is unreadable, so nothing shows whether this file is newer than what was exported here.
        Err(JournalError::Retired { path }) if elsewhere == Elsewhere::Possible => {
            return Err(InterchangeError::NothingNew { path });
        }
        Err(JournalError::Retired { path }) => {
            let seconds = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
            move_away(state_dir, seconds)?;
            Store::create_with_marks(path, identity, |_| Ok(()))?
        }
        opened => opened?,
    };
    let high = store.get(MARKS, HIGH, |high| high)?.unwrap_or_default();
    if is_retired(&store)? && elsewhere == Elsewhere::Possible && from.high <= high {
        return Err(InterchangeError::NothingNew { path: store.path().to_owned() });
    }
    remove_retired_note(store.path())?;
    Ok(store.write(|tx| {
        raise(tx, FLOOR, from.floor)?;
        raise(tx, HIGH, from.high)?;
        tx.open_table(MARKS)?.remove(RETIRED)?;
        let floor = tx.open_table(MARKS)?.get(FLOOR)?.map_or(0, |floor| floor.value());
        let mut imported = Imported { floor, ..Imported::default() };
        let mut proposals = tx.open_table(PROPOSALS)?;
        for SignedProposal { slot, digest } in from.proposals.iter().filter(|proposal| proposal.slot >= floor) {
            // Keep an existing proposal. Whichever digest is kept, the other is never signed here.
            if proposals.get(slot)?.is_none() {
                proposals.insert(slot, &digest.0)?;
            }
            imported.proposals += 1;
        }
        let mut verdicts = tx.open_table(VERDICTS)?;
        for entry in from.verdicts.iter().filter(|entry| entry.slot >= floor) {
            let key = verdict_key(Occurrence { workflow: entry.workflow, slot: entry.due }, entry.slot);
            let mut record = verdicts.get(&key)?.map_or_default(|stored| Record::read(stored.value()));
            let was_sealed = record.is_sealed();
            record.merge(&Record { approved: entry.approved.unwrap_or_default(), rejected: entry.rejected.clone() });
            if record.is_sealed() && !was_sealed {
                imported.sealed += 1;
            }
            imported.verdicts += 1;
            verdicts.insert(&key, record.bytes().as_slice())?;
        }
        Ok(imported)
    })?)
}

fn signed_verdicts(key: &[u8; 24], record: &Record) -> SignedVerdicts {
    let word = |at: usize| u64::from_be_bytes(std::array::from_fn(|byte| key[at * 8 + byte]));
    SignedVerdicts {
        slot: word(0),
        workflow: word(1),
        due: word(2),
        approved: (!record.approved.is_zero()).then_some(record.approved),
        rejected: record.rejected.clone(),
    }
}
