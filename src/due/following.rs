//! Lets the scheduler follow the events of workflows, so that those without any can sleep.

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use ditto_chain::RpcError;
use ditto_evaluator::Past;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::{Workflow, events_start};
use futures::FutureExt;

use super::{Occurrences, Unknown};
use crate::observe::failures::Work;
use crate::slot_state::context::SlotContext;

const DAY_SECONDS: u64 = 86_400;

impl Occurrences {
    /// Lets the indexes read a slot's blocks in the background, before it is open. [`Self::new_events`] waits for them, and
    /// reports any error.
    pub(crate) fn read_early(&self, pins: &[Pin], limit: Duration) {
        for &pin in pins {
            if pin.chain_id == self.network.target_chain {
                self.executions.follow(BlockNumHash::new(pin.number, pin.hash));
            }
            let Some(index) = self.events.get(&pin.chain_id) else { continue };
            if index.triggers() == 0 {
                continue;
            }
            let index = index.clone();
            let mut advance = async move { drop(tokio::time::timeout(limit, index.advance(pin, true)).await) }.boxed();
            // Its searches begin at once, so that they share the registry's request.
            if (&mut advance).now_or_never().is_none() {
                tokio::spawn(advance);
            }
        }
    }

    /// Reads the nonces that these sleepers' checks will need, before their slot is open.
    pub(crate) async fn read_nonces(&self, sleepers: &[Arc<Workflow>], pin: B256) {
        let serial = sleepers.iter().map(Arc::as_ref).filter(|workflow| workflow.is_serial());
        let reading = self.executions.read_nonces(serial.collect(), pin);
        // After a timeout, the checks read the nonces themselves.
        tokio::time::timeout(Duration::from_secs(self.network.slot_seconds), reading).await.ok();
    }

    /// Matches a chain's new blocks against the event triggers, and returns the workflows whose events have changed.
    pub(crate) async fn new_events(&self, pin: Pin, context: &SlotContext) -> Result<Vec<WorkflowId>, Unknown> {
        let index = self.events.get(&pin.chain_id).ok_or(Unknown)?;
        let triggers = index.triggers() as u64;
        if triggers == 0 {
            return Ok(index.take_changed());
        }
        let advanced = match context.end.within(index.advance(pin, true)).await {
            Some(advanced) => advanced.map_err(|error| self.report_log_error(&error)),
            None => Err(Unknown),
        };
        if advanced.is_err() {
            self.failures.count_watched(Work::Events, context.slot, 0, triggers);
            metrics::counter!("ditto_operator_triggers_unknown_total").increment(triggers);
            return Err(Unknown);
        }
        self.failures.count_watched(Work::Events, context.slot, index.live_triggers() as u64, 0);
        Ok(index.take_changed())
    }

    /// Whether a workflow has event triggers, and [`Self::new_events`] reports every change of their events.
    pub(crate) fn follows_events(&self, workflow: &Arc<Workflow>) -> bool {
        let is_live = |trigger, chain| self.events.get(&chain).is_some_and(|index| index.is_live(workflow, trigger));
        workflow.events().next().is_some() && workflow.events().all(|(trigger, event)| is_live(trigger, event.chain_id))
    }

    /// Follows the events of a workflow that waits for other triggers. When those fire, the logs may be pruned.
    pub(crate) fn expect_events(&self, workflow: &Arc<Workflow>, context: &SlotContext) {
        for (trigger, event) in workflow.events() {
            let Some(index) = self.events.get(&event.chain_id) else { continue };
            index.expect(workflow, trigger, || {
                let start =
                    events_start(workflow).max(self.at(context).expired(workflow, &Past::default(), event.chain_id));
                // Old start times are rounded down to a day, so that many triggers share one search for the block.
                if start + DAY_SECONDS < context.start_seconds { start - start % DAY_SECONDS } else { start }
            });
        }
    }

    /// Stops following the events of a workflow that cannot run.
    pub(crate) fn forget_events(&self, workflow: &Arc<Workflow>) {
        for (trigger, event) in workflow.events() {
            if let Some(index) = self.events.get(&event.chain_id) {
                index.forget(workflow, trigger);
            }
        }
    }

    /// Drops the stored events of workflows that are no longer published.
    pub(crate) fn retain_events(&self, is_published: impl Fn(WorkflowId) -> bool) {
        for index in self.events.values() {
            index.retain(&is_published);
        }
    }

    /// Whether a workflow's events are unknown until the search in the background has read them.
    pub(crate) fn awaits_events(&self, workflow: &Arc<Workflow>) -> bool {
        let awaits =
            |trigger, chain| self.events.get(&chain).is_some_and(|index| index.awaits_backfill(workflow, trigger));
        workflow.events().any(|(trigger, event)| awaits(trigger, event.chain_id))
    }

    /// Reports why logs could not be read.
    pub(super) fn report_log_error(&self, error: &RpcError) -> Unknown {
        self.failures.explain("cannot read the logs of event triggers", error);
        Unknown
    }
}
