//! Step 2: finds the due occurrences. Updates the registry, and evaluates the triggers of its workflows ([`super::due`]).
//!
//! Triggers that read a chain do not delay others: after a while, the plan continues with the known results. An
//! occurrence whose check is pending counts as due, and gets its result later, even if that is "not due". So no operator
//! is judged wrong for knowing it sooner.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_chain::{Batcher, ContractsConfig, RpcError};
use ditto_core::telemetry::Check;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Registry;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt};
use tokio::sync::{Mutex, MutexGuard};

use super::due::{Candidate, Checked, Occurrences, TriggerCheck, sort};
use super::{Scheduler, funds};
use crate::load::costs::Costs;
use crate::observe::failures::Work;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::hints::Sleep;
use crate::pipeline::messages::SlotContext;

/// Workflows of one queue that are checked at the same time, because each may wait for an endpoint.
const CONCURRENT: usize = 256;
/// The plan waits for all triggers during this part of a slot, from the start of the checks. An honest endpoint
/// needs some milliseconds, and due workflows must then be simulated, built and proposed.
const TRIGGERS_PERCENT: u64 = 25;

/// Finds the due occurrences of slots.
pub struct Finder {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// Ditto's contracts on the target chain.
    pub contracts: ContractsConfig,
    /// The target chain's endpoints.
    pub target: Batcher,
    /// Published workflows.
    pub registry: Mutex<Registry>,
    /// Selects the workflows to evaluate.
    pub scheduler: Scheduler,
    /// Evaluates triggers.
    pub occurrences: Occurrences,
    /// The weights of workflows in the order.
    pub costs: Arc<Costs>,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
}

/// The trigger checks of one slot, in progress.
pub(super) struct Search<'a> {
    finder: &'a Finder,
    context: &'a SlotContext,
    /// The occurrences without a result so far.
    pending: HashSet<Occurrence>,
    results: Results<'a>,
}

type Results<'a> = BoxStream<'a, Checked>;

impl Finder {
    /// The registry at the slot's pin. A long synchronisation shows its progress in `check`.
    pub(super) async fn registry_at(
        &self,
        context: &SlotContext,
        check: &Check,
    ) -> Result<MutexGuard<'_, Registry>, RpcError> {
        let mut registry = self.registry.lock().await;
        let pin = Pin { chain_id: self.network.target_chain, number: context.head.number, hash: context.head.hash };
        let progress = |block: u64| {
            check.not_ready(format!(
                "nothing is voted on until the workflows are read: up to block {block} of {} so far",
                pin.number
            ));
        };
        registry.sync(&self.target, pin, progress).await?;
        Ok(registry)
    }

    /// Starts these checks. Each kind of work has its own queue, so slow logs or heavy conditions delay no schedule.
    pub(super) fn search<'a>(&'a self, mut checks: Vec<TriggerCheck>, context: &'a SlotContext) -> Search<'a> {
        let pending = checks.iter().map(|check| check.occurrence).collect();
        // One at a time, which leaves the other processors to cheap calls.
        let heavy = self.evaluate(checks.extract_if(.., |check| check.is_heavy).collect(), 1, context);
        let queues = [Work::Conditions, Work::Events, Work::Schedules].map(|work| {
            self.evaluate(checks.extract_if(.., |check| check.work() == work).collect(), CONCURRENT, context)
        });
        Search {
            finder: self,
            context,
            pending,
            results: stream::select_all(queues.into_iter().chain([heavy])).boxed(),
        }
    }

    /// Evaluates checks in the slot's order, until its end. So overloaded operators complete the same ones, and other
    /// ones in every slot.
    fn evaluate<'a>(
        &'a self,
        mut checks: Vec<TriggerCheck>,
        concurrent: usize,
        context: &'a SlotContext,
    ) -> Results<'a> {
        let schedule = self.network.schedule();
        // The first edition's order is by id, which would never reach the newest workflows.
        if context.edition.rules().quotas {
            sort(&mut checks, |check| (&check.workflow, check.occurrence, true), &self.costs, context, &schedule);
        } else {
            checks.sort_by_cached_key(|check| context.seed(check.workflow.id));
        }
        let in_time = checks.into_iter().take_while(|_| !context.end.expired() && !context.gate.is_void());
        // Boxed, because the stream moves each future several times.
        let evaluate = move |check| Box::pin(self.occurrences.evaluate(check, context));
        stream::iter(in_time).map(evaluate).buffer_unordered(concurrent).boxed()
    }

    /// Keeps the slot's own occurrences, and carried-over ones that the chain does not show as executed.
    async fn not_executed(&self, found: Vec<Candidate>, context: &SlotContext) -> Vec<Candidate> {
        let (mut due, carried): (Vec<Candidate>, Vec<Candidate>) =
            found.into_iter().partition(|candidate| candidate.occurrence.slot == context.slot);
        let open = self.occurrences.unspent(carried, context.head.hash, context.end).await;
        metrics::counter!("ditto_operator_carried_over_total").increment(open.len() as u64);
        due.extend(open);
        for candidate in due.iter().filter(|candidate| candidate.evidence.is_ok()) {
            context.hints.found_work(&candidate.workflow, Sleep::Trigger);
        }
        self.stats.due(context.slot, due.iter().filter(|candidate| !candidate.in_flight).count());
        due
    }

    /// Puts occurrences in the order in which all operators work on them.
    fn sort(&self, due: &mut Vec<Candidate>, context: &SlotContext) {
        let schedule = self.network.schedule();
        sort(due, |due| (&due.workflow, due.occurrence, !due.in_flight), &self.costs, context, &schedule);
    }
}

impl Search<'_> {
    /// Waits for a part of the slot. Returns the occurrences that are known to be due, in order, and those whose checks
    /// are pending.
    pub(super) async fn first_results(&mut self) -> (Vec<Candidate>, BTreeSet<Occurrence>) {
        let Self { finder, context, .. } = *self;
        let wait = Duration::from_millis(finder.network.slot_seconds * 10 * TRIGGERS_PERCENT);
        let mut found = Vec::new();
        for (occurrence, candidate) in collect_until(Instant::now() + wait, &mut self.results).await {
            self.pending.remove(&occurrence);
            found.extend(candidate);
        }
        let due = finder.not_executed(found, context).await;
        let mut due = funds::affordable(&finder.target, finder.contracts, due, context).await;
        finder.sort(&mut due, context);
        (due, self.pending.iter().copied().collect())
    }

    /// The next results of pending checks: the due occurrences in order, and the others. `None` after the last one.
    ///
    /// Results that arrive together are returned together. Otherwise a slow endpoint would get a request for each.
    pub(super) async fn late_results(&mut self) -> Option<(Vec<Candidate>, BTreeSet<Occurrence>)> {
        let Self { finder, context, .. } = *self;
        let Some(checked) = self.results.by_ref().ready_chunks(CONCURRENT).next().await else {
            if context.gate.is_void() {
                return None;
            }
            // There was no time to begin these checks, which counts as overload.
            finder.stats.due(context.slot, self.pending.len());
            finder.stats.deferred(context.slot, self.pending.drain());
            return None;
        };
        for (occurrence, _) in &checked {
            self.pending.remove(occurrence);
        }
        let (mut not_due, found): (BTreeSet<Occurrence>, Vec<Option<Candidate>>) = checked.into_iter().unzip();
        let due = finder.not_executed(found.into_iter().flatten().collect(), context).await;
        let mut due = funds::affordable(&finder.target, finder.contracts, due, context).await;
        self.finder.sort(&mut due, self.context);
        for candidate in &due {
            not_due.remove(&candidate.occurrence);
        }
        Some((due, not_due))
    }
}

/// Collects a stream's items until an instant or its end. Later items remain in the stream.
pub(super) async fn collect_until<S: Stream + Unpin>(at: Instant, stream: &mut S) -> Vec<S::Item> {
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

    #[tokio::test]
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
}
