//! Decides what a workflow with a [crossing](ditto_workflow::registry::crossing) does in a slot.

use ditto_protocol::evidence::Observation;
use ditto_workflow::registry::Workflow;

use super::past::Past;
use super::{Fired, Occurrences, Unknown};
use crate::pipeline::messages::SlotContext;

/// The state of a crossing at a slot's pins.
pub(super) enum Phase {
    /// The triggers decide, as for a workflow without a crossing.
    Armed,
    /// The workflow has acted, and the value has not returned.
    Fired,
    /// The value has returned, with this evidence. An operation without calls must record that.
    Returned(Vec<Observation>),
}

impl Occurrences {
    pub(super) async fn phase(&self, workflow: &Workflow, past: &Past, context: &SlotContext) -> Result<Phase, Unknown> {
        if !workflow.has_crossing() || workflow.is_armed(past.success, past.whole) {
            return Ok(Phase::Armed);
        }
        Ok(self.returned(workflow, context).await?.map_or(Phase::Fired, Phase::Returned))
    }

    /// Evidence that the workflow has a crossing whose value is on the side that re-arms it.
    pub(super) async fn returned(&self, workflow: &Workflow, context: &SlotContext) -> Result<Fired, Unknown> {
        let Some(crossing) = workflow.crossing() else { return Ok(None) };
        // Boxed, so that the checks of other workflows stay small.
        Box::pin(self.holds(&crossing.rearm, crossing.trigger, context.slot, context)).await
    }
}
