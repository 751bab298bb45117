//! Waits for what a starting operator needs from the target chain.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Head, Heads, SetReader};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::operators::OperatorSet;

use crate::pipeline::plan::Checks;

/// Pause between two checks for something that does not exist yet.
pub(super) const PAUSE: Duration = Duration::from_millis(500);

/// Waits for the target chain's head.
pub(super) async fn first_head(heads: &Heads, checks: &Checks, clock: &SlotClock) -> Head {
    loop {
        if let Some(head) = heads.latest() {
            checks.chain.ready();
            return head;
        }
        checks.chain.not_ready(heads.lacking(clock.now_ms()));
        tokio::time::sleep(PAUSE).await;
    }
}

/// Waits for the current operator set.
pub(super) async fn first_set(sets: &SetReader, heads: &Heads, checks: &Checks, clock: &SlotClock) -> Arc<OperatorSet> {
    let mut last_logged = String::new();
    loop {
        let head = first_head(heads, checks, clock).await;
        match sets.current(&head).await {
            Ok(set) => {
                checks.set.ready();
                return set;
            }
            Err(error) => {
                let now = error.to_string();
                // A reorganisation between the head and the read resolves itself. Other problems are logged once.
                if now != last_logged {
                    tracing::warn!(%error, "no operator set yet; trying again");
                    checks.set.not_ready(now.clone());
                    last_logged = now;
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}
