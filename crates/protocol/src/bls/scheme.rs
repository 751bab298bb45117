//! The signature scheme as the aggregator's verification uses it.

use super::{KeySum, Message, PublicKey, Purpose, SecretKey, Signature, SignatureSum};

/// An aggregatable signature scheme. The aggregator's search for invalid votes is generic over it.
pub trait Scheme: Send + Sync + 'static {
    /// A validated public key.
    type Key: Clone + Send + Sync + 'static;
    /// A secret key.
    type Secret: Clone + Send + Sync + 'static;
    /// A signature, parsed but not yet checked.
    type Signature: Clone + Send + Sync + 'static;
    /// A digest prepared for any number of checks.
    type Message: Clone + Send + Sync + 'static;
    /// The sum of signatures over one digest, and of their keys.
    type Sum: Default + Clone + Send + 'static;

    fn parse(bytes: &[u8; 96]) -> Option<Self::Signature>;
    fn sign(secret: &Self::Secret, digest: &[u8; 32], purpose: Purpose) -> Self::Signature;
    /// Checks one signature alone. Only a failure of this check proves that a vote is invalid.
    fn verify(signature: &Self::Signature, key: &Self::Key, digest: &[u8; 32], purpose: Purpose) -> bool;
    fn add(sum: &mut Self::Sum, signature: &Self::Signature, key: &Self::Key);
    /// Sums these signatures, given the sum of their keys.
    fn summed<'a>(signatures: impl Iterator<Item = &'a Self::Signature>, keys: &KeySum) -> Self::Sum;
    fn message(digest: &[u8; 32], purpose: Purpose) -> Self::Message;
    /// Multiplies a vote by a weight, so that errors of different votes cannot cancel each other in a sum.
    fn weighted(signature: &Self::Signature, key: &Self::Key, weight: u16) -> Self::Sum;
    /// Adds two sums.
    fn join(left: &Self::Sum, right: &Self::Sum) -> Self::Sum;
    /// Checks a sum, and returns it as one signature.
    fn verified(sum: &Self::Sum, message: &Self::Message) -> Option<Self::Signature>;
}

/// BLS12-381 with signatures in G1.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bls12381;

impl Scheme for Bls12381 {
    type Key = PublicKey;
    type Secret = SecretKey;
    type Signature = Signature;
    type Message = Message;
    type Sum = SignatureSum;

    fn parse(bytes: &[u8; 96]) -> Option<Signature> {
        Signature::from_bytes(bytes)
    }

    fn sign(secret: &SecretKey, digest: &[u8; 32], purpose: Purpose) -> Signature {
        secret.sign(digest, purpose)
    }

    fn verify(signature: &Signature, key: &PublicKey, digest: &[u8; 32], purpose: Purpose) -> bool {
        signature.verify(key, digest, purpose)
    }

    fn add(sum: &mut SignatureSum, signature: &Signature, key: &PublicKey) {
        sum.add(signature, key);
    }

    fn summed<'a>(signatures: impl Iterator<Item = &'a Signature>, keys: &KeySum) -> SignatureSum {
        SignatureSum::of(signatures, keys)
    }

    fn message(digest: &[u8; 32], purpose: Purpose) -> Message {
        Message::new(digest, purpose)
    }

    fn weighted(signature: &Signature, key: &PublicKey, weight: u16) -> SignatureSum {
        SignatureSum::weighted(signature, key, weight)
    }

    fn join(left: &SignatureSum, right: &SignatureSum) -> SignatureSum {
        let mut sum = left.clone();
        sum.join(right);
        sum
    }

    fn verified(sum: &SignatureSum, message: &Message) -> Option<Signature> {
        sum.verified_as(message)
    }
}
