//! Records whether a check failed because a condition was called at a block before the pin.
//!
//! Authors choose that block's age, and full nodes keep little state. A condition is called there only after the endpoint
//! has answered it at the pin, so such a failure concerns one workflow, and not the operator.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use ditto_chain::RpcError;

/// The calls of one check at earlier blocks.
#[derive(Default)]
pub(super) struct OldReads {
    /// Includes those that the slot's end has cancelled.
    unanswered: AtomicU32,
    error: OnceLock<Arc<RpcError>>,
}

impl OldReads {
    pub(super) async fn track<T>(&self, read: impl Future<Output = Result<T, Arc<RpcError>>>) -> Option<T> {
        self.unanswered.fetch_add(1, Ordering::Relaxed);
        let answer = read.await.map_err(|error| self.error.set(error)).ok()?;
        self.unanswered.fetch_sub(1, Ordering::Relaxed);
        Some(answer)
    }

    /// Why one of them has no answer.
    pub(super) fn failure(&self) -> Option<String> {
        let late = || "the endpoint did not answer in time".to_owned();
        (self.unanswered.load(Ordering::Relaxed) > 0).then(|| self.error.get().map_or_else(late, ToString::to_string))
    }
}
