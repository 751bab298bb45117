//! The command line of `ditto-operator workflow`: the released commands, and later additions.
//!
//! Released types cannot gain variants or fields (docs/promises.md). So additions have private types, which are attached
//! to the released commands here.

use clap::{ArgMatches, Args, Command, FromArgMatches, Subcommand};

use crate::commands::account::FundsCommand;
use crate::commands::import::importers::Importer;
use crate::commands::items_csv::CsvFlag;
use crate::commands::retry::{self, RetryCommand};
use crate::commands::status::{self, StatusOptions};
use crate::commands::{WorkflowCommand, act, runtime};

/// A parsed command.
pub struct AuthorCommand(Parsed);

enum Parsed {
    Released(Box<WorkflowCommand>),
    Funds(Box<FundsCommand>),
    Import(Box<Importer>),
    Status(Box<StatusOptions>, CsvFlag),
    Retry(Box<RetryCommand>),
}

impl AuthorCommand {
    /// Runs the command. `false`: something is wrong with the workflow, and was printed.
    ///
    /// # Errors
    /// When the command failed.
    pub fn act(self) -> anyhow::Result<bool> {
        match self.0 {
            Parsed::Released(command) => act(*command),
            Parsed::Funds(command) => runtime()?.block_on(command.run()).map(|()| true),
            Parsed::Import(importer) => runtime()?.block_on(importer.run()),
            Parsed::Status(options, later) => runtime()?.block_on(status::run_with(&options, &later)),
            Parsed::Retry(command) => {
                let RetryCommand::Retry(options) = *command;
                runtime()?.block_on(retry::run(&options)).map(|()| true)
            }
        }
    }
}

impl Subcommand for AuthorCommand {
    fn augment_subcommands(command: Command) -> Command {
        let command = RetryCommand::augment_subcommands(WorkflowCommand::augment_subcommands(command));
        command.mut_subcommands(|released| match released.get_name() {
            "account" => FundsCommand::augment_subcommands(released),
            "import" => Importer::attach(released),
            "status" => CsvFlag::augment_args(released),
            _ => released,
        })
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        WorkflowCommand::has_subcommand(name) || RetryCommand::has_subcommand(name)
    }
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
            Some(("status", status)) => {
                Parsed::Status(Box::new(StatusOptions::from_arg_matches(status)?), CsvFlag::from_arg_matches(status)?)
            }
            Some(("retry", _)) => Parsed::Retry(Box::new(RetryCommand::from_arg_matches(matches)?)),
            _ => Parsed::Released(Box::new(WorkflowCommand::from_arg_matches(matches)?)),
        }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
