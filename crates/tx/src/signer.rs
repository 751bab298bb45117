//! An ECDSA key, in this process or in a Web3Signer.

use std::sync::Arc;

use alloy::primitives::{Address, Signature, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;

#[cfg(not(target_family = "wasm"))]
use crate::web3signer::{self, Web3Signer};

/// Signs transactions, proposals and claims of identity. Cheap to clone.
#[derive(Clone, Debug)]
pub enum Signer {
    Local(Arc<PrivateKeySigner>),
    #[cfg(not(target_family = "wasm"))]
    Remote(Arc<Web3Signer>),
}

/// Why there is no signature.
#[derive(Debug, thiserror::Error)]
pub enum SignError {
    #[error(transparent)]
    Local(#[from] alloy::signers::Error),
    #[error(transparent)]
    #[cfg(not(target_family = "wasm"))]
    Remote(#[from] web3signer::Error),
}

impl From<PrivateKeySigner> for Signer {
    fn from(key: PrivateKeySigner) -> Self {
        Self::Local(Arc::new(key))
    }
}

#[cfg(not(target_family = "wasm"))]
impl From<Web3Signer> for Signer {
    fn from(remote: Web3Signer) -> Self {
        Self::Remote(Arc::new(remote))
    }
}

impl Signer {
    #[must_use]
    pub fn address(&self) -> Address {
        match self {
            Self::Local(key) => key.address(),
            #[cfg(not(target_family = "wasm"))]
            Self::Remote(remote) => remote.address(),
        }
    }

    /// Signs the keccak256 hash of a message. It takes the message because Web3Signer accepts no hash.
    ///
    /// # Errors
    /// When a remote signer is unavailable, or gives a wrong answer.
    pub async fn sign(&self, message: &[u8]) -> Result<Signature, SignError> {
        match self {
            Self::Local(key) => Ok(key.sign_hash_sync(&keccak256(message))?),
            // Boxed, so that the futures of all callers stay small.
            #[cfg(not(target_family = "wasm"))]
            Self::Remote(remote) => Ok(Box::pin(remote.sign(message)).await?),
        }
    }
}
