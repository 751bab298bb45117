//! BLS signatures over BLS12-381: signatures in G1, keys in G2 (the cheaper choice, on chain and off).
//!
//! Votes sign a 32-byte digest; every purpose has its own domain separation ([`Purpose`]). The contract hashes to
//! the curve with the same tags (RFC 9380, `BLS12381G1_XMD:SHA-256_SSWU_RO_`) and verifies with the EIP-2537
//! precompiles, so [`PublicKey`] and [`Signature`] also support those encodings. The point at infinity is refused
//! everywhere.
//!
//! The aggregator's verification is generic over [`Scheme`], so that another curve can be added.

mod eip2537;
mod key_sum;
mod keys;
mod message;
mod scheme;
mod signature;

use alloy_core::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy_core::sol_types::SolValue;

pub use key_sum::KeySum;
pub use keys::{KeyError, PublicKey, SecretKey};
pub use message::Message;
pub use scheme::{Bls12381, Scheme};
pub use signature::{Signature, SignatureSum};

/// The purpose of a signature. Each has its own domain separation tag, so a signature for one is invalid for
/// another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A vote on a batch.
    Vote,
    /// Proof of possession of a key, at registration.
    Possession,
    /// The binding of a consensus key to a libp2p peer id.
    Peer,
    /// Reserved. Messages about stake are signed as votes, because the contract that checks them is the same.
    Internal,
}

impl Purpose {
    /// The domain separation tag (RFC 9380, section 3.1).
    #[must_use]
    pub fn tag(self) -> &'static [u8] {
        match self {
            Self::Vote => b"DITTO-V01-VOTE-BLS12381G1_XMD:SHA-256_SSWU_RO_POP_",
            Self::Possession => b"DITTO-V01-POSSESSION-BLS12381G1_XMD:SHA-256_SSWU_RO_POP_",
            Self::Peer => b"DITTO-V01-PEER-BLS12381G1_XMD:SHA-256_SSWU_RO_POP_",
            Self::Internal => b"DITTO-V01-INTERNAL-BLS12381G1_XMD:SHA-256_SSWU_RO_POP_",
        }
    }
}

/// The digest that a proof of possession signs. It binds the key to controller, chain and contract, so that the
/// proof cannot be replayed for another registration.
#[must_use]
pub fn possession_digest(controller: Address, chain_id: u64, obls: Address, key: &PublicKey) -> B256 {
    let bytes = Bytes::from(key.to_eip2537().to_vec());
    keccak256((controller, U256::from(chain_id), obls, bytes).abi_encode_params())
}

#[cfg(test)]
mod tests;
