//! Passes the chain's requests to the package, which sends them with its user's client.
//!
//! The engine writes `{"id": 1, "batch": […]}` with JSON-RPC requests. The package answers `{"id": 1, "batch": […]}` with
//! the responses, in any order of ids.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};

use ditto_chain::Host;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::value::RawValue;

#[derive(Debug)]
pub struct Channel {
    write: fn(&str),
    ids: AtomicU64,
    /// One entry for each caller that waits.
    waiting: Mutex<HashMap<u64, oneshot::Sender<Vec<u8>>>>,
}

impl Channel {
    pub fn new(write: fn(&str)) -> Self {
        Self { write, ids: AtomicU64::new(0), waiting: Mutex::default() }
    }

    /// Passes a line of responses from the package to the caller that waits for it.
    pub fn receive(&self, line: &str) -> serde_json::Result<()> {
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
        let id = self.ids.fetch_add(1, Ordering::Relaxed);
        let (sender, responses) = oneshot::channel();
        self.waiting.lock().insert(id, sender);
        (self.write)(&format!(r#"{{"id":{id},"batch":{body}}}"#));
        Box::pin(async { responses.await.map_err(|error| error.to_string()) })
    }
}
