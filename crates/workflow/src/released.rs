//! Released names and signatures of items that have changed (docs/design/compatibility.md).

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::{Heads, RpcError};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::network::Edition;
use tokio_util::sync::CancellationToken;

use crate::dry_run::DryRuns;
use crate::reads::ReadCache;
use crate::reads::prefetch::follow_pins;
use crate::registry::Workflow;
use crate::registry::due_slots::Pace;

impl DryRuns {
    #[doc(hidden)]
    pub async fn standing_at(
        &self,
        account: Address,
        session_key: Address,
        lane: u32,
        block: B256,
        is_early: bool,
    ) -> Result<DryRun::Standing, RpcError> {
        self.session_state(account, session_key, lane, block, is_early).await
    }
}

// Released signature, for a lag that never changes.
#[doc(hidden)]
pub async fn follow(
    cache: Arc<ReadCache>,
    clock: SlotClock,
    chain_id: u64,
    pin_lag_seconds: u64,
    heads: Heads,
    stopping: CancellationToken,
) {
    let schedule = clock.schedule();
    let pin_time = move |slot| schedule.start_seconds(slot).saturating_sub(pin_lag_seconds);
    follow_pins(cache, clock, chain_id, pin_time, heads, stopping).await;
}

impl Workflow {
    #[doc(hidden)]
    #[must_use]
    pub fn first_moment(&self, pace: &Pace) -> Slot {
        self.first_due_time(pace)
    }

    #[doc(hidden)]
    #[must_use]
    pub fn takes_turns(&self, edition: Edition) -> bool {
        self.is_serial(edition)
    }
}
