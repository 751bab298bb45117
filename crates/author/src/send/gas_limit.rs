//! Gas limits above the cap of EIP-7825, which Glamsterdam allows for new state (EIP-8037).
//!
//! Such a transaction must still fit a block, so it cannot have the usual margin. It may also need more than an
//! endpoint estimates: geth stops at 50 million gas.

use alloy::sol_types::{SolCall, SolError};
use ditto_chain::bindings::registry::WorkflowRegistry::{DeploymentFailed, publishCodeCall, publishPolicyCall};
use ditto_chain::{EthCall, Header, Intent, LATEST, Rpc, RpcError, StoragePrice};
use ditto_protocol::network::NetworkConfig;

use crate::model::units::grouped;

/// How to publish less.
pub(crate) const SMALLER_UPLOAD: &str = "`publish = \"compiled\"` leaves types and comments out. A list of payments shrinks by a third with \
     `packed = true` in [payments], or can be split between workflows";

/// The part of a new slot's price that pays for access. The rest pays for its bytes.
const SLOT_ACCESS: u64 = 12_100;
const SLOT_BYTES: u64 = 64;
/// The registry stores content as contract code. A chunk has the size limit of EIP-170, less a prefix of one byte.
const CHUNK_BYTES: u64 = 24_575;
/// A chunk's account and its entry in the registry cost less than this many slots.
const CHUNK_SLOTS: u64 = 3;
/// The same for the length of the list of chunks, and the transaction itself.
const UPLOAD_SLOTS: u64 = 2;
/// Call data, memory and hashing, for each byte.
const BYTE_HANDLING: u64 = 20;
/// Smaller content stays below the cap, so the endpoint is not asked about it.
const SMALL_BYTES: usize = 8 * 1024;
/// Each block may lower the gas limit by a 1,024th. This divisor allows for four such blocks.
const LIMIT_DRIFT: u64 = 256;

#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error(
        "{what}: it takes about {} gas, and a block of this chain has room for {}. {SMALLER_UPLOAD}",
        grouped(*.gas),
        grouped(*.room)
    )]
    ExceedsBlock { what: String, gas: u64, room: u64 },
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

fn room_after(head: &Header) -> u64 {
    head.gas_limit - head.gas_limit / LIMIT_DRIFT
}

/// The highest gas limit with which a transaction fits the next blocks.
pub(crate) async fn block_room(rpc: &Rpc) -> Result<u64, RpcError> {
    Ok(room_after(&rpc.header(LATEST).await?))
}

/// The gas of one byte of new state under Glamsterdam.
pub(crate) fn state_byte(storage: StoragePrice) -> u64 {
    storage.0.saturating_sub(SLOT_ACCESS) / SLOT_BYTES
}

/// The gas limit of a transaction that stores code or a policy, if it exceeds the cap. `None` for all other
/// transactions, which get the usual estimate.
pub(crate) async fn large_upload_limit(rpc: &Rpc, intent: &Intent) -> Result<Option<u64>, UploadError> {
    let selectors = [publishCodeCall::SELECTOR, publishPolicyCall::SELECTOR];
    if intent.data.len() <= SMALL_BYTES || !selectors.iter().any(|selector| intent.data.starts_with(selector)) {
        return Ok(None);
    }
    let head = rpc.header(LATEST).await?;
    let storage = match rpc.storage_price(head.hash).await {
        // A wallet's endpoint may lack state overrides.
        Err(RpcError::Node { .. } | RpcError::Shape { .. }) => return Ok(None),
        measured => measured?,
    };
    let computed = upload_gas(storage, intent.data.len() as u64);
    if !storage.is_dear() || computed <= NetworkConfig::TRANSACTION_GAS {
        return Ok(None);
    }
    let room = room_after(&head);
    if computed > room {
        return Err(UploadError::ExceedsBlock { what: intent.what.clone(), gas: computed, room });
    }
    match rpc.estimate_gas(&EthCall::new(intent.to, intent.data.clone()), None).await {
        Ok(estimate) => Ok(Some(estimate.clamp(computed, room))),
        // Beyond the endpoint's gas cap, the registry cannot create a chunk.
        Err(RpcError::Reverted(data)) if data.is_empty() || data.starts_with(&DeploymentFailed::SELECTOR) => {
            Ok(Some(computed))
        }
        Err(RpcError::Node { .. }) => Ok(Some(computed)),
        // The usual estimate reports the reason.
        Err(RpcError::Reverted(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// The registry's bytecode is frozen, so the gas depends only on the size.
fn upload_gas(storage: StoragePrice, bytes: u64) -> u64 {
    let slots = UPLOAD_SLOTS + CHUNK_SLOTS * bytes.div_ceil(CHUNK_BYTES);
    let content = bytes.saturating_mul(state_byte(storage) + BYTE_HANDLING);
    // Creating a contract retains a 64th of the gas below the cap (EIP-150).
    let retained = NetworkConfig::TRANSACTION_GAS / 64;
    storage.0.saturating_mul(slots).saturating_add(content).saturating_add(retained)
}
