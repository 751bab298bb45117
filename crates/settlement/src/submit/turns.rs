//! Limits the certificates that are checked at once while the endpoint limits the rate. Otherwise a transaction would
//! wait behind the checks of all others, and arrive after its validity.

use ditto_chain::{Rpc, is_throttled};
use tokio::sync::{Semaphore, SemaphorePermit};

/// With one, the endpoint would idle while an answer travels.
const AT_ONCE: usize = 2;

#[derive(Debug)]
pub(super) struct Turns(Semaphore);

impl Default for Turns {
    fn default() -> Self {
        Self(Semaphore::new(AT_ONCE))
    }
}

impl Turns {
    /// Waits for a turn, unless none is needed.
    pub(super) async fn wait(&self, rpc: &Rpc) -> Option<SemaphorePermit<'_>> {
        if !is_throttled(rpc) {
            return None;
        }
        // The semaphore is never closed.
        self.0.acquire().await.ok()
    }
}
