//! The options `confirmation_seconds` and `finality_seconds`: a workflow's triggers see each chain as it was that long
//! before the pin.
//!
//! Endpoints learn of finality at different times, so the age decides what is due. With `finality_seconds`, an operator
//! whose endpoint has not finalized a block behind the run abstains. If finality takes longer than the option says, the
//! newest block of that age is never final. So some slots use a greater age, which they draw from their number.

use alloy::primitives::keccak256;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Event;
use ditto_workflow::registry::{Workflow, finality};

use super::history::{History, Unknown};
use super::{AtSlot, Stop};

/// The greatest age is about 17 times the option's, and is used in one slot of 64.
const MAX_DOUBLINGS: u32 = 6;

pub(super) fn needs_finalized(workflow: &Workflow) -> bool {
    workflow.options.as_ref().is_ok_and(|options| options.finality_seconds.is_some())
}

/// The age that a slot draws: the option's value in half of all slots, 25% more in a quarter, 75% more in an eighth, and so on.
fn drawn_age(option: u64, slot: Slot) -> u64 {
    let doublings = keccak256(slot.to_be_bytes())[31].trailing_zeros().min(MAX_DOUBLINGS);
    option + (option * ((1 << doublings) - 1)).div_ceil(4)
}

impl<H: History> AtSlot<'_, H> {
    /// The age in seconds that a block needs in this slot. A scheduled run's first attempts use the option's.
    pub(super) fn age(&self, workflow: &Workflow, due_slot: Slot) -> u64 {
        let is_first = workflow.is_scheduled() && self.slot < due_slot + self.network.attempt_every_in(due_slot);
        let is_drawn = needs_finalized(workflow) && !is_first;
        if is_drawn && self.history.draws_ages() {
            drawn_age(finality(workflow), self.slot)
        } else {
            finality(workflow)
        }
    }

    /// The last block of this age on each chain that a workflow's triggers read. A younger chain has none.
    pub(super) async fn horizons(&self, workflow: &Workflow, age: u64) -> Result<Vec<Pin>, Unknown> {
        let mut horizons = Vec::new();
        for pin in self.pins.iter().filter(|pin| workflow.chains().any(|chain| chain == pin.chain_id)) {
            let time = self.history.pin_times(pin.chain_id).at(self.slot).saturating_sub(age);
            horizons.extend(if age == 0 { Some(*pin) } else { self.history.block_at(*pin, time).await? });
        }
        Ok(horizons)
    }

    /// Fails unless the blocks of these observations and events are finalized, if the workflow asks for that.
    pub(super) async fn require_final(
        &self,
        workflow: &Workflow,
        seen: &[Observation],
        logs: &[Event],
    ) -> Result<(), Stop> {
        if !needs_finalized(workflow) {
            return Ok(());
        }
        for pin in self.pins {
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
        let share = |age| ((0..64_000).filter(|slot| drawn_age(1_200, *slot) == age).count() + 500) / 1_000;
        assert_eq!([1_200, 1_500, 2_100, 3_300, 5_700, 10_500, 20_100].map(share), [32, 16, 8, 4, 2, 1, 1]);
    }
}
