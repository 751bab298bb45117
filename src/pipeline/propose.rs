//! Propose: the slot's performer, or its replacement, signs and gossips a proposal.
//!
//! The elected performer proposes as soon as every due occurrence has been simulated, or at the cut-off. Rank r
//! waits r delays longer, and then proposes those of its own results that nobody has proposed: all of them if the
//! earlier ranks are silent, otherwise those that were not ready in time. An operator makes one proposal per slot,
//! ever, because two would be a fault. Together the ranks propose no more than the [chain's room](crate::load::room),
//! and than [a quorum can check](crate::load::reports). Every rank leaves out the operations that would revert behind others ([`sequence`]). Occurrences in no proposal are
//! attempted again.

mod batches;
mod prices;
mod selection;
pub(super) mod sequence;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U256};
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_p2p::{PublishError, Topic, Transport};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::consent::{Proposal, SigningDomain};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{BatchId, ProposedBatch, hash_batches, hash_tasks};
use ditto_protocol::task::{Occurrence, Task, TaskHashes};
use ditto_protocol::wire;
use ditto_telemetry::spans;
use ditto_tx::Signer;
use tokio::task::JoinHandle;
use tracing::Instrument;

use self::batches::{Cutter, OwnTask};
use self::prices::Prices;
use self::selection::Selection;
use self::sequence::{Passes, Sequencer, Unsimulated};
use crate::load::reports::Reports;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{JudgeInput, LocalResult, Note, ProposeInput, SlotContext};
use crate::pipeline::seen_task::SeenTask;
use crate::slashing_protection::Journal;
use crate::slot_state::delay::OPEN_SLOTS;
use crate::slot_state::in_flight::InFlight;
use crate::slot_state::unexecuted::Earlier;

/// The first rank's cut-off, as a percentage of the slot. It waits for its own simulations until then at most.
const CUT_OFF_PERCENT: u64 = 85;
/// Every rank's cut-off is this much later than the previous rank's. So it has seen that one's proposal even when
/// all operators are busy. Tasks that are proposed twice would be judged, signed and certified twice.
const STEP_PERCENT: u64 = 25;
/// The latest cut-off of any rank. Attesters need some time to run the tasks before [`SlotContext::results_until`].
const LAST_PERCENT: u64 = 140;
/// Simulating a proposal in order may take the slot's length divided by this, plus a remote endpoint's extension.
const SIMULATION_SLOT_DIVISOR: u32 = 2;
/// That simulation restarts at most this often, so that a stream of other proposals cannot prevent this one.
const MAX_RESTARTS: usize = 3;
/// Pause between two checks whether that simulation has finished.
const SIMULATION_POLL: Duration = Duration::from_millis(2);
/// Pause before a proposal is gossiped again.
const GOSSIP_RETRY_DELAY: Duration = Duration::from_millis(10);
/// Longest pause between two checks of open slots, so that a changed clock is noticed.
const TICK_INTERVAL: Duration = Duration::from_millis(100);

/// The propose stage.
pub struct Propose {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The slots' clock.
    pub clock: SlotClock,
    /// The domain of consents.
    pub domain: SigningDomain,
    /// This operator's engine id.
    pub engine: B256,
    /// The delegated signer.
    pub signer: Signer,
    /// Largest message on the network, in bytes.
    pub max_message_bytes: usize,
    /// Sends messages to peers.
    pub transport: Arc<dyn Transport>,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Ensures one proposal per slot, even after restarts.
    pub journal: Journal,
    /// Our own proposals are judged like others', because gossip does not return them. This queue leads backwards,
    /// so it must not keep the judge stage open.
    pub judge: Outbox<JudgeInput>,
    /// The operations that may execute before a proposal.
    pub(super) in_flight: Arc<InFlight>,
    /// Limits proposals to what a quorum can check.
    pub(super) reports: Arc<Reports>,
    /// `None` without a chain, in tests.
    pub(super) sequencer: Option<Sequencer>,
    pub(super) unsimulated: Unsimulated,
    /// Open slots.
    pub open: BTreeMap<Slot, OpenSlot>,
}

/// The propose stage's state of a slot.
pub struct OpenSlot {
    context: Arc<SlotContext>,
    /// The due occurrences, in the order in which operators work on them.
    due: Vec<Occurrence>,
    /// The same, as a set.
    announced: HashSet<Occurrence>,
    /// The due occurrences whose results are still to come.
    pending: HashSet<Occurrence>,
    /// Whether the plan adds no further occurrences.
    is_listed: bool,
    results: HashMap<Occurrence, Arc<LocalResult>>,
    /// The tasks of other proposals.
    covered: HashMap<Occurrence, Vec<SeenTask>>,
    rank: u64,
    /// When this operator had all of its results.
    completed: Option<Instant>,
    /// Whether the operations in flight were checked at its pin.
    is_pruned: bool,
    simulating: Option<Simulating>,
    /// Whether this operator has had its turn, even if it had nothing to propose.
    done: bool,
}

/// A proposal that is being simulated in order. The stage keeps receiving other proposals meanwhile.
struct Simulating {
    passes: JoinHandle<Passes>,
    candidates: Vec<OwnTask>,
    /// The number of occurrences in this slot's other proposals when it began.
    covered: usize,
    /// The accounts' nonces whose operations were in flight then.
    in_flight: HashSet<(Address, U256)>,
    /// The number of this slot's simulations before it.
    restarts: usize,
}

impl OpenSlot {
    fn new(context: Arc<SlotContext>, rank: u64) -> Self {
        Self {
            context,
            due: Vec::new(),
            announced: HashSet::new(),
            pending: HashSet::new(),
            is_listed: false,
            results: HashMap::new(),
            covered: HashMap::new(),
            rank,
            completed: None,
            is_pruned: false,
            simulating: None,
            done: false,
        }
    }

    fn check_completion(&mut self) {
        if self.is_listed && self.pending.is_empty() {
            self.completed.get_or_insert_with(Instant::now);
        }
    }
}

impl Actor for Propose {
    type Item = ProposeInput;
    const OUTCOMES: &'static [Outcome] = &["noted", "not_performer", "closed"];

    async fn handle(&mut self, item: ProposeInput, _deadline: Deadline) -> Outcome {
        match item {
            ProposeInput::Note(Note::Planned { context }) => {
                let Some(rank) = context.own_rank else { return "not_performer" };
                let slot = context.slot;
                self.open.retain(|_, open| open.simulating.is_some() || !open.context.results_until.expired());
                while self.open.len() >= OPEN_SLOTS {
                    self.open.pop_first();
                }
                self.open.insert(slot, OpenSlot::new(context, rank as u64));
            }
            ProposeInput::Note(Note::Found { slot, occurrence, result }) => {
                let Some(open) = self.open.get_mut(&slot) else { return "closed" };
                // The plan also runs what other performers propose.
                if matches!(*result, LocalResult::Operation { .. }) && open.announced.insert(occurrence) {
                    open.due.push(occurrence);
                }
                open.pending.remove(&occurrence);
                open.results.insert(occurrence, result);
                open.check_completion();
            }
            ProposeInput::Note(Note::Skipped { slot, occurrences }) => {
                let Some(open) = self.open.get_mut(&slot) else { return "closed" };
                for occurrence in occurrences.iter() {
                    open.pending.remove(occurrence);
                }
                open.check_completion();
            }
            ProposeInput::Note(Note::Added { slot, due }) => {
                let Some(open) = self.open.get_mut(&slot) else { return "closed" };
                for occurrence in due.iter().copied() {
                    if !open.results.contains_key(&occurrence) && open.announced.insert(occurrence) {
                        open.pending.insert(occurrence);
                        open.due.push(occurrence);
                    }
                }
            }
            ProposeInput::Note(Note::Listed { slot }) => {
                let Some(open) = self.open.get_mut(&slot) else { return "closed" };
                open.is_listed = true;
                open.check_completion();
            }
            ProposeInput::Seen { slot, covered } => {
                let Some(open) = self.open.get_mut(&slot) else { return "closed" };
                for (occurrence, task) in covered {
                    open.covered.entry(occurrence).or_default().push(task);
                }
            }
        }
        self.propose_ready_slots().await;
        "noted"
    }

    fn next_tick(&self) -> Option<Instant> {
        let open = self.open.iter().filter(|(_, open)| !open.done);
        open.map(
            |(slot, open)| if open.simulating.is_some() { SIMULATION_POLL } else { self.time_to_turn(*slot, open) },
        )
        .min()
        .map(|left| Instant::now() + left.min(TICK_INTERVAL))
    }

    async fn tick(&mut self) {
        self.propose_ready_slots().await;
    }
}

impl Propose {
    /// The time until this operator proposes in a slot.
    fn time_to_turn(&self, slot: Slot, open: &OpenSlot) -> Duration {
        // The delay starts when this operator has all results: on a busy machine all operators are late, and the
        // elected performer must get its time.
        let delay_ms = open.rank.saturating_mul(self.network.at(slot).fallback_delay_ms);
        let cut_off_percent = CUT_OFF_PERCENT.saturating_add(open.rank.saturating_mul(STEP_PERCENT)).min(LAST_PERCENT);
        let cut_off_ms = self.network.slot_seconds.saturating_mul(10).saturating_mul(cut_off_percent);
        // Each earlier rank may need one more round trip than this operator.
        let wait =
            Duration::from_millis(delay_ms) + open.context.round_trip.min(open.context.extension) * open.rank as u32;
        let until_turn = open.completed.map(|completed| wait.saturating_sub(completed.elapsed()));
        let until_cut_off =
            self.clock.until(slot, cut_off_ms.saturating_add(open.context.extension.as_millis() as u64));
        until_turn.map_or(until_cut_off, |turn| turn.min(until_cut_off)).max(self.clock.until(slot, delay_ms))
    }

    /// Proposes in every slot whose time has come.
    async fn propose_ready_slots(&mut self) {
        self.prune();
        let is_ready = |slot: Slot, open: &OpenSlot| match &open.simulating {
            Some(simulating) => simulating.passes.is_finished(),
            None => !open.done && self.time_to_turn(slot, open).is_zero(),
        };
        let ready: Vec<Slot> =
            self.open.iter().filter(|(slot, open)| is_ready(**slot, open)).map(|(slot, _)| *slot).collect();
        for slot in ready {
            let Some(tasks) = self.select_tasks(slot).await else { continue };
            let Some(open) = self.open.get_mut(&slot) else { continue };
            open.done = true;
            if tasks.is_empty() {
                continue;
            }
            let context = open.context.clone();
            let rank = open.rank;
            let rules = self.network.at(slot);
            let prices = Prices { domain: &self.domain, results: &open.results };
            let surcharge = tasks.iter().map(|(task, _)| prices.surcharge(task)).max().unwrap_or_default();
            let cutter =
                Cutter { rules: &rules, context: &context, max_message_bytes: self.max_message_bytes, surcharge };
            let mut batches = cutter.cut(tasks);
            prices.apply(&context, &mut batches);
            // In the slot's span, because the current one is that of the last result.
            self.propose(&context, rank, batches).instrument(spans::slot(slot)).await;
        }
    }

    /// Checks which approved operations have executed, while the runs of a slot are still in progress.
    fn prune(&mut self) {
        for open in self.open.values_mut().filter(|open| !open.is_pruned && !open.due.is_empty()) {
            open.is_pruned = true;
            let steps = self.in_flight.unexecuted.verified_steps(open.context.head.timestamp);
            if steps.is_empty() {
                continue;
            }
            let Some(sequencer) = self.sequencer.clone() else { continue };
            let context = open.context.clone();
            let in_flight = self.in_flight.clone();
            tokio::spawn(async move {
                let pruning = sequencer.prune(&in_flight.unexecuted, steps, &context);
                if let Some(Err(error)) = context.results_until.within(pruning).await {
                    tracing::debug!(%error, "cannot check the operations in flight");
                }
            });
        }
    }

    /// The tasks of a slot's proposal; `None` while they are being simulated.
    async fn select_tasks(&mut self, slot: Slot) -> Option<Vec<OwnTask>> {
        let open = self.open.get_mut(&slot)?;
        let prices = Prices { domain: &self.domain, results: &open.results };
        // If another proposal has arrived meanwhile, its operations come first, and the simulation starts again.
        let covered = open.covered.len();
        let steps = self.in_flight.unexecuted.steps(open.context.head.timestamp);
        let in_flight: HashSet<_> = steps.iter().map(|Earlier { step, .. }| (step.account, step.nonce)).collect();
        let is_current =
            |simulated: &Simulating| simulated.covered == covered && in_flight.is_subset(&simulated.in_flight);
        let restarts = open.simulating.as_ref().map_or(0, |simulated| simulated.restarts + 1);
        if let Some(simulated) = open.simulating.take()
            && (restarts > MAX_RESTARTS || is_current(&simulated))
        {
            // The simulation handles its own errors. If its task panicked or was cancelled, nothing is proposed.
            let Ok(passes) = simulated.passes.await else { return Some(Vec::new()) };
            let candidates = simulated.candidates.len();
            let mut tasks = self.unsimulated.select(simulated.candidates, &passes);
            metrics::counter!("ditto_operator_left_out_total").increment((candidates - tasks.len()) as u64);
            // After the last restart, others may have proposed some of them.
            let view = open.context.view();
            let is_awaited = |(task, _): &OwnTask| self.in_flight.unexecuted.is_awaited(task, &view);
            tasks.retain(|own| !prices.is_proposed(own, &open.covered) && !is_awaited(own));
            return Some(tasks);
        }
        let context = &open.context;
        if context.results_until.expired() {
            return Some(Vec::new());
        }
        let attempt_every = self.network.attempt_every_in(slot);
        let selection = Selection {
            context,
            prices,
            due: &open.due,
            seen: &open.covered,
            in_flight: &self.in_flight,
            attempt_every,
            checkable: self.reports.checkable(context),
        };
        let tasks = selection.candidates();
        let earlier = if tasks.is_empty() { Vec::new() } else { selection.earlier(steps) };
        // A single operation has already passed its own dry run.
        if tasks.len() + earlier.len() <= 1 {
            return Some(tasks);
        }
        let Some(sequencer) = self.sequencer.clone() else { return Some(tasks) };
        let pin = context.head.hash;
        let until = Deadline::after(
            Duration::from_secs(self.network.slot_seconds) / SIMULATION_SLOT_DIVISOR + context.extension,
        );
        let candidates = tasks.clone();
        let passes = async move { sequencer.passes(earlier, tasks, pin, until).await };
        let passes = tokio::spawn(passes.instrument(spans::slot(slot)));
        open.simulating = Some(Simulating { passes, candidates, covered, in_flight, restarts });
        None
    }

    /// Records a proposal in the journal, signs it, and gossips its batches.
    async fn propose(&self, context: &Arc<SlotContext>, rank: u64, batches: Vec<Vec<OwnTask>>) {
        let hash = |tasks: &Vec<OwnTask>| hash_tasks(tasks.iter().map(|(_, hashes)| *hashes));
        let batch_hashes: Vec<B256> = batches.iter().map(hash).collect();
        let proposal = Proposal {
            slot: context.slot,
            setId: context.set.id,
            taskDefinitionId: self.network.task_definition,
            performer: self.signer.address(),
            aggregator: self.network.at(context.slot).aggregator,
            pins: context.signed_pins(self.network.target_chain),
            tasks: hash_batches(&batch_hashes),
            targetChainId: U256::from(self.domain.chain_id),
        };
        let digest = self.domain.proposal_digest(&proposal);
        match self.journal.propose(context.slot, digest).await {
            Ok(true) => {}
            Ok(false) => {
                tracing::warn!(
                    "not proposing: another proposal for this slot was or may have been signed, before a restart or \
                     by another process with this key"
                );
                return;
            }
            Err(error) => {
                tracing::error!(%error, "the journal cannot be written: not proposing");
                metrics::counter!("ditto_operator_journal_failures_total").increment(1);
                return;
            }
        }
        let signature = match self.signer.sign(&self.domain.message(&proposal)).await {
            Ok(signature) => signature.as_bytes(),
            Err(error) => {
                tracing::error!(%error, "cannot sign the proposal");
                return;
            }
        };
        for (index, tasks) in (0u16..).zip(batches) {
            let (tasks, hashes): (Vec<Task>, Vec<TaskHashes>) = tasks.into_iter().unzip();
            let batch = ProposedBatch {
                proposal: proposal.clone(),
                signature,
                engine_id: self.engine,
                pins: context.proposed_pins(self.network.target_chain),
                batch_hashes: batch_hashes.clone(),
                index,
                tasks,
            };
            let id = BatchId { proposal: digest, index };
            self.gossip(context, rank, batch, &hashes).instrument(spans::batch(context.slot, id)).await;
        }
    }

    /// Gossips a batch, and passes it to this operator's own judge.
    async fn gossip(&self, context: &SlotContext, rank: u64, batch: ProposedBatch, hashes: &[TaskHashes]) {
        let slot = context.slot;
        let bytes = match wire::encode_batch(&batch) {
            Ok(bytes) => bytes,
            Err(error) => {
                tracing::error!(%error, "cannot encode a batch");
                return;
            }
        };
        loop {
            match self.transport.publish(Topic::Proposals, bytes.clone()).await {
                Ok(()) | Err(PublishError::Duplicate) => break,
                Err(error @ (PublishError::NoPeers | PublishError::Busy)) if !context.results_until.expired() => {
                    tracing::debug!(%error, "a proposal waits for peers");
                    tokio::time::sleep(GOSSIP_RETRY_DELAY).await;
                }
                Err(error) => {
                    tracing::warn!(%error, "a proposal reached no peer");
                    // Its own vote may be a quorum, which its standby submits.
                    let own_power = context.own_index.map_or(0, |index| context.set.members[index].power);
                    if error == PublishError::NoPeers && own_power > context.set.total_power / 2 {
                        break;
                    }
                    return;
                }
            }
        }
        let tasks = batch.tasks.len() as u64;
        tracing::debug!(rank, tasks, "proposed");
        metrics::counter!("ditto_operator_proposed_total").increment(tasks);
        metrics::histogram!("ditto_operator_proposal_delay_seconds").record(self.clock.since_ms(slot) as f64 / 1000.0);
        crate::observe::reaction::record_step("proposed", &context.head);
        self.stats.note(slot, |counts| counts.proposed += tasks);
        for (task, hashes) in batch.tasks.iter().zip(hashes) {
            let event = || Event::Proposed { rank, operation: hashes.operation };
            self.stats.record(task.occurrence, slot, event);
        }
        let own = JudgeInput::Proposed { batch: Box::new(batch), from: None };
        self.judge.offer_now(own, context.votes_until);
    }
}

#[cfg(test)]
mod tests;
