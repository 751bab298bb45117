//! Tools for workflow authors: `ditto-operator workflow new|import|check|run|build|publish`, and afterwards
//! `list|status|watch|pause|resume|retry|cancel|revoke|withdraw`. Curators and their followers use `curate|curated`.
//!
//! A workflow is a directory with `workflow.ts` and `workflow.toml`, or only the latter if it declares its calls.
//! [`check`] needs no chain, [`run`] makes one run in the real sandbox with any endpoint, [`publish`] adds the workflow
//! to the registry, and [`watch`] monitors it. Their errors give the problem, its location and the fix.

mod account;
mod addresses;
mod build;
mod check;
mod curate;
mod curated;
#[cfg(not(target_family = "wasm"))]
mod engine;
pub(crate) mod export;
#[cfg(not(target_family = "wasm"))]
mod feed;
mod import;
mod items_csv;
mod lines;
mod list;
mod network;
#[cfg(target_family = "wasm")]
pub(crate) mod npm;
#[cfg(not(target_family = "wasm"))]
mod package_copy;
#[cfg(target_family = "wasm")]
mod package_copy {
    pub(super) fn write(project: &std::path::Path) -> std::io::Result<()> {
        crate::system::host(&serde_json::json!(["copyPackage", project.join("sdk")]))
    }
}
mod pause;
mod placeholders;
mod publish;
#[cfg(not(target_family = "wasm"))]
mod replay;
mod retry;
mod run;
mod scaffold;
mod sending;
mod status;
mod stop;
mod test;
mod watch;
mod withdraw;

use clap::{Arg, ArgMatches, Command, FromArgMatches, Subcommand};

/// A parsed command of `ditto-operator workflow` or `ditto-workflow`.
pub struct AuthorCommand(Box<WorkflowCommand>);

impl AuthorCommand {
    /// Runs the command. Returns `false` if it has printed a problem with the workflow.
    ///
    /// # Errors
    /// When the command failed.
    #[cfg(not(target_family = "wasm"))]
    pub fn act(self) -> anyhow::Result<bool> {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
        runtime.block_on(self.0.run())
    }
}

impl Subcommand for AuthorCommand {
    fn augment_subcommands(command: Command) -> Command {
        with_format(WorkflowCommand::augment_subcommands(command))
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        WorkflowCommand::has_subcommand(name)
    }
}

impl FromArgMatches for AuthorCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(Box::new(WorkflowCommand::from_arg_matches(matches)?)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Adds `--format json` as an alias of each `--json`.
fn with_format(command: Command) -> Command {
    let command = command.mut_subcommands(with_format);
    if !command.get_arguments().any(|flag| flag.get_id() == "json") {
        return command;
    }
    let format =
        Arg::new("format").long("format").value_name("FORMAT").value_parser(["text", "json"]).conflicts_with("json");
    command
        .arg(format.help("`json` is the same as --json"))
        .mut_arg("json", |json| json.default_value_if("format", "json", "true"))
}

#[derive(Subcommand)]
enum WorkflowCommand {
    /// Create a smart account, prepare an existing wallet, or take ether or tokens out of one
    #[command(subcommand)]
    Account(account::AccountCommand),
    /// Create a directory with a workflow to start from
    New(scaffold::NewOptions),
    /// Create workflows from Ditto workflow documents, a payroll's CSV file, a Gelato resolver, or an
    /// Automation-compatible contract (`import upkeep ADDRESS`)
    Import(Box<import::ImportOptions>),
    /// Compile the code, and check triggers, policy and types. Needs no chain, unless it follows a curator
    Check(check::CheckOptions),
    /// Run the workflow once against its chains. Sends nothing
    Run(crate::dry_run::simulation::RunOptions),
    /// Repeat the recorded runs of unit tests in the real sandbox, and compare the results
    #[cfg(not(target_family = "wasm"))]
    Replay(replay::ReplayOptions),
    /// Print the network's description for a dapp that uses `@ditto/workflow`, as JSON
    Network(network::NetworkOptions),
    /// Write the single file that is published, and print its hash
    Build(build::BuildOptions),
    /// Answer one request of a copy of `@ditto/workflow` that has no WebAssembly module
    #[command(hide = true)]
    #[cfg(not(target_family = "wasm"))]
    Engine,
    /// Publish code, policy, session and workflow, as far as the chain does not have them yet
    Publish(crate::send::options::PublishOptions),
    /// Publish the code and the policy under a name that accounts can follow, or announce the next version
    Curate(curate::CurateOptions),
    /// Show the versions that a curator has announced, and what they do
    Curated(curated::CuratedOptions),
    /// Sign values from an API or a webhook, or fetch Pyth's prices, and deliver them to operators
    #[cfg(not(target_family = "wasm"))]
    Feed(feed::FeedOptions),
    /// List an account's published workflows
    List(list::ListOptions),
    /// Show when a workflow is due, how its last executions ended, and what prevents it from running
    Status(status::StatusOptions),
    /// Keep checking workflows, and notify a webhook when a run fails or is missed, when gas money runs low, and on
    /// recovery
    Watch(watch::WatchOptions),
    /// Pause a workflow: from the next block on nothing executes for it
    Pause(pause::PauseOptions),
    /// Resume a paused workflow
    Resume(pause::ResumeOptions),
    /// End a workflow: show the transaction, and send it with the key of the account's owner
    Cancel(stop::CancelOptions),
    /// End all sessions of an account, and with them everything that Ditto may do for it
    Revoke(sending::AccountFlags),
    /// Take the account's deposit for gas out of the EntryPoint
    Withdraw(withdraw::WithdrawOptions),
    /// Pay the items that a workflow skipped, gave up or missed, or record them as settled. Asking twice pays once
    Retry(retry::RetryOptions),
    /// Execute what is due on your own anvil, at its own time. Deploys and publishes what it needs, and signs nothing
    Test(crate::anvil::execution::TestOptions),
}

impl WorkflowCommand {
    async fn run(self) -> anyhow::Result<bool> {
        match self {
            Self::Account(command) => Box::pin(account::run(&command)).await?,
            Self::New(options) => scaffold::new(&options)?,
            Self::Import(options) => return Box::pin(import::run(&options)).await,
            Self::Check(options) => return Box::pin(check::run(&options)).await,
            Self::Network(options) => Box::pin(network::run(&options)).await?,
            Self::Build(options) => build::run(&options)?,
            Self::Run(options) => return Box::pin(run::run(options)).await,
            Self::Publish(options) => Box::pin(publish::run(options)).await?,
            Self::Curate(options) => Box::pin(curate::run(options)).await?,
            Self::Curated(options) => Box::pin(curated::run(&options)).await?,
            Self::List(options) => return Box::pin(list::run(&options)).await,
            Self::Status(options) => return Box::pin(status::run(&options)).await,
            Self::Watch(options) => return Box::pin(watch::run(options)).await,
            Self::Pause(options) => Box::pin(pause::pause(&options)).await?,
            Self::Resume(options) => Box::pin(pause::resume(&options)).await?,
            Self::Cancel(options) => Box::pin(stop::cancel(&options)).await?,
            Self::Revoke(options) => Box::pin(stop::revoke(&options)).await?,
            Self::Withdraw(options) => Box::pin(withdraw::withdraw(&options)).await?,
            Self::Retry(options) => Box::pin(retry::run(&options)).await?,
            Self::Test(options) => return Box::pin(test::run(&options)).await,
            #[cfg(not(target_family = "wasm"))]
            Self::Replay(options) => return replay::run(&options),
            #[cfg(not(target_family = "wasm"))]
            Self::Engine => Box::pin(engine::run()).await?,
            #[cfg(not(target_family = "wasm"))]
            Self::Feed(options) => Box::pin(feed::run(&options)).await?,
        }
        Ok(true)
    }
}
