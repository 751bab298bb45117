//! Limits the CPU time of expensive workflows, so that cheap ones still run.
//!
//! Anybody may publish code that computes until its timeout, in every slot and for free: a few such workflows could
//! occupy the whole machine. A workflow's last run predicts the next one best. So it gets a weight in the slot's order,
//! and the most expensive ones may use only half of the processors. Those that have not started by the slot's end get
//! an abstention.

use std::time::Duration;

use alloy::primitives::Address;
use ditto_daemon::cache::Cache;
use ditto_daemon::stage::Deadline;
use ditto_protocol::task::WorkflowId;
use tokio::sync::{Semaphore, SemaphorePermit};

/// CPU time from which on a run is expensive: fifty times a normal run, and a tenth of the limit.
const EXPENSIVE_CPU_TIME: Duration = Duration::from_millis(100);
/// Runs up to this CPU time have the least weight. It is far above a normal run, so that operators agree on their order.
pub(crate) const CHEAP_CPU_TIME: Duration = Duration::from_millis(15);
/// A longer run weighs the square of its time in this unit. So many payers with slow scripts together still use less
/// time than they would with ordinary ones.
const WEIGHT_UNIT: Duration = Duration::from_millis(4);
/// Most remembered times; beyond that, a part is forgotten.
const MAX_TIMES: usize = 65_536;

#[derive(Debug, PartialEq, Eq, Hash)]
enum Key {
    /// Not the payer, because anybody may name a sponsor.
    Account(Address),
    Workflow(WorkflowId),
}

/// The expensive workflows, and the permits that they share.
#[derive(Debug)]
pub struct Costs {
    /// The CPU times of the last runs, for accounts that have had a slow one.
    times: Cache<Key, Duration, MAX_TIMES>,
    permits: Semaphore,
}

/// Permission to run; holds the permit of an expensive workflow.
pub type CostPermit<'a> = Option<SemaphorePermit<'a>>;

impl Costs {
    /// For a sandbox with this many workers, one per processor.
    #[must_use]
    pub fn new(workers: usize) -> Self {
        Self { times: Cache::default(), permits: Semaphore::new(workers.div_ceil(2).max(1)) }
    }

    /// Records the CPU time of a workflow's run. One that did not finish cannot lower it.
    pub fn note(&self, workflow: WorkflowId, took: Duration, has_finished: bool) {
        self.times.update(Key::Workflow(workflow), |last| match last {
            Some(last) if !has_finished => took.max(*last),
            _ => took,
        });
    }

    /// Like [`Self::note`], and also for the account.
    pub fn charge(&self, account: Address, workflow: WorkflowId, took: Duration, has_finished: bool) {
        if took > CHEAP_CPU_TIME || (has_finished && self.last_time(account, workflow).is_some()) {
            self.note(workflow, took, has_finished);
            self.times.insert(Key::Account(account), took);
        }
    }

    fn last_time(&self, account: Address, workflow: WorkflowId) -> Option<Duration> {
        self.times.get(&Key::Workflow(workflow)).or_else(|| self.times.get(&Key::Account(account)))
    }

    /// The number of its payer's turns that a workflow takes in the slot's order. One that has not run yet counts like
    /// its account's last run, so publishing copies gains nothing.
    #[must_use]
    pub fn weight(&self, account: Address, workflow: WorkflowId) -> u64 {
        let took = self.last_time(account, workflow).unwrap_or_default();
        if took > CHEAP_CPU_TIME { took.div_duration_f64(WEIGHT_UNIT).powi(2) as u64 } else { 1 }
    }

    /// Whether a workflow's last run was expensive.
    #[must_use]
    pub fn are_high(&self, workflow: WorkflowId) -> bool {
        self.times.get(&Key::Workflow(workflow)).is_some_and(|took| took >= EXPENSIVE_CPU_TIME)
    }

    /// Waits until a workflow may run; only expensive ones wait. `None` when that is not before `until`.
    pub async fn acquire(&self, workflow: WorkflowId, until: Deadline) -> Option<CostPermit<'_>> {
        if !self.are_high(workflow) {
            return Some(None);
        }
        let permit = until.within(self.permits.acquire()).await?;
        // The semaphore is never closed.
        permit.ok().map(Some)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[tokio::test]
    async fn only_expensive_workflows_wait_for_each_other() {
        let costs = Costs::new(2);
        let now = || Deadline::after(Duration::ZERO);
        for spinning in [1, 2] {
            assert!(
                costs.acquire(spinning, now()).await.unwrap().is_none(),
                "the cost of the workflow is not known yet"
            );
            costs.note(spinning, Duration::from_secs(1), false);
        }
        let first = costs.acquire(1, Deadline::none()).await.unwrap();
        assert!(first.is_some());
        assert!(costs.acquire(2, now()).await.is_none(), "one of two processors stays free for other workflows");
        assert!(costs.acquire(3, now()).await.unwrap().is_none());
        drop(first);
        assert!(costs.acquire(2, now()).await.unwrap().is_some());
        costs.note(2, Duration::ZERO, false);
        assert!(costs.are_high(2), "the workflow had no time to use much");
        costs.note(2, Duration::from_millis(2), true);
        assert!(!costs.are_high(2) && costs.are_high(1), "a workflow that got cheaper no longer waits");
    }
}
