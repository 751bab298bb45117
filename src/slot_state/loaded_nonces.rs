//! Lets a slot's checks share one request for their nonces.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::U256;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

/// The values of many storage slots; `None` if the endpoint does not deliver them.
type Loading = Shared<BoxFuture<'static, Option<Arc<[U256]>>>>;

/// The EntryPoint's storage slots that are read together, each with its position in the answer.
#[derive(Debug, Default)]
pub struct LoadedNonces(Mutex<HashMap<U256, (Loading, usize)>>);

impl LoadedNonces {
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
        self.0.lock().extend(slots.into_iter().enumerate().map(|(index, slot)| (slot, (loading.clone(), index))));
    }

    /// The values of these storage slots, if they are among those of [`Self::load`].
    pub(crate) async fn loaded(&self, slots: &[U256]) -> Option<Vec<U256>> {
        let mut values = Vec::new();
        for slot in slots {
            let (loading, index) = self.0.lock().get(slot).cloned()?;
            values.push(*loading.await?.get(index)?);
        }
        Some(values)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn only_slots_of_a_load_that_succeeded_have_values() {
        let nonces = LoadedNonces::default();
        let [one, two, three, four] = [1, 2, 3, 4].map(U256::from);
        nonces.load(vec![one, two], |_| async move { Some(vec![three, four]) });
        nonces.load(vec![three], |_| async { None });
        assert_eq!(nonces.loaded(&[two, one]).await, Some(vec![four, three]));
        assert_eq!(nonces.loaded(&[one, three]).await, None);
        assert_eq!(nonces.loaded(&[four]).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_load_ends_although_its_checks_have_given_up() {
        let nonces = LoadedNonces::default();
        let (ended, end) = tokio::sync::oneshot::channel();
        nonces.load(vec![U256::ONE], |slots| async move {
            tokio::time::sleep(Duration::from_secs(2)).await;
            ended.send(()).ok().map(|()| slots)
        });
        assert!(timeout(Duration::from_secs(1), nonces.loaded(&[U256::ONE])).await.is_err());
        assert_eq!(timeout(Duration::from_secs(2), end).await, Ok(Ok(())));
    }
}
