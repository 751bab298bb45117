//! Where an importer writes its workflow, and how it checks and reports the result.

use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use anyhow::Context;
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::terminal::{BOLD, GOOD};
use serde_json::{Value, json};

use crate::chain::nodes::RpcFlag;
use crate::commands::lines::print_warnings;
use crate::commands::scaffold::Network;
use crate::model::project::Project;
use crate::model::publication;
use crate::system::{self, PROGRAM, println};

#[derive(Args)]
pub(crate) struct Destination {
    /// Directory in which the workflow's own directory is created
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub out: PathBuf,
    /// Copy the network's slots and chains from this file: an operator's or aggregator's configuration, or a devnet's
    /// `network.toml`
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Smart account that the workflow acts for
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub account: Option<Address>,
    /// Node of the target chain, to read the contracts. Default: the network's
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

impl Destination {
    pub(super) fn network(&self) -> anyhow::Result<Network> {
        Network::read_or_local(self.network.as_deref())
    }

    /// Prints what the workflow `does`, or with `--json` these `fields`.
    pub(super) fn report(&self, directory: &Path, does: &str, mut fields: Value, warnings: &[String]) {
        let shown = directory.display();
        if self.json {
            fields["directory"] = json!(shown.to_string());
            fields["doubts"] = json!(warnings);
            println!("{fields:#}");
            return;
        }
        println!("{GOOD}made{GOOD:#} {shown}: {does}");
        print_warnings(warnings);
        println!("\nNext:");
        println!("  {BOLD}{PROGRAM} run {shown}{BOLD:#}   tries it as your account; nothing is sent");
    }
}

/// The directory of the workflow with this name.
pub(super) fn directory_in(out: &Path, name: &str) -> PathBuf {
    if out.as_os_str() == "." { name.into() } else { out.join(name) }
}

/// Removes a workflow that was just written if it could not be published, so that the command can be repeated.
pub(super) fn keep_if_valid(directory: &Path) -> anyhow::Result<()> {
    let checked = Project::open(directory, &[]).and_then(|mut project| {
        project.manifest.policy.assume_fee_cap();
        publication::triggers(&project.manifest)?;
        publication::policy(&project.manifest)?;
        Ok(())
    });
    if checked.is_err() {
        system::remove_dir(directory).with_context(|| format!("cannot remove {}", directory.display()))?;
    }
    checked
}
