//! Decides what a workflow with a [crossing](ditto_workflow::registry::crossing) does in a slot.

use std::sync::Arc;

use ditto_protocol::evidence::Observation;
use ditto_workflow::registry::Workflow;

use super::past::Past;
use super::{Fired, Occurrences, Unknown};
use crate::pipeline::hints::Hint;
use crate::pipeline::messages::SlotContext;

/// The state of a crossing at a slot's pins.
pub(super) enum Phase {
    /// The triggers decide, as for a workflow without a crossing.
    Armed,
    /// It has acted and the value has not returned, or the return is already recorded.
    Idle,
    /// The value has returned, with this evidence. An operation without calls must record that.
    Returned(Vec<Observation>),
}

impl Occurrences {
    pub(super) async fn phase(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        context: &SlotContext,
    ) -> Result<Phase, Unknown> {
        if !workflow.has_crossing() {
            return Ok(Phase::Armed);
        }
        Ok(match (workflow.is_armed(past.success, past.whole), self.returned(workflow, context).await?) {
            (true, None) => Phase::Armed,
            (false, Some(evidence)) => Phase::Returned(evidence),
            (true, Some(_)) | (false, None) => {
                context.hints.add(workflow, Hint::NoCrossing);
                Phase::Idle
            }
        })
    }

    /// Evidence that the workflow has a crossing whose value is on the side that re-arms it.
    pub(super) async fn returned(&self, workflow: &Workflow, context: &SlotContext) -> Result<Fired, Unknown> {
        let Some(crossing) = workflow.crossing() else { return Ok(None) };
        // Boxed, so that the checks of other workflows stay small.
        Box::pin(self.holds(&crossing.rearm, crossing.trigger, context.slot, context)).await
    }
}
