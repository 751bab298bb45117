//! Sends the signals that event and condition triggers of the devnet's workflows wait for: sets a contract to 1, 2,
//! 3 and so on, in two of every three slots.
//!
//! Which workflows are due follows from the blocks with these signals, not from the time of sending.

use std::time::Duration;

use alloy::primitives::{I256, U256};
use alloy::sol_types::SolCall;
use ditto_protocol::clock::SlotClock;
use tokio_util::sync::CancellationToken;

use crate::bindings::oracle::DemoOracle;
use crate::setup::Demo;
use crate::setup::workflows::Window;
use crate::transactions::Sender;

/// Gas limit of a signal.
const GAS: u64 = 150_000;

/// Sends signals from the window's first slot on, until its end or `stop`.
///
/// # Errors
/// When the chain refuses one.
pub async fn give(
    mut sender: Sender,
    demo: Demo,
    clock: SlotClock,
    window: Window,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let mut count = 0;
    for slot in window.first..window.last() {
        if slot % 3 == 2 {
            continue;
        }
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            () = tokio::time::sleep(clock.until(slot, 0) + Duration::from_millis(100)) => {}
        }
        count += 1;
        let answer = I256::try_from(count).unwrap_or_default();
        let call = DemoOracle::setCall { answer };
        // Do not wait for the block: the next signal uses the next nonce.
        sender.call(format!("signal {count}"), demo.signal, U256::ZERO, call.abi_encode(), GAS).await?;
    }
    Ok(())
}
