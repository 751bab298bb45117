//! The transaction in flight. There is one at most.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_settlement::tx::{self, Account, Fees, Signed};
use parking_lot::Mutex;

/// The purpose of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    pub const LABELS: [&'static str; 4] = ["run", "epoch", "presence", "cancel"];

    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Run => "run",
            Self::Epoch => "epoch",
            Self::Presence => "presence",
            Self::Cancel => "cancel",
        }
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
    /// Signs it. `None` when signing fails, which an in-memory key does not.
    #[must_use]
    pub fn sign(&self, account: &Account, nonce: u64, fees: Fees) -> Option<Signed> {
        let payload = tx::Payload { to: self.to, data: self.data.clone(), gas: self.gas };
        account.sign(nonce, &payload, fees, SystemClock.now_ms(), self.purpose == Purpose::Cancel)
    }
}

/// A nonce, and all transactions signed for it.
#[derive(Clone, Debug)]
pub struct Flight {
    pub nonce: u64,
    pub payload: Payload,
    /// The latest one last. Any of them may be mined.
    pub signed: Vec<Signed>,
    /// The head when the latest one was sent.
    pub since: u64,
}

/// Whether a new list of workflows may be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// Nothing is in flight: a new transaction.
    Clear,
    /// A transaction was sent a moment ago: wait for it.
    Wait,
    /// It is not mined: replace it, and offer more than this.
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
            Some(flight) if flight.nonce == nonce => match flight.signed.last() {
                Some(last) if block >= flight.since.saturating_add(patience) => Outlook::Replace(last.clone()),
                _ => Outlook::Wait,
            },
            // The node that answered is behind the one that took our transaction.
            Some(flight) if flight.nonce > nonce => Outlook::Wait,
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
        flying.set(Some(Flight { nonce: 7, payload, signed: vec![signed.clone()], since: 100 }));
        assert_eq!(flying.outlook(7, 101, 2), Outlook::Wait);
        assert_eq!(flying.outlook(7, 102, 2), Outlook::Replace(signed));
        assert_eq!(flying.outlook(8, 101, 2), Outlook::Clear, "it is mined");
        assert_eq!(flying.outlook(6, 109, 2), Outlook::Wait, "the node is behind");
    }
}
