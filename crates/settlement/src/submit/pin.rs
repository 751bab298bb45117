//! Checks that a batch was computed on the present chain. After a reorganisation, its operations may pay for events
//! that no longer exist.

use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use alloy::eips::eip2935::{HISTORY_SERVE_WINDOW, HISTORY_STORAGE_ADDRESS};
use alloy::primitives::{Bytes, U256, bytes};
use ditto_chain::{Answer, Header, Heads, Request, Rpc, StateOverrides};
use ditto_protocol::proposal::Pin;

use super::{InFlight, SubmitError};
use crate::batch::Certified;

/// A check older than this is repeated. Longer than a distant endpoint's answer, and shorter than the wait for a
/// request that times out.
const STALE_CHECK: Duration = Duration::from_secs(2);
/// EIP-2935's getter without its check of the range: returns the storage at `calldata % 8191`.
const ANY_HISTORY: Bytes = bytes!("611fff5f3506545f5260205ff3");

pub(super) fn target_pin(chain: u64, certified: &Certified) -> Option<&Pin> {
    certified.batch.proposed.pins.iter().find(|pin| pin.chain_id == chain)
}

/// Whether a certificate's pin may be the endpoint's latest block, or not have reached it, given the last known head.
pub(super) fn is_fresh(chain: u64, certified: &Certified, head: Option<u64>) -> bool {
    target_pin(chain, certified).is_some_and(|pin| head <= Some(pin.number))
}

/// A call at the latest block cannot read that block's hash, which the next block can. This state override adds it.
pub(super) fn with_history(state: StateOverrides, pin: &Pin) -> StateOverrides {
    let slot = U256::from(pin.number % HISTORY_SERVE_WINDOW as u64);
    state.with_code(HISTORY_STORAGE_ADDRESS, &ANY_HISTORY).with_storage(HISTORY_STORAGE_ADDRESS, slot, pin.hash)
}

/// Asks the endpoint, because the last known head may be a poll old. Call it right before sending.
///
/// # Errors
/// When the target chain has another block in the pin's place, or the endpoint has none.
pub(crate) async fn ensure_canonical(rpc: &Rpc, certified: &Certified) -> Result<(), SubmitError> {
    let Some(pin) = target_pin(rpc.chain(), certified) else { return Ok(()) };
    compare(pin, rpc.ask_for(Request::block(pin.number)).await?)
}

/// Repeats the check that began at `checked` if that was long ago, or if the head has left the pin's chain.
pub(super) async fn ensure_still_canonical(
    rpc: &Rpc,
    heads: &Heads,
    certified: &Certified,
    checked: Instant,
) -> Result<(), SubmitError> {
    let Some((pin, head)) = target_pin(rpc.chain(), certified).zip(heads.latest()) else { return Ok(()) };
    let descends = rpc.descends(BlockNumHash::new(head.number, head.hash), BlockNumHash::new(pin.number, pin.hash));
    let is_replaced = head.number >= pin.number && descends == Some(false);
    if is_replaced || checked.elapsed() > STALE_CHECK { ensure_canonical(rpc, certified).await } else { Ok(()) }
}

/// Sends requests in one batch, which ends with the check of [`ensure_canonical`].
///
/// A fresh pin is also checked first, because on a state before it, operations would seem to be out of time.
pub(super) async fn ask_checked(
    rpc: &Rpc,
    certified: &Certified,
    is_fresh: bool,
    requests: Vec<Request>,
) -> Result<Vec<Answer>, SubmitError> {
    let Some(pin) = target_pin(rpc.chain(), certified) else { return Ok(rpc.ask_all(requests).await) };
    let block = || Request::block(pin.number);
    let first_check = if is_fresh { Some(block()) } else { None };
    let requests = first_check.into_iter().chain(requests).chain([block()]).collect();
    let mut answers = rpc.ask_all(requests).await.into_iter();
    if is_fresh {
        compare(pin, rpc.decode(answers.next())?)?;
    }
    compare(pin, rpc.decode(answers.next_back())?)?;
    Ok(answers.collect())
}

fn compare(pin: &Pin, canonical: Option<Header>) -> Result<(), SubmitError> {
    match canonical {
        Some(block) if block.hash == pin.hash => Ok(()),
        Some(_) => Err(SubmitError::WouldRevert(format!("a reorganisation replaced its pin, block {}", pin.number))),
        None => Err(SubmitError::Node(format!("the endpoint does not have its pin, block {}", pin.number))),
    }
}

/// Whether a submission's last transaction is a cancellation, or its pin is known to be canonical.
pub(super) async fn may_resend(rpc: &Rpc, flight: &InFlight) -> bool {
    may_resend_each(rpc, &[flight]).await == [true]
}

/// The same for several, in one batch. Otherwise an answer would age while another request times out.
pub(crate) async fn may_resend_each(rpc: &Rpc, flights: &[&InFlight]) -> Vec<bool> {
    let pins: Vec<Option<&Pin>> = flights.iter().map(|flight| pin_to_check(rpc.chain(), flight)).collect();
    let requests = pins.iter().flatten().map(|pin| Request::block(pin.number)).collect();
    let mut answers = rpc.ask_all(requests).await.into_iter();
    let mut is_canonical = |pin: &Pin| rpc.decode(answers.next()).is_ok_and(|block| compare(pin, block).is_ok());
    pins.into_iter().map(|pin| pin.is_none_or(&mut is_canonical)).collect()
}

fn pin_to_check(chain: u64, flight: &InFlight) -> Option<&Pin> {
    if flight.submission.signed.last()?.cancels {
        return None;
    }
    target_pin(chain, flight.certified.as_ref()?)
}
