//! The past of a network: its age, its earlier executions and its editions.

use crate::chain::{AdminAction, Chain};
use crate::random::Random;
use crate::workflows;

const DAY: u64 = 86_400;
/// Blocks in an old network's past: more than a reorganisation may replace, so that operators store some.
const OLD_BLOCKS: u64 = 80;
/// Every workflow has executed in one of this many of them.
const EXECUTES_EVERY: u64 = 30;

/// What happened before a run begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Age {
    /// Seconds since the workflows were published; 0 for a new network.
    pub seconds: u64,
    /// Slots of the run after which the third edition begins; `None` if the network has always had it.
    pub third_edition_after: Option<u64>,
}

impl Age {
    /// Draws up to a year for a third of the networks.
    pub fn draw(random: &mut Random) -> Self {
        let seconds = if random.happens(330) { random.within(2, 365) * DAY } else { 0 };
        // During the faults, or after the run's end.
        let after = if random.happens(500) { random.within(1, 6) } else { 1_000 };
        Self { seconds, third_edition_after: random.happens(400).then_some(after) }
    }

    /// Mines the blocks of this past on top of a chain's first one.
    pub fn mine(self, chain: &mut Chain) {
        if self.seconds == 0 {
            return;
        }
        let first = chain.latest().time;
        for number in 1..=OLD_BLOCKS {
            let time = first + self.seconds * number / OLD_BLOCKS;
            if number.is_multiple_of(EXECUTES_EVERY) {
                let slot = chain.terms.network.schedule().slot_at_ms(time * 1_000).unwrap_or_default();
                let published = 1..=chain.latest().state.published;
                chain.actions.extend(published.map(|id| AdminAction::PastOperation(workflows::account(id), id, slot)));
                chain.actions.push(AdminAction::PastBatch(slot));
            }
            chain.mine(time);
        }
    }
}
