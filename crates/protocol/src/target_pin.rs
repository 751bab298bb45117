//! The form of a proposal's `pins` with which the AttestationCenter checks the target chain's pin: `TargetPin.sol`.

use alloy_core::primitives::B256;

const MARKER: &[u8; 4] = b"pin1";

/// The marker, the low 5 bytes of the target chain's block number, 15 bytes of its hash, and 8 of the hash of all pins.
///
/// Finding two blocks with the same 15 bytes takes 2^60 attempts. The last 8 only keep a forwarder from changing the
/// other pins within a slot.
pub(crate) fn pack(number: u64, block: B256, all: B256) -> B256 {
    B256::from_slice(&[MARKER, &number.to_be_bytes()[3..], &block[..15], &all[..8]].concat())
}

/// The number of the target chain's pin, if a proposal's `pins` have this form.
#[must_use]
pub fn pinned_number(pins: B256) -> Option<u64> {
    Some(pins.strip_prefix(MARKER)?.iter().take(5).fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

#[cfg(test)]
mod tests {
    use alloy_core::primitives::b256;

    use super::*;

    #[test]
    fn the_layout_is_the_contracts() {
        assert_eq!(
            pack(0x0102_0306, B256::repeat_byte(0xaa), B256::repeat_byte(0xbb)),
            b256!("70696e310001020306aaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbb")
        );
    }
}
