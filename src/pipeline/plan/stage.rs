//! The stage itself: runs the steps for a slot, and reports a slot without a plan.
//!
//! Which occurrences are due follows from the chain alone. A local problem, such as missing code, removes nothing
//! from the plan. It becomes the occurrence's result, so the operator abstains.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Batcher, ContractsConfig, Head, RpcError, in_shared_requests};
use ditto_daemon::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::OutsideEdition;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::Pin;
use ditto_telemetry::Check;
use ditto_workflow::dry_run::DryRuns;
use ditto_workflow::registry::{Codes, Registry, Workflow};
use futures::FutureExt;
use futures::future::{OptionFuture, join4};
use tokio::sync::{Mutex, mpsc};
use tracing::Level;

use crate::due::Occurrences;
use crate::feeds::Feeds;
use crate::load::budget::Budget;
use crate::observe::reaction::record_step;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::at_pin::Policies;
use crate::pipeline::ending::Finish;
use crate::pipeline::messages::{Due, SlotContext, Unplanned};
use crate::pipeline::plan::open::NoPlan;
use crate::pipeline::plan::open_runs::OpenRuns;
use crate::pipeline::plan::outage::{Cause, Outage};
use crate::pipeline::plan::queue::Queues;
use crate::pipeline::plan::waiting::Waiting;
use crate::pipeline::plan::{Ahead, Opener, Scheduler, funds};
use crate::scheduler::Reserved;
use crate::slot_state::gate::Gate;
use crate::slot_state::in_flight::InFlight;
use crate::workers::Fleet;

/// Pause before a slot is planned again after an endpoint failed.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// The scheduler's early reads are given up after this many round trips, because schedules do not need them.
const EARLY_ROUND_TRIPS: u32 = 3;
/// Slots between two searches for unused code, each of which visits all workflows.
const CODE_SWEEP_SLOTS: Slot = 1_024;

/// Readiness checks for chains and operator set.
pub struct Checks {
    /// Whether the chains answer and produce blocks.
    pub chain: Check,
    /// Whether the operator set is known.
    pub set: Check,
}

impl Checks {
    /// The check that fails because of a slot without a plan, if any.
    fn failed_by(&self, error: &NoPlan) -> Option<&Check> {
        match error {
            NoPlan::NoPin(_) | NoPlan::NoRules | NoPlan::Rpc(_) => Some(&self.chain),
            NoPlan::Set(_) => Some(&self.set),
            NoPlan::OutsideEdition(_) | NoPlan::Behind => None,
        }
    }
}

/// The first stage: turns a slot into the occurrences to simulate.
pub struct Plan {
    pub(crate) network: Arc<NetworkConfig>,
    pub(crate) contracts: ContractsConfig,
    pub(crate) domain: SigningDomain,
    pub(crate) clock: SlotClock,
    /// The target chain's endpoints.
    pub(crate) target: Batcher,
    pub(crate) opener: Opener,
    pub(crate) registry: Mutex<Registry>,
    pub(crate) codes: Arc<Codes>,
    pub(crate) feeds: Arc<Feeds>,
    pub(crate) scheduler: Arc<Scheduler>,
    /// Runs scripts on other machines first.
    pub(crate) workers: Option<Delegation>,
    /// Evaluates triggers.
    pub(crate) occurrences: Occurrences,
    /// Asks paymasters for their consent.
    pub(crate) dry_runs: DryRuns,
    /// The policies of workflows whose paymasters have refused.
    pub(crate) policies: Policies,
    /// The build stage's dry runs, for which the plan prefetches the price of storage.
    pub(crate) operations: DryRuns,
    pub(crate) budget: Arc<Budget>,
    pub(crate) simulate: Outbox<Due>,
    pub(crate) finish: Finish,
    /// The runs of the open slots that have not begun.
    pub(crate) queues: Queues,
    pub(crate) open_runs: OpenRuns,
    /// Receives proposed occurrences that have no result yet.
    pub(crate) unplanned: mpsc::Sender<Unplanned>,
    /// Receives the open slots, whose work may outlast them.
    pub(crate) begun: mpsc::Sender<Begun>,
    /// The plan of the next slot, if it is made early.
    pub(crate) ahead: Ahead,
    pub(crate) checks: Checks,
    pub(crate) outage: Outage,
    pub(crate) waiting: Waiting,
    pub(crate) stats: Arc<SlotStats>,
}

/// A slot that is open, and whose turn at the scheduler has come.
pub(crate) struct Begun {
    pub(super) context: Arc<SlotContext>,
    pub(super) scheduler: Reserved,
}

/// A slot that waits for the stage. It counts as missed if the queue drops it, because an earlier plan took too long.
#[derive(Debug)]
pub struct QueuedSlot {
    slot: Slot,
    has_begun: bool,
}

impl From<Slot> for QueuedSlot {
    fn from(slot: Slot) -> Self {
        Self { slot, has_begun: false }
    }
}

impl QueuedSlot {
    pub(super) fn begin(mut self) -> Slot {
        self.has_begun = true;
        self.slot
    }
}

impl Drop for QueuedSlot {
    fn drop(&mut self) {
        // Adding zero registers the counter.
        metrics::counter!("ditto_operator_slots_missed_total").increment(u64::from(!self.has_begun));
    }
}

impl Handler for Plan {
    type Item = QueuedSlot;
    const OUTCOMES: &'static [Outcome] = &["planned", "no_pin", "no_set", "rpc", "outside_edition"];

    async fn handle(&self, slot: QueuedSlot, deadline: Deadline) -> Outcome {
        let slot = slot.begin();
        let planned = match self.confirm_early(slot, deadline).await {
            Ok(Some(context)) => Ok(context),
            Ok(None) => with_retries(deadline, || self.plan(slot, deadline)).await,
            Err(error) => Err(error),
        };
        match planned {
            Ok(context) => {
                self.ahead.planned(&context);
                self.occurrences.save().await;
                self.checks.chain.ready();
                self.checks.set.ready();
                if self.waiting.end() {
                    tracing::info!(slot, "this release's edition is in force, so this operator begins its work");
                }
                if let Some(missed) = self.outage.end(slot) {
                    tracing::info!(slot, missed, "slots are planned again");
                }
                "planned"
            }
            Err(error @ NoPlan::OutsideEdition(reason)) => {
                self.wait(slot, reason).await;
                error.outcome()
            }
            Err(error) => self.miss(slot, &error),
        }
    }
}

impl Plan {
    /// Records a slot outside this release's edition. It is not missed, and no vote is expected in it.
    async fn wait(&self, slot: Slot, reason: OutsideEdition) {
        if self.waiting.extend(reason) {
            tracing::warn!(slot, %reason, "this operator waits, and signs nothing");
        }
        self.outage.end(slot);
        self.stats.participation.note(slot, |record| record.is_explained = true);
        // The next release needs the results of the edition's last slots.
        self.occurrences.save().await;
    }

    /// Records a slot without a plan, and logs its cause if that is new.
    fn miss(&self, slot: Slot, error: &NoPlan) -> Outcome {
        self.opener.record_missed(slot);
        if let Some(check) = self.checks.failed_by(error) {
            check.not_ready(error.to_string());
        }
        let trouble = self.target.rpc().trouble();
        let is_new = self.outage.extend(slot, Cause { fault: error.fault(), is_endpoint_down: trouble.is_some() });
        if is_new {
            match error.log_entry(trouble.as_deref()) {
                (Level::INFO, error) => tracing::info!(slot, %error, "the slot has no plan"),
                (_, error) => tracing::warn!(slot, %error, "the slot has no plan"),
            }
        } else {
            tracing::debug!(slot, %error, "the slot has no plan");
        }
        error.outcome()
    }
}

/// Retries after an endpoint failed, while there is time. One lost request would otherwise cost a whole slot's votes.
async fn with_retries<T, F: Future<Output = Result<T, NoPlan>>>(
    until: Deadline,
    mut attempt: impl FnMut() -> F,
) -> Result<T, NoPlan> {
    loop {
        match attempt().await {
            Err(error) if error.is_transient() && until.remaining().is_none_or(|left| left > RETRY_DELAY) => {
                tracing::debug!(%error, "no plan yet; trying again");
                tokio::time::sleep(RETRY_DELAY).await;
            }
            done => return done,
        }
    }
}

impl Plan {
    /// The plan that was made before the slot began, if there is one and its pins are still the slot's.
    async fn confirm_early(&self, slot: Slot, deadline: Deadline) -> Result<Option<Arc<SlotContext>>, NoPlan> {
        let confirming = async {
            let Some(early) = self.ahead.begin(slot) else { return Ok(None) };
            let (_, pins) = self.opener.pins(slot, deadline).await?;
            Ok(early.confirm(&pins).await)
        };
        self.stats.begin();
        let confirmed = confirming.await;
        if !matches!(confirmed, Ok(Some(_))) {
            self.stats.forget(slot);
        }
        confirmed
    }

    async fn plan(&self, slot: Slot, deadline: Deadline) -> Result<Arc<SlotContext>, NoPlan> {
        let (head, pins) = self.opener.pins(slot, deadline).await?;
        if self.opener.is_behind(slot, &self.budget.backlog) {
            return Err(NoPlan::Behind);
        }
        self.plan_at(slot, head, pins, Arc::default()).await
    }

    /// Plans a slot at these pins. After an error, no other stage has been notified.
    pub(super) async fn plan_at(
        &self,
        slot: Slot,
        head: Head,
        pins: Vec<Pin>,
        gate: Arc<Gate>,
    ) -> Result<Arc<SlotContext>, NoPlan> {
        record_step("block_seen", &head);
        let (context, scheduler) = self.open(slot, head, pins).await?;
        let unplanned = (!sits_out(&context)).then(|| self.unplanned.clone());
        let early_until = self.early_until(slot);
        let sponsors = self.budget.sponsors.clone();
        let context = Arc::new(SlotContext { early_until, gate, unplanned, sponsors, ..context });
        self.occurrences.follow_feeds(self.scheduler.with_feeds().iter(), &context);
        self.opener.record_role(&context);
        // The channel is closed only while the pipeline stops.
        drop(self.begun.send(Begun { context: context.clone(), scheduler }).await);
        Ok(context)
    }

    /// Opens a slot, and gives the scheduler the workflows at its pin.
    async fn open(&self, slot: Slot, head: Head, pins: Vec<Pin>) -> Result<(SlotContext, Reserved), NoPlan> {
        let mut registry = self.registry.lock().await;
        let delay = self.opener.delay(slot);
        let opening = self.opener.open(slot, head, pins.clone(), delay).boxed();
        let syncing = self.sync(&mut registry, &head).boxed();
        let sleepers = self.scheduler.next_rechecked();
        let rechecking = self.occurrences.read_nonces(&sleepers, head.hash).boxed();
        let mut reserved = self.scheduler.try_reserve();
        // The scheduler's reads are independent of the three above, so all four share requests.
        let patience = EARLY_ROUND_TRIPS * delay.round_trip;
        let reading =
            reserved.as_mut().map(|scheduler| scheduler.read_early(&self.occurrences, &pins, patience).boxed());
        let all = join4(opening, syncing, rechecking, OptionFuture::from(reading));
        let (opened, synced, (), _) = in_shared_requests(&self.target, all).await;
        let opened = opened?;
        synced?;
        let scheduler = match reserved {
            Some(scheduler) => scheduler,
            None => self.scheduler.reserve().await,
        };
        scheduler.follow(&mut registry);
        if slot.is_multiple_of(CODE_SWEEP_SLOTS) {
            registry.forget_unused_code();
        }
        Ok((opened, scheduler))
    }

    /// Applies the publications and cancellations up to the slot's pin. A long synchronisation shows its progress.
    async fn sync(&self, registry: &mut Registry, head: &Head) -> Result<(), RpcError> {
        let pin = Pin { chain_id: self.network.target_chain, number: head.number, hash: head.hash };
        let progress = |block: u64| {
            self.checks.chain.not_ready(format!(
                "nothing is voted on until the workflows are read: up to block {block} of {} so far",
                pin.number
            ));
        };
        registry.sync(&self.target, pin, progress).await
    }

    /// Tells the store of signed values which payers can pay, for the next few of them. After a failed read, they keep
    /// their status, and the next slot reads them again.
    pub(super) async fn read_funds_of_feeds(&self, context: &SlotContext) {
        let payers = self.feeds.next_payers(funds::PAYERS_PER_CALL);
        let reading = funds::unfunded_payers(&self.target, self.contracts, payers.clone(), context);
        if let Some(unfunded) = context.end.within(reading).await.flatten() {
            self.feeds.set_funded(payers.into_iter().map(|payer| (payer, !unfunded.contains(&payer))));
        }
    }
}

/// Whether all operators must know the result of a due time in this slot. If its run produces nothing, only the
/// operators that ran it know this, and the due time stays open for all. It need not be known if the next slot
/// has a due time of its own.
pub(super) fn must_be_known(network: &NetworkConfig, workflow: &Workflow, due_slot: Slot, slot: Slot) -> bool {
    due_slot == slot
        && workflow.is_scheduled()
        && workflow.is_serial()
        && !workflow.schedule_names(slot + 1, &network.schedule())
}

/// Whether this operator runs almost nothing in a slot, because its votes would not count and no other operator waits
/// for its proposal. It still forwards messages.
fn sits_out(context: &SlotContext) -> bool {
    if context.own_rank.is_some() || context.own_eligibility == Eligibility::Attests {
        return false;
    }
    tracing::debug!(slot = context.slot, eligibility = ?context.own_eligibility, "nothing to do in this slot");
    metrics::counter!("ditto_operator_idle_slots_total").increment(1);
    true
}

/// The plan's use of workers.
pub struct Delegation {
    pub fleet: Arc<Fleet>,
    pub in_flight: Arc<InFlight>,
}

#[cfg(test)]
mod tests;
