//! Checks that a batch was computed on the present chain. After a reorganisation, its operations may pay for events
//! that no longer exist.

use alloy::primitives::B256;
use ditto_chain::{Request, Rpc};
use serde::Deserialize;

use super::{InFlight, SubmitError};
use crate::batch::Certified;

#[derive(Deserialize)]
struct Block {
    hash: B256,
}

/// Asks the endpoint, because the last known head may be a poll old. Call it right before sending.
///
/// # Errors
/// When the target chain has another block in the pin's place, or the endpoint has none.
pub(crate) async fn ensure_canonical(rpc: &Rpc, certified: &Certified) -> Result<(), SubmitError> {
    let Some(pin) = certified.batch.proposed.pins.iter().find(|pin| pin.chain_id == rpc.chain()) else { return Ok(()) };
    match rpc.ask_for::<Option<Block>>(Request::block(pin.number)).await? {
        Some(block) if block.hash == pin.hash => Ok(()),
        Some(_) => Err(SubmitError::WouldRevert(format!("a reorganisation replaced its pin, block {}", pin.number))),
        None => Err(SubmitError::Node(format!("the endpoint does not have its pin, block {}", pin.number))),
    }
}

/// Whether a submission's last transaction is a cancellation, or its pin is known to be canonical.
pub(crate) async fn may_resend(rpc: &Rpc, flight: &InFlight) -> bool {
    match &flight.certified {
        Some(certified) if flight.submission.signed.last().is_some_and(|last| !last.cancels) => {
            ensure_canonical(rpc, certified).await.is_ok()
        }
        _ => true,
    }
}
