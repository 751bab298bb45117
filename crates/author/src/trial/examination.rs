//! Everything that is known about a published workflow, with dry runs of its code.

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;
use ditto_protocol::task::WorkflowId;
use ditto_settlement::block_space::BlockSpace;
use ditto_workflow::history::recent::Run;
use ditto_workflow::registry::triggers::Trigger;
use ditto_workflow::state::Store;
use serde::Serialize;

use crate::chain::block::Block;
use crate::chain::executions::Execution;
use crate::chain::feeds::FeedStatus;
use crate::chain::following::Following;
use crate::chain::grant::GrantStatus;
use crate::chain::inspect::{self, Next, WorkflowStatus};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Found, is_failing};
use crate::chain::sponsor::Sponsor;
use crate::chain::{operator, outdated, saved_state};
use crate::model::decoder::Decoder;
use crate::model::describe;
use crate::model::due_dates::DueDates;
use crate::model::outcome::Attempt;
use crate::model::session::Opening;
use crate::model::state::State;
use crate::model::units::{digits, maybe_digits};
use crate::trial::losses::Losses;
use crate::trial::outlook::Outlook;
use crate::trial::{attempt, diagnosis};

/// Maximum number of announced versions that are tried, the next one first: each takes a second or two.
const TRIED: usize = 3;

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
    Ok(with_details(network, id, last, nearby, nodes).await?.0)
}

/// What reports need besides a [`Status`].
pub(crate) struct Details {
    /// The names that the workflow's code contains.
    pub known: Decoder,
    pub grant: Option<GrantStatus>,
    pub dates: DueDates,
    pub losses: Losses,
}

/// Like [`look`], with the details.
pub(crate) async fn with_details(
    network: &Network,
    id: WorkflowId,
    last: usize,
    nearby: &Nearby,
    nodes: Option<&Vec<RpcFlag>>,
) -> anyhow::Result<(Status, Details)> {
    let found = published::find(network, id).await?;
    let code = published::code(network, &found).await;
    let mut known = nearby.known.clone();
    if let Some(text) = code.as_ref().ok().and_then(|code| std::str::from_utf8(code).ok()) {
        known.learn_code(text);
    }
    let saved = saved_state(network, &found).await;
    let mut follows = Following::of_workflow(network, &found).await;
    let mut status = inspect::at(network, found, last, &known).await?;
    status.hindrances.extend(saved.as_ref().err().map(ToString::to_string));
    let outlook = Outlook::examine(network, &mut status, &known).await.unwrap_or_default();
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
    let losses = Losses::of(network, &status, nodes.map(Vec::as_slice), &known).await;
    let feeds = match status.state.is_over() {
        true => Vec::new(),
        false => FeedStatus::of(&status.found.for_operators(), network.rpc.chain(), network.operator.as_deref()).await,
    };
    status.hindrances.extend(feeds.iter().filter_map(FeedStatus::problem));
    let at = (network.block.hash, network.block.timestamp);
    let mut warnings = match status.state.is_over() {
        true => Vec::new(),
        false => outdated::warnings(&network.rpc, at, &status.found.workflow.triggers, &status.found.options()).await,
    };
    warnings.extend(outlook.shortfall.filter(|_| !outlook.is_certain));
    let space = BlockSpace::read(&network.rpc, (network.block.number, network.block.hash).into()).await;
    let congestion = space.ok().and_then(|space| space.congestion());
    let (saved_state, grant, dates) = (saved.unwrap_or_default(), status.grant.take(), status.found.due_dates());
    let told = attempt.iter().flatten().filter(|attempt| attempt.tells && !outlook.is_refused);
    status.hindrances.extend(told.flat_map(|attempt| attempt.problems.clone()));
    let status = assemble(network, status, &known, nearby, attempt);
    Ok((
        Status { saved_state, feeds, follows, missed, congestion, warnings, ..status },
        Details { known, grant, dates, losses },
    ))
}

async fn saved_state(network: &Network, found: &Found) -> anyhow::Result<Option<String>> {
    if !found.options().state {
        return Ok(None);
    }
    let store = Store { registry: network.contracts.registry, session_key: found.workflow.sessionKey };
    Ok(saved_state::text(&saved_state::read(&network.rpc, network.block.hash, found.workflow.account, store).await?))
}

/// Dry-runs the curator's version that is in force at a later time, so that the owner can preview it.
async fn later(network: &Network, found: &Found, time: u64, nodes: &[RpcFlag]) -> anyhow::Result<Attempt> {
    let network = &Network { block: Block { timestamp: time, ..network.block }, ..network.clone() };
    let policy = match &found.session {
        Some(session) => published::policy_of(network, session.policyHash).await?,
        None => None,
    };
    let found = Found { policy, ..found.clone() };
    let code = published::code(network, &found).await?;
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
