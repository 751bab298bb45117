//! The judge: compares proposals with this operator's own results.
//!
//! The plan stage runs the tasks of an accepted batch that have no result yet. The batch waits until each has one, or
//! until the slot's deadline for results; the judge then abstains from tasks without one. A batch whose slot is not
//! planned yet is parked, if a member of the last known set signed it.
//!
//! All memory is bounded: the number of open slots, and per slot the batches of two proposals per member. (A second
//! proposal is a fault, but its batches may be honest work.) Further batches are dropped and counted, and never
//! displace another performer's.

mod requests;
mod screening;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256};
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_p2p::{Acceptance, MessageToken, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Occurrence, Task, TaskHashes};
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_protocol::wire::Split;
use ditto_settlement::evidence::Store;
use ditto_telemetry::spans;
use tracing::Instrument;

use self::screening::ReceivedProposal;
use super::cast::missed;
use super::compare;
use super::partial_votes::Voted;
use super::reruns::Reruns;
use super::splits::Splits;
use crate::load::byte_limit::ByteLimit;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{
    JudgeInput, Judged, LocalResult, Note, ProposeInput, SlotContext, Trouble, ValueInput,
};
use crate::slot_state::in_flight::InFlight;

/// Slots that stay open in addition to those whose operations are valid: one for peers whose clocks are ahead, and some
/// in case a clock is set back.
const EXTRA_SLOTS: usize = 5;
/// How often expired slots are closed.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

pub struct Judge {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    pub clock: SlotClock,
    /// The domain of consents.
    pub domain: SigningDomain,
    /// This operator's engine id.
    pub engine: B256,
    /// Reports verdicts on gossip.
    pub transport: Arc<dyn Transport>,
    /// The workflows with an operation in flight.
    pub in_flight: Arc<InFlight>,
    /// Watches the approved batches, to estimate the size that a sequencer includes.
    pub(crate) byte_limit: Arc<ByteLimit>,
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
    /// `None` until the slot is planned.
    context: Option<Arc<SlotContext>>,
    due: HashSet<Occurrence>,
    /// Whether the plan adds no further occurrences.
    is_listed: bool,
    results: HashMap<Occurrence, Arc<LocalResult>>,
    /// Occurrences without a result, or whose operation this operator has not approved yet.
    unfinished: HashSet<Occurrence>,
    reruns: Reruns,
    /// Batches that arrived before the slot was planned, with their pending gossip verdicts.
    parked: Vec<(Checked, Option<MessageToken>)>,
    splits: Splits,
    /// Small batches that wait for their neighbours.
    incomplete: Vec<Checked>,
    /// Accepted batches that wait for results.
    waiting: Vec<Checked>,
    voted: HashMap<BatchId, Voted>,
    /// The occurrence for which this operator gave a verdict on an operation, by userOpHash.
    judged_operations: HashMap<B256, Occurrence>,
    /// Requests about batches that are not judged yet, with the requester's index.
    pending_requests: Vec<(Split, usize)>,
    /// The received proposals, by performer and digest.
    proposals: HashMap<Address, HashMap<B256, ReceivedProposal>>,
}

/// A batch that matches its performer's signature.
struct Checked {
    batch: ProposedBatch,
    id: BatchId,
    /// The hashes of its tasks, computed from them.
    hashes: Vec<TaskHashes>,
}

impl OpenSlot {
    /// Removes and returns the waiting batches whose tasks all have their results, or all batches if
    /// `is_past_deadline`. Also requests reruns with the batches' signed values.
    fn take_ready(&mut self, is_past_deadline: bool, values: &Outbox<ValueInput>) -> Vec<Checked> {
        let (ready, waiting) = std::mem::take(&mut self.waiting).into_iter().partition(|checked: &Checked| {
            self.reruns.request(&checked.batch, values);
            is_past_deadline || checked.batch.tasks.iter().all(|task| self.can_judge(task.occurrence))
        });
        self.waiting = waiting;
        ready
    }

    /// Whether an occurrence has a result or is known not to be due, and is not running again.
    fn can_judge(&self, occurrence: Occurrence) -> bool {
        let is_decided = self.results.contains_key(&occurrence) || !self.may_be_due(occurrence);
        is_decided && !self.reruns.is_running(occurrence)
    }

    fn may_be_due(&self, occurrence: Occurrence) -> bool {
        !self.is_listed || self.due.contains(&occurrence)
    }

    /// Decides the verdict on a proposed task, whose userOpHash is `hash`.
    fn decide(&mut self, context: &SlotContext, batch_tasks: usize, task: &Task, hash: B256) -> Verdict {
        let result = self.results.get(&task.occurrence).map(AsRef::as_ref);
        let verdict = compare::verdict(batch_tasks, task, hash, result, self.may_be_due(task.occurrence));
        if matches!(result, Some(LocalResult::Trouble(Trouble::Listed)))
            && context.own_eligibility == Eligibility::Attests
        {
            metrics::counter!("ditto_operator_listed_abstentions_total").increment(1);
        }
        if verdict == Verdict::Abstain {
            return verdict;
        }
        // Two occurrences may share a nonce lane, so that one operation fits both. Only the first gets a verdict.
        let first_occurrence = *self.judged_operations.entry(hash).or_insert(task.occurrence);
        if first_occurrence == task.occurrence { verdict } else { Verdict::Abstain }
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
        "outside_edition",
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
                let outcome = self.on_proposal(*batch, from);
                self.settle().await;
                outcome
            }
            JudgeInput::Asked { split, token } => self.on_request(*split, token).await,
            JudgeInput::UsesFeeds(due) => {
                if let Some(open) = self.open.get_mut(&due.context.slot) {
                    open.reruns.add(due);
                }
                "noted"
            }
            JudgeInput::NoRerun { slot, occurrence } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    open.reruns.ended(occurrence);
                }
                self.settle().await;
                "noted"
            }
        }
    }

    fn next_tick(&self) -> Option<Instant> {
        if self.open.is_empty() {
            return None;
        }
        // A result arrives as a message, so only a waiting batch's deadline needs a tick.
        let waiting = self.open.values().filter(|open| !open.waiting.is_empty());
        let deadlines = waiting.filter_map(|open| open.context.as_ref()?.results_until.instant());
        Some(deadlines.fold(Instant::now() + TICK_INTERVAL, Instant::min))
    }

    async fn tick(&mut self) {
        self.settle().await;
    }
}

impl Judge {
    fn note(&mut self, note: Note) {
        match note {
            Note::Planned { context } => {
                self.stats.performances.follow(&context.set);
                let Some(open) = self.open_slot(context.slot) else { return };
                open.context = Some(context.clone());
                let parked = std::mem::take(&mut open.parked);
                self.last_set = Some(context.set.clone());
                for (checked, token) in parked {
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
            Note::Skipped { slot, occurrences } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    for occurrence in occurrences.iter() {
                        open.unfinished.remove(occurrence);
                    }
                }
            }
            Note::Listed { slot } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    open.is_listed = true;
                }
            }
            Note::Found { slot, occurrence, result } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    if !matches!(*result, LocalResult::Operation { .. }) {
                        open.unfinished.remove(&occurrence);
                    }
                    open.reruns.ended(occurrence);
                    if let Some(context) = &open.context {
                        self.in_flight.verify(occurrence, result.task(), &context.view());
                    }
                    open.results.insert(occurrence, result);
                }
            }
        }
    }

    /// Judges every batch that is ready, and closes slots whose time is over.
    async fn settle(&mut self) {
        for judged in self.judge_ready_batches() {
            self.send_to_sign(judged).await;
        }
        self.close_expired_slots();
    }

    /// Returns the verdicts on the ready batches, each followed by the parts of it that were requested already.
    fn judge_ready_batches(&mut self) -> Vec<Judged> {
        let mut judged = Vec::new();
        for open in self.open.values_mut() {
            let Some(context) = open.context.clone() else { continue };
            let is_past_deadline = context.results_until.expired();
            let view = context.view();
            for Checked { batch, id, hashes } in open.take_ready(is_past_deadline, &self.values) {
                let hashes: Arc<[B256]> = hashes.iter().map(|task| task.operation).collect();
                let mut verdicts = Vec::with_capacity(batch.tasks.len());
                for (task, hash) in batch.tasks.iter().zip(hashes.iter()) {
                    let verdict = open.decide(&context, batch.tasks.len(), task, *hash);
                    if verdict == Verdict::Approve {
                        self.in_flight.approve(task, &view);
                        open.unfinished.remove(&task.occurrence);
                        open.reruns.approved(task.occurrence);
                    }
                    verdicts.push(verdict);
                }
                let verdicts = VerdictVector(verdicts);
                if context.bytes.get().is_some() {
                    let tasks = batch.tasks.iter().zip(&verdicts.0);
                    let approved = tasks.filter(|(_, verdict)| **verdict == Verdict::Approve).map(|(task, _)| task);
                    self.byte_limit.approved(&Vec::from_iter(approved), context.head, context.extension);
                }
                if let Some(elected) = context.ranks.first().and_then(|index| context.set.members.get(*index))
                    && elected.signer == batch.proposal.performer
                {
                    self.stats.performances.judged(elected.controller, context.slot, &verdicts);
                }
                let batch = Arc::new(batch);
                open.voted.insert(id, Voted::new(batch.clone(), hashes.clone(), verdicts.clone()));
                judged.push(Judged { context: context.clone(), batch, id, hashes, verdicts, part: false });
                let requests: Vec<_> = open.pending_requests.extract_if(.., |(split, _)| split.batch == id).collect();
                for (split, requester) in &requests {
                    judged.extend(open.parts(split, *requester));
                }
            }
            if open.is_listed && open.unfinished.is_empty() {
                context.finished.cancel();
            }
        }
        judged
    }

    fn close_expired_slots(&mut self) {
        self.open.retain(|slot, open| {
            if let Some(context) = &open.context {
                return !context.votes_until.expired();
            }
            let is_expired = self.clock.current().is_some_and(|now| now >= self.network.expiry(*slot));
            if is_expired {
                // Without a plan the due workflows are unknown, so this operator did not vote on these batches.
                for _ in &open.parked {
                    missed("no_plan");
                }
            }
            !is_expired
        });
    }

    /// Sends a batch in its own span, so that later log lines name the batch and not the message that completed it.
    async fn send_to_sign(&self, judged: Judged) {
        let until = judged.context.votes_until;
        let span = spans::batch(judged.context.slot, judged.id);
        self.sign.offer(judged, until).instrument(span).await;
    }

    /// Returns a slot's state, and opens the slot if necessary. At the limit, a new slot replaces an older one or is
    /// refused.
    fn open_slot(&mut self, slot: Slot) -> Option<&mut OpenSlot> {
        // The validity may have changed since the oldest open slot.
        let oldest_validity = self.open.keys().next().map_or(0, |oldest| self.network.validity_in(*oldest));
        let max_slots = usize::try_from(self.network.validity_in(slot).max(oldest_validity))
            .map_or(usize::MAX, |valid| valid.saturating_add(EXTRA_SLOTS));
        if self.open.len() >= max_slots && !self.open.contains_key(&slot) {
            let oldest = *self.open.first_key_value()?.0;
            if oldest >= slot {
                return None;
            }
            self.open.remove(&oldest);
        }
        Some(self.open.entry(slot).or_default())
    }

    /// Reports the gossip verdict on a message, unless it is this operator's own.
    fn report(&self, token: Option<MessageToken>, acceptance: Acceptance) {
        if let Some(token) = token {
            self.transport.report(token, acceptance);
        }
    }
}

#[cfg(test)]
mod tests;
