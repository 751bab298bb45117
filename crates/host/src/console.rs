//! Handles output failures and unsafe command lines for all commands.

use std::io::{Write, stderr};

use crate::exposed::{self, HIDDEN, without_keys};
use crate::panics;

/// The message with which a failed `println!` panics.
const PRINT_FAILURE: &str = "failed printing to stdout";

/// Ends the process with a message, and not with a panic, when standard output is full; and silently when its
/// reader has ended, as `head` does.
fn exit_on_output_failure(binary: &'static str) {
    let previous_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        // The caller of `quietly` reports this panic itself.
        if panics::are_caught() {
            return;
        }
        match panic.payload_as_str().and_then(|message| message.strip_prefix(PRINT_FAILURE)) {
            None => previous_hook(panic),
            Some(cause) if cause.contains("Broken pipe") => std::process::exit(0),
            Some(cause) => {
                let cause = cause.trim_start_matches([':', ' ']);
                // If standard error fails too, only the exit code remains.
                writeln!(stderr(), "{binary}: cannot write to standard output, so the output is incomplete: {cause}")
                    .ok();
                std::process::exit(1);
            }
        }
    }));
}

/// Must be called first. Ends the process if its command line contains a private key, and remembers possible keys
/// in its environment, so that no message shows them.
pub fn begin(binary: &'static str) {
    exit_on_output_failure(binary);
    let is_verify_command =
        std::env::args_os().skip_while(|word| word != "workflow").nth(1).is_some_and(|word| word == "verify");
    for (index, typed) in std::env::args_os().enumerate().skip(1) {
        let typed = typed.to_string_lossy();
        // A transaction's hash looks like a key.
        if is_verify_command && typed.starts_with("0x") {
            continue;
        }
        // Messages hide any key that is recorded here.
        exposed::typed(&typed);
        if holds_key(&typed) {
            eprintln!(
                "{binary}: argument {index} looks like a private key, so nothing was done. Command lines are visible to all users of this machine, \
                 and shells record them: treat that key as exposed, and make a new one. Keys are read from keystores"
            );
            std::process::exit(2);
        }
    }
    for (name, value) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("DITTO_")) {
        exposed::typed(&name.to_string_lossy());
        exposed::typed(&value.to_string_lossy());
    }
}

/// Whether an argument, its value, or the last part of a path is a key. Only `workflow verify` accepts a hash as an argument.
fn holds_key(argument: &str) -> bool {
    argument.split(['=', '/']).next_back().is_some_and(exposed::is_key)
}

/// An error for display: without keys, and with advice if it contained one.
#[must_use]
pub fn display_error(error: &str) -> String {
    let message = without_keys(error);
    if message.contains(HIDDEN) {
        return format!(
            "{message}\nA private key was typed there. Anyone who saw the command line or the file has it: treat it as exposed, and make a new one."
        );
    }
    message.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_found_in_every_form_of_an_argument() {
        let key = "b5".repeat(32);
        for typed in [
            key.clone(),
            format!("0x{key}"),
            format!("--from={key}"),
            format!("keys.signer.env='{key}'"),
            format!("/etc/{key}"),
        ] {
            assert!(holds_key(&typed), "{typed}");
        }
        for typed in
            [format!("/volumes/{key}/_data/x.toml"), format!("{key}.json"), "--set=a=b".into(), "b5".repeat(20)]
        {
            assert!(!holds_key(&typed), "{typed}");
        }
    }
}
