//! Ties an operation's nonce to the executions on which its run was decided.
//!
//! The plan reads a lane's nonce to verify a workflow's executions, and the build stage reads it again for the operation.
//! A node that is importing a block may answer the second read from that block's state. The operation would then be valid
//! after an execution that the plan has not seen, and would pay its run again.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

/// The values of many storage slots; `None` if the endpoint does not deliver them.
type Loading = Shared<BoxFuture<'static, Option<Arc<[U256]>>>>;

/// The nonces that a slot has read.
#[derive(Debug, Default)]
pub struct CheckedNonces {
    /// The number of operations in each lane whose executions it has read, by account and lane.
    lanes: Mutex<HashMap<(Address, u32), u64>>,
    /// The EntryPoint's storage slots that are read together, each with its position in the answer.
    loaded: Mutex<HashMap<U256, (Loading, usize)>>,
}

impl CheckedNonces {
    /// Lets one request read these storage slots, when the first of them is needed.
    pub(crate) fn load<F>(&self, slots: Vec<U256>, read: impl FnOnce(Vec<U256>) -> F)
    where
        F: Future<Output = Option<Vec<U256>>> + Send + 'static,
    {
        let reading = read(slots.clone());
        // In a task, because the request would otherwise keep its permit after all checks have given up.
        let loading = async move {
            match AbortOnDropHandle::new(tokio::spawn(reading)).await {
                Ok(values) => values.map(Arc::from),
                // The task panicked or was cancelled. Each check then reads its own nonce, and reports its own error.
                Err(_) => None,
            }
        };
        let loading: Loading = loading.boxed().shared();
        self.loaded.lock().extend(slots.into_iter().enumerate().map(|(index, slot)| (slot, (loading.clone(), index))));
    }

    /// The values of these storage slots, if they are among those of [`Self::load`].
    pub(crate) async fn loaded(&self, slots: &[U256]) -> Option<Vec<U256>> {
        let mut values = Vec::new();
        for slot in slots {
            let (loading, index) = self.loaded.lock().get(slot).cloned()?;
            values.push(*loading.await?.get(index)?);
        }
        Some(values)
    }

    /// Records a reading. A slot may read a lane twice, and the lower result counts.
    pub(crate) fn record(&self, account: Address, lane: u32, operations: u64) {
        let mut lanes = self.lanes.lock();
        lanes.entry((account, lane)).and_modify(|lowest| *lowest = operations.min(*lowest)).or_insert(operations);
    }

    /// Whether an operation with this nonce would follow an execution that the slot has not read.
    pub(crate) fn is_ahead(&self, account: Address, lane: u32, nonce: U256) -> bool {
        self.lanes.lock().get(&(account, lane)).is_some_and(|operations| nonce.wrapping_to::<u64>() > *operations)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    #[test]
    fn a_nonce_may_not_exceed_the_lowest_reading_of_its_lane() {
        let checked = CheckedNonces::default();
        for operations in [3, 2, 3] {
            checked.record(Address::ZERO, 7, operations);
        }
        let is_ahead =
            |lane, sequence: u64| checked.is_ahead(Address::ZERO, lane, U256::from_limbs([sequence, 9, 9, 9]));
        assert_eq!([1, 2, 3].map(|sequence| is_ahead(7, sequence)), [false, false, true]);
        assert!(!is_ahead(8, 3), "no run in that lane depends on earlier ones");
    }

    #[tokio::test]
    async fn only_slots_of_a_load_that_succeeded_have_values() {
        let checked = CheckedNonces::default();
        let [one, two, three, four] = [1, 2, 3, 4].map(U256::from);
        checked.load(vec![one, two], |_| async move { Some(vec![three, four]) });
        checked.load(vec![three], |_| async { None });
        assert_eq!(checked.loaded(&[two, one]).await, Some(vec![four, three]));
        assert_eq!(checked.loaded(&[one, three]).await, None);
        assert_eq!(checked.loaded(&[four]).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_load_ends_although_its_checks_have_given_up() {
        let checked = CheckedNonces::default();
        let (ended, end) = tokio::sync::oneshot::channel();
        checked.load(vec![U256::ONE], |slots| async move {
            tokio::time::sleep(Duration::from_secs(2)).await;
            ended.send(()).ok().map(|()| slots)
        });
        assert!(timeout(Duration::from_secs(1), checked.loaded(&[U256::ONE])).await.is_err());
        assert_eq!(timeout(Duration::from_secs(2), end).await, Ok(Ok(())));
    }
}
