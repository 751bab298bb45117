//! Decides which workflows a slot evaluates.
//!
//! A workflow is visited when its timer expires or something wakes it. A visit either hands out its checks, or finds a
//! reason to skip it; then it is not visited again until that reason may have ended. Needless visits are harmless.
//!
//! A workflow's session and funds are checked before its conditions or events are first watched, and again after a
//! run has lacked them. A workflow whose scheduled times are further apart than its retries is checked only when it
//! runs. With `overlap`, an event keeps its workflow awake until its last attempt has passed.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::sync::Arc;

use ditto_chain::ContractsConfig;
use ditto_chain::mirror::QueryId;
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;
use ditto_workflow::watching::WATCH_SLOTS;

use super::answer::Answer;
use super::backlog::Backlog;
use super::entry::{Entry, Reads, Skip, State};
use super::rotation::Rotation;
use super::slot::{Now, Step, TargetChain};
use crate::slot_state::hints::{Hint, Sleep};

/// A recheck reads a sleeper's funds again after this many slots.
const FUNDED_SLOTS: Slot = 1_800;
/// A slot's proposals may be judged while this many later plans are made.
const JUDGED_PLANS: u64 = 2;
/// Workflows whose events have a gap are checked together, once in this many slots, because the events in the gap may
/// have expired meanwhile.
const GAP_CHECK_SLOTS: Slot = 32;

pub(super) struct Agenda {
    target: TargetChain,
    entries: BTreeMap<WorkflowId, Box<Entry>>,
    pub with_feeds: BTreeMap<WorkflowId, Arc<Workflow>>,
    /// The workflows that were removed in the last plans, by id and the number of the plan before.
    removed: BTreeMap<(WorkflowId, u64), Arc<Workflow>>,
    pub reads: Reads,
    /// The timer wheel: a bucket for each slot.
    timers: BTreeMap<Slot, BTreeSet<WorkflowId>>,
    /// The workflows to visit now.
    woken: Vec<WorkflowId>,
    /// The workflows that the next plan visits, or adds to the rotation.
    added: Vec<WorkflowId>,
    pub rotation: Rotation,
    /// The workflows visited in this plan. A second plan of the same slot visits them again.
    visited: Vec<WorkflowId>,
    /// Workflows whose event triggers have yet to search their past.
    pub backlog: Backlog,
    /// The workflows that wait for the answer to a read.
    waiting: BTreeSet<(QueryId, WorkflowId)>,
    /// The workflows whose payers lack funds, sorted by those funds, because a lower base fee wakes them too.
    unfunded: BTreeSet<(u64, WorkflowId)>,
    /// The number of the present plan.
    plan: u64,
    /// The last plan whose hints may be based on replaced blocks or on other rules.
    outdated: u64,
    /// The last sleeper that was rechecked.
    rechecked: WorkflowId,
}

impl Agenda {
    pub(super) fn new(target: TargetChain) -> Self {
        Self {
            target,
            entries: BTreeMap::new(),
            with_feeds: BTreeMap::new(),
            reads: Reads::default(),
            timers: BTreeMap::new(),
            woken: Vec::new(),
            visited: Vec::new(),
            backlog: Backlog::default(),
            waiting: BTreeSet::new(),
            unfunded: BTreeSet::new(),
            added: Vec::new(),
            rotation: Rotation::default(),
            removed: BTreeMap::new(),
            plan: 0,
            outdated: 0,
            rechecked: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = WorkflowId> {
        self.entries.keys().copied()
    }

    pub(super) fn workflows(&self) -> impl Iterator<Item = &Arc<Workflow>> {
        self.entries.values().map(|entry| &entry.workflow)
    }

    pub(super) fn workflow(&self, id: WorkflowId) -> Option<Arc<Workflow>> {
        self.entries.get(&id).map(|entry| entry.workflow.clone())
    }

    /// Whether a workflow may have been due in a recent slot, although it has no check there now.
    pub(super) fn is_uncertain(&self, id: WorkflowId) -> bool {
        self.removed.range((id, 0)..=(id, u64::MAX)).next().is_some()
            || self.entries.get(&id).is_some_and(|entry| entry.never_sleeps)
    }

    /// Adds, replaces or removes a workflow.
    pub(super) fn set(&mut self, id: WorkflowId, workflow: Option<&Arc<Workflow>>) {
        if self.entries.get(&id).map(|entry| Arc::as_ptr(&entry.workflow)) == workflow.map(Arc::as_ptr) {
            return;
        }
        if let Some(mut old) = self.entries.remove(&id) {
            self.unfunded.remove(&(old.funds(), id));
            self.with_feeds.remove(&id);
            self.rotation.count(old.workflow.account, -1);
            self.removed.insert((id, self.plan), old.workflow.clone());
            set_timer(&mut self.timers, &mut old, None);
            old.release(&mut self.reads);
        }
        let Some(workflow) = workflow else { return };
        self.entries.insert(id, Box::new(Entry::new(workflow.clone())));
        self.rotation.count(workflow.account, 1);
        if workflow.uses_feeds() {
            self.with_feeds.insert(id, workflow.clone());
        }
        self.added.push(id);
    }

    /// Whether a hint about a workflow is still valid after this many later plans.
    pub(super) fn is_unchanged(&self, id: WorkflowId, later_plans: u64) -> bool {
        let plan = self.plan.saturating_sub(later_plans);
        self.outdated < plan && self.entries.get(&id).is_some_and(|entry| entry.woken_in < plan)
    }

    /// Applies a hint of an earlier plan. `is_current` says that no later plan has seen a change.
    pub(super) fn hint(&mut self, workflow: &Arc<Workflow>, hint: Hint, is_current: bool, now: Now<'_>) {
        let Some(entry) = self.entries.get_mut(&workflow.id) else { return };
        // A follower runs as a copy with its curator's code, which may change.
        let is_own = Arc::ptr_eq(&entry.workflow, workflow);
        let may_sleep =
            is_current && is_own && now.rules.is_continuous(workflow) && !workflow.has_waiting_crossing(self.target.id);
        let is_soon = || now.rules.next_check(workflow, now.slot).is_some_and(|next| next <= now.slot + WATCH_SLOTS);
        match hint {
            Hint::NoEvents if now.rules.follows_events(workflow) => {
                entry.quiet_until = may_sleep.then_some(NonZero::<Slot>::MAX)
            }
            Hint::NoCrossing if entry.watches_crossing(&self.reads) => {
                entry.quiet_until = may_sleep.then_some(NonZero::<Slot>::MAX)
            }
            Hint::NotBefore(until) => entry.quiet_until = if may_sleep { NonZero::new(until) } else { None },
            Hint::Executed(slot) => {
                entry.executed_in = entry.executed_in.max(slot);
                return;
            }
            Hint::IdleScript(reads) if is_own && depends_only_on_reads(workflow) && is_soon() => {
                entry.watch_script(&mut self.reads, reads, now.rules.payer(workflow));
                entry.needs_funding_check |= entry.funded_in.is_none();
            }
            Hint::Doubtful => entry.needs_funding_check = true,
            Hint::Overslept(_) => entry.never_sleeps = true,
            Hint::NoEvents | Hint::NoCrossing | Hint::IdleScript(_) => {}
        }
        // It may have fallen asleep for another reason meanwhile.
        self.woken.push(workflow.id);
    }

    /// Begins a plan: wakes the workflows whose timers have expired, and about `most` of the rotation.
    pub(super) fn begin(&mut self, now: Now<'_>, is_repeated: bool, most: usize) -> Step {
        self.plan += 1;
        let mut step = Step::default();
        for ((id, _), workflow) in self.removed.extract_if(.., |(_, plan), _| plan + JUDGED_PLANS < self.plan) {
            // A reorganisation may have undone its cancellation.
            if !self.entries.get(&id).is_some_and(|entry| Arc::ptr_eq(&entry.workflow, &workflow)) {
                step.unsubscribe.push(workflow);
            }
        }
        self.reads.watched.begin(now.slot);
        let visited = std::mem::take(&mut self.visited);
        if is_repeated {
            self.woken.extend(visited);
        }
        let later = self.timers.split_off(&(now.slot + 1));
        for (slot, ids) in std::mem::replace(&mut self.timers, later) {
            for id in ids {
                let Some(entry) = self.entries.get_mut(&id).filter(|entry| entry.timer == NonZero::new(slot)) else {
                    continue;
                };
                entry.timer = None;
                if entry.state == State::Awake {
                    self.added.push(id);
                } else {
                    self.woken.push(id);
                }
            }
        }
        for id in std::mem::take(&mut self.added) {
            let Some(Entry { workflow, evaluated_in, .. }) = self.entries.get(&id).map(Box::as_ref) else { continue };
            if *evaluated_in == 0 && sleeps_on_events(workflow, now.pins) {
                self.backlog.push_new(id);
                continue;
            }
            // Others would miss a due time or a feed's value. Events wait until they expire.
            let may_wait = workflow.is_serial() && !workflow.uses_feeds() && now.rules.is_continuous(workflow);
            if may_wait { self.rotation.push(workflow) } else { self.woken.push(id) }
        }
        self.woken.extend(self.rotation.take(now.slot, most));
        self.woken.extend(self.unfunded.split_off(&(now.prefund.saturating_to(), 0)).into_iter().map(|(_, id)| id));
        step
    }

    /// Starts as many searches of the backlog as `allowed` returns for the numbers of started and unfinished ones.
    pub(super) fn search(&mut self, now: Now<'_>, allowed: impl FnOnce(usize, usize) -> usize) {
        let is_unfinished = |entry: &Entry| {
            let is_awake =
                entry.state == State::Waiting || (entry.state == State::Awake && entry.quiet_until.is_none());
            is_awake && !now.rules.follows_events(&entry.workflow)
        };
        let is_unfinished = |id| self.entries.get(&id).is_some_and(|entry| is_unfinished(entry));
        self.woken.extend(self.backlog.next_part(is_unfinished, allowed));
    }

    /// Wakes workflows whose evaluation may now have another result.
    pub(super) fn wake(&mut self, ids: impl IntoIterator<Item = WorkflowId>) {
        for id in ids {
            if let Some(entry) = self.entries.get_mut(&id) {
                entry.quiet_until = None;
                entry.woken_in = self.plan;
                self.woken.push(id);
            }
        }
    }

    /// Wakes workflows whose executions have changed. For a replaced one, it wakes the version that continues its runs.
    pub(super) fn wake_with_successors(&mut self, mut ids: Vec<WorkflowId>) {
        let replaced: BTreeSet<WorkflowId> = ids.iter().copied().filter(|id| !self.entries.contains_key(id)).collect();
        if !replaced.is_empty() {
            let successors =
                self.workflows().filter(|workflow| workflow.replaces().iter().any(|id| replaced.contains(id)));
            ids.extend(successors.map(|workflow| workflow.id));
        }
        self.wake(ids);
    }

    /// Wakes the workflows that may sleep because of an execution in slot `since` or later. With 0, it wakes all that
    /// sleep because of an evaluation.
    pub(super) fn wake_quiet(&mut self, since: Slot) {
        self.outdated = self.plan;
        let recent = self.entries.iter().filter(|(_, entry)| entry.quiet_until.is_some() && entry.executed_in >= since);
        self.wake(recent.map(|(id, _)| *id).collect::<Vec<_>>());
    }

    /// Visits the scheduled workflows that were evaluated in this many of the last plans, so that they get new timers.
    pub(super) fn retime_recent(&mut self, plans: u64) {
        let is_recent = |entry: &Entry| entry.evaluated_in != 0 && entry.evaluated_in + plans >= self.plan;
        let recent = self.entries.iter().filter(|(_, entry)| is_recent(entry) && entry.workflow.is_scheduled());
        self.woken.extend(recent.map(|(id, _)| *id));
    }

    /// Forgets the runs of all scripts, and visits their workflows and the affected ones again.
    pub(super) fn revisit(&mut self, is_affected: impl Fn(&Workflow) -> bool) {
        for (id, entry) in &mut self.entries {
            if entry.release_script(&mut self.reads) || is_affected(&entry.workflow) {
                self.added.push(*id);
            }
        }
    }

    /// Records a chain's changes up to the slot's pin, as [`Watched::advanced`](super::watched::Watched::advanced).
    pub(super) fn advanced(&mut self, chain: u64, stale: Option<Vec<QueryId>>) {
        let watched = &mut self.reads.watched;
        watched.advanced(chain, stale);
        let ended = self.waiting.extract_if(.., |(id, _)| !watched.contains(*id) || watched.current(*id).is_some());
        self.woken.extend(ended.map(|(_, workflow)| workflow));
    }

    /// Stores a read's answer at the slot's pin, and wakes the workflows to which it matters.
    pub(super) fn answered(&mut self, id: QueryId, answer: Answer, is_volatile: bool) {
        let mut affected = Vec::new();
        if let Some((old, new)) = self.reads.watched.answered(id, answer, is_volatile)
            && (old != *new || old == Answer::Unknown)
        {
            self.reads.subscribers.affected(id, &old, new, &mut affected);
        }
        let waiting = self.waiting.extract_if((id, 0)..=(id, WorkflowId::MAX), |_| true);
        let waiting: Vec<_> = waiting.map(|(_, workflow)| workflow).collect();
        let doubted =
            self.reads.watched.funds_check(id).and_then(|number| self.reads.subscribers.round_robin(id, number));
        // A workflow that may act now must not wait for further reads. Its funds are read before it runs.
        if let Some(workflow) = doubted.filter(|workflow| !affected.contains(workflow) && !waiting.contains(workflow)) {
            self.entries.entry(workflow).and_modify(|entry| entry.needs_funding_check = true);
            self.woken.push(workflow);
        }
        self.wake(affected);
        self.woken.extend(waiting);
    }

    /// The network's contracts, if this is the target chain.
    pub(super) fn contracts(&self, chain: u64) -> Option<ContractsConfig> {
        (chain == self.target.id).then_some(self.target.contracts)
    }

    /// Visits the woken workflows.
    pub(super) fn visit(&mut self, now: Now<'_>) -> Step {
        let mut woken = std::mem::take(&mut self.woken);
        woken.sort_unstable();
        woken.dedup();
        let mut step = Step::default();
        for id in woken {
            self.visit_one(id, now, &mut step);
        }
        step
    }

    /// Samples the next `count` workflows, and returns the checks of the sleeping ones, which verify that they sleep
    /// rightly. Call it when all changes are known.
    pub(super) fn recheck(&mut self, count: usize, now: Now<'_>) -> Step {
        let mut step = Step::default();
        let ids: Vec<WorkflowId> = self.recheck_order().take(count).map(|(id, _)| *id).collect();
        for id in ids {
            self.rechecked = id;
            if self.rotation.contains(id) || self.backlog.contains(id) {
                continue;
            }
            // This plan has woken it already. It can have a check by now, because a proposal has ended its wait for an operation.
            let has_timer = self.entries.get(&id).is_some_and(|entry| entry.state == State::Timer);
            if has_timer && self.visited.contains(&id) {
                continue;
            }
            let before = step.checks.len();
            // Such a workflow has no timer, although its pause or search may have ended, or the base fee fallen.
            let was_waiting =
                self.entries.get(&id).is_some_and(|entry| matches!(entry.state, State::Waiting | State::Queued));
            let skip = self.visit_one(id, now, &mut step);
            let Some(entry) = self.entries.get_mut(&id) else { continue };
            // A feed's value may have arrived since the last visit.
            if step.checks.len() > before && !was_waiting && !entry.workflow.uses_feeds() {
                // Nothing woke it, although it had no reason to sleep.
                step.sleepers.push((id, Sleep::Trigger));
            } else if let Some(Skip::Asleep(sleep)) = skip
                && (entry.quiet_until.is_none() || entry.is_current(&self.reads))
            {
                step.sleepers.push((id, sleep));
                let is_heavy = entry.has_heavy_condition(&self.reads);
                let checks = now.rules.checks(&entry.workflow);
                step.checks.extend(checks.into_iter().map(|check| check.weighted(is_heavy)));
                if entry.funded_in.is_some_and(|slot| slot.get() + FUNDED_SLOTS < now.slot) {
                    entry.needs_funding_check = true;
                    self.woken.push(id);
                }
            }
        }
        step
    }

    /// The sleepers among the workflows of the next [`Self::recheck`].
    pub(super) fn next_rechecked(&self, count: usize) -> Vec<Arc<Workflow>> {
        let next = self.recheck_order().take(count).map(|(_, entry)| entry);
        next.filter(|entry| matches!(entry.state, State::Asleep)).map(|entry| entry.workflow.clone()).collect()
    }

    fn recheck_order(&self) -> impl Iterator<Item = (&WorkflowId, &Entry)> {
        let all = self.entries.range(self.rechecked.saturating_add(1)..).chain(self.entries.range(..=self.rechecked));
        all.map(|(id, entry)| (id, entry.as_ref()))
    }

    /// Visits a workflow, and returns why its checks were skipped.
    fn visit_one(&mut self, id: WorkflowId, now: Now<'_>, step: &mut Step) -> Option<Skip> {
        let entry = self.entries.get_mut(&id).filter(|entry| entry.evaluated_in != self.plan)?;
        self.visited.push(id);
        self.unfunded.remove(&(entry.funds(), id));
        let checks = now.rules.checks(&entry.workflow);
        let mut timer = now.rules.next_check(&entry.workflow, now.slot + 1);
        let skip = if checks.is_empty() {
            None
        } else {
            match may_act(entry, &mut self.reads, self.target, now) {
                Ok(()) => wait_for_search(&entry.workflow, &mut self.backlog, now),
                Err(skip) => Some(skip),
            }
        };
        entry.state = match skip {
            None if checks.is_empty() => State::Timer,
            None => State::Awake,
            Some(Skip::Waits(_)) => State::Waiting,
            Some(Skip::Queued | Skip::Gap) => State::Queued,
            Some(Skip::Unfunded(funds)) => State::Unfunded(funds),
            Some(Skip::Asleep(_) | Skip::NoSession | Skip::Paused(_)) => State::Asleep,
        };
        if matches!(skip, Some(Skip::NoSession | Skip::Paused(_) | Skip::Unfunded(_)))
            || (checks.is_empty() && timer.is_none())
        {
            step.unsubscribe.push(entry.workflow.clone());
            entry.quiet_until = None;
            entry.woken_in = self.plan;
        } else if has_waiting_events(&entry.workflow) {
            step.subscribe.push(entry.workflow.clone());
        }
        match skip {
            None if entry.state == State::Awake => {
                entry.evaluated_in = self.plan;
                let is_heavy = entry.has_heavy_condition(&self.reads);
                step.checks.extend(checks.into_iter().map(|check| check.weighted(is_heavy)));
            }
            None if timer.is_none_or(|next| next > now.slot + WATCH_SLOTS) => entry.release(&mut self.reads),
            None => {}
            Some(Skip::Queued) => timer = None,
            Some(Skip::Gap) => timer = Some(now.slot.next_multiple_of(GAP_CHECK_SLOTS)),
            Some(Skip::Waits(query)) => {
                self.waiting.insert((query, id));
                timer = None;
            }
            Some(Skip::Asleep(_)) if now.rules.is_continuous(&entry.workflow) => {
                timer = entry.quiet_until.map(NonZero::get).filter(|until| *until != Slot::MAX);
            }
            Some(Skip::Asleep(_)) => step.empty_runs.extend(checks.iter().map(|check| (id, check.due_slot()))),
            Some(Skip::Paused(until)) => {
                entry.release_triggers(&mut self.reads);
                timer = Some(now.rules.slot_from(&entry.workflow, until));
            }
            Some(Skip::NoSession | Skip::Unfunded(_)) => {
                if matches!(skip, Some(Skip::Unfunded(_))) {
                    self.unfunded.insert((entry.funds(), id));
                }
                entry.release_triggers(&mut self.reads);
                timer = None;
            }
        }
        if skip.is_some() {
            // The visit at its expiry releases its reads.
            timer = timer.into_iter().chain(now.rules.expiry(&entry.workflow)).min();
        }
        set_timer(&mut self.timers, entry, timer);
        skip
    }
}

fn set_timer(timers: &mut BTreeMap<Slot, BTreeSet<WorkflowId>>, entry: &mut Entry, timer: Option<Slot>) {
    let id = entry.workflow.id;
    let timer = timer.map(|slot| slot.max(1));
    let old = std::mem::replace(&mut entry.timer, timer.and_then(NonZero::new));
    if let Some(old) = old.map(NonZero::get)
        && let Some(bucket) = timers.get_mut(&old)
    {
        let was_listed = bucket.remove(&id);
        if was_listed && bucket.is_empty() {
            timers.remove(&old);
        }
    }
    if let Some(slot) = timer {
        timers.entry(slot).or_default().insert(id);
    }
}

/// Looks for a reason not to evaluate a workflow, from the cheapest to the most expensive.
fn may_act(entry: &mut Entry, reads: &mut Reads, target: TargetChain, now: Now<'_>) -> Result<(), Skip> {
    let workflow = &entry.workflow;
    let has_pins = has_pins(workflow, now.pins);
    // Other schedules must record their due times at which there was nothing to do, with or without funds.
    let needs_funds = now.rules.is_continuous(workflow);
    if entry.needs_funding_check && needs_funds {
        entry.check_funding(reads, target, now)?;
    }
    if entry.never_sleeps || !has_pins {
        return Ok(());
    }
    entry.quiet_until = entry.quiet_until.filter(|until| now.slot < until.get());
    if entry.quiet_until.is_some() {
        return Err(Skip::Asleep(Sleep::Trigger));
    }
    if entry.may_rearm(reads, target, now)? {
        return Ok(());
    }
    entry.check_conditions(reads, now)?;
    entry.check_script(reads)
}

/// Skips a workflow whose past events have yet to be searched, unless it may search now. This may add it to the backlog.
fn wait_for_search(workflow: &Arc<Workflow>, backlog: &mut Backlog, now: Now<'_>) -> Option<Skip> {
    if !sleeps_on_events(workflow, now.pins) || now.rules.follows_events(workflow) {
        return None;
    }
    if now.rules.awaits_events(workflow) {
        return if now.slot.is_multiple_of(GAP_CHECK_SLOTS) { None } else { Some(Skip::Gap) };
    }
    if backlog.admit(workflow.id) { None } else { Some(Skip::Queued) }
}

/// Whether a run that returns nothing has no other input than its reads, and no effect.
pub(crate) fn depends_only_on_reads(workflow: &Workflow) -> bool {
    workflow.is_serial() && workflow.events().next().is_none() && !workflow.uses_feeds()
}

/// Whether only events make a workflow due, and the event index can follow them.
fn sleeps_on_events(workflow: &Workflow, pins: &[Pin]) -> bool {
    let has_only_events = workflow.events().next().is_some() && !workflow.is_scheduled();
    has_only_events && workflow.is_serial() && has_pins(workflow, pins)
}

/// Whether a workflow's events wait for its schedule or its conditions.
fn has_waiting_events(workflow: &Workflow) -> bool {
    let has_other_triggers = || workflow.is_scheduled() || workflow.conditions().next().is_some();
    workflow.events().next().is_some() && has_other_triggers() && workflow.is_serial()
}

fn has_pins(workflow: &Workflow, pins: &[Pin]) -> bool {
    workflow.chains().all(|chain| pins.iter().any(|pin| pin.chain_id == chain))
}

#[cfg(test)]
mod tests;
