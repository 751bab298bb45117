//! Step 3: admits due occurrences to simulation, up to the operator's [quota](crate::load::quota), and defers the rest.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_chain::{Batcher, ContractsConfig};
use ditto_core::telemetry::spans;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Occurrence;
use ditto_runtime::stage::Outbox;
use ditto_workflow::registry::Registry;
use tokio::sync::Mutex;
use tracing::Instrument;

use super::due::{Candidate, Occurrences, TriggerCheck, sort};
use super::prefetch;
use super::sleep::sleeps_on_events;
use crate::load::control::LoadControl;
use crate::load::costs::Costs;
use crate::load::offers::Offers;
use crate::load::quota::Timing;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{Due, JudgeInput, LocalResult, Note, ProposeInput, SlotContext, Trouble};

/// Occurrences whose code is fetched together, while the earlier ones run.
const NEW_CODES: usize = 64;

/// Admits occurrences, and notifies the later stages.
pub struct Admission {
    /// Ditto's contracts on the target chain.
    pub contracts: ContractsConfig,
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The slots' clock.
    pub clock: SlotClock,
    /// The target chain's endpoints.
    pub target: Batcher,
    /// Limits the occurrences in progress.
    pub load: Arc<LoadControl>,
    /// The operators' quotas under overload.
    pub offers: Arc<Offers>,
    /// Workflows that used much processor time.
    pub costs: Arc<Costs>,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Due occurrences for the simulate stage.
    pub simulate: Outbox<Due>,
    /// Plans for the propose stage.
    pub propose: Outbox<ProposeInput>,
    /// Plans for the judge stage.
    pub judge: Outbox<JudgeInput>,
}

impl Admission {
    /// Sets the slot's quota. Removes and returns the checks that come too late in the order to be worth evaluating.
    ///
    /// `ahead` is how long before their starts slots can be planned.
    pub(super) fn limit_checks(
        &self,
        checks: &mut Vec<TriggerCheck>,
        context: &SlotContext,
        rule: &TaskRule,
        ahead: Duration,
    ) -> Arc<[Occurrence]> {
        if !context.edition.rules().quotas {
            return Arc::default();
        }
        self.measure_room(context);
        let timing = Timing { now: Instant::now(), until_start: self.clock.until(context.slot, 0), ahead };
        let agreed = self.offers.agreed(context.slot, &context.set, rule);
        // Event triggers are always checked, because only that shows whether they can sleep.
        let may_wait = |check: &TriggerCheck| !sleeps_on_events(&check.workflow, context);
        let count = checks.iter().filter(|check| may_wait(check)).count();
        let most = self.load.quota.open(context.slot, timing, count, agreed);
        if most >= count {
            return Arc::default();
        }
        let mut deferred: Vec<TriggerCheck> = checks.extract_if(.., |check| may_wait(check)).collect();
        sort(
            &mut deferred,
            |check| (&check.workflow, check.occurrence, true),
            &self.costs,
            context,
            &self.clock.schedule(),
        );
        checks.extend(deferred.drain(..most));
        let deferred: Arc<[Occurrence]> = deferred.iter().map(|check| check.occurrence).collect();
        // Those of earlier slots have most likely executed.
        let own: Vec<Occurrence> =
            deferred.iter().copied().filter(|occurrence| occurrence.slot == context.slot).collect();
        self.stats.due(context.slot, own.len());
        self.count_deferred(&own, context);
        deferred
    }

    /// Reads the chain's room in the background. The previous slot's counts until then.
    fn measure_room(&self, context: &SlotContext) {
        self.load.limit_to(context.slot, context.room.clone(), self.network.validity_in(context.slot));
        let (room, node, center) = (context.room.clone(), self.target.clone(), self.contracts.attestation_center);
        let (pin, tip, end) = (context.head, context.terms.priority_fee_wei, context.end);
        let slot = Duration::from_secs(self.clock.schedule().slot_seconds);
        tokio::spawn(async move {
            if let Some(Err(error)) = end.within(room.measure(&node, center, pin, tip, slot)).await {
                tracing::debug!(%error, "cannot read the chain's room");
            }
        });
    }

    /// Counts occurrences beyond the quota. If the quota fills the chain, a faster machine would not help them.
    fn count_deferred(&self, occurrences: &[Occurrence], context: &SlotContext) {
        if context.room.is_scarce() {
            self.stats.no_room(context.slot, occurrences.iter().copied());
        } else {
            self.stats.deferred(context.slot, occurrences.iter().copied());
        }
    }

    /// Announces to the other operators how much this one can do in the next slot.
    pub(super) async fn offer(&self, context: &SlotContext) {
        if let Some(own) = context.own_index {
            self.offers.make(context.slot + 1, &context.set, own, self.load.quota.offer(context.slot)).await;
        }
    }

    /// Keeps the first occurrences, up to the quota. The operator abstains from the others at once.
    pub(super) async fn admit(
        &self,
        occurrences: &Occurrences,
        mut due: Vec<Candidate>,
        context: &SlotContext,
    ) -> Vec<Candidate> {
        let runs = |due: &Candidate| !due.in_flight && due.evidence.is_ok() && due.events.inputs.missing.is_none();
        let admitted = self.load.quota.admit(context.slot, due.iter().filter(|due| runs(due)).count());
        let mut count = 0;
        let beyond = due.extract_if(.., |due| {
            count += usize::from(runs(due));
            runs(due) && count > admitted
        });
        let beyond: Vec<Occurrence> = beyond.map(|due| due.occurrence).collect();
        // On a full chain, the build stage records those that get room.
        if self.load.quota.has_deferred(context.slot) && !context.room.is_scarce() {
            occurrences.attempts(context.slot, &due);
        }
        self.count_deferred(&beyond, context);
        self.report(context, beyond, LocalResult::Trouble(Trouble::Deferred)).await;
        due
    }

    /// Requests the state that these occurrences' operations will read.
    pub(super) fn prefetch(&self, due: &[Candidate], context: &SlotContext) {
        // Twice the room, because some are in flight or have nothing to do.
        let most = if context.room.is_scarce() { context.room.operations_left().saturating_mul(2) } else { due.len() };
        prefetch::expect(self.target.rpc(), self.contracts, &due[..most.min(due.len())], context);
    }

    /// Passes due occurrences to the simulate stage. A local problem is reported as the occurrence's result.
    ///
    /// Those with known code do not wait for the others' code.
    pub(super) async fn dispatch(&self, registry: &Mutex<Registry>, context: &Arc<SlotContext>, due: Vec<Candidate>) {
        let (known, new): (Vec<_>, Vec<_>) = {
            let registry = registry.lock().await;
            due.into_iter().partition(|due| registry.has_code(due.workflow.code_hash))
        };
        self.dispatch_part(registry, context, known).await;
        let mut new = new.into_iter();
        while new.len() > 0 {
            // After the slot's end nothing is fetched, so one log line covers the rest.
            let count = if context.end.expired() { new.len() } else { NEW_CODES };
            self.dispatch_part(registry, context, new.by_ref().take(count).collect()).await;
        }
    }

    async fn dispatch_part(&self, registry: &Mutex<Registry>, context: &Arc<SlotContext>, mut due: Vec<Candidate>) {
        let (slot, until) = (context.slot, context.results_until);
        let hashes: HashSet<_> = due.iter().map(|candidate| candidate.workflow.code_hash).collect();
        let codes =
            registry.lock().await.running(&self.target, hashes, (&context.head, context.edition), context.end).await;
        let mut failed = codes.iter().filter_map(|(hash, code)| Some((hash, code.as_ref().err()?)));
        if let Some((hash, error)) = failed.next() {
            let others = failed.count();
            tracing::error!(slot, code = %hash, others, %error, "cannot get the code; abstaining from its workflows");
        }
        // Slow workflows come last, unless they would never get room there.
        if !context.room.is_scarce() {
            due.sort_by_cached_key(|candidate| self.costs.are_high(candidate.workflow.id));
        }
        for Candidate { occurrence, workflow, due_slot, evidence, events, in_flight } in due {
            if in_flight {
                // If a performer nevertheless proposes another operation, this operator abstains.
                self.report(context, [occurrence], LocalResult::Trouble(Trouble::InFlight)).await;
                continue;
            }
            let code = codes.get(&workflow.code_hash);
            let workflow = match code {
                Some(Ok(code)) => workflow.running(code.hash),
                _ => workflow,
            };
            self.stats.record(occurrence, slot, || Event::Due { pin: context.head.number, code: workflow.code_hash });
            let trouble = match (evidence, code) {
                (Ok(evidence), Some(Ok(code))) => {
                    let (context, code) = (context.clone(), code.bytes.clone());
                    let due = Due { context, occurrence, due_slot, workflow, code, evidence, events };
                    if self.has_values(&due).await {
                        // From here on, log lines name the task.
                        self.simulate.offer(due, until).instrument(spans::task(slot, occurrence)).await;
                        continue;
                    }
                    Trouble::NoValue
                }
                (Err(_), _) => Trouble::Trigger,
                (Ok(_), _) => Trouble::Code,
            };
            let result = LocalResult::Trouble(trouble);
            self.stats.record(occurrence, slot, || result.event());
            self.report(context, [occurrence], result).await;
        }
    }

    /// Whether all feeds of an occurrence have a value. The judge gets the occurrence, because a proposal may carry others.
    async fn has_values(&self, due: &Due) -> bool {
        if due.workflow.uses_feeds() {
            let (judge, until) = (self.judge.clone(), due.context.votes_until);
            let item = JudgeInput::UsesFeeds(Box::new(due.clone()));
            due.context.gate.pass(async move { judge.offer(item, until).await }).await;
        }
        let Some(why) = &due.events.inputs.missing else { return true };
        let (outcome, detail) = (Trouble::NoValue.label().to_owned(), why.clone());
        let event = || Event::Simulated { outcome, detail, wall_ms: 0, reads: 0, memory_bytes: 0 };
        self.stats.record(due.occurrence, due.context.slot, event);
        false
    }

    /// Sends the slot's plan to the judge and propose stages. Occurrences with pending checks count as due.
    pub(super) async fn announce_plan(
        &self,
        context: &Arc<SlotContext>,
        due: &[Candidate],
        pending: BTreeSet<Occurrence>,
        deferred: Arc<[Occurrence]>,
        is_listed: bool,
    ) {
        let due = due.iter().map(|candidate| candidate.occurrence).chain(pending).collect();
        self.note(Note::Planned { context: context.clone(), due, deferred, is_listed }, context).await;
    }

    pub(super) async fn note(&self, note: Note, context: &SlotContext) {
        note.send(context, &self.judge, &self.propose).await;
    }

    /// Sends the result of occurrences that are not simulated to the judge and propose stages.
    pub(super) async fn report(
        &self,
        context: &SlotContext,
        occurrences: impl IntoIterator<Item = Occurrence>,
        result: LocalResult,
    ) {
        let result = Arc::new(result);
        for occurrence in occurrences {
            let note = Note::Found { slot: context.slot, occurrence, result: result.clone() };
            note.send(context, &self.judge, &self.propose).await;
        }
    }
}
