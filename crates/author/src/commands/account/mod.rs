//! `workflow account`: creates a DittoAccount, prepares an existing wallet, and takes ether or tokens out of an account.

mod close;
mod create;
mod delegation;
mod end_grants;
mod prepare;
mod send;
mod top_up;
mod transactions;

use clap::Subcommand;

use crate::commands::sending::AccountFlags;

#[derive(Subcommand)]
pub(crate) enum AccountCommand {
    /// Create a smart account with the network's validator module, or show the one that exists
    New(create::NewOptions),
    /// Prepare a wallet that you have: a plain one (EIP-7702), a Safe, a Kernel 3 or a Nexus. In a network that succeeds
    /// another one, this also moves the account's sessions
    Prepare(prepare::PrepareOptions),
    /// Send the account's ether or tokens to an address
    Send(send::SendOptions),
    /// Add to the deposit that pays for the account's runs
    TopUp(top_up::TopUpOptions),
    /// End the wallet's grants that no workflow of the account uses any more
    EndGrants(AccountFlags),
    /// Stop all workflows, return the account's ether, deposit and tokens, and list what remains
    Close(close::CloseOptions),
}

pub(crate) async fn run(command: &AccountCommand) -> anyhow::Result<()> {
    match command {
        AccountCommand::New(options) => create::run(options).await,
        AccountCommand::Prepare(options) => prepare::run(options).await,
        AccountCommand::Send(options) => send::run(options).await,
        AccountCommand::TopUp(options) => top_up::run(options).await,
        AccountCommand::EndGrants(options) => end_grants::run(options).await,
        AccountCommand::Close(options) => Box::pin(close::run(options)).await,
    }
}
