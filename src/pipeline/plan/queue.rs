//! A slot's queue of runs: checks their triggers, and passes the due ones to simulation as far as the budget allows.
//!
//! ```text
//!   woken, late, proposed ─► check ─► funds ─► order ─► budget ─► simulate
//!                              └────────┴─────────────────┴─────► finish
//! ```
//!
//! Slow checks do not delay others: after a while, the plan is announced with the known results. A run whose check is
//! pending counts as due and gets its result later, even if that is "not due". So no operator is judged wrong for
//! knowing it sooner.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::committee::Eligibility;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Workflow;
use futures::stream::{self, BoxStream, Fuse};
use futures::{Stream, StreamExt};

use crate::load::budget::Budget;
use crate::load::control::Deferral;
use crate::observe::failures::Work;
use crate::observe::reaction::record_step;
use crate::pipeline::ending::{Ending, NotDue, Run};
use crate::pipeline::hints::Sleep;
use crate::pipeline::messages::{LocalResult, Note, SlotContext, Trouble};
use crate::pipeline::plan::due::{Candidate, TriggerCheck, sort};
use crate::pipeline::plan::sleep::sleeps_on_events;
use crate::pipeline::plan::stage::must_be_known;
use crate::pipeline::plan::{Plan, funds};

/// Checks of one kind that run at the same time, because each may wait for an endpoint.
const CONCURRENT: usize = 256;
/// The plan waits for the scheduler during this part of a slot. Workflows that wake later are added to it.
const SCHEDULER_PERCENT: u64 = 15;
/// It then waits for their checks during this part. An honest endpoint needs some milliseconds, and due workflows must
/// still be simulated, built and proposed.
const CHECKS_PERCENT: u64 = 25;
/// An overloaded operator waits as long again, unless no result arrives during this part. Otherwise quick checks would
/// take the places of earlier ones in the quota, and operators would attempt different runs.
const SILENCE_PERCENT: u64 = 5;
/// Additions in progress at once, so that a slow one does not hold up the others.
pub(super) const ADDITIONS: usize = 16;
/// Most checks of one addition, or whose results are passed on together.
const TOGETHER: usize = 4_096;

/// Why runs are in the queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    /// The scheduler woke them, and the plan is not announced yet.
    Woken,
    /// They are part of the announced plan.
    Announced,
    /// A performer proposed them. They need votes, so the quota does not apply.
    Proposed,
}

type Checked = (Occurrence, Result<Candidate, Ending>);

/// Runs that entered a slot together, until each has ended or gone to simulation.
pub(super) struct RunQueue<'a> {
    plan: &'a Plan,
    context: &'a Arc<SlotContext>,
    source: Source,
    /// The runs whose checks have no result yet.
    pending: BTreeMap<Occurrence, Run>,
    results: BoxStream<'a, Checked>,
    funds: Option<funds::EarlyFunds>,
}

impl Plan {
    /// Works through the workflows that the scheduler wakes in a slot.
    pub(super) async fn work(
        &self,
        mut woken: Fuse<BoxStream<'static, TriggerCheck>>,
        context: &Arc<SlotContext>,
        rule: &TaskRule,
    ) {
        let (slot, sits_out) = (context.slot, context.unplanned.is_none());
        // Behind a remote endpoint, planning mostly waits, while earlier slots' runs go on.
        let planning = context.delay().waiting().is_zero().then(|| self.budget.control.quota.planning());
        let mut checks = collect_until(self.after(SCHEDULER_PERCENT), &mut woken).await;
        if sits_out {
            checks.extend(woken.by_ref().collect::<Vec<_>>().await);
        }
        let is_listed = woken.is_done();
        let deferred = if sits_out { Arc::default() } else { self.limit(&mut checks, context, rule).await };
        let mut queue = RunQueue::new(self, checks, Source::Woken, context);
        let mut checked = collect_until(self.after(CHECKS_PERCENT), &mut queue.results).await;
        for _ in (0..CHECKS_PERCENT / SILENCE_PERCENT).filter(|_| !deferred.is_empty()) {
            let more = collect_until(self.after(SILENCE_PERCENT), &mut queue.results).await;
            if more.is_empty() {
                break;
            }
            checked.extend(more);
        }
        let mut due = queue.screen(checked).await;
        let mut pending: Vec<Run> = queue.pending.values().cloned().collect();
        self.sort(&mut pending, |run| (&run.workflow, run.occurrence, true), context);
        let pending = pending.into_iter().map(|run| run.occurrence);
        let planned = due.iter().map(|due| due.occurrence).chain(pending).collect();
        self.finish.note(Note::Planned { context: context.clone(), due: planned, deferred, is_listed }, context).await;
        queue.source = Source::Announced;
        self.budget.control.begin(slot);

        if sits_out {
            // A later attempt has a new committee.
            let is_unseated = context.own_eligibility == Eligibility::Unseated;
            due.retain(|due| is_unseated && must_be_known(&self.network, &due.workflow, due.due_slot, slot));
            return if due.is_empty() { context.finished.cancel() } else { self.dispatch(due, context).await };
        }
        let due = queue.admit(due).await;
        if !due.is_empty() {
            record_step("due", &context.head);
        }
        self.budget.offer(context).await;
        self.prefetch(&due, context);
        self.dispatch(due, context).await;
        drop(planning);
        let late = async {
            if !is_listed {
                woken.ready_chunks(TOGETHER).for_each_concurrent(ADDITIONS, |late| self.add(late, context)).await;
                self.finish.note(Note::Listed { slot }, context).await;
            }
        };
        tokio::join!(queue.complete(), late);
    }

    /// Adds the checks that the scheduler sends after the plan was announced.
    async fn add(&self, mut checks: Vec<TriggerCheck>, context: &Arc<SlotContext>) {
        checks.retain(|check| context.hints.is_new(check.occurrence));
        self.order(&mut checks, context);
        let due = checks.iter().map(|check| check.occurrence).collect();
        self.finish.note(Note::Added { slot: context.slot, due }, context).await;
        RunQueue::new(self, checks, Source::Announced, context).complete().await;
    }

    /// Opens the slot's budget. Ends and returns the checks that come too late in the order to be worth evaluating.
    async fn limit(&self, checks: &mut Vec<TriggerCheck>, context: &SlotContext, rule: &TaskRule) -> Arc<[Occurrence]> {
        // The scheduler has already limited the event triggers that must search their past.
        let may_wait = |TriggerCheck { workflow, .. }: &TriggerCheck| {
            !sleeps_on_events(workflow, context.edition, &context.pins) || self.occurrences.follows_events(workflow)
        };
        // Those that have just had their turn are rarely due, so they take no other check's place.
        let counts = |check: &TriggerCheck| !self.finish.in_flight.is_recent(check.workflow.id, context.slot);
        let count = checks.iter().filter(|check| may_wait(check) && counts(check)).count();
        let most = self.budget.open(context, rule, count, self.ahead.time_ahead(context.slot));
        if most >= count {
            return Arc::default();
        }
        let mut deferred: Vec<TriggerCheck> = checks.extract_if(.., |check| may_wait(check)).collect();
        self.order(&mut deferred, context);
        let beyond = deferred.iter().enumerate().filter(|(_, check)| counts(check)).nth(most);
        let first_deferred = beyond.map_or(deferred.len(), |(index, _)| index);
        checks.extend(deferred.drain(..first_deferred));
        for check in &deferred {
            self.occurrences.note_attempt(&check.workflow, None, context);
            self.finish.run(check.run(), Ending::Unchecked(Budget::shortage(context)), context).await;
        }
        deferred.iter().map(|check| check.occurrence).collect()
    }

    /// Puts checks in the slot's order. So overloaded operators complete the same ones, and other ones in every slot.
    fn order(&self, checks: &mut Vec<TriggerCheck>, context: &SlotContext) {
        // The first edition's order is by id, which would never reach the newest workflows.
        if context.edition.rules().quotas {
            self.sort(checks, |check| (&check.workflow, check.occurrence, true), context);
        } else {
            checks.sort_by_cached_key(|check| context.seed(check.workflow.id));
        }
    }

    /// As [`sort`], but lists that have begun get every second place from the start, so that a burst does not stop them.
    fn sort<T>(
        &self,
        items: &mut Vec<T>,
        describe: impl Fn(&T) -> (&Workflow, Occurrence, bool),
        context: &SlotContext,
    ) {
        sort(items, &describe, &self.budget.costs, context, &self.network.schedule());
        if context.edition.rules().parts {
            alternate(items, |item| self.occurrences.has_begun_list(describe(item).0, context.slot));
        }
    }

    async fn check(&self, check: TriggerCheck, context: &SlotContext, source: Source) -> Checked {
        if context.is_pin_assumed && check.workflow.chains().next().is_some() {
            return (check.occurrence, Err(Ending::Result(LocalResult::Trouble(Trouble::Trigger))));
        }
        let result = match self.occurrences.decide(&check, context).await {
            Ok(due) if source == Source::Proposed || self.is_paid_for(&due, context).await => Ok(due),
            Ok(_) => Err(Ending::Unsponsored),
            Err(why) => Err(Ending::NotDue(why)),
        };
        if check.lacks_old_state() {
            self.stats.participation.note(context.slot, |record| record.lacks_old_state = true);
        }
        (check.occurrence, result)
    }

    /// The instant after this part of a slot.
    fn after(&self, percent: u64) -> Instant {
        Instant::now() + Duration::from_millis(self.network.slot_seconds * 10 * percent)
    }
}

impl<'a> RunQueue<'a> {
    /// Starts these checks. Each kind has its own concurrency, so slow logs or heavy conditions delay no schedule.
    pub(super) fn new(
        plan: &'a Plan,
        mut checks: Vec<TriggerCheck>,
        source: Source,
        context: &'a Arc<SlotContext>,
    ) -> Self {
        let pending = checks.iter().map(|check| (check.occurrence, check.run())).collect();
        let funds = plan.prefetch_for(&checks, context);
        plan.prefetch_nonces(&checks, context);
        let start = |mut checks: Vec<TriggerCheck>, concurrent| {
            plan.order(&mut checks, context);
            let in_time = checks.into_iter().take_while(|_| !context.end.expired() && !context.gate.is_void());
            // Boxed, because the stream moves each future several times.
            let check = move |check| Box::pin(plan.check(check, context, source));
            stream::iter(in_time).map(check).buffer_unordered(concurrent).boxed()
        };
        // One at a time, which leaves the other processors to cheap calls.
        let heavy = start(checks.extract_if(.., |check| check.is_heavy).collect(), 1);
        let kinds = [Work::Conditions, Work::Events, Work::Schedules]
            .map(|work| start(checks.extract_if(.., |check| check.work() == work).collect(), CONCURRENT));
        Self {
            plan,
            context,
            source,
            pending,
            funds,
            results: stream::select_all(kinds.into_iter().chain([heavy])).boxed(),
        }
    }

    /// Passes on the remaining runs as their checks finish. Results that arrive together stay together, or a slow
    /// endpoint would get a request for each.
    pub(super) async fn complete(mut self) {
        while let Some(checked) = self.results.by_ref().ready_chunks(TOGETHER).next().await {
            let due = self.screen(checked).await;
            let due = self.admit(due).await;
            self.plan.prefetch(&due, self.context);
            self.plan.dispatch(due, self.context).await;
        }
        // The slot ended before these checks began.
        for run in std::mem::take(&mut self.pending).into_values().filter(|_| !self.context.gate.is_void()) {
            self.end(run, Ending::Unchecked(Deferral::NoTime)).await;
        }
    }

    /// Returns the runs that are due, have not executed and can be paid for, in the slot's order. Ends the others.
    async fn screen(&mut self, checked: Vec<Checked>) -> Vec<Candidate> {
        let Self { plan, context, .. } = *self;
        let (mut due, mut carried, mut ended) = (Vec::new(), Vec::new(), Vec::new());
        for (occurrence, result) in checked {
            match (result, self.pending.remove(&occurrence)) {
                (Ok(candidate), _) if occurrence.slot == context.slot => due.push(candidate),
                (Ok(candidate), _) => carried.push(candidate),
                (Err(ending), run) => ended.extend(run.map(|run| (run, ending))),
            }
        }
        let mut spent: BTreeMap<_, _> = carried.iter().map(|carried| (carried.occurrence, carried.run())).collect();
        let open = plan.occurrences.unspent(carried, context.head.hash, context.end).await;
        metrics::counter!("ditto_operator_carried_over_total").increment(open.len() as u64);
        due.extend(open.into_iter().inspect(|open| drop(spent.remove(&open.occurrence))));
        ended.extend(spent.into_values().map(|run| (run, Ending::NotDue(NotDue::Served))));
        for candidate in due.iter().filter(|candidate| candidate.evidence.is_ok()) {
            context.hints.found_work(&candidate.workflow, Sleep::Trigger);
        }
        plan.stats.due(context.slot, due.iter().filter(|candidate| !candidate.in_flight).count());
        let unfunded = funds::unaffordable(&plan.target, plan.contracts, &mut due, self.funds.as_ref(), context).await;
        for (run, ending) in ended.into_iter().chain(unfunded.iter().map(|due| (due.run(), Ending::Unfunded))) {
            self.end(run, ending).await;
        }
        plan.sort(&mut due, |due| (&due.workflow, due.occurrence, !due.in_flight), context);
        due
    }

    /// Returns the first runs, up to the quota. The operator abstains from the others at once.
    async fn admit(&mut self, mut due: Vec<Candidate>) -> Vec<Candidate> {
        let Self { plan, context, .. } = *self;
        if self.source == Source::Proposed {
            return due;
        }
        let runs = |due: &Candidate| !due.in_flight && due.evidence.is_ok() && due.events.inputs.missing.is_none();
        let mut admitted = 0..plan.budget.admit(context, due.iter().filter(|due| runs(due)).count());
        let beyond: Vec<Candidate> = due.extract_if(.., |due| runs(due) && admitted.next().is_none()).collect();
        // Operators that share a quota must leave out the same runs in the next slot, however many have begun by then.
        if plan.budget.is_overloaded(context) {
            plan.occurrences.attempts(context.slot, &due);
        }
        for candidate in beyond {
            self.end(candidate.run(), Ending::Deferred(Budget::shortage(context))).await;
        }
        due
    }

    async fn end(&mut self, run: Run, ending: Ending) {
        self.plan.finish.run(Run { is_announced: self.source != Source::Woken, ..run }, ending, self.context).await;
    }
}

/// Lets the preferred items take turns with the others, beginning with a preferred one. Both keep their order.
fn alternate<T>(items: &mut Vec<T>, is_preferred: impl Fn(&T) -> bool) {
    let preferred: Vec<T> = items.extract_if(.., |item| is_preferred(item)).collect();
    let mut others = std::mem::take(items).into_iter();
    for item in preferred {
        items.push(item);
        items.extend(others.next());
    }
    items.extend(others);
}

/// Collects a stream's items until an instant or its end. Later items remain in the stream.
async fn collect_until<S: Stream + Unpin>(at: Instant, stream: &mut S) -> Vec<S::Item> {
    let mut known = Vec::new();
    while let Ok(Some(item)) = tokio::time::timeout_at(at.into(), stream.next()).await {
        known.push(item);
    }
    known
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn finished_checks_do_not_wait_for_a_slow_one() {
        let (finish, finished) = tokio::sync::oneshot::channel();
        let slow = async { finished.await.unwrap() }.boxed();
        let checks = [slow, std::future::ready(2).boxed(), std::future::ready(3).boxed()];
        let mut results = futures::stream::iter(checks).buffer_unordered(CONCURRENT);
        let mut known = collect_until(Instant::now() + Duration::from_millis(50), &mut results).await;
        known.sort_unstable();
        assert_eq!(known, [2, 3]);
        finish.send(1).unwrap();
        assert_eq!(results.collect::<Vec<_>>().await, [1]);
    }

    #[test]
    fn lists_get_the_first_place_and_at_most_every_second_one() {
        let mut items = vec![1, 3, 5, 2, 7, 9, 4];
        alternate(&mut items, |item| item % 2 == 0);
        assert_eq!(items, [2, 1, 4, 3, 5, 7, 9]);
    }
}
