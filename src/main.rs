//! `ditto-operator`: the command line.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::{CommandFactory, Parser, Subcommand};
use clap_complete::Shell;
use ditto_author::AuthorCommand;
use ditto_config::address::parse_address;
use ditto_host::console::{self, display_error};
use ditto_host::hardening::forbid_dumps;
use ditto_host::terminal::with_causes;
use ditto_host::with_priority;
use ditto_operator::commands::journal::{self, JournalCommand};
use ditto_operator::commands::keys::{entry_point, epoch};
use ditto_operator::commands::source::Source;
use ditto_operator::commands::trace::{self, TraceOptions};
use ditto_operator::commands::worker::{self, WorkerOptions};
use ditto_operator::commands::{
    VerifyOptions, arguments, challenge, doctor, executor, keys, rewards, run, stake, status, top, verify,
};
use ditto_operator::config::OperatorConfig;
use ditto_operator::observe::metrics;
use ditto_sandbox::HostAllocator;
use ditto_service::{ConfigCommand, InstanceCommand, Role};
use ditto_telemetry::catalog::{catalog, table};
use mimalloc::MiMalloc;

/// Stages free what other threads allocated, which costs the C library's allocator a fifth of the operator's time.
#[global_allocator]
static ALLOCATOR: HostAllocator<MiMalloc> = HostAllocator(MiMalloc);
/// How long freed memory stays with the process: longer than Ethereum's slot. With the default of a second, the kernel clears
/// the same pages in every slot. `MIMALLOC_PURGE_DELAY` overrides it.
const PURGE_DELAY_MS: std::ffi::c_long = 15_000;

/// Operator of the Ditto network
#[derive(Parser)]
#[command(about, max_term_width = 100)]
#[command(version = option_env!("VERSION_WITH_COMMIT").unwrap_or(env!("CARGO_PKG_VERSION")))]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run the operator until SIGTERM or Ctrl-C, then drain it
    Run {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: run::RunOptions,
    },
    /// Run scripts for an operator on another machine. Needs its configuration with [workers], but no keys
    Worker {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: WorkerOptions,
    },
    /// Check or show the configuration, without running anything
    Config {
        #[command(subcommand)]
        what: ConfigCommand<Source>,
    },
    /// Add or list this machine's instances: one for each target chain and set of keys
    Instance {
        #[command(subcommand)]
        what: InstanceCommand,
    },
    /// Check machine, endpoints, keys and registration, and propose fixes. Changes nothing
    Doctor {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: doctor::DoctorOptions,
    },
    /// Tools for authors: create, check, run, build and publish a workflow
    Workflow {
        #[command(subcommand)]
        what: WorkflowTool,
    },
    /// Create, check or move the sign-once journal. The operator must not be running
    Journal {
        #[command(flatten)]
        source: Source,
        #[command(subcommand)]
        what: JournalCommand,
    },
    /// Show what happened to a workflow's occurrence: due, simulated, proposed, judged, executed
    Trace {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: TraceOptions,
    },
    /// Show a running operator's pipeline, live: queues, rates, drops, the last slots
    Top {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        flags: top::TopFlags,
    },
    /// Register this operator at OBLS. Prints the transaction; `--send` submits it with the controller's key
    Register {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::ControllerOptions,
        /// For a Safe at a DittoEntryPoint: an owner's signature of the message that is printed without one. Repeatable.
        #[arg(long, value_name = "HEX", requires = "controller", conflicts_with_all = ["keystore", "send"])]
        signature: Vec<alloy::primitives::Bytes>,
    },
    /// Change the delegated signer at OBLS. Prints the transaction; `--send` submits it with the controller's key
    SetSigner {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::SetSignerOptions,
    },
    /// Remove this operator's registration at OBLS: it leaves from the next operator set on. Prints the
    /// transaction; `--send` submits it with the controller's key
    Deregister {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::ControllerOptions,
    },
    /// Rejoin from the next operator set on. Prints the transaction; `--send` submits it with the delegated
    /// signer's key
    Activate {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::SendFlags,
    },
    /// Pause from the next operator set on. Prints the transaction; `--send` submits it with the delegated signer's
    /// key
    Deactivate {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::SendFlags,
    },
    /// Register, stake, leave and withdraw on L1. Prints the transactions; `--send` submits them with the controller's
    /// key
    Stake {
        #[command(flatten)]
        source: Source,
        /// The operator to act for, if `--keystore` or `--controller` gives its admin at EigenLayer
        #[arg(long, global = true, value_name = "ADDRESS", value_parser = parse_address)]
        operator: Option<alloy::primitives::Address>,
        #[command(subcommand)]
        what: stake::StakeCommand,
    },
    /// Show this operator's earnings by role, and the claimable amount
    Rewards {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: rewards::RewardsOptions,
    },
    /// List or export the faults of other operators that this node has seen, or check and prove one. Prints the
    /// transaction; `--send` submits it with the key of `keys.signer`, which may be any funded key
    Challenge {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: challenge::ChallengeOptions,
    },
    /// Begin the next epoch at a DittoEntryPoint: two transactions, with a pause. Prints the next one; `--send` submits
    /// them with the delegated signer's key
    Arrange {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: keys::SendFlags,
    },
    /// Show this operator's registration, power, signer balance and earnings, and its state as an executor of
    /// vaults' workflows
    Status {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        options: status::StatusOptions,
    },
    /// Print the operator's metrics as a Markdown table
    Metrics,
    /// Print completions for a shell
    Completions {
        /// Name of the shell
        shell: Shell,
    },
    /// Write the man pages, for packages
    #[command(hide = true)]
    Man {
        /// Existing directory for the pages
        directory: PathBuf,
    },
    /// Create an operator's three keys, and print the next steps
    Generate(keys::GenerateOptions),
    /// Print the public keys of the configured secrets, or import, export and describe keystores
    Keys {
        #[command(flatten)]
        source: Source,
        #[command(subcommand)]
        what: Option<keys::KeysCommand>,
    },
}

#[derive(Subcommand)]
enum WorkflowTool {
    #[command(flatten)]
    Author(AuthorCommand),
    /// Check an execution: verify its certificate, and compare its calls with a run of the published code at the pin
    Verify(VerifyOptions),
}

fn main() -> ExitCode {
    // Before any thread starts: in a process that was started as a zygote, this never returns.
    ditto_sandbox::enter_if_zygote();
    // SAFETY: mimalloc's options are not thread-safe, but there is no other thread yet.
    unsafe { libmimalloc_sys::mi_option_set_default(libmimalloc_sys::mi_option_purge_delay, PURGE_DELAY_MS) };
    console::begin("ditto-operator");
    if let Err(error) = forbid_dumps() {
        eprintln!("ditto-operator: cannot disable core dumps: {error}");
    }
    match act(arguments::parse::<Cli>().command) {
        Ok(true) => ExitCode::SUCCESS,
        // The problem was already printed.
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            let message = format!("ditto-operator: {}", display_error(&with_causes(&error)));
            eprintln!("{}", with_priority(std::io::stderr(), tracing::Level::ERROR, &message));
            ExitCode::FAILURE
        }
    }
}

/// Runs a command. Returns `false` if it has found a problem and printed it.
fn act(command: Command) -> anyhow::Result<bool> {
    match command {
        Command::Doctor { source, options } => {
            return match source.entry_point()? {
                Some(target) => doctor::run_alone(&options, &target, source.overrides()),
                None => doctor::run(&options, source.loaded()),
            };
        }
        Command::Workflow { what: WorkflowTool::Author(what) } => return what.act(),
        Command::Workflow { what: WorkflowTool::Verify(options) } => return verify(&options),
        Command::Run { source, options } => match source.entry_point()? {
            Some(target) => executor::run(&target, source.overrides(), options.auto_deactivate)?,
            None => source.run(&options)?,
        },
        Command::Worker { source, options } => worker::run(options, || source.load())?,
        Command::Instance { what } => {
            what.act(Role::Operator, |file, contract| OperatorConfig::load(Some(file), &[], contract).map(drop))?
        }
        Command::Journal { source, what } => journal::act(&source.load()?, &what)?,
        Command::Trace { source, options } => return trace::act(&options, &source.load()?),
        Command::Metrics => print!("{}", table(&catalog(metrics::describe_all))),
        Command::Completions { shell } => {
            // `generate` panics if its output fails, whereas `console::begin` handles a failed `print!`.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "ditto-operator", &mut script);
            print!("{}", String::from_utf8_lossy(&script));
        }
        Command::Man { directory } => clap_mangen::generate_to(Cli::command(), directory)?,
        Command::Config { what: ConfigCommand::Check { source, offline } } => {
            return source.check(offline);
        }
        Command::Config { what: ConfigCommand::Show { source, json } } => {
            print!("{}", source.show(json)?);
        }
        Command::Top { source, flags } => {
            top::run(&flags, || source.listens())?;
        }
        Command::Register { source, options, signature } => match source.entry_point()? {
            Some(target) => entry_point::register(&target, &options, &signature)?,
            None if !signature.is_empty() => {
                anyhow::bail!("`--signature` needs a DittoEntryPoint as `--contract-addr`")
            }
            None => keys::register(&options, &source.load()?)?,
        },
        Command::SetSigner { source, options } => match source.entry_point()? {
            Some(target) => entry_point::set_signer(&target, &options)?,
            None => keys::set_signer(&options, &source.load()?)?,
        },
        Command::Deregister { source, options } => match source.entry_point()? {
            Some(target) => entry_point::deregister(&target, &options)?,
            None => keys::deregister(&options, &source.load()?)?,
        },
        Command::Activate { source, options } => match source.entry_point()? {
            Some(target) => entry_point::set_active(true, &target, source.overrides(), &options)?,
            None => keys::set_active(true, &options, &source.load()?)?,
        },
        Command::Deactivate { source, options } => match source.entry_point()? {
            Some(target) => entry_point::set_active(false, &target, source.overrides(), &options)?,
            None => keys::set_active(false, &options, &source.load()?)?,
        },
        Command::Stake { source, operator, what } => stake::act(operator, &what, &source.load()?)?,
        Command::Rewards { source, options } => rewards::act(&options, &source.load()?)?,
        Command::Challenge { source, options } => challenge::act(&options, &source.load()?)?,
        Command::Arrange { source, options } => {
            let which =
                "which DittoEntryPoint? Give `--node-url URL --contract-addr ADDRESS`, or set `executor.entry_point`";
            let (target, keys) = source.executor().context(which)?.context(which)?;
            epoch::arrange(&target, keys.open_signer()?, &options)?;
        }
        Command::Status { source, options } => status::act(&source, &options)?,
        Command::Generate(options) => keys::generate(&options)?,
        Command::Keys { source, what } => keys::act(what, || source.load())?,
    }
    Ok(true)
}
