//! Decides whether a small batch waits before it is submitted.
//!
//! A certificate costs its submitter the same for one operation as for many, and each operation pays only for
//! itself. A later slot may add operations to the transaction, or have lower fees. So a batch whose operations pay
//! too little waits, once, and only if enough of its validity remains afterwards.

use crate::batch::Batch;
use crate::config::SubmissionConfig;

/// Milliseconds for which a batch waits whose operations pay this share of its cost. `None`: submit it now.
#[must_use]
pub(super) fn waits(
    config: &SubmissionConfig,
    slot_seconds: u64,
    batch: &Batch,
    percent: u64,
    now_ms: u64,
) -> Option<u64> {
    if percent >= config.worth_percent {
        return None;
    }
    let slot_ms = slot_seconds.saturating_mul(1000);
    let submit_at_ms = batch.seen_ms.saturating_add(slot_ms.saturating_mul(config.wait_slots));
    let in_time = submit_at_ms.saturating_add(slot_ms) <= batch.valid_until().saturating_mul(1000);
    if in_time && submit_at_ms > now_ms { Some(submit_at_ms - now_ms) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{batch, network, now_ms};

    #[test]
    fn a_small_batch_waits_one_slot_while_another_chance_remains() {
        // Valid for three slots of two seconds; half a second of the first has passed.
        let batch = batch(0, 1);
        let config = SubmissionConfig { worth_percent: 50, ..SubmissionConfig::default() };
        let waits = |config: &SubmissionConfig, percent, later_ms| {
            super::waits(config, network().slot_seconds, &batch, percent, now_ms() + later_ms)
        };
        assert_eq!(waits(&config, 49, 0), Some(2_000));
        assert_eq!(waits(&config, 49, 1_500), Some(500));
        assert_eq!(waits(&config, 49, 2_000), None, "the batch is sent anyway");
        assert_eq!(waits(&config, 50, 0), None);
        assert_eq!(
            waits(&SubmissionConfig { wait_slots: 2, ..config.clone() }, 0, 0),
            None,
            "no slot would remain for the submission"
        );
        assert_eq!(waits(&SubmissionConfig::default(), 0, 0), None, "by default nothing waits");
    }
}
