//! Released names of methods.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::{Batcher, ChainConfig, ContractsConfig};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::Member;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_runtime::stage::Deadline;
use ditto_runtime::store::StoreError;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::Workflow;

use super::ingest::due::Checked;
use crate::commands::leaving::{Leaving, OblsView};
use crate::due::{Candidate, Occurrences, Origin, TriggerCheck};
use crate::index::IndexOptions;
use crate::load::control::{LoadControl, Permit};
use crate::load::costs::{CostPermit, Costs};
use crate::load::quota::Quota;
use crate::observe::history::{Event, History};
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::ending::{Ending, Run, remember};
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::SlotContext;
use crate::slashing_protection::journal::{Journal, JournalError};

#[doc(hidden)]
impl LoadControl {
    pub async fn place(self: &Arc<Self>, run: (Slot, Occurrence), useful: Deadline, until: Deadline) -> Option<Permit> {
        self.acquire(run, useful, until).await.ok()
    }
}

// The concurrency limit no longer depends on the times of single occurrences.
#[doc(hidden)]
impl Permit {
    #[must_use]
    pub fn early(self, _is_early: bool) -> Self {
        self
    }

    pub fn measure(&self) {}
}

#[doc(hidden)]
impl Costs {
    pub async fn leave(&self, workflow: WorkflowId, until: Deadline) -> Option<CostPermit<'_>> {
        self.acquire(workflow, until).await
    }
}

#[doc(hidden)]
impl Quota {
    pub fn has_put_off(&self, slot: Slot) -> bool {
        self.has_deferred(slot)
    }

    pub fn has_lately_put_off(&self) -> bool {
        self.has_recently_deferred()
    }
}

#[doc(hidden)]
impl History {
    pub fn tell(&self, occurrence: Occurrence, attempt: Slot, event: impl FnOnce() -> Event) {
        self.record(occurrence, attempt, event);
    }
}

#[doc(hidden)]
impl SlotStats {
    pub fn tell(&self, occurrence: Occurrence, attempt: Slot, event: impl FnOnce() -> Event) {
        self.record(occurrence, attempt, event);
    }

    pub fn put_off(&self, slot: Slot, occurrences: impl IntoIterator<Item = Occurrence>) {
        self.deferred(slot, occurrences);
    }
}

#[doc(hidden)]
impl InFlight {
    pub fn anew(state_dir: &Path, network: &str, key: &str) -> Result<Self, StoreError> {
        Self::recreate(state_dir, network, key)
    }

    pub fn came_to_nothing(&self, workflow: WorkflowId, due_slot: Slot) {
        self.record_empty_run(workflow, due_slot);
    }

    pub fn occurrence_came_to_nothing(&self, occurrence: Occurrence) {
        self.record_empty_occurrence(occurrence);
    }
}

#[doc(hidden)]
impl Occurrences {
    #[must_use]
    pub fn new(
        network: Arc<NetworkConfig>,
        configs: Arc<BTreeMap<u64, ChainConfig>>,
        reads: Arc<ReadCache>,
        node: Batcher,
        contracts: ContractsConfig,
        in_flight: Arc<InFlight>,
    ) -> Self {
        Self::with_index(network, configs, reads, node, contracts, in_flight, IndexOptions::default())
    }

    /// Records the occurrences that are attempted in an overloaded slot.
    pub fn attempts(&self, slot: Slot, due: &[Candidate]) {
        self.in_flight.attempts(slot, due.iter().filter(|due| !due.in_flight).map(|due| due.workflow.id));
    }

    /// The checks of all these workflows, without a scheduler.
    pub fn checks<'a>(
        &self,
        workflows: impl Iterator<Item = &'a Arc<Workflow>>,
        context: &SlotContext,
    ) -> Vec<TriggerCheck> {
        self.follow(context);
        workflows.flat_map(|workflow| self.checks_of(workflow, context.slot, Origin::Own)).collect()
    }

    /// Checks whether an occurrence is due, and records what later slots must know if it is not.
    pub async fn evaluate(&self, check: TriggerCheck, context: &SlotContext) -> Checked {
        let decided = self.decide(&check, context).await;
        if let Err(why) = decided {
            remember(&self.in_flight, &Run::from(&check), &Ending::NotDue(why), context).await;
        }
        (check.occurrence, decided.ok())
    }

    pub fn looks<'a>(
        &self,
        workflows: impl Iterator<Item = &'a Arc<Workflow>>,
        context: &SlotContext,
    ) -> Vec<TriggerCheck> {
        self.checks(workflows, context)
    }

    pub async fn look_at(&self, check: TriggerCheck, context: &SlotContext) -> Checked {
        self.evaluate(check, context).await
    }
}

impl Journal {
    #[doc(hidden)]
    pub fn rest(&self, now: Slot) {
        self.pause(now);
    }

    #[doc(hidden)]
    pub fn told(&self, clock: Slot, block: Slot) -> Result<(), JournalError> {
        self.update_time(clock, block)
    }
}

impl OblsView<'_> {
    /// The controller and exit progress of an operator that was in the previous set. A failed read also gives `None`.
    pub async fn left(&self, is_own: impl Fn(&Member) -> bool, current: u32) -> Option<(Address, Leaving)> {
        self.exit_progress(is_own, current).await.unwrap_or_default()
    }
}
