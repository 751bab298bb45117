//! The transaction in flight. There is one at most.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_tx::{
    Account, Broadcast, Call, FeeRule, Fees, InMemory, NodeReply, Private, Signed, Submission, Transmitter,
};
use parking_lot::Mutex;

/// The purpose of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "snake_case")]
pub enum Purpose {
    /// Runs workflows.
    Run,
    /// Arranges or begins an epoch.
    Epoch,
    /// Activates or deactivates the executor.
    Presence,
    /// Only uses the nonce, because the turn ended before the run was mined.
    Cancel,
}

impl Purpose {
    #[must_use]
    pub fn label(self) -> &'static str {
        self.into()
    }
}

/// The call that a transaction makes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub purpose: Purpose,
    pub to: Address,
    pub data: Bytes,
    pub gas: u64,
}

impl Payload {
    pub(crate) fn call(&self) -> Call {
        Call { cancels: self.purpose == Purpose::Cancel, ..Call::new(self.to, self.data.clone(), self.gas) }
    }
}

/// A submission, and the payload of its latest transaction.
#[derive(Clone, Debug)]
pub struct Flight {
    pub submission: Submission,
    pub payload: Payload,
    /// The head when the latest transaction was sent.
    pub since: u64,
}

impl Flight {
    /// A flight without a transaction.
    pub(crate) fn new(nonce: u64, payload: Payload, since: u64) -> Self {
        Self { submission: Submission::prepared(nonce, payload.gas, 1), payload, since }
    }

    pub(crate) fn nonce(&self) -> u64 {
        self.submission.nonce
    }

    /// Only runs are private. Nobody can profit from other calls, and a deactivation is sent only once.
    pub(crate) fn route(&self, broadcast: &Broadcast) -> Broadcast {
        if self.payload.purpose == Purpose::Run { broadcast.clone() } else { broadcast.to_public() }
    }

    /// Signs and sends its payload. If a remote signer fails, logs the cause and returns `None`.
    pub(crate) async fn send(
        &mut self,
        account: &Account,
        broadcast: &Broadcast,
        rule: FeeRule,
        fees: Fees,
    ) -> Option<NodeReply> {
        let transmitter = Transmitter { account, broadcast: &self.route(broadcast), store: InMemory, rule };
        let sent = transmitter.send(None, &mut self.submission, &self.payload.call(), fees, SystemClock.now_ms()).await;
        match sent {
            Ok(response) => Some(response.reply),
            Err(error) => {
                tracing::error!(%error, "nothing was sent");
                None
            }
        }
    }
}

/// Whether a new list of workflows may be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// Nothing is in flight: a new transaction.
    Clear,
    /// A transaction was sent a moment ago: wait for it.
    Wait,
    /// This transaction is still not mined: replace it with higher fees.
    Replace(Signed),
}

/// Shared by the stage that sends and the one that chooses. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct InFlight(Arc<Mutex<Option<Flight>>>);

impl InFlight {
    #[must_use]
    pub fn get(&self) -> Option<Flight> {
        self.0.lock().clone()
    }

    pub fn set(&self, flight: Option<Flight>) {
        *self.0.lock() = flight;
    }

    /// The allowed action at a block where the signer has this nonce.
    #[must_use]
    pub fn outlook(&self, nonce: u64, block: u64, patience: u64) -> Outlook {
        match self.get() {
            Some(flight) if flight.nonce() == nonce => match flight.submission.signed.last() {
                Some(last) if block >= flight.since.saturating_add(patience) => Outlook::Replace(last.clone()),
                _ => Outlook::Wait,
            },
            // The node that answered is behind the one that took our transaction.
            Some(flight) if flight.nonce() > nonce => Outlook::Wait,
            _ => Outlook::Clear,
        }
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    #[test]
    fn one_transaction_at_a_time() {
        let payload = Payload { purpose: Purpose::Run, to: Address::ZERO, data: Bytes::new(), gas: 0 };
        let signed =
            Signed { hash: B256::ZERO, raw: Bytes::new(), max_fee: 5, priority_fee: 1, at_ms: 0, cancels: false };
        let flying = InFlight::default();
        assert_eq!(flying.outlook(7, 100, 2), Outlook::Clear);
        let mut flight = Flight::new(7, payload, 100);
        flight.submission.signed.push(signed.clone());
        flying.set(Some(flight));
        assert_eq!(flying.outlook(7, 101, 2), Outlook::Wait);
        assert_eq!(flying.outlook(7, 102, 2), Outlook::Replace(signed));
        assert_eq!(flying.outlook(8, 101, 2), Outlook::Clear, "it is mined");
        assert_eq!(flying.outlook(6, 109, 2), Outlook::Wait, "the node is behind");
    }
}
