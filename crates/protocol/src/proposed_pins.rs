//! Which of a slot's pins its proposals sign.

use crate::edition::Edition;
use crate::proposal::Pin;

/// The pins that a slot's proposals list and sign. From the fifth edition on that is only the target chain's, so operators
/// that lack another chain still agree on everything that does not read it.
#[must_use]
pub fn proposed_pins(edition: Edition, pins: &[Pin], target_chain: u64) -> Vec<Pin> {
    let is_signed = |pin: &&Pin| pin.chain_id == target_chain || !edition.rules().separate_chains;
    pins.iter().filter(is_signed).copied().collect()
}
