//! Records and hashes everything that happens between the nodes, and checks the invariants:
//!
//! 1. An honest operator never contradicts itself on an occurrence in a slot, and never proposes twice for one.
//! 2. Nothing executes without the approval of more than two thirds, or without an honest run that produced it.
//! 3. Every task that the aggregator accepted ends once, with its reason, even after crashes, and as the chain
//!    shows. Each time that a workflow is due, it succeeds at most once on the chain, and so it answers each event.
//!
//! The run checks a fourth one at its end, by the stages' own metrics: every item of every stage is counted.
//! [`crate::suspensions`] checks a fifth: a performer that proposes only wrong operations is suspended, and an honest
//! operator with a correct RPC node never is.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{DefaultHasher, Hash};

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use ditto_p2p::Topic;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Verdict;
use ditto_protocol::wire::{Vote, decode_batch};
use ditto_settlement::ledger::{TaskRecord, TaskState};

use crate::chain::{Block, Executed};
use crate::os;
use crate::workflows::{self, Triggers};

/// An operator's verdict on an occurrence in a slot.
#[derive(Debug, Default)]
struct RecordedVerdict {
    approved: BTreeSet<B256>,
    rejected: BTreeSet<B256>,
}

/// The recorded events.
#[derive(Debug)]
pub struct InvariantChecker {
    /// Whether to print the events.
    pub verbose: bool,
    /// The hash of all recorded events.
    pub digest: DefaultHasher,
    /// The broken invariants.
    pub broken: Vec<String>,
    /// The proposed batches.
    pub batches: BTreeMap<BatchId, ProposedBatch>,
    domain: SigningDomain,
    /// The operators' delegated signers by node, and whether the operator is honest.
    operators: Vec<(Address, bool)>,
    /// Votes on batches that were not proposed yet.
    early: Vec<(usize, Vote)>,
    said: BTreeMap<(usize, u64, Occurrence), RecordedVerdict>,
    proposed: BTreeMap<(usize, u64), B256>,
    approvals: BTreeMap<(BatchId, u16), BTreeSet<usize>>,
    /// The calls that honest runs produced, with the numbers of the events that they answer.
    came_to: BTreeMap<B256, Vec<U256>>,
    triggers: Triggers,
    ends: BTreeMap<(BatchId, u16), TaskState>,
}

impl InvariantChecker {
    /// Creates a checker without events.
    #[must_use]
    pub fn new(domain: SigningDomain, operators: Vec<(Address, bool)>, triggers: Triggers, verbose: bool) -> Self {
        Self {
            verbose,
            digest: DefaultHasher::new(),
            broken: Vec::new(),
            batches: BTreeMap::new(),
            domain,
            operators,
            early: Vec::new(),
            said: BTreeMap::new(),
            proposed: BTreeMap::new(),
            approvals: BTreeMap::new(),
            came_to: BTreeMap::new(),
            triggers,
            ends: BTreeMap::new(),
        }
    }

    /// Records an event.
    pub fn note(&mut self, what: fmt::Arguments<'_>) {
        (os::now(), what.to_string()).hash(&mut self.digest);
        if self.verbose {
            println!("{:>12.6} {what}", os::now() as f64 / 1e9);
        }
    }

    /// Records a broken invariant.
    pub fn violation(&mut self, what: String) {
        self.note(format_args!("BROKEN: {what}"));
        self.broken.push(what);
    }

    fn is_honest(&self, node: usize) -> bool {
        self.operators.get(node).is_some_and(|(_, honest)| *honest)
    }

    /// Records an endpoint's answer.
    pub fn answered(&mut self, to: usize, asked: &str, response: &[u8]) {
        // Requests and answers are most of the traffic, so they get a quick checksum.
        let sums = [asked.as_bytes(), response].map(|bytes| (bytes.len(), crc32fast::hash(bytes)));
        (os::now(), to, sums).hash(&mut self.digest);
    }

    /// Records the account's call that a run produced from true answers, and the events' numbers.
    pub fn ran(&mut self, node: usize, call_data: &Bytes, events: Vec<U256>) {
        if self.is_honest(node) {
            self.came_to.insert(keccak256(call_data), events);
        }
    }

    /// Records a node's message to the others.
    pub fn published(&mut self, from: usize, topic: Topic, bytes: &[u8]) {
        self.note(format_args!("{from} says {} {}", topic.label(), keccak256(bytes)));
        match topic {
            Topic::Proposals => {
                if let Ok(batch) = decode_batch(bytes) {
                    self.proposes(from, batch);
                }
            }
            Topic::Votes => match Vote::decode(bytes) {
                Ok(vote) => self.votes(from, vote),
                Err(error) if self.is_honest(from) => self.violation(format!("{from} sends an invalid vote: {error}")),
                Err(_) => {}
            },
            Topic::Splits | Topic::Internal | Topic::Offers | Topic::Feeds => {}
        }
    }

    fn was_rejected_dishonestly(&self, task: &TaskRecord) -> bool {
        self.said
            .iter()
            .any(|((from, ..), statement)| !self.is_honest(*from) && statement.rejected.contains(&task.user_op_hash))
    }

    fn proposes(&mut self, from: usize, batch: ProposedBatch) {
        let (id, slot) = (batch.id(&self.domain), batch.proposal.slot);
        let first = *self.proposed.entry((from, slot)).or_insert(id.proposal);
        if first != id.proposal && self.is_honest(from) {
            self.violation(format!("(1) operator {from} signed two proposals for slot {slot}"));
        }
        self.batches.entry(id).or_insert(batch);
        let (now, later) = std::mem::take(&mut self.early).into_iter().partition(|(_, vote)| vote.batch == id);
        self.early = later;
        let now: Vec<_> = now;
        now.into_iter().for_each(|(from, vote)| self.votes(from, vote));
    }

    fn votes(&mut self, from: usize, vote: Vote) {
        let Some(batch) = self.batches.get(&vote.batch) else {
            self.early.push((from, vote));
            return;
        };
        let slot = batch.proposal.slot;
        let mut broken = Vec::new();
        for ((index, task), verdict) in (0u16..).zip(&batch.tasks).zip(&vote.verdicts.0) {
            let hash = self.domain.user_op_hash(task);
            let recorded = self.said.entry((from, slot, task.occurrence)).or_default();
            match verdict {
                Verdict::Approve => {
                    recorded.approved.insert(hash);
                    self.approvals.entry((vote.batch, index)).or_default().insert(from);
                }
                Verdict::Reject(_) => drop(recorded.rejected.insert(hash)),
                Verdict::Abstain => {}
            }
            if recorded.approved.len() > 1 || recorded.approved.intersection(&recorded.rejected).next().is_some() {
                broken.push(format!("(1) operator {from} contradicts itself on {} in slot {slot}", task.occurrence));
            }
        }
        if self.is_honest(from) {
            broken.into_iter().for_each(|what| self.violation(what));
        }
    }

    /// Checks the operations that a new block executed for the first time.
    pub fn mined(&mut self, block: &Block, before: usize) {
        self.note(format_args!(
            "block {} {}: {} transactions, {} executed so far, base fee {}",
            block.number,
            block.hash,
            block.receipts.len(),
            block.state.executed.len(),
            block.base_fee
        ));
        for executed in block.state.executed.iter().skip(before) {
            self.executed(block, executed);
        }
    }

    fn executed(&mut self, block: &Block, executed: &Executed) {
        let (id, workflow) = (executed.batch, executed.occurrence >> 64usize);
        let id = BatchId { proposal: id.0, index: id.1 };
        self.note(format_args!("executed: workflow {workflow}, slot {}, success {}", executed.slot, executed.success));
        let index = self.batches.get(&id).and_then(|batch| {
            (0u16..).zip(&batch.tasks).find(|(_, task)| self.domain.user_op_hash(task) == executed.hash)
        });
        let index = index.map(|(index, _)| index);
        let approving = index.and_then(|index| self.approvals.get(&(id, index))).cloned().unwrap_or_default();
        let approves = |signer: Address| approving.iter().any(|node| self.operators[*node].0 == signer);
        let signed = executed.quorum.signers.iter().filter(|(signer, _)| approves(*signer));
        let weight: u64 = signed.map(|(_, weight)| weight).sum();
        if !executed.quorum.approves(weight) {
            let whole = executed.quorum.whole;
            self.violation(format!(
                "(2) an operation of workflow {workflow} executed, and {weight} of {whole} approved it"
            ));
        }
        if !self.came_to.contains_key(&keccak256(&executed.call_data)) {
            self.violation(format!("(2) an operation of workflow {workflow} executed that no honest run produced"));
        }
        // The chain itself ensures that an occurrence executes once. Here, each due time and each event must have one
        // success.
        let workflow: u64 = workflow.to();
        let successes = || {
            let all = block.state.executed.iter().filter(|executed| executed.success);
            all.filter(move |executed| (executed.occurrence >> 64usize).to::<u64>() == workflow)
        };
        if self.triggers.wants_events(workflow) {
            let answered =
                successes().filter_map(|executed| self.came_to.get(&keccak256(&executed.call_data))).flatten();
            let mut once = BTreeSet::new();
            let twice = answered.copied().find(|event| !once.insert(*event));
            if let Some(event) = twice {
                self.violation(format!("(3) workflow {workflow} succeeded twice for event {event}"));
            }
            return;
        }
        let due_slot = |executed: &Executed| workflows::due_slot(workflow, executed.occurrence.as_limbs()[0]);
        if successes().filter(|other| due_slot(other) == due_slot(executed)).count() > 1 {
            self.violation(format!("(3) workflow {workflow} succeeded twice for slot {}", due_slot(executed)));
        }
    }

    /// Checks that each workflow answered the events from the first one on. Their numbers are the multiples of `step`.
    pub fn no_event_is_skipped(&mut self, executed: &[Executed], step: u64) {
        let mut answered = BTreeMap::<U256, Vec<U256>>::new();
        for executed in executed.iter().filter(|executed| executed.success) {
            let events = self.came_to.get(&keccak256(&executed.call_data)).into_iter().flatten();
            answered.entry(executed.occurrence >> 64usize).or_default().extend(events);
        }
        for (workflow, events) in answered {
            if events.iter().zip(1..).any(|(event, count)| *event != U256::from(count * step)) {
                self.violation(format!("(3) workflow {workflow} skipped an event: it answered {events:?}"));
            }
        }
    }

    /// Checks the aggregator's ledger. At the end, every task must have ended as the chain shows.
    pub fn ledger(&mut self, tasks: &[TaskRecord], end: Option<&Block>) {
        for task in tasks {
            let key = (task.batch, task.place);
            if let Some(ended) = self.ends.get(&key) {
                if *ended != task.state {
                    let what = format!("(3) task {} ended as {ended:?} and then as {:?}", task.occurrence, task.state);
                    self.violation(what);
                }
            } else if task.state.is_end() {
                self.note(format_args!("task {} of {} ended: {:?}", task.occurrence, task.batch, task.state));
                self.ends.insert(key, task.state.clone());
            }
        }
        let known: BTreeSet<_> = tasks.iter().map(|task| (task.batch, task.place)).collect();
        let lost: Vec<_> = self.ends.keys().filter(|key| !known.contains(key)).copied().collect();
        for (batch, index) in lost {
            self.violation(format!("(3) the ledger forgot task {index} of {batch}"));
        }
        let Some(latest) = end else { return };
        let on_chain: BTreeMap<B256, bool> =
            latest.state.executed.iter().map(|executed| (executed.hash, executed.success)).collect();
        for task in tasks {
            let name = format!("task {} of {} (slot {})", task.occurrence, task.batch, task.slot);
            let shown = on_chain.get(&task.user_op_hash);
            let right = match &task.state {
                TaskState::Executed { .. } => shown == Some(&true),
                TaskState::FailedOnChain { reason } => !reason.is_empty() && shown != Some(&true),
                // A dishonest member that signs both verdicts can complete both quorums: a third, and more than two thirds.
                TaskState::Rejected { reason } if self.was_rejected_dishonestly(task) => !reason.is_empty(),
                TaskState::Rejected { reason } | TaskState::Expired { reason } => !reason.is_empty() && shown.is_none(),
                // The same operation executed in another batch, or another operation used its nonce.
                TaskState::Superseded { .. } => true,
                TaskState::Proposed | TaskState::Certified | TaskState::Submitted => false,
            };
            if !right {
                self.violation(format!("(3) {name} ended as {:?}, and the chain shows {shown:?}", task.state));
            }
        }
    }
}

#[cfg(test)]
mod tests;
