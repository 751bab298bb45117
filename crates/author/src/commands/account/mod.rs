//! `workflow account`: creates a DittoAccount, prepares an existing wallet, and takes ether or tokens out of an account.

pub(super) mod create;
mod delegation;
mod prepare;
mod send;

use clap::Subcommand;

pub use self::create::NewOptions;
pub use self::prepare::PrepareOptions;
pub use self::send::SendOptions;

#[derive(Subcommand)]
pub enum AccountCommand {
    /// Create a smart account with the network's validator module, or show the one that exists
    New(NewOptions),
    /// Prepare a wallet that you have: a plain one (EIP-7702), a Safe, a Kernel 3 or a Nexus. In a network that succeeds
    /// another one, this also moves the account's sessions
    Prepare(PrepareOptions),
    /// Send the account's ether or tokens to an address
    Send(SendOptions),
}

pub(crate) async fn run(command: &AccountCommand) -> anyhow::Result<()> {
    match command {
        AccountCommand::New(options) => create::run(options).await,
        AccountCommand::Prepare(options) => prepare::run(options).await,
        AccountCommand::Send(options) => send::run(options).await,
    }
}
