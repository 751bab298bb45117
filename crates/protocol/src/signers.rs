//! Recovers the signer of a digest, and caches it for recent proposals.
//!
//! All batches of a proposal carry the same signature, and an operator that stands by for the aggregator checks each
//! batch twice. Recovering the signer takes most of the time of such a check.

use std::collections::VecDeque;

use alloy_core::primitives::{Address, B256, Signature};
use parking_lot::Mutex;

/// More proposals than are valid at the same time.
const CACHE_SIZE: usize = 64;

/// The address that signed `digest`. `None` for signatures that the contract refuses: high s (EIP-2), or a recovery
/// id other than 27 and 28.
#[must_use]
pub fn recover(signature: &[u8; 65], digest: B256) -> Option<Address> {
    if !matches!(signature[64], 27 | 28) {
        return None;
    }
    let signature = Signature::from_raw_array(signature).ok()?;
    if signature.normalize_s().is_some() {
        return None;
    }
    signature.recover_address_from_prehash(&digest).ok()
}

type Signed = (B256, [u8; 65], Address);

/// The most recently verified signatures, oldest first.
static VERIFIED: Mutex<VecDeque<Signed>> = Mutex::new(VecDeque::new());

/// Whether `signer` signed `digest`, as [`recover`] decides.
pub(crate) fn has_signed(signer: Address, digest: B256, signature: &[u8; 65]) -> bool {
    let signed = (digest, *signature, signer);
    if VERIFIED.lock().contains(&signed) {
        return true;
    }
    if recover(signature, digest) != Some(signer) {
        return false;
    }
    let mut verified = VERIFIED.lock();
    if verified.len() == CACHE_SIZE {
        verified.pop_front();
    }
    verified.push_back(signed);
    true
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy_core::primitives::{U256, keccak256};

    use super::*;

    #[test]
    fn the_cache_changes_no_result() {
        // Any signature has some signer.
        let signature = Signature::new(U256::from(6), U256::from(9), false).as_bytes();
        let mut other = signature;
        other[40] ^= 1;
        // Some digests are asked about again, after more others than are remembered.
        for digest in (0..80).chain(0..5).map(B256::repeat_byte) {
            let signer = recover(&signature, digest).unwrap();
            for _ in 0..2 {
                assert!(has_signed(signer, digest, &signature));
                assert!(!has_signed(Address::ZERO, digest, &signature));
                assert!(!has_signed(signer, digest, &other));
                assert!(!has_signed(signer, keccak256(digest), &signature));
            }
        }
    }
}
