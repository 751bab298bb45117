//! Everything that is known about a published workflow, with dry runs of its code.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;
use ditto_chain::{BlockSpace, RpcError};
use ditto_evaluator::{Code, Diagnostic, Severity, rendered};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Run;
use ditto_workflow::registry::triggers::Trigger;
use ditto_workflow::state::Store;
use serde::Serialize;

use crate::chain::cache::Cache;
use crate::chain::executions::Execution;
use crate::chain::feed_status::FeedStatus;
use crate::chain::following::Following;
use crate::chain::grant::GrantStatus;
use crate::chain::headroom::Headroom;
use crate::chain::inspect::{self, Next, WorkflowStatus};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Found, is_failing};
use crate::chain::read_error::ReadError;
use crate::chain::session_id::SessionId;
use crate::chain::sponsor::Sponsor;
use crate::chain::{operator, outdated, saved_state};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::describe;
use crate::model::due_dates::DueDates;
use crate::model::outcome::Attempt;
use crate::model::session::Opening;
use crate::model::state::State;
use crate::model::units::{digits, maybe_digits};
use crate::trial::assessment::{Assessment, Attempted, Memory, RunScript, Scope, ScriptRun, Verdict, assess};
use crate::trial::losses::{Losses, Search};
use crate::trial::overdue::Overdue;
use crate::trial::summary::{REPEATED, Summary};
use crate::trial::{attempt, followers};

/// Maximum number of announced versions that are tried, the next one first: each takes a second or two.
const MAX_PREVIEWS: usize = 3;
/// The findings of the assessment that the field `warnings` repeats.
const SHOWN_AS_WARNINGS: [Code; 3] = [Code::OldState, Code::WaitNotChosen, Code::Unconfirmed];

/// A workflow's state in the report.
#[derive(Debug, Serialize)]
pub(crate) struct Status {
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

/// A [`Status`], with what views need besides its JSON.
pub(crate) struct FullStatus {
    pub status: Status,
    pub verdict: Verdict,
    /// What could not be checked, whatever the verdict.
    pub failed_read: Option<Diagnostic>,
    /// Why an execution's result is unknown, if one is.
    pub unknown_result: Option<ReadError>,
    /// All of its findings.
    pub diagnostics: Vec<Diagnostic>,
    /// The names that the workflow's code contains.
    pub decoder: Decoder,
    pub grant: Option<GrantStatus>,
    pub dates: DueDates,
    pub losses: Losses,
    /// Whether its overdue run has expired, so that `losses` reports it.
    pub is_missed_for_good: bool,
    /// The further operations of its latest runs, by the slot of their first.
    pub continued: BTreeMap<Slot, Vec<Execution>>,
    /// Whether the dry run fails only because of a budget that renews before the next run.
    pub budget_renews: bool,
    /// `None` for a workflow that has ended.
    pub summary: Option<Summary>,
    pub headroom: Option<Headroom>,
    /// Its own tip, as text.
    pub tip: Option<String>,
}

impl FullStatus {
    /// Reads a workflow. If endpoints besides the network's own are given, it also makes a dry run.
    /// Skipped and expired work is searched in the last `searched_runs` runs. An `operator`'s report may be empty.
    pub(crate) async fn read(
        network: &Network,
        id: WorkflowId,
        last: usize,
        nearby: &Nearby,
        nodes: Option<&Vec<RpcFlag>>,
        searched_runs: usize,
        mut operator: operator::Report,
    ) -> anyhow::Result<Self> {
        let _cache = Cache::open(network);
        let found = published::find(network, id).await?;
        let code = published::code(network, &found).await;
        let mut decoder = nearby.known.clone();
        if let Some(text) = code.as_ref().ok().and_then(|code| std::str::from_utf8(code).ok()) {
            decoder.learn_code(text);
        }
        let saved = read_saved_state(network, &found).await;
        let mut follows = Following::of_workflow(network, &found).await;
        let mut status = inspect::at(network, found, last.max(REPEATED), &decoder).await?;
        status.confirm_transfers(network).await;
        let saved = match saved {
            Err(error) if error.is::<RpcError>() => return Err(error),
            saved => saved,
        };
        status.add_hindrances(saved.as_ref().err().map(|error| Code::SavedState.error(error.to_string())));
        let script = nodes.map(|_| attempt::for_assessment as RunScript);
        operator.explain(network, id, SessionId::from(&status.found.workflow), &decoder).await;
        let reported = &operator.problems();
        let scope =
            Scope { nodes: nodes.map_or(&[], Vec::as_slice), script, reported, ..Scope::new(network, &decoder) };
        let mut assessment = assess(&scope, &status, &mut Memory::default()).await;
        assessment.add_to(&mut status);
        // A workflow that has ended may have given up items too.
        let nodes_for_losses = nodes.map(Vec::as_slice);
        let nodes = if status.state.is_over() { None } else { nodes };
        if let (Some(follows), Some(nodes)) = (&mut follows, nodes) {
            preview_versions(network, &status.found, follows, nodes).await;
        }
        let tried = match (assessment.attempted.take(), nodes, &code) {
            (Some(attempted), ..) => Some(Ok(attempted)),
            (None, Some(nodes), Ok(code)) => Some(example_run(network, &status, code, nodes, &assessment).await),
            (None, Some(_), Err(error)) => Some(Err(anyhow::anyhow!("{error:#}"))),
            (None, None, _) => None,
        };
        let Assessment { verdict, overdue: missed, failed_read, summary, feeds, budgets_renew, .. } = assessment;
        let search =
            Search { runs: searched_runs, nodes: nodes_for_losses, names_items: true, is_overdue: missed.is_some() };
        let mut losses = Losses::read(network, &status, &decoder, search).await;
        if let (Some(progress), Some(Ok(tried))) = (&mut losses.progress, &tried)
            && tried.has_begun
        {
            progress.item_keys = tried.keys();
        }
        let mut warnings = check_outside_data(network, &status).await;
        status.diagnostics.extend(warnings.iter().cloned());
        warnings.extend(status.diagnostics.iter().filter(|found| SHOWN_AS_WARNINGS.contains(&found.code)).cloned());
        let script_summary = summary.as_ref().filter(|summary| !summary.is_certain);
        warnings.extend(Code::LacksFunds.warnings(script_summary.and_then(|summary| summary.shortfall.clone())));
        let congestion = read_congestion(network).await;
        let is_spent_today = matches!(&tried, Some(Ok(tried)) if tried.renews && !tried.attempt.tells);
        let budget_renews = is_spent_today && budgets_renew;
        let attempt = tried.map(|tried| tried.map(|tried| add_attempt(&mut status, tried, budget_renews)));
        let headroom = status.headroom(network);
        let tip = describe_tip(&status);
        // Health needs the latest executions, also if none is shown.
        status.executions.truncate(last);
        status.earlier.truncate(last);

        let mut diagnostics = std::mem::take(&mut status.diagnostics);
        diagnostics.extend(missed.as_ref().map(Overdue::diagnostic));
        diagnostics.extend(losses.diagnostics(id));
        diagnostics.extend(Code::Congestion.warnings(congestion.clone()));
        if let Some(Err(error)) = &attempt {
            diagnostics.push(Code::NotTried.note(format!("a dry run was not possible: {error:#}")));
        }
        let is_missed_for_good = missed.as_ref().is_some_and(|missed| losses.has_missed(network, missed.since));
        let continued = std::mem::take(&mut status.continued);
        let grant = status.grant.take();
        let unknown_result = status.unknown_result.take();
        let dates = status.found.due_dates();
        let status = Status {
            saved_state: saved.unwrap_or_default(),
            feeds,
            follows,
            missed: missed.map(|missed| missed.after_name().to_string()),
            congestion,
            runs: operator.runs,
            failing_checks: operator.failing_checks,
            warnings: rendered(&warnings),
            ..assemble(network, status, &decoder, nearby, attempt)
        };
        Ok(Self {
            status,
            verdict,
            failed_read,
            unknown_result,
            diagnostics,
            decoder,
            grant,
            dates,
            losses,
            is_missed_for_good,
            continued,
            budget_renews,
            summary,
            headroom,
            tip,
        })
    }

    pub(crate) fn add_warnings(&mut self, warnings: Vec<Diagnostic>) {
        self.status.warnings.extend(rendered(&warnings));
        self.diagnostics.extend(warnings);
    }

    pub(crate) fn is_failing(&self) -> bool {
        is_failing(self.status.state, &self.diagnostics)
    }
}

/// Dry-runs the curator's next announced versions.
async fn preview_versions(network: &Network, found: &Found, follows: &mut Following, nodes: &[RpcFlag]) {
    for next in follows.announced.iter_mut().take(MAX_PREVIEWS) {
        match followers::preview(network, found, next.from, nodes).await {
            Ok(attempt) => next.attempt = Some(attempt),
            Err(error) => next.not_tried = Some(format!("{error:#}")),
        }
    }
}

/// A dry run that the assessment did not need: of steps, or of a script that is not due. It only illustrates the workflow.
async fn example_run(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
    nodes: &[RpcFlag],
    assessment: &Assessment,
) -> anyhow::Result<Attempted> {
    let mut tried =
        attempt::dry_run(ScriptRun { network, nodes, found: &status.found, code, slot: None, owed: None }).await?;
    let works = tried.attempt.works;
    let has_events = status.found.for_operators().has_events();
    let is_replay = !tried.attempt.has_failed_read()
        && has_events
        && !assessment.is_expected
        && assessment.failed_read.is_none()
        && status.last_success().is_some();
    // Its failures and a list's funds would be those of events that are handled.
    anyhow::ensure!(!is_replay || (works && tried.items.is_empty()), "no new event is due since its last execution");
    let confirms_refusal = !tried.attempt.has_failed_read() && matches!(assessment.verdict, Verdict::Refused { .. });
    tried.attempt.tells = assessment.is_expected && (works || confirms_refusal);
    Ok(tried)
}

/// Adds the findings of a dry run that the assessment does not count as problems.
fn add_attempt(status: &mut WorkflowStatus, tried: Attempted, renews: bool) -> Attempt {
    let Attempted { attempt, problems, warnings, run_wei, gas, .. } = tried;
    status.run_gas = gas.or(status.run_gas);
    // Without an execution, the cost would be that of the smallest call.
    if let Some(run_wei) = run_wei
        && status.latest().is_none()
    {
        status.run_wei = run_wei;
    }
    let as_severity = |severity| move |found| Diagnostic::with_severity(found, severity);
    if !attempt.tells {
        let severity = if renews { Severity::Note } else { Severity::Warning };
        status.diagnostics.extend(problems.into_iter().map(as_severity(severity)));
    }
    // A mistake that would prevent a publication does not stop a published workflow.
    status.diagnostics.extend(warnings.into_iter().map(as_severity(Severity::Warning)));
    attempt
}

/// Warnings about outside data that has changed.
async fn check_outside_data(network: &Network, status: &WorkflowStatus) -> Vec<Diagnostic> {
    if status.state.is_over() {
        return Vec::new();
    }
    let found = &status.found;
    let outdated = outdated::warnings(
        &network.rpc,
        network.block.hash,
        network.block.timestamp,
        &found.workflow.triggers,
        &found.options(),
    )
    .await;
    Code::Outdated.warnings(outdated)
}

/// Congestion only explains delays, so the report is complete without it.
async fn read_congestion(network: &Network) -> Option<String> {
    let block = (network.block.number, network.block.hash).into();
    BlockSpace::read(&network.rpc, block).await.ok()?.congestion()
}

/// Describes the workflow's own priority fee.
fn describe_tip(status: &WorkflowStatus) -> Option<String> {
    if status.state.is_over() {
        return None;
    }
    let tip = Amount(U256::from(status.found.options().tip_wei?));
    Some(format!("{tip} per gas in every run"))
}

async fn read_saved_state(network: &Network, found: &Found) -> anyhow::Result<Option<String>> {
    if !found.options().state {
        return Ok(None);
    }
    let store = Store { registry: network.contracts.registry, session_key: found.workflow.sessionKey };
    Ok(saved_state::text(&saved_state::read(&network.rpc, network.block.hash, found.workflow.account, store).await?))
}

fn assemble(
    network: &Network,
    status: WorkflowStatus,
    decoder: &Decoder,
    nearby: &Nearby,
    attempt: Option<anyhow::Result<Attempt>>,
) -> Status {
    let runs_left = status.runs_left();
    let next = status.next(network, 3);
    let uncounted = status.uncounted.count;
    let armed = network.schedule.and(status.is_armed());
    let WorkflowStatus { found, state, executed, executions, executed_earlier, earlier, hindrances, .. } = status;
    let (attempt, not_tried) = match attempt {
        Some(Ok(attempt)) => (Some(attempt), None),
        Some(Err(error)) => (None, Some(format!("{error:#}"))),
        None => (None, None),
    };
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
        triggers: describe::with_feeds(describe::all_published(&found.workflow, decoder), &found.options()),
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
        hindrances,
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
