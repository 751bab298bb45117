//! The budget: the only authority that defers a run. The other modules of [`crate::load`] are its parts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use ditto_chain::Batcher;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::WorkflowId;
use ditto_runtime::stage::Deadline;
use ditto_workflow::internal::RunOptions;

use crate::load::backlog::Backlog;
use crate::load::control::{Deferral, LoadControl, Permit};
use crate::load::costs::{CostPermit, Costs};
use crate::load::offers::Offers;
use crate::load::quota::Timing;
use crate::load::sponsors::Sponsors;
use crate::load::visits::Visits;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{Due, SlotContext};

/// The first performer's cut-off, less the time for which a run may queue, as a part of the slot.
const LAST_START_PERCENT: u64 = 70;
/// Each further rank's cut-off is this much later.
const RANK_PERCENT: u64 = 25;
/// A full proposal needs this part of a slot to be certified, submitted and included.
const EXECUTION_PERCENT: u64 = 175;

pub(crate) struct Budget {
    pub network: Arc<NetworkConfig>,
    pub clock: SlotClock,
    /// The target chain, and the contract whose transactions fill it.
    pub chain: (Batcher, Address),
    pub control: Arc<LoadControl>,
    pub offers: Arc<Offers>,
    pub costs: Arc<Costs>,
    pub sponsors: Arc<Sponsors>,
    pub visits: Visits,
    pub backlog: Backlog,
    pub in_flight: Arc<InFlight>,
}

impl Budget {
    /// Takes stock of the slot before this one. If that had to defer runs, this one leaves out those that it began: their
    /// operations may not even be proposed yet.
    pub(crate) fn follow(&self, slot: Slot) {
        let previous = slot.saturating_sub(1);
        if let Some(resource) = self.control.bottleneck(previous) {
            resource.count(1);
        }
        if let Some(begun) = self.control.served_first(previous) {
            self.in_flight.attempts(previous, begun);
        }
    }

    /// Sets a slot's quota, and returns how many of its checks are worth evaluating. `ahead` is how long before their
    /// starts slots can be planned.
    pub(crate) fn open(&self, context: &SlotContext, rule: &TaskRule, checks: usize, ahead: Duration) -> usize {
        if !context.edition.rules().quotas {
            return checks;
        }
        self.measure_room(context);
        self.control.allow_waiting(context.slot, context.delay().waiting(), self.last_start(context));
        let timing = Timing { now: Instant::now(), until_start: self.clock.until(context.slot, 0), ahead };
        self.control.quota.open(context.slot, timing, checks, self.offers.agreed(context.slot, &context.set, rule))
    }

    /// The latest time at which a run can begin under load. It must reach the first performer's proposal, or a later one
    /// that still has time to execute.
    fn last_start(&self, context: &SlotContext) -> Deadline {
        let percent_ms = self.network.slot_seconds * 10;
        let travel_ms = self.control.travel().min(context.extension).as_millis() as u64;
        let first = LAST_START_PERCENT * percent_ms + context.extension.as_millis() as u64 - travel_ms;
        let last = first + RANK_PERCENT * percent_ms * context.ranks.len().saturating_sub(1) as u64;
        let valid_percent = self.network.validity_in(context.slot).saturating_mul(100);
        let executable = valid_percent.saturating_sub(EXECUTION_PERCENT).saturating_mul(percent_ms);
        Deadline::after(self.clock.until(context.slot, executable.saturating_sub(travel_ms).clamp(first, last)))
    }

    /// Reads the chain's room in the background. The previous slot's counts until then.
    fn measure_room(&self, context: &SlotContext) {
        self.control.limit_to(context.slot, context.room.clone(), self.network.validity_in(context.slot));
        let (room, (node, center)) = (context.room.clone(), self.chain.clone());
        let (pin, tip, end) = (context.head, context.terms.priority_fee_wei, context.end);
        let slot = Duration::from_secs(self.network.slot_seconds);
        room.delay(context.extension.div_duration_f64(slot));
        tokio::spawn(async move {
            if let Some(Err(error)) = end.within(room.measure(&node, center, pin, tip, slot)).await {
                tracing::debug!(%error, "cannot read the chain's room");
            }
        });
    }

    /// How many of these further due runs the quota admits.
    pub(crate) fn admit(&self, context: &SlotContext, due: usize) -> usize {
        self.control.quota.admit(context.slot, due)
    }

    /// Why runs are beyond the quota. If the quota fills the chain, a faster machine would not help them.
    pub(crate) fn shortage(context: &SlotContext) -> Deferral {
        if context.room.is_scarce() { Deferral::NoRoom } else { Deferral::NoTime }
    }

    /// Whether this machine is what limits a slot.
    pub(crate) fn is_overloaded(&self, context: &SlotContext) -> bool {
        self.control.quota.has_deferred(context.slot) && Self::shortage(context) == Deferral::NoTime
    }

    /// Whether an admitted run starts after the others. On a full chain, a slow one would never get room there.
    pub(crate) fn goes_last(&self, workflow: WorkflowId, context: &SlotContext) -> bool {
        Self::shortage(context) == Deferral::NoTime && self.costs.are_high(workflow)
    }

    /// Announces to the other operators how much this one can do in the next slot.
    pub(crate) async fn offer(&self, context: &SlotContext) {
        if let Some(own) = context.own_index {
            self.offers.make(context.slot + 1, &context.set, own, self.control.quota.offer(context.slot)).await;
        }
    }

    /// Waits until a run may begin. It keeps the first permit until its operation is built, and the second while its
    /// script runs.
    pub(crate) async fn take(&self, due: &Due) -> Result<(Permit, CostPermit<'_>), Deferral> {
        let context = &due.context;
        let name = (context.slot, due.occurrence);
        // A tip buys other room, which the performer divides.
        if RunOptions::of(&due.workflow).tip_wei.is_some() {
            self.control.exempt_from_room(context.slot, due.occurrence);
        }
        let permit = self.control.acquire(name, context.proposed_until, context.results_until).await?;
        let _suspended = self.control.suspend();
        Ok((permit, self.costs.acquire(due.workflow.id, context.end).await.ok_or(Deferral::NoTime)?))
    }
}
