//! Waits for slots, and what belongs to a slot on every operator: the seed of its runs and the engines.

use std::collections::BTreeMap;
use std::time::Duration;

use alloy::primitives::{B256, keccak256};
use ditto_chain::Batcher;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::network::Edition;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Limits;

#[doc(hidden)]
pub use crate::released::slot::*;

/// Longest sleep while waiting for a slot, so that a changed clock is noticed.
const NAP: Duration = Duration::from_secs(1);
/// How many slots a clock may go back without ending the wait. A synchronised clock is set back by less than a
/// second.
const BACK: Slot = 2;

/// Waits until a slot begins, and returns the present slot: that one, a later one if it was missed, or an earlier
/// one if the clock was set back, in which case the caller should not wait for the slot.
pub async fn begins(clock: &SlotClock, slot: Slot) -> Slot {
    loop {
        match clock.current() {
            Some(current) if current >= slot || current.saturating_add(BACK) < slot => return current,
            _ => tokio::time::sleep(clock.until(slot, 0).min(NAP)).await,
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

/// The identities of this operator's engines: one for each edition of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Engines {
    /// The first edition's.
    pub one: B256,
    /// The second one's.
    pub two: B256,
}

impl Engines {
    /// The engines of a sandbox with these limits.
    #[must_use]
    pub fn with(limits: &Limits) -> Self {
        let of = |edition| B256::from(ditto_sandbox::engine_id_of(edition, limits));
        Self { one: of(ditto_sandbox::Edition::One), two: of(ditto_sandbox::Edition::Two) }
    }

    /// The engine of an edition.
    #[must_use]
    pub fn of(&self, edition: Edition) -> B256 {
        match edition {
            Edition::One => self.one,
            Edition::Two => self.two,
        }
    }
}

/// The chains' request batchers, by chain id.
pub type Chains = BTreeMap<u64, Batcher>;
