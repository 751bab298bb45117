//! Plans a slot: pins, operator set, performers, and due occurrences.
//!
//! Triggers that read a chain do not delay others. After a while the plan continues with what is known. An unknown
//! occurrence counts as due, and gets its result later, even if that is "not due". So no operator is judged wrong
//! for knowing it sooner.
//!
//! Which occurrences are due follows from the chain alone. A local problem, such as missing code, removes nothing
//! from the plan, but is recorded as the occurrence's result, so the operator abstains. If the occurrence were
//! missing from the plan, the operator would reject it.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::future::Future;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::Bytes;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{ChainConfig, ContractsConfig, Head, Heads, Request, RpcError, SetError, SetReader, task_rule};
use ditto_core::telemetry::{Check, spans};
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::{Electorate, Eligibility};
use ditto_protocol::election::performers;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Occurrence;
use ditto_protocol::terms::{DataPrice, Terms};
use ditto_protocol::verdict::Reason;
use ditto_runtime::stage::{Deadline, Handler, Outbox, Outcome};
use futures::{Stream, StreamExt};
use tokio::sync::{Mutex, Notify};
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::Ahead;
use super::due::{Candidate, Occurrences};
use crate::load::control::LoadControl;
use crate::load::costs::Costs;
use crate::load::offers::Offers;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::gate::Gate;
use crate::pipeline::messages::{Due, LocalResult, Note, SlotContext};
use crate::slashing_protection::Journal;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::{Registry, Workflow};
use ditto_workflow::slot::Chains;

/// Pause before a slot is planned again after an endpoint failed.
const AGAIN: Duration = Duration::from_millis(500);
/// Workflows that are checked at the same time, because each may wait for an endpoint.
const CONCURRENT: usize = 256;
/// The plan waits for all triggers during this part of a slot, from the start of the checks. An honest endpoint
/// needs some milliseconds, and due workflows must then be simulated, built and proposed.
const TRIGGERS_PERCENT: u64 = 25;
/// An operation that begins later than this part of the slot is too late for the last rank's proposal.
const LAST_START_PERCENT: u64 = 120;
/// Results count until this part of a slot, in thousandths.
const RESULTS_PERMILLE: u64 = 1_500;

/// Why a slot has no plan. Its occurrences return with the next attempt.
#[derive(Debug, thiserror::Error)]
pub(super) enum NoPlan {
    #[error("{0}")]
    NoPin(String),
    #[error(transparent)]
    Set(#[from] SetError),
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

impl NoPlan {
    /// Whether the cause is an endpoint, which may answer a moment later.
    fn may_pass(&self) -> bool {
        matches!(self, Self::Rpc(_) | Self::Set(SetError::Rpc(_)))
    }
}

/// Readiness checks for chains and operator set.
pub struct Checks {
    /// Whether the chains answer and produce blocks.
    pub chain: Check,
    /// Whether the operator set is known.
    pub set: Check,
}

pub struct Plan {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The chains' configuration.
    pub configs: Arc<BTreeMap<u64, ChainConfig>>,
    /// Ditto's contracts on the target chain.
    pub contracts: ContractsConfig,
    /// The slots' clock.
    pub clock: SlotClock,
    /// The chains' endpoints.
    pub chains: Arc<Chains>,
    /// Cache of chain reads.
    pub reads: Arc<ReadCache>,
    /// Finds due occurrences.
    pub occurrences: Occurrences,
    /// The chains' heads.
    pub heads: Arc<BTreeMap<u64, Heads>>,
    /// Operator sets.
    pub sets: SetReader,
    /// The peers that the p2p network admits, by the operator set.
    pub admitted: AcceptedSets,
    /// Notified when the operator set changes, so that peers are checked again.
    pub set_changed: Arc<Notify>,
    /// Published workflows. Slots are planned one after the other, so only a void plan can make another one wait.
    pub registry: Mutex<Registry>,
    /// This operator's consensus key.
    pub own_key: PublicKey,
    /// Signs nothing for some slots after a pause.
    pub journal: Journal,
    /// Readiness checks for `/health/ready`.
    pub checks: Checks,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Workflows that used much processor time.
    pub costs: Arc<Costs>,
    /// Limits the occurrences in work.
    pub load: Arc<LoadControl>,
    /// What the operators can do under overload.
    pub offers: Arc<Offers>,
    /// The plan of the next slot, if it is made early.
    pub ahead: Ahead,
    /// Due occurrences for the simulate stage.
    pub simulate: Outbox<Due>,
    /// Plans for the propose stage.
    pub propose: Outbox<crate::pipeline::messages::ProposeInput>,
    /// Plans for the judge stage.
    pub judge: Outbox<crate::pipeline::messages::JudgeInput>,
}

impl Handler for Plan {
    type Item = Slot;
    const OUTCOMES: &'static [Outcome] = &["planned", "no_pin", "no_set", "rpc"];

    async fn handle(&self, slot: Slot, deadline: Deadline) -> Outcome {
        let planned = match self.confirm_early(slot, deadline).await {
            Ok(Some(context)) => Ok(context),
            Ok(None) => persist(deadline, || self.plan(slot, deadline)).await,
            Err(error) => Err(error),
        };
        match planned {
            Ok(context) => {
                self.ahead.planned(&context);
                self.occurrences.save().await;
                self.checks.chain.ready();
                self.checks.set.ready();
                "planned"
            }
            Err(error) => {
                tracing::warn!(slot, %error, "the slot has no plan");
                self.miss(slot);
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

/// Tries again, while there is time, when an endpoint failed: one lost request would otherwise cost the votes of a
/// whole slot.
async fn persist<T, F: Future<Output = Result<T, NoPlan>>>(
    until: Deadline,
    mut attempt: impl FnMut() -> F,
) -> Result<T, NoPlan> {
    loop {
        match attempt().await {
            Err(error) if error.may_pass() && until.remaining().is_none_or(|left| left > AGAIN) => {
                tracing::debug!(%error, "no plan yet; trying again");
                tokio::time::sleep(AGAIN).await;
            }
            done => return done,
        }
    }
}

/// Collects a stream's items until an instant or its end. Later items remain in the stream.
async fn known_by<S: Stream + Unpin>(at: Instant, stream: &mut S) -> Vec<S::Item> {
    let mut known = Vec::new();
    while let Ok(Some(item)) = tokio::time::timeout_at(at.into(), stream.next()).await {
        known.push(item);
    }
    known
}

/// Exports the weight of this operator's vote. A power has up to 96 bits; a double is exact enough for a graph.
#[allow(clippy::cast_precision_loss)]
fn measure_power(set: &OperatorSet, own_index: Option<usize>) {
    let own = own_index.and_then(|index| set.members.get(index)).map_or(0, |member| member.power);
    metrics::gauge!("ditto_operator_set_id").set(f64::from(set.id));
    metrics::gauge!("ditto_operator_own_power").set(own as f64);
    metrics::gauge!("ditto_operator_total_power").set(set.total_power as f64);
}

impl Plan {
    /// The plan that was made before the slot began, if there is one and its pins are still the slot's.
    async fn confirm_early(&self, slot: Slot, deadline: Deadline) -> Result<Option<Arc<SlotContext>>, NoPlan> {
        let confirming = async {
            let Some(early) = self.ahead.begin(slot) else { return Ok(None) };
            let (_, pins) = self.pins(slot, deadline).await?;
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
        self.plan_at(slot, self.pins(slot, deadline).await?, Default::default(), deadline).await
    }

    /// Plans a slot at these pins. After an error, no other stage has heard of it.
    pub(super) async fn plan_at(
        &self,
        slot: Slot,
        (head, pins): (Head, Vec<Pin>),
        gate: Arc<Gate>,
        deadline: Deadline,
    ) -> Result<Arc<SlotContext>, NoPlan> {
        let reading = async {
            futures::try_join!(
                async { self.sets.accepted(&head).await.map_err(NoPlan::from) },
                async { self.rule(&head).await.map_err(NoPlan::from) },
                async { self.terms(slot, &head).await.map_err(NoPlan::from) },
            )
        };
        // Later, the slot's results are not used, and the next slot must not wait for an endpoint's pause.
        let patience = self.clock.until(slot, self.network.slot_seconds * RESULTS_PERMILLE);
        let read = tokio::time::timeout(patience, reading).await;
        let ((set, before), rule, terms) = read.unwrap_or_else(|_| Err(NoPlan::NoPin(self.lacking())))?;
        // Former members stay admitted as long as their earlier votes count.
        if self.admitted.replace(std::iter::once(set.clone()).chain(before).collect()) {
            tracing::info!(set = set.id, members = set.members.len(), "the admitted operators have changed");
            // Once for every set, because waiting for governance may take days.
            if set.by_key(&self.own_key).is_none() {
                tracing::warn!(slot, set = set.id, "this operator is not in the current set: it only watches");
            }
            self.set_changed.notify_one();
        }
        let early_until = self.early_until(slot);
        let context =
            Arc::new(SlotContext { terms, early_until, gate, ..self.context(slot, head, pins, set, &rule, deadline) });
        measure_power(&context.set, context.own_index);

        let mut registry = self.registry.lock().await;
        let target = &self.chains[&self.network.target_chain];
        let pin = Pin { chain_id: self.network.target_chain, number: head.number, hash: head.hash };
        let on_the_way = |block: u64| {
            let waits = format!(
                "nothing is voted on until the workflows are read: up to block {block} of {} so far",
                pin.number
            );
            self.checks.chain.not_ready(waits);
        };
        registry.sync(target, pin, on_the_way).await?;
        let attests = context.own_standing == Eligibility::Attests
            && self.journal.opens().is_ok_and(|first| first <= slot)
            && !self.network.contradicts(slot);
        self.stats.note(slot, |counts| {
            counts.rank = context.own_rank;
            counts.attests = attests;
        });
        let planning = self.load.quota.planning();
        let sits_out = sits_out(&context);
        let mut looks = self.occurrences.looks(registry.workflows(), &context);
        let put_off = if sits_out { Arc::default() } else { self.leave_out(&mut looks, &context, &rule) };
        let mut open: BTreeSet<Occurrence> = looks.iter().map(|look| look.occurrence).collect();
        // Boxed, because the stream moves each of them several times.
        let look_at = |look| Box::pin(self.occurrences.look_at(look, &context));
        let looking = futures::stream::iter(looks).map(look_at);
        let mut looking = pin!(looking.buffer_unordered(CONCURRENT));
        let patience = Duration::from_millis(self.network.slot_seconds * 10 * TRIGGERS_PERCENT);
        let mut found = Vec::new();
        for (occurrence, candidate) in known_by(Instant::now() + patience, &mut looking).await {
            open.remove(&occurrence);
            found.extend(candidate);
        }
        let mut due = self.affordable(self.due(found, &context).await, &context).await;
        self.sort(&mut due, &context);
        let occurrences = due.iter().map(|candidate| candidate.occurrence).chain(open).collect();
        self.announce(&context, Note::Planned { context: context.clone(), due: occurrences, put_off }).await;
        self.load.begin(slot);

        if sits_out {
            // A later attempt has a new committee.
            let has_to_know = |due: &Candidate| must_be_known(&self.network, &due.workflow, due.moment, slot);
            let is_unseated = context.own_standing == Eligibility::Unseated;
            let due: Vec<_> = due.into_iter().filter(|due| is_unseated && has_to_know(due)).collect();
            if due.is_empty() {
                context.finished.cancel();
            } else {
                self.hand_out(&mut registry, &context, due).await;
            }
            return Ok(context.clone());
        }
        let due = self.admitted(due, &context).await;
        self.offer(&context).await;
        self.expect(&due, &context);
        self.hand_out(&mut registry, &context, due).await;
        drop(planning);
        registry.forget_unused_code();
        // Answers that arrive together continue together. Otherwise a slow endpoint would get a request for each.
        let mut late = looking.ready_chunks(CONCURRENT);
        while let Some(looked) = late.next().await {
            let (mut not_due, found): (BTreeSet<Occurrence>, Vec<Option<Candidate>>) = looked.into_iter().unzip();
            let mut due = self.due(found.into_iter().flatten().collect(), &context).await;
            self.sort(&mut due, &context);
            for candidate in &due {
                not_due.remove(&candidate.occurrence);
            }
            for occurrence in not_due {
                let finding = Arc::new(LocalResult::Refused(Reason::NotDue));
                self.announce(&context, Note::Found { slot, occurrence, finding }).await;
            }
            let due = self.admitted(due, &context).await;
            self.hand_out(&mut registry, &context, due).await;
        }
        Ok(context.clone())
    }

    /// Notes a slot without a plan. The last known set tells whether this operator has missed a turn.
    fn miss(&self, slot: Slot) {
        let accepted = self.admitted.get();
        let set = accepted.current().and_then(|set| Some((set, set.by_key(&self.own_key)?.0)));
        let rank =
            set.and_then(|(set, own)| performers(set, slot, self.network.ranks).iter().position(|rank| *rank == own));
        self.stats.note(slot, |counts| (counts.rank, counts.missed) = (rank, true));
    }

    /// Passes due occurrences to the simulation. A local problem is recorded as the occurrence's result.
    async fn hand_out(&self, registry: &mut Registry, context: &Arc<SlotContext>, mut due: Vec<Candidate>) {
        let (slot, until) = (context.slot, context.findings_until);
        let target = &self.chains[&self.network.target_chain];
        let hashes: HashSet<_> = due.iter().map(|candidate| candidate.workflow.code_hash).collect();
        let codes = registry.running(target, hashes, (&context.head, context.edition), context.end).await;
        for (hash, error) in codes.iter().filter_map(|(hash, code)| Some((hash, code.as_ref().err()?))) {
            tracing::error!(slot, code = %hash, %error, "cannot get the code; abstaining from its workflows");
        }
        // Slow workflows come last.
        due.sort_by_cached_key(|candidate| self.costs.are_high(candidate.workflow.id));
        for Candidate { occurrence, workflow, moment, evidence, events, under_way } in due {
            if under_way {
                // If somebody nevertheless proposes another operation, this operator abstains.
                let finding = Arc::new(LocalResult::Trouble("under_way"));
                self.announce(context, Note::Found { slot, occurrence, finding }).await;
                continue;
            }
            let code = codes.get(&workflow.code_hash);
            let workflow = match code {
                Some(Ok(code)) => workflow.running(code.hash),
                _ => workflow,
            };
            self.stats.tell(occurrence, slot, || Event::Due { pin: context.head.number, code: workflow.code_hash });
            let trouble = match (evidence, code) {
                (Ok(evidence), Some(Ok(code))) => {
                    let (context, code) = (context.clone(), code.bytes.clone());
                    let due = Due { context, occurrence, moment, workflow, code, evidence, events };
                    // From here on, log lines name the task.
                    self.simulate.offer(due, until).instrument(spans::task(slot, occurrence)).await;
                    continue;
                }
                (Err(_), _) => "trigger",
                (Ok(_), _) => "code",
            };
            let (finding, detail) = ("trouble".to_owned(), trouble.to_owned());
            self.stats.tell(occurrence, slot, || Event::Found { finding, detail });
            let finding = Arc::new(LocalResult::Trouble(trouble));
            self.announce(context, Note::Found { slot, occurrence, finding }).await;
        }
    }

    pub(super) async fn announce(&self, context: &SlotContext, note: Note) {
        note.send(context, &self.judge, &self.propose).await;
    }

    /// Why the target chain cannot be read.
    fn lacking(&self) -> String {
        let heads = self.heads.get(&self.network.target_chain);
        heads.map_or_else(|| "the target chain is not followed".into(), |heads| heads.lacking(self.clock.now_ms()))
    }

    /// The attesters and the quorum, by governance's settings at the pin.
    async fn rule(&self, head: &Head) -> Result<TaskRule, RpcError> {
        let id = self.network.task_definition;
        let target = &self.chains[&self.network.target_chain];
        let call = AttestationCenter::taskDefinitionCall { id };
        let definition = target.call(self.contracts.attestation_center, &call, head.hash, None).await?;
        Ok(task_rule(id, &definition))
    }

    /// The terms of the slot's operations, with a rollup's data fee at the pin.
    async fn terms(&self, slot: Slot, head: &Head) -> Result<Terms, RpcError> {
        let edition = self.network.edition(slot);
        let terms = self.network.terms(edition);
        let Some(price) = DataPrice::of(self.network.target_chain).filter(|_| edition.rules().chain_terms) else {
            return Ok(terms);
        };
        let node = self.chains[&self.network.target_chain].rpc();
        let (to, data) = price.question();
        let answer: Bytes = node.ask_for(Request::call(to, &data, head.hash)).await?;
        let told = || RpcError::shape(node.chain(), format!("{to} does not return the data fee"));
        Ok(Terms { data_wei: price.read(&answer).ok_or_else(told)?, ..terms })
    }

    fn context(
        &self,
        slot: Slot,
        head: Head,
        pins: Vec<Pin>,
        set: Arc<OperatorSet>,
        rule: &TaskRule,
        end: Deadline,
    ) -> SlotContext {
        let ranks = performers(&set, slot, self.network.ranks);
        let own_index = set.by_key(&self.own_key).map(|(index, _)| index);
        let slot_ms = self.network.slot_seconds * 1_000;
        let validity = slot_ms * self.network.validity_slots;
        SlotContext {
            slot,
            edition: self.network.edition(slot),
            terms: Terms::default(),
            start_seconds: self.network.schedule().start_seconds(slot),
            head,
            pins_hash: hash_pins(&pins),
            reads: Arc::new(self.reads.slot(slot, &pins)),
            own_rank: own_index.and_then(|own| ranks.iter().position(|ranked| *ranked == own)),
            own_index,
            funds: OnceLock::new(),
            own_standing: own_index
                .map_or(Eligibility::Powerless, |own| Electorate::new(&set, rule, slot).standing(own)),
            ranks,
            pins,
            set,
            end,
            proposed_until: Deadline::after(self.clock.until(slot, slot_ms * LAST_START_PERCENT / 100)),
            findings_until: Deadline::after(self.clock.until(slot, slot_ms + slot_ms / 2)),
            votes_until: Deadline::after(self.clock.until(slot, validity)),
            early_until: None,
            gate: Arc::default(),
            finished: CancellationToken::new(),
        }
    }

    /// Keeps the slot's own occurrences, and carried-over ones that the chain does not show as executed.
    async fn due(&self, found: Vec<Candidate>, context: &SlotContext) -> Vec<Candidate> {
        let (mut due, carried): (Vec<Candidate>, Vec<Candidate>) =
            found.into_iter().partition(|candidate| candidate.occurrence.slot == context.slot);
        let open = self.occurrences.unspent(carried, context.head.hash, context.end).await;
        metrics::counter!("ditto_operator_carried_over_total").increment(open.len() as u64);
        due.extend(open);
        self.stats.due(context.slot, due.iter().filter(|candidate| !candidate.under_way).count());
        due
    }
}

/// Whether all operators must know the result of a due time in this slot. If its run produces nothing, only the
/// operators that ran it know this, and the due time stays open for all. It need not be known if the next due time
/// comes before the first later attempt.
fn must_be_known(network: &NetworkConfig, workflow: &Workflow, moment: Slot, slot: Slot) -> bool {
    let schedule = network.schedule();
    let mut before_that = slot + 1..=slot + network.attempt_every();
    moment == slot
        && workflow.is_scheduled()
        && workflow.takes_turns(network.edition(slot))
        && !before_that.any(|next| workflow.schedule_names(next, &schedule))
}

/// Whether this operator runs almost nothing in a slot, because its votes would not count and no other operator waits
/// for its proposal. It still forwards messages.
fn sits_out(context: &SlotContext) -> bool {
    if context.own_rank.is_some() || context.own_standing == Eligibility::Attests {
        return false;
    }
    tracing::debug!(slot = context.slot, standing = ?context.own_standing, "nothing to do in this slot");
    metrics::counter!("ditto_operator_idle_slots_total").increment(1);
    true
}

#[cfg(test)]
mod tests;
