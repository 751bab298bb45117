//! The readiness check `votes`: whether this operator's votes count, although the other checks pass.

use std::sync::Arc;
use std::time::Duration;

use ditto_protocol::clock::SlotClock;
use ditto_protocol::committee::Eligibility;
use ditto_telemetry::{Check, Readiness};

use crate::config::OperatorConfig;
use crate::observe::slot_stats::SlotStats;

/// Pause between two checks: less than the shortest slot.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Votes that are lost while one of these checks fails are not counted. Otherwise an operator that has recovered would
/// stay unready until the network has work again.
const EXPLAINING_CHECKS: [&str; 7] = ["alone", "chain", "edition", "journal", "operator_set", "peers", "rules"];

pub(crate) const BELOW_MINIMUM: &str =
    "this operator has less power than the network's `minimum_attester_power`, so its votes do not count";

/// Updates `check` until it is dropped.
pub(crate) async fn watch(
    config: Arc<OperatorConfig>,
    stats: Arc<SlotStats>,
    clock: SlotClock,
    readiness: Readiness,
    check: Check,
) {
    let participation = &stats.participation;
    loop {
        let now = clock.current().unwrap_or_default();
        if EXPLAINING_CHECKS.iter().any(|name| readiness.fails(name)) {
            participation.note(now, |record| record.is_explained = true);
        }
        if participation.eligibility() == Some(Eligibility::BelowMinimum) {
            check.not_ready(BELOW_MINIMUM);
        } else {
            check.set(participation.problem(config.network.slot_seconds));
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}
