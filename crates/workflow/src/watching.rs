//! Limits on what operators watch for an idle workflow. The authors' tools report them too.

use ditto_sandbox_api::{Read, ReadRequest};

/// The gas with which a call runs first: enough for a lending pool's health factor. A call that needs more is heavy.
pub const LIGHT_GAS: u64 = 300_000;
/// A workflow's reads are watched only if it is checked again within this many slots. Otherwise reloading their state
/// in every slot would cost more than reading them when needed.
pub const WATCH_SLOTS: u64 = 64;
/// A script with more reads does not sleep. Watching them would cost about as much as running it.
pub const MAX_READS: usize = 32;
/// The same for the length of a read's parameters, in hexadecimal digits.
const MAX_PARAMS: usize = 8_192;

/// Whether a run's reads are few and short enough to be watched.
#[must_use]
pub fn are_few(reads: &[(ReadRequest, [u8; 32])]) -> bool {
    reads.len() <= MAX_READS && reads.iter().all(|(read, _)| read.params.len() <= MAX_PARAMS)
}

/// Whether a read's answer counts as changing in every slot.
#[must_use]
pub fn always_changes(read: &Read) -> bool {
    matches!(read, Read::Past { .. } | Read::BlockNumber | Read::Block { .. } | Read::Logs { .. })
}
