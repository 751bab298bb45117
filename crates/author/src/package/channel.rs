//! Passes the chain's requests to the package, which sends them with its user's client.
//!
//! The engine writes `{"id": 1, "batch": […]}` with JSON-RPC requests. The package answers `{"id": 1, "batch": […]}` with
//! the responses, in any order of ids.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};

use ditto_chain::internal::Host;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::value::RawValue;

#[derive(Debug)]
pub(crate) struct Channel {
    write: fn(&str),
    ids: AtomicU64,
    /// One entry for each caller that waits.
    waiting: Mutex<HashMap<u64, oneshot::Sender<Vec<u8>>>>,
}

impl Channel {
    pub(crate) fn new(write: fn(&str)) -> Self {
        Self { write, ids: AtomicU64::new(0), waiting: Mutex::default() }
    }

    /// Takes a line of the package.
    pub(crate) fn receive(&self, line: &str) -> serde_json::Result<()> {
        #[derive(Deserialize)]
        struct Responses<'a> {
            id: u64,
            #[serde(borrow)]
            batch: &'a RawValue,
        }
        let Responses { id, batch } = serde_json::from_str(line)?;
        if let Some(caller) = self.waiting.lock().remove(&id) {
            // It may have stopped waiting.
            drop(caller.send(batch.get().into()));
        }
        Ok(())
    }
}

impl Host for Channel {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        self.ask("null", &body)
    }
}

/// The endpoints with these URLs, instead of a dapp's client.
#[cfg(not(unix))]
#[derive(Debug)]
pub(crate) struct Remote(pub std::sync::Arc<Channel>, pub Vec<ditto_chain::RpcUrl>);

#[cfg(not(unix))]
impl Host for Remote {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let urls: serde_json::Value = self.1.iter().map(ditto_chain::RpcUrl::expose).collect();
        self.0.ask(&urls.to_string(), &body)
    }
}

impl Channel {
    /// Both arguments are JSON.
    fn ask(&self, urls: &str, body: &str) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let (id, (sender, responses)) = (self.ids.fetch_add(1, Ordering::Relaxed), oneshot::channel());
        self.waiting.lock().insert(id, sender);
        (self.write)(&format!(r#"{{"id":{id},"urls":{urls},"batch":{body}}}"#));
        Box::pin(async { responses.await.map_err(|error| error.to_string()) })
    }
}
