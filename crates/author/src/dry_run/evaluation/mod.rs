//! Has the evaluator build a run's next operation as operators would. Its result is every dry run's verdict.

pub(super) mod estimate;
pub(super) mod forecast;
mod later_items;

use std::sync::Arc;

use alloy::primitives::{B256, U256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Limits, limitsOfCall};
use ditto_chain::{ContractsConfig, Rpc, RpcError, StateOverrides};
use ditto_evaluator::{
    Built, Cursor, Evaluation, Evaluator, Key, List, Owed, Pricing, Progress, Ran, Refusal, Run, Script, Skipped,
};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::PublishedTrigger;

use self::forecast::Forecast;
use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::chain::run_gas::RunGas;
use crate::chain::session_id::SessionId;
use crate::chain::simulator::{self, Assumed};
use crate::model::limits::new_session;
use crate::model::manifest::Manifest;
use crate::model::project::Project;
use crate::model::publication::{self, Beside};

/// Stands in for a network's slots if the manifest has none. They only number the operation and end its validity.
const USUAL_SLOTS: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 12 };

/// A workflow as operators would have it, and what its run has to do.
#[derive(Clone, Debug)]
pub(crate) struct Subject {
    pub workflow: Arc<Workflow>,
    /// The limits of its session.
    pub limits: Limits,
    /// Whether its code declares its calls.
    pub is_declared: bool,
    pub owed: Owed,
}

impl Subject {
    /// The first run after a manifest's publication; `None` if the manifest is incomplete.
    pub(crate) fn unpublished(project: &Project, id: WorkflowId, block: &Block) -> Option<Self> {
        let manifest = &project.manifest;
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
        Some(Self {
            workflow: Arc::new(Workflow::new(id, published, block.timestamp)),
            limits: new_session::limits(manifest),
            is_declared: project.declared.is_some(),
            owed: Owed::default(),
        })
    }

    /// A run of a published workflow, with the limits that its session has on the chain.
    pub(crate) async fn published(
        network: &Network,
        found: &Registered,
        project: &Project,
        owed: Owed,
    ) -> Result<Self, RpcError> {
        let limits = limitsOfCall { account: found.workflow.account, sessionKey: found.workflow.sessionKey };
        let limits = network.rpc.call(network.contracts.validator_module, &limits, network.block.hash).await?;
        Ok(Self { workflow: found.for_operators().into(), limits, is_declared: project.declared.is_some(), owed })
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
pub(super) struct Declared<'a>(pub &'a [Call]);

impl Script for Declared<'_> {
    async fn run(&self, _: &[Event], _: bool) -> Ran {
        returning(self.0.to_vec())
    }
}

/// The result of a script that returns these calls without reading anything.
fn returning(calls: Vec<Call>) -> Ran {
    Ran { outcome: Outcome::Calls(calls), reads: B256::ZERO }
}

/// The state of a workflow's session in a dry run.
#[derive(Clone, Copy)]
pub(crate) enum Session {
    /// Open, with nothing spent today, and with funds for gas. The rest of the run is predicted too.
    Assumed,
    /// As the chain has it, so that the operation can execute in this slot.
    Actual(Slot),
}

/// The evaluator's answer about a run.
pub(crate) struct Evaluated {
    pub evaluation: Evaluation,
    pub(super) subject: Subject,
    /// Whether its calls may be spread over several operations.
    pub(super) is_divisible: bool,
    /// Whether the simulation included the account's validation.
    pub(super) is_validated: bool,
    pub(super) forecast: Forecast,
}

/// The setting of a dry run.
#[derive(Clone, Copy)]
pub(crate) struct Case<'a> {
    pub manifest: &'a Manifest,
    pub policy: &'a Policy,
    pub rpc: &'a Arc<Rpc>,
    pub block: &'a Block,
    /// The start of the run's slot, in Unix seconds.
    pub seconds: u64,
    /// Without Ditto's contracts, the evaluator cannot judge the run.
    pub contracts: Option<ContractsConfig>,
}

impl<'a> Case<'a> {
    /// A run in the first slot that shows the network's block.
    pub(crate) fn new(network: &'a Network, manifest: &'a Manifest, policy: &'a Policy) -> Self {
        let Network { rpc, block, contracts, .. } = network;
        let seconds = block.timestamp.saturating_add(block.rules.pin_lag);
        Self { manifest, policy, rpc, block, seconds, contracts: Some(*contracts) }
    }

    /// Builds the operation for a script's outcome. `None` if the evaluator cannot judge the run.
    pub(crate) async fn evaluate(
        &self,
        subject: Subject,
        session: Session,
        script: &impl Script,
        outcome: Outcome,
    ) -> anyhow::Result<Option<Evaluated>> {
        let Self { manifest, policy, rpc, block, .. } = *self;
        let Subject { workflow, limits, is_declared, owed } = &subject;
        let Some(contracts) = self.contracts else { return Ok(None) };
        let Some(network) = block.rules.network(manifest.network.unwrap_or(USUAL_SLOTS)) else { return Ok(None) };
        let (slot, overrides) = match session {
            Session::Assumed => {
                let id = SessionId { account: workflow.account, session_key: workflow.session_key };
                let slot = network.pin_times(rpc.chain(), block.rules.pin_lag.max(1)).first_showing(block.timestamp);
                (slot, simulator::open_session(rpc, block.hash, contracts.validator_module, id, limits).await?)
            }
            Session::Actual(slot) => (slot, Some(StateOverrides::default())),
        };
        let is_validated = overrides.is_some();
        let policy = Arc::new(policy.clone());
        let chain = Assumed { rpc, block, contracts, policy, limits: limits.clone(), session: overrides };
        let pricing = Pricing {
            slot,
            terms: block.rules.terms,
            timestamp: block.timestamp,
            base_fee: block.base_fee_per_gas.unwrap_or_default(),
            members: ditto_workflow::operation::ASSUMED_MEMBERS,
        };
        let occurrence = Occurrence { workflow: workflow.id, slot };
        let run = Run { workflow, occurrence, is_declared: *is_declared, owed };
        let evaluator = Evaluator { chain: &chain, script, network: &network, contracts, pricing, run };
        let calls = match &outcome {
            Outcome::Calls(calls) => calls.clone(),
            _ => Vec::new(),
        };
        let is_divisible = List::is_list(&calls) || (owed.progress.is_some() && !owed.logs.is_empty() && !is_declared);
        let evaluation = Box::pin(evaluator.evaluate(Ran { outcome, reads: B256::ZERO })).await?;
        let forecast = match (session, &evaluation) {
            (Session::Assumed, Evaluation::Operation(first)) => Forecast::after(&evaluator, first, &calls).await?,
            (Session::Assumed, Evaluation::Refused(refusal)) if !is_divisible && refusal.may_be_of_size() => {
                Forecast::for_oversized(&evaluator, &calls).await?
            }
            _ => Forecast::default(),
        };
        Ok(Some(Evaluated { evaluation, subject, is_divisible, is_validated, forecast }))
    }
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
        let events = self.subject.owed.logs.len();
        let items = match built.trailer.part.as_ref().map_or(0, |part| part.keys().count()) {
            _ if !self.is_divisible => 1,
            0 if events > 0 => events.min(built.calls.len()),
            0 => built.calls.len(),
            keys => keys,
        };
        let gas = RunGas::estimate(built, items, block).with_cost(run_wei.unwrap_or_default(), built, block);
        Some(RunGas { full_prefund: built.depends_on_gas.then(|| cost::lone_prefund(built)), ..gas })
    }

    /// The items or events that the first operation skips.
    pub(super) fn skipped(&self) -> &[Skipped] {
        self.operation().and_then(|built| built.trailer.part.as_ref()).map_or(&[], |part| &part.skipped)
    }

    /// Whether any operation is expected to skip this item.
    pub(super) fn skips_item(&self, key: &Key) -> bool {
        let name = key.to_string();
        self.skipped().iter().any(|skipped| skipped.key == *key)
            || (self.subject.workflow.skips_failures() && self.forecast.failing.iter().any(|item| item.key == name))
    }

    /// The calls of the first operation, if it may handle only some of the run's events.
    pub(crate) fn calls_for_events(&self) -> Option<&[Call]> {
        let built = self.operation()?;
        (self.is_divisible && !self.subject.owed.logs.is_empty() && built.trailer.part.is_some())
            .then_some(&built.calls)
    }
}

/// A script's calls without the markers of a list.
pub(crate) fn plain_calls(returned: &[Call]) -> Vec<Call> {
    let flatten = |list: List| list.items.into_iter().flat_map(|item| item.calls).collect();
    List::read(returned).map_or_else(|| returned.to_vec(), flatten)
}
