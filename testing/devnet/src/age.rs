//! Ages a network. Its chain begins in the past, and catches up with the clock after the workflows are published, so
//! the nodes need no changed clock.

use alloy::primitives::{Address, U64};
use alloy::providers::Provider;
use anyhow::Context;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_support::proxy::SKIP_METHOD;
use serde_json::Value;

use crate::anvil::{Chain, next_multiple_of};

/// Blocks that span the age: more than the recent ones whose logs nodes verify by their headers.
const BLOCKS: u64 = 300;

/// Skips all of an old chain's past but the blocks that [`catch_up`] mines.
pub(crate) async fn skip(chain: &Chain, busy_token: Address) -> anyhow::Result<()> {
    let time = SystemClock.now_ms() / 1_000 - (BLOCKS + 1);
    let skipped = chain.provider.raw_request::<_, Value>(SKIP_METHOD.into(), (time, busy_token));
    skipped.await.map(drop).context("the chain does not skip its past")
}

/// Mines evenly spaced blocks up to the present, and continues with one per second.
///
/// # Errors
/// When anvil refuses.
pub async fn catch_up(chain: &Chain) -> anyhow::Result<()> {
    chain.stop_mining().await?;
    let now = || SystemClock.now_ms() / 1_000;
    // One interval is left over, so that no block is ahead of the clock.
    let interval = now().saturating_sub(chain.time().await?) / (BLOCKS + 1);
    let mined = chain.provider.raw_request::<_, Value>("anvil_mine".into(), [U64::from(BLOCKS), U64::from(interval)]);
    mined.await.context("anvil does not mine")?;
    // Anvil keeps its offset from the clock in whole seconds.
    next_multiple_of(1).await;
    chain
        .provider
        .raw_request::<_, Value>("evm_setTime".into(), [now()])
        .await
        .context("anvil does not set its time")?;
    chain.mine_on_the_second().await
}
