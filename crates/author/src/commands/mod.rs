//! Tools for workflow authors: `ditto-operator workflow new|import|check|run|build|publish`, and afterwards
//! `list|status|watch|pause|resume|retry|cancel|revoke|withdraw`. Curators and their followers use `curate|curated`.
//!
//! A workflow is a directory with `workflow.ts` and `workflow.toml` ([`manifest`]), or only the latter if it
//! declares its calls. [`check`] needs no chain, [`run`] makes one run in the real sandbox with any endpoint,
//! [`publish`] adds the workflow to the registry, and [`watch`] monitors and stops it. Their errors give the problem,
//! its location and the fix.

pub(crate) mod account;
pub(crate) mod addresses;
pub(crate) mod build;
pub(crate) mod command_line;
pub(crate) mod curate;
pub(crate) mod curated;
mod dapp;
pub(crate) mod export;
pub(crate) mod feed;
pub(crate) mod import;
mod items_csv;
pub(crate) mod list;
mod package_copy;
pub(crate) mod pause;
pub(crate) mod publish;
pub(crate) mod replay;
mod retry;
pub(crate) mod sending;
pub(crate) mod shared;
pub(crate) mod status;
pub(crate) mod stop;
pub(crate) mod watch;
pub(crate) mod withdraw;

use clap::Subcommand;
pub(crate) use ditto_author_core::internal::commands::*;

#[derive(Subcommand)]
pub enum WorkflowCommand {
    /// Create a smart account, prepare an existing wallet, or take ether or tokens out of one
    #[command(subcommand)]
    Account(account::AccountCommand),
    /// Create a directory with a workflow to start from
    New(scaffold::NewOptions),
    /// Create workflows from Ditto workflow documents, a payroll's CSV file, a Gelato resolver, or an
    /// Automation-compatible contract (`import upkeep ADDRESS`)
    Import(import::ImportOptions),
    /// Compile the code, and check triggers, policy and types. Needs no chain
    Check(check::CheckOptions),
    /// Run the workflow once, in the real sandbox with its real limits. Sends nothing
    Run(crate::trial::simulation::RunOptions),
    /// Repeat the recorded runs of unit tests in the real sandbox, and compare the results
    Replay(replay::ReplayOptions),
    /// Print the network's description for a dapp that uses `@ditto/workflow`, as JSON
    Network(crate::chain::locate::NetworkFlags),
    /// Write the single file that is published, and print its hash
    Build(build::BuildOptions),
    /// Answer one request of a copy of `@ditto/workflow` that has no WebAssembly module
    #[command(hide = true)]
    Engine,
    /// Publish code, policy, session and workflow, as far as the chain does not have them yet
    Publish(crate::send::options::PublishOptions),
    /// Publish the code and the policy under a name that accounts can follow, or announce the next version
    Curate(crate::commands::curate::CurateOptions),
    /// Show the versions that a curator has announced, and what they do
    Curated(crate::commands::curated::CuratedOptions),
    /// Sign values from an API or a webhook, or fetch Pyth's prices, and deliver them to operators
    Feed(crate::commands::feed::FeedOptions),
    /// List an account's published workflows
    List(crate::commands::list::ListOptions),
    /// Show when a workflow is due, how its last executions ended, and what prevents it from running
    Status(crate::commands::status::StatusOptions),
    /// Keep checking workflows, and notify a webhook when a run fails or is missed, when gas money runs low, and on
    /// recovery
    Watch(crate::commands::watch::WatchOptions),
    /// Pause a workflow: from the next block on nothing executes for it
    Pause(crate::commands::pause::PauseOptions),
    /// Resume a paused workflow
    Resume(crate::commands::pause::ResumeOptions),
    /// End a workflow: show the transaction, and send it with the key of the account's owner
    Cancel(crate::commands::stop::CancelOptions),
    /// End all sessions of an account, and with them everything that Ditto may do for it
    Revoke(crate::commands::stop::RevokeOptions),
    /// Take the account's deposit for gas out of the EntryPoint
    Withdraw(crate::commands::withdraw::WithdrawOptions),
}

/// Runs the command. `false`: something is wrong with the workflow, and was printed.
///
/// # Errors
/// When the command failed.
pub fn act(command: WorkflowCommand) -> anyhow::Result<bool> {
    match command {
        WorkflowCommand::Account(command) => runtime()?.block_on(account::run(&command)).map(|()| true),
        WorkflowCommand::New(options) => shared::new(&options).map(|()| true),
        WorkflowCommand::Import(options) => runtime()?.block_on(import::run(&options)),
        WorkflowCommand::Check(options) => shared::check(&options),
        WorkflowCommand::Replay(options) => replay::run(&options),
        WorkflowCommand::Network(flags) => runtime()?.block_on(dapp::describe(&flags)).map(|()| true),
        WorkflowCommand::Build(options) => build::run(&options).map(|()| true),
        WorkflowCommand::Engine => runtime()?.block_on(dapp::engine()).map(|()| true),
        WorkflowCommand::Run(options) => runtime()?.block_on(shared::run(options)),
        WorkflowCommand::Publish(options) => runtime()?.block_on(publish::run(options)).map(|()| true),
        WorkflowCommand::Curate(options) => runtime()?.block_on(crate::commands::curate::run(options)).map(|()| true),
        WorkflowCommand::Curated(options) => {
            runtime()?.block_on(crate::commands::curated::run(&options)).map(|()| true)
        }
        WorkflowCommand::Feed(options) => runtime()?.block_on(crate::commands::feed::run(&options)).map(|()| true),
        WorkflowCommand::List(options) => runtime()?.block_on(crate::commands::list::run(&options)).map(|()| true),
        WorkflowCommand::Status(options) => runtime()?.block_on(crate::commands::status::run(&options)),
        WorkflowCommand::Watch(options) => runtime()?.block_on(crate::commands::watch::run(options)),
        WorkflowCommand::Pause(options) => runtime()?.block_on(crate::commands::pause::pause(&options)).map(|()| true),
        WorkflowCommand::Resume(options) => {
            runtime()?.block_on(crate::commands::pause::resume(&options)).map(|()| true)
        }
        WorkflowCommand::Cancel(options) => runtime()?.block_on(crate::commands::stop::cancel(&options)).map(|()| true),
        WorkflowCommand::Revoke(options) => runtime()?.block_on(crate::commands::stop::revoke(&options)).map(|()| true),
        WorkflowCommand::Withdraw(options) => {
            runtime()?.block_on(crate::commands::withdraw::withdraw(&options)).map(|()| true)
        }
    }
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    Ok(tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?)
}
