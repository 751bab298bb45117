//! BLS on BN254 as Othentic's OBLS verifies it: messages and signatures in G1, keys in G2.

use std::fmt;

use alloy::primitives::{B256, U256};
use ark_bn254::{Bn254, Fq, Fq2, Fr, G1Affine, G1Projective, G2Affine};
use ark_ec::pairing::Pairing;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{BigInt, PrimeField, Zero};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::hash_to_curve::hash_to_curve;

/// Why numbers are not a key or a signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PointError {
    #[error("a coordinate is not below BN254's field modulus")]
    Range,
    #[error("the point is zero")]
    Zero,
    #[error("the point is not on BN254")]
    Curve,
    #[error("the point is not in BN254's prime-order subgroup")]
    Subgroup,
}

/// A secret key. It is wiped when dropped. arkworks does not multiply in constant time, so do not sign where
/// others can time many signatures.
pub struct SecretKey(Zeroizing<Fr>);

impl SecretKey {
    /// Derives the key as Othentic's node does, with mcl's `Fr.setHashOf`. The input is the *text* of an ECDSA private
    /// key, including `0x`, so the case of its letters matters.
    #[must_use]
    pub fn derive(private_key_text: &str) -> Self {
        let mut digest = Zeroizing::new(<[u8; 32]>::from(Sha256::digest(private_key_text)));
        // Little-endian: keep 254 bits, or 253 if the number is not below the group's order.
        digest[31] &= 0x3f;
        if BigInt(U256::from_le_bytes(*digest).into_limbs()) >= Fr::MODULUS {
            digest[31] &= 0x1f;
        }
        Self(Zeroizing::new(Fr::from_le_bytes_mod_order(digest.as_slice())))
    }

    #[must_use]
    pub fn public(&self) -> PublicKey {
        PublicKey((G2Affine::generator() * *self.0).into_affine())
    }

    #[must_use]
    pub fn sign(&self, message: &MessagePoint) -> Signature {
        Signature((message.0 * *self.0).into_affine())
    }
}

impl fmt::Debug for SecretKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[redacted]")
    }
}

/// A public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PublicKey(G2Affine);

impl PublicKey {
    /// Reads the order of [`Self::words`].
    ///
    /// # Errors
    /// When the numbers are not a non-zero point of G2.
    pub fn from_words(words: [U256; 4]) -> Result<Self, PointError> {
        let [x_re, x_im, y_re, y_im] = coordinates(words)?;
        let point = G2Affine::new_unchecked(Fq2::new(x_re, x_im), Fq2::new(y_re, y_im));
        if !point.is_on_curve() {
            return Err(PointError::Curve);
        }
        if !point.is_in_correct_subgroup_assuming_on_curve() {
            return Err(PointError::Subgroup);
        }
        Ok(Self(point))
    }

    /// Othentic's `blsKey`: x and y, each with the real part first. The pairing precompile and EigenLayer put the
    /// imaginary part first.
    #[must_use]
    pub fn words(&self) -> [U256; 4] {
        let (x, y) = self.0.xy().unwrap_or_default();
        [x.c0, x.c1, y.c0, y.c1].map(word)
    }

    /// Whether this key signed the message.
    #[must_use]
    pub fn verify(&self, message: &MessagePoint, signature: &Signature) -> bool {
        let product = Bn254::multi_miller_loop([signature.0, message.0], [-G2Affine::generator(), self.0]);
        Bn254::final_exponentiation(product).is_some_and(|result| result.is_zero())
    }
}

/// A message, hashed to G1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessagePoint(G1Affine);

impl MessagePoint {
    /// OBLS's `hashToPoint`.
    #[must_use]
    pub fn hash(domain: B256, message: &[u8]) -> Self {
        Self(hash_to_curve(domain, message))
    }

    /// x and y.
    #[must_use]
    pub fn words(&self) -> [U256; 2] {
        g1_words(self.0)
    }
}

/// One signature, or the sum of several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signature(G1Affine);

impl Signature {
    /// Reads x and y.
    ///
    /// # Errors
    /// When the numbers are not a non-zero point of G1.
    pub fn from_words(words: [U256; 2]) -> Result<Self, PointError> {
        let [x, y] = coordinates(words)?;
        // G1 is the whole curve, so there is no subgroup to check.
        let point = G1Affine::new_unchecked(x, y);
        if !point.is_on_curve() {
            return Err(PointError::Curve);
        }
        Ok(Self(point))
    }

    /// Adds signatures of one message. OBLS verifies the sum against the sum of the signers' keys.
    #[must_use]
    pub fn aggregate(signatures: impl IntoIterator<Item = Self>) -> Self {
        Self(signatures.into_iter().map(|signature| signature.0).sum::<G1Projective>().into_affine())
    }

    /// x and y.
    #[must_use]
    pub fn words(&self) -> [U256; 2] {
        g1_words(self.0)
    }
}

fn coordinates<const N: usize>(words: [U256; N]) -> Result<[Fq; N], PointError> {
    if words == [U256::ZERO; N] {
        return Err(PointError::Zero);
    }
    let mut coordinates = [Fq::zero(); N];
    for (coordinate, word) in coordinates.iter_mut().zip(words) {
        *coordinate = Fq::from_bigint(BigInt(word.into_limbs())).ok_or(PointError::Range)?;
    }
    Ok(coordinates)
}

fn g1_words(point: G1Affine) -> [U256; 2] {
    let (x, y) = point.xy().unwrap_or_default();
    [word(x), word(y)]
}

fn word(coordinate: Fq) -> U256 {
    U256::from_limbs(coordinate.into_bigint().0)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::uint;

    use super::*;

    #[test]
    fn the_secret_of_the_reference_vector_is_derived_and_never_printed() {
        let key = SecretKey::derive(&format!("0x{}", "11".repeat(32)));
        let expected = uint!(0x11fb18ed72ceec4ae352d64cf4342b4f071438c8f601e4f311513ea66b4870dc_U256);
        assert_eq!(U256::from_limbs(key.0.into_bigint().0), expected);
        assert_eq!(format!("{key:?}"), "[redacted]");
    }

    #[test]
    fn numbers_that_the_precompiles_refuse_are_refused() {
        let (one, two, modulus) = (U256::from(1), U256::from(2), U256::from_limbs(Fq::MODULUS.0));
        assert!(Signature::from_words([one, two]).is_ok());
        assert_eq!(Signature::from_words([one, one]), Err(PointError::Curve));
        assert_eq!(Signature::from_words([one + modulus, two]), Err(PointError::Range));
        assert_eq!(Signature::from_words([U256::ZERO; 2]), Err(PointError::Zero));
        assert_eq!(PublicKey::from_words([U256::ZERO; 4]), Err(PointError::Zero));

        let [x_re, x_im, y_re, y_im] = SecretKey::derive("0x01").public().words();
        assert_eq!(PublicKey::from_words([x_im, x_re, y_im, y_re]), Err(PointError::Curve), "EigenLayer's order");
        let outside = (1..).find_map(|x: u64| G2Affine::get_point_from_x_unchecked(Fq2::from(x), true)).unwrap();
        assert_eq!(PublicKey::from_words(PublicKey(outside).words()), Err(PointError::Subgroup));
    }
}
