//! Proves the submitter's key to peers.

use std::sync::Arc;
use std::time::Duration;

use ditto_p2p::admission::SubmitterIdentity;
use ditto_p2p::{ClaimKind, Identity};
use ditto_tx::Signer;
use ditto_tx::web3signer::Web3Signer;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot};

/// Anybody may connect, and each connection needs a signature. This leaves the signer time for transactions.
const CONCURRENT_CLAIMS: usize = 4;
/// Longest wait for one of those permits. The peer then connects again.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(3);

/// The p2p identity of a signer. Needs a tokio runtime.
pub(crate) fn from_signer(signer: &Signer) -> Arc<dyn Identity> {
    match signer {
        Signer::Local(key) => Arc::new(SubmitterIdentity::new(key.as_ref().clone())),
        Signer::Remote(signer) => {
            let permits = Arc::new(Semaphore::new(CONCURRENT_CLAIMS));
            Arc::new(Remote { signer: signer.clone(), permits, runtime: Handle::current() })
        }
    }
}

struct Remote {
    signer: Arc<Web3Signer>,
    permits: Arc<Semaphore>,
    runtime: Handle,
}

impl Identity for Remote {
    fn kind(&self) -> ClaimKind {
        ClaimKind::Submitter
    }

    fn consensus_key(&self) -> Vec<u8> {
        self.signer.address().to_vec()
    }

    /// Web3Signer cannot sign a digest. Claims use [`Self::sign_message`].
    fn sign_binding(&self, _digest: [u8; 32]) -> Vec<u8> {
        Vec::new()
    }

    fn sign_message(&self, message: &[u8]) -> Option<Vec<u8>> {
        let signer = self.signer.clone();
        let permits = self.permits.clone();
        let message = message.to_vec();
        let (reply, signed) = oneshot::channel();
        // A task is dropped at shutdown, where `block_on` would panic.
        self.runtime.spawn(async move {
            if let Ok(_permit) = tokio::time::timeout(QUEUE_TIMEOUT, permits.acquire()).await {
                reply.send(signer.sign(&message).await).ok();
            }
        });
        // The trait has no error: after a timeout or a failed signature, the peer connects again.
        Some(signed.blocking_recv().ok()?.ok()?.as_bytes().to_vec())
    }

    fn is_remote(&self) -> bool {
        true
    }
}
