//! Moves stake on L1 while slots run; voting power on the target chain follows.

use std::time::Duration;

use ditto_protocol::clock::{Slot, SlotClock};
use tokio_util::sync::CancellationToken;

use crate::restaking::Restaking;
use crate::setup::operators::Conduct;

/// Moves stake at the start of `slot`, unless `stop` comes first: the first operator loses all of it, the last honest one
/// gets twice as much. The operators certify the set that follows, which takes effect some blocks later.
///
/// # Errors
/// When a chain refuses a transaction, or the operators do not certify the set.
pub async fn shift(restaking: Restaking, clock: SlotClock, slot: Slot, stop: CancellationToken) -> anyhow::Result<()> {
    tokio::select! {
        () = stop.cancelled() => return Ok(()),
        () = tokio::time::sleep(clock.until(slot, 0) + Duration::from_millis(100)) => {}
    }
    let honest: Vec<_> = restaking.operators.iter().filter(|one| one.conduct == Conduct::Honest).collect();
    if let [first, .., last] = honest[..] {
        let block = restaking.shift(&[(first.controller.address(), 0), (last.controller.address(), 2)]).await?;
        restaking.followed(block).await?;
    }
    tracing::debug!(slot, "stake has moved, and the operators have certified the set that follows");
    Ok(())
}
