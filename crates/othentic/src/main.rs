//! `ditto-othentic`: the attester's and the aggregator's commands for Othentic's contracts.

use std::process::ExitCode;

use clap::Parser;
use ditto_host::console;
use ditto_othentic::command::Cli;

fn main() -> ExitCode {
    console::begin("ditto-othentic");
    let Err(error) = Cli::parse().run() else { return ExitCode::SUCCESS };
    // Most errors already quote their source.
    let mut message = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !message.contains(&cause) {
            message = format!("{message}: {cause}");
        }
    }
    eprintln!("ditto-othentic: {}", console::display_error(&message));
    ExitCode::FAILURE
}
