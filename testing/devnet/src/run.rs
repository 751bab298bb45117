//! A run from beginning to end.

use std::cell::RefCell;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use ditto_protocol::clock::{Clock, Slot, SlotClock, SystemClock};
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::congestion::{Builder, Pool, Submissions};
use crate::keys::{Role, Seed};
use crate::options::Options;
use crate::process::Children;
use crate::ramp::Step;
use crate::report::Report;
use crate::restaking::{Pays, Restaking};
use crate::setup::growth::Growth;
use crate::setup::operators::Conduct;
use crate::setup::workflows::{self, Window};
use crate::setup::{self, Network};
use crate::targets::Targets;
use crate::transactions::Sender;
use crate::vaults::setup::Vaults;
use crate::vaults::watch::VaultsWatch;
use crate::watch::Watch;
use crate::{age, anvil, author, delegator, directory, endpoint, faults, fit, new_operator, nodes, summary, vaults};

/// Seconds from choosing the first counted slot to its pin: time to publish the workflows, and for the operators to
/// see them.
const LEAD_SECONDS: u64 = 4;
/// Further seconds on an aged network, whose chain catches up and whose nodes start after the publication.
const AGED_LEAD_SECONDS: u64 = 20;
/// Block gas to allow for each publication. Includes a margin, because some are awaited before others are sent.
const GAS_PER_PUBLISHED: u64 = 2_400_000;
/// Anvil and the operators handle no more publications in a second, however large blocks are.
const MOST_PUBLISHED_PER_SECOND: u64 = 80;

/// Most slots to wait for a lying operator's election. With four operators, this fails in one run of a thousand.
const MAX_SLOTS_TO_ELECTION: u64 = 24;

/// The result of running a network.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// It was only set up.
    SetUp,
    /// It made its counted slots.
    Report(Box<Report>),
    /// Its number of workflows grew step by step.
    Grown(Vec<Step>),
}

impl Outcome {
    fn ok(&self) -> bool {
        !matches!(self, Self::Report(report) if !report.ok)
    }
}

/// Runs the devnet; `true` when every due occurrence was executed exactly once.
///
/// # Errors
/// When the network could not be started or observed. The error names the logs to check.
pub async fn run(options: Options) -> anyhow::Result<bool> {
    let options = if options.fit_slots { fit::slots(options) } else { options };
    Ok(network(&options).await?.ok())
}

/// Runs one network from beginning to end.
///
/// # Errors
/// When it could not be started or observed. The error names the logs to check.
pub async fn network(options: &Options) -> anyhow::Result<Outcome> {
    let (dir, keep_dir) = directory::prepare(options)?;
    let mut children = Children::default();
    if options.chain_first {
        children.give_way("operator");
    }
    // The run's result, kept in case the run is interrupted afterwards.
    let reported = RefCell::new(None);
    let outcome = tokio::select! {
        outcome = drive(options, &dir, &mut children, &reported) => outcome,
        () = interrupted() => reported.take().context("interrupted"),
    };
    children.end().await;
    match &outcome {
        Ok(outcome) if outcome.ok() && keep_dir => {}
        Ok(outcome) if outcome.ok() => {
            std::fs::remove_dir_all(&dir).with_context(|| format!("cannot remove {}", dir.display()))?;
        }
        _ => eprintln!("Configurations and logs of this run are in {}", dir.display()),
    }
    outcome
}

/// The steps of a run, in order.
async fn drive(
    options: &Options,
    dir: &Path,
    children: &mut Children,
    reported: &RefCell<Option<Outcome>>,
) -> anyhow::Result<Outcome> {
    let say = Progress { quiet: options.quiet, began: Instant::now() };
    let chain = anvil::start_aged(children, options.anvil.as_deref(), dir, options.age_days).await?;
    chain.set_block_gas(options.block_gas).await?;
    say.step(&format!("chain {} answers at {}", anvil::CHAIN_ID, chain.url));

    let mut network = setup::prepare(chain, options).await?;
    let (operators, accounts) = (network.operators.len(), network.accounts.len());
    say.step(&format!("contracts deployed; {operators} operators registered with proven keys, and a set of them"));
    let mut restaking = None;
    let mut delegating = None;
    if options.has_stake() {
        (restaking, delegating) = restake(options, dir, children, &mut network).await?;
        say.step("a second chain has the operators' stake, which is the only source of voting power from now on");
    }
    say.step(&format!("{accounts} smart accounts created, each with a deposit and one session"));
    let mut vaults = match options.vaults {
        0 => None,
        _ => Some(vaults::setup::prepare(&network, options).await?),
    };
    if let Some(vaults) = &vaults {
        say.step(&describe_vaults(vaults.vaults.len(), vaults.entry_point));
    }
    publish_watchers(options, &mut network, &say).await?;
    if options.setup_only {
        let window = window(options, &network);
        let published = workflows::publish(&mut network, window).await?;
        say.step(&format!("{} workflows published; no nodes are started (--setup-only)", published.len()));
        return Ok(Outcome::SetUp);
    }

    let mut aged = None;
    if let Some(days) = options.age_days {
        let window = window(options, &network);
        aged = Some((window, workflows::publish(&mut network, window).await?));
        age::catch_up(&network.chain).await?;
        say.step(&format!("{days} days have passed since the workflows were published"));
    }
    let _endpoint = imperfect_endpoint(options, &mut network).await?;
    let _remote = crate::remote::move_away(&mut network, options).await?;
    let entry_point = vaults.as_ref().map(|vaults| vaults.entry_point);
    if options.congestion.full_chain.is_some() {
        network.pool = Some(Pool::start(&network.chain.url, options.congestion.pool_limit).await?);
    }
    let nodes = nodes::start(children, options, dir, &network, entry_point)?;
    let _scraped = options.targets.as_deref().map(|path| Targets::write(path, &nodes)).transpose()?;
    nodes::ready(children, &nodes, Duration::from_secs(options.ready_seconds)).await?;
    say.step(&format!("1 aggregator and {operators} operators are ready, each a process of its own"));

    // Only now: from their publication on workflows are due, and every slot counts.
    let (window, published) = match aged {
        Some(aged) => aged,
        None => {
            let window = starting_with_a_liar(&network, window(options, &network)).await?;
            (window, workflows::publish(&mut network, window).await?)
        }
    };
    say.step(&format!("{} workflows published, in operations that the accounts' owners signed", published.len()));
    let ready_at = SystemClock.now_ms() / 1_000;

    let watched = match &mut vaults {
        Some(vaults) => Some(schedule_vaults(options, &network, vaults, window, &say).await?),
        None => None,
    };
    if options.block_seconds > 1 {
        network.chain.mine_aligned(options.block_seconds).await?;
    }
    let watch = Watch::new(options, &network, &nodes, window, &published)?;
    let mut watch = watch.with_stake(restaking).with_vaults(watched);
    let submissions = count_slots(options, &network, window.first, watch.run(children)).await?;
    if let Some(steps) = watch.steps() {
        return Ok(Outcome::Grown(steps));
    }
    let mut report = watch.report().await?;
    watch.explain(&mut report, dir, ready_at);
    if let Some(submissions) = submissions {
        say.line(&format!("\n{submissions}"));
        report.ok = submissions.ok() && report.executed_twice == 0 && report.lost == 0;
    }
    if let Some(builder) = &network.builder {
        let (is_private, line) = crate::private::check(&network.chain, network.demo.counter, builder).await?;
        say.line(&format!("\n{line}"));
        report.ok &= is_private;
    }
    report.aggregator = watch.audit(children, &nodes::bin_dir(options)?, dir)?;
    report.ok &= report.aggregator.as_ref().is_none_or(|audit| audit.decided_twice == 0);
    write(options, &report)?;
    say.line(&if options.brief { summary::brief(&report) } else { summary::table(&report) });
    let outcome = Outcome::Report(report.into());
    let _second_targets = if options.second_target {
        let (report, targets) = crate::second_target::run(children, options, dir, &network).await?;
        say.line(&report);
        targets
    } else {
        None
    };
    if options.keep {
        reported.replace(Some(outcome.clone()));
        stay(options, &network, &nodes, dir, children, delegating.as_deref()).await?;
    }
    Ok(outcome)
}

/// Publishes the idle workflows, which an old network has by default.
async fn publish_watchers(options: &Options, network: &mut Network, say: &Progress) -> anyhow::Result<()> {
    let watchers = options.watchers.unwrap_or(options.age_days.map_or(0, |_| options.workflows));
    if watchers > 0 {
        setup::watchers::publish(network, watchers).await?;
        say.step(&format!("{watchers} watchers published: conditions, event triggers and scripts with nothing to do"));
    }
    Ok(())
}

fn describe_vaults(count: usize, at: alloy::primitives::Address) -> String {
    format!(
        "{count} vaults, one of which follows a curator, and the DittoEntryPoint {at} with the operators as executors"
    )
}

/// Registers the vaults' workflows for the counted slots, and watches them.
async fn schedule_vaults(
    options: &Options,
    network: &Network,
    vaults: &mut Vaults,
    window: Window,
    say: &Progress,
) -> anyhow::Result<VaultsWatch> {
    let plans = vaults.schedule(network, window).await?;
    let (owner, at) = (vaults.owner(), vaults.entry_point);
    say.step(&format!(
                "{} vaults registered their workflows. What each does next, and what it has paid:\n  ditto-operator workflow list \
                 --owner {owner} --node-url {} --contract-addr {at}",
                plans.len(),
                network.chain.url
            ));
    let kill_at = options.kill_executor_at.map(|index| network.config.schedule().start_seconds(window.first + index));
    VaultsWatch::start(network, vaults.entry_point, plans, kill_at).await
}

/// Starts L1. Returns it if the run reports on stake, and the instructions for a delegator if the network stays.
async fn restake(
    options: &Options,
    dir: &Path,
    children: &mut Children,
    network: &mut Network,
) -> anyhow::Result<(Option<Restaking>, Option<String>)> {
    let mut delegating = None;
    let reports = options.move_stake_at.is_some() || options.byzantine > 0;
    // L1 pays stakers only in a run that covers the operators' whole life cycle, because it loads their nodes.
    let pays = Pays { operators: reports, stakers: options.move_stake_at.is_some() && options.byzantine > 0 };
    let started = start_stake(options, dir, children, network, pays).await?;
    if options.keep {
        let staker = Seed::new(&options.seed).ecdsa(Role::Staker, 0)?;
        delegating = Some(delegator::introduce(&delegator::prepare(&started, network, &staker).await?));
    }
    Ok((reports.then_some(started), delegating))
}

/// Starts L1, and gives the network's operators their `[stake]` table.
pub(crate) async fn start_stake(
    options: &Options,
    dir: &Path,
    children: &mut Children,
    network: &mut Network,
    pays: Pays,
) -> anyhow::Result<Restaking> {
    let governance = Seed::new(&options.seed).ecdsa(Role::Governance, 0)?;
    let mut governance = Sender::funded(&network.chain, governance).await?;
    let program = options.anvil.as_deref();
    let started = Restaking::start(children, program, dir, &mut governance, network, pays, options.unbonding_blocks);
    let started = network.chain.automining(started).await?;
    network.stake = Some(started.table());
    Ok(started)
}

/// Waits for `watching`, while it builds a full chain's blocks and changes the state that watchers read.
async fn count_slots(
    options: &Options,
    network: &Network,
    first: u64,
    watching: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<Option<Submissions>> {
    let stop = CancellationToken::new();
    let building = async {
        let Some(pool) = &network.pool else { return Ok(None) };
        let spike_at =
            options.congestion.fee_spike_at.map(|index| network.config.schedule().start_seconds(first + index));
        let builder = Builder::new(network.chain.clone(), pool, options.congestion, network.contracts.entry_point);
        AbortOnDropHandle::new(tokio::spawn(builder.run(options.block_seconds, spike_at, stop.clone())))
            .await?
            .map(Some)
    };
    // A full chain has no room for these transactions.
    let touched = options.watchers.filter(|_| network.pool.is_none()).unwrap_or(0);
    let touching = async { stop.run_until_cancelled(setup::watchers::touch(network, touched)).await.transpose() };
    let (submissions, ..) = tokio::try_join!(building, touching, async { watching.await.map(|()| stop.cancel()) })?;
    Ok(submissions)
}

/// Gives nodes and users an endpoint with the requested faults. The devnet's own connection stays direct.
async fn imperfect_endpoint(options: &Options, network: &mut Network) -> anyhow::Result<Option<endpoint::Endpoint>> {
    if options.endpoint == endpoint::Faults::default() {
        return Ok(None);
    }
    let endpoint = endpoint::start(&network.chain.url, options.endpoint).await?;
    network.chain.url.clone_from(&endpoint.url);
    Ok(Some(endpoint))
}

/// Writes the report, if one is wanted.
///
/// # Errors
/// When it cannot be written.
pub fn write(options: &Options, report: &impl Serialize) -> anyhow::Result<()> {
    let Some(path) = &options.report else { return Ok(()) };
    let text = serde_json::to_string_pretty(report).context("cannot serialise the report as JSON")?;
    std::fs::write(path, text + "\n").with_context(|| format!("cannot write the report {}", path.display()))
}

/// Shows where everything is, and stays until Ctrl-C or until a process ends by itself.
async fn stay(
    options: &Options,
    network: &Network,
    nodes: &nodes::Nodes,
    dir: &Path,
    children: &mut Children,
    delegating: Option<&str>,
) -> anyhow::Result<()> {
    println!("The network stays up; Ctrl-C ends it.\n");
    println!("  {:<14} {}", "RPC", network.chain.url);
    for node in nodes.all() {
        println!("  {:<14} {http}/metrics  {http}/health/ready  {http}/status", node.name, http = node.http);
    }
    println!("  {:<14} {}  (they stay)", "files and logs", dir.display());
    let governance = Seed::new(&options.seed).ecdsa(Role::Governance, 0)?;
    // Governance grants power only if power does not follow stake.
    let governance = (!options.has_stake()).then_some(&governance);
    println!("\n{}", new_operator::introduce(network, governance, dir)?);
    if let Some(delegating) = delegating {
        println!("\n{delegating}");
    }
    let page = nodes.operators.iter().find_map(|node| node.authors.as_deref());
    println!("\n{}", author::introduce(network, dir, page).await?);
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        children.all_run([anvil::NAME])?;
    }
}

pub(crate) fn window(options: &Options, network: &Network) -> Window {
    let clock = SlotClock::new(network.config.schedule(), Arc::new(SystemClock));
    let published = options.workflows + options.vaults;
    let per_second = (options.block_gas / GAS_PER_PUBLISHED).clamp(1, MOST_PUBLISHED_PER_SECOND);
    // A machine that needs longer slots also needs longer to publish.
    let lead = if options.fit_slots { LEAD_SECONDS.max(2 * options.slot_seconds) } else { LEAD_SECONDS };
    let lead = lead + network.pin_lag_seconds + published / per_second;
    let lead = lead + options.age_days.map_or(0, |_| AGED_LEAD_SECONDS);
    let earliest = clock.now_ms() + lead * 1_000;
    let first: Slot = clock.schedule().slot_at_ms(earliest).unwrap_or_default() + 1;
    let burst = options.overload.then(|| Growth::burst(options.workflows, options.slots));
    let growth = options.find_limit.then(|| Growth::to(options.workflows)).or(burst);
    let slots = growth.map_or(options.slots, |growth| growth.steps() * growth.slots);
    Window { first, slots, open_ended: options.keep, growth }
}

/// Starts the counted slots at one for which a liar is elected, so that a short run includes its punishment.
async fn starting_with_a_liar(network: &Network, window: Window) -> anyhow::Result<Window> {
    let lies = |name: &String| network.operators.iter().any(|one| one.conduct == Conduct::Lying && one.name() == *name);
    if network.stake.is_none() || !network.operators.iter().any(|one| one.conduct == Conduct::Lying) {
        return Ok(window);
    }
    for first in window.first..window.first + MAX_SLOTS_TO_ELECTION {
        if faults::performers(network, first).await?.first().is_some_and(lies) {
            return Ok(Window { first, ..window });
        }
    }
    Ok(window)
}

pub(crate) async fn interrupted() {
    let terminate = async {
        match signal(SignalKind::terminate()) {
            Ok(mut signal) => drop(signal.recv().await),
            Err(_) => std::future::pending().await,
        }
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        () = terminate => {}
    }
}

/// Prints progress, with the seconds since the start.
struct Progress {
    quiet: bool,
    began: Instant,
}

impl Progress {
    fn step(&self, text: &str) {
        if !self.quiet {
            println!("{:6.1} s  {text}", self.began.elapsed().as_secs_f64());
        }
    }

    fn line(&self, text: &str) {
        if !self.quiet {
            println!("{text}");
        }
    }
}
