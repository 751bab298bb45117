//! Evaluates condition triggers.

use alloy::primitives::keccak256;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::Condition;

use super::finality::AgeDraw;
use super::history::{History, Unknown};
use super::{AtSlot, Stop};

/// The result of one or more triggers: evidence that they fired, or `None` if they did not.
pub type Fired = Option<Vec<Observation>>;

/// Combines the results of triggers. If one did not fire, the result is `None`, even if others are unknown.
///
/// # Errors
/// When one is unknown and all others fired.
pub fn all_fired(fired: impl IntoIterator<Item = Result<Fired, Unknown>>) -> Result<Fired, Unknown> {
    let mut evidence = Vec::new();
    let mut is_unknown = false;
    for result in fired {
        match result {
            Ok(Some(seen)) => evidence.extend(seen),
            Ok(None) => return Ok(None),
            Err(Unknown) => is_unknown = true,
        }
    }
    if is_unknown {
        return Err(Unknown);
    }
    // Ordered by trigger, whatever their kinds, because the evidence is hashed.
    evidence.sort_by_key(|seen| seen.trigger);
    Ok(Some(evidence))
}

impl<H: History> AtSlot<'_, H> {
    /// Whether the condition with index `trigger` holds at the present pin, and `age` seconds before the pin of `slot`.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn holds(&self, condition: &Condition, trigger: u8, slot: Slot, age: u64) -> Result<Fired, Unknown> {
        // A chain that no operator reads never triggers anything, for all operators alike.
        let Some(pin) = self.pin(condition.chain_id) else { return Ok(None) };
        let now = self.history.answer(condition, pin).await?;
        if !condition.holds(&now) {
            return Ok(None);
        }
        let (block, answer) = if slot == self.slot && age == 0 {
            (pin, now)
        } else {
            let time = self.history.pin_times(condition.chain_id).at(slot).saturating_sub(age);
            let Some(block) = self.history.block_at(pin, time).await? else { return Ok(None) };
            (block, self.history.answer(condition, block).await?)
        };
        let seen = Observation {
            trigger,
            chain_id: condition.chain_id,
            block_number: block.number,
            block_hash: block.hash,
            observed: Observed::Answer,
            digest: keccak256(&answer),
        };
        Ok(condition.holds(&answer).then(|| vec![seen]))
    }

    /// Whether a workflow that only watches conditions can do nothing, whatever its past. Most of them are idle.
    pub async fn is_idle(&self, workflow: &Workflow) -> bool {
        if workflow.is_scheduled() || workflow.events().next().is_some() {
            return false;
        }
        let draw = AgeDraw::USUAL;
        self.conditions(workflow, draw).await == Ok(None) && self.rearm_evidence(workflow, draw).await == Ok(None)
    }

    /// The result of a workflow's conditions.
    pub(super) async fn conditions(&self, workflow: &Workflow, draw: AgeDraw) -> Result<Fired, Stop> {
        let conditions = workflow.conditions().map(|(trigger, condition)| {
            self.holds(condition, trigger, self.slot, self.age(workflow, condition.chain_id, draw))
        });
        all_fired(futures::future::join_all(conditions).await).map_err(|Unknown| Stop::Condition)
    }

    /// Evidence that the workflow has a crossing whose value is on the side that re-arms it.
    pub(super) async fn rearm_evidence(&self, workflow: &Workflow, draw: AgeDraw) -> Result<Fired, Stop> {
        let Some(crossing) = workflow.crossing() else { return Ok(None) };
        let age = self.age(workflow, crossing.rearm.chain_id, draw);
        // Boxed, so that the checks of other workflows stay small.
        let holds = Box::pin(self.holds(&crossing.rearm, crossing.trigger, self.slot, age));
        holds.await.map_err(|Unknown| Stop::Condition)
    }
}
