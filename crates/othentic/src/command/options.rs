//! Options that several commands share.

use std::path::{Path, PathBuf};

use alloy::hex;
use alloy::primitives::Address;
use alloy::signers::local::PrivateKeySigner;
use anyhow::{anyhow, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::exposed::shown;
use ditto_keys::keystore::{KeyKind, SecretSource};
use zeroize::Zeroizing;

use crate::files::{self, TaskFile};
use crate::message::Deployment;

#[derive(Args)]
pub(super) struct TaskOptions {
    /// JSON file with `proofOfTask`, `data`, `taskDefinitionId`, `performer` and `signature`, or a `sendTask` request
    #[arg(long, value_name = "FILE")]
    pub task: PathBuf,
    /// The AttestationCenter that receives the task
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    attestation_center: Address,
    /// The AttestationCenter's chain. Default: the task's `targetChainId`
    #[arg(long, value_name = "ID")]
    chain_id: Option<u64>,
}

impl TaskOptions {
    pub(super) fn read(&self) -> anyhow::Result<(TaskFile, Deployment)> {
        let file = files::read_task(&self.task)?;
        let chain_id = match (self.chain_id, file.chain_id) {
            (Some(flag), Some(field)) if flag != field => {
                bail!("`--chain-id` is {flag}, but `targetChainId` in {} is {field}", shown(&self.task))
            }
            (Some(id), _) | (None, Some(id)) => id,
            (None, None) => bail!("{} has no `targetChainId`: add it, or pass `--chain-id`", shown(&self.task)),
        };
        Ok((file, Deployment { chain_id, address: self.attestation_center }))
    }
}

/// An ECDSA private key.
pub(super) struct PrivateKey {
    pub signer: PrivateKeySigner,
    /// With `0x`. The BLS key is derived from this text, so a plain file's upper-case letters are kept.
    pub text: Zeroizing<String>,
}

impl PrivateKey {
    pub(super) fn load(file: &Path, password_file: Option<&Path>) -> anyhow::Result<Self> {
        let source = SecretSource { password_file: password_file.map(Path::to_owned), ..SecretSource::file(file) };
        let content = source.load_text("--key")?;
        let written = content.trim_prefix("0x");
        let digits = Zeroizing::new(if written.len() == 64 && written.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            written.to_owned()
        } else {
            // Opens a keystore, and explains anything else.
            hex::encode(source.load_key("--key", KeyKind::Ecdsa)?.expose())
        });
        let signer = digits.parse().map_err(|_| anyhow!("`--key`: {} is not a valid secp256k1 key", shown(file)))?;
        Ok(Self { signer, text: Zeroizing::new(["0x", digits.as_str()].concat()) })
    }
}
