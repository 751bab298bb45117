//! What operators watch for an idle workflow. The authors' tools report it too.

use alloy::primitives::{Address, Bytes};
use ditto_chain::mirror::Query;
use ditto_sandbox_api::{Read, ReadRequest};

/// The gas with which a call runs first: enough for a lending pool's health factor. A call that needs more is heavy.
pub const LIGHT_GAS: u64 = 300_000;
/// A workflow's reads are watched only if it is checked again within this many slots. Otherwise reloading their state
/// in every slot would cost more than reading them when needed.
pub const WATCH_SLOTS: u64 = 64;
/// A script with more reads does not sleep. Watching them would cost about as much as running it.
pub const MAX_READS: usize = 32;
/// Nor does one with a read whose parameters have more hexadecimal digits than this.
const MAX_PARAMS: usize = 8_192;

/// Whether a run's reads are few and short enough to be watched.
#[must_use]
pub fn are_few(reads: &[(ReadRequest, [u8; 32])]) -> bool {
    reads.len() <= MAX_READS && reads.iter().all(|(read, _)| read.params.len() <= MAX_PARAMS)
}

/// A call with the default sender.
#[must_use]
pub fn call(to: Address, data: Bytes) -> Query {
    Query::Call { from: Address::ZERO, to, data }
}

/// The query that watches a read. `None` for reads of blocks, logs and past state, which count as changing in every
/// slot.
#[must_use]
pub fn query_of(read: Read) -> Option<Query> {
    Some(match read {
        Read::Call { to, data } => call(to, data),
        Read::CallFrom { from, to, data } => Query::Call { from, to, data },
        Read::Balance { address } => Query::Balance(address),
        Read::Code { address } => Query::Code(address),
        Read::StorageAt { address, slot } => Query::Storage(address, slot),
        Read::Past { .. } | Read::BlockNumber | Read::Block { .. } | Read::Logs { .. } => return None,
    })
}
