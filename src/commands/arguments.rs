//! Parses the command line: configuration options may appear anywhere, and mistakes get a hint.

use std::ffi::OsString;

use clap::Parser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use ditto_announcement::parse_with_contract;
use ditto_host::console;

/// The options of [`super::source::Source`], which all take a value.
const CONFIG_OPTIONS: [&str; 6] = ["--config", "--set", "--preset", "--node-url", "--contract-addr", "-c"];
/// Commands whose subcommands take these options. All other commands take them themselves.
const OPTIONS_ON_SUBCOMMANDS: [&str; 3] = ["config", "instance", "workflow"];

/// Parses the process's command line. On a mistake, prints a message and exits.
#[must_use]
pub fn parse<C: Parser>() -> C {
    let words = move_config_options(std::env::args_os().collect());
    // Below `workflow`, the same words mean something else.
    let is_workflow = words.iter().skip(1).find(|word| !is_flag(word)).is_some_and(|word| word == "workflow");
    parse_with_contract(words).unwrap_or_else(|error| print_and_exit(&error, is_workflow))
}

fn print_and_exit(error: &clap::Error, is_workflow: bool) -> ! {
    let mut text = console::display_error(&error.render().ansi().to_string());
    if let Some(hint) = hint(error, is_workflow) {
        text = format!("{}\n\n{hint}\n", text.trim_end());
    }
    // Distinguishes mistakes from requested output such as `--help`.
    if error.use_stderr() {
        anstream::eprint!("{text}");
    } else {
        anstream::print!("{text}");
    }
    std::process::exit(error.exit_code())
}

/// A hint for common mistakes.
fn hint(error: &clap::Error, is_workflow: bool) -> Option<String> {
    let word = |kind| match error.get(kind) {
        Some(ContextValue::String(word)) => Some(word.as_str()),
        _ => None,
    };
    match error.kind() {
        ErrorKind::InvalidSubcommand if is_workflow => {
            Some(workflow_hint(word(ContextKind::InvalidSubcommand)?)?.to_owned())
        }
        ErrorKind::InvalidSubcommand => {
            let meant = match word(ContextKind::InvalidSubcommand)? {
                "health" => "`ditto-operator top` shows a running operator, `ditto-operator doctor` what is wrong",
                "start" => "`ditto-operator run` runs it here; the packages' service: `systemctl start ditto-operator`",
                "stop" | "restart" => {
                    "the packages' service: `systemctl stop ditto-operator`; elsewhere, Ctrl-C or SIGTERM"
                }
                "logs" | "log" => {
                    "the log goes to standard error; the packages' service: `journalctl --unit ditto-operator`"
                }
                "version" => "`ditto-operator --version`",
                "init" => "`ditto-operator generate` makes keys, `ditto-operator journal init` the journal",
                _ => return None,
            };
            Some(meant.to_owned())
        }
        ErrorKind::UnknownArgument => {
            let file = word(ContextKind::InvalidArg).filter(|word| word.ends_with(".toml"))?;
            Some(format!("a configuration is named with `--config {file}`"))
        }
        _ => None,
    }
}

/// A hint at the `workflow` subcommand that the user probably means.
fn workflow_hint(word: &str) -> Option<&'static str> {
    Some(match word {
        "stop" | "end" | "delete" | "remove" | "disable" | "kill" => {
            "`ditto-operator workflow pause ID` stops a workflow until `resume ID`, `cancel ID` ends it"
        }
        "unpause" | "continue" | "restart" | "enable" => {
            "`ditto-operator workflow resume ID` continues a paused workflow"
        }
        "start" | "deploy" | "create" | "update" => {
            "`ditto-operator workflow publish` publishes a workflow, or its new version"
        }
        "init" => "`ditto-operator workflow new DIRECTORY` creates a workflow to start from",
        "test" | "try" | "simulate" => "`ditto-operator workflow run` makes one run and sends nothing",
        "log" | "logs" | "history" | "show" => "`ditto-operator workflow status ID` shows the last executions",
        _ => return None,
    })
}

/// Moves configuration options to the command that takes them, wherever they appear.
fn move_config_options(given: Vec<OsString>) -> Vec<OsString> {
    let mut given = given.into_iter();
    let mut others: Vec<OsString> = given.next().into_iter().collect();
    let mut options = Vec::new();
    while let Some(word) = given.next() {
        let text = word.to_string_lossy();
        if text == "--" {
            others.push(word);
            break;
        }
        if CONFIG_OPTIONS.contains(&&*text) {
            options.push(word);
            options.extend(given.next());
        } else if has_inline_value(&text) {
            options.push(word);
        } else {
            others.push(word);
        }
    }
    others.extend(given);
    // The positions of the command and its subcommands.
    let positions: Vec<usize> =
        others.iter().enumerate().skip(1).filter(|(_, word)| !is_flag(word)).map(|(at, _)| at).take(3).collect();
    let command = match positions.as_slice() {
        [first, second, third] if others[*first] == "workflow" && others[*second] == "account" => *third,
        [first, second, ..]
            if OPTIONS_ON_SUBCOMMANDS.iter().any(|above| others.get(*first).is_some_and(|word| word == above)) =>
        {
            *second
        }
        [first, ..] => *first,
        [] => 0,
    };
    let after = others.split_off(others.len().min(command + 1));
    others.into_iter().chain(options).chain(after).collect()
}

fn is_flag(word: &OsString) -> bool {
    word.to_string_lossy().starts_with('-')
}

/// Whether the text is `--config=FILE` or `-cFILE`.
fn has_inline_value(text: &str) -> bool {
    let long = text.split_once('=').is_some_and(|(name, _)| CONFIG_OPTIONS.contains(&name));
    long || (text.starts_with("-c") && text.len() > 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configuration_options_may_appear_anywhere() {
        let gathered = |line: &str| {
            let words = line.split(' ').map(OsString::from).collect();
            let words: Vec<_> =
                move_config_options(words).into_iter().map(|word| word.to_string_lossy().into_owned()).collect();
            words.join(" ")
        };
        for (typed, meant) in [
            ("d journal init --config F", "d journal --config F init"),
            ("d journal --set a=1 init --replace --set=b=2 -cF", "d journal --set a=1 --set=b=2 -cF init --replace"),
            ("d --config F doctor --json", "d doctor --config F --json"),
            ("d config check --config F", "d config check --config F"),
            ("d --config F config check", "d config check --config F"),
            ("d workflow --set a=1 run . --slot 3", "d workflow run --set a=1 . --slot 3"),
            ("d --version", "d --version"),
            ("d journal import -- --config", "d journal import -- --config"),
            ("d doctor --config", "d doctor --config"),
            ("d", "d"),
        ] {
            assert_eq!(gathered(typed), meant);
        }
    }
}
