//! Caches a value per head, because several concurrent submissions need the same data about the latest block.

use alloy::primitives::B256;
use parking_lot::Mutex;

/// A value, and the head at which it was read.
#[derive(Debug)]
pub struct AtHead<T>(Mutex<Option<(B256, T)>>);

impl<T> Default for AtHead<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Copy> AtHead<T> {
    /// The value at this head, from an earlier answer or a new one.
    ///
    /// # Errors
    /// If the new request fails.
    pub async fn get<E>(&self, head: Option<B256>, asked: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        // The lock is not held while waiting, so concurrent callers each send a request.
        let known = *self.0.lock();
        if let Some((_, value)) = known.filter(|(at, _)| Some(*at) == head) {
            return Ok(value);
        }
        let value = asked.await?;
        *self.0.lock() = head.map(|head| (head, value));
        Ok(value)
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
}
