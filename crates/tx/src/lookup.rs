//! Reads an account's nonce, and finds the block that used one.
//!
//! Receipts can lag behind blocks by seconds, so a missing receipt proves nothing. The block's own list of
//! transactions does.

use alloy::primitives::{Address, U64};
use ditto_chain::{Header, LATEST, Request, Rpc, RpcError};
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// Number of doubling steps back from the latest block. They reach 63 blocks, whose state every full node has.
const STEPS: u32 = 6;

/// The result of searching for the block that used a nonce.
pub(crate) enum Search<T> {
    /// The transactions of that block.
    Found(Vec<T>),
    /// The nonce was used before the blocks that are searched.
    Older,
    /// The endpoint does not answer, or its answers contradict each other.
    Unknown,
}

/// The latest block and the number of the account's mined transactions, both from one endpoint.
pub(crate) async fn latest(rpc: &Rpc, address: Address) -> Result<(Header, u64), RpcError> {
    let block = Request::header(LATEST);
    let mut answers = rpc.ask_all(vec![block, Request::nonce(address, LATEST)]).await.into_iter();
    Ok((rpc.decode(answers.next())?, rpc.decode::<U64>(answers.next())?.to()))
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
        if rpc.nonce(address, block.into()).await? <= nonce {
            unused = Some(block);
            break;
        }
        used = block;
    }
    let Some(mut unused) = unused else { return Ok(Search::Older) };
    while used - unused > 1 {
        let block = used.midpoint(unused);
        if rpc.nonce(address, block.into()).await? <= nonce {
            unused = block;
        } else {
            used = block;
        }
    }
    // One batch repeats both counts, because the search may have spanned a reorganisation or several endpoints.
    let block = if full { Request::full_block(used) } else { Request::block(used) };
    let requests = vec![Request::nonce(address, unused.into()), block, Request::nonce(address, used.into())];
    let mut answers = rpc.ask_all(requests).await.into_iter();
    let before: u64 = rpc.decode::<U64>(answers.next())?.to();
    let block: Block<T> = rpc.decode(answers.next())?;
    let after: u64 = rpc.decode::<U64>(answers.next())?.to();
    Ok(if (before..after).contains(&nonce) { Search::Found(block.transactions) } else { Search::Unknown })
}
