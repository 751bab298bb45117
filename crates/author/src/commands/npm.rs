//! `ditto-workflow`, the npm package's command.

use clap::{Arg, ArgMatches, Command, FromArgMatches, Subcommand};
use ditto_host::exposed;
use ditto_host::terminal::with_causes;

use crate::commands::AuthorCommand;
use crate::system::{self, PROGRAM};

/// Runs the host's arguments, and returns the exit code.
pub async fn main() -> i32 {
    let arguments = Vec::from_iter(system::arguments().map(|argument| argument.to_string_lossy().into_owned()));
    for argument in &arguments {
        exposed::typed(argument);
    }
    let matches = match command().try_get_matches_from(with_variables(arguments)) {
        Ok(matches) => matches,
        Err(error) => {
            let print = if error.use_stderr() { system::print_error } else { system::print };
            print(exposed::without_keys(&error.to_string()).trim_end());
            return error.exit_code();
        }
    };
    match run(&matches).await {
        Ok(is_good) => (!is_good).into(),
        Err(error) => {
            system::eprintln!("error: {}", exposed::without_keys(&with_causes(&error)));
            1
        }
    }
}

async fn run(matches: &ArgMatches) -> anyhow::Result<bool> {
    AuthorCommand::from_arg_matches(matches)?.0.run().await
}

/// The common command line, in which `--check` is always on.
fn command() -> Command {
    let always_check = |flag: Arg| if flag.get_id() == "check" { flag.default_value("true") } else { flag };
    AuthorCommand::augment_subcommands(Command::new(PROGRAM))
        .about("Write, try, publish and stop workflows on Ditto's operator network")
        .version(env!("CARGO_PKG_VERSION"))
        .subcommand_required(true)
        .arg_required_else_help(true)
        .mut_subcommands(|command| command.mut_args(always_check))
}

/// The innermost subcommand, and its flags.
fn leaf<'a>(command: &'a Command, matches: &'a ArgMatches) -> (&'a Command, &'a ArgMatches) {
    let inner = matches.subcommand().and_then(|(name, flags)| Some(leaf(command.find_subcommand(name)?, flags)));
    inner.unwrap_or((command, matches))
}

/// Adds the flags that variables set, because clap cannot read those here.
fn with_variables(mut arguments: Vec<String>) -> Vec<String> {
    let tree = command().ignore_errors(true);
    let matches = tree.clone().try_get_matches_from(&arguments).unwrap_or_default();
    let (leaf, flags) = leaf(&tree, &matches);
    let absent =
        leaf.get_arguments().filter(|flag| flag.get_env().is_some() && !flags.contains_id(flag.get_id().as_str()));
    let from_variables = absent.filter_map(|flag| {
        Some(format!("--{}={}", flag.get_long()?, system::variable(flag.get_env()?.to_str()?)?.display()))
    });
    let end = arguments.iter().position(|argument| argument == "--").unwrap_or(arguments.len());
    arguments.splice(end..end, from_variables);
    arguments
}
