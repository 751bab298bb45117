//! The keys with which an operator signs.

use alloy::primitives::B256;
use alloy::signers::local::PrivateKeySigner;
use ditto_host::exposed::shown;
use ditto_keys::keystore::{KeyKind, SecretSource, SecretStorage};
use ditto_protocol::bls::SecretKey;
use ditto_tx::Signer;
use ditto_tx::web3signer::Web3Signer;

use crate::config::{KeysConfig, OperatorConfig};

/// The keys with which an operator signs.
pub struct Keys {
    /// The consensus key.
    pub consensus: SecretKey,
    /// The delegated signer.
    pub signer: Signer,
}

impl Keys {
    /// Reads the keys from the configured sources. Does not connect to a remote signer.
    ///
    /// # Errors
    /// Names the field and the fix; never the content.
    pub fn open(config: &OperatorConfig) -> anyhow::Result<Self> {
        Ok(Self { consensus: Self::consensus(config)?, signer: config.keys.open_signer()? })
    }

    /// The keys' files that the next start would not find, or could not read, with the fix. Opens no keystore.
    #[must_use]
    pub fn lacking(config: &OperatorConfig) -> Vec<String> {
        config.keys.local().filter_map(|(field, source)| key_file_problem(field, source)).collect()
    }

    /// Reads only the consensus key.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn consensus(config: &OperatorConfig) -> anyhow::Result<SecretKey> {
        let secret = config.keys.consensus.load_key("keys.consensus", KeyKind::Bls)?;
        SecretKey::from_bytes(secret.expose())
            .map_err(|error| anyhow::anyhow!("`keys.consensus`: {error}; is it a BLS12-381 key?"))
    }
}

impl KeysConfig {
    /// The delegated signer: `[keys.web3signer]`, or else `[keys.signer]`.
    ///
    /// # Errors
    /// As [`Keys::open`].
    pub fn open_signer(&self) -> anyhow::Result<Signer> {
        Ok(match &self.web3signer {
            Some(remote) => Web3Signer::new(remote)?.into(),
            None => self.local_signer()?.into(),
        })
    }

    fn local_signer(&self) -> anyhow::Result<PrivateKeySigner> {
        let secret = self.signer.load_key("keys.signer", KeyKind::Ecdsa)?;
        PrivateKeySigner::from_bytes(&B256::from(*secret.expose()))
            .map_err(|_| anyhow::anyhow!("`keys.signer`: not a secp256k1 key: zero, or not below the curve's order"))
    }

    /// The keys that are read on this machine, with their tables' names.
    pub(crate) fn local(&self) -> impl Iterator<Item = (&'static str, &SecretSource)> {
        let signer = self.web3signer.is_none().then_some(("keys.signer", &self.signer));
        [("keys.consensus", &self.consensus)].into_iter().chain(signer)
    }
}

/// Describes why the next start could not read this key's files, if it could not.
fn key_file_problem(field: &str, source: &SecretSource) -> Option<String> {
    // The usual error would advise generating new keys.
    if let Some(path) = &source.file
        && !source.is_there()
    {
        return Some(format!("`{field}`: {} is gone. Put it back from your backup, and make no new key", shown(path)));
    }
    let error = match source.kept() {
        None => source.load_text(field).err(),
        Some(SecretStorage::Keystore) => {
            let file = SecretSource::file(source.password_file.clone()?);
            let password = SecretSource { allow_exposed_file: true, ..file };
            password.load_text(&format!("{field}.password_file")).err()
        }
        Some(SecretStorage::Bare | SecretStorage::Environment) => None,
    };
    error.map(|error| error.to_string())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_missing_key_file_is_reported_before_the_next_start() {
        let dir = tempfile::tempdir().unwrap();
        let [consensus, signer] = ["consensus", "signer"].map(|name| dir.path().join(name));
        for file in [&consensus, &signer] {
            fs::write(file, "11".repeat(32)).unwrap();
            fs::set_permissions(file, fs::Permissions::from_mode(0o600)).unwrap();
        }
        let config: OperatorConfig = serde_json::from_value(serde_json::json!({
            "network": {
                "name": "x", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2,
                "aggregator": alloy::primitives::Address::ZERO,
            },
            "chains": {},
            "keys": { "consensus": { "file": consensus }, "signer": { "file": signer } },
        }))
        .unwrap();
        assert_eq!(Keys::lacking(&config), [""; 0]);
        fs::remove_file(&consensus).unwrap();
        let lacking = Keys::lacking(&config);
        assert!(
            lacking.len() == 1 && lacking[0].contains("`keys.consensus`") && lacking[0].contains("backup"),
            "{lacking:?}"
        );
    }
}
