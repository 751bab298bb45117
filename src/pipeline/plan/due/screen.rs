//! Rules out idle watchers in bulk, which costs far less than evaluating them one by one.
//!
//! A watcher is a serial workflow without a schedule. It is ruled out only by a trigger that certainly did not fire, so
//! screening changes no result.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use ditto_protocol::task::Occurrence;
use ditto_runtime::stage::Deadline;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::Condition;
use tokio_util::task::AbortOnDropHandle;

use super::{Occurrences, TriggerCheck, pin_of};
use crate::observe::failures::Work;
use crate::pipeline::messages::SlotContext;

/// The gas of a screened call: enough for a lending pool's health factor. Heavier calls run later, so they do not
/// delay the cheap ones.
const CHEAP_GAS: u64 = 300_000;
/// Calls that run together: their state fits into one request.
const CALLS: usize = 2_048;

/// A call's chain, contract and data.
type Call<'a> = (u64, Address, &'a Bytes);

/// The result of screening.
#[derive(Default)]
pub(crate) struct Screened {
    /// These are not due.
    pub idle: Vec<Occurrence>,
    /// These may be due, and are cheap to evaluate.
    pub likely: Vec<TriggerCheck>,
    /// Watchers with a condition that could not be screened.
    pub costly: Vec<TriggerCheck>,
}

impl TriggerCheck {
    /// Whether it can be screened.
    pub(crate) fn is_watcher(&self, context: &SlotContext) -> bool {
        self.workflow.is_serial(context.edition) && !self.workflow.is_scheduled()
    }
}

impl Occurrences {
    /// Screens watchers of one kind of work, in at most half of the slot's remaining time.
    pub(crate) async fn screen(&self, work: Work, mut checks: Vec<TriggerCheck>, context: &SlotContext) -> Screened {
        let until = context.end.remaining().map_or(Deadline::NONE, |left| Deadline::after(left / 2));
        let mut screened = Screened::default();
        if let Some(epoch) = until.within(self.advance_all(&checks, context)).await.flatten() {
            let idle = checks.extract_if(.., |check| self.has_no_events(&check.workflow, context, epoch));
            screened.idle.extend(idle.map(|check| check.occurrence));
        }
        let holds = self.conditions_hold(&checks, context, until).await;
        for (check, holds) in checks.into_iter().zip(holds) {
            match holds {
                Some(false) => screened.idle.push(check.occurrence),
                Some(true) => screened.likely.push(check),
                None => screened.costly.push(check),
            }
        }
        self.failures.count(work, context.slot, screened.idle.len() as u64, 0);
        screened
    }

    /// Advances the event indexes that these checks need. Returns the target chain's number of reorganisations.
    async fn advance_all(&self, checks: &[TriggerCheck], context: &SlotContext) -> Option<u64> {
        let mut chains = BTreeSet::new();
        for check in checks {
            chains.extend(check.workflow.events().map(|(_, event)| event.chain_id));
        }
        chains.first()?;
        // The triggers of a chain that failed are not idle.
        futures::future::join_all(chains.into_iter().map(|chain| self.advance_events(chain, context))).await;
        self.advance_events(self.network.target_chain, context).await.ok()
    }

    fn has_no_events(&self, workflow: &Arc<Workflow>, context: &SlotContext, epoch: u64) -> bool {
        let mut idle = workflow.events().map(|(at, event)| {
            let chain = self.events.get(&event.chain_id).zip(pin_of(context, event.chain_id));
            chain.is_some_and(|(index, pin)| index.is_idle(workflow, at, pin, epoch))
        });
        match workflow.options.as_ref().is_ok_and(|options| options.any_event) {
            true => idle.min() == Some(true),
            false => idle.any(|is_idle| is_idle),
        }
    }

    /// Whether all conditions of each check hold, if cheap calls can decide that. Equal calls run once.
    async fn conditions_hold(
        &self,
        checks: &[TriggerCheck],
        context: &SlotContext,
        until: Deadline,
    ) -> Vec<Option<bool>> {
        // The order of a new hash map is random, so the deadline does not always cut off the same calls.
        let mut answers: HashMap<Call<'_>, Option<Bytes>> = HashMap::with_capacity(checks.len());
        for check in checks {
            answers.extend(check.workflow.conditions().map(|(_, condition)| (call_of(condition), None)));
        }
        for pin in &context.pins {
            let Some(node) = self.reads.chains().get(&pin.chain_id).filter(|node| node.runs_calls()) else { continue };
            let mut open: Vec<_> = answers.iter_mut().filter(|((chain, ..), _)| *chain == pin.chain_id).collect();
            for some in open.chunks_mut(CALLS) {
                let calls = some.iter().map(|((_, to, data), _)| (*to, Bytes::clone(data))).collect();
                let (node, block) = (node.clone(), pin.hash);
                // Spawned, because other calls wait for its loads even while this future is not polled.
                let running = tokio::spawn(async move { node.call_cheap(calls, block, CHEAP_GAS).await });
                let Some(Ok(returned)) = until.within(AbortOnDropHandle::new(running)).await else { break };
                some.iter_mut().zip(returned).for_each(|((_, answer), returned)| **answer = returned);
            }
        }
        let all_hold = |check: &TriggerCheck| {
            let mut all = Some(true);
            for (_, condition) in check.workflow.conditions() {
                match answers.get(&call_of(condition)).and_then(Option::as_ref) {
                    Some(answer) if condition.holds(answer) => {}
                    Some(_) => return Some(false),
                    None => all = None,
                }
            }
            all
        };
        checks.iter().map(all_hold).collect()
    }
}

fn call_of(condition: &Condition) -> Call<'_> {
    (condition.chain_id, condition.target, &condition.data)
}
