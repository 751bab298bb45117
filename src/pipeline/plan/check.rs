//! Checks a part of a slot's queue, and makes the due runs ready. A local problem ends a run, and the operator abstains.
//!
//! ```text
//!   triggers ─► funds ─► code ─► signed values ─► ready
//!      └──────────┴────────┴──────────┴─────────► finish
//! ```
//!
//! Slow checks do not delay others: after a while, the part is announced with the known results. A run whose check is
//! pending counts as due and gets its result later, even if that is "not due". So no operator is judged wrong for
//! knowing it sooner.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use ditto_daemon::stage::Deadline;
use ditto_protocol::committee::Eligibility;
use ditto_protocol::task::Occurrence;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt};

use super::queue::{LARGEST_PART, RunQueue};
use super::stage::must_be_known;
use super::{Plan, funds};
use crate::due::{Candidate, Origin, TriggerCheck};
use crate::load::control::Deferral;
use crate::observe::failures::Work;
use crate::observe::history::Event;
use crate::observe::reaction::record_step;
use crate::pipeline::ending::{Ending, NotDue, Run};
use crate::pipeline::messages::{Due, JudgeInput, LocalResult, Note, SlotContext, Trouble};
use crate::slot_state::hints::Sleep;

/// Checks of one kind that run at the same time, because each may wait for an endpoint.
const CONCURRENT: usize = 256;
/// A part waits for its checks during this share of a slot. An honest endpoint needs some milliseconds, and due workflows
/// must still be simulated, built and proposed.
const CHECKS_PERCENT: u32 = 25;
/// One in this many checks may be slow without delaying its part.
const SLOW_ONE_IN: usize = 8;
/// Checks of the own list end with their slot, but get at least this share of one.
const LEAST_TIME_PERCENT: u32 = 50;
/// Occurrences whose code is fetched together, while the earlier ones run.
const NEW_CODES: usize = 64;

type Checked = (Occurrence, Result<Candidate, Ending>);

/// A batch of checks that began together. It lasts until each has ended or made its run ready.
struct Part<'a> {
    plan: &'a Plan,
    queue: &'a RunQueue,
    origin: Origin,
    until: Deadline,
    /// The runs whose checks have no result yet.
    pending: BTreeMap<Occurrence, Run>,
    /// The runs that the own lane leaves out, until the other stages are told.
    skipped: Vec<Occurrence>,
    funds: Option<funds::EarlyFunds>,
}

impl From<&TriggerCheck> for Run {
    fn from(check: &TriggerCheck) -> Self {
        Self {
            workflow: check.workflow.clone(),
            occurrence: check.occurrence,
            due_slot: check.due_slot(),
            follows_backlog: false,
        }
    }
}

impl From<&Candidate> for Run {
    fn from(candidate: &Candidate) -> Self {
        Self {
            workflow: candidate.workflow.clone(),
            occurrence: candidate.occurrence,
            due_slot: candidate.due_slot,
            follows_backlog: candidate.events.owed.follows_backlog,
        }
    }
}

impl Plan {
    /// Checks a part of a lane. `on_ready` is called before its first runs become ready.
    pub(super) async fn check_part(
        &self,
        checks: Vec<TriggerCheck>,
        queue: &RunQueue,
        origin: Origin,
        on_ready: &(dyn Fn() + Sync),
    ) {
        let context = &queue.context;
        let in_order: Vec<Occurrence> = checks.iter().map(|check| check.occurrence).collect();
        let mut part = Part::new(self, &checks, queue, origin);
        let mut results = part.start(checks);
        let checked = collect_most(in_order.len(), self.part_of_slot(CHECKS_PERCENT), &mut results).await;
        let due = part.screen(checked).await;
        if origin == Origin::Own {
            let found: HashSet<Occurrence> = due.iter().map(|due| due.occurrence).collect();
            let is_announced =
                |occurrence: &&Occurrence| found.contains(occurrence) || part.pending.contains_key(occurrence);
            let due = in_order.iter().filter(is_announced).copied().collect();
            self.finish.note(Note::Added { slot: context.slot, due }, context).await;
        }
        on_ready();
        let pending = part.pending.len();
        let found = due.len();
        // Code that is slow to arrive does not stop the lane.
        let mut readying = Box::pin(part.make_ready(due));
        let is_ready = tokio::time::timeout(self.part_of_slot(CHECKS_PERCENT), &mut readying).await.is_ok();
        queue.end_part(origin, in_order.len(), if is_ready { pending } else { pending + found });
        if !is_ready {
            readying.as_mut().await;
        }
        drop(readying);

        // Results that arrive together stay together, or a slow endpoint would get a request for each.
        let mut later = results.ready_chunks(LARGEST_PART);
        while let Some(checked) = later.next().await {
            let due = part.screen(checked).await;
            part.make_ready(due).await;
        }
        // The time ended before these checks began.
        if !context.gate.is_void() {
            for run in std::mem::take(&mut part.pending).into_values() {
                part.end(run, Ending::Deferred(Deferral::NoTime)).await;
            }
            part.report_skipped().await;
        }
    }

    async fn check(&self, check: TriggerCheck, queue: &RunQueue, origin: Origin) -> Checked {
        let context = &queue.context;
        // The wait is limited, because the check that holds the lock is not polled while its part fetches code.
        let turn = || tokio::time::timeout(self.part_of_slot(CHECKS_PERCENT), queue.heavy_check.lock());
        let _turn = if check.is_heavy { Some(turn().await) } else { None };
        let result = match self.occurrences.decide(&check, context).await {
            Ok(due) if due.in_flight => Err(Ending::InFlight),
            Ok(due) if origin == Origin::Proposed => Ok(due),
            // It is checked again if it is proposed, with more time.
            Ok(due) if due.evidence.is_err() && check.until.is_some_and(|until| until.expired()) => {
                Err(Ending::Deferred(Deferral::NoTime))
            }
            Ok(due) => match self.is_paid_for(&due, context).await {
                Ok(true) => Ok(due),
                Ok(false) => Err(Ending::Unsponsored),
                Err(error) => {
                    tracing::warn!(%error, "a run is deferred, because its paymaster cannot be asked");
                    Err(Ending::Deferred(Deferral::NoTime))
                }
            },
            Err(why) if origin == Origin::Proposed && self.has_passed(context) => {
                tracing::debug!(slot = context.slot, occurrence = %check.occurrence, ?why, "a proposed run seems not to be due");
                Err(Ending::Result(LocalResult::Trouble(Trouble::Trigger)))
            }
            Err(why) => Err(Ending::NotDue(why)),
        };
        if check.lacks_old_state() {
            self.stats.participation.note(context.slot, |record| record.lacks_old_state = true);
        }
        (check.occurrence, result)
    }

    pub(super) fn part_of_slot(&self, percent: u32) -> Duration {
        Duration::from_secs(self.network.slot_seconds) * percent / 100
    }

    /// Whether this operator's records may come from later slots. They are then no ground for a rejection.
    pub(super) fn has_passed(&self, context: &SlotContext) -> bool {
        self.budget.clock.current() > Some(context.slot)
    }
}

impl<'a> Part<'a> {
    fn new(plan: &'a Plan, checks: &[TriggerCheck], queue: &'a RunQueue, origin: Origin) -> Self {
        let context = &queue.context;
        let funds = plan.prefetch_for(checks, context);
        plan.prefetch_nonces(checks, context);
        let least = plan.part_of_slot(LEAST_TIME_PERCENT) + context.delay().waiting() * LEAST_TIME_PERCENT / 100;
        let until = match origin {
            // Without this operator's vote, the task may expire, and block its workflow until then.
            Origin::Proposed => context.results_until,
            Origin::Own => context.end,
        };
        let is_late = until.remaining().is_some_and(|left| left < least);
        Self {
            plan,
            queue,
            origin,
            until: if is_late { Deadline::after(least) } else { until },
            pending: checks.iter().map(|check| (check.occurrence, Run::from(check))).collect(),
            skipped: Vec::new(),
            funds,
        }
    }

    /// Starts the checks. Each kind has its own concurrency, so slow logs or heavy conditions delay no schedule.
    fn start(&self, mut checks: Vec<TriggerCheck>) -> BoxStream<'a, Checked> {
        let Self { plan, queue, origin, until, .. } = *self;
        let context = &queue.context;
        for check in &mut checks {
            check.until = Some(until);
        }
        let start = |checks: Vec<TriggerCheck>, concurrent| {
            let in_time = checks.into_iter().take_while(move |_| !until.expired() && !context.gate.is_void());
            // Boxed, because the stream moves each future several times.
            let check = move |check| Box::pin(plan.check(check, queue, origin));
            stream::iter(in_time).map(check).buffer_unordered(concurrent).boxed()
        };
        let heavy = start(checks.extract_if(.., |check| check.is_heavy).collect(), 1);
        let kinds = [Work::Conditions, Work::Events, Work::Schedules]
            .map(|work| start(checks.extract_if(.., |check| check.work() == work).collect(), CONCURRENT));
        stream::select_all(kinds.into_iter().chain([heavy])).fuse().boxed()
    }

    /// Returns the runs that are due, have not executed and can be paid for. Ends the others.
    async fn screen(&mut self, checked: Vec<Checked>) -> Vec<Candidate> {
        let plan = self.plan;
        let context = &self.queue.context;
        let mut due = Vec::new();
        let mut carried = Vec::new();
        let mut ended = Vec::new();
        for (occurrence, result) in checked {
            let run = self.pending.remove(&occurrence);
            match result {
                Ok(candidate) if occurrence.slot == context.slot => due.push(candidate),
                Ok(candidate) => carried.push(candidate),
                Err(ending) => ended.extend(run.map(|run| (run, ending))),
            }
        }
        let mut spent: BTreeMap<_, _> =
            carried.iter().map(|carried| (carried.occurrence, Run::from(carried))).collect();
        let open = plan.occurrences.unspent(carried, context.head.hash, self.until).await;
        metrics::counter!("ditto_operator_carried_over_total").increment(open.len() as u64);
        for candidate in &open {
            spent.remove(&candidate.occurrence);
        }
        due.extend(open);
        ended.extend(spent.into_values().map(|run| (run, Ending::NotDue(NotDue::Served))));
        for candidate in due.iter().filter(|candidate| candidate.evidence.is_ok()) {
            context.hints.found_work(&candidate.workflow, Sleep::Trigger);
        }
        plan.stats.due(context.slot, due.len());
        let unfunded = funds::unaffordable(&plan.target, plan.contracts, &mut due, self.funds.as_ref(), context).await;
        for (run, ending) in ended.into_iter().chain(unfunded.iter().map(|due| (Run::from(due), Ending::Unfunded))) {
            self.end(run, ending).await;
        }
        due
    }

    /// Adds runs to the queue. Those with known code do not wait for the others' code.
    async fn make_ready(&mut self, mut due: Vec<Candidate>) {
        let plan = self.plan;
        let context = &self.queue.context;
        // An operator without a part in the slot runs only what the committee of a later attempt must know.
        if context.unplanned.is_none() {
            let is_unseated = context.own_eligibility == Eligibility::Unseated;
            let runs = |due: &Candidate| {
                is_unseated && must_be_known(&plan.network, &due.workflow, due.due_slot, context.slot)
            };
            self.skipped.extend(due.extract_if(.., |due| !runs(due)).map(|due| due.occurrence));
        }
        self.report_skipped().await;
        if !due.is_empty() {
            record_step("due", &context.head);
        }
        let (cached, new): (Vec<_>, Vec<_>) = due.into_iter().partition(|due| plan.codes.has(due.workflow.code_hash));
        self.add_with_code(cached).await;
        let mut new = new.into_iter();
        while new.len() > 0 {
            // After the deadline nothing is fetched, so one log line covers the rest.
            let count = if self.until.expired() { new.len() } else { NEW_CODES };
            self.add_with_code(new.by_ref().take(count).collect()).await;
        }
    }

    /// Fetches the runs' code, and adds those with code and signed values to the queue. Ends the others.
    async fn add_with_code(&self, due: Vec<Candidate>) {
        let plan = self.plan;
        let context = &self.queue.context;
        let slot = context.slot;
        // A check that used up its time has reported that. Its code is not late.
        let needs_code = |candidate: &&Candidate| candidate.evidence.is_ok() || !self.until.expired();
        let hashes: HashSet<_> = due.iter().filter(needs_code).map(|candidate| candidate.workflow.code_hash).collect();
        let codes = plan.codes.running(&plan.target, hashes, &context.head, self.until).await;
        let mut failed = codes.iter().filter_map(|(hash, code)| Some((hash, code.as_ref().err()?)));
        if let Some((hash, error)) = failed.next() {
            let others = failed.count();
            tracing::error!(slot, code = %hash, others, %error, "cannot get the code; abstaining from its workflows");
        }
        let mut ready = Vec::new();
        for candidate in due {
            let run = Run::from(&candidate);
            let Candidate { occurrence, workflow, due_slot, evidence, events, .. } = candidate;
            let code = codes.get(&workflow.code_hash).and_then(|code| code.as_ref().ok());
            let workflow = code.map_or_else(|| workflow.clone(), |code| workflow.running(code.hash));
            plan.stats.record(occurrence, slot, || Event::Due { pin: context.head.number, code: workflow.code_hash });
            let trouble = match (evidence, code) {
                (Ok(evidence), Some(code)) => {
                    let code = code.bytes.clone();
                    let context = context.clone();
                    let due = Due { context, occurrence, due_slot, workflow, code, evidence, events, permit: None };
                    if self.has_values(&due).await {
                        ready.push(due);
                        continue;
                    }
                    Trouble::NoValue
                }
                (Err(_), _) => Trouble::Trigger,
                (Ok(_), None) => Trouble::Code,
            };
            plan.finish.run(run, Ending::Result(LocalResult::Trouble(trouble)), context).await;
        }
        self.queue.add(self.origin, ready);
    }

    /// Whether all feeds of an occurrence have a value. The judge gets the occurrence, because a proposal may carry others.
    async fn has_values(&self, due: &Due) -> bool {
        if due.workflow.uses_feeds() {
            let judge = self.plan.finish.judge.clone();
            let until = due.context.votes_until;
            let item = JudgeInput::UsesFeeds(Box::new(due.clone()));
            due.context.gate.pass(async move { judge.offer(item, until).await }).await;
        }
        let Some(why) = &due.events.inputs.missing else { return true };
        let outcome = Trouble::NoValue.label().to_owned();
        let event = || Event::Simulated { outcome, detail: why.clone(), wall_ms: 0, reads: 0, memory_bytes: 0 };
        self.plan.stats.record(due.occurrence, due.context.slot, event);
        false
    }

    /// Ends a run. If the reason is local, such as this operator's records or a lack of time, it is only skipped, and still
    /// runs if it is proposed.
    async fn end(&mut self, run: Run, ending: Ending) {
        let context = &self.queue.context;
        let is_local = matches!(
            ending,
            Ending::InFlight | Ending::Unsponsored | Ending::Deferred(_) | Ending::NotDue(NotDue::BetweenAttempts)
        );
        if self.origin == Origin::Own && is_local {
            self.plan.finish.record(&run, ending, context).await;
            self.skipped.push(run.occurrence);
        } else {
            self.plan.finish.run(run, ending, context).await;
        }
    }

    async fn report_skipped(&mut self) {
        let skipped = std::mem::take(&mut self.skipped);
        self.queue.release(&skipped);
        self.plan.finish.skip(skipped, &self.queue.context).await;
    }
}

/// Collects the results of `count` checks for at most `time`. Once most are known, the others get as long again, so a slow
/// check does not delay its lane's next part.
async fn collect_most<S: Stream + Unpin>(count: usize, time: Duration, results: &mut S) -> Vec<S::Item> {
    let began = tokio::time::Instant::now();
    let mut items = collect_for(time, &mut results.take(count - count / SLOW_ONE_IN)).await;
    let taken = began.elapsed();
    items.extend(collect_for(taken.min(time.saturating_sub(taken)), results).await);
    items
}

/// Collects a stream's items for some time, or until its end. Later items remain in the stream.
pub(super) async fn collect_for<S: Stream + Unpin>(time: Duration, stream: &mut S) -> Vec<S::Item> {
    let until = tokio::time::Instant::now() + time;
    let mut items = Vec::new();
    while let Ok(Some(item)) = tokio::time::timeout_at(until, stream.next()).await {
        items.push(item);
    }
    items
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
        let mut known = collect_for(Duration::from_millis(50), &mut results).await;
        known.sort_unstable();
        assert_eq!(known, [2, 3]);
        finish.send(1).unwrap();
        assert_eq!(results.collect::<Vec<_>>().await, [1]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_last_checks_of_a_part_get_as_long_again_as_the_others() {
        let check = |ms| tokio::time::sleep(Duration::from_millis(ms)).map(move |()| ms);
        let times = [10; 14].into_iter().chain([19, 21]);
        let mut results = futures::stream::iter(times).map(check).buffer_unordered(CONCURRENT);
        assert_eq!(collect_most(16, Duration::from_secs(1), &mut results).await.len(), 15);
    }
}
