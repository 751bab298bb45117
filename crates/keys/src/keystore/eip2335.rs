//! EIP-2335, version 4. The checksum is SHA-256 over the second half of the derived key and the ciphertext. `pubkey` is the
//! compressed consensus key: 96 bytes, since Ditto's keys are points of G2 (in EIP-2335's own use they are of G1, 48 bytes).

use ditto_protocol::bls::SecretKey;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use super::kdf::{self, Cost};
use super::web3::uuid;
use super::{Described, KeyKind, KeystoreError, Password, exactly, hex, parse, random};
use crate::secret::Secret;

#[derive(Deserialize)]
struct Stored {
    crypto: Crypto,
    pubkey: Option<String>,
}

#[derive(Deserialize)]
struct Crypto {
    kdf: Module,
    checksum: Module,
    cipher: Module,
}

#[derive(Deserialize)]
struct Module {
    function: String,
    params: Map<String, Value>,
    message: String,
}

pub(super) fn describe(json: &str) -> Result<Described, KeystoreError> {
    let stored: Stored = parse(json)?;
    let declared = stored.pubkey.filter(|key| !key.is_empty());
    let public = declared.map(|key| format!("0x{}", key.trim_start_matches("0x")));
    Ok(Described { kind: KeyKind::Bls, public })
}

pub(super) fn open(json: &str, password: &Password) -> Result<Secret, KeystoreError> {
    let Stored { crypto: Crypto { kdf, checksum, cipher }, pubkey } = parse(json)?;
    require_function(&checksum, "checksum", "sha256")?;
    require_function(&cipher, "cipher", "aes-128-ctr")?;
    let ciphertext = hex(&cipher.message, "ciphertext")?;
    let derived = kdf::derive(&kdf.function, &kdf.params, &password.normalised())?;
    if !kdf::constant_time_eq(&compute_checksum(&derived, &ciphertext), &hex(&checksum.message, "checksum")?) {
        return Err(KeystoreError::WrongPassword);
    }
    let iv = cipher.params.get("iv").and_then(Value::as_str).unwrap_or_default();
    let plain = kdf::cipher(&derived, &hex(iv, "iv")?, &ciphertext)?;
    let secret = Secret::new(exactly(&plain, "secret")?);
    // A key of the other group, as Ethereum validators have, is a valid key here too, but with another public key.
    let found = public(&secret)?;
    match pubkey.as_deref().map(|key| key.trim_start_matches("0x")).filter(|key| !key.is_empty()) {
        Some(declared) if declared.len() == found.len() && !declared.eq_ignore_ascii_case(&found) => {
            let declared = declared.chars().take(64).collect();
            Err(KeystoreError::OtherKey { found: found.chars().take(64).collect(), said: declared })
        }
        _ => Ok(secret),
    }
}

fn require_function(module: &Module, what: &str, supported: &str) -> Result<(), KeystoreError> {
    if module.function != supported {
        return Err(KeystoreError::Unsupported(format!("{what} is {:?}; {supported} is known", module.function)));
    }
    Ok(())
}

pub(super) fn seal(secret: &Secret, password: &Password, cost: Cost) -> Result<String, KeystoreError> {
    let public = public(secret)?;
    let salt: [u8; 32] = random();
    let iv: [u8; 16] = random();
    let derived = cost.derive(&password.normalised(), &salt)?;
    let ciphertext = kdf::cipher(&derived, &iv, secret.expose())?;
    let stored = json!({
        "version": 4,
        "uuid": uuid(random()),
        "description": "Ditto consensus key",
        "path": "",
        "pubkey": public,
        "crypto": {
            "kdf": { "function": "scrypt", "params": cost.to_json(&salt), "message": "" },
            "checksum": { "function": "sha256", "params": {}, "message": alloy::hex::encode(compute_checksum(&derived, &ciphertext)) },
            "cipher": {
                "function": "aes-128-ctr",
                "params": { "iv": alloy::hex::encode(iv) },
                "message": alloy::hex::encode(&*ciphertext),
            },
        },
    });
    Ok(format!("{stored:#}\n"))
}

/// The compressed public key, in hexadecimal without 0x.
pub(super) fn public(secret: &Secret) -> Result<String, KeystoreError> {
    SecretKey::from_bytes(secret.expose())
        .map(|key| alloy::hex::encode(key.public().to_bytes()))
        .map_err(|_| KeystoreError::NotAKey(KeyKind::Bls))
}

fn compute_checksum(derived: &[u8; kdf::DERIVED], ciphertext: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update(&derived[16..]).chain_update(ciphertext).finalize().into()
}
