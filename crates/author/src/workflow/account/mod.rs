//! `workflow account`: creates a DittoAccount, and takes ether or tokens out of an account.

mod create;
mod send;

use clap::Subcommand;

pub use create::{NewAccount, NewOptions};
pub use send::SendOptions;

#[derive(Subcommand)]
pub enum AccountCommand {
    /// Create a smart account with the network's validator module, or show the one that exists
    New(NewOptions),
    /// Send the account's ether or tokens to an address
    Send(SendOptions),
}

pub(super) async fn run(command: &AccountCommand) -> anyhow::Result<()> {
    match command {
        AccountCommand::New(options) => create::run(options).await,
        AccountCommand::Send(options) => send::run(options).await,
    }
}
