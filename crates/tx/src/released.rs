//! Released names and signatures of items that have changed (docs/design/compatibility.md).

use alloy::primitives::{Address, Bytes};

use crate::account::{Account, Call};
use crate::fees::Fees;
use crate::submission::Signed;

/// The released form of [`Call`].
#[doc(hidden)]
pub struct Payload {
    /// The called contract.
    pub to: Address,
    /// The call data.
    pub data: Bytes,
    /// The gas limit.
    pub gas: u64,
}

#[cfg(not(target_family = "wasm"))]
impl Account {
    #[doc(hidden)]
    #[must_use]
    pub fn sign(&self, nonce: u64, payload: &Payload, fees: Fees, at_ms: u64, cancels: bool) -> Option<Signed> {
        self.sign_call(
            nonce,
            &Call { cancels, ..Call::new(payload.to, payload.data.clone(), payload.gas) },
            fees,
            at_ms,
        )
    }
}
