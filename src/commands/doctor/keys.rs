//! Checks the keys: whether they exist, are encrypted, are readable only by their owner, and are of the right kind.

use ditto_host::terminal::with_causes;
use ditto_keys::keystore::{KeystoreError, SecretError, SecretSource, SecretStorage};
use ditto_service::doctor::Findings;
use ditto_settlement::signer_check;

use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::slashing_protection::Journal;

const SECTION: &str = "keys";

pub async fn examine(findings: &mut Findings, config: &OperatorConfig) -> Option<Keys> {
    for (field, source) in config.keys.local() {
        check_storage(findings, field, source);
    }
    match Keys::open(config) {
        Ok(keys) => {
            let public = alloy::hex::encode_prefixed(keys.consensus.public().to_bytes());
            findings.ok(SECTION, "consensus", format!("{}…", &public[..18]));
            findings.ok(SECTION, "signer", keys.signer.address().to_string());
            signer_check::examine(findings, SECTION, &keys.signer, &config.keys.signer).await;
            Some(keys)
        }
        Err(error) => {
            let message = with_causes(&error);
            let fix = if error.is::<ditto_tx::web3signer::Error>() {
                "See docs/operator/keys.md."
            } else if error.downcast_ref().is_some_and(is_about_password) {
                "Correct the password or its file. Make no new keys: a registered key cannot be exchanged."
            } else if Journal::path(&config.state_dir).exists() {
                "This operator has run before: correct `keys` in the configuration, or put the keys' files back from your backup. Make no \
                 new ones: a registered consensus key cannot be exchanged (docs/operator/keys.md)."
            } else {
                "Correct `keys` in the configuration, or put the keys' files back from your backup. Only a new operator without keys creates \
                 them, with `ditto-operator generate`."
            };
            findings.fail(SECTION, "keys", message, fix);
            None
        }
    }
}

fn is_about_password(error: &SecretError) -> bool {
    matches!(error, SecretError::Password { .. } | SecretError::Keystore { cause: KeystoreError::WrongPassword, .. })
}

/// Reports how a key is stored. Errors in reading it are reported elsewhere.
fn check_storage(findings: &mut Findings, field: &str, source: &SecretSource) {
    let fix = "`ditto-operator keys import` puts it into a keystore.";
    match source.kept() {
        Some(SecretStorage::Keystore) => findings.ok(SECTION, field, "in a keystore"),
        Some(SecretStorage::Bare) => {
            findings.warn(
                SECTION,
                field,
                "unencrypted in its file: a copy of the disk, or a backup, is a copy of the key",
                fix,
            );
        }
        Some(SecretStorage::Environment) => {
            findings.warn(SECTION, field, "in the environment, which every process started from there has, too", fix);
        }
        None => {}
    }
}
