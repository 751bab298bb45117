//! Has the evaluator build a run's first operation as operators would.

mod estimate;
mod later_items;
mod report;
mod run_limit;

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{ContractsConfig, RpcError};
use ditto_evaluator::{
    Built, Cursor, Evaluation, Evaluator, Item, Key, List, Owed, Pricing, Progress, Ran, Refusal, Run, Script,
    Simulator, Spent,
};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::PublishedTrigger;

use self::estimate::Estimate;
use self::later_items::Failing;
pub(crate) use self::report::{check_calls, in_words};
use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::run_gas::RunGas;
use crate::chain::session_id::SessionId;
use crate::chain::simulator::{self, Assumed};
use crate::model::limits::new_session;
use crate::model::manifest::Manifest;
use crate::model::publication::{self, Beside};
use crate::trial::call_check::RunContext;

/// Stands in for a network's slots if the manifest has none. They only number the operation and end its validity.
const USUAL_SLOTS: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 12 };

/// A workflow as operators would have it, and what its run has to do.
#[derive(Clone, Debug)]
pub(crate) struct Subject {
    pub workflow: Arc<Workflow>,
    /// The limits of its session.
    pub limits: Limits,
    pub owed: Owed,
}

impl Subject {
    /// The first run after a manifest's publication; `None` if the manifest is incomplete.
    pub(crate) fn unpublished(manifest: &Manifest, id: WorkflowId, block: &Block) -> Option<Self> {
        let account = manifest.account?;
        let trigger = |one: PublishedTrigger| WorkflowRegistry::Trigger { kind: one.kind, data: one.data.into() };
        let published = WorkflowRegistry::Workflow {
            account,
            codeHash: B256::ZERO,
            sessionKey: manifest.session_key(account),
            triggers: publication::triggers(manifest).unwrap_or_default().into_iter().map(trigger).collect(),
            args: publication::published_args(manifest, Beside::default()).ok()?.into_bytes().into(),
            validAfter: Default::default(),
            validUntil: Default::default(),
        };
        let limits = new_session::limits(manifest);
        Some(Self { workflow: Arc::new(Workflow::new(id, published, block.timestamp)), limits, owed: Owed::default() })
    }

    /// Whether an operation of the run has executed.
    pub(crate) fn has_begun(&self) -> bool {
        self.owed.progress.as_ref().is_some_and(|progress| progress.first.is_some())
    }

    /// Makes the run the first one for these events, which end at the pins. `more` says whether further ones wait.
    pub(crate) fn with_events(mut self, events: Vec<Event>, more: bool, pins: &[Pin]) -> Self {
        let is_serial = self.workflow.is_serial();
        let cursor = if is_serial { Cursor::after(&self.workflow, pins) } else { Cursor::default() };
        let progress = is_serial.then(|| Arc::new(Progress::default()));
        self.owed = Owed { logs: events.into(), more, end: cursor.clone(), cursor, progress, ..Owed::default() };
        self
    }
}

/// The script of a workflow whose code declares its calls.
struct Declared<'a>(&'a [Call]);

impl Script for Declared<'_> {
    async fn run(&self, _: &[Event], _: bool) -> Ran {
        returning(self.0.to_vec())
    }
}

/// The result of a script that returns these calls without reading anything.
fn returning(calls: Vec<Call>) -> Ran {
    Ran { outcome: Outcome::Calls(calls), reads: B256::ZERO }
}

/// The evaluator's answer about a run.
pub(crate) struct Evaluated {
    evaluation: Evaluation,
    /// Whether its calls may be spread over several operations.
    is_divisible: bool,
    /// The number of its events.
    events: usize,
    /// How many of its calls would fit one operation, if they are atomic and too many.
    fitting: Option<usize>,
    /// Whether they would be too many with any `max_call_gas`.
    never_fits: bool,
    /// For a list that needs several operations.
    estimate: Option<Estimate>,
    /// Whether the simulation included the account's validation.
    is_validated: bool,
    /// The items that its later operations will find failing.
    later: Vec<Failing>,
    skips_failures: bool,
    has_begun: bool,
    /// The limits of its session.
    limits: Limits,
    /// What its earlier operations have spent.
    spent: Spent,
}

/// How messages refer to a run in progress, or to a predicted one.
fn run_name(has_begun: bool) -> &'static str {
    if has_begun { "the run" } else { "the next run" }
}

/// A run that the evaluator judges, with its network.
pub(crate) struct Case<'a> {
    pub contracts: Option<ContractsConfig>,
    pub schedule: Option<SlotSchedule>,
    pub subject: &'a Subject,
    pub policy: &'a Policy,
    pub context: &'a RunContext<'a>,
}

impl Case<'_> {
    /// Builds the operation for declared calls. `None` without the network's contracts, or if a script does not finish.
    ///
    /// # Errors
    /// When the endpoint cannot simulate the operation.
    pub(crate) async fn evaluate_steps(&self, steps: &[Call]) -> anyhow::Result<Option<Evaluated>> {
        evaluate(self, &Declared(steps), Outcome::Calls(steps.to_vec()), true).await
    }

    /// As [`Self::evaluate_steps`], for a script's outcome.
    pub(crate) async fn evaluate_script(
        &self,
        script: &impl Script,
        outcome: Outcome,
    ) -> anyhow::Result<Option<Evaluated>> {
        evaluate(self, script, outcome, false).await
    }
}

async fn evaluate(
    case: &Case<'_>,
    script: &impl Script,
    outcome: Outcome,
    is_declared: bool,
) -> anyhow::Result<Option<Evaluated>> {
    let Case { contracts, schedule, subject, policy, context } = *case;
    let RunContext { rpc, block, .. } = *context;
    let Subject { workflow, limits, owed } = subject;
    let Some(contracts) = contracts else { return Ok(None) };
    let Some(network) = block.rules.network(schedule.unwrap_or(USUAL_SLOTS)) else { return Ok(None) };
    let session_id = SessionId { account: workflow.account, session_key: workflow.session_key };
    let session = simulator::open_session(rpc, block.hash, contracts.validator_module, session_id, limits).await?;
    let chain = Assumed { rpc, block, contracts, policy: Arc::new(policy.clone()), limits: limits.clone(), session };
    let slot = network.pin_times(rpc.chain(), block.rules.pin_lag.max(1)).first_showing(block.timestamp);
    let pricing = Pricing {
        slot,
        terms: block.rules.terms,
        timestamp: block.timestamp,
        base_fee: block.base_fee_per_gas.unwrap_or_default(),
        members: cost::OPERATORS,
    };
    let run = Run { workflow, occurrence: Occurrence { workflow: workflow.id, slot }, is_declared, owed };
    let evaluator = Evaluator { chain: &chain, script, network: &network, contracts, pricing, run };
    let calls = match &outcome {
        Outcome::Calls(calls) => calls.clone(),
        _ => Vec::new(),
    };
    let is_divisible = List::is_list(&calls) || (owed.progress.is_some() && !owed.logs.is_empty() && !is_declared);
    let evaluation = Box::pin(evaluator.evaluate(Ran { outcome, reads: B256::ZERO })).await?;
    let fitting = match &evaluation {
        Evaluation::Trouble(_) => return Ok(None),
        Evaluation::Refused(refusal) if !is_divisible && calls.len() > 1 && refusal.may_be_of_size() => {
            Some(Box::pin(evaluator.fitting(&calls)).await?).filter(|fitting| *fitting > 0)
        }
        _ => None,
    };
    let mut never_fits = false;
    if fitting.is_some() {
        let policy = Arc::new(Policy { maxCallGas: u128::MAX, ..policy.clone() });
        let unlimited = Assumed { policy, limits: limits.clone(), session: chain.session.clone(), ..chain };
        let tried = Box::pin(Evaluator { chain: &unlimited, ..evaluator }.evaluate(returning(calls.clone()))).await;
        never_fits = matches!(tried, Ok(Evaluation::Refused(refusal)) if refusal.may_be_of_size());
    }
    let mut estimate = None;
    if let Evaluation::Operation(first) = &evaluation
        && let Some(part) = first.trailer.part.as_ref().filter(|part| part.left > 0)
        && let Some(mut list) = List::read(&calls)
    {
        let opening = usize::from(list.items.first().is_some_and(|first| first.key.is_opening()));
        list.items[opening..].reverse();
        estimate = match Box::pin(evaluator.evaluate(returning(list.calls()))).await {
            Ok(Evaluation::Operation(last)) => Estimate::from_operations(part.open_before(), &[first, &last]),
            _ => Estimate::from_operations(part.open_before(), &[first]),
        };
    }
    let later = match &evaluation {
        Evaluation::Operation(built) => later_failures(&chain, workflow.account, built, &calls).await?,
        _ => Vec::new(),
    };
    Ok(Some(Evaluated {
        evaluation,
        is_divisible,
        events: owed.logs.len(),
        fitting,
        never_fits,
        estimate,
        is_validated: chain.session.is_some(),
        later,
        skips_failures: workflow.skips_failures(),
        has_begun: subject.has_begun(),
        limits: limits.clone(),
        spent: owed.progress.as_ref().map_or_default(|progress| progress.spent.clone()),
    }))
}

/// The items that will fail in the operations after `first`. `calls` are all of the run's.
async fn later_failures(
    chain: &impl Simulator,
    account: Address,
    first: &Built,
    calls: &[Call],
) -> Result<Vec<Failing>, RpcError> {
    let Some(part) = &first.trailer.part else { return Ok(Vec::new()) };
    if !first.task.terms.share.leaves_events() {
        return Ok(Vec::new());
    }
    let as_item =
        |(index, call): (usize, &Call)| Item { key: Key::new(&format!("call {index}")), calls: vec![call.clone()] };
    let items = List::read(calls).map_or_else(|| calls.iter().enumerate().map(as_item).collect(), |list| list.items);
    let mut later = later_items::failing(chain, account, &items).await?;
    // A plain call has no key, so one that the first operation skips would be reported twice.
    let is_reported = |failing: &Failing| {
        part.skipped.iter().any(|skipped| !List::is_list(calls) || skipped.key.to_string() == failing.key)
    };
    later.retain(|failing| !is_reported(failing));
    Ok(later)
}

impl Evaluated {
    pub(crate) fn refusal(&self) -> Option<&Refusal> {
        match &self.evaluation {
            Evaluation::Refused(refusal) => Some(refusal),
            _ => None,
        }
    }

    /// The run's next operation, if it has one.
    pub(crate) fn operation(&self) -> Option<&Built> {
        match &self.evaluation {
            Evaluation::Operation(built) => Some(built),
            _ => None,
        }
    }

    /// The run's gas, if it acts. `run_wei` is the cost of all its operations, if that is known.
    pub(crate) fn run_gas(&self, block: &Block, run_wei: Option<U256>) -> Option<RunGas> {
        // An operation that only saves state says nothing about one that acts.
        let acts =
            |built: &&Built| !built.calls.is_empty() && (self.is_divisible || built.task.terms.share.makes_calls());
        let built = self.operation().filter(acts)?;
        let items = match built.trailer.part.as_ref().map_or(0, |part| part.keys().count()) {
            _ if !self.is_divisible => 1,
            0 if self.events > 0 => self.events.min(built.calls.len()),
            0 => built.calls.len(),
            keys => keys,
        };
        let gas = RunGas::estimate(built, items, block).with_cost(run_wei.unwrap_or_default(), built, block);
        Some(RunGas { full_prefund: self.gets_all_gas().then(|| cost::lone_prefund(built)), ..gas })
    }

    /// Whether its calls get the policy's whole limit, because their work depends on the gas that is left.
    fn gets_all_gas(&self) -> bool {
        self.operation().is_some_and(|built| built.depends_on_gas)
    }

    /// Whether the first operation skips an item or event.
    pub(crate) fn skips(&self) -> bool {
        matches!(&self.evaluation, Evaluation::Operation(built) if built.trailer.part.iter().any(|part| !part.skipped.is_empty()))
    }

    /// Whether any operation is expected to skip this item.
    fn skips_item(&self, key: &Key) -> bool {
        let Evaluation::Operation(built) = &self.evaluation else { return false };
        let name = key.to_string();
        built.trailer.part.iter().flat_map(|part| &part.skipped).any(|skipped| skipped.key == *key)
            || (self.skips_failures && self.later.iter().any(|failing| failing.key == name))
    }

    /// The calls of the first operation, if it may handle only some of the run's events.
    pub(crate) fn calls_for_events(&self) -> Option<&[Call]> {
        let Evaluation::Operation(built) = &self.evaluation else { return None };
        (self.is_divisible && self.events > 0 && built.trailer.part.is_some()).then_some(&built.calls)
    }
}

/// A script's calls without the markers of a list.
pub(crate) fn plain_calls(returned: &[Call]) -> Vec<Call> {
    let flatten = |list: List| list.items.into_iter().flat_map(|item| item.calls).collect();
    List::read(returned).map_or_else(|| returned.to_vec(), flatten)
}
