//! A mock transport, which answers requests without a network.

use std::fmt::Debug;

use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;

/// Replaces a chain's endpoints, so that a whole network can run deterministically in one process.
pub trait MockTransport: Debug + Send + Sync {
    /// The answer of the endpoint at this URL to a JSON-RPC body, or the reason why there is none.
    fn answer<'a>(&'a self, node: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>>;

    /// Whether it answers a call of `CallEach`. Otherwise routine reads are sent one by one.
    fn combines_calls(&self) -> bool {
        false
    }
}
