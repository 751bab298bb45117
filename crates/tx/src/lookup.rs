//! Reads an account's nonce, and finds the block that used one.
//!
//! Receipts can lag behind blocks by seconds, so a missing receipt proves nothing. The block's own list of
//! transactions does.

use alloy::primitives::{Address, U64};
use ditto_chain::{Answer, Request, Rpc, RpcError};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Number of doubling steps back from the latest block. They reach 63 blocks, whose state every full node has.
const STEPS: u32 = 6;

/// The fields of an endpoint's latest block that are used.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Latest {
    #[serde(with = "alloy::serde::quantity")]
    pub number: u64,
    #[serde(with = "alloy::serde::quantity")]
    pub timestamp: u64,
    #[serde(default, with = "alloy::serde::quantity::opt")]
    pub base_fee_per_gas: Option<u128>,
}

/// The result of searching for the block that used a nonce.
pub(crate) enum Search<T> {
    /// The transactions of that block.
    Found(Vec<T>),
    /// The nonce was used before the blocks that are searched.
    Older,
    /// The endpoint does not answer, or its answers contradict each other.
    Unknown,
}

/// Requests the number of an account's transactions at a block, named by number or tag.
pub(crate) fn count(address: Address, block: impl Serialize) -> Request {
    Request::new("eth_getTransactionCount", &json!([address, block]))
}

pub(crate) async fn count_at(rpc: &Rpc, address: Address, block: impl Serialize) -> Result<u64, RpcError> {
    Ok(rpc.ask_for::<U64>(count(address, block)).await?.to())
}

/// Decodes one answer of a batch.
///
/// # Errors
/// When the answer is missing, an error, or of another type.
pub fn decode<T: DeserializeOwned>(rpc: &Rpc, answer: Option<Answer>) -> Result<T, RpcError> {
    let answer = answer.unwrap_or_else(|| Err(RpcError::shape(rpc.chain(), "no answer")))?;
    serde_json::from_str(answer.get()).map_err(|error| RpcError::shape(rpc.chain(), error.to_string()))
}

/// The latest block and the number of the account's mined transactions, both from one endpoint.
pub(crate) async fn latest(rpc: &Rpc, address: Address) -> Result<(Latest, u64), RpcError> {
    let block = Request::new("eth_getBlockByNumber", &json!(["latest", false]));
    let mut answers = rpc.ask_all(vec![block, count(address, "latest")]).await.into_iter();
    Ok((decode(rpc, answers.next())?, decode::<U64>(rpc, answers.next())?.to()))
}

/// Finds the block that used a nonce. `T` is a hash, or with `full` a whole transaction.
pub(crate) async fn block_using<T: DeserializeOwned>(rpc: &Rpc, address: Address, nonce: u64, full: bool) -> Search<T> {
    search(rpc, address, nonce, full).await.unwrap_or_else(|error| {
        tracing::debug!(nonce, %error, "cannot find the block that used a nonce");
        Search::Unknown
    })
}

async fn search<T: DeserializeOwned>(
    rpc: &Rpc,
    address: Address,
    nonce: u64,
    full: bool,
) -> Result<Search<T>, RpcError> {
    #[derive(Deserialize)]
    struct Block<T> {
        transactions: Vec<T>,
    }
    let (head, mined) = latest(rpc, address).await?;
    if mined <= nonce {
        return Ok(Search::Unknown);
    }
    // The nonce is used after block `used`, and unused after block `unused`.
    let mut used = head.number;
    let mut unused = None;
    for step in 0..STEPS {
        let block = used.saturating_sub(1 << step);
        if count_at(rpc, address, U64::from(block)).await? <= nonce {
            unused = Some(block);
            break;
        }
        used = block;
    }
    let Some(mut unused) = unused else { return Ok(Search::Older) };
    while used - unused > 1 {
        let block = used.midpoint(unused);
        if count_at(rpc, address, U64::from(block)).await? <= nonce {
            unused = block;
        } else {
            used = block;
        }
    }
    // One batch repeats both counts, because the search may have spanned a reorganisation or several endpoints.
    let block = Request::new("eth_getBlockByNumber", &json!([U64::from(used), full]));
    let requests = vec![count(address, U64::from(unused)), block, count(address, U64::from(used))];
    let mut answers = rpc.ask_all(requests).await.into_iter();
    let before: u64 = decode::<U64>(rpc, answers.next())?.to();
    let block: Block<T> = decode(rpc, answers.next())?;
    let after: u64 = decode::<U64>(rpc, answers.next())?.to();
    Ok(if (before..after).contains(&nonce) { Search::Found(block.transactions) } else { Search::Unknown })
}
