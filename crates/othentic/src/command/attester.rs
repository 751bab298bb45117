//! The attester's commands, `key` and `vote`.

use std::path::PathBuf;

use alloy::primitives::{Address, B256};
use anyhow::Context;
use clap::Args;
use ditto_config::address::parse_address;
use serde_json::json;

use super::options::{PrivateKey, TaskOptions};
use crate::bls::SecretKey;
use crate::certificate::PerformerSignature;
use crate::files::{TaskFile, vote_json};
use crate::journal::Journal;
use crate::message::{Deployment, Verdict, possession_point};

#[derive(Args)]
struct Identity {
    /// The ECDSA key from which the BLS key is derived: a keystore, or 64 hexadecimal digits in a file of mode 600
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// File with the keystore's password. Default: ask for it
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// The operator's registered address. Default: the key's address
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    operator: Option<Address>,
}

impl Identity {
    fn load(&self) -> anyhow::Result<(Address, SecretKey)> {
        let key = PrivateKey::load(&self.key, self.password_file.as_deref())?;
        if key.text.contains(char::is_uppercase) {
            eprintln!(
                "warning: `--key` has upper-case letters. As in Othentic's node, the same key in lower case or in a \
                 keystore gives another BLS key"
            );
        }
        Ok((self.operator.unwrap_or(key.signer.address()), SecretKey::derive(&key.text)))
    }
}

#[derive(Args)]
pub(super) struct KeyOptions {
    #[command(flatten)]
    identity: Identity,
    /// The contract that checks the proof: the AvsGovernance for a registration, the AttestationCenter for
    /// `updateBlsKey`
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    contract: Address,
    /// That contract's chain
    #[arg(long, value_name = "ID")]
    chain_id: u64,
}

pub(super) fn key(options: &KeyOptions) -> anyhow::Result<()> {
    let (operator, key) = options.identity.load()?;
    let verifier = Deployment { chain_id: options.chain_id, address: options.contract };
    let registration = json!({
        "operator": operator.to_string(),
        "contract": verifier.address.to_string(),
        "chainId": verifier.chain_id,
        "blsKey": key.public().words().map(B256::from),
        "blsSignature": key.sign(&possession_point(operator, verifier)).words().map(B256::from),
    });
    println!("{registration:#}");
    Ok(())
}

#[derive(Args)]
pub(super) struct VoteOptions {
    /// The verdict. It is final for this key and task
    verdict: Verdict,
    #[command(flatten)]
    task: TaskOptions,
    #[command(flatten)]
    identity: Identity,
    /// Directory for the record of votes; always use the same one. Default: ditto-othentic in $XDG_STATE_HOME or
    /// ~/.local/state
    #[arg(long, value_name = "DIRECTORY")]
    state_dir: Option<PathBuf>,
}

pub(super) fn vote(options: &VoteOptions) -> anyhow::Result<()> {
    let (TaskFile { task, signature, .. }, center) = options.task.read()?;
    if let Some(PerformerSignature::Ecdsa(signature)) = signature
        && signature.recover_address_from_prehash(&task.hash()).ok() != Some(task.performer)
    {
        eprintln!("warning: the task's `signature` is not its performer's, so the AttestationCenter will refuse it");
    }
    let directory = options.state_dir.clone().or_else(default_state_dir);
    let directory = directory.context("there is no home directory for the record of votes: pass `--state-dir`")?;
    let (operator, key) = options.identity.load()?;

    let journal = Journal::open(&directory, &key.public())?;
    if let Some(path) = journal.created() {
        eprintln!("Created {} to record this key's votes. Keep it as long as the key is registered.", path.display());
    }
    journal.record(task.hash(), options.verdict)?;
    drop(journal);

    let signature = key.sign(&task.vote_point(center, options.verdict));
    println!("{:#}", vote_json(&task, center, options.verdict, operator, signature));
    Ok(())
}

/// Independent of the working directory and of the key file's location, so that copies of a key share one journal.
fn default_state_dir() -> Option<PathBuf> {
    ditto_daemon::state_home("ditto-othentic")
}
