//! Tools for workflow authors: `ditto-operator workflow new|import|check|run|build|publish`, and afterwards
//! `list|status|watch|pause|resume|retry|cancel|revoke|withdraw`. Curators and their followers use `curate|curated`.
//!
//! A workflow is a directory with `workflow.ts` and `workflow.toml`, or only the latter if it declares its calls.
//! [`check`] needs no chain, [`run`] makes one run in the real sandbox with any endpoint, [`publish`] adds the workflow
//! to the registry, and [`watch`] monitors it. Their errors give the problem, its location and the fix.

pub(crate) mod account;
pub(crate) mod addresses;
pub(crate) mod build;
pub(crate) mod check;
pub(crate) mod command_line;
pub(crate) mod curate;
pub(crate) mod curated;
mod dapp;
pub(crate) mod export;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod feed;
pub(crate) mod import;
mod items_csv;
pub(crate) mod list;
mod network_file;
#[cfg(target_family = "wasm")]
pub(crate) mod npm;
#[cfg(not(target_family = "wasm"))]
mod package_copy;
pub(crate) mod placeholders;
pub(crate) mod run;
pub(crate) mod scaffold;
#[cfg(target_family = "wasm")]
mod package_copy {
    pub(super) fn write(project: &std::path::Path) -> std::io::Result<()> {
        crate::system::host(&serde_json::json!(["copyPackage", project.join("sdk")]))
    }
}
pub(crate) mod pause;
pub(crate) mod publish;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod replay;
mod retry;
pub(crate) mod sending;
pub(crate) mod status;
pub(crate) mod stop;
mod test;
pub(crate) mod watch;
pub(crate) mod withdraw;

use clap::Subcommand;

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
    /// Run the workflow once against its chains. Sends nothing
    Run(crate::trial::simulation::RunOptions),
    /// Repeat the recorded runs of unit tests in the real sandbox, and compare the results
    #[cfg(not(target_family = "wasm"))]
    Replay(replay::ReplayOptions),
    /// Print the network's description for a dapp that uses `@ditto/workflow`, as JSON
    Network(crate::chain::locate::NetworkFlags),
    /// Write the single file that is published, and print its hash
    Build(build::BuildOptions),
    /// Answer one request of a copy of `@ditto/workflow` that has no WebAssembly module
    #[command(hide = true)]
    #[cfg(not(target_family = "wasm"))]
    Engine,
    /// Publish code, policy, session and workflow, as far as the chain does not have them yet
    Publish(crate::send::options::PublishOptions),
    /// Publish the code and the policy under a name that accounts can follow, or announce the next version
    Curate(crate::commands::curate::CurateOptions),
    /// Show the versions that a curator has announced, and what they do
    Curated(crate::commands::curated::CuratedOptions),
    /// Sign values from an API or a webhook, or fetch Pyth's prices, and deliver them to operators
    #[cfg(not(target_family = "wasm"))]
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

/// Runs the command. Returns `false` if it has printed a problem with the workflow.
///
/// # Errors
/// When the command failed.
#[cfg(not(target_family = "wasm"))]
pub fn act(command: WorkflowCommand) -> anyhow::Result<bool> {
    runtime()?.block_on(command.run())
}

impl WorkflowCommand {
    async fn run(self) -> anyhow::Result<bool> {
        match self {
            Self::Account(command) => Box::pin(account::run(&command)).await?,
            Self::New(options) => scaffold::new(&options)?,
            Self::Import(options) => return Box::pin(import::run(&options)).await,
            Self::Check(options) => return check::run(&options),
            Self::Network(flags) => Box::pin(dapp::describe(&flags)).await?,
            Self::Build(options) => build::run(&options)?,
            Self::Run(options) => return Box::pin(run::run(options)).await,
            Self::Publish(options) => Box::pin(publish::run(options)).await?,
            Self::Curate(options) => Box::pin(curate::run(options)).await?,
            Self::Curated(options) => Box::pin(curated::run(&options)).await?,
            Self::List(options) => Box::pin(list::run(&options)).await?,
            Self::Status(options) => return Box::pin(status::run(&options)).await,
            Self::Watch(options) => return Box::pin(watch::run(options)).await,
            Self::Pause(options) => Box::pin(pause::pause(&options)).await?,
            Self::Resume(options) => Box::pin(pause::resume(&options)).await?,
            Self::Cancel(options) => Box::pin(stop::cancel(&options)).await?,
            Self::Revoke(options) => Box::pin(stop::revoke(&options)).await?,
            Self::Withdraw(options) => Box::pin(withdraw::withdraw(&options)).await?,
            #[cfg(not(target_family = "wasm"))]
            Self::Replay(options) => return replay::run(&options),
            #[cfg(not(target_family = "wasm"))]
            Self::Engine => Box::pin(dapp::engine()).await?,
            #[cfg(not(target_family = "wasm"))]
            Self::Feed(options) => Box::pin(feed::run(&options)).await?,
        }
        Ok(true)
    }
}

#[cfg(not(target_family = "wasm"))]
fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    Ok(tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?)
}
