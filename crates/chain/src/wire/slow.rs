//! Remembers slow requests: those that an endpoint had not answered when it answered much newer ones.

use alloy::primitives::{B256, keccak256};
use ditto_daemon::cache::Cache;
use serde_json::Value;

use crate::Request;

/// Capacity: the requests of some dozen workflows at their limit.
const REMEMBERED: usize = 4_096;

/// Requests that are slow for an endpoint, whatever their block: the next slot sends the same request at another
/// block.
#[derive(Debug, Default)]
pub(crate) struct Slow(Cache<B256, (), REMEMBERED>);

impl Slow {
    pub(crate) fn insert(&self, request: &Request) {
        self.0.insert(key(request), ());
    }

    pub(crate) fn remove(&self, request: &Request) {
        if !self.is_empty() {
            let key = key(request);
            self.0.remove(&key);
        }
    }

    pub(crate) fn contains(&self, request: &Request) -> bool {
        if self.is_empty() {
            return false;
        }
        let key = key(request);
        self.0.get(&key).is_some()
    }

    /// Usually empty, and then no request has to be hashed.
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Identifies a request by its first parameter. The block is in a later one, or is a filter's range.
fn key(request: &Request) -> B256 {
    let mut params: Value = serde_json::from_str(&request.params).unwrap_or_default();
    let mut subject = params.get_mut(0).map_or_default(Value::take);
    if let Some(filter) = subject.as_object_mut() {
        filter.remove("fromBlock");
        filter.remove("toBlock");
    }
    keccak256(format!("{} {subject}", request.method))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Address;
    use serde_json::json;

    use super::*;

    fn call(data: u8, block: u8) -> Request {
        Request::call(Address::ZERO, &[data], B256::repeat_byte(block))
    }

    #[test]
    fn only_slow_requests_are_recognised_at_another_block() {
        let slow = Slow::default();
        slow.insert(&call(1, 1));
        assert!(slow.contains(&call(1, 2)) && !slow.contains(&call(2, 1)));
        let logs = |from: &str, topic: u8| {
            Request::new("eth_getLogs", &json!([{ "fromBlock": from, "toBlock": "0x9", "topics": [topic] }]))
        };
        slow.insert(&logs("0x1", 1));
        assert!(slow.contains(&logs("0x5", 1)) && !slow.contains(&logs("0x1", 2)));
        slow.remove(&call(1, 3));
        assert!(
            !slow.contains(&call(1, 1)) && slow.contains(&logs("0x1", 1)),
            "a request that got faster is forgotten"
        );
    }

    #[test]
    fn the_set_of_slow_requests_is_bounded() {
        let slow = Slow::default();
        for number in 0..=REMEMBERED {
            slow.insert(&Request::new("eth_getBalance", &json!([number, "latest"])));
        }
        assert!(!slow.contains(&Request::new("eth_getBalance", &json!([0, "latest"]))) && !slow.is_empty());
    }
}
