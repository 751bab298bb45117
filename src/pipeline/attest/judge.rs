//! The judge: compares proposals with this operator's own results.
//!
//! The plan runs the tasks of an accepted batch that have no result yet. The batch waits until each has one, or until the slot's time for results is over; it
//! then abstains from tasks without one. Batches whose slot is not planned yet also wait, if a member of the last
//! known set signed them. All memory is bounded: the number of open slots, and per slot the batches of two
//! proposals per member. (A second proposal is a fault, but its batches may be honest work.) Everything beyond is
//! dropped and counted, and displaces nobody else's batches.

mod requests;
mod screening;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256};
use ditto_core::telemetry::spans;
use ditto_p2p::{Acceptance, MessageToken, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::internal::BatchSize;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Occurrence, Task, TaskHashes};
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_protocol::wire::Split;
use ditto_runtime::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_settlement::evidence::Store;
use tracing::Instrument;

use self::screening::ReceivedProposal;
use super::cast::missed;
use super::compare;
use super::partial_votes::Voted;
use super::reruns::Reruns;
use super::splits::Splits;
use crate::load::byte_limit::ByteLimit;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::engines::Engines;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{
    JudgeInput, Judged, LocalResult, Note, ProposeInput, SlotContext, Trouble, ValueInput,
};

/// Open slots besides those with valid operations: one that other clocks reach earlier, and some in case a clock is
/// set back.
const EXTRA_SLOTS: usize = 5;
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
    /// Learns from the approved batches what a sequencer includes.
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
            Note::Planned { context } => {
                self.stats.performances.follow(&context.set);
                let Some(open) = self.slot(context.slot) else { return };
                open.context = Some(context.clone());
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
            Note::Skipped { slot, occurrences } => {
                if let Some(open) = self.open.get_mut(&slot) {
                    for occurrence in occurrences.iter() {
                        open.unfinished.remove(occurrence);
                    }
                }
            }
            Note::Listed { slot } => self.open.get_mut(&slot).into_iter().for_each(|open| open.is_listed = true),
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
        let mut judged = Vec::new();
        for open in self.open.values_mut() {
            let Some(context) = open.context.clone() else { continue };
            // After that time, no more results arrive.
            let over = context.results_until.expired();
            let view = context.view();
            let (ready, waiting) = std::mem::take(&mut open.waiting).into_iter().partition(|checked| {
                open.reruns.request(&checked.batch, &self.values);
                over || checked.batch.tasks.iter().all(|Task { occurrence, .. }| {
                    (open.results.contains_key(occurrence) || (open.is_listed && !open.due.contains(occurrence)))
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
                        !open.is_listed || open.due.contains(&task.occurrence),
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
                        self.in_flight.approve(task, &view);
                        open.unfinished.remove(&task.occurrence);
                        open.reruns.approved(task.occurrence);
                    }
                    if elsewhere { Verdict::Abstain } else { verdict }
                };
                let verdicts = VerdictVector(batch.tasks.iter().zip(hashes.iter()).map(verdict).collect());
                if context.bytes.get().is_some() {
                    let judged = batch.tasks.iter().zip(&verdicts.0);
                    let approved = judged.filter(|(_, verdict)| **verdict == Verdict::Approve).map(|(task, _)| task);
                    self.byte_limit.approved(&Vec::from_iter(approved), context.head);
                }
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
