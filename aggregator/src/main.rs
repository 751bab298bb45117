//! `ditto-aggregator`: runs the aggregator, checks its configuration, lists its ledger and the proven faults.

use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, CommandFactory, Parser, Subcommand};
use clap_complete::Shell;
use ditto_aggregator::config::{AggregatorConfig, with_pipeline};
use ditto_aggregator::{doctor, node};
use ditto_announcement::{ContractFlags, parse_with_contract};
use ditto_chain::{Rpc, RpcUrl};
use ditto_config::{ConfigError, Loaded, parse_key_value};
use ditto_daemon::store::StoreError;
use ditto_host::hardening::forbid_dumps;
use ditto_host::{console, with_priority};
use ditto_keys::keystore::command::{self, KeystoreCommand};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_service::doctor::network::{Shared, ask};
use ditto_service::doctor::show as show_findings;
use ditto_service::top::{self, TopOptions};
use ditto_service::{ConfigCommand, InstanceCommand, Role};
use ditto_settlement::evidence::{RecordFile, export};
use ditto_settlement::ledger::{self, LedgerError, TaskRecord, TaskState};
use ditto_settlement::report;
use ditto_telemetry::catalog::{catalog, table};
use ditto_telemetry::reload::InForce;
use ditto_telemetry::{Metrics, log};
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// The stand-alone aggregator of a Ditto network.
#[derive(Parser)]
#[command(name = "ditto-aggregator", about)]
#[command(version = option_env!("VERSION_WITH_COMMIT").unwrap_or(env!("CARGO_PKG_VERSION")))]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run until SIGTERM or SIGINT.
    Run(Source),
    /// Check or show the configuration.
    Config {
        #[command(subcommand)]
        what: ConfigCommand<Source>,
    },
    /// Add or list this machine's instances: one for each target chain and set of keys
    Instance {
        #[command(subcommand)]
        what: InstanceCommand,
    },
    /// Check everything that an aggregator needs, and explain how to fix problems. Can run next to a running
    /// aggregator
    Doctor {
        #[command(flatten)]
        source: Source,
        /// Print the findings as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Show a running aggregator's pipeline, live: queues, rates, drops, the last slots
    Top {
        #[command(flatten)]
        source: Source,
        /// Address of the aggregator. Default: the configuration's `telemetry.listen`; without one, ports 9401 and
        /// 9400 of this machine
        #[arg(long)]
        url: Option<String>,
        /// Print one frame and end, for use in pipes
        #[arg(long)]
        once: bool,
        /// Milliseconds between two updates
        #[arg(long, value_name = "MS", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(100..))]
        every: u64,
    },
    /// Print the aggregator's metrics as a Markdown table
    Metrics,
    /// Print completions for a shell.
    Completions {
        /// Name of the shell
        shell: Shell,
    },
    /// Write the man pages, for packages.
    #[command(hide = true)]
    Man {
        /// Existing directory for the pages
        directory: PathBuf,
    },
    /// Create, import, export and describe keystores, such as the submitter's
    Keys {
        #[command(subcommand)]
        what: KeystoreCommand,
    },
    /// List the state of every proposed task (the aggregator must not be running on the same ledger)
    Ledger {
        #[command(flatten)]
        source: Source,
        /// Print one JSON object per line
        #[arg(long)]
        json: bool,
    },
    /// List the proven faults of operators, and check each proof (the aggregator may be running)
    Evidence {
        #[command(flatten)]
        source: Source,
        /// Print one JSON object per line: the whole record, and whether it is proven
        #[arg(long)]
        json: bool,
        /// Copy the proofs whose operations have expired into this directory, for publication
        #[arg(long, value_name = "DIR")]
        export: Option<PathBuf>,
    },
}

#[derive(Args)]
struct Source {
    /// Configuration file
    #[arg(long, env = ditto_aggregator::config::ENV_FILE)]
    config: Option<PathBuf>,
    /// Set one value, over file and environment. Repeatable
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_key_value)]
    set: Vec<(String, String)>,
    /// Use the public settings of a network: ethereum, base, arbitrum, optimism, polygon, or a test network. Every other source
    /// overrides them
    #[arg(long, value_name = "NETWORK")]
    preset: Option<String>,
    #[command(flatten)]
    contract: ContractFlags,
}

impl Source {
    fn load(&self) -> anyhow::Result<AggregatorConfig> {
        let mut loaded = self.loaded()?;
        ditto_announcement::follow_announced_editions(&mut loaded.value.network, &loaded.origins);
        let mut config = loaded.into_value();
        config.telemetry.log.filter = with_pipeline(&config.telemetry.log.filter);
        Ok(config)
    }

    fn loaded(&self) -> Result<Loaded<AggregatorConfig>, ConfigError> {
        let preset = self.preset.iter().map(|name| ("preset".to_owned(), name.clone()));
        let overrides: Vec<_> = self.set.iter().cloned().chain(preset).collect();
        AggregatorConfig::load(self.config.as_deref(), &overrides, &self.contract)
    }
}

fn main() -> ExitCode {
    console::begin("ditto-aggregator");
    if let Err(error) = forbid_dumps() {
        eprintln!("ditto-aggregator: cannot disable core dumps: {error}");
    }
    let cli = parse_with_contract::<Cli>(std::env::args_os()).unwrap_or_else(|error| error.exit());
    match execute(cli.command) {
        Ok(code) => code,
        // The reader closed the pipe, as `head` does.
        Err(error) if error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == ErrorKind::BrokenPipe) => {
            ExitCode::SUCCESS
        }
        Err(error) => {
            // Our errors already contain their causes.
            let message = format!("error: {}", console::display_error(&error.to_string()));
            eprintln!("{}", with_priority(std::io::stderr(), tracing::Level::ERROR, &message));
            ExitCode::FAILURE
        }
    }
}

fn execute(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Run(source) => return run(&source),
        Command::Config { what: ConfigCommand::Check { source, offline } } => check(source, offline)?,
        Command::Instance { what } => {
            what.act(Role::Aggregator, |file, contract| AggregatorConfig::load(Some(file), &[], contract).map(drop))?;
        }
        Command::Doctor { source, json } => return run_doctor(&source, json),
        Command::Config { what: ConfigCommand::Show { mut source, json } } => {
            source.contract.only_for_show();
            print!("{}", source.contract.render(source.loaded()?.shown()?, json));
        }
        Command::Top { source, url, once, every } => run_top(&source, url, once, every)?,
        Command::Metrics => print!("{}", table(&catalog(report::describe_all))),
        Command::Completions { shell } => {
            // `generate` panics if its output fails, whereas `console::begin` handles a failed `print!`.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "ditto-aggregator", &mut script);
            print!("{}", String::from_utf8_lossy(&script));
        }
        Command::Man { directory } => clap_mangen::generate_to(Cli::command(), directory)?,
        Command::Keys { what } => command::act(&what)?,
        Command::Ledger { source, json } => list_ledger(&source, json)?,
        Command::Evidence { source, json, export: None } => return list_faults(&source, json),
        Command::Evidence { source, json, export: Some(directory) } => export_proofs(&source, &directory, json)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn run(source: &Source) -> anyhow::Result<ExitCode> {
    let config = source.load()?;
    let mut in_force = InForce::new(&config, &config.chains, log::install(&config.telemetry.log)?);
    let metrics = Metrics::install("ditto-aggregator", env!("CARGO_PKG_VERSION"))?;
    metrics.set_network(&config.network.name, config.network.target_chain);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    // After the log is ready, because this warns about keys in the environment.
    let signer = runtime.block_on(config.announced_submitter())?;
    let clean = runtime.block_on(async {
        let stop = CancellationToken::new();
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut hangup = signal(SignalKind::hangup())?;
        let store = |state_dir: &Path| source.contract.store(state_dir);
        let running = node::run(config, in_force.clients(), signer, metrics, stop.clone(), store);
        tokio::pin!(running);
        loop {
            tokio::select! {
                clean = &mut running => return anyhow::Ok(clean?),
                _ = terminate.recv() => stop.cancel(),
                _ = interrupt.recv() => stop.cancel(),
                _ = hangup.recv() => {
                    in_force.reload(|| source.load(), |config| (&config.telemetry.log, &config.chains), |_| Vec::new()).await;
                }
            }
        }
    })?;
    Ok(if clean { ExitCode::SUCCESS } else { ExitCode::from(2) })
}

fn run_doctor(source: &Source, json: bool) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let findings = runtime.block_on(doctor::examine(source.loaded()));
    Ok(if show_findings(&findings, json) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn check(mut source: Source, offline: bool) -> anyhow::Result<()> {
    if offline {
        source.contract.only_for_offline_check();
    }
    let loaded = source.loaded()?;
    let warnings = loaded.doubts.len();
    let AggregatorConfig { network, chains, p2p, .. } = &loaded.value;
    let mut comparison = None;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if !offline {
        let own = Shared { network, chains, first_block: None };
        comparison = Some(runtime.block_on(ask(own, p2p)).checked(own, |key| loaded.origin(key)));
    }
    // This prints the warnings.
    let config = loaded.into_value();
    log::check(&config.telemetry.log)?;
    for (id, chain) in &config.chains {
        Rpc::new(*id, chain)?;
    }
    let signer = if source.contract.has_placeholders() {
        config.open_signer()?
    } else if offline {
        config.signer()?
    } else {
        runtime.block_on(config.announced_submitter())?
    };
    if !offline && let ditto_tx::Signer::Remote(remote) = &signer {
        runtime.block_on(remote.probe())?;
    }
    anyhow::ensure!(warnings == 0, "fix the warnings above: the values are well-formed, but almost certainly mistakes");
    if let Some(comparison) = &comparison {
        for warning in &comparison.doubtful {
            eprintln!("warning: {warning}");
        }
        anyhow::ensure!(comparison.wrong.is_empty(), "{}", comparison.wrong.join("\n"));
    }
    if source.contract.has_placeholders() {
        println!("the configuration is good, as far as it can be checked without reading the network's settings");
        return Ok(());
    }
    println!("the configuration is good");
    if let Some(chain) = config.chains.get(&config.network.target_chain) {
        println!("network    {} ({})", config.network.name, config.network.id(chain));
    }
    println!("chain      {}", config.network.target_chain);
    println!("submitter  {}", signer.address());
    if let Some(comparison) = comparison {
        println!("rules      {}", comparison.asked);
    }
    Ok(())
}

fn run_top(source: &Source, url: Option<String>, once: bool, every: u64) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let url = match url {
        Some(url) => url.into(),
        None => match source.loaded() {
            Ok(loaded) => top::url_of(loaded.value.telemetry.listen).into(),
            // `top` also works for a user who may not read the configuration.
            Err(_) => runtime.block_on(find_local_url()),
        },
    };
    runtime.block_on(top::run(&TopOptions { url, once, every: Duration::from_millis(every) }))?;
    Ok(())
}

/// Finds this machine's aggregator: at the port in the packages' configuration, or at the default one. An operator
/// may use either.
async fn find_local_url() -> RpcUrl {
    let default = RpcUrl::from("http://127.0.0.1:9400");
    let found = top::fetch::status(&default).await.is_ok_and(|status| status.binary == "ditto-aggregator");
    if found { default } else { RpcUrl::from("http://127.0.0.1:9401") }
}

fn export_proofs(source: &Source, directory: &Path, json: bool) -> anyhow::Result<()> {
    let config = source.load()?;
    anyhow::ensure!(config.state_dir.is_dir(), "`state_dir`: there is no directory {}", config.state_dir.display());
    let exported =
        export(RecordFile::list(&config.state_dir)?, directory, &config.network, SystemClock.now_ms() / 1_000)?;
    println!("{}", if json { serde_json::to_string(&exported)? } else { exported.to_string() });
    Ok(())
}

fn list_faults(source: &Source, json: bool) -> anyhow::Result<ExitCode> {
    let state_dir = source.load()?.state_dir;
    let listed = RecordFile::list(&state_dir)?;
    let mut out = BufWriter::new(io::stdout().lock());
    if !json {
        writeln!(out, "{:>8}  {:<9}  {:<42}  {:>6}  {:<9}  file", "slot", "fault", "operator", "set", "proof")?;
    }
    for RecordFile { name: file, record: evidence, proven } in &listed {
        let proof = match (evidence, proven) {
            (Err(error), _) => error.to_string(),
            (_, Err(error)) => error.to_string(),
            (Ok(_), Ok(())) => "good".to_owned(),
        };
        if json {
            let line = serde_json::json!({ "file": file, "evidence": evidence.as_ref().ok(), "proof": proof });
            writeln!(out, "{line}")?;
            continue;
        }
        match evidence {
            Ok(fault) => writeln!(
                out,
                "{:>8}  {:<9}  {:<42}  {:>6}  {proof:<9}  {file}",
                fault.slot,
                fault.label(),
                fault.operator,
                fault.set_id
            )?,
            Err(_) => writeln!(out, "{:>8}  {:<9}  {:<42}  {:>6}  {proof:<9}  {file}", "", "", "", "")?,
        }
    }
    if !json {
        writeln!(out, "{} faults, in {}", listed.len(), state_dir.join("evidence").display())?;
    }
    out.flush()?;
    let all_proven = listed.iter().all(|listed| listed.proven.is_ok());
    Ok(if all_proven { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Reads the ledger, which belongs to one key. An aggregator's address is public, so its ledger can be listed by a user
/// who may not read the key.
async fn read_tasks(config: &AggregatorConfig) -> anyhow::Result<Vec<TaskRecord>> {
    let domain = config.domain().ok_or(node::StartError::NoTarget)?;
    let list_for =
        |submitter| ledger::list(&config.state_dir, &ledger::identity(&config.network.name, &domain, submitter));
    if config.standby.rank != 0 {
        return Ok(list_for(config.announced_submitter().await?.address())?);
    }
    match list_for(config.network.aggregator) {
        Err(error @ LedgerError::Store(StoreError::Foreign { .. })) => {
            config.adopt_announcement().await;
            Ok(config.network.aggregators(0).into_iter().find_map(|later| list_for(later).ok()).ok_or(error)?)
        }
        listed => Ok(listed?),
    }
}

fn list_ledger(source: &Source, json: bool) -> anyhow::Result<()> {
    let config = source.load()?;
    let tasks = tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(read_tasks(&config))?;
    let mut out = BufWriter::new(io::stdout().lock());
    if json {
        for task in &tasks {
            writeln!(out, "{}", serde_json::to_string(task)?)?;
        }
        out.flush()?;
        return Ok(());
    }
    let width = |least: usize, cell: fn(&TaskRecord) -> String| {
        tasks.iter().map(|task| cell(task).len()).fold(least, usize::max)
    };
    let slot_width = width(8, |task| task.slot.to_string());
    let occurrence_width = width(14, |task| task.occurrence.to_string());
    let state_width = width(11, |task| task.state.label().to_owned());
    writeln!(
        out,
        "{:>slot_width$}  {:>occurrence_width$}  {:<16}  {:<18}  {:<state_width$}  detail",
        "slot", "occurrence", "batch", "operation", "state"
    )?;
    for task in &tasks {
        writeln!(
            out,
            "{:>slot_width$}  {:>occurrence_width$}  {:<16}  {:<18}  {:<state_width$}  {}",
            task.slot,
            task.occurrence.to_string(),
            task.batch.to_string(),
            &task.user_op_hash.to_string()[..18],
            task.state.label(),
            detail(task)
        )?;
    }
    writeln!(out, "{} tasks", tasks.len())?;
    out.flush()?;
    Ok(())
}

fn detail(task: &TaskRecord) -> String {
    match &task.state {
        TaskState::Proposed | TaskState::Certified | TaskState::Submitted => String::new(),
        TaskState::Executed { tx } | TaskState::Superseded { tx } => tx.to_string(),
        TaskState::Rejected { reason } | TaskState::FailedOnChain { reason } | TaskState::Expired { reason } => {
            reason.clone()
        }
    }
}
