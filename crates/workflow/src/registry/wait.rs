//! How long a workflow's triggers wait before they see a block.
//!
//! An operation executes only on the target chain's block that it was decided on, but a reorganisation of another chain does
//! not undo it. So a trigger there waits for finality, unless its author has chosen a wait.

use std::collections::BTreeSet;

use ditto_protocol::Chain;

use super::Workflow;

/// The wait of a workflow's triggers on one chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Wait {
    /// The age that a block needs.
    pub seconds: u64,
    /// Whether the block must be finalized too.
    pub needs_finality: bool,
}

impl Workflow {
    /// The wait of its triggers on a chain, if it executes on the chain `target`.
    #[must_use]
    pub fn wait(&self, target: u64, chain: u64) -> Wait {
        match self.chosen_wait() {
            Some(chosen) => chosen,
            None if chain == target => Wait::default(),
            None => self.default_wait(chain).unwrap_or_default(),
        }
    }

    /// The waits on the chains that its triggers read.
    pub fn waits(&self, target: u64) -> impl Iterator<Item = Wait> {
        self.chains().map(move |chain| self.wait(target, chain))
    }

    /// Whether one of those waits needs finalized blocks.
    #[must_use]
    pub fn needs_finality(&self, target: u64) -> bool {
        self.waits(target).any(|wait| wait.needs_finality)
    }

    /// Whether it has a crossing and a wait. It cannot sleep, because nothing changes when a block becomes old enough.
    #[must_use]
    pub fn has_waiting_crossing(&self, target: u64) -> bool {
        self.has_crossing() && self.waits(target).any(|wait| wait.seconds > 0)
    }

    /// The other chains on which its triggers do not wait, because no default can work and its author has chosen nothing.
    #[must_use]
    pub fn chains_without_default(&self, target: u64) -> BTreeSet<u64> {
        if self.chosen_wait().is_some() {
            return BTreeSet::new();
        }
        self.chains().filter(|chain| *chain != target && self.default_wait(*chain).is_none()).collect()
    }

    /// The wait in its options, which holds for all chains.
    #[must_use]
    pub fn chosen_wait(&self) -> Option<Wait> {
        let options = self.options.as_ref().ok()?;
        let seconds = options.finality_seconds.max(options.confirmation_seconds)?;
        Some(Wait { seconds: seconds.into(), needs_finality: options.finality_seconds > Some(0) })
    }

    fn default_wait(&self, chain: u64) -> Option<Wait> {
        let known = Chain::by_id(chain)?;
        let needs_state = self.conditions().any(|(_, condition)| condition.chain_id == chain);
        let can_work = self.is_serial() && (known.keeps_finalized_state || !needs_state);
        can_work.then_some(Wait { seconds: known.trigger_wait_seconds, needs_finality: true })
    }
}
