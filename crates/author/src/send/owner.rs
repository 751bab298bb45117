//! Loads the key of the account's owner from a file or the environment, never from the command line.

use std::path::PathBuf;

use alloy::primitives::{Address, B256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail};
use ditto_chain::Rpc;
use ditto_keys::keystore::{KeyKind, SecretSource};

use crate::chain::account;
use crate::send::options::SigningFlags;
use crate::system;

/// The variable that holds the key when no file is named.
pub(crate) const VARIABLE: &str = "OWNER_PRIVATE_KEY";

/// Loads the owner's key. `None` if the transactions are written to a file, or for a dry run without a key.
///
/// # Errors
/// As [`load`].
pub(crate) fn load_if_needed(
    dry_run: bool,
    file: Option<&PathBuf>,
    signing: &SigningFlags,
) -> anyhow::Result<Option<PrivateKeySigner>> {
    if signing.file().is_some() || (dry_run && file.is_none() && system::variable(VARIABLE).is_none()) {
        return Ok(None);
    }
    load("--key", file, signing).map(Some)
}

/// Checks that a key is the owner's, before prompting the user. Accounts that do not expose their owner reject the
/// operation later instead.
///
/// # Errors
/// When the key is not the owner's.
pub(crate) async fn confirm(rpc: &Rpc, account: Address, block: B256, key: Address) -> anyhow::Result<()> {
    match account::owner(rpc, account, block).await {
        Ok(Some(owner)) if owner != key => {
            bail!("this is not the key of the account's owner: it belongs to {key}, and {owner} owns account {account}")
        }
        // If the owner is unknown or cannot be read, the rehearsal of the operation still refuses a wrong key.
        _ => Ok(()),
    }
}

/// Loads the key that `flag` names.
///
/// # Errors
/// Names the key's expected source, never its content.
pub(crate) fn load(flag: &str, file: Option<&PathBuf>, signing: &SigningFlags) -> anyhow::Result<PrivateKeySigner> {
    let source = match file {
        Some(file) => SecretSource::file(file),
        None if system::variable(VARIABLE).is_some() => SecretSource::env(VARIABLE),
        None => bail!(
            "the key of the account's owner is needed: name its file with `--key FILE`, or put it into {VARIABLE}. \
             A key never goes on the command line, which everybody on the machine can read. To sign with a \
             wallet instead, pass `--unsigned FILE` or `--safe-file FILE`"
        ),
    };
    let source = SecretSource { password_file: signing.password_file.clone(), ..source };
    // The message already includes its cause.
    let secret = source.load_key(flag, KeyKind::Ecdsa).map_err(|error| anyhow::anyhow!("{error}"))?;
    PrivateKeySigner::from_bytes(&B256::from(*secret.expose()))
        .ok()
        .context("the owner's key is not a secp256k1 key: it is zero, or not below the curve's order")
}
