//! The command line of `ditto-operator workflow`: the released commands, and later additions.
//!
//! Released types cannot gain variants or fields (docs/promises.md). So additions have private types, which are attached
//! to the released commands here.

use clap::{ArgMatches, Command, FromArgMatches, Subcommand};

use crate::commands::import::importers::Importer;
use crate::commands::{WorkflowCommand, act, runtime};

/// A parsed command.
pub struct AuthorCommand(Parsed);

enum Parsed {
    Released(Box<WorkflowCommand>),
    Import(Box<Importer>),
}

impl AuthorCommand {
    /// Runs the command. `false`: something is wrong with the workflow, and was printed.
    ///
    /// # Errors
    /// When the command failed.
    pub fn act(self) -> anyhow::Result<bool> {
        match self.0 {
            Parsed::Released(command) => act(*command),
            Parsed::Import(importer) => runtime()?.block_on(importer.run()),
        }
    }
}

impl Subcommand for AuthorCommand {
    fn augment_subcommands(command: Command) -> Command {
        WorkflowCommand::augment_subcommands(command).mut_subcommands(|released| match released.get_name() {
            "import" => Importer::attach(released),
            _ => released,
        })
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        WorkflowCommand::has_subcommand(name)
    }
}

impl FromArgMatches for AuthorCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(match matches.subcommand() {
            Some(("import", import)) if import.subcommand().is_some() => {
                Parsed::Import(Box::new(Importer::from_arg_matches(import)?))
            }
            _ => Parsed::Released(Box::new(WorkflowCommand::from_arg_matches(matches)?)),
        }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
