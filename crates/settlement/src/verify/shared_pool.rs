//! The vote pool as the stages share it.

use std::sync::Arc;

use ditto_protocol::verdict::VerdictVector;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use super::dispute::Dispute;
use super::messages::Job;
use super::split_round::Timeouts;
use super::tally::Tally;
use super::vote_pool::VotePool;
use crate::batch::{Batch, Certified};
use crate::config::VerificationConfig;
use crate::governance::Governance;

/// The collected votes. Clones share them: the threads of this stage, its timer, and the stages after it, which reopen
/// a batch whose certificate failed.
#[derive(Clone, Default)]
pub struct SharedVotePool(Arc<Shared>);

#[derive(Default)]
struct Shared {
    pool: Mutex<VotePool>,
    /// Wakes the timer after an event.
    changed: Notify,
    /// Wakes the task that proves disputes.
    disputed: Notify,
}

impl SharedVotePool {
    /// Locks the pool for an event.
    pub(super) fn lock(&self) -> MutexGuard<'_, VotePool> {
        let pool = self.lock_without_waking();
        // Notify while holding the lock, so that the timer sees the pool after the event.
        self.0.changed.notify_one();
        pool
    }

    fn lock_without_waking(&self) -> MutexGuard<'_, VotePool> {
        self.0.pool.lock()
    }

    /// Returns when time alone can make work due, or after the next event.
    pub(super) async fn needs_time(&self) {
        // The lock is free again before the wait.
        let is_idle = self.lock_without_waking().is_idle();
        if is_idle {
            self.0.changed.notified().await;
        }
    }

    /// Records a certificate from before a restart, so that its tasks are not decided again.
    pub fn certified(&self, certified: &Certified) {
        self.lock().certified(&certified.batch, certified.part, &certified.verdicts);
    }

    /// Reopens the tasks of a certificate whose signers lost power: other votes may decide them.
    pub fn reopen(&self, batch: &Batch, part: u16, verdicts: &VerdictVector, governance: &Governance) {
        let electorate = governance.electorate(batch.set_id(), batch.slot()).map(|(_, electorate)| electorate);
        self.lock().reopen(batch.id, part, verdicts, electorate.as_deref());
    }

    /// How the votes on a task are or were divided; `None` when this run received none.
    #[must_use]
    pub fn tally(&self, batch: &Batch, index: u16, governance: &Governance) -> Option<Tally> {
        let electorate = governance.electorate(batch.set_id(), batch.slot()).map(|(_, electorate)| electorate);
        self.lock_without_waking().tally(batch.id, index, electorate.as_deref())
    }

    /// Waits for the next expired batch on which a quorum contradicts the performer or an attester.
    pub(crate) async fn next_dispute(&self) -> Dispute {
        loop {
            let dispute = self.lock_without_waking().disputes.pop_front();
            match dispute {
                Some(dispute) => return dispute,
                None => self.0.disputed.notified().await,
            }
        }
    }

    /// Returns the work that is due now, and forgets batches that are over.
    pub fn due(&self, config: &VerificationConfig, governance: &Governance, now_ms: u64) -> Vec<Job> {
        let mut pool = self.lock_without_waking();
        let electorate = |batch: &Batch| Some(governance.electorate(batch.set_id(), batch.slot())?.1);
        pool.forget(now_ms, electorate);
        if !pool.disputes.is_empty() {
            self.0.disputed.notify_one();
        }
        pool.due(&Timeouts::from(config), now_ms, electorate)
    }
}
