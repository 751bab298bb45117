//! What operators watch for an idle workflow. The authors' tools report it too.

use alloy::primitives::{Address, Bytes};
use alloy::sol;
use alloy::sol_types::SolCall;
use ditto_chain::mirror::Query;
use ditto_sandbox_api::calls::{Calls, MULTICALL};
use ditto_sandbox_api::{Read, ReadRequest};

sol! {
    struct Call3 {
        address target;
        bool allowFailure;
        bytes callData;
    }

    function aggregate3(Call3[] calls);
}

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

/// The query that watches a read. `None` for reads of blocks, logs and past state, and for simulations, which count as
/// changing in every slot.
#[must_use]
pub fn query_of(request: &ReadRequest) -> Option<Query> {
    if request.method == MULTICALL {
        return multicall_query(request.calls().ok()?.1);
    }
    match request.read().ok()? {
        Read::Call { to, data } => Some(call(to, data)),
        Read::CallFrom { from, to, data } => Some(Query::Call { from, to, data }),
        Read::Balance { address } => Some(Query::Balance(address)),
        Read::Code { address } => Some(Query::Code(address)),
        Read::StorageAt { address, slot } => Some(Query::Storage(address, slot)),
        Read::CallWith { .. } | Read::Past { .. } | Read::BlockNumber | Read::Block { .. } | Read::Logs { .. } => None,
    }
}

/// The call of Multicall3 that has the same answer as a `multicall`. Where it has another one, the script stays awake.
fn multicall_query(multicall: Calls) -> Option<Query> {
    let Calls { sender, origin: Some(origin), block: None, calls } = multicall else { return None };
    let calls = calls.into_iter().map(|call| Call3 { target: call.to, allowFailure: true, callData: call.data });
    Some(Query::Call { from: origin, to: sender, data: aggregate3Call { calls: calls.collect() }.abi_encode().into() })
}
