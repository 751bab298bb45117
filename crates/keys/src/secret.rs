//! A 32-byte secret that is wiped from memory when dropped, and prints as `[redacted]`.
//!
//! [`crate::keystore::SecretSource`] reads secrets from where they are kept.

use std::fmt;

use zeroize::Zeroizing;

/// A 32-byte secret.
pub struct Secret(Zeroizing<[u8; 32]>);

impl Secret {
    /// Wraps bytes that this process created, such as a generated key.
    #[must_use]
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(Zeroizing::new(bytes))
    }

    /// Wraps bytes that are already wiped when dropped.
    pub(crate) fn wiped(bytes: Zeroizing<[u8; 32]>) -> Self {
        Self(bytes)
    }

    /// The bytes, for the signer that uses them. The caller must wipe its copies.
    #[must_use]
    pub fn expose(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[redacted]")
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[redacted]")
    }
}
