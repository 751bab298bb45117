//! The command line of `ditto-othentic`.

mod aggregator;
mod attester;
mod options;

use alloy::primitives::Bytes;
use anyhow::{Context, ensure};
use clap::{Parser, Subcommand};
use ditto_host::hardening::forbid_dumps;

use crate::revert::explain;

/// Signs and submits BN254 certificates for Othentic's AttestationCenter and OBLS
#[derive(Parser)]
#[command(name = "ditto-othentic", version)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Print an operator's BLS key and proof of possession, for its registration. Works offline
    Key(attester::KeyOptions),
    /// Record a verdict on a task, then print the signed vote. Works offline
    Vote(attester::VoteOptions),
    /// Check and count votes, and try `submitTask`. Sends it only with `--send`
    Submit(aggregator::SubmitOptions),
    /// Explain an error of Othentic's contracts
    Explain {
        /// The error's selector or the whole revert data, in hexadecimal
        data: Bytes,
    },
}

impl Cli {
    /// Runs the command.
    ///
    /// # Errors
    /// When it fails; the error is written for the user.
    pub fn run(self) -> anyhow::Result<()> {
        forbid_dumps().context("cannot disable core dumps")?;
        match self.command {
            Command::Key(options) => attester::key(&options),
            Command::Vote(options) => attester::vote(&options),
            Command::Submit(options) => tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()?
                .block_on(aggregator::submit(options)),
            Command::Explain { data } => {
                ensure!(!(1..4).contains(&data.len()), "an error's selector has 4 bytes, such as 0x8a206046");
                println!("{}", explain(&data));
                Ok(())
            }
        }
    }
}
