//! The inputs that a slot gives every run: its start, its random seed and its chains.

use std::collections::BTreeMap;
use std::time::Duration;

use alloy::primitives::{B256, keccak256};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::task::WorkflowId;

/// Longest sleep while waiting for a slot, so that a changed clock is noticed.
const MAX_SLEEP: Duration = Duration::from_secs(1);
/// How many slots a clock may go back without ending the wait. A synchronised clock is set back by less than a
/// second.
const MAX_SLOTS_BACK: Slot = 2;

/// Waits until a slot begins, and returns the present slot: that one, a later one if it was missed, or an earlier
/// one if the clock was set back, in which case the caller should not wait for the slot.
#[cfg(not(target_family = "wasm"))]
pub async fn begins(clock: &SlotClock, slot: Slot) -> Slot {
    loop {
        match clock.current() {
            Some(current) if current >= slot || current.saturating_add(MAX_SLOTS_BACK) < slot => return current,
            _ => tokio::time::sleep(clock.until(slot, 0).min(MAX_SLEEP)).await,
        }
    }
}

/// The seed of a workflow's `Math.random` in a slot with these pins.
#[must_use]
pub fn seed(slot: Slot, workflow: WorkflowId, pins_hash: B256) -> B256 {
    let mut bytes = [0; 48];
    bytes[..8].copy_from_slice(&slot.to_be_bytes());
    bytes[8..16].copy_from_slice(&workflow.to_be_bytes());
    bytes[16..].copy_from_slice(pins_hash.as_slice());
    keccak256(bytes)
}

/// The chains' request batchers, by chain id.
#[cfg(not(target_family = "wasm"))]
pub type Chains = BTreeMap<u64, ditto_chain::Batcher>;
