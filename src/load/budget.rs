//! The budget: the only authority that defers a run. The other modules of [`crate::load`] are its parts.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Batcher, ContractsConfig};
use ditto_daemon::stage::Deadline;
use ditto_protocol::Chain;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use crate::load::backlog::Backlog;
use crate::load::byte_limit::{ByteLimit, Review};
use crate::load::control::{Deferral, LoadControl, Permit};
use crate::load::costs::{CostPermit, Costs};
use crate::load::reports::Reports;
use crate::load::sponsors::Sponsors;
use crate::load::visits::Visits;
use crate::pipeline::messages::{Due, SlotContext};
use crate::slot_state::in_flight::InFlight;

/// The first performer's cut-off, less the time for which a run may queue, as a percentage of the slot.
const LAST_START_PERCENT: u64 = 70;
/// The time for which a run may queue. On a slow machine, even the fewest runs in progress take longer.
const QUEUE_PERCENT: u64 = 15;
/// Each further rank's cut-off is this much later.
const RANK_PERCENT: u64 = 25;
/// A full proposal needs this percentage of a slot to be certified, submitted and included.
const EXECUTION_PERCENT: u64 = 175;

pub(crate) struct Budget {
    pub network: Arc<NetworkConfig>,
    pub clock: SlotClock,
    /// The target chain's endpoints.
    pub target: Batcher,
    pub contracts: ContractsConfig,
    pub byte_limit: Arc<ByteLimit>,
    pub control: Arc<LoadControl>,
    pub costs: Arc<Costs>,
    pub sponsors: Arc<Sponsors>,
    pub visits: Visits,
    pub backlog: Backlog,
    pub reports: Arc<Reports>,
    pub in_flight: Arc<InFlight>,
}

impl Budget {
    /// Opens a slot: reads the chain's room, and sets the time until which its runs may begin.
    pub(crate) fn open(&self, context: &SlotContext) {
        self.measure_room(context);
        self.control.allow_waiting(context.slot, context.delay().waiting(), self.last_start(context));
        if Chain::has_sequencer(self.network.target_chain) {
            self.limit_bytes(context);
        }
    }

    /// Records that a slot has runs for which it lacks time or room. After a lack of time, the next slot leaves out those
    /// that it began, because their operations may not be proposed yet.
    pub(crate) fn note_shortage(&self, slot: Slot, deferral: Deferral) {
        self.control.note_shortage(slot, deferral);
        if deferral == Deferral::NoTime {
            self.in_flight.lacked_time(slot);
        }
    }

    /// The latest time at which a run can begin under load. It must reach the first performer's proposal, or a later one
    /// that still has time to execute.
    fn last_start(&self, context: &SlotContext) -> Deadline {
        let percent_ms = self.network.slot_seconds * 10;
        let latency_ms = self.control.request_latency().min(context.extension).as_millis() as u64;
        let first_rank_ms = LAST_START_PERCENT * percent_ms + context.extension.as_millis() as u64 - latency_ms;
        let later_ranks_ms = RANK_PERCENT * percent_ms * context.ranks.len().saturating_sub(1) as u64;
        let run_ms = self.control.run_time().as_millis() as u64;
        let overrun_ms = run_ms.saturating_sub(latency_ms + QUEUE_PERCENT * percent_ms);
        let last_rank_ms = first_rank_ms + later_ranks_ms.saturating_sub(overrun_ms);
        let valid_percent = self.network.validity_in(context.slot).saturating_mul(100);
        let executable_ms = valid_percent.saturating_sub(EXECUTION_PERCENT).saturating_mul(percent_ms);
        let last_start_ms = executable_ms.saturating_sub(latency_ms).clamp(first_rank_ms, last_rank_ms);
        Deadline::after(self.clock.until(context.slot, last_start_ms))
    }

    /// Reads the chain's room in the background. Until then, the previous slot's measurement applies.
    fn measure_room(&self, context: &SlotContext) {
        self.control.limit_to(context.slot, context.room.clone(), self.network.validity_in(context.slot));
        let room = context.room.clone();
        let node = self.target.clone();
        let center = self.contracts.attestation_center;
        let pin = context.head;
        let tip = context.terms.priority_fee_wei;
        let end = context.end;
        let slot = Duration::from_secs(self.network.slot_seconds);
        room.delay(context.extension.div_duration_f64(slot));
        tokio::spawn(async move {
            if let Some(Err(error)) = end.within(room.measure(&node, center, pin, tip, slot)).await {
                tracing::debug!(%error, "cannot read the chain's room");
            }
        });
    }

    /// Sets the slot's limit on bytes, and reviews the overdue batches in the background for the next slot's.
    fn limit_bytes(&self, context: &SlotContext) {
        let pin = context.head;
        let validity = self.network.validity_in(context.slot).saturating_mul(self.network.slot_seconds);
        context.bytes.get_or_init(|| self.byte_limit.at(&self.network, pin.timestamp, validity));
        let overdue = self.byte_limit.overdue(pin.timestamp);
        if overdue.is_empty() {
            return;
        }
        let review = Review {
            node: self.target.clone(),
            contracts: self.contracts,
            aggregator: self.network.at(context.slot).aggregator,
            pin,
            validity,
            is_full: context.room.is_scarce(),
        };
        let byte_limit = self.byte_limit.clone();
        let until = context.votes_until;
        tokio::spawn(async move {
            if let Some(Err(error)) = until.within(byte_limit.review(&overdue, &review)).await {
                tracing::debug!(%error, "cannot read whether batches have executed");
            }
        });
    }

    /// Whether a run is expensive, and so starts after the others of its part. This does not apply on a full chain,
    /// where the last runs never get room.
    pub(crate) fn goes_last(&self, workflow: WorkflowId, context: &SlotContext) -> bool {
        !context.room.is_scarce() && self.costs.are_high(workflow)
    }

    /// Waits until a run of the operator's own list may begin. It keeps the permit until its operation is built.
    pub(crate) async fn take(&self, due: &Due) -> Result<Permit, Deferral> {
        let context = &due.context;
        if !needs_room(&due.workflow) {
            self.control.exempt_from_room(context.slot, due.occurrence);
        }
        self.control.admit(context.slot, due.occurrence, context.proposed_until, context.results_until).await
    }

    /// The same for a proposed run, which needs no room, and may begin while its result can still get a vote.
    pub(crate) async fn take_proposed(&self, due: &Due) -> Result<Permit, Deferral> {
        self.control.proposed(due.context.slot, std::iter::once(due.occurrence));
        self.take(due).await
    }

    /// Waits until an expensive script may run. It keeps this permit while it does.
    pub(crate) async fn take_processor(&self, due: &Due) -> Result<CostPermit<'_>, Deferral> {
        let _suspended = self.control.suspend();
        let context = &due.context;
        let until =
            if self.control.is_proposed(context.slot, due.occurrence) { context.results_until } else { context.end };
        self.costs.acquire(due.workflow.id, until).await.ok_or(Deferral::NoTime)
    }
}

/// Whether a workflow's runs wait while the chain is full. Runs with a tip compete for separate room, which the
/// performer allocates.
pub(crate) fn needs_room(workflow: &Workflow) -> bool {
    workflow.tip_wei().is_none()
}
