//! Sums of public keys.
//!
//! Adding a key costs more than adding a signature, because keys lie in the larger group. When most of an operator
//! set signs, it is cheaper to take the sum of all keys, computed once, and subtract the keys that did not sign.

use blst::{MultiPoint, blst_p2, blst_p2_affine};

use super::PublicKey;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct KeySum(blst_p2);

impl KeySum {
    /// Sums these keys. The sum of none is infinity, under which no signature verifies.
    #[must_use]
    pub fn of<'a>(keys: impl Iterator<Item = &'a PublicKey>) -> Self {
        // blst adds many points with one shared inversion, but must not be called with an empty slice.
        let points: Vec<blst_p2_affine> = keys.map(|key| key.0.into()).collect();
        if points.is_empty() { Self::default() } else { Self(points.as_slice().add()) }
    }

    /// Subtracts another sum.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        let mut negated = other.0;
        let mut difference = blst_p2::default();
        // SAFETY: every pointer refers to a value that outlives the call.
        unsafe {
            blst::blst_p2_cneg(&mut negated, true);
            blst::blst_p2_add_or_double(&mut difference, &self.0, &negated);
        }
        Self(difference)
    }

    pub(super) fn point(&self) -> blst_p2 {
        self.0
    }
}

impl std::fmt::Debug for KeySum {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("KeySum(..)")
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::bls::{Bls12381, Message, Purpose, Scheme, SecretKey};
    use proptest::prelude::*;

    fn secrets(count: u8) -> Vec<SecretKey> {
        (1..=count).map(|seed| SecretKey::derive(&[seed; 32]).unwrap()).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]
        #[test]
        fn all_keys_minus_non_signers_equal_the_signers(signed in proptest::collection::vec(any::<bool>(), 1..9)) {
            let secrets = secrets(u8::try_from(signed.len()).unwrap());
            let keys: Vec<_> = secrets.iter().map(SecretKey::public).collect();
            let of = |wanted: bool| KeySum::of(keys.iter().zip(&signed).filter(|(_, s)| **s == wanted).map(|(key, _)| key));
            let left = KeySum::of(keys.iter()).without(&of(false));
            prop_assert_eq!(left, of(true));
            let digest = [7; 32];
            let message = Message::new(&digest, Purpose::Vote);
            let signatures: Vec<_> = secrets.iter().zip(&signed).filter(|(_, s)| **s).map(|(k, _)| k.sign(&digest, Purpose::Vote)).collect();
            let sum = Bls12381::summed(signatures.iter(), &left);
            prop_assert_eq!(Bls12381::verified(&sum, &message).is_some(), !signatures.is_empty());
            if signatures.len() > 1 {
                let less = Bls12381::summed(signatures[1..].iter(), &left);
                prop_assert!(Bls12381::verified(&less, &message).is_none(), "a signature is missing, and its key is not");
            }
        }
    }

    #[test]
    fn an_empty_sum_is_infinity_and_verifies_nothing() {
        let keys: Vec<_> = secrets(3).iter().map(SecretKey::public).collect();
        let all = KeySum::of(keys.iter());
        assert_eq!(all.without(&all), KeySum::of([].into_iter()));
        let signature = secrets(1)[0].sign(&[7; 32], Purpose::Vote);
        let sum = Bls12381::summed([signature].iter(), &KeySum::default());
        assert!(Bls12381::verified(&sum, &Message::new(&[7; 32], Purpose::Vote)).is_none());
    }
}
