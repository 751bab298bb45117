//! Routes gossiped votes to the stage that counts them.

use ditto_daemon::stage::{Deadline, Outbox};
use ditto_p2p::{Acceptance, MessageToken, PeerId, Transport};
use ditto_stake::Vote;

use super::Input;

/// Passes gossiped votes on internal messages to the stage, if this operator has it.
pub struct Feed(Option<Outbox<Input>>);

impl Feed {
    #[must_use]
    pub fn new(certify: Outbox<Input>) -> Self {
        Self(Some(certify))
    }

    /// A feed without the stage. Nothing arrives then, because the operator does not subscribe.
    #[must_use]
    pub fn none() -> Self {
        Self(None)
    }

    /// Handles a gossiped message that the peer `from` forwarded.
    pub fn gossiped(&self, bytes: &[u8], from: PeerId, token: MessageToken, transport: &dyn Transport) {
        // A dropped token means *ignore*.
        let Some(certify) = &self.0 else { return };
        match Vote::from_bytes(bytes) {
            // The stage counts the votes that its full queue drops.
            Some(vote) => certify.offer_now(Input::Heard { vote, token }, Deadline::none()),
            None => {
                tracing::info!(%from, "not a vote on an internal message");
                metrics::counter!("ditto_operator_undecodable_total").increment(1);
                transport.report(token, Acceptance::Reject);
            }
        }
    }
}
