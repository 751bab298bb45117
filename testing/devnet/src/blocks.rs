//! Simulates chains that pause or make blocks irregularly.

use std::time::Duration;

use alloy::providers::Provider;
use anyhow::Context;
use ditto_protocol::clock::{Clock, Slot, SlotClock, SystemClock};
use tokio_util::sync::CancellationToken;

use crate::anvil::Chain;
use crate::random::Random;

/// The usual pause between two blocks, in milliseconds.
const USUAL_MS: std::ops::Range<u64> = 1_000..2_000;
/// On average, one in this many pauses is long.
const LONG_ONE_IN: u64 = 8;
const LONG_MS: u64 = 4_000;

/// Stops the chain for a while from the start of `slot` on.
///
/// # Errors
/// When anvil refuses.
pub async fn pause_chain(
    chain: Chain,
    clock: SlotClock,
    slot: Slot,
    length: Duration,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    tokio::select! {
        () = stop.cancelled() => return Ok(()),
        () = tokio::time::sleep(clock.until(slot, 0)) => {}
    }
    chain.stop_mining().await?;
    tokio::time::sleep(length).await;
    chain.mine_on_the_second().await
}

/// Makes blocks at irregular times, until `stop`. The same seed gives the same pauses.
///
/// # Errors
/// When anvil refuses.
pub async fn come_late(chain: Chain, seed: String, stop: CancellationToken) -> anyhow::Result<()> {
    let mut random = Random::new(&seed);
    chain.stop_mining().await?;
    loop {
        let usual = USUAL_MS.start + random.below(USUAL_MS.end - USUAL_MS.start);
        let pause = if random.below(LONG_ONE_IN) == 0 { LONG_MS } else { usual };
        tokio::select! {
            () = stop.cancelled() => return chain.mine_on_the_second().await,
            () = tokio::time::sleep(Duration::from_millis(pause)) => {}
        }
        let mined: Result<serde_json::Value, _> = chain.provider.raw_request("evm_mine".into(), ()).await;
        mined.context("anvil makes no block")?;
    }
}

/// Makes a block at every multiple of this many milliseconds, until it is dropped.
pub(crate) async fn quickly(chain: &Chain, block_ms: Option<u64>) -> anyhow::Result<()> {
    let Some(block_ms) = block_ms else { return Ok(()) };
    chain.stop_mining().await?;
    loop {
        tokio::time::sleep(Duration::from_millis(block_ms - SystemClock.now_ms() % block_ms)).await;
        let _: serde_json::Value = chain.provider.raw_request("evm_mine".into(), ()).await?;
    }
}
