//! The subcommands of `workflow import`.

use std::path::Path;

use anyhow::ensure;
use clap::{Command, Subcommand};

use crate::commands::import::destination::Destination;
use crate::commands::import::upkeep::UpkeepFlags;
use crate::commands::import::{self, ImportOptions, payroll, resolver};
use crate::system::{self, PROGRAM};

#[derive(Subcommand)]
pub(crate) enum Importer {
    /// Create a workflow that pays the addresses and amounts in a CSV file on a schedule
    #[command(
        override_usage = format!("{PROGRAM} import payroll <FILE> --token <ADDRESS> --cron <SCHEDULE> [OPTIONS]")
    )]
    Payroll {
        #[command(flatten)]
        flags: Option<payroll::PayrollFlags>,
        #[command(flatten)]
        destination: Destination,
    },
    /// Create a workflow that replaces a Gelato task, for its unchanged resolver
    #[command(
        override_usage = format!("{PROGRAM} import resolver <RESOLVER> --target <ADDRESS> --function <SIGNATURE> [OPTIONS]")
    )]
    Resolver {
        #[command(flatten)]
        flags: Option<resolver::ResolverFlags>,
        #[command(flatten)]
        destination: Destination,
    },
}

impl Importer {
    /// Adds the subcommands to `workflow import`, which keeps its own arguments.
    pub(crate) fn attach(import: Command) -> Command {
        let about = import.get_about().cloned().unwrap_or_default();
        Self::augment_subcommands(import)
            .about(about)
            .args_conflicts_with_subcommands(true)
            .subcommand_negates_reqs(true)
            .disable_help_subcommand(true)
    }

    pub(crate) async fn run(self) -> anyhow::Result<bool> {
        match self {
            Self::Payroll { flags: Some(flags), destination } => payroll::run(&flags, &destination).await?,
            Self::Resolver { flags: Some(flags), destination } => resolver::run(&flags, &destination).await?,
            Self::Payroll { flags: None, destination } => return documents("payroll", destination).await,
            Self::Resolver { flags: None, destination } => return documents("resolver", destination).await,
        }
        Ok(true)
    }
}

/// Without its own arguments, a subcommand's name is the path of documents, like any other word.
async fn documents(name: &str, destination: Destination) -> anyhow::Result<bool> {
    ensure!(system::exists(Path::new(name)), "arguments are missing: see `{PROGRAM} import {name} --help`");
    let Destination { out, network, account, rpc, json } = destination;
    let upkeep = UpkeepFlags { rpc, ..UpkeepFlags::default() };
    import::run(&ImportOptions { from: name.into(), contract: None, upkeep, out, network, account, json }).await
}
