//! Caches a value per head, because several concurrent submissions need the same data about the latest block.

use std::sync::Arc;

use alloy::primitives::B256;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

/// A value, and the head at which it is read.
#[derive(Debug)]
pub struct AtHead<T>(Mutex<(Option<B256>, Arc<OnceCell<T>>)>);

impl<T> Default for AtHead<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> AtHead<T> {
    /// The value at this head. Concurrent callers share one request, but do not wait for that of an earlier head.
    ///
    /// # Errors
    /// If the caller's own request fails.
    pub async fn get<E>(&self, head: Option<B256>, request: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let cell = {
            let mut cached = self.0.lock();
            if head.is_none() || cached.0 != head {
                *cached = (head, Arc::default());
            }
            cached.1.clone()
        };
        cell.get_or_try_init(|| request).await.cloned()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_value_is_cached_until_the_next_head_and_a_failure_is_not() {
        let (value, at) = (AtHead::default(), |byte| Some(B256::repeat_byte(byte)));
        let response = async |number: u64| Ok::<_, ()>(number);
        assert_eq!(value.get(at(1), async { Err::<u64, _>("down") }).await, Err("down"));
        assert_eq!(value.get(at(1), response(1)).await, Ok(1));
        assert_eq!(value.get(at(1), response(2)).await, Ok(1));
        assert_eq!(value.get(at(2), response(3)).await, Ok(3));
        assert_eq!(value.get(None, response(4)).await, Ok(4));
        assert_eq!(value.get(None, response(5)).await, Ok(5), "a value without a head is not cached");
    }

    #[tokio::test]
    async fn concurrent_callers_share_a_request() {
        let value = AtHead::default();
        let response = async |number: u64| {
            tokio::task::yield_now().await;
            Ok::<_, ()>(number)
        };
        let both = tokio::join!(value.get(Some(B256::ZERO), response(1)), value.get(Some(B256::ZERO), response(2)));
        assert_eq!(both, (Ok(1), Ok(1)));
    }
}
