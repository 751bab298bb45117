//! Certificates that could not be sent, and when each is tried again.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_chain::Head;

use crate::batch::{Certified, PartId};
use crate::config::SubmissionConfig;
use crate::submit::SubmitError;

/// A waiting certificate.
#[derive(Clone, Debug)]
pub(super) struct Wait {
    pub certified: Arc<Certified>,
    pub attempt: u32,
    until: Until,
}

impl Wait {
    /// Whether its validity is over.
    pub fn is_over(&self, now_ms: u64) -> bool {
        self.certified.batch.valid_until().saturating_mul(1000) <= now_ms
    }
}

#[derive(Clone, Copy, Debug)]
enum Until {
    /// Until this instant of the local clock.
    Local(Instant),
    /// Until the chain's time reaches this second.
    Chain(u64),
    /// Until the chain has this block, and this instant has passed.
    Block(u64, Instant),
}

/// All waiting certificates. At most one per part of an open batch, so bounded by the ledger.
#[derive(Debug, Default)]
pub(super) struct Waiting(HashMap<PartId, Wait>);

impl Waiting {
    /// Schedules the next attempt for when the cause of the error may be gone.
    pub fn schedule(
        &mut self,
        certified: Arc<Certified>,
        attempt: u32,
        cause: &SubmitError,
        config: &SubmissionConfig,
        head: u64,
    ) {
        let soon = Duration::from_millis(config.poll_ms.max(100));
        let later = Duration::from_millis(config.retry_ms);
        let until = match cause {
            SubmitError::NotYet(second) => Until::Chain(*second),
            // Nothing changes before the next block.
            SubmitError::SettlesNothing(_) => Until::Block(head.saturating_add(1), Instant::now() + later),
            SubmitError::ChainFull { head } => Until::Block(head.saturating_add(1), Instant::now()),
            SubmitError::Small { wait_ms, .. } => Until::Local(Instant::now() + Duration::from_millis(*wait_ms)),
            SubmitError::Node(_) | SubmitError::Behind(_) | SubmitError::Nonce | SubmitError::Ledger(_) => {
                Until::Local(Instant::now() + soon.min(later))
            }
            _ => Until::Local(Instant::now() + later),
        };
        self.0.insert(certified.id(), Wait { certified, attempt, until });
    }

    /// Submits the certificate as soon as there is room.
    pub fn at_once(&mut self, certified: Arc<Certified>, attempt: u32) {
        self.0.insert(certified.id(), Wait { certified, attempt, until: Until::Local(Instant::now()) });
    }

    /// Checks the certificate again when the chain has this block.
    pub fn until_block(&mut self, certified: Arc<Certified>, attempt: u32, block: u64) {
        self.0.insert(certified.id(), Wait { certified, attempt, until: Until::Block(block, Instant::now()) });
    }

    /// Removes a certificate.
    pub fn forget(&mut self, id: &PartId) {
        self.0.remove(id);
    }

    /// Whether this certificate waits.
    pub fn contains(&self, id: &PartId) -> bool {
        self.0.contains_key(id)
    }

    /// Postpones a certificate whose operations other certificates have claimed.
    pub fn postpone(&mut self, wait: Wait, config: &SubmissionConfig) {
        let until = Until::Local(Instant::now() + Duration::from_millis(config.retry_ms));
        self.0.insert(wait.certified.id(), Wait { until, ..wait });
    }

    /// Removes and returns the certificates that are due or expired. Expired ones are included because others may
    /// wait for them. The newest slot comes first, because it has the most time, and its batches follow the fair order.
    pub fn due(&mut self, head: Head, now_ms: u64) -> Vec<Wait> {
        let now = Instant::now();
        let due = self.0.extract_if(|_, wait| match wait.until {
            _ if wait.is_over(now_ms) => true,
            Until::Local(at) => at <= now,
            Until::Chain(second) => second <= head.timestamp,
            Until::Block(number, at) => number <= head.number && at <= now,
        });
        let mut due: Vec<Wait> = due.map(|(_, wait)| wait).collect();
        due.sort_by_key(|wait| (Reverse(wait.certified.batch.slot()), wait.certified.id()));
        due
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::testing::*;
    use alloy::primitives::B256;
    use ditto_protocol::bls::Purpose;
    use ditto_protocol::verdict::VerdictVector;

    #[test]
    fn a_certificate_waits_according_to_its_error_and_not_beyond_its_validity() {
        let certified = |performer| {
            Arc::new(Certified {
                batch: batch(performer, 1),
                part: 0,
                verdicts: VerdictVector::from_bytes(&[0]).unwrap(),
                signers: vec![0],
                members: 1,
                signature: secret(0).sign(&[1; 32], Purpose::Vote),
            })
        };
        let config = SubmissionConfig { retry_ms: 3_600_000, ..SubmissionConfig::default() };
        let mut waiting = Waiting::default();
        waiting.at_once(certified(0), 2);
        waiting.schedule(certified(1), 1, &SubmitError::NotYet(50), &config, 8);
        waiting.schedule(certified(2), 5, &SubmitError::WouldRevert("why".into()), &config, 8);
        waiting.until_block(certified(3), 4, 9);
        let head = |number, timestamp| Head { number, hash: B256::ZERO, parent: B256::ZERO, timestamp, base_fee: 0 };
        let mut due = |head, at_ms| waiting.due(head, at_ms).iter().map(|wait| wait.attempt).collect::<Vec<_>>();
        assert_eq!(due(head(8, 49), now_ms()), [2]);
        assert_eq!(due(head(8, 50), now_ms()), [1], "the chain has reached the time");
        assert_eq!(due(head(9, 50), now_ms()), [4], "the chain has reached the block");
        assert!(due(head(9, 50), now_ms()).is_empty());
        assert_eq!(due(head(9, 50), network().valid_until(SLOT) * 1000), [5], "the batch's validity is over");
        let config = SubmissionConfig { retry_ms: 0, ..config };
        waiting.schedule(certified(2), 6, &SubmitError::SettlesNothing(Default::default()), &config, 9);
        let mut due = |number| waiting.due(head(number, 50), now_ms()).len();
        assert_eq!((due(9), due(10)), (0, 1), "it is due again with the next block");
        waiting.schedule(certified(2), 1, &SubmitError::ChainFull { head: 9 }, &config, 10);
        assert_eq!(waiting.due(head(10, 50), now_ms()).len(), 1, "a block made room during the attempt");
    }
}
