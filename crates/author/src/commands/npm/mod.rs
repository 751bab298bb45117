//! `ditto-workflow`, the npm package's command. It has the common command line, and keeps the meaning of its own released flags.

mod actions;

use alloy::primitives::Address;
use clap::{Arg, ArgAction, ArgMatches, Command, FromArgMatches, Subcommand};
use ditto_core::exposed;
use ditto_core::terminal::with_causes;

use crate::chain::chosen::Chosen;
use crate::chain::locate::NetworkFlags;
use crate::chain::published;
use crate::commands::command_line::AuthorCommand;
use crate::commands::publish;
use crate::send::options::PublishOptions;
use crate::system::{self, PROGRAM};

/// Runs the host's arguments, and returns the exit code.
pub async fn main() -> i32 {
    let arguments = Vec::from_iter(system::arguments().map(|argument| argument.to_string_lossy().into_owned()));
    for argument in &arguments {
        exposed::typed(argument);
    }
    let matches = match command().try_get_matches_from(complete_arguments(arguments)) {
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
    let tree = command();
    let (leaf, flags) = leaf(&tree, matches);
    if let Some(action) = actions::Action::requested(leaf, flags)? {
        return Box::pin(action.run()).await;
    }
    if leaf.get_name() == "publish" {
        let mut options = PublishOptions::from_arg_matches(flags)?;
        if !options.again {
            options.min_deposit = Some(options.deposit.take().or(options.min_deposit).unwrap_or_default());
        }
        return Box::pin(publish::run(options)).await.map(|()| true);
    }
    if leaf.get_name() == "status" {
        Box::pin(check_account(flags)).await?;
    }
    AuthorCommand::from_arg_matches(matches)?.run().await
}

/// `status ID --account ADDRESS` refuses another account's workflow.
async fn check_account(flags: &ArgMatches) -> anyhow::Result<()> {
    let Some(account) = flags.get_one::<Address>("account") else { return Ok(()) };
    let Some(chosen) = flags.get_one::<Chosen>("id") else { return Ok(()) };
    let network = NetworkFlags::from_arg_matches(flags)?.open().await?;
    let id = chosen.id(&network).await?;
    let found = published::find(&network, id).await?;
    anyhow::ensure!(found.workflow.account == *account, "account {account} has no workflow {id}");
    Ok(())
}

fn command() -> Command {
    let switch = |name: &'static str| Arg::new(name).long(name).action(ArgAction::SetTrue);
    let end_grants = switch("end-grants").help("Also end the grants that no workflow uses afterwards");
    let checked = |command: Command| {
        command.mut_args(|flag| if flag.get_id() == "check" { flag.default_value("true") } else { flag })
    };
    AuthorCommand::augment_subcommands(Command::new(PROGRAM))
        .about("Write, try, publish and stop workflows on Ditto's operator network")
        .version(env!("CARGO_PKG_VERSION"))
        .subcommand_required(true)
        .arg_required_else_help(true)
        .mut_subcommands(|common| match common.get_name() {
            "publish" => common
                .arg(&end_grants)
                .mut_arg("deposit", |flag| flag.help("As --min-deposit. With --again, add this much")),
            "cancel" | "revoke" => common.arg(&end_grants),
            "list" => checked(common).arg(Arg::new("id").value_name("ID").help("As `status ID`")),
            "status" => checked(common)
                .arg(
                    Arg::new("account")
                        .long("account")
                        .value_name("ADDRESS")
                        .value_parser(clap::value_parser!(Address))
                        .help("Without an ID, as in `list`"),
                )
                .arg(switch("all").help("Without an ID, as in `list`")),
            _ => common,
        })
}

/// The innermost subcommand, and its flags.
fn leaf<'a>(command: &'a Command, matches: &'a ArgMatches) -> (&'a Command, &'a ArgMatches) {
    let inner = matches.subcommand().and_then(|(name, flags)| Some(leaf(command.find_subcommand(name)?, flags)));
    inner.unwrap_or((command, matches))
}

/// Chooses between `status` and `list`, which were one command, and adds the variables, which clap cannot read here.
fn complete_arguments(mut arguments: Vec<String>) -> Vec<String> {
    let tree = command().ignore_errors(true);
    let parse = |arguments: &[String]| tree.clone().try_get_matches_from(arguments).unwrap_or_default();
    if let Some(("status" | "list", flags)) = parse(&arguments).subcommand()
        && !arguments.iter().any(|argument| argument == "--help" || argument == "-h")
    {
        arguments[1] = if flags.contains_id("id") { "status" } else { "list" }.into();
    }
    let matches = parse(&arguments);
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
