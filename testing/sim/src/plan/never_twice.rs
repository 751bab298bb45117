//! Adds what could make a run pay twice: answers from other blocks, and deep reorganisations of the second chain.

use ditto_model::{Condition, Filter};

use super::{DETECTION_SLOTS, FaultEvent, Setting};
use crate::chain::{Mixing, Reads, SOURCE, SOURCE_WAIT, TARGET};
use crate::random::Random;
use crate::story::{Act, EARLY, FIRST_NAME, Step};
use crate::workflows::{LEAST, Script, Spec, Triggers};

/// Seconds until a block of the second chain is final, where its deposits are paid out: sooner than the default wait, or later.
const BRIDGE_FINALITY: [u64; 2] = [SOURCE_WAIT - 12, SOURCE_WAIT + 4];
/// The most blocks that it replaces then, at one or two seconds each.
const DEEPEST_ON_SOURCE: u64 = 8;

impl Setting {
    /// Lets the operators' provider answer some reads from another block for a while. Just before, blocks halt for some seconds,
    /// so that operations in flight execute late.
    pub(super) fn add_mixing(&mut self, random: &mut Random) {
        if self.is_healthy || self.slots == DETECTION_SLOTS || !random.happens(300) {
            return;
        }
        let reads = random.pick(&[Reads::Nonces, Reads::Nonces, Reads::Executions, Reads::State, Reads::All]);
        let mixing = Mixing { reads, blocks: random.pick(&[-8, -3, -1, 1, 2, 8]) };
        let end = self.slots * self.slot_seconds * 1_000;
        let begins = random.within(1_000, end / 2);
        if random.happens(500) {
            self.happenings.push((begins, FaultEvent::Halts(random.within(1, 4))));
        }
        self.happenings.push((begins, FaultEvent::Mixes(Some(mixing))));
        self.happenings.push((random.within(end / 2, end - 1), FaultEvent::Mixes(None)));
        self.happenings.sort_by_key(|(time, _)| *time);
    }

    /// Replaces a few networks by one that pays for deposits on the second chain, with default settings. That chain includes them
    /// again in other blocks, after a workflow that did not wait would have paid.
    pub(super) fn add_bridge(&mut self, random: &mut Random) {
        if !random.happens(90) {
            return;
        }
        let mut spec = Spec { script: random.pick(&[Script::EachEvent, Script::Pays]), ..Spec::new(FIRST_NAME) };
        let version = &mut spec.version;
        version.has_default_wait = true;
        version.filters = vec![Filter { chain: SOURCE, topics: Vec::new() }];
        match random.within(0, 3) {
            0 => version.condition = Some(Condition { chain: TARGET, at_least: LEAST, once_per_crossing: false }),
            1 => {
                version.filters.push(Filter { chain: TARGET, topics: vec![1] });
                version.any_event = true;
            }
            _ => {}
        }
        *self = Self {
            seed: self.seed,
            workflows: 0,
            triggers: Triggers { source: true, ..Triggers::default() },
            slots: 16,
            block_seconds: random.within(1, 2),
            finality: random.pick(&BRIDGE_FINALITY),
            link_quality: self.link_quality,
            story: vec![Step { second: EARLY, act: Act::Publish(FIRST_NAME, spec.into()) }],
            ..Self::default()
        };
        for first in [6, 18] {
            let second = random.within(first, first + 4);
            for chain in [SOURCE, TARGET] {
                self.story.push(Step { second: second.cast_signed(), act: Act::Emit(chain, 1, random.within(1, 3)) });
            }
            let replaced_at = second + random.within(4, DEEPEST_ON_SOURCE - 1);
            self.happenings.push((replaced_at * 1_000, FaultEvent::SourceReorganised(DEEPEST_ON_SOURCE as usize)));
        }
    }
}
