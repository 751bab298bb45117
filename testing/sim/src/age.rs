//! The past of a network: its age and its earlier executions.

use serde::Deserialize;

use crate::chain::{AdminAction, Chain};
use crate::random::Random;
use crate::workflows;
use crate::workflows::Triggers;

/// The slot in which the simulation of a new network begins.
pub const FIRST_SLOT: u64 = 1_000;
const DAY: u64 = 86_400;
/// Blocks in an old network's past: more than a reorganisation may replace, so that operators store some.
pub const OLD_BLOCKS: u64 = 80;
/// Every steady workflow has executed in one of this many of them.
const EXECUTES_EVERY: u64 = 30;

/// The seconds since the steady workflows were published; 0 for a new network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct Age {
    pub seconds: u64,
}

impl Age {
    /// Draws up to a year for a third of the networks.
    pub fn draw(random: &mut Random) -> Self {
        Self { seconds: if random.happens(330) { random.within(2, 365) * DAY } else { 0 } }
    }

    /// The times of the blocks of this past after `first`, each with whether the steady workflows execute in it.
    pub fn blocks(self, first: u64) -> impl Iterator<Item = (u64, bool)> {
        let numbers = (1..=OLD_BLOCKS).filter(move |_| self.seconds > 0);
        numbers.map(move |number| (first + self.seconds * number / OLD_BLOCKS, number.is_multiple_of(EXECUTES_EVERY)))
    }
}

/// Lets the first workflows execute in a chain's next block, which has this time.
pub fn execute(chain: &mut Chain, workflows: u64, triggers: &Triggers, time: u64) {
    // No operation executes in its own pin.
    let decided = time - u64::from(chain.terms.pin_lag == 0);
    let slot = chain.terms.network.schedule().slot_at_ms(decided * 1_000).unwrap_or_default();
    for id in 1..=workflows {
        if !triggers.spec(id).version.filters.is_empty() {
            chain.actions.push(AdminAction::PastCursor(workflows::account(id), id, slot));
        }
        chain.actions.push(AdminAction::PastOperation(workflows::account(id), id, slot));
    }
    chain.actions.push(AdminAction::PastBatch(slot));
}
