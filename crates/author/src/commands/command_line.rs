//! The command line of `ditto-operator workflow` and `ditto-workflow`: the released commands, and later additions.
//!
//! Released types cannot gain variants or fields (docs/design/compatibility.md). So additions have private types, which are attached
//! to the released commands here.

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, Subcommand};

use crate::anvil::execution::TestOptions;
use crate::chain::locate::NetworkFlags;
use crate::commands::WorkflowCommand;
use crate::commands::account::FundsCommand;
use crate::commands::curate::{self, CurateOptions, TrialFlags};
use crate::commands::dapp;
use crate::commands::import::importers::Importer;
use crate::commands::items_csv::CsvFlag;
use crate::commands::list::{self, ListOptions};
use crate::commands::network_file::{self, SaveFlag};
use crate::commands::retry::{self, RetryOptions};
use crate::commands::run::{self, NetworkFlag};
use crate::commands::status::{self, StatusOptions};
use crate::commands::test;
use crate::trial::simulation::RunOptions;

#[derive(Subcommand)]
enum Added {
    /// Pay the items that a workflow skipped, gave up or missed, or record them as settled. Asking twice pays once
    Retry(RetryOptions),
    /// Execute what is due on your own anvil, at its own time. Deploys and publishes what it needs, and signs nothing
    Test(TestOptions),
}

impl Added {
    async fn run(self) -> anyhow::Result<bool> {
        match self {
            Self::Retry(options) => retry::run(&options).await.map(|()| true),
            Self::Test(options) => test::run(&options).await,
        }
    }
}

#[derive(Args)]
struct CheckFlag {
    /// Exit with 1 exactly if an active published workflow does not work, or cannot be assessed. `ditto-workflow` always does
    #[arg(long)]
    check: bool,
}

/// A parsed command.
pub struct AuthorCommand(Parsed);

enum Parsed {
    Released(Box<WorkflowCommand>),
    Funds(Box<FundsCommand>),
    Import(Box<Importer>),
    Run(Box<RunOptions>, NetworkFlag),
    Curate(Box<CurateOptions>, TrialFlags),
    Status(Box<StatusOptions>, CsvFlag, CheckFlag),
    List(Box<ListOptions>, CheckFlag),
    Network(NetworkFlags, SaveFlag),
    Added(Box<Added>),
}

impl AuthorCommand {
    /// Runs the command. Returns `false` if it has printed a problem with the workflow.
    ///
    /// # Errors
    /// When the command failed.
    #[cfg(not(target_family = "wasm"))]
    pub fn act(self) -> anyhow::Result<bool> {
        super::runtime()?.block_on(self.run())
    }

    pub(super) async fn run(self) -> anyhow::Result<bool> {
        match self.0 {
            Parsed::Released(command) => command.run().await,
            Parsed::Funds(command) => Box::pin(command.run()).await.map(|()| true),
            Parsed::Import(importer) => Box::pin(importer.run()).await,
            Parsed::Run(options, network) => Box::pin(run::run_with(*options, &network)).await,
            Parsed::Curate(options, trials) => Box::pin(curate::run_with(*options, &trials)).await.map(|()| true),
            Parsed::Status(options, csv, CheckFlag { check }) => {
                Box::pin(status::run_with(&options, &csv, check)).await
            }
            Parsed::List(options, CheckFlag { check }) => Ok(Box::pin(list::run_and_check(&options)).await? || !check),
            Parsed::Network(flags, SaveFlag { save }) => match save {
                Some(file) => Box::pin(network_file::save(&flags, &file)).await.map(|()| true),
                None => Box::pin(dapp::describe(&flags)).await.map(|()| true),
            },
            Parsed::Added(command) => Box::pin(command.run()).await,
        }
    }
}

impl Subcommand for AuthorCommand {
    fn augment_subcommands(command: Command) -> Command {
        let command = Added::augment_subcommands(WorkflowCommand::augment_subcommands(command));
        let command = command.mut_subcommands(|released| match released.get_name() {
            "account" => FundsCommand::augment_subcommands(released),
            "import" => Importer::attach(released),
            "run" => NetworkFlag::augment_args(released),
            "curate" => TrialFlags::augment_args(released),
            "status" => CheckFlag::augment_args(CsvFlag::augment_args(released)),
            "list" => CheckFlag::augment_args(released),
            "network" => SaveFlag::augment_args(released),
            _ => released,
        });
        with_format(command)
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        WorkflowCommand::has_subcommand(name) || Added::has_subcommand(name)
    }
}

/// Adds `--format` beside each `--json`, which prints other fields in some commands of `ditto-workflow`.
fn with_format(command: Command) -> Command {
    let command = command.mut_subcommands(with_format);
    if !command.get_arguments().any(|flag| flag.get_id() == "json") {
        return command;
    }
    let format =
        Arg::new("format").long("format").value_name("FORMAT").value_parser(["text", "json"]).conflicts_with("json");
    command
        .arg(format.help("`json` is like --json, with the same fields in ditto-operator and ditto-workflow"))
        .mut_arg("json", |json| json.default_value_if("format", "json", "true"))
}

impl FromArgMatches for AuthorCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(match matches.subcommand() {
            Some(("account", account)) if account.subcommand_name().is_some_and(FundsCommand::has_subcommand) => {
                Parsed::Funds(Box::new(FundsCommand::from_arg_matches(account)?))
            }
            Some(("import", import)) if import.subcommand().is_some() => {
                Parsed::Import(Box::new(Importer::from_arg_matches(import)?))
            }
            Some(("run", run)) => {
                Parsed::Run(Box::new(RunOptions::from_arg_matches(run)?), NetworkFlag::from_arg_matches(run)?)
            }
            Some(("curate", curate)) => Parsed::Curate(
                Box::new(CurateOptions::from_arg_matches(curate)?),
                TrialFlags::from_arg_matches(curate)?,
            ),
            Some(("status", status)) => Parsed::Status(
                Box::new(StatusOptions::from_arg_matches(status)?),
                CsvFlag::from_arg_matches(status)?,
                CheckFlag::from_arg_matches(status)?,
            ),
            Some(("list", list)) => {
                Parsed::List(Box::new(ListOptions::from_arg_matches(list)?), CheckFlag::from_arg_matches(list)?)
            }
            Some(("network", network)) => {
                Parsed::Network(NetworkFlags::from_arg_matches(network)?, SaveFlag::from_arg_matches(network)?)
            }
            Some((name, _)) if Added::has_subcommand(name) => {
                Parsed::Added(Box::new(Added::from_arg_matches(matches)?))
            }
            _ => Parsed::Released(Box::new(WorkflowCommand::from_arg_matches(matches)?)),
        }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
