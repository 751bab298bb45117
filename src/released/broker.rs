//! The released way to send a request to the workers' broker.

use async_nats::Subscriber;
use serde::Serialize;

use crate::workers::broker::Broker;

impl Broker {
    /// Sends a message, and returns its replies; `None` if it cannot be sent. If nobody listens, the broker sends an
    /// empty reply.
    pub async fn ask(&self, subject: String, message: &impl Serialize) -> Option<Subscriber> {
        self.request(subject, message).await.ok()
    }
}
