//! Keystores: JSON files with a key that a password encrypts.
//!
//! ECDSA keys use the Web3 Secret Storage format, version 3, as geth and foundry do
//! (<https://ethereum.org/en/developers/docs/data-structures-and-encoding/web3-secret-storage/>). BLS keys use
//! EIP-2335, version 4. Both derive a key from the password with scrypt or PBKDF2, check it with a hash over the
//! derived key and the ciphertext, and decrypt with AES-128 in counter mode. Others may have written the file, so
//! every value in it is limited before it is used for computing or allocating.
//!
//! We use no library for this: `eth-keystore` sets scrypt's cost to an eighth of geth's, writes files that others
//! may read, and supports only one of the formats. The primitives are RustCrypto's, and tests check both formats
//! against their published vectors.

#[cfg(not(target_family = "wasm"))]
pub mod command;
#[cfg(not(target_family = "wasm"))]
mod eip2335;
#[cfg(not(target_family = "wasm"))]
mod file;
mod kdf;
mod password;
mod source;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod web3;

use std::fmt;

#[cfg(not(target_family = "wasm"))]
pub use file::{FileError, replace, write_new};
pub use kdf::Cost;
pub use password::{Password, PasswordError, PasswordSource};
use serde::Deserialize;
pub use source::{SecretError, SecretSource, SecretStorage};
use zeroize::Zeroizing;

use crate::secret::Secret;

/// A keystore has a few hundred bytes of JSON, so a much longer file is something else.
pub const MAX_BYTES: usize = 16 * 1024;

/// The curve of a key, which determines the format of its keystore: Web3 Secret Storage for ECDSA, EIP-2335 for BLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(not(target_family = "wasm"), derive(clap::ValueEnum))]
pub enum KeyKind {
    /// secp256k1: controller, signer, submitter
    Ecdsa,
    /// BLS12-381: consensus
    Bls,
}

impl fmt::Display for KeyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ecdsa => "ECDSA",
            Self::Bls => "BLS",
        })
    }
}

/// Why a keystore cannot be opened or created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeystoreError {
    /// Not a keystore.
    #[error("it is not a keystore: {0}")]
    Malformed(String),
    /// A keystore of an unknown version.
    #[error("it is a keystore of version {0}; versions 3 (Web3 Secret Storage) and 4 (EIP-2335) are known")]
    Version(u64),
    /// A key of a curve that Ditto does not use.
    #[error(
        "it holds a key of the curve {0}, as EigenLayer's operators have; Ditto's are of BLS12-381 (`keys generate --kind bls`)"
    )]
    OtherCurve(String),
    /// An unknown function, or parameters that would need too much memory or time.
    #[error("its {0}")]
    Unsupported(String),
    /// The password is wrong.
    #[error("the password does not open it")]
    WrongPassword,
    /// The key does not match the address or public key in the file.
    #[error("it holds the key of {found}, and says that it is {said}")]
    OtherKey {
        /// The address or public key of the key.
        found: String,
        /// The one in the file.
        said: String,
    },
    /// The secret is invalid for this curve.
    #[error("the secret is not {kind} key: it is zero, or not below the curve's order", kind = match .0 {
        KeyKind::Ecdsa => "an ECDSA (secp256k1)",
        KeyKind::Bls => "a BLS12-381",
    })]
    NotAKey(KeyKind),
}

/// The fields of a keystore that can be read without its password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Described {
    /// Curve of its key.
    pub kind: KeyKind,
    /// Address (ECDSA) or public key (BLS) of its key in hexadecimal, with 0x. Other programs' files may omit it.
    pub public: Option<String>,
}

/// Whether a text looks like a keystore, and not like a bare key.
#[must_use]
pub fn is_keystore(text: &str) -> bool {
    text.trim_start().starts_with('{')
}

/// Describes a keystore without its password.
///
/// # Errors
/// When it is not a keystore.
#[cfg(not(target_family = "wasm"))]
pub fn describe(json: &str) -> Result<Described, KeystoreError> {
    let kind = read_kind(json)?;
    match kind {
        KeyKind::Ecdsa => web3::describe(json),
        KeyKind::Bls => eip2335::describe(json),
    }
}

/// Opens a keystore with the password as it is given, or else without outer white space, or else in NFKC.
///
/// # Errors
/// When it is not a keystore, the password is wrong, or the key does not match the file's address or public key.
pub fn open(json: &str, password: &Password) -> Result<(KeyKind, Secret), KeystoreError> {
    for spelling in std::iter::once(password.clone()).chain(password.variants()) {
        match decrypt(json, &spelling) {
            Err(KeystoreError::WrongPassword) => {}
            result => return result,
        }
    }
    Err(KeystoreError::WrongPassword)
}

fn decrypt(json: &str, password: &Password) -> Result<(KeyKind, Secret), KeystoreError> {
    let kind = read_kind(json)?;
    let secret = match kind {
        KeyKind::Ecdsa => web3::open(json, password)?,
        #[cfg(not(target_family = "wasm"))]
        KeyKind::Bls => eip2335::open(json, password)?,
        #[cfg(target_family = "wasm")]
        KeyKind::Bls => return Err(KeystoreError::Unsupported("key is a BLS key".into())),
    };
    Ok((kind, secret))
}

/// Creates a keystore.
///
/// # Errors
/// When the secret is invalid for this curve.
#[cfg(not(target_family = "wasm"))]
pub fn seal(kind: KeyKind, secret: &Secret, password: &Password, cost: Cost) -> Result<String, KeystoreError> {
    match kind {
        KeyKind::Ecdsa => web3::seal(secret, password, cost),
        KeyKind::Bls => eip2335::seal(secret, password, cost),
    }
}

/// The address or public key of a secret.
///
/// # Errors
/// When the secret is invalid for this curve.
pub fn public_of(kind: KeyKind, secret: &Secret) -> Result<String, KeystoreError> {
    match kind {
        KeyKind::Ecdsa => web3::address(secret).map(|address| address.to_string()),
        #[cfg(not(target_family = "wasm"))]
        KeyKind::Bls => eip2335::public(secret).map(|key| format!("0x{key}")),
        #[cfg(target_family = "wasm")]
        KeyKind::Bls => Err(KeystoreError::Unsupported("key is a BLS key".into())),
    }
}

/// Creates a key from the operating system's random numbers.
///
/// # Errors
/// When the system provides none.
#[cfg(not(target_family = "wasm"))]
pub fn generate(kind: KeyKind) -> Result<Secret, rand::rngs::SysError> {
    loop {
        let mut bytes = Zeroizing::new([0; 32]);
        rand::TryRng::try_fill_bytes(&mut rand::rngs::SysRng, bytes.as_mut_slice())?;
        // Repeated until the number is below the curve's order: uniform, and after a few attempts at most (for BLS,
        // 45 % of the numbers fit).
        let secret = Secret::new(*bytes);
        if public_of(kind, &secret).is_ok() {
            return Ok(secret);
        }
    }
}

/// Determines the curve from the format's version, whatever else the file contains.
fn read_kind(json: &str) -> Result<KeyKind, KeystoreError> {
    #[derive(Deserialize)]
    struct Versioned {
        version: Option<u64>,
        /// EigenLayer's operators have keys of another curve in the same formats.
        #[serde(rename = "curveType")]
        curve: Option<String>,
        #[serde(rename = "pubKey")]
        public_of_eigenlayer: Option<serde_json::Value>,
    }
    if json.len() > MAX_BYTES {
        return Err(KeystoreError::Malformed(format!("it is longer than {MAX_BYTES} bytes")));
    }
    let Versioned { version, curve, public_of_eigenlayer } = parse(json)?;
    if let Some(curve) = curve.filter(|curve| !curve.to_lowercase().contains("bls12")) {
        return Err(KeystoreError::OtherCurve(curve.chars().take(20).collect()));
    }
    if version.is_none() && public_of_eigenlayer.is_some() {
        return Err(KeystoreError::OtherCurve("bn254".into()));
    }
    match version.ok_or_else(|| KeystoreError::Malformed("missing field `version`".into()))? {
        3 => Ok(KeyKind::Ecdsa),
        4 => Ok(KeyKind::Bls),
        other => Err(KeystoreError::Version(other)),
    }
}

/// JSON's own errors name line and column, and quote nothing secret from such a file.
fn parse<'a, T: Deserialize<'a>>(json: &'a str) -> Result<T, KeystoreError> {
    serde_json::from_str(json).map_err(|error| KeystoreError::Malformed(error.to_string()))
}

fn hex(text: &str, what: &str) -> Result<Zeroizing<Vec<u8>>, KeystoreError> {
    alloy::hex::decode(text)
        .map(Zeroizing::new)
        .map_err(|_| KeystoreError::Malformed(format!("its {what} is not hexadecimal")))
}

fn exactly<const N: usize>(bytes: &[u8], what: &str) -> Result<[u8; N], KeystoreError> {
    bytes.try_into().map_err(|_| KeystoreError::Malformed(format!("its {what} has {} bytes, not {N}", bytes.len())))
}

#[cfg(not(target_family = "wasm"))]
fn random<const N: usize>() -> [u8; N] {
    rand::random()
}
