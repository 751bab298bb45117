//! Which of a slot's pins its proposals sign.

use crate::proposal::Pin;

/// The pins that a slot's proposals list and sign: only the target chain's, so that operators that lack another chain
/// still agree on everything that does not read it.
#[must_use]
pub fn proposed_pins(pins: &[Pin], target_chain: u64) -> Vec<Pin> {
    pins.iter().filter(|pin| pin.chain_id == target_chain).copied().collect()
}
