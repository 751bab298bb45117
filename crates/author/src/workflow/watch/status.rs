//! `workflow status`: shows when a workflow is due, how its last executions ended, and what prevents it from
//! running.

use alloy::primitives::{Address, B256, U256};
use anstream::println;
use clap::Args;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;
use ditto_protocol::task::WorkflowId;
use ditto_settlement::block_space::BlockSpace;
use serde::Serialize;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use super::attempt::{self, Attempt};
use super::chosen::Chosen;
use super::executions::{Ended, Execution};
use super::inspect::{self, Next, WorkflowStatus};
use super::nearby::Nearby;
use super::network::{Network, NetworkFlags};

use super::published::{self, Found, is_failing, times};
use super::session::{self, Opening};
use super::state::State;
use super::{diagnosis, governance, index, operator};
use crate::workflow::amount::Amount;
use crate::workflow::curators::following::Following;
use crate::workflow::decoder::Decoder;
use crate::workflow::describe;
use crate::workflow::feeds::FeedStatus;
use crate::workflow::nodes::{Block, RpcFlag};
use crate::workflow::notes::Notes;
use crate::workflow::outdated;
use crate::workflow::sponsor::Sponsor;
use crate::workflow::state;
use crate::workflow::units::{date, digits, maybe_digits};
use ditto_core::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use ditto_workflow::history::recent::Run;
use ditto_workflow::registry::triggers::Trigger;
use ditto_workflow::state::Store;

/// Columns before the text of an entry.
const INDENT: usize = 12;
/// Maximum number of announced versions that are tried, the next one first: each takes a second or two.
const TRIED: usize = 3;

#[derive(Args)]
pub struct StatusOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Node of another chain that the workflow reads
    #[arg(long, value_name = "CHAIN=URL")]
    pub rpc: Vec<RpcFlag>,
    /// Ask this operator why recent runs were not executed
    #[arg(long, env = "DITTO_OPERATOR_URL", value_name = "URL")]
    pub operator: Option<String>,
    /// Show this many of the last executions
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(0..=100))]
    pub last: u16,
    /// Do not try a run; report only what is on the chain
    #[arg(long)]
    pub no_run: bool,
    /// Print everything as JSON
    #[arg(long)]
    pub json: bool,
}

/// A workflow's state in the report.
#[derive(Debug, Serialize)]
pub struct Status {
    /// Its number.
    pub workflow: WorkflowId,
    /// Its author's name for it, if known.
    pub name: Option<String>,
    /// Its state.
    pub state: State,
    /// The account for which it acts.
    pub account: Address,
    /// keccak256 of its code.
    pub code_hash: B256,
    /// The key of its session.
    pub session_key: Address,
    /// Whether the session is there, also if it is paused.
    pub session_open: bool,
    /// When it ends by itself, in Unix seconds, if it does.
    pub session_until: Option<u64>,
    /// Its triggers and limits, as text.
    pub triggers: Vec<String>,
    /// Its feeds, and whether they have values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub feeds: Vec<FeedStatus>,
    /// The first and last second of its validity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_after: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<u64>,
    /// The next dates, if the clock alone decides.
    pub next: Vec<Next>,
    /// Whether the clock alone decides.
    #[serde(skip)]
    pub by_clock: bool,
    /// The number of its executions.
    pub executed: u64,
    /// The last of them, the newest first.
    pub executions: Vec<Execution>,
    /// The number of executions by the versions that it continues. They count for `count` and `interval`.
    pub executed_earlier: u64,
    /// The last of them, the newest first.
    pub earlier_executions: Vec<Execution>,
    /// The number of operations that only saved state, re-armed a crossing or discarded events.
    pub uncounted: u64,
    /// Its state as the stored JSON text, if it has saved one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved_state: Option<String>,
    /// Whether its crossing can fire, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub armed: Option<bool>,
    /// The run that it missed since its last execution, and why; only checked with a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<String>,
    /// Why due runs may have to wait, if the chain is congested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub congestion: Option<String>,
    /// The problems that prevent it from running.
    pub hindrances: Vec<String>,
    /// The result of a dry run now; `None` without a dry run.
    #[serde(rename = "run")]
    pub attempt: Option<Attempt>,
    /// The reason why the dry run was not possible.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tried: Option<String>,
    /// An operator's report on its latest runs, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub runs: Vec<Run>,
    /// That operator's failing readiness checks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failing_checks: Vec<String>,
    /// Governance's pending changes, and reasons why this report may be incomplete.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The account's deposit at the EntryPoint, in wei.
    #[serde(serialize_with = "digits")]
    pub deposit_wei: U256,
    /// The account's own balance, in wei.
    #[serde(serialize_with = "digits")]
    pub balance_wei: U256,
    /// The paymaster that pays instead of the account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Sponsor>,
    /// The curator whose code and policy it follows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follows: Option<Following>,
    /// Number of further runs that they pay for, at the cost of the last ones.
    #[serde(serialize_with = "maybe_digits")]
    pub runs_left: Option<U256>,
}

impl Status {
    pub(crate) fn add_report(&mut self, report: operator::Report) {
        if self.state == State::Active {
            self.hindrances.extend(report.problems());
        }
        (self.runs, self.failing_checks) = (report.runs, report.failing_checks);
    }

    pub(crate) fn is_failing(&self) -> bool {
        is_failing(self.state, &self.hindrances) || (self.state == State::Active && self.missed.is_some())
    }
}

/// Reads and prints the state, and returns whether nothing prevents the workflow from running.
///
/// # Errors
/// When there is no such workflow, or the endpoint does not respond.
pub async fn run(options: &StatusOptions) -> anyhow::Result<bool> {
    // The run's own report contains its details.
    tracing_subscriber::registry().with(Notes::default()).try_init().ok();
    let network = Network { operator: options.operator.clone(), ..options.network.open().await? };
    let id = options.id.id(&network).await?;
    let nearby = Nearby::of(&options.network);
    let nodes = (!options.no_run).then_some(&options.rpc);
    let runs = async {
        match &options.operator {
            Some(url) => operator::report(url, id).await.map(Some),
            None => Ok(None),
        }
    };
    let (status, runs) = tokio::join!(inspect_with_names(&network, id, options.last.into(), &nearby, nodes), runs);
    let (mut status, known) = status?;
    if let Some(mut report) = runs? {
        report.explain(&network, id, (status.account, status.session_key), &known).await;
        status.add_report(report);
    }
    status.warnings.extend(index::pruning_warning(&network).await);
    status.warnings.extend(governance::read(&network).await.iter().flat_map(governance::describe));
    status.warnings.extend(governance::faults(&network).await);
    let residence = super::residence::Residence::of(&network, status.account).await;
    status.warnings.extend(residence.ok().and_then(|residence| residence.warning()).map(str::to_owned));
    let permissions =
        super::permissions::Permissions::read(&network, (status.account, status.session_key), known).await;
    if !status.state.is_over() && permissions.is_ok_and(|permissions| permissions.limits.rules.is_empty()) {
        status
            .warnings
            .push("its session has no limits on the chain, so only the operators check its policy".to_owned());
    }
    // A workflow that has finished is in a good state.
    let good = (status.hindrances.is_empty() && status.missed.is_none()) || status.state == State::Done;
    if options.json {
        println!("{}", serde_json::to_string_pretty(&status)?);
    } else {
        show(&network, &status);
    }
    Ok(good)
}

/// Reads a workflow. If endpoints besides the network's own are given, it also makes a dry run.
///
/// # Errors
/// When the workflow does not exist, or the endpoint does not respond.
pub async fn look(
    network: &Network,
    id: WorkflowId,
    last: usize,
    nearby: &Nearby,
    nodes: Option<&Vec<RpcFlag>>,
) -> anyhow::Result<Status> {
    Ok(inspect_with_names(network, id, last, nearby, nodes).await?.0)
}

/// Like [`look`], with the names that the workflow's code contains.
pub(crate) async fn inspect_with_names(
    network: &Network,
    id: WorkflowId,
    last: usize,
    nearby: &Nearby,
    nodes: Option<&Vec<RpcFlag>>,
) -> anyhow::Result<(Status, Decoder)> {
    let found = published::find(network, id).await?;
    let code = attempt::code(network, &found).await;
    let mut known = nearby.known.clone();
    if let Some(text) = code.as_ref().ok().and_then(|code| std::str::from_utf8(code).ok()) {
        known.learn_code(text);
    }
    let saved = saved_state(network, &found).await;
    let mut follows = Following::of_workflow(network, &found).await;
    let mut status = inspect::at(network, found, last, &known).await?;
    status.hindrances.extend(saved.as_ref().err().map(ToString::to_string));
    status.hindrances.extend(diagnosis::last_revert(&status));
    let nodes = nodes.filter(|_| !status.state.is_over());
    for next in follows.iter_mut().flat_map(|follows| &mut follows.announced).take(TRIED) {
        let Some(nodes) = nodes else { break };
        match later(network, &status.found, next.from, nodes).await {
            Ok(attempt) => next.attempt = Some(attempt),
            Err(error) => next.not_tried = Some(format!("{error:#}")),
        }
    }
    let attempt = match (nodes, &code) {
        (Some(nodes), Ok(code)) => Some(diagnosis::current_attempt(network, &status, code, nodes).await),
        (Some(_), Err(error)) => Some(Err(anyhow::anyhow!("{error:#}"))),
        (None, _) => None,
    };
    let missed = match nodes {
        Some(nodes) => diagnosis::missed(network, &status, nodes).await,
        None => None,
    };
    let feeds = match status.state.is_over() {
        true => Vec::new(),
        false => FeedStatus::of(&status.found.for_operators(), network.rpc.chain(), network.operator.as_deref()).await,
    };
    status.hindrances.extend(feeds.iter().filter_map(FeedStatus::problem));
    let at = (network.block.hash, network.block.timestamp);
    let warnings = match status.state.is_over() {
        true => Vec::new(),
        false => outdated::warnings(&network.rpc, at, &status.found.workflow.triggers, &status.found.options()).await,
    };
    let space = BlockSpace::read(&network.rpc, (network.block.number, network.block.hash).into()).await;
    let congestion = space.ok().and_then(|space| space.congestion());
    let saved_state = saved.unwrap_or_default();
    Ok((
        Status {
            saved_state,
            feeds,
            follows,
            missed,
            congestion,
            warnings,
            ..assemble(network, status, &known, nearby, attempt)
        },
        known,
    ))
}

async fn saved_state(network: &Network, found: &Found) -> anyhow::Result<Option<String>> {
    if !found.options().state {
        return Ok(None);
    }
    let store = Store { registry: network.contracts.registry, session_key: found.workflow.sessionKey };
    Ok(state::text(&state::read(&network.rpc, network.block.hash, found.workflow.account, store).await?))
}

/// Dry-runs the curator's version that is in force at a later time, so that the owner can preview it.
async fn later(network: &Network, found: &Found, time: u64, nodes: &[RpcFlag]) -> anyhow::Result<Attempt> {
    let network = &Network { block: Block { timestamp: time, ..network.block }, ..network.clone() };
    let policy = match &found.session {
        Some(session) => published::policy_of(network, session.policyHash).await?,
        None => None,
    };
    let found = Found { policy, ..found.clone() };
    let code = attempt::code(network, &found).await?;
    attempt::attempt(network, &found, &code, nodes, None).await
}

fn assemble(
    network: &Network,
    status: WorkflowStatus,
    known: &Decoder,
    nearby: &Nearby,
    attempt: Option<anyhow::Result<Attempt>>,
) -> Status {
    let (runs_left, next) = (status.runs_left(), status.next(network, 3));
    let (uncounted, armed) = (status.uncounted.count, network.schedule.and(status.is_armed()));
    let WorkflowStatus {
        found, state, executed, executions, executed_earlier, earlier, hindrances: mut blockers, ..
    } = status;
    let (attempt, not_tried) = match attempt {
        Some(Ok(attempt)) => (Some(attempt), None),
        Some(Err(error)) => (None, Some(format!("{error:#}"))),
        None => (None, None),
    };
    if let Some(attempt) = attempt.as_ref().filter(|attempt| attempt.tells) {
        blockers.extend(attempt.problems.iter().cloned());
    }
    let (after, until) = found.window();
    let open = |session: &&Session| Opening::of(session, network.block.timestamp).goes_on();
    let session = found.session.as_ref().filter(open);
    Status {
        workflow: found.id,
        name: nearby.name(&found),
        state,
        account: found.workflow.account,
        code_hash: found.workflow.codeHash,
        session_key: found.workflow.sessionKey,
        session_open: session.is_some(),
        session_until: session.map(|session| session.validUntil.to::<u64>()).filter(|end| *end != 0),
        triggers: describe::with_feeds(describe::all_published(&found.workflow, known), &found.options()),
        feeds: Vec::new(),
        valid_after: (after != 0).then_some(after),
        valid_until: (until != 0).then_some(until),
        next,
        by_clock: found.options().feed_triggers.is_empty()
            && found.triggers().is_ok_and(|triggers| !triggers.iter().any(Trigger::reads_a_chain)),
        executed,
        executions,
        executed_earlier,
        earlier_executions: earlier,
        uncounted,
        saved_state: None,
        armed,
        missed: None,
        congestion: None,
        hindrances: blockers,
        attempt,
        not_tried,
        runs: Vec::new(),
        failing_checks: Vec::new(),
        warnings: Vec::new(),
        deposit_wei: found.deposit,
        balance_wei: found.balance,
        paymaster: found.paymaster,
        follows: None,
        runs_left,
    }
}

fn show(network: &Network, status: &Status) {
    let style = if status.is_failing() {
        BAD
    } else if status.state == State::Active {
        GOOD
    } else {
        WARNING
    };
    let name = status.name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
    println!(
        "{BOLD}workflow {}{name}{BOLD:#} is {style}{}{style:#}",
        status.workflow,
        status.state.label(status.is_failing())
    );
    entry("account", &status.account.to_string());
    entry("code", &status.code_hash.to_string());
    for (index, trigger) in status.triggers.iter().enumerate() {
        entry(if index == 0 { "due" } else { "and" }, trigger);
    }
    status.feeds.iter().for_each(|feed| entry("feed", &feed.in_words()));
    let window = (status.valid_after.unwrap_or_default(), status.valid_until.unwrap_or_default());
    describe::window(window).into_iter().for_each(|words| entry("valid", &words));
    let dates: Vec<String> = status.next.iter().map(|next| date(next.at.unsigned_abs())).collect();
    match status.state {
        State::Active | State::Waiting if dates.is_empty() && status.by_clock => {
            entry("next", &format!("{WARNING}not once within a year{WARNING:#}"));
        }
        State::Active | State::Waiting if dates.is_empty() => {
            let cause = if status.feeds.is_empty() { "chain state" } else { "its triggers" };
            entry("next", &format!("depends on {cause}: the schedule alone gives no date"));
        }
        State::Active | State::Waiting => entry("next", &dates.join(", ")),
        _ => {}
    }
    match network.schedule {
        Some(_) if status.executed == 0 => entry("executed", "never yet"),
        Some(_) => entry("executed", &times(status.executed)),
        None => entry("executed", "not known without the network's slots ([network])"),
    }
    for execution in &status.executions {
        println!("{:INDENT$} {}", "", hanging(&ending(execution), INDENT + 1));
    }
    if status.executed_earlier > 0 {
        entry("before", &format!("{} by the versions that it continues", times(status.executed_earlier)));
    }
    for execution in &status.earlier_executions {
        let text = format!("{} {DIM}(workflow {}){DIM:#}", ending(execution), execution.workflow);
        println!("{:INDENT$} {}", "", hanging(&text, INDENT + 1));
    }
    if status.uncounted > 0 {
        entry("uncounted", &format!("{}, only to save state, re-arm or discard events", times(status.uncounted)));
    }
    if let Some(saved) = &status.saved_state {
        entry("state", saved);
    }
    match status.armed.filter(|_| !status.state.is_over()) {
        Some(true) => entry("crossing", "armed: it acts when the condition holds"),
        Some(false) => entry("crossing", "fired: it waits for the value to return"),
        None => {}
    }
    if let Some(missed) = &status.missed {
        entry("missed", &format!("{BAD}{missed}{BAD:#}"));
    }
    if let Some(congestion) = &status.congestion {
        entry("chain", &format!("{WARNING}{congestion}{WARNING:#}"));
    }
    let left = status.runs_left.map_or_else(String::new, |left| match left {
        left if left > U256::from(1_000_000) => ": enough for more than a million runs".to_owned(),
        left => format!(": enough for about {left} runs at the present fee"),
    });
    let (deposit, balance) = (Amount(status.deposit_wei).rounded(), Amount(status.balance_wei).rounded());
    let has = match status.paymaster {
        Some(Sponsor { address, deposit_wei }) => {
            format!("paymaster {address} pays, from a deposit of {} at the EntryPoint", Amount(deposit_wei).rounded())
        }
        None => format!("a deposit of {deposit} at the EntryPoint, and {balance} of its own"),
    };
    entry("gas", &format!("{has}{left}"));
    let (end, now) = (status.session_until, network.block.timestamp);
    let session = match status.session_open {
        true => session::in_words(status.state, end, now, (status.workflow, &network.flags)),
        false => "closed: operators cannot act under it".into(),
    };
    entry("session", &session);
    if let Some(follows) = &status.follows {
        entry("follows", &follows.in_words());
        if let Some(withdrawal) = follows.withdrawal() {
            entry("mind", &format!("{WARNING}{withdrawal}{WARNING:#}"));
        }
        let leave = format!("`ditto-operator workflow cancel {}{}`", status.workflow, network.flags);
        for (next, change) in follows.announced.iter().zip(follows.changes(&leave)) {
            entry("changes", &format!("{WARNING}{change}{WARNING:#}"));
            let tried = next.attempt.as_ref().map(Attempt::in_words);
            let not = next.not_tried.as_ref().map(|why| format!("a dry run was not possible: {why}"));
            if let Some(text) = tried.or(not) {
                entry("", &format!("version {} tried: {text}", next.version));
            }
            for problem in next.attempt.iter().flat_map(|attempt| &attempt.problems) {
                entry("", &format!("{BAD}{problem}{BAD:#}"));
            }
        }
    }
    match (&status.attempt, &status.not_tried) {
        (Some(attempt), _) => entry("tried", &attempt.in_words()),
        (None, Some(why)) => entry("tried", &format!("{WARNING}a dry run was not possible{WARNING:#}: {why}")),
        (None, None) => {}
    }
    status.attempt.iter().flat_map(|attempt| &attempt.watching).for_each(|line| entry("idle", line));
    for (index, run) in status.runs.iter().enumerate() {
        let reason = run.reason.as_deref().map_or_else(String::new, |reason| format!(": {reason}"));
        let text = format!("{} {}{reason}", date(run.at), run.state.replace('_', " "));
        // Text from the network must not control the terminal.
        let text: String = text.chars().filter(|c| !c.is_control()).collect();
        entry(if index == 0 { "operator" } else { "" }, &text);
    }
    let tried = status.attempt.as_ref();
    for problem in tried.filter(|attempt| !attempt.tells).into_iter().flat_map(|attempt| &attempt.problems) {
        entry("", problem);
    }
    for warning in tried.into_iter().flat_map(|attempt| &attempt.warnings).chain(&status.warnings) {
        entry("mind", &format!("{WARNING}{warning}{WARNING:#}"));
    }
    if status.hindrances.is_empty() {
        let (style, verdict) = match tried {
            _ if status.missed.is_some() => (BAD, "its last due run has not executed: see `missed` above"),
            _ if status.feeds.iter().any(|feed| feed.state != "current") => {
                (WARNING, "it runs only with signed values: see `feed` above")
            }
            Some(attempt) if attempt.has_broken_condition => {
                (WARNING, "it does not run while its condition has no value")
            }
            Some(attempt) if !attempt.works => (WARNING, "if it were due now, it would fail as shown above"),
            Some(_) => (GOOD, "nothing prevents it from running"),
            None => (GOOD, "according to the chain, nothing prevents it from running"),
        };
        entry("stands", &format!("{style}{verdict}{style:#}"));
    }
    for blocker in &status.hindrances {
        let style = if status.state == State::Done { DIM } else { BAD };
        entry("stands", &format!("{style}{blocker}{style:#}"));
    }
    let (id, flags) = (status.workflow, &network.flags);
    match status.state {
        State::Paused => println!("\n{DIM}resume:{DIM:#}   ditto-operator workflow resume {id}{flags} --key FILE"),
        state if !state.is_over() => {
            println!("\n{DIM}pause it:{DIM:#} ditto-operator workflow pause {id}{flags} --key FILE");
            println!("{DIM}stop it:{DIM:#}  ditto-operator workflow cancel {id}{flags} --key FILE");
        }
        _ => {}
    }
}

fn entry(name: &str, text: &str) {
    println!("  {DIM}{name:<9}{DIM:#} {}", hanging(text, INDENT));
}

fn ending(execution: &Execution) -> String {
    let due = date(execution.due);
    let paid = execution.cost_wei.map_or_else(String::new, |wei| format!(", for {} of gas", Amount(wei).rounded()));
    let suffix = execution.transaction.map_or_else(String::new, |hash| format!(" {DIM}{hash}{DIM:#}"));
    match execution.ended {
        Ended::Succeeded => format!("{due} {GOOD}succeeded{GOOD:#}{paid}{suffix}"),
        Ended::Reverted => {
            let reason = execution.reason.as_deref().unwrap_or("without saying why");
            format!("{due} {BAD}reverted{BAD:#}: {reason}{paid}{suffix}")
        }
        Ended::Unknown => format!("{due} executed; the node no longer has its result"),
    }
}
