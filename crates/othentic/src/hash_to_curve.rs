//! Othentic's hash to G1: RFC 9380's `hash_to_field`, followed by the map of Fouque and Tibouchi as in mcl. RFC 9380's
//! own map gives other points.

use alloy::primitives::B256;
use ark_bn254::{Fq, G1Affine};
use ark_ec::CurveGroup;
use ark_ff::{Field, MontFp, PrimeField};
use sha2::{Digest, Sha256};

/// Of the two square roots of -3, the one that mcl uses.
const SQRT_MINUS_3: Fq = MontFp!("0xb3c4d79d41a91759a9e4c7e359b6b89eaec68e62effffffd");
/// (√-3 - 1) / 2.
const CUBE_ROOT_OF_1: Fq = MontFp!("0x59e26bcea0d48bacd4f263f1acdb5c4f5763473177fffffe");
/// Bytes per field element, which makes the bias of the reduction negligible.
const ELEMENT_BYTES: usize = 48;

pub(crate) fn hash_to_curve(domain: B256, message: &[u8]) -> G1Affine {
    let bytes = expand_message_xmd(domain, message);
    let (first, second) = bytes.split_at(ELEMENT_BYTES);
    (map(Fq::from_be_bytes_mod_order(first)) + map(Fq::from_be_bytes_mod_order(second))).into_affine()
}

/// RFC 9380, section 5.3.1, with SHA-256.
fn expand_message_xmd(domain: B256, message: &[u8]) -> [u8; 2 * ELEMENT_BYTES] {
    let finish = |hasher: Sha256| B256::new(hasher.chain_update(domain).chain_update([32]).finalize().into());
    let mut bytes = [0; 2 * ELEMENT_BYTES];
    let length = (bytes.len() as u16).to_be_bytes();
    let seed = finish(Sha256::new().chain_update([0; 64]).chain_update(message).chain_update(length).chain_update([0]));
    let mut previous = B256::ZERO;
    for (block, index) in bytes.as_chunks_mut::<32>().0.iter_mut().zip(1u8..) {
        previous = finish(Sha256::new().chain_update(seed ^ previous).chain_update([index]));
        block.copy_from_slice(previous.as_slice());
    }
    bytes
}

fn map(t: Fq) -> G1Affine {
    let inverse = |value: Fq| value.inverse().unwrap_or_default();
    let root = |x: Fq| (x.square() * x + Fq::from(3)).sqrt().map(|y| (x, y));
    let w = SQRT_MINUS_3 * t * inverse(Fq::from(4) + t.square());
    let first = CUBE_ROOT_OF_1 - t * w;
    let found = root(first).or_else(|| root(-Fq::ONE - first)).or_else(|| root(Fq::ONE + inverse(w.square())));
    let Some((x, y)) = found else { unreachable!("the product of the three candidates' x³ + 3 is a square") };
    // Exactly one of y and -y is a square. The map takes the one that is a square if t is.
    G1Affine::new_unchecked(x, if y.legendre().is_qnr() == t.legendre().is_qnr() { y } else { -y })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_constants_are_the_roots_that_they_claim_to_be() {
        assert_eq!(SQRT_MINUS_3.square(), -Fq::from(3));
        assert_eq!(CUBE_ROOT_OF_1 * Fq::from(2) + Fq::ONE, SQRT_MINUS_3);
    }

    #[test]
    fn small_elements_and_zero_map_to_the_curve() {
        for t in -50..50 {
            assert!(map(Fq::from(t)).is_on_curve(), "{t}");
        }
    }
}
