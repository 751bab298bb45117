//! Records whether a check failed because a condition was called at a block before the pin.
//!
//! Authors choose that block's age, and full nodes keep little state. A condition is called there only after the endpoint
//! has answered it at the pin, so such a failure concerns one workflow, and not the operator.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use ditto_chain::RpcError;

use super::Unknown;

/// The calls of one check at earlier blocks.
#[derive(Default)]
pub(super) struct OldReads {
    /// Includes those that the slot's end has cancelled.
    unanswered: AtomicU32,
    error: OnceLock<Arc<RpcError>>,
}

impl OldReads {
    /// Awaits a read. If it fails, the first error is kept for [`Self::failure`].
    pub(super) async fn track<T>(&self, read: impl Future<Output = Result<T, Arc<RpcError>>>) -> Result<T, Unknown> {
        self.unanswered.fetch_add(1, Ordering::Relaxed);
        match read.await {
            Ok(answer) => {
                self.unanswered.fetch_sub(1, Ordering::Relaxed);
                Ok(answer)
            }
            Err(error) => {
                self.error.get_or_init(|| error);
                Err(Unknown)
            }
        }
    }

    /// Why a call has no answer; `None` if all were answered.
    pub(super) fn failure(&self) -> Option<String> {
        if self.unanswered.load(Ordering::Relaxed) == 0 {
            return None;
        }
        Some(match self.error.get() {
            Some(error) => error.to_string(),
            None => "the endpoint did not answer in time".to_owned(),
        })
    }
}
