//! The flags from which a publication is planned and signed.

use std::path::{Path, PathBuf};

use alloy::primitives::{Address, U256};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_evaluator::Code;

use crate::chain::feeds::FeedFlags;
use crate::chain::nodes::RpcFlag;
use crate::model::amount::{Amount, with_unit};
use crate::send::risks;

/// The alternatives to a raw key.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct SigningFlags {
    /// File with the password, if a key's file is a keystore. Default: ask on the terminal
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// Write the unsigned transactions to this file, as `eth_sendTransaction` takes them. Needs no key
    #[arg(long, value_name = "FILE", conflicts_with_all = ["key", "dry_run", "safe_file"])]
    pub unsigned: Option<PathBuf>,
    /// Write the transactions to this file for Safe's Transaction Builder. Needs no key
    #[arg(long, value_name = "FILE", conflicts_with_all = ["key", "dry_run"])]
    pub safe_file: Option<PathBuf>,
}

impl SigningFlags {
    /// The file to write instead of signing.
    pub(crate) fn file(&self) -> Option<&Path> {
        self.unsigned.as_deref().or(self.safe_file.as_deref())
    }
}

#[derive(Args)]
pub(crate) struct PublishOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// File with the key of the account's owner: a keystore or 64 hexadecimal digits, mode 600. Default: the variable
    /// OWNER_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    #[command(flatten)]
    pub signing: SigningFlags,
    /// Publish on the network of this file instead of the manifest's: a workflow's directory, or a node's configuration
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Publish for this account instead of the manifest's
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub account: Option<Address>,
    /// Endpoint's URL for the target chain
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Print the steps and their cost without sending anything. Needs no key
    #[arg(long)]
    pub dry_run: bool,
    /// Raise the account's deposit for gas to this amount, such as "0.05 ether". The key pays for publishing
    #[arg(long, value_name = "AMOUNT", value_parser = with_unit)]
    pub min_deposit: Option<Amount>,
    /// File with another key that sends the transactions, and pays for code, policy and deposit
    #[arg(long, value_name = "FILE")]
    pub payer_key: Option<PathBuf>,
    /// Clear the saved state, which otherwise stays through edits
    #[arg(long)]
    pub reset_state: bool,
    /// After `cancel`, continue with the saved state, the `count` and a crossing that has fired
    #[arg(long, conflicts_with = "reset_state")]
    pub keep_state: bool,
    /// Keep earlier versions of the workflow next to the new one
    #[arg(long)]
    pub keep_earlier: bool,
    /// Publish although a refusal has named this risk of a wrong payment. Repeatable, or separated by commas
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = risks::parse)]
    pub accept: Vec<Code>,
    /// The same as `--accept duplicate`
    #[arg(long)]
    pub beside: bool,
    #[command(flatten)]
    pub feeds: FeedFlags,
    /// Send without asking. This accepts no risk
    #[arg(long, short)]
    pub yes: bool,
    /// Has no effect, because risks are always refused
    #[arg(long)]
    pub strict: bool,
    /// Print the result as JSON; implies --yes
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    pub overrides: Vec<(String, String)>,
}

impl PublishOptions {
    /// The manifest's keys that the flags set.
    pub(crate) fn settings(&self) -> Vec<(String, String)> {
        let account = self.account.map(|account| ("account".to_owned(), format!("\"{account}\"")));
        self.overrides.iter().cloned().chain(account).collect()
    }

    /// The risks that the flags accept.
    pub(crate) fn accepted(&self) -> Vec<Code> {
        self.accept.iter().copied().chain(self.beside.then_some(Code::Duplicate)).collect()
    }

    /// The wei to add to a deposit of `present`.
    pub(crate) fn added_deposit(&self, present: U256) -> U256 {
        self.min_deposit.unwrap_or_default().0.saturating_sub(present)
    }
}
