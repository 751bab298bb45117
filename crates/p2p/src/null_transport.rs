//! A transport that delivers nothing, for tests and benchmarks of its users.

use std::time::Duration;

use futures::future::BoxFuture;
use libp2p::PeerId;
use parking_lot::Mutex;

use super::gossip::{Acceptance, MessageToken, Topic};
use super::handle::{PublishError, SendError, Transport};
use super::vote::VoteReceipt;

/// Accepts everything and delivers nothing. It records the reported verdicts on gossip.
#[derive(Debug, Default)]
pub struct NullTransport(Mutex<Vec<Acceptance>>);

impl NullTransport {
    /// The reported verdicts, in order.
    #[must_use]
    pub fn reported(&self) -> Vec<Acceptance> {
        self.0.lock().clone()
    }
}

impl Transport for NullTransport {
    fn publish(&self, _: Topic, _: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        Box::pin(async { Ok(()) })
    }

    fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(async { Ok(VoteReceipt::Accepted) })
    }

    fn send_vote_to(&self, _: [u8; 20], _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(async { Ok(VoteReceipt::Accepted) })
    }

    fn report(&self, _: MessageToken, verdict: Acceptance) {
        self.0.lock().push(verdict);
    }

    fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
}
