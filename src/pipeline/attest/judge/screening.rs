//! Admits proposed batches: checks their performer, time, pins, engine and size, and bounds how many are kept.

use std::collections::HashSet;

use ditto_daemon::stage::Outcome;
use ditto_p2p::{Acceptance, MessageToken, PeerId};
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Task, TaskHashes};
use ditto_settlement::evidence::{Record, SignedProposal};
use ditto_telemetry::spans;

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
    fn record_batch(&mut self, batch: &ProposedBatch, id: BatchId) -> Result<Option<SignedProposal>, Outcome> {
        let proposals = self.proposals.entry(batch.proposal.performer).or_default();
        let is_new = !proposals.contains_key(&id.proposal);
        if is_new && proposals.len() >= PROPOSALS {
            return Err("too_many");
        }
        let conflicting = if is_new { proposals.values().next().map(|other| other.signed.clone()) } else { None };
        let received = proposals
            .entry(id.proposal)
            .or_insert_with(|| ReceivedProposal { signed: SignedProposal::from(batch), batches: HashSet::new() });
        // The index is already checked, so a proposal has at most `MAX_BATCHES` entries.
        if received.batches.insert(id.index) { Ok(conflicting) } else { Err("duplicate") }
    }

    /// Asks the plan stage to run the batch's occurrences that have no result yet. Without one, this operator abstains.
    fn request_results(&mut self, batch: &ProposedBatch) {
        let Some(context) = &self.context else { return };
        let Some(plan) = &context.unplanned else { return };
        let without_result = batch.tasks.iter().filter(|task| !self.results.contains_key(&task.occurrence));
        let occurrences: Vec<_> = without_result.map(|task| (task.occurrence, task.inputs.clone())).collect();
        self.due.extend(occurrences.iter().map(|(occurrence, _)| occurrence));
        if occurrences.is_empty() {
            return;
        }
        if plan.try_send(Unplanned { context: context.clone(), batch_index: batch.index, occurrences }).is_err() {
            tracing::warn!("no room to request the runs of a proposed batch");
        }
    }
}

impl Judge {
    /// Handles a proposed batch: screens it if its slot is planned, and parks it otherwise.
    pub(super) fn on_proposal(&mut self, batch: ProposedBatch, from: Option<(PeerId, MessageToken)>) -> Outcome {
        let (peer, token) = from.unzip();
        // First, because a batch that is malformed by this release's rules may be correct by those of its slot.
        if self.network.editions().check(batch.proposal.slot).is_err() {
            self.report(token, Acceptance::Ignore);
            return "outside_edition";
        }
        let (id, hashes) = match batch.check_and_hash(&self.domain) {
            Ok(checked) => checked,
            Err(error) => {
                tracing::info!(slot = batch.proposal.slot, %error, ?peer, "refused a malformed proposal");
                self.report(token, Acceptance::Reject);
                return "malformed";
            }
        };
        let now = self.clock.current().unwrap_or_default();
        let slot = batch.proposal.slot;
        let _batch = spans::batch(slot, id).entered();
        if slot > now + 1 || self.network.expiry(slot) <= now {
            self.report(token, Acceptance::Ignore);
            return "out_of_time";
        }
        let Some(open) = self.open_slot(slot) else {
            self.report(token, Acceptance::Ignore);
            return "out_of_time";
        };
        if let Some(context) = open.context.clone() {
            return self.screen(&context, Checked { batch, id, hashes }, token, false);
        }
        // The performers are known once the slot is planned; until then, only members' proposals may wait.
        let performer = batch.proposal.performer;
        let is_member =
            self.last_set.as_ref().is_some_and(|set| set.members.iter().any(|member| member.signer == performer));
        let recorded = if !is_member {
            Err("not_elected")
        } else if self.has_other_engine(&batch) {
            Err("other_engine")
        } else {
            self.record_batch(&batch, id)
        };
        match recorded {
            Ok(()) => {
                if let Some(open) = self.open.get_mut(&slot) {
                    open.parked.push((Checked { batch, id, hashes }, token));
                }
                "taken"
            }
            Err(outcome) => {
                self.report(token, Acceptance::Ignore);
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
        was_parked: bool,
    ) -> Outcome {
        let performer = checked.batch.proposal.performer;
        let is_from_peer = token.is_some();
        let outcome = self.check_against_plan(context, checked, token, was_parked);
        // Proposals of non-members are not counted.
        if is_from_peer && context.set.members.iter().any(|member| member.signer == performer) {
            self.stats.agreement.proposal(context.slot, performer, outcome);
            self.stats.participation.proposal(context.slot, outcome);
        }
        outcome
    }

    /// Checks a batch against the slot's plan: performer, time, pins and engine.
    fn check_against_plan(
        &mut self,
        context: &SlotContext,
        checked: Checked,
        token: Option<MessageToken>,
        was_parked: bool,
    ) -> Outcome {
        let batch = &checked.batch;
        let proposal = &batch.proposal;
        let slot = context.slot;
        let rank = context.ranks.iter().position(|index| context.set.members[*index].signer == proposal.performer);
        let has_expected_header = proposal.setId == context.set.id
            && proposal.taskDefinitionId == self.network.task_definition
            && proposal.aggregator == self.network.at(slot).aggregator;
        let rank = match rank {
            Some(rank) if has_expected_header => rank,
            _ => {
                tracing::info!(performer = %proposal.performer, "ignored a proposal: its performer is not elected");
                // Nodes do not see a new set or a jailed member at the same moment. So the forwarder is blamed only if
                // the proposal names our set, and its performer is not in that.
                let is_member = context.set.members.iter().any(|member| member.signer == proposal.performer);
                let is_invalid = !is_member && proposal.setId == context.set.id;
                self.report(token, if is_invalid { Acceptance::Reject } else { Acceptance::Ignore });
                return "not_elected";
            }
        };
        let earliest_ms = (rank as u64).saturating_mul(self.network.at(slot).fallback_delay_ms);
        if self.clock.since_ms(slot) + SKEW_MS < earliest_ms {
            self.report(token, Acceptance::Ignore);
            return "too_early";
        }
        if proposal.pins != context.signed_pins(self.network.target_chain) {
            tracing::warn!(performer = %proposal.performer, "the proposal was simulated at other blocks than ours");
            self.report(token, Acceptance::Ignore);
            return "wrong_pin";
        }
        if self.has_other_engine(batch) {
            self.report(token, Acceptance::Ignore);
            return "other_engine";
        }
        // A parked batch was recorded when it arrived.
        if !was_parked && let Err(outcome) = self.record_batch(batch, checked.id) {
            self.report(token, Acceptance::Ignore);
            return outcome;
        }
        if !self.network.at(slot).fits(&batch.tasks) {
            tracing::info!(performer = %batch.proposal.performer, "refused a batch that exceeds the network's limits");
            self.report(token, Acceptance::Reject);
            return "too_large";
        }
        self.report(token, Acceptance::Accept);
        self.accept(context, checked);
        "taken"
    }

    /// Queues a batch for judging if it is split correctly, and likewise the small batches that waited for it.
    fn accept(&mut self, context: &SlotContext, checked: Checked) {
        let Some(mut open) = self.open.remove(&context.slot) else { return };
        open.splits.add(&self.network.at(context.slot), context, checked.id, &checked.batch);
        for checked in std::mem::take(&mut open.incomplete).into_iter().chain([checked]) {
            match open.splits.is_sound(checked.id) {
                None => open.incomplete.push(checked),
                Some(true) => {
                    self.announce_tasks(context, &open, &checked);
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
    fn has_other_engine(&self, batch: &ProposedBatch) -> bool {
        if batch.engine_id == self.engine {
            return false;
        }
        tracing::warn!(
            theirs = %batch.engine_id, ours = %self.engine,
            "ignored a proposal of another engine. If all of a performer's are, it has another release or other \
             `sandbox.limits` than this operator. `ditto-operator doctor` shows whether this release has the network's edition"
        );
        true
    }

    /// Records a batch, and stores evidence if its performer has signed two proposals for the slot.
    fn record_batch(&mut self, batch: &ProposedBatch, id: BatchId) -> Result<(), Outcome> {
        let open = self.open.get_mut(&batch.proposal.slot).ok_or("out_of_time")?;
        let Some(other) = open.record_batch(batch, id)? else { return Ok(()) };
        tracing::warn!(performer = %batch.proposal.performer, "the performer signed a second proposal for one slot");
        metrics::counter!("ditto_operator_equivocations_total").increment(1);
        let set = open.context.as_ref().map(|context| &context.set).or(self.last_set.as_ref());
        if let Some(evidence) = self.evidence.clone()
            && let Some(set) = set
        {
            let proof = Record::of_proposals(&self.domain, set, other, batch, self.clock.now_ms());
            // Durable writes take long on some disks, and votes do not wait for them.
            tokio::task::spawn_blocking(move || evidence.keep(&proof));
        }
        Ok(())
    }

    /// Records a batch's operations as in flight, and notifies the proposer of its tasks. Does not wait for the proposer,
    /// because it may be waiting for this stage.
    fn announce_tasks(&self, context: &SlotContext, open: &OpenSlot, checked: &Checked) {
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
        let batch_tasks = checked.batch.tasks.len();
        let seen = |(task, hashes): (&Task, &TaskHashes)| {
            (
                task.occurrence,
                SeenTask { id: hashes.id(), pre_verification_gas: task.op.pre_verification_gas, batch_tasks },
            )
        };
        let covered = checked.batch.tasks.iter().zip(&checked.hashes).map(seen).collect();
        self.propose.offer_now(ProposeInput::Seen { slot: context.slot, covered }, context.results_until);
    }
}
