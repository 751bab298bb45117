//! The stage itself: runs the three steps for a slot, and reports a slot without a plan.
//!
//! Which occurrences are due follows from the chain alone. A local problem, such as missing code, removes nothing
//! from the plan. It becomes the occurrence's result, so the operator abstains.

use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use ditto_chain::Head;
use ditto_core::telemetry::Check;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::Pin;
use ditto_protocol::quorum::TaskRule;
use ditto_runtime::stage::{Deadline, Handler, Outcome};
use ditto_workflow::registry::Workflow;
use futures::future::OptionFuture;
use futures::stream::{self, BoxStream, Fuse};
use futures::{FutureExt, StreamExt};
use tokio::sync::mpsc;

use super::due::{Candidate, TriggerCheck};
use super::find::collect_until;
use super::open::{NoPlan, Opened};
use super::{Admission, Ahead, Delegation, Finder, Opener};
use crate::load::control::LoadControl;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::gate::Gate;
use crate::pipeline::messages::{SlotContext, Unplanned};

/// Pause before a slot is planned again after an endpoint failed.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// The plan waits for the scheduler during this part of a slot. Workflows that wake later are added to it.
const SCHEDULER_PERCENT: u64 = 15;
/// Slots between two searches for unused code, each of which visits all workflows.
const CODE_SWEEP_SLOTS: Slot = 1_024;

/// Readiness checks for chains and operator set.
pub struct Checks {
    /// Whether the chains answer and produce blocks.
    pub chain: Check,
    /// Whether the operator set is known.
    pub set: Check,
}

/// The first stage: turns a slot into the occurrences to simulate.
pub struct Plan {
    /// Step 1: opens the slot.
    pub opener: Opener,
    /// Step 2: finds the due occurrences.
    pub finder: Finder,
    /// Runs scripts on other machines first.
    pub workers: Option<Delegation>,
    /// Step 3: admits them to simulation.
    pub admission: Admission,
    /// Receives proposed occurrences that are not in their slots' plans.
    pub unplanned: mpsc::Sender<Unplanned>,
    /// The plan of the next slot, if it is made early.
    pub ahead: Ahead,
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The slots' clock.
    pub clock: SlotClock,
    /// Limits the occurrences in progress.
    pub load: Arc<LoadControl>,
    /// Readiness checks for `/health/ready`.
    pub checks: Checks,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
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
        metrics::counter!("ditto_operator_slots_missed_total").increment(u64::from(!self.has_begun));
    }
}

impl Handler for Plan {
    type Item = QueuedSlot;
    const OUTCOMES: &'static [Outcome] = &["planned", "no_pin", "no_set", "rpc"];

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
                self.finder.occurrences.save().await;
                self.checks.chain.ready();
                self.checks.set.ready();
                "planned"
            }
            Err(error) => {
                tracing::warn!(slot, %error, "the slot has no plan");
                self.opener.record_missed(slot);
                let check = if matches!(error, NoPlan::Set(_)) { &self.checks.set } else { &self.checks.chain };
                check.not_ready(error.to_string());
                match error {
                    NoPlan::NoPin(_) => "no_pin",
                    NoPlan::Set(_) => "no_set",
                    NoPlan::Rpc(_) => "rpc",
                }
            }
        }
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
        self.plan_at(slot, self.opener.pins(slot, deadline).await?, Default::default(), deadline).await
    }

    /// Plans a slot at these pins. After an error, no other stage has been notified.
    pub(super) async fn plan_at(
        &self,
        slot: Slot,
        pins: (Head, Vec<Pin>),
        gate: Arc<Gate>,
        deadline: Deadline,
    ) -> Result<Arc<SlotContext>, NoPlan> {
        let Self { opener, finder, .. } = self;
        let Opened { context, rule } = opener.open(slot, pins, deadline).await?;
        let unplanned = (!sits_out(&context)).then(|| self.unplanned.clone());
        let context = Arc::new(SlotContext { early_until: self.early_until(slot), gate, unplanned, ..context });
        let scheduler = finder.scheduler.reserve().await;
        {
            let mut registry = finder.registry_at(&context, &self.checks.chain).await?;
            scheduler.follow(&mut registry);
            finder.occurrences.follow_feeds(finder.scheduler.with_feeds().iter(), slot);
            if slot.is_multiple_of(CODE_SWEEP_SLOTS) {
                registry.forget_unused_code();
            }
        }
        opener.record_role(&context);
        let (sender, mut woken) = mpsc::unbounded_channel();
        let delegating = self.workers.as_ref().filter(|_| context.unplanned.is_some()).map(|workers| {
            let (local, remaining) = mpsc::unbounded_channel();
            self.delegate(workers, std::mem::replace(&mut woken, remaining), local, &context).boxed()
        });
        // `poll_recv` alone would end a burst after tokio's budget of 128 items.
        let woken = stream::poll_fn(move |task| {
            woken.try_recv().map_or_else(|_| woken.poll_recv(task), |check| Poll::Ready(Some(check)))
        });
        let woken = woken.boxed().fuse();
        tokio::join!(
            scheduler.run(&finder.occurrences, &context, sender).boxed(),
            OptionFuture::from(delegating),
            self.evaluate(woken, &context, &rule).boxed()
        );
        Ok(context)
    }

    /// Evaluates the slot's awake workflows, and admits the due ones.
    async fn evaluate(
        &self,
        mut woken: Fuse<BoxStream<'static, TriggerCheck>>,
        context: &Arc<SlotContext>,
        rule: &TaskRule,
    ) {
        let (Self { finder, admission, .. }, slot) = (self, context.slot);
        let planning = self.load.quota.planning();
        let wait = Duration::from_millis(self.network.slot_seconds * 10 * SCHEDULER_PERCENT);
        let mut checks = collect_until(Instant::now() + wait, &mut woken).await;
        let (sits_out, ahead) = (context.unplanned.is_none(), self.ahead.time_ahead(slot));
        if sits_out {
            checks.extend(woken.by_ref().collect::<Vec<_>>().await);
        }
        let is_listed = woken.is_done();
        let deferred =
            if sits_out { Arc::default() } else { admission.limit_checks(&mut checks, context, rule, ahead) };
        let mut search = finder.search(checks, context);
        let (due, pending) = search.first_results().await;
        admission.announce_plan(context, &due, pending, deferred, is_listed).await;
        self.load.begin(slot);

        if sits_out {
            // A later attempt has a new committee.
            let is_unseated = context.own_eligibility == Eligibility::Unseated;
            let is_needed = |due: &Candidate| must_be_known(&self.network, &due.workflow, due.due_slot, slot);
            let due: Vec<_> = due.into_iter().filter(|due| is_unseated && is_needed(due)).collect();
            if due.is_empty() {
                context.finished.cancel();
            } else {
                admission.dispatch(&finder.registry, context, due).await;
            }
            return;
        }
        let due = admission.admit(&finder.occurrences, due, context).await;
        admission.offer(context).await;
        admission.prefetch(&due, context);
        admission.dispatch(&finder.registry, context, due).await;
        drop(planning);
        let late = OptionFuture::from((!is_listed).then(|| self.add_woken(woken, context)));
        tokio::join!(self.complete(search, context, true), late);
    }
}

/// Whether all operators must know the result of a due time in this slot. If its run produces nothing, only the
/// operators that ran it know this, and the due time stays open for all. It need not be known if the next due time
/// comes before the first later attempt.
fn must_be_known(network: &NetworkConfig, workflow: &Workflow, due_slot: Slot, slot: Slot) -> bool {
    let schedule = network.schedule();
    let mut before_that = slot + 1..=network.next_attempt(slot);
    due_slot == slot
        && workflow.is_scheduled()
        && workflow.is_serial(network.edition(slot))
        && !before_that.any(|next| workflow.schedule_names(next, &schedule))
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

#[cfg(test)]
mod tests;
