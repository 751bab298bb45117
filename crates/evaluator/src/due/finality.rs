//! A workflow's triggers see each chain as it was its [`Wait`] before the pin.
//!
//! Endpoints learn of finality at different times, so the age decides what is due. If the wait needs finality, an operator
//! whose endpoint has not finalized a block behind the run abstains. If finality takes longer than the wait, the newest block
//! of that age is never final. So some slots use a greater age, which they draw from their number.

use alloy::primitives::keccak256;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Event;
use ditto_workflow::registry::{Wait, Workflow};

use super::history::{History, Unknown};
use super::{AtSlot, Stop};

/// The greatest age is about 17 times the wait, and is used in one slot of 64.
const MAX_DOUBLINGS: u32 = 6;

/// How much older than its wait a block must be, where that needs finality.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct AgeDraw {
    doublings: u32,
}

impl AgeDraw {
    /// The wait itself.
    pub(super) const USUAL: Self = Self { doublings: 0 };

    /// The wait itself in half of all slots, 25% more in a quarter, 75% more in an eighth, and so on.
    fn of(slot: Slot) -> Self {
        Self { doublings: keccak256(slot.to_be_bytes())[31].trailing_zeros().min(MAX_DOUBLINGS) }
    }

    fn age(self, wait: Wait) -> u64 {
        let doublings = if wait.needs_finality { self.doublings } else { 0 };
        wait.seconds + (wait.seconds * ((1 << doublings) - 1)).div_ceil(4)
    }
}

impl<H: History> AtSlot<'_, H> {
    pub(super) fn wait(&self, workflow: &Workflow, chain: u64) -> Wait {
        workflow.wait(self.network.target_chain, chain)
    }

    /// Whether one of a workflow's triggers waits for finality.
    pub(super) fn needs_finality(&self, workflow: &Workflow) -> bool {
        workflow.needs_finality(self.network.target_chain)
    }

    /// This slot's draw.
    pub(super) fn age_draw(&self, workflow: &Workflow, due_slot: Slot) -> AgeDraw {
        let is_drawn =
            self.needs_finality(workflow) && !self.is_first_attempt(workflow, due_slot) && self.history.draws_ages();
        if is_drawn { AgeDraw::of(self.slot) } else { AgeDraw::USUAL }
    }

    /// A scheduled run's first attempts use the wait itself, unless the next due time leaves it no later ones.
    fn is_first_attempt(&self, workflow: &Workflow, due_slot: Slot) -> bool {
        let end = due_slot + self.network.attempt_every_in(due_slot);
        let is_replaced = || workflow.last_due_time(due_slot + 1, end, &self.network.schedule()).is_some();
        workflow.is_scheduled() && self.slot < end && !is_replaced()
    }

    /// The age in seconds that a chain's block needs.
    pub(super) fn age(&self, workflow: &Workflow, chain: u64, draw: AgeDraw) -> u64 {
        draw.age(self.wait(workflow, chain))
    }

    /// The last block that is old enough, on each chain that a workflow's triggers read. A younger chain has none.
    pub(super) async fn horizons(&self, workflow: &Workflow, draw: AgeDraw) -> Result<Vec<Pin>, Unknown> {
        let mut horizons = Vec::new();
        for pin in self.pins.iter().filter(|pin| workflow.chains().any(|chain| chain == pin.chain_id)) {
            let age = self.age(workflow, pin.chain_id, draw);
            let time = self.history.pin_times(pin.chain_id).at(self.slot).saturating_sub(age);
            horizons.extend(if age == 0 { Some(*pin) } else { self.history.block_at(*pin, time).await? });
        }
        Ok(horizons)
    }

    /// Fails unless the blocks of these observations and events are finalized, where the wait needs that.
    pub(super) async fn require_final(
        &self,
        workflow: &Workflow,
        seen: &[Observation],
        logs: &[Event],
    ) -> Result<(), Stop> {
        for pin in self.pins.iter().filter(|pin| self.wait(workflow, pin.chain_id).needs_finality) {
            let observed = seen.iter().map(|seen| (seen.chain_id, seen.block_number));
            let blocks = observed.chain(logs.iter().map(|log| (log.chain_id, log.block_number)));
            let Some((chain, last)) = blocks.filter(|(chain, _)| *chain == pin.chain_id).max() else { continue };
            if !self.history.is_final(chain, last).await {
                return Err(Stop::NotFinal);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_greater_age_is_drawn_half_as_often() {
        let wait = Wait { seconds: 1_200, needs_finality: true };
        let share = |age| ((0..64_000).filter(|slot| AgeDraw::of(*slot).age(wait) == age).count() + 500) / 1_000;
        assert_eq!([1_200, 1_500, 2_100, 3_300, 5_700, 10_500, 20_100].map(share), [32, 16, 8, 4, 2, 1, 1]);
    }
}
