//! The form of a proposal's `pins` with which the AttestationCenter checks the target chain's pin: `TargetPin.sol`.

use alloy_core::primitives::B256;

use crate::proposal::Pin;

const MARKER: &[u8; 4] = b"pin1";

/// The marker, the low 5 bytes of the target chain's block number, 15 bytes of its hash, and 8 of the hash of all pins.
/// Without a pin of that chain, the hash itself.
///
/// Two blocks with the same 15 bytes take 2^60 attempts. The last 8 only keep a forwarder from changing the other pins
/// within a slot.
#[must_use]
pub fn checked_pins(pins: &[Pin], hash: B256, target_chain: u64) -> B256 {
    pins.iter().find(|pin| pin.chain_id == target_chain).map_or(hash, |pin| {
        B256::from_slice(&[MARKER, &pin.number.to_be_bytes()[3..], &pin.hash[..15], &hash[..8]].concat())
    })
}

#[cfg(test)]
mod tests {
    use alloy_core::primitives::b256;

    use super::*;

    #[test]
    fn the_layout_is_the_contracts() {
        let pins =
            [1, 2].map(|chain_id| Pin { chain_id, number: 0x0102_0304 + chain_id, hash: B256::repeat_byte(0xaa) });
        let hash = B256::repeat_byte(0xbb);
        assert_eq!(
            checked_pins(&pins, hash, 2),
            b256!("70696e310001020306aaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbb")
        );
        assert_eq!(checked_pins(&pins, hash, 3), hash);
    }
}
