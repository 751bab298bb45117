//! Lets idle workflows sleep, so that a slot costs what changed on the chains, and not what is registered.
//!
//! ```text
//!   slot ───────► timers ──────────────────────────────┐
//!   new logs ───► event index ─────────────────────────┼─► agenda ─► checks ─► full evaluation
//!   new state ──► mirror ─► watched reads ─► thresholds┘     ▲                        ┆
//!                                                            ╰┄┄┄┄┄┄┄┄ hints ┄┄┄┄┄┄┄┄┄╯
//! ```
//!
//! `agenda` makes all decisions, without I/O. This module feeds it the chains' changes, and carries out its steps.
//!
//! The scheduler only selects work. Every operation comes from full evaluation ([`crate::due`]), which also covers each
//! proposed occurrence and a sample of the sleepers.

mod agenda;
mod answer;
mod at_node;
mod backlog;
mod entry;
mod refresh;
mod rotation;
mod slot;
mod subscribers;
mod together;
mod watched;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use agenda::Agenda;
pub(crate) use agenda::depends_only_on_reads;
use ditto_chain::ContractsConfig;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::paymaster::Payer;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_telemetry::status::WorkflowsStatus;
use ditto_workflow::registry::{Registry, Workflow};
use ditto_workflow::slot::Chains;
use futures::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use refresh::{Mirrored, Refresh};
use slot::{Now, Step, TargetChain, Timetable};
use tokio::sync::mpsc;
use watched::ReadCounts;

use crate::config::WatchersConfig;
use crate::due::{Changes, Occurrences, Origin, TriggerCheck, Unknown};
use crate::index::SETTLED_SECONDS;
use crate::load::visits::Visits;
use crate::observe::failures::Work;
use crate::observe::slot_stats::SlotStats;
use crate::slot_state::context::{SlotContext, close, least_prefund};
use crate::slot_state::delay::OPEN_SLOTS;
use crate::slot_state::hints::{Hint, Hints, Sleep};

/// Most sleepers whose nonces are read when a slot is opened, which waits for them.
const EARLY_RECHECKS: usize = 16;

/// Selects the workflows that each slot evaluates.
pub struct Scheduler {
    config: WatchersConfig,
    slot_duration: Duration,
    chains: Chains,
    stats: Arc<SlotStats>,
    agenda: Mutex<Agenda>,
    /// Locked during a plan.
    followed: Arc<tokio::sync::Mutex<Followed>>,
}

/// The state that one plan at a time may change.
struct Followed {
    mirrors: BTreeMap<u64, Mirrored>,
    /// The last plans, the newest first.
    plans: VecDeque<Planned>,
}

/// What later plans need to know of an earlier one.
struct Planned {
    slot: Slot,
    chains: Vec<u64>,
    hints: Arc<Hints>,
}

/// The scheduler, reserved for one plan.
pub(crate) struct Reserved {
    scheduler: Arc<Scheduler>,
    followed: tokio::sync::OwnedMutexGuard<Followed>,
}

/// Answers the agenda's questions about one slot.
#[derive(Clone, Copy)]
struct InSlot<'a> {
    occurrences: &'a Occurrences,
    context: &'a SlotContext,
}

impl Timetable for InSlot<'_> {
    fn checks(&self, workflow: &Arc<Workflow>) -> Vec<TriggerCheck> {
        self.occurrences.open_checks(workflow, self.context, Origin::Own)
    }

    fn next_check(&self, workflow: &Workflow, from: Slot) -> Option<Slot> {
        self.occurrences.next_check(workflow, from, self.context)
    }

    fn expiry(&self, workflow: &Workflow) -> Option<Slot> {
        self.occurrences.expiry(workflow)
    }

    fn slot_from(&self, workflow: &Workflow, second: u64) -> Slot {
        self.occurrences.slot_from(workflow, second)
    }

    fn is_continuous(&self, workflow: &Workflow) -> bool {
        self.occurrences.is_continuous(workflow, self.context.slot)
    }

    fn follows_events(&self, workflow: &Arc<Workflow>) -> bool {
        self.occurrences.follows_events(workflow)
    }

    fn awaits_events(&self, workflow: &Arc<Workflow>) -> bool {
        self.occurrences.awaits_events(workflow)
    }

    fn payer(&self, workflow: &Workflow) -> Payer {
        self.context.payer(workflow)
    }
}

impl InSlot<'_> {
    fn now(&self) -> Now<'_> {
        let SlotContext { slot, start_seconds, ref pins, .. } = *self.context;
        Now { slot, start_seconds, pins, prefund: least_prefund(self.context), rules: self }
    }
}

/// One plan's work.
struct Pass<'a> {
    scheduler: &'a Scheduler,
    slot: InSlot<'a>,
    /// Holds each workflow's checks at most once.
    checks: mpsc::UnboundedSender<TriggerCheck>,
    awake: AtomicUsize,
    /// Reads that the node has failed, or not answered yet.
    unanswered: AtomicUsize,
}

impl Scheduler {
    #[must_use]
    pub fn new(
        config: WatchersConfig,
        network: &NetworkConfig,
        contracts: ContractsConfig,
        chains: &Chains,
        stats: Arc<SlotStats>,
    ) -> Self {
        for kind in ["trigger", "script", "traces"] {
            metrics::counter!("ditto_operator_sleep_differences_total", "kind" => kind).increment(0);
        }
        let mirrors =
            chains.iter().map(|(id, node)| (*id, Mirrored::new(node.rpc().mirror(config.trace_from)))).collect();
        Self {
            config,
            slot_duration: Duration::from_secs(network.slot_seconds),
            chains: chains.clone(),
            stats,
            agenda: Mutex::new(Agenda::new(TargetChain { id: network.target_chain, contracts })),
            followed: tokio::sync::Mutex::new(Followed { mirrors, plans: VecDeque::new() }).into(),
        }
    }

    /// Waits until no other plan uses the scheduler.
    pub(crate) async fn reserve(self: &Arc<Self>) -> Reserved {
        Reserved { scheduler: self.clone(), followed: self.followed.clone().lock_owned().await }
    }

    /// Like [`Self::reserve`], but returns `None` instead of waiting.
    pub(crate) fn try_reserve(self: &Arc<Self>) -> Option<Reserved> {
        Some(Reserved { scheduler: self.clone(), followed: self.followed.clone().try_lock_owned().ok()? })
    }

    /// The published workflows that use feeds.
    pub(crate) fn with_feeds(&self) -> Vec<Arc<Workflow>> {
        self.agenda.lock().with_feeds.values().cloned().collect()
    }

    /// The published workflows that have a schedule.
    pub(crate) fn scheduled(&self) -> Vec<Arc<Workflow>> {
        self.agenda.lock().workflows().filter(|workflow| workflow.is_scheduled()).cloned().collect()
    }

    /// The sleepers that the next plan will probably evaluate in full.
    pub(crate) fn next_rechecked(&self) -> Vec<Arc<Workflow>> {
        self.agenda.lock().next_rechecked(self.config.recheck.min(EARLY_RECHECKS))
    }

    /// Whether a workflow was just cancelled, or has slept wrongly. A missing check is then no reason for a rejection.
    pub(crate) fn is_uncertain(&self, id: WorkflowId) -> bool {
        self.agenda.lock().is_uncertain(id)
    }

    /// A published workflow, as of the last plan.
    pub(crate) fn workflow(&self, id: WorkflowId) -> Option<Arc<Workflow>> {
        self.agenda.lock().workflow(id)
    }
}

impl Reserved {
    /// Reads the chains' changes before a slot is open. [`Self::run`] reads what is missing after `patience`.
    pub(crate) async fn read_early(&mut self, occurrences: &Occurrences, pins: &[Pin], patience: Duration) {
        occurrences.read_early(pins, self.scheduler.slot_duration + patience);
        if patience.is_zero() {
            return;
        }
        let trace_from = self.scheduler.config.trace_from;
        let mut advances = Vec::new();
        for (chain, mirrored) in &mut self.followed.mirrors {
            let pin = pins.iter().find(|pin| pin.chain_id == *chain);
            // A trace that is cancelled counts as failed.
            if let Some(pin) = pin
                && (1..trace_from).contains(&mirrored.mirror.entries())
            {
                advances.push(mirrored.advance_early(*pin));
            }
        }
        drop(tokio::time::timeout(patience, join_all(advances)).await);
    }

    /// Applies the publications and cancellations since the last plan.
    pub(crate) fn follow(&self, registry: &mut Registry) {
        let changed = registry.take_changes().unwrap_or_else(|| {
            self.scheduler.agenda.lock().ids().chain(registry.workflows().map(|workflow| workflow.id)).collect()
        });
        for id in changed {
            self.set(id, registry.workflow(id));
        }
    }

    /// Adds, replaces or removes a workflow.
    pub(crate) fn set(&self, id: WorkflowId, workflow: Option<&Arc<Workflow>>) {
        self.scheduler.agenda.lock().set(id, workflow);
    }

    /// Sends the checks of the slot's awake workflows as they become known, until the slot's end at most.
    pub(crate) async fn run(
        mut self,
        occurrences: &Occurrences,
        visits: &Visits,
        context: &SlotContext,
        checks: mpsc::UnboundedSender<TriggerCheck>,
    ) {
        let scheduler = &self.scheduler.clone();
        let slot = InSlot { occurrences, context };
        self.begin(slot, visits, occurrences.begin(context).await);
        let pass = Pass { scheduler, slot, checks, awake: AtomicUsize::new(0), unanswered: AtomicUsize::new(0) };
        pass.visit().await;
        let pin = |chain: u64| context.pins.iter().find(|pin| pin.chain_id == chain).copied();
        let mut chains = Vec::new();
        for (chain, mirror) in &mut self.followed.mirrors {
            if let Some(pin) = pin(*chain) {
                chains.push(Refresh::new(pin, mirror));
            }
        }
        let refresh = async {
            let events = join_all(context.pins.iter().map(|pin| pass.follow_events(*pin)));
            let (events, _) = tokio::join!(events, join_all(chains.iter_mut().map(|chain| chain.run(&pass))));
            // A workflow that one chain wakes may need reads of another.
            while chains.iter().any(|chain| chain.has_work(&pass)) {
                join_all(chains.iter_mut().map(|chain| chain.run(&pass))).await;
            }
            events.iter().all(Result::is_ok)
        };
        if context.end.within(refresh).await == Some(true) && !context.gate.is_void() {
            // The index of executions has usually reached the pin by now, so a run continues in this slot already.
            pass.agenda().wake_with_successors(occurrences.take_with_parts());
            pass.visit().await;
            let sleepers = pass.agenda().recheck(scheduler.config.recheck, slot.now());
            pass.apply(sleepers).await;
        }
        pass.report(chains.iter().filter_map(Refresh::change_source).collect());
    }

    /// Applies the hints of the last plans, and wakes the workflows whose reasons to sleep no longer apply.
    fn begin(&mut self, in_slot: InSlot<'_>, visits: &Visits, changes: Changes) {
        let Self { scheduler, followed } = self;
        let InSlot { occurrences, context } = in_slot;
        let now = in_slot.now();
        let Followed { mirrors, plans } = &mut **followed;
        let slot = context.slot;
        let chains: Vec<u64> = context.pins.iter().map(|pin| pin.chain_id).collect();
        let mut agenda = scheduler.agenda.lock();
        let mut has_overslept = false;
        for (age, plan) in plans.iter().enumerate().rev() {
            for (workflow, hint) in plan.hints.take() {
                if let Hint::Overslept(sleep) = hint {
                    // The index of executions was still behind that plan's pin. It has found the run's last operation since.
                    if changes.woken.contains(&workflow.id) {
                        continue;
                    }
                    tracing::error!(
                        workflow = workflow.id,
                        slot = plan.slot,
                        ?sleep,
                        "a sleeping workflow had work to do; it no longer sleeps"
                    );
                    count_difference(if sleep == Sleep::Script { "script" } else { "trigger" });
                    has_overslept = true;
                }
                let is_current = age == 0 || agenda.is_unchanged(workflow.id, age as u64);
                agenda.hint(&workflow, hint, is_current, now);
            }
        }
        let last = plans.front();
        if last.is_none() {
            occurrences.retain_events(|id| agenda.workflow(id).is_some());
        }
        let is_repeated = last.is_some_and(|last| last.slot == slot);
        let has_other_rules = last.is_some_and(|last| last.slot > slot || !occurrences.has_same_rules(last.slot, slot));
        if let Some(last) = last
            && (has_other_rules || last.chains != chains)
        {
            let has_changed = |chain| last.chains.contains(&chain) != chains.contains(&chain);
            agenda.revisit(|workflow| has_other_rules || workflow.chains().any(has_changed));
            plans.clear();
        }
        if has_overslept {
            for mirrored in mirrors.values_mut() {
                mirrored.mirror.distrust_traces();
            }
        }
        let settled_slots = SETTLED_SECONDS / scheduler.slot_duration.as_secs().max(1);
        if has_other_rules {
            agenda.wake_quiet(0);
        } else if changes.is_reorganised {
            // An execution may have been undone. Only serial workflows sleep because of those.
            agenda.wake_quiet(slot.saturating_sub(settled_slots).max(1));
        }
        if changes.is_reorganised {
            // The records of results are gone, so their due times are retried. A slot may have had two plans.
            agenda.retime_recent(2 * settled_slots);
        }
        agenda.wake_with_successors(changes.woken);
        let step = agenda.begin(now, is_repeated, visits.awake);
        for workflow in &step.unsubscribe {
            occurrences.forget_events(workflow);
        }
        agenda.search(now, |started, unfinished| visits.searches(started, unfinished));
        plans.truncate(OPEN_SLOTS - 1);
        plans.push_front(Planned { slot, chains, hints: context.hints.clone() });
    }
}

impl Pass<'_> {
    fn agenda(&self) -> MutexGuard<'_, Agenda> {
        self.scheduler.agenda.lock()
    }

    /// Visits the woken workflows, and carries out the resulting step.
    async fn visit(&self) {
        let step = self.agenda().visit(self.slot.now());
        let workflows = step.checks.chunk_by(|one, next| one.workflow.id == next.workflow.id);
        self.awake.fetch_add(workflows.count(), Ordering::Relaxed);
        self.apply(step).await;
    }

    /// Carries out a step of the agenda.
    async fn apply(&self, step: Step) {
        let Step { checks, sleepers, empty_runs, subscribe, unsubscribe } = step;
        let InSlot { occurrences, context } = self.slot;
        for workflow in &unsubscribe {
            occurrences.forget_events(workflow);
        }
        for workflow in &subscribe {
            occurrences.expect_events(workflow, context);
        }
        for (id, sleep) in sleepers {
            context.hints.expect(id, sleep);
        }
        for check in checks {
            // The receiver is gone if this operator has no part in the slot.
            drop(self.checks.send(check));
        }
        close(&occurrences.in_flight, empty_runs, context).await;
    }

    /// Wakes the workflows with new events on a chain. Fails if its logs could not be read.
    async fn follow_events(&self, pin: Pin) -> Result<(), Unknown> {
        let InSlot { occurrences, context } = self.slot;
        let woken = occurrences.new_events(pin, context).await;
        let result = if woken.is_ok() { Ok(()) } else { Err(Unknown) };
        // Only serial workflows catch up on old events. The others have to search with their own filters now.
        let cannot_wait = |workflow: &&Arc<Workflow>| {
            !workflow.is_serial() && workflow.events().any(|(_, event)| event.chain_id == pin.chain_id)
        };
        let woken = woken
            .unwrap_or_else(|_| self.agenda().workflows().filter(cannot_wait).map(|workflow| workflow.id).collect());
        self.agenda().wake(woken);
        self.visit().await;
        result
    }

    /// Publishes the plan's numbers of workflows and reads. `changes` says how each chain's changes were learned.
    fn report(&self, changes: BTreeMap<u64, String>) {
        let agenda = self.agenda();
        let queued = agenda.backlog.len() + agenda.rotation.len();
        let ReadCounts { current, stale, unknown } = agenda.reads.watched.counts();
        let awake = self.awake.load(Ordering::Relaxed);
        let unanswered = self.unanswered.load(Ordering::Relaxed);
        let succeeded = (current + stale).saturating_sub(unanswered);
        let failed = unknown + unanswered;
        self.scheduler.stats.failures.count_watched(
            Work::Conditions,
            self.slot.context.slot,
            succeeded as u64,
            failed as u64,
        );
        let asleep = agenda.len().saturating_sub(awake + queued);
        *self.scheduler.stats.workflows.lock() = Some(WorkflowsStatus { awake, asleep, queued, changes });
        metrics::gauge!("ditto_operator_workflows", "state" => "awake").set(awake as f64);
        metrics::gauge!("ditto_operator_workflows", "state" => "asleep").set(asleep as f64);
        metrics::gauge!("ditto_operator_workflows", "state" => "queued").set(queued as f64);
        metrics::gauge!("ditto_operator_watched_reads", "state" => "current").set(current as f64);
        metrics::gauge!("ditto_operator_watched_reads", "state" => "stale").set((stale + unknown) as f64);
    }
}

fn count_difference(kind: &'static str) {
    metrics::counter!("ditto_operator_sleep_differences_total", "kind" => kind).increment(1);
}
