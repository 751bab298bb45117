//! The first stage: cheap checks of all messages from peers.
//!
//! A proposed batch is checked against network, election and time, and recorded in the ledger; only then are votes
//! for it accepted. Votes that arrive before their batch wait briefly. Direct votes are answered immediately, and
//! gossip gets a verdict on whether to forward it. Every refusal is counted with its reason.

mod conflict;
mod proposal;
mod screening;

use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::Address;
pub use conflict::contradict;
use ditto_chain::Heads;
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_p2p::{Acceptance, Event, PeerId, Role, Topic, VoteRefusal};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::wire::{Vote, decode_batch};
use ditto_telemetry::{Check, spans};
pub use proposal::ProposalRejection;
pub use screening::{AdmissionError, Screening};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use crate::batch::Batch;
use crate::config::CollectionConfig;
use crate::evidence::{Record, Store};
use crate::governance::Governance;
use crate::ledger::Ledger;
use crate::report::Report;
use crate::verify::Job;
use crate::vote_metrics;
use crate::votes::{VoteOrigin, VoteRejection};

/// How often expired batches and votes are removed.
const SWEEP_INTERVAL: Duration = Duration::from_millis(250);

/// Most blocks before the head that are searched for a batch's operations.
const MAX_SEARCH_BLOCKS: u64 = 256;

pub struct Collect {
    pub network: NetworkConfig,
    /// An aggregator's own address: it leaves batches that name its predecessor or successor to them. `None` for a
    /// standby.
    pub aggregator: Option<Address>,
    pub domain: SigningDomain,
    pub config: CollectionConfig,
    /// Operator sets and the task rule.
    pub governance: Governance,
    /// The chain's heads.
    pub heads: Heads,
    pub clock: SlotClock,
    /// The known batches and their votes so far.
    pub screening: Screening,
    /// Records the tasks.
    pub ledger: Ledger,
    /// Reports whether the ledger accepts tasks.
    pub ledger_check: Check,
    /// Metrics, log and `/status`.
    pub report: Report,
    /// Stores proven faults.
    pub evidence: Store,
    /// The next stage.
    pub verify: Outbox<Job>,
    /// Time of the next removal.
    pub sweep_at: Instant,
}

/// Why a message is not passed on as a vote.
enum VoteError {
    /// It cannot be decoded.
    Malformed,
    Rejected(VoteRejection),
}

/// Passes events of the p2p service to the stage, until `stop`.
pub async fn listen(mut events: mpsc::Receiver<Event>, collect: Outbox<Event>, stop: CancellationToken) {
    loop {
        let event = tokio::select! {
            () = stop.cancelled() => return,
            event = events.recv() => event,
        };
        let Some(event) = event else { return };
        if matches!(event, Event::PeerAdmitted { .. } | Event::PeerLost { .. }) {
            continue;
        }
        if collect.send(event, Deadline::NONE).await.is_err() {
            return;
        }
    }
}

impl Actor for Collect {
    type Item = Event;
    const OUTCOMES: &'static [Outcome] = &["batch_taken", "batch_refused", "vote_taken", "vote_refused", "ignored"];

    async fn handle(&mut self, event: Event, _deadline: Deadline) -> Outcome {
        match event {
            Event::Gossip { topic: Topic::Proposals, bytes, token, .. } => {
                let (outcome, verdict) = self.on_proposal(&bytes).await;
                token.answer(verdict);
                outcome
            }
            Event::Gossip { topic: Topic::Votes, bytes, from, token, .. } => {
                let (outcome, verdict) = gossip_verdict(self.on_vote(&bytes, VoteOrigin::ByGossip, from).await);
                token.answer(verdict);
                outcome
            }
            Event::Vote { bytes, from, role, reply } => {
                // An aggregator does not vote; as the address of no operator it counts as an impostor.
                let origin = match role {
                    Role::Operator(address) => VoteOrigin::Directly(Address::from(address)),
                    Role::Aggregator(_) | Role::Standby(_) => VoteOrigin::Directly(Address::ZERO),
                };
                match self.on_vote(&bytes, origin, from).await {
                    Ok(()) => {
                        reply.accept();
                        "vote_taken"
                    }
                    Err(VoteError::Rejected(VoteRejection::Duplicate)) => {
                        reply.duplicate();
                        "vote_refused"
                    }
                    Err(VoteError::Malformed) => {
                        reply.refuse(VoteRefusal::Malformed);
                        "vote_refused"
                    }
                    Err(VoteError::Rejected(rejection)) => {
                        match rejection.refusal() {
                            Some(refusal) => reply.refuse(refusal),
                            None => reply.accept(),
                        }
                        "vote_refused"
                    }
                }
            }
            // Ignore other aggregators' requests, and messages between operators.
            Event::Gossip { topic: Topic::Splits | Topic::Internal | Topic::Feeds | Topic::Reports, token, .. } => {
                token.answer(Acceptance::Ignore);
                "ignored"
            }
            Event::PeerAdmitted { .. } | Event::PeerLost { .. } => "ignored",
        }
    }

    fn next_tick(&self) -> Option<Instant> {
        Some(self.sweep_at)
    }

    async fn tick(&mut self) {
        self.sweep_at = Instant::now() + SWEEP_INTERVAL;
        let expired = self.screening.forget(self.clock.now_ms());
        vote_metrics::count_many("park_expired", usize::try_from(expired).unwrap_or(usize::MAX));
    }
}

/// The verdict on a gossiped vote's forwarder. Operators forward every vote that decodes and names a member,
/// because they may not know the batch. Only other messages count against the forwarder; otherwise three invalid
/// votes by anybody would silence everyone who forwarded them.
fn gossip_verdict(result: Result<(), VoteError>) -> (Outcome, Acceptance) {
    match result {
        Ok(()) => ("vote_taken", Acceptance::Accept),
        Err(VoteError::Rejected(_)) => ("vote_refused", Acceptance::Ignore),
        Err(VoteError::Malformed) => ("vote_refused", Acceptance::Reject),
    }
}

impl Collect {
    async fn on_proposal(&mut self, bytes: &[u8]) -> (Outcome, Acceptance) {
        let refused = |fate: &'static str, acceptance| {
            metrics::counter!("ditto_aggregator_batches_total", "fate" => fate).increment(1);
            ("batch_refused", acceptance)
        };
        let proposed = match decode_batch(bytes) {
            Ok(proposed) => proposed,
            Err(error) => {
                tracing::debug!(%error, "cannot decode a gossiped proposal");
                return refused("malformed", Acceptance::Reject);
            }
        };
        // The engine's id is not signed: the same batch with another id is another message, but needs no second
        // check.
        if self.screening.knows(&proposed, proposed.id(&self.domain)) {
            return refused("duplicate", Acceptance::Ignore);
        }
        let slot = proposed.proposal.slot;
        let performer = proposed.proposal.performer;
        let now_ms = self.clock.now_ms();
        let accepted = self.governance.sets().get();
        let ahead = self.config.slots_ahead;
        let (id, hashes) = match proposal::check(&proposed, &self.network, &self.domain, &accepted, now_ms, ahead) {
            Ok(checked) => checked,
            Err(unfit) => {
                tracing::warn!(slot, %performer, %unfit, "refused a proposed batch");
                return refused(unfit.label(), unfit.acceptance());
            }
        };
        if self.aggregator.is_some_and(|own| own != proposed.proposal.aggregator) {
            return ("ignored", Acceptance::Accept);
        }
        match self.screening.room_for(id, performer, slot) {
            Ok(()) => {}
            Err(AdmissionError::Known) => return refused("duplicate", Acceptance::Ignore),
            Err(AdmissionError::Equivocation) => {
                tracing::warn!(slot, batch = %id, %performer, "the performer signed too many different proposals for this slot");
                return refused("equivocation", Acceptance::Ignore);
            }
            Err(AdmissionError::Full) => return refused("no_room", Acceptance::Ignore),
        }
        let hashes = hashes.iter().map(|task| task.operation).collect();
        let batch = Batch::hashed(&self.domain, id, proposed, hashes, now_ms);
        self.accept_batch(Arc::new(batch)).instrument(spans::batch(slot, id)).await
    }

    /// Records a batch that passed its checks, and screens the votes that waited for it.
    async fn accept_batch(&mut self, batch: Arc<Batch>) -> (Outcome, Acceptance) {
        let since_block = self.heads.latest().map_or(0, |head| self.since_block(&batch.proposed, head.number));
        // Record it on disk before any vote for it counts.
        let fate = match self.ledger.propose(&batch, since_block).await {
            Ok(true) => {
                self.ledger_check.ready();
                self.report.proposed(batch.slot(), batch.hashes.len());
                tracing::debug!(tasks = batch.hashes.len(), performer = %batch.proposed.proposal.performer, "batch proposed");
                "accepted"
            }
            // Known from before a restart: its votes are still needed.
            Ok(false) => "known_in_ledger",
            Err(error) => {
                tracing::error!(%error, "cannot record a proposed batch, so it is refused");
                self.ledger_check.not_ready(error.to_string());
                metrics::counter!("ditto_aggregator_batches_total", "fate" => "not_recorded").increment(1);
                return ("batch_refused", Acceptance::Ignore);
            }
        };
        metrics::counter!("ditto_aggregator_batches_total", "fate" => fate).increment(1);
        if let Some(other) = self.screening.other_proposal(&batch) {
            tracing::warn!(performer = %batch.proposed.proposal.performer, first = %other.id, second = %batch.id, "a performer signed two proposals for one slot");
            let accepted = self.governance.sets().get();
            if let Some(set) = accepted.set(batch.set_id()) {
                self.evidence.keep(&Record::of_proposals(&self.domain, set, &*other, &*batch, batch.seen_ms));
            }
        }
        for waiting in self.screening.open(batch) {
            // Refusals are counted there; the sender was already notified that the vote is parked.
            self.screen(waiting.vote, waiting.origin, waiting.sender).await.ok();
        }
        ("batch_taken", Acceptance::Accept)
    }

    /// The first block that can contain an operation of the batch: the one after its pin, however late the batch
    /// arrives. The proposer names the pin, so the search is limited to [`MAX_SEARCH_BLOCKS`] blocks.
    fn since_block(&self, proposed: &ProposedBatch, head: u64) -> u64 {
        let pin = proposed.pins.iter().find(|pin| pin.chain_id == self.network.target_chain);
        pin.map_or(head, |pin| pin.number).clamp(head.saturating_sub(MAX_SEARCH_BLOCKS), head)
    }

    async fn on_vote(&mut self, bytes: &[u8], origin: VoteOrigin, from: PeerId) -> Result<(), VoteError> {
        vote_metrics::count("received");
        let vote = Vote::decode(bytes).map_err(|error| {
            tracing::debug!(%error, %from, "cannot decode a vote");
            vote_metrics::count("malformed");
            VoteError::Malformed
        })?;
        self.screen(vote, origin, from).await.map_err(VoteError::Rejected)
    }

    async fn screen(&mut self, vote: Vote, origin: VoteOrigin, from: PeerId) -> Result<(), VoteRejection> {
        let id = vote.batch;
        let attester = vote.attester;
        let screened = self.screening.screen(vote, origin, from, &self.governance, self.clock.now_ms());
        for contradiction in self.screening.contradictions() {
            drop(self.verify.send(Job::Contradiction(Box::new(contradiction)), Deadline::NONE).await);
        }
        match screened {
            Ok(vote) => {
                vote_metrics::count("accepted");
                // Fails only when the next stage has ended, which counts it.
                drop(self.verify.send(Job::Vote(Box::new(vote)), Deadline::NONE).await);
                Ok(())
            }
            Err(rejection) => {
                vote_metrics::count(rejection.label());
                tracing::debug!(batch = %id, attester, why = rejection.label(), "refused a vote");
                Err(rejection)
            }
        }
    }
}

#[cfg(test)]
mod tests;
