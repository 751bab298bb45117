//! The judge: compares proposals with this operator's own results.
//!
//! A batch waits until this operator has a result for every task, or until the slot's time for results is over; it
//! then abstains from tasks without one. Batches whose slot is not planned yet also wait, if a member of the last
//! known set signed them. All memory is bounded: the number of open slots, and per slot the batches of two
//! proposals per member. (A second proposal is a fault, but its batches may be honest work.) Everything beyond is
//! dropped and counted, and displaces nobody else's batches.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256};
use ditto_core::telemetry::spans;
use ditto_p2p::{Acceptance, MessageToken, PeerId, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::internal::{BatchSize, EDITIONS};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Occurrence, Task, TaskHashes};
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_protocol::wire::Split;
use ditto_runtime::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_settlement::evidence::{Evidence, SignedProposal, Store};
use tracing::Instrument;

use super::cast::missed;
use super::compare;
use super::partial_votes::{AGGREGATOR, Voted};
use super::reruns::Reruns;
use super::splits::Splits;
use crate::load::control::LoadControl;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::engines::Engines;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{
    FIRST_STANDBYS, JudgeInput, Judged, LocalResult, Note, ProposeInput, SlotContext, Trouble, Unplanned, ValueInput,
};
use crate::pipeline::seen_task::SeenTask;

/// Open slots besides those with valid operations: one that other clocks reach earlier, and some in case a clock is
/// set back.
const EXTRA_SLOTS: usize = 5;
/// Proposals accepted per performer and slot: the regular one, and one more in case it equivocates.
const PROPOSALS: usize = 2;
/// Most requests for votes in parts that wait for their batch.
const MAX_WAITING_REQUESTS: usize = 64;
/// How early a rank's proposal may arrive: the tolerated difference between clocks.
const SKEW_MS: u64 = 200;
/// How often open slots are checked, so that they are closed.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

pub struct Judge {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    pub clock: SlotClock,
    /// The domain of consents.
    pub domain: SigningDomain,
    /// This operator's engines.
    pub engines: Engines,
    /// Reports verdicts on gossip.
    pub transport: Arc<dyn Transport>,
    /// The workflows with an operation in flight.
    pub in_flight: Arc<InFlight>,
    /// Is notified of proposed occurrences, because they still need votes when the slot is over.
    pub load: Arc<LoadControl>,
    /// Records which operators this one agrees and disagrees with.
    pub stats: Arc<SlotStats>,
    /// Stores proofs of performers' faults; `None` when they cannot be stored on disk.
    pub evidence: Option<Store>,
    /// Receives judged batches.
    pub sign: Outbox<Judged>,
    /// Is notified of the tasks that are already proposed.
    pub propose: Outbox<ProposeInput>,
    /// Verifies the signed values in proposals.
    pub values: Outbox<ValueInput>,
    /// The open slots.
    pub open: BTreeMap<Slot, OpenSlot>,
    /// The operator set of the last planned slot.
    pub last_set: Option<Arc<OperatorSet>>,
}

/// The judge's state of a slot.
#[derive(Default)]
pub struct OpenSlot {
    context: Option<Arc<SlotContext>>,
    due: HashSet<Occurrence>,
    /// Whether the plan adds no further occurrences.
    is_listed: bool,
    results: HashMap<Occurrence, Arc<LocalResult>>,
    /// Occurrences without a result, or whose operation this operator has not approved yet.
    unfinished: HashSet<Occurrence>,
    reruns: Reruns,
    unplanned: Vec<(Checked, Option<MessageToken>)>,
    splits: Splits,
    /// Small batches that wait for their neighbours.
    incomplete: Vec<Checked>,
    waiting: Vec<Checked>,
    voted: HashMap<BatchId, Voted>,
    /// The occurrence for which this operator gave a verdict on an operation, by userOpHash.
    said: HashMap<B256, Occurrence>,
    /// Requests about batches that are not judged yet, with the requester's index.
    asked: Vec<(Split, usize)>,
    /// By performer: its proposals, by digest.
    heard: HashMap<Address, HashMap<B256, ReceivedProposal>>,
}

/// A batch that matches its performer's signature.
struct Checked {
    batch: ProposedBatch,
    id: BatchId,
    /// The hashes of its tasks, computed from them.
    hashes: Vec<TaskHashes>,
}

/// A proposal, and the indices of its accepted batches.
struct ReceivedProposal {
    signed: SignedProposal,
    batches: HashSet<u16>,
}

impl OpenSlot {
    /// Records a batch, if there is room for it. Returns the performer's other proposal when this is its second one.
    fn hear(&mut self, batch: &ProposedBatch, id: BatchId) -> Result<Option<SignedProposal>, Outcome> {
        let proposals = self.heard.entry(batch.proposal.performer).or_default();
        let others = if proposals.contains_key(&id.proposal) { 0 } else { proposals.len() };
        if others >= PROPOSALS {
            return Err("too_many");
        }
        let other = proposals.values().next().filter(|_| others > 0).map(|heard| heard.signed.clone());
        let heard = proposals.entry(id.proposal);
        let heard =
            heard.or_insert_with(|| ReceivedProposal { signed: SignedProposal::from(batch), batches: HashSet::new() });
        // A proposal has at most [`MAX_BATCHES`](ditto_protocol::proposal::MAX_BATCHES) batches: their indices are
        // already checked.
        if heard.batches.insert(id.index) { Ok(other) } else { Err("duplicate") }
    }

    /// Has the plan evaluate the batch's occurrences that it left out. Without a result, this operator abstains.
    fn request_unplanned(&mut self, batch: &ProposedBatch) {
        let Some(context) = &self.context else { return };
        let Some(plan) = &context.unplanned else { return };
        let unplanned = batch.tasks.iter().filter(|task| self.due.insert(task.occurrence));
        let occurrences: Vec<_> = unplanned.map(|task| (task.occurrence, task.inputs.clone())).collect();
        if !occurrences.is_empty() && plan.try_send(Unplanned { context: context.clone(), occurrences }).is_err() {
            tracing::warn!("no room to evaluate a batch's unplanned occurrences; abstaining from them");
        }
    }

    /// The parts of a request that this operator signs.
    fn parts(&mut self, split: &Split, asker: usize) -> Vec<Judged> {
        let (Some(context), Some(voted)) = (&self.context, self.voted.get_mut(&split.batch)) else { return Vec::new() };
        let parts = voted.parts(split, asker);
        let judged = |verdicts| Judged {
            context: context.clone(),
            batch: voted.batch.clone(),
            id: split.batch,
            hashes: voted.hashes.clone(),
            verdicts,
            part: true,
        };
        parts.into_iter().map(judged).collect()
    }
}

impl Actor for Judge {
    type Item = JudgeInput;
    const OUTCOMES: &'static [Outcome] = &[
        "noted",
        "taken",
        "duplicate",
        "malformed",
        "too_many",
        "too_large",
        "out_of_time",
        "not_elected",
        "too_early",
        "other_engine",
        "wrong_pin",
        "asked",
        "asked_early",
        "asked_in_vain",
        "asked_out_of_turn",
        "forged",
    ];

    async fn handle(&mut self, item: JudgeInput, _deadline: Deadline) -> Outcome {
        match item {
            JudgeInput::Note(note) => {
                self.note(note);
                self.settle().await;
                "noted"
            }
            JudgeInput::Proposed { batch, from } => {
                let outcome = self.proposed(*batch, from);
                self.settle().await;
                outcome
            }
            JudgeInput::Asked { split, token } => self.asked(*split, token).await,
            JudgeInput::UsesFeeds(due) => {
                self.open.entry(due.context.slot).and_modify(|open| open.reruns.add(due));
                "noted"
            }
            JudgeInput::NoRerun { slot, occurrence } => {
                self.open.entry(slot).and_modify(|open| open.reruns.ended(occurrence));
                self.settle().await;
                "noted"
            }
        }
    }

    fn next_tick(&self) -> Option<Instant> {
        // Batches wait for results, which are items, or until no more arrive.
        let waiting = self.open.values().filter(|open| !open.waiting.is_empty());
        let until = waiting.filter_map(|open| open.context.as_ref()?.results_until.instant());
        let look = (!self.open.is_empty()).then(|| Instant::now() + TICK_INTERVAL)?;
        Some(until.fold(look, Instant::min))
    }

    async fn tick(&mut self) {
        self.settle().await;
    }
}

impl Judge {
    fn note(&mut self, note: Note) {
        match note {
            Note::Planned { context, due, deferred, is_listed } => {
                self.stats.performances.follow(&context.set);
                let Some(open) = self.slot(context.slot) else { return };
                open.due = due.iter().chain(deferred.iter()).copied().collect();
                open.unfinished = due.iter().copied().collect();
                let trouble = Arc::new(LocalResult::Trouble(Trouble::Deferred));
                open.results.extend(deferred.iter().map(|occurrence| (*occurrence, trouble.clone())));
                (open.context, open.is_listed) = (Some(context.clone()), is_listed);
                let unplanned = std::mem::take(&mut open.unplanned);
                self.last_set = Some(context.set.clone());
                for (checked, token) in unplanned {
                    let _batch = spans::batch(context.slot, checked.id).entered();
                    let outcome = self.screen(&context, checked, token, true);
                    metrics::counter!("ditto_operator_parked_proposals_total", "outcome" => outcome).increment(1);
                }
            }
            Note::Added { slot, due } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    open.due.extend(due.iter());
                    open.unfinished.extend(due.iter());
                }
            }
            Note::Listed { slot } => self.open.get_mut(&slot).into_iter().for_each(|open| open.is_listed = true),
            Note::Found { slot, occurrence, result } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    if !matches!(*result, LocalResult::Operation { .. }) {
                        open.unfinished.remove(&occurrence);
                    }
                    open.reruns.ended(occurrence);
                    open.results.insert(occurrence, result);
                }
            }
        }
    }

    fn proposed(&mut self, batch: ProposedBatch, from: Option<(PeerId, MessageToken)>) -> Outcome {
        let (peer, token) = from.unzip();
        let (id, hashes) = match batch.check_and_hash(&self.domain) {
            Ok(checked) => checked,
            Err(error) => {
                tracing::info!(slot = batch.proposal.slot, %error, ?peer, "refused a malformed proposal");
                self.answer(token, Acceptance::Reject);
                return "malformed";
            }
        };
        let now = self.clock.current().unwrap_or_default();
        let slot = batch.proposal.slot;
        let _batch = spans::batch(slot, id).entered();
        if slot > now + 1 || self.network.expiry(slot) <= now {
            self.answer(token, Acceptance::Ignore);
            return "out_of_time";
        }
        let Some(open) = self.slot(slot) else {
            self.answer(token, Acceptance::Ignore);
            return "out_of_time";
        };
        if let Some(context) = open.context.clone() {
            return self.screen(&context, Checked { batch, id, hashes }, token, false);
        }
        // The performers are known once the slot is planned; until then, only members' proposals may wait.
        let performer = batch.proposal.performer;
        let member = self.last_set.as_ref().is_some_and(|set| set.members.iter().any(|m| m.signer == performer));
        let heard = if !member {
            Err("not_elected")
        } else if self.is_of_other_engine(&batch) {
            Err("other_engine")
        } else {
            self.hear(&batch, id)
        };
        match heard {
            Ok(()) => {
                if let Some(open) = self.open.get_mut(&slot) {
                    open.unplanned.push((Checked { batch, id, hashes }, token));
                }
                "taken"
            }
            Err(outcome) => {
                self.answer(token, Acceptance::Ignore);
                outcome
            }
        }
    }

    /// Checks a batch against the slot's plan, and records the outcome of other operators' proposals.
    fn screen(
        &mut self,
        context: &SlotContext,
        checked: Checked,
        token: Option<MessageToken>,
        parked: bool,
    ) -> Outcome {
        let (performer, is_others) = (checked.batch.proposal.performer, token.is_some());
        let outcome = self.screened(context, checked, token, parked);
        // Proposals of non-members are not counted.
        if is_others && context.set.members.iter().any(|member| member.signer == performer) {
            self.stats.agreement.proposal(context.slot, performer, outcome);
            self.stats.participation.proposal(context.slot, outcome);
        }
        outcome
    }

    /// Checks a batch against the slot's plan: performer, time, pins and engine.
    fn screened(
        &mut self,
        context: &SlotContext,
        checked: Checked,
        token: Option<MessageToken>,
        parked: bool,
    ) -> Outcome {
        let batch = &checked.batch;
        let (proposal, slot) = (&batch.proposal, context.slot);
        let rank = context.ranks.iter().position(|index| context.set.members[*index].signer == proposal.performer);
        let right_header = proposal.setId == context.set.id
            && proposal.taskDefinitionId == self.network.task_definition
            && proposal.aggregator == self.network.at(slot).aggregator;
        let Some(rank) = rank.filter(|_| right_header) else {
            tracing::info!(performer = %proposal.performer, "ignored a proposal: its performer is not elected");
            // Sets change and members are jailed, which nodes do not see at the same moment: do not blame the
            // forwarder.
            let member = context.set.members.iter().any(|member| member.signer == proposal.performer);
            let blame = !member && proposal.setId == context.set.id;
            self.answer(token, if blame { Acceptance::Reject } else { Acceptance::Ignore });
            return "not_elected";
        };
        let opens = (rank as u64).saturating_mul(self.network.at(slot).fallback_delay_ms);
        if self.clock.since_ms(slot) + SKEW_MS < opens {
            self.answer(token, Acceptance::Ignore);
            return "too_early";
        }
        if proposal.pins != context.signed_pins(self.network.target_chain) {
            tracing::warn!(performer = %proposal.performer, "the proposal was simulated at other blocks than ours");
            self.answer(token, Acceptance::Ignore);
            return "wrong_pin";
        }
        if self.is_of_other_engine(batch) {
            self.answer(token, Acceptance::Ignore);
            return "other_engine";
        }
        let heard = if parked { Ok(()) } else { self.hear(batch, checked.id) };
        if let Err(outcome) = heard {
            self.answer(token, Acceptance::Ignore);
            return outcome;
        }
        if !self.network.at(slot).fits(&batch.tasks) || !batch.is_known_in(context.edition) {
            tracing::info!(performer = %batch.proposal.performer, "refused a batch that exceeds the network's limits");
            self.answer(token, Acceptance::Reject);
            return "too_large";
        }
        self.answer(token, Acceptance::Accept);
        self.take(context, checked);
        "taken"
    }

    /// Lets an accepted batch, and those that waited for it, wait for their results if they are cut correctly.
    fn take(&mut self, context: &SlotContext, checked: Checked) {
        let Some(mut open) = self.open.remove(&context.slot) else { return };
        open.splits.add(&self.network.at(context.slot), context, checked.id, &checked.batch);
        for checked in std::mem::take(&mut open.incomplete).into_iter().chain([checked]) {
            match open.splits.is_sound(checked.id) {
                None => open.incomplete.push(checked),
                Some(true) => {
                    self.cover(context, &checked);
                    open.request_unplanned(&checked.batch);
                    open.waiting.push(checked);
                }
                Some(false) => {
                    let performer = checked.batch.proposal.performer;
                    tracing::warn!(%performer, "abstaining from a batch that is split needlessly, or mixes tips");
                    metrics::counter!("ditto_operator_split_abstentions_total").increment(1);
                }
            }
        }
        self.open.insert(context.slot, open);
    }

    /// Whether the batch names another engine. The performer does not sign its engine's id, so any forwarder can
    /// change it: such a copy must not displace the original, and is not forwarded.
    fn is_of_other_engine(&self, batch: &ProposedBatch) -> bool {
        let ours = self.engines.of(self.network.edition(batch.proposal.slot));
        let other = batch.engine_id != ours;
        if other && EDITIONS.iter().any(|edition| self.engines.of(*edition) == batch.engine_id) {
            tracing::warn!(
                "a proposal by another edition of the protocol: `network.edition_2_from`, or that of a later edition, is not what the \
                 network announced, here or there. `ditto-operator doctor` compares"
            );
        } else if other {
            tracing::warn!(
                theirs = %batch.engine_id, %ours,
                "a proposal of another engine; if all of a performer's are, one of us must upgrade"
            );
        }
        other
    }

    /// Handles a request for votes in parts, from the aggregator or one of the first standbys: signs the parts that
    /// match this operator's verdicts, now or once the batch is judged.
    async fn asked(&mut self, split: Split, token: Option<MessageToken>) -> Outcome {
        let id = split.batch;
        let of_batch =
            |open: &OpenSlot| open.voted.contains_key(&id) || open.waiting.iter().any(|waiting| waiting.id == id);
        let open = self.open.iter().find(|(_, open)| of_batch(open)).map(|(slot, open)| (*slot, &open.context));
        let signer = split.signer(&self.domain);
        let aggregators = match open {
            Some((slot, _)) => vec![self.network.at(slot).aggregator],
            None => self.network.aggregators(self.clock.current().unwrap_or_default()),
        };
        let asker = if signer.is_some_and(|signer| aggregators.contains(&signer)) {
            AGGREGATOR
        } else {
            let member = |set: &Arc<OperatorSet>| set.members.iter().any(|member| Some(member.signer) == signer);
            let rank = |slot, set: &OperatorSet| set.standby_rank(slot, signer?).filter(|rank| *rank < FIRST_STANDBYS);
            match open {
                Some((slot, Some(context))) if let Some(rank) = rank(slot, &context.set) => AGGREGATOR + 1 + rank,
                _ if self.last_set.as_ref().is_some_and(member) => {
                    self.answer(token, Acceptance::Ignore);
                    return "asked_out_of_turn";
                }
                _ => {
                    // An unknown requester may be known to nodes with another operator set.
                    self.answer(token, if signer.is_none() { Acceptance::Reject } else { Acceptance::Ignore });
                    return "forged";
                }
            }
        };
        let slot = open.map(|(slot, _)| slot);
        self.answer(token, Acceptance::Accept);
        let Some(open) = slot.and_then(|slot| self.open.get_mut(&slot)) else { return "asked_in_vain" };
        if !open.voted.contains_key(&id) {
            if open.asked.len() >= MAX_WAITING_REQUESTS {
                return "asked_in_vain";
            }
            open.asked.push((split, asker));
            return "asked_early";
        }
        let parts = open.parts(&split, asker);
        let signed = !parts.is_empty();
        for judged in parts {
            self.send_to_sign(judged).await;
        }
        if signed { "asked" } else { "asked_in_vain" }
    }

    fn hear(&mut self, batch: &ProposedBatch, id: BatchId) -> Result<(), Outcome> {
        let open = self.open.get_mut(&batch.proposal.slot).ok_or("out_of_time")?;
        let Some(other) = open.hear(batch, id)? else { return Ok(()) };
        tracing::warn!(performer = %batch.proposal.performer, "the performer signed a second proposal for one slot");
        metrics::counter!("ditto_operator_equivocations_total").increment(1);
        let set = open.context.as_ref().map(|context| &context.set).or(self.last_set.as_ref());
        if let (Some(evidence), Some(set)) = (self.evidence.clone(), set) {
            let found = Evidence::of_proposals(&self.domain, set, other, batch, self.clock.now_ms());
            // Durable writes take long on some disks, and votes do not wait for them.
            tokio::task::spawn_blocking(move || evidence.keep(&found));
        }
        Ok(())
    }

    /// Judges every batch that is ready, and closes slots whose time is over.
    async fn settle(&mut self) {
        let mut judged = Vec::new();
        for open in self.open.values_mut() {
            let Some(context) = open.context.clone() else { continue };
            // After that time, no more results arrive.
            let over = context.results_until.expired();
            let (ready, waiting) = std::mem::take(&mut open.waiting).into_iter().partition(|checked| {
                open.reruns.request(&checked.batch, &self.values);
                over || checked.batch.tasks.iter().all(|Task { occurrence, .. }| {
                    (open.results.contains_key(occurrence) || !open.due.contains(occurrence))
                        && !open.reruns.is_running(*occurrence)
                })
            });
            open.waiting = waiting;
            let ready: Vec<_> = ready;
            for Checked { batch, id, hashes } in ready {
                let hashes: Arc<[B256]> = hashes.iter().map(|task| task.operation).collect();
                let verdict = |(task, hash): (&Task, &B256)| {
                    let result = open.results.get(&task.occurrence).map(AsRef::as_ref);
                    let verdict = compare::verdict_in(
                        BatchSize::of(&batch),
                        task,
                        *hash,
                        result,
                        open.due.contains(&task.occurrence),
                    );
                    if matches!(result, Some(LocalResult::Trouble(Trouble::Listed)))
                        && context.own_eligibility == Eligibility::Attests
                    {
                        metrics::counter!("ditto_operator_listed_abstentions_total").increment(1);
                    }
                    // Two occurrences may share a nonce lane, so that one operation fits both: it may have a
                    // verdict for only one of them.
                    let elsewhere = verdict != Verdict::Abstain
                        && *open.said.entry(*hash).or_insert(task.occurrence) != task.occurrence;
                    if verdict == Verdict::Approve && !elsewhere {
                        self.in_flight.approved(task.occurrence.workflow, context.slot);
                        self.in_flight.unexecuted.add(task, context.slot, context.start_seconds);
                        open.unfinished.remove(&task.occurrence);
                        open.reruns.approved(task.occurrence);
                    }
                    if elsewhere { Verdict::Abstain } else { verdict }
                };
                let verdicts = VerdictVector(batch.tasks.iter().zip(hashes.iter()).map(verdict).collect());
                let first = context.ranks.first().and_then(|first| context.set.members.get(*first));
                if let Some(first) = first.filter(|first| first.signer == batch.proposal.performer) {
                    self.stats.performances.judged(first.controller, context.slot, &verdicts);
                }
                let (context, batch) = (context.clone(), Arc::new(batch));
                open.voted.insert(id, Voted::new(batch.clone(), hashes.clone(), verdicts.clone()));
                judged.push(Judged { context, batch, id, hashes, verdicts, part: false });
                let asked = open.asked.extract_if(.., |(split, _)| split.batch == id).collect::<Vec<_>>();
                judged.extend(asked.iter().flat_map(|(split, asker)| open.parts(split, *asker)));
            }
            if open.is_listed && open.unfinished.is_empty() {
                context.finished.cancel();
            }
        }
        for judged in judged {
            self.send_to_sign(judged).await;
        }
        let clock = &self.clock;
        let network = &self.network;
        self.open.retain(|slot, open| match &open.context {
            Some(context) => !context.votes_until.expired(),
            None => {
                let stays = clock.current().is_none_or(|now| now < network.expiry(*slot));
                if !stays {
                    // Without a plan the due workflows are unknown, so this operator did not vote on these
                    // proposals.
                    open.unplanned.iter().for_each(|_| missed("no_plan"));
                }
                stays
            }
        });
    }

    /// From here on, log lines carry the batch as their context, not the result or proposal that triggered them.
    async fn send_to_sign(&self, judged: Judged) {
        let (until, batch) = (judged.context.votes_until, spans::batch(judged.context.slot, judged.id));
        self.sign.offer(judged, until).instrument(batch).await;
    }

    /// Notifies the proposer of the tasks that are already proposed. Does not wait for it, because it may be waiting
    /// for this stage.
    fn cover(&self, context: &SlotContext, checked: &Checked) {
        self.load.proposed(context.slot, checked.batch.tasks.iter().map(|task| task.occurrence));
        let batch = BatchSize::of(&checked.batch);
        let seen = |(task, hashes): (&Task, &TaskHashes)| {
            (task.occurrence, SeenTask { id: hashes.id(), pre_verification_gas: task.op.pre_verification_gas, batch })
        };
        let covered = checked.batch.tasks.iter().zip(&checked.hashes).map(seen).collect();
        self.propose.offer_now(ProposeInput::Seen { slot: context.slot, covered }, context.results_until);
    }

    /// The slot's state; opens the slot if there is room.
    fn slot(&mut self, slot: Slot) -> Option<&mut OpenSlot> {
        // The validity may have changed since the oldest open slot.
        let of_oldest = self.open.keys().next().map_or(0, |oldest| self.network.validity_in(*oldest));
        let most = usize::try_from(self.network.validity_in(slot).max(of_oldest))
            .map_or(usize::MAX, |valid| valid.saturating_add(EXTRA_SLOTS));
        if self.open.len() >= most && !self.open.contains_key(&slot) {
            let oldest = *self.open.first_key_value()?.0;
            if oldest >= slot {
                return None;
            }
            self.open.remove(&oldest);
        }
        Some(self.open.entry(slot).or_default())
    }

    fn answer(&self, token: Option<MessageToken>, acceptance: Acceptance) {
        if let Some(token) = token {
            self.transport.report(token, acceptance);
        }
    }
}

#[cfg(test)]
mod tests;
