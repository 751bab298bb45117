//! A slot's work, from its opening to its last result: lists the workflows that the scheduler wakes, and has both lanes of
//! its queue checked as they run low.

use std::sync::{Arc, Once};
use std::task::Poll;
use std::time::Duration;

use ditto_chain::is_throttled;
use ditto_workflow::registry::Workflow;
use futures::future::{BoxFuture, OptionFuture};
use futures::{FutureExt, Stream, StreamExt, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::check::collect_for;
use super::queue::{LARGEST_PART, RunQueue};
use super::stage::Begun;
use super::{Plan, open_runs};
use crate::due::{Origin, TriggerCheck, sort};
use crate::load::control::Deferral;
use crate::pipeline::messages::{Note, SlotContext};
use crate::slot_state::delay::OPEN_SLOTS;
use crate::slot_state::unexecuted::SlotView;

/// The list waits for the scheduler during this part of a slot. Workflows that wake later are added to its end.
const SCHEDULER_PERCENT: u32 = 15;
/// Interval for polling whether an earlier slot's proposed runs have ended.
const VERIFY_POLL: Duration = Duration::from_millis(20);

/// Works on the open slots. It does so beside the stage, so that the next slot does not wait for them.
pub(crate) async fn find_runs(plan: Arc<Plan>, mut begun: mpsc::Receiver<Begun>, stopping: CancellationToken) {
    let begun = stream::poll_fn(move |task| begun.poll_recv(task));
    // A slot may have had two plans.
    let working = begun.for_each_concurrent(2 * OPEN_SLOTS, |begun| plan.work(begun)).boxed();
    stopping.run_until_cancelled(working).await;
}

impl Plan {
    async fn work(&self, begun: Begun) {
        let Begun { context, scheduler } = begun;
        if let Some(previous) = self.queues.get(context.slot.saturating_sub(1))
            && previous.has_backlog()
        {
            self.budget.note_shortage(previous.context.slot, Deferral::NoTime);
        }
        self.budget.open(&context);
        let queue = self.queues.open(context.clone());
        self.finish.note(Note::Planned { context: context.clone() }, &context).await;

        let (sender, mut woken) = mpsc::unbounded_channel();
        let mut delegating = None;
        if let Some(workers) = &self.workers
            && context.unplanned.is_some()
        {
            let (local, remaining) = mpsc::unbounded_channel();
            delegating =
                Some(self.delegate(workers, std::mem::replace(&mut woken, remaining), local, &context).boxed());
        }
        // `poll_recv` alone would end a burst after tokio's budget of 128 items.
        let woken = stream::poll_fn(move |task| {
            woken.try_recv().map_or_else(|_| woken.poll_recv(task), |check| Poll::Ready(Some(check)))
        });
        let open_runs = open_runs::Search {
            open_runs: &self.open_runs,
            network: &self.network,
            rpc: self.target.rpc(),
            scheduler: &self.scheduler,
            occurrences: &self.occurrences,
        };
        let scheduling = async {
            scheduler.run(&self.occurrences, &self.budget.visits, &context, sender).await;
            // Otherwise each waiting slot would get the scheduler only for one slot's length, and run out of time too.
            if context.end.expired() {
                self.budget.backlog.catch_up_after(context.slot);
            }
        };
        tokio::join!(
            scheduling.boxed(),
            OptionFuture::from(delegating),
            self.work_on_list(woken.fuse(), &queue).boxed(),
            self.check_lane(&queue, Origin::Proposed, &|| ()),
            self.read_funds_of_feeds(&context).boxed(),
            open_runs.run(&context).boxed(),
        );
    }

    /// Fills the own lane with the woken workflows' checks, and works through it.
    async fn work_on_list(&self, mut woken: impl Stream<Item = TriggerCheck> + Unpin, queue: &RunQueue) {
        let context = &queue.context;
        let first = collect_for(self.part_of_slot(SCHEDULER_PERCENT), &mut woken).await;
        let mut postponed = self.list(first, queue);
        // The earlier slot's runs keep beginning until this one has its first. Only once, because a later slot may have
        // arrived before this one's last part.
        let arrival = Once::new();
        let arrive = || arrival.call_once(|| self.budget.control.begin(context.slot));
        if !queue.has_backlog() {
            arrive();
        }
        let listing = async {
            let mut later = woken.ready_chunks(LARGEST_PART);
            while let Some(checks) = later.next().await {
                postponed.extend(self.list(checks, queue));
            }
            self.list_last(postponed, queue).await;
            queue.end_list();
        };
        tokio::join!(listing, self.check_lane(queue, Origin::Own, &arrive));
        arrive();
        let unreached = queue.drop_unchecked();
        if unreached > 0 && !context.gate.is_void() {
            self.budget.note_shortage(context.slot, Deferral::NoTime);
            self.stats.unreached(context.slot, Deferral::NoTime, unreached);
        }
        self.finish.note(Note::Listed { slot: context.slot }, context).await;
    }

    /// Checks a lane's parts, as long as their runs could begin. The queue bounds how many are in progress.
    fn check_lane<'a>(
        &'a self,
        queue: &'a RunQueue,
        origin: Origin,
        on_ready: &'a (dyn Fn() + Sync),
    ) -> BoxFuture<'a, ()> {
        let context = &queue.context;
        let until = if origin == Origin::Own { context.end } else { context.results_until };
        let parts = stream::unfold(0, move |parts: usize| async move {
            let goes_last = |workflow: &Workflow| {
                self.budget.goes_last(workflow.id, context) && !self.occurrences.has_begun_list(workflow, context.slot)
            };
            // The first part has the urgent runs, so no performer can starve them.
            if origin == Origin::Own && parts > 0 && self.is_rate_needed() {
                return None;
            }
            let part = until.within(queue.next_part(origin, || self.budget.control.lookahead(), goes_last)).await??;
            if context.gate.is_void() { None } else { Some((part, parts + 1)) }
        });
        parts.for_each_concurrent(None, move |part| self.check_part(part, queue, origin, on_ready)).boxed()
    }

    /// Whether proposed runs wait while the endpoint limits the rate. Further checks of the own list would then make them expire.
    fn is_rate_needed(&self) -> bool {
        is_throttled(self.target.rpc()) && self.queues.all_open().iter().any(|queue| queue.proposed_backlog() > 0)
    }

    /// Adds checks to the own lane, in the slot's order. Returns those that it postpones: their workflows were proposed in
    /// an earlier slot, and this operator has not verified that proposal yet.
    ///
    /// Operators that have verified it omit the workflow, so this operator's list matches theirs only if it does too.
    fn list(&self, mut checks: Vec<TriggerCheck>, queue: &RunQueue) -> Vec<TriggerCheck> {
        let context = &queue.context;
        self.order(&mut checks, context);
        let view = context.view();
        let postponed = checks.extract_if(.., |check| self.time_to_verify(check, &view).is_some()).collect();
        add_to_list(checks, queue);
        postponed
    }

    /// Appends the postponed checks, once their earlier proposals can get no vote from this operator. If the quorum needed
    /// its vote, nobody else knows yet that they will not execute.
    async fn list_last(&self, mut postponed: Vec<TriggerCheck>, queue: &RunQueue) {
        let context = &queue.context;
        let view = context.view();
        let left = |check: &TriggerCheck| self.time_to_verify(check, &view).unwrap_or_default();
        let time_in_slot = context.end.remaining().unwrap_or(Duration::MAX);
        postponed.retain(|check| left(check) < time_in_slot);
        while postponed.iter().any(|check| !left(check).is_zero()) && !context.end.expired() {
            tokio::time::sleep(VERIFY_POLL).await;
        }
        add_to_list(postponed, queue);
    }

    fn time_to_verify(&self, check: &TriggerCheck, view: &SlotView) -> Option<Duration> {
        if !check.workflow.is_serial() {
            return None;
        }
        self.finish.in_flight.unexecuted.time_to_verify(check.workflow.id, view)
    }

    /// Puts checks in the slot's order. So overloaded operators complete the same ones, and other ones in every slot.
    fn order(&self, checks: &mut Vec<TriggerCheck>, context: &SlotContext) {
        // Sleepers and those that have just had their turn are rarely due, so they take no turn from their payers.
        let takes_work = |id| !self.finish.in_flight.is_recent(id, context.slot) && !context.hints.is_rechecked(id);
        let costs = &self.budget.costs;
        let schedule = self.network.schedule();
        sort(
            checks,
            |check| (&check.workflow, check.occurrence, takes_work(check.workflow.id)),
            costs,
            context,
            &schedule,
        );
        // A burst must not stop the lists that have begun.
        alternate(checks, |check| self.occurrences.has_begun_list(&check.workflow, context.slot));
    }
}

fn add_to_list(checks: Vec<TriggerCheck>, queue: &RunQueue) {
    queue.context.hints.list(checks.iter().map(|check| (check.occurrence, check.workflow.account)));
    queue.list(checks);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_get_the_first_place_and_at_most_every_second_one() {
        let mut items = vec![1, 3, 5, 2, 7, 9, 4];
        alternate(&mut items, |item| item % 2 == 0);
        assert_eq!(items, [2, 1, 4, 3, 5, 7, 9]);
    }
}
