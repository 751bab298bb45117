//! Records and hashes everything that happens between the nodes, and checks the invariants:
//!
//! 1. An honest operator never contradicts itself on an occurrence in a slot, and never proposes twice for one.
//!    It neither proposes nor approves an operation of an account on its abstain list.
//! 2. Nothing executes without the approval of more than two thirds, or without an honest run that produced it.
//! 3. Every task that the aggregator accepted ends once, with its reason, even after crashes, and as the chain
//!    shows. No submitter sends a batch whose pin has been replaced.
//!
//! The run checks a fourth one at its end, by the stages' own metrics: every item of every stage is counted.
//! [`crate::suspensions`] checks a fifth: a performer that proposes only wrong operations is suspended, and an honest
//! operator with a correct RPC node never is. [`crate::verdict`] checks what executes, and [`crate::prices`] on which
//! terms.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{DefaultHasher, Hash};

use alloy::primitives::{Address, B256, keccak256};
use ditto_evaluator::{List, Position, Trailer};
use ditto_p2p::Topic;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Verdict;
use ditto_protocol::wire::{Vote, decode_batch};
use ditto_sandbox::Outcome;
use ditto_settlement::ledger::{TaskRecord, TaskState};

use crate::chain::{Block, Chain, Executed, token};
use crate::os::{self, MS};

/// The time from a submitter's last look at a pin until its transaction arrives, without the endpoint's distance.
const SENDING: u64 = 100 * MS;

/// An operator's verdict on an occurrence in a slot.
#[derive(Debug, Default)]
struct RecordedVerdict {
    approved: BTreeSet<B256>,
    rejected: BTreeSet<B256>,
}

/// A script's run on true answers.
#[derive(Clone, Debug, PartialEq)]
pub struct Ran {
    pub outcome: Outcome,
    /// The numbers of its events.
    pub events: Vec<u64>,
    /// Their chains, and their positions there.
    pub positions: Vec<(u64, Position)>,
    /// The state that it read, if it saves one.
    pub state: Option<u64>,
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
    /// The time at which a batch with these pins first reached the chain.
    pub submissions: BTreeMap<B256, u64>,
    /// The proposed batches.
    pub batches: BTreeMap<BatchId, ProposedBatch>,
    /// The operator with an abstain list, and the account on it.
    pub abstainer: Option<(usize, Address)>,
    domain: SigningDomain,
    /// The operators' delegated signers by node, and whether the operator is honest.
    operators: Vec<(Address, bool)>,
    /// Votes on batches that were not proposed yet.
    early: Vec<(usize, Vote)>,
    said: BTreeMap<(usize, u64, Occurrence), RecordedVerdict>,
    proposed: BTreeMap<(usize, u64), B256>,
    approvals: BTreeMap<(BatchId, u16), BTreeSet<usize>>,
    /// The different runs of honest operators, by workflow and slot.
    pub runs: BTreeMap<(u64, u64), Vec<Ran>>,
    ends: BTreeMap<(BatchId, u16), TaskState>,
}

impl InvariantChecker {
    /// Creates a checker without events.
    #[must_use]
    pub fn new(domain: SigningDomain, operators: Vec<(Address, bool)>, verbose: bool) -> Self {
        Self {
            verbose,
            digest: DefaultHasher::new(),
            broken: Vec::new(),
            submissions: BTreeMap::new(),
            batches: BTreeMap::new(),
            abstainer: None,
            domain,
            operators,
            early: Vec::new(),
            said: BTreeMap::new(),
            proposed: BTreeMap::new(),
            approvals: BTreeMap::new(),
            runs: BTreeMap::new(),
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

    /// Records a run on true answers.
    pub fn ran(&mut self, node: usize, workflow_and_slot: (u64, u64), ran: Ran) {
        if self.is_honest(node) {
            let runs = self.runs.entry(workflow_and_slot).or_default();
            runs.extend((!runs.contains(&ran)).then_some(ran));
        }
    }

    /// The honest run that produced an operation's calls. Runs with different events may return the same calls, so plain
    /// calls belong to the run with the most events that the operation's cursor has passed.
    #[must_use]
    pub fn run_of(&self, executed: &Executed) -> Option<&Ran> {
        let runs = self.runs.get(&(executed.workflow(), executed.slot))?;
        let cursor = Trailer::decode(&executed.trailer).unwrap_or_default().cursor;
        let is_passed = |(chain, position): &(u64, Position)| cursor.on(*chain).is_none_or(|next| *position < next);
        let matching = runs.iter().filter(|ran| match &ran.outcome {
            // An operation takes some of a list's items.
            Outcome::Calls(calls) if List::is_list(calls) => executed.calls.iter().all(|call| calls.contains(call)),
            _ if !ran.positions.iter().all(is_passed) => false,
            // A run's later operations leave out the call that redeems its grant.
            Outcome::Calls(calls) if calls.strip_prefix(&[token::redemption()]) == Some(&executed.calls[..]) => true,
            Outcome::Calls(calls) => **calls == *executed.calls,
            outcome => *outcome == Outcome::NothingToDo && executed.calls.is_empty(),
        });
        matching.max_by_key(|ran| ran.events.len())
    }

    /// Checks that an endpoint was sent a batch with these pins while they were part of the chain.
    pub fn sent(&mut self, sender: Address, pins: B256, chain: &Chain, round_trip_ms: u64) {
        self.submissions.entry(pins).or_insert_with(os::now);
        // The answer travels back, the nonce may need a request, and the transaction travels there.
        let sending = SENDING + 2 * round_trip_ms * MS;
        let mut replaced = chain.replaced.iter().filter(|(at, _)| at + sending < os::now()).map(|(_, block)| block);
        let rests_on = |block: &Block| {
            let mut batches = self.batches.values().filter(|batch| batch.proposal.pins == pins);
            batches.any(|batch| batch.pins.iter().any(|pin| pin.hash == block.hash))
        };
        if let Some(block) = replaced.find(|block| rests_on(block)) {
            self.violation(format!("ReplacedPin: {sender} sent a batch that rests on the old block {}", block.number));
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
            Topic::Splits | Topic::Internal | Topic::Feeds | Topic::Reports => {}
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
        if batch.tasks.iter().any(|task| self.abstainer == Some((from, task.op.sender))) {
            self.violation(format!("(1) operator {from} proposes for an account on its abstain list in slot {slot}"));
        }
        self.batches.entry(id).or_insert(batch);
        let (now, later) = std::mem::take(&mut self.early).into_iter().partition(|(_, vote)| vote.batch == id);
        self.early = later;
        let now: Vec<_> = now;
        for (from, vote) in now {
            self.votes(from, vote);
        }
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
            if matches!(verdict, Verdict::Approve) && self.abstainer == Some((from, task.op.sender)) {
                broken.push(format!("(1) operator {from} approves {}, which is on its abstain list", task.occurrence));
            }
            if recorded.approved.len() > 1 || recorded.approved.intersection(&recorded.rejected).next().is_some() {
                broken.push(format!("(1) operator {from} contradicts itself on {} in slot {slot}", task.occurrence));
            }
        }
        if self.is_honest(from) {
            for what in broken {
                self.violation(what);
            }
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
            self.executed(executed);
        }
    }

    fn executed(&mut self, executed: &Executed) {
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
        // No script runs for steps, or to re-arm a crossing.
        if self.run_of(executed).is_none() && !executed.calls.is_empty() && *executed.calls != crate::workflows::steps()
        {
            self.violation(format!("(2) an operation of workflow {workflow} executed that no honest run produced"));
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
        let on_chain: BTreeMap<B256, _> =
            latest.state.executed.iter().map(|executed| (executed.hash, executed)).collect();
        for task in tasks {
            let name = format!("task {} of {} (slot {})", task.occurrence, task.batch, task.slot);
            let executed = on_chain.get(&task.user_op_hash);
            // With `overlap`, a later slot's retry can have the hash of the attempt that failed.
            let shown = executed.filter(|executed| executed.slot <= task.slot).map(|executed| &executed.success);
            let right = match &task.state {
                TaskState::Executed { .. } => executed.is_some_and(|executed| executed.success),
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
