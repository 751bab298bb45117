//! Asks attesters to vote on a disputed batch in parts.
//!
//! The request is signed with the submitter's key, which the proposal names, and gossiped. Without peers it is
//! retried while the batch's operations are valid.

use std::sync::Arc;
use std::time::Duration;

use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_daemon::stage::{Deadline, Handler, Outcome};
use ditto_p2p::{PublishError, Topic, Transport};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::wire::Split;
use ditto_tx::Signer;

use crate::votes::SplitRequest;

/// Pause before a request that reached nobody is gossiped again.
const PAUSE: Duration = Duration::from_millis(100);

pub struct Ask {
    pub domain: SigningDomain,
    pub signer: Signer,
    pub transport: Arc<dyn Transport>,
    pub clock: SlotClock,
}

impl Handler for Ask {
    type Item = SplitRequest;
    const OUTCOMES: &'static [Outcome] = &["asked", "nobody_there", "malformed", "unsigned"];

    async fn handle(&self, request: SplitRequest, _deadline: Deadline) -> Outcome {
        let batch = request.batch.id;
        let round = request.round;
        let vectors = request.vectors.clone();
        let signature = match self.signer.sign(&Split::message(&self.domain, batch, round, &vectors)).await {
            Ok(signature) => signature.as_bytes(),
            Err(error) => {
                tracing::error!(%error, "cannot sign a request for votes");
                return "unsigned";
            }
        };
        let Ok(bytes) = (Split { batch, round, vectors, signature }).encode() else {
            return "malformed";
        };
        let until_ms = request.batch.valid_until().saturating_mul(1000);
        while self.clock.now_ms() < until_ms {
            match self.transport.publish(Topic::Splits, bytes.clone()).await {
                Ok(()) | Err(PublishError::Duplicate) => return "asked",
                Err(PublishError::TooLarge { .. } | PublishError::Closed) => return "malformed",
                Err(error @ (PublishError::NoPeers | PublishError::Busy)) => {
                    tracing::debug!(slot = request.batch.slot(), batch = %request.batch.id, %error, "cannot gossip a request for votes yet");
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
        "nobody_there"
    }
}

/// The request, signed with a local key.
#[must_use]
pub fn signed(domain: &SigningDomain, signer: &PrivateKeySigner, request: &SplitRequest) -> Option<Split> {
    let batch = request.batch.id;
    let round = request.round;
    let vectors = request.vectors.clone();
    let digest = Split::digest(domain, batch, round, &vectors);
    let signature = signer.sign_hash_sync(&digest).ok()?.as_bytes();
    Some(Split { batch, round, vectors, signature })
}
