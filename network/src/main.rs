//! `ditto-network`: deploys, governs and verifies a Ditto network.

mod cli;

use std::process::ExitCode;

use clap::Parser;
use ditto_host::console;

fn main() -> ExitCode {
    console::begin("ditto-network");
    if let Err(error) = ditto_host::hardening::forbid_dumps() {
        eprintln!("ditto-network: cannot disable core dumps: {error}");
    }
    let arguments = cli::Cli::parse();
    let run = || tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(cli::run(arguments));
    run().unwrap_or_else(|error| {
        // Our errors already contain their causes.
        eprintln!("error: {}", console::display_error(&error.to_string()));
        ExitCode::FAILURE
    })
}
