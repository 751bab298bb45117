//! Has the evaluator build a run's first operation as operators would, and adds its answer to the dry run's report.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_evaluator::internal::{
    Built, Cursor, Evaluation, Evaluator, Item, Key, List, Owed, Pricing, Progress, Ran, Refusal, Run, Script,
};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::internal::RunOptions;
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::PublishedTrigger;

use crate::chain::block::Block;
use crate::chain::simulator::{self, Assumed};
use crate::chain::{cost, items};
use crate::model::decoder::Decoder;
use crate::model::limits::enforced;
use crate::model::manifest::Manifest;
use crate::model::publication::{self, Beside};
use crate::model::units::counted;
use crate::trial::judgement::{self, Judgement, RunContext};
use crate::trial::later_items::{self, Failing};
use crate::trial::verdict;

/// Stands in for a network's slots if the manifest has none. They only number the operation and end its validity.
const USUAL_SLOTS: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 12 };
/// Most skipped items that a report names.
const NAMED: usize = 5;

/// A workflow as operators would have it, and what its run has to do.
#[derive(Clone, Debug)]
pub(crate) struct Subject {
    pub workflow: Arc<Workflow>,
    /// Those of its session.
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
        let limits = enforced::of_new_session(manifest, block.rules.validation_room());
        Some(Self { workflow: Arc::new(Workflow::new(id, published, block.timestamp)), limits, owed: Owed::default() })
    }

    /// Makes the run the first one for these events, which end at the pins.
    pub(crate) fn with_events(mut self, (events, more): (Vec<Event>, bool), pins: &[Pin], block: &Block) -> Self {
        let edition = block.rules.edition;
        let is_serial = self.workflow.is_serial(edition);
        let has_cursor = is_serial && edition.rules().cursors;
        let cursor = if has_cursor { Cursor::after(&self.workflow, pins) } else { Cursor::default() };
        let progress = (is_serial && edition.rules().parts).then(|| Arc::new(Progress::default()));
        self.owed = Owed { logs: events.into(), more, end: cursor.clone(), cursor, progress, ..Owed::default() };
        self
    }
}

/// The script of a workflow whose code declares its calls.
pub(crate) struct Declared<'a>(pub &'a [Call]);

impl Script for Declared<'_> {
    async fn run(&self, _: &[Event], _: bool) -> Ran {
        Ran { outcome: Outcome::Calls(self.0.to_vec()), reads: B256::ZERO }
    }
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
    is_validated: bool,
    /// The items that its later operations will find failing.
    later: Vec<Failing>,
    skips_failures: bool,
}

/// Builds the operation for a script's outcome. `None` without the network's contracts, or if the endpoint cannot try it.
pub(crate) async fn evaluate(
    manifest: &Manifest,
    subject: &Subject,
    policy: &Policy,
    context: &RunContext<'_>,
    (script, outcome): (&impl Script, Outcome),
    is_declared: bool,
) -> Option<Evaluated> {
    let RunContext { rpc, block, .. } = *context;
    let Subject { workflow, limits, owed } = subject;
    let contracts = manifest.contracts()?;
    let network = block.rules.network(manifest.network.unwrap_or(USUAL_SLOTS))?;
    let keys = (workflow.account, workflow.session_key);
    let session = simulator::open_session(rpc, block.hash, contracts.validator_module, keys, limits).await.ok()?;
    let chain = Assumed { rpc, block, contracts, policy: Arc::new(policy.clone()), limits: limits.clone(), session };
    let slot = network.pin_times(rpc.chain(), block.rules.pin_lag.max(1)).first_showing(block.timestamp);
    let pricing = Pricing {
        slot,
        edition: block.rules.edition,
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
    let evaluation = Box::pin(evaluator.evaluate(Ran { outcome, reads: B256::ZERO })).await.ok()?;
    let fitting = match &evaluation {
        Evaluation::Refused(refusal) if !is_divisible && calls.len() > 1 && refusal.may_be_of_size() => {
            Some(Box::pin(evaluator.fitting(&calls)).await.ok()?).filter(|fitting| *fitting > 0)
        }
        _ => None,
    };
    let mut later = Vec::new();
    if let Evaluation::Operation(built) = &evaluation
        && let Some(part) = built.trailer.part.as_ref().filter(|_| built.task.terms.share.leaves_events())
    {
        let of_call =
            |(index, call): (usize, &Call)| Item { key: Key::new(&format!("call {index}")), calls: vec![call.clone()] };
        let items =
            List::read(&calls).map_or_else(|| calls.iter().enumerate().map(of_call).collect(), |list| list.items);
        later = later_items::failing(&chain, workflow.account, &items).await.unwrap_or_default();
        // A plain call has no key, so one that the first operation skips would be reported twice.
        let is_reported = |failing: &Failing| {
            part.skipped.iter().any(|skipped| !List::is_list(&calls) || skipped.key.to_string() == failing.key)
        };
        later.retain(|failing| !is_reported(failing));
    }
    Some(Evaluated {
        evaluation,
        is_divisible,
        events: owed.logs.len(),
        fitting,
        is_validated: chain.session.is_some(),
        later,
        skips_failures: RunOptions::of(workflow).skip_failures,
    })
}

#[cfg(unix)]
impl Evaluated {
    /// Whether the first operation skips an item or event.
    pub(crate) fn skips(&self) -> bool {
        matches!(&self.evaluation, Evaluation::Operation(built) if built.trailer.part.iter().any(|part| !part.skipped.is_empty()))
    }

    /// The calls of the first operation, if it may handle only some of the run's events.
    pub(crate) fn calls_for_events(&self) -> Option<&[Call]> {
        let Evaluation::Operation(built) = &self.evaluation else { return None };
        (self.is_divisible && self.events > 0 && built.trailer.part.is_some()).then_some(&built.calls)
    }
}

/// A script's calls without the markers of a list.
pub(crate) fn plain_calls(returned: &[Call]) -> Vec<Call> {
    let of_items = |list: List| list.items.into_iter().flat_map(|item| item.calls).collect();
    List::read(returned).map_or_else(|| returned.to_vec(), of_items)
}

/// Judges the calls that a script returned.
pub(crate) async fn judge(
    manifest: &Manifest,
    returned: &[Call],
    evaluated: Option<&Evaluated>,
    policy: &Policy,
    known: &mut Decoder,
    context: &RunContext<'_>,
) -> Judgement {
    let list = List::read(returned);
    let evaluation = evaluated.map(|evaluated| &evaluated.evaluation);
    let tried = match (&list, evaluation) {
        (None, _) => returned,
        (Some(_), Some(Evaluation::Operation(built))) => &built.calls,
        (Some(list), refused) => {
            let is_refused =
                |key| matches!(refused, Some(Evaluation::Refused(Refusal::At { key: at, .. })) if at == key);
            let item = list.items.iter().find(|item| is_refused(&item.key)).or(list.items.first());
            item.map_or(&[][..], |item| &item.calls)
        }
    };
    let mut judged = match tried {
        [] => Judgement::without_calls(),
        tried => judgement::of(manifest, tried, policy, known, context).await,
    };
    if let Some(list) = &list {
        add_whole_list(&mut judged, manifest, list, policy, known, context).await;
    }
    let Some(evaluated) = evaluated else { return judged };
    match &evaluated.evaluation {
        Evaluation::Operation(built) => add_operation(&mut judged, evaluated, built, known),
        Evaluation::Refused(refusal) => add_refusal(&mut judged, evaluated, refusal, returned.len(), known),
        Evaluation::Nothing | Evaluation::Trouble(_) => {}
    }
    judged
}

/// Checks what applies to all of a list's operations together: the policy's amounts, and the funds.
async fn add_whole_list(
    judged: &mut Judgement,
    manifest: &Manifest,
    list: &List,
    policy: &Policy,
    known: &Decoder,
    context: &RunContext<'_>,
) {
    let calls = plain_calls(&list.calls());
    let whole = verdict::policy(manifest, policy, &calls, known);
    if !whole.allowed {
        judged.policy = whole;
        verdict::caps(&mut judged.policy, policy, None, cost::least_fee(context.block));
    }
    if manifest.payments.is_none() {
        judged.warnings.push("the keys of its items become public, and so do the calls of skipped ones".to_owned());
    }
    if list.further > 0 {
        let further = counted(list.further, "further item");
        judged.warnings.push(format!("the list has {further}, which this dry run did not check"));
    }
    if judged.trial.works != Some(false)
        && let Some(lack) = judgement::shortfall(context, manifest.account.unwrap_or(Address::ZERO), &calls).await
    {
        judged.warnings.push(format!("the run would stop and wait for funds: the whole list needs {lack}"));
    }
}

fn add_operation(judged: &mut Judgement, evaluated: &Evaluated, built: &Built, known: &Decoder) {
    if !evaluated.is_validated && judged.trial.works == Some(true) {
        judged.trial.explanation += "; the account's validation of the operation could not be tried";
    }
    let Some(part) = &built.trailer.part else { return };
    let handled = part.keys().count() as u64;
    if part.left > 0 && handled > 0 {
        let operations = part.open_before().div_ceil(handled);
        judged.trial.explanation += &format!(
            ". These are {handled} of {} items, so the run needs about {operations} operations",
            part.open_before()
        );
        if let Some(cost) = &mut judged.cost {
            let whole = |wei: U256| wei.saturating_mul(U256::from(part.open_before())) / U256::from(handled);
            cost.run_wei = whole(cost.run_wei);
            cost.most_wei = cost.most_wei.saturating_mul(U256::from(operations));
            cost.runs = cost.runs.saturating_mul(U256::from(handled)) / U256::from(part.open_before());
        }
    } else if part.end != built.trailer.cursor || built.task.terms.share.leaves_events() {
        judged.trial.explanation += ". The other events follow in further operations";
    }
    if let Some(first) = evaluated.later.first().filter(|_| !evaluated.skips_failures) {
        let remedy = "`on_failure = \"skip\"` lets the others continue";
        judged.warnings.push(format!("the run would stop and wait at {}; {remedy}", first.in_words(known)));
    }
    for failing in evaluated.later.iter().filter(|_| evaluated.skips_failures).take(NAMED) {
        judged.warnings.push(format!("a later operation would skip {}", failing.in_words(known)));
    }
    for skipped in part.skipped.iter().take(NAMED) {
        judged.warnings.push(format!("it would skip {:?}: {}", skipped.key.to_string(), items::reason(skipped, known)));
    }
    if part.skipped.len() > NAMED {
        judged.warnings.push(format!("its first operation would skip {} more", part.skipped.len() - NAMED));
    }
}

fn add_refusal(judged: &mut Judgement, evaluated: &Evaluated, refusal: &Refusal, calls: usize, known: &Decoder) {
    let advice = evaluated.fitting.map(|fitting| {
        format!(
            "One operation takes the first {fitting} of these {calls} calls. Calls that are returned together are atomic: \
             return them as `items` to spread them over several operations"
        )
    });
    if let Some(breach) = &mut judged.policy.breach {
        breach.extend(advice.map(|advice| format!("\n{advice}")));
        return;
    }
    // The dry run of atomic calls has more details about a revert.
    if evaluated.is_divisible || judged.trial.works != Some(false) {
        judged.trial.works = Some(false);
        judged.trial.explanation = in_words(refusal, known);
    }
    judged.trial.explanation.extend(advice.map(|advice| format!(". {advice}")));
}

fn in_words(refusal: &Refusal, known: &Decoder) -> String {
    match refusal {
        Refusal::Reverts { data, .. } if !data.is_empty() => format!("a call reverts: {}", known.revert(data)),
        Refusal::Validation { .. } => format!("the account's validation refuses the operation: {refusal}"),
        Refusal::Policy(breach) => verdict::in_words(breach, known),
        Refusal::At { key, cause } if !key.is_opening() => {
            let is_own = matches!(**cause, Refusal::Reverts { .. } | Refusal::ReturnsFalse { .. });
            let remedy = if is_own {
                ". With `on_failure = \"skip\"`, it passes a failure that the others do not share"
            } else {
                ""
            };
            format!("the run waits at {:?}: {}{remedy}", key.to_string(), in_words(cause, known))
        }
        other => other.to_string(),
    }
}
