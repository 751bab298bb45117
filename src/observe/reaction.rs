//! Measures the path from a pinned block to its proposal. The aggregator measures the rest.

use std::time::Duration;

use ditto_chain::Head;
use ditto_protocol::clock::{Clock, SystemClock};

/// Records that the work at a pin has reached a step.
pub(crate) fn record_step(step: &'static str, pin: &Head) {
    let since_ms = SystemClock.now_ms().saturating_sub(pin.timestamp.saturating_mul(1_000));
    metrics::histogram!("ditto_operator_reaction_seconds", "step" => step).record(Duration::from_millis(since_ms));
}
