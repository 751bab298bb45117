//! Admits proposed batches: checks their performer, time, pins, engine and size, and bounds how many are kept.

use std::collections::HashSet;

use ditto_core::telemetry::spans;
use ditto_p2p::{Acceptance, MessageToken, PeerId};
use ditto_protocol::internal::{BatchSize, EDITIONS};
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Task, TaskHashes};
use ditto_runtime::stage::Outcome;
use ditto_settlement::evidence::{Evidence, SignedProposal};

use super::{Checked, Judge, OpenSlot};
use crate::pipeline::messages::{ProposeInput, SlotContext, Unplanned};
use crate::pipeline::seen_task::SeenTask;

/// Proposals accepted per performer and slot: the regular one, and one more in case it equivocates.
pub(super) const PROPOSALS: usize = 2;
/// How early a rank's proposal may arrive: the tolerated difference between clocks.
const SKEW_MS: u64 = 200;

/// A proposal, and the indices of its accepted batches.
pub(super) struct ReceivedProposal {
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

    /// Has the plan run the batch's occurrences that have no result yet. Without one, this operator abstains.
    fn request_results(&mut self, batch: &ProposedBatch) {
        let Some(context) = &self.context else { return };
        let Some(plan) = &context.unplanned else { return };
        let open = batch.tasks.iter().filter(|task| !self.results.contains_key(&task.occurrence));
        let occurrences: Vec<_> = open.map(|task| (task.occurrence, task.inputs.clone())).collect();
        self.due.extend(occurrences.iter().map(|(occurrence, _)| occurrence));
        if !occurrences.is_empty() && plan.try_send(Unplanned { context: context.clone(), occurrences }).is_err() {
            tracing::warn!("no room to request the runs of a proposed batch");
        }
    }
}

impl Judge {
    pub(super) fn proposed(&mut self, batch: ProposedBatch, from: Option<(PeerId, MessageToken)>) -> Outcome {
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
    pub(super) fn screen(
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
                    self.cover(context, &open, &checked);
                    open.request_results(&checked.batch);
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

    /// Records a batch's operations as in flight, and notifies the proposer of its tasks. Does not wait for the proposer,
    /// because it may be waiting for this stage.
    fn cover(&self, context: &SlotContext, open: &OpenSlot, checked: &Checked) {
        // An operator without a part in the slot gets no results to compare.
        if context.unplanned.is_some() {
            let view = context.view();
            for task in &checked.batch.tasks {
                self.in_flight.unexecuted.proposed(task, &view);
                if let Some(result) = open.results.get(&task.occurrence) {
                    self.in_flight.verify(task.occurrence, result.task(), &view);
                }
            }
        }
        let batch = BatchSize::of(&checked.batch);
        let seen = |(task, hashes): (&Task, &TaskHashes)| {
            (task.occurrence, SeenTask { id: hashes.id(), pre_verification_gas: task.op.pre_verification_gas, batch })
        };
        let covered = checked.batch.tasks.iter().zip(&checked.hashes).map(seen).collect();
        self.propose.offer_now(ProposeInput::Seen { slot: context.slot, covered }, context.results_until);
    }
}
