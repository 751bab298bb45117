//! `workflow account`: creates a DittoAccount, prepares an existing wallet, and takes ether or tokens out of an account.

mod close;
pub(super) mod create;
mod delegation;
mod end_grants;
mod prepare;
mod send;
mod top_up;
pub(super) mod transactions;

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

// The released enum cannot gain variants.
#[derive(Subcommand)]
pub(crate) enum FundsCommand {
    /// Add to the deposit that pays for the account's runs
    TopUp(top_up::TopUpOptions),
    /// End the wallet's grants that no workflow of the account uses any more
    EndGrants(end_grants::EndGrantsOptions),
    /// Stop all workflows, return the account's ether, deposit and tokens, and list what remains
    Close(close::CloseOptions),
}

impl FundsCommand {
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        match self {
            Self::TopUp(options) => top_up::run(options).await,
            Self::EndGrants(options) => end_grants::run(options).await,
            Self::Close(options) => Box::pin(close::run(options)).await,
        }
    }
}
