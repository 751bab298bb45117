//! The messages between stages, in the order of the [pipeline](crate::pipeline). Stages share only these types.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes, U256};
use ditto_chain::Head;
use ditto_evaluator::internal::{Owed, Run};
use ditto_p2p::{MessageToken, PeerId};
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::Eligibility;
use ditto_protocol::evidence::Observation;
use ditto_protocol::internal::{CertificateCost, proposed_pins};
use ditto_protocol::network::Edition;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::paymaster::Payer;
use ditto_protocol::proposal::{BatchId, Pin, ProposedBatch};
use ditto_protocol::task::{Occurrence, Task, WorkflowId};
use ditto_protocol::terms::Terms;
use ditto_protocol::verdict::{Reason, VerdictVector};
use ditto_protocol::wire::Split;
use ditto_runtime::stage::{Deadline, Outbox};
use ditto_workflow::reads::SlotReads;
use ditto_workflow::registry::{Workflow, declared_calls};
use ditto_workflow::slot::seed;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use crate::feeds::{Added, Inputs, Refusal};
use crate::load::byte_limit::SlotBytes;
use crate::load::control::{DEFERRED, Permit};
use crate::load::room::Room;
use crate::load::sponsors::Sponsors;
use crate::observe::history::Event;
use crate::pipeline::checked_nonces::CheckedNonces;
use crate::pipeline::delay::Delay;
use crate::pipeline::derived::DerivedCell;
use crate::pipeline::gate::Gate;
use crate::pipeline::hints::Hints;
use crate::pipeline::seen_task::SeenTask;
use crate::pipeline::unexecuted::SlotView;

/// Number of standbys per slot that receive votes directly, and may request votes in parts.
pub const FIRST_STANDBYS: usize = 3;

/// A slot as this operator sees it. All work in the slot shares it.
#[derive(Debug)]
pub struct SlotContext {
    pub slot: Slot,
    /// The edition of the protocol that applies.
    pub edition: Edition,
    /// The gas limits and fees of its operations.
    pub terms: Terms,
    /// Its first second, Unix time.
    pub start_seconds: u64,
    /// The target chain's pin.
    pub head: Head,
    /// The pins of all chains.
    pub pins: Vec<Pin>,
    /// Hash of the pins that proposals sign.
    pub pins_hash: B256,
    /// The operator set that is current at the pin.
    pub set: Arc<OperatorSet>,
    /// Performers by rank: indices into the set.
    pub ranks: Vec<usize>,
    /// This operator's rank, if it is a performer.
    pub own_rank: Option<usize>,
    /// This operator's index in the set, if it is a member.
    pub own_index: Option<usize>,
    /// Whether its votes count in this slot, and why not.
    pub own_eligibility: Eligibility,
    /// The funds of accounts and paymasters at the pin, in wei, as far as they are known.
    pub funds: Mutex<BTreeMap<Payer, U256>>,
    /// The chain's room for its operations.
    pub room: Arc<Room>,
    /// What a sequencer includes. Set when its plan begins, if the chain has one.
    pub bytes: OnceLock<SlotBytes>,
    /// The chain reads of the slot's runs.
    pub reads: Arc<SlotReads>,
    /// The time that is added to `end`, `proposed_until` and the last proposal.
    pub extension: Duration,
    /// The round trip to the target chain's endpoint; zero if that is nearby.
    pub round_trip: Duration,
    /// The end of the slot. Due occurrences must be found and their code read by then.
    pub end: Deadline,
    /// Work that begins after this time is too late for the last proposal.
    pub proposed_until: Deadline,
    /// Runs must have their results by then, and the operator votes on what it has: half a slot after the end, or in the
    /// middle of a longer validity. Without a quorum, every operator would have to run them again.
    pub results_until: Deadline,
    /// A block of this Unix time should show the slot's operations. Those that it lacks are attempted again.
    pub expected_by: u64,
    /// The end of the operations' validity. Votes are useful until then.
    pub votes_until: Deadline,
    /// In a slot that was planned before it began: until then, its work counts as early.
    pub early_until: Option<Instant>,
    /// Whether a late block could still replace the target chain's pin as the last one before the pin time.
    pub is_pin_assumed: bool,
    /// Holds results back until the slot has begun.
    pub gate: Arc<Gate>,
    /// What the operator has derived from the chain that ends in its pin. Set when its plan begins.
    pub derived: DerivedCell,
    /// The nonces with which its runs were decided.
    pub nonces: CheckedNonces,
    /// Findings for the scheduler.
    pub hints: Arc<Hints>,
    /// The paymasters' consent, as far as this operator knows it.
    pub sponsors: Arc<Sponsors>,
    /// Runs proposed occurrences that have no result yet. `None` if this operator has no part in the slot.
    pub unplanned: Option<mpsc::Sender<Unplanned>>,
    /// Set when this operator has a result for every due occurrence, and has approved each of its operations. Then the next
    /// slot may be planned.
    pub finished: CancellationToken,
}

impl SlotContext {
    pub(super) fn view(&self) -> SlotView {
        let Self { slot, expected_by, results_until, .. } = *self;
        SlotView { slot, pin_time: self.head.timestamp, expected_by, results_until, hints: self.hints.clone() }
    }

    /// The seed of a workflow's `Math.random`: different for every slot and workflow, equal on all operators.
    #[must_use]
    pub fn seed(&self, workflow: WorkflowId) -> B256 {
        seed(self.slot, workflow, self.pins_hash)
    }

    /// The `pins` of this slot's proposals.
    pub(crate) fn signed_pins(&self, target_chain: u64) -> B256 {
        match self.edition.rules().checked_pins {
            true => ditto_protocol::internal::checked_pins(&self.pins, self.pins_hash, target_chain),
            false => self.pins_hash,
        }
    }

    /// The pins that its proposals list.
    pub(crate) fn proposed_pins(&self, target_chain: u64) -> Vec<Pin> {
        proposed_pins(self.edition, &self.pins, target_chain)
    }

    /// Whose turns and allowances a workflow uses: its account's, until its paymaster has consented.
    pub(crate) fn payer(&self, workflow: &Workflow) -> Payer {
        match workflow.payer(self.edition) {
            Payer::Paymaster(_) if !self.sponsors.consents(workflow.id) => Payer::Account(workflow.account),
            payer => payer,
        }
    }

    /// Whether a task offers more than the network's tip.
    pub(crate) fn is_tipped(&self, task: &Task) -> bool {
        self.edition.rules().urgency && task.op.max_priority_fee > self.terms.priority_fee_wei.into()
    }

    pub(crate) fn delay(&self) -> Delay {
        Delay { extension: self.extension, round_trip: self.round_trip }
    }

    /// Whether work on the slot is ahead of time.
    #[must_use]
    pub fn is_early(&self) -> bool {
        self.early_until.is_some_and(|until| Instant::now() < until)
    }

    /// A slot without operators, whose deadlines never end.
    pub(crate) fn bare(slot: Slot) -> Self {
        Self {
            slot,
            edition: Edition::One,
            terms: Terms::default(),
            start_seconds: 0,
            head: Head { number: 5, hash: B256::ZERO, parent: B256::ZERO, timestamp: 0, base_fee: 0 },
            pins: Vec::new(),
            pins_hash: B256::ZERO,
            set: Arc::new(OperatorSet::new(1, Vec::new(), B256::ZERO)),
            ranks: Vec::new(),
            own_rank: None,
            own_index: None,
            own_eligibility: Eligibility::Attests,
            funds: Mutex::default(),
            room: Arc::default(),
            reads: Arc::new(SlotReads::new(Arc::default(), &[])),
            extension: Duration::ZERO,
            round_trip: Duration::ZERO,
            end: Deadline::none(),
            proposed_until: Deadline::none(),
            results_until: Deadline::none(),
            expected_by: u64::MAX,
            votes_until: Deadline::none(),
            early_until: None,
            is_pin_assumed: false,
            gate: Arc::default(),
            bytes: OnceLock::new(),
            derived: DerivedCell::default(),
            nonces: CheckedNonces::default(),
            hints: Arc::default(),
            sponsors: Arc::default(),
            unplanned: None,
            finished: CancellationToken::new(),
        }
    }
}

/// Proposed occurrences for which this operator has no result yet.
#[derive(Debug)]
pub struct Unplanned {
    pub context: Arc<SlotContext>,
    /// Each with the signed values of its task.
    pub occurrences: Vec<(Occurrence, Vec<Bytes>)>,
}

/// A due workflow in its slot, for the sandbox.
#[derive(Clone, Debug)]
pub struct Due {
    /// The slot it is attempted in.
    pub context: Arc<SlotContext>,
    /// The occurrence; it belongs to an earlier slot if it was carried over.
    pub occurrence: Occurrence,
    /// The slot whose schedule triggered it.
    pub due_slot: Slot,
    /// The workflow.
    pub workflow: Arc<Workflow>,
    /// Its code.
    pub code: Arc<[u8]>,
    /// The observations that triggered it.
    pub evidence: Arc<[Observation]>,
    /// The logs that triggered it.
    pub events: Events,
    /// Its permit from load control. A run without one waits for it in the simulate stage.
    pub permit: Option<Arc<Permit>>,
}

impl Due {
    /// The occurrence as the evaluator takes it.
    pub(crate) fn run(&self) -> Run<'_> {
        Run {
            workflow: &self.workflow,
            occurrence: self.occurrence,
            is_declared: declared_calls(&self.code).is_some(),
            owed: &self.events.owed,
        }
    }
}

/// The logs that triggered an occurrence, and its signed values.
#[derive(Clone, Debug, Default)]
pub struct Events {
    /// The values of its feeds.
    pub inputs: Inputs,
    /// Its events, and the state of its run.
    pub owed: Owed,
}

/// A finished run.
#[derive(Debug)]
pub struct Simulated {
    /// The occurrence that ran.
    pub due: Due,
    /// Its outcome, or why it did not run.
    pub outcome: Result<ditto_sandbox::Outcome, Trouble>,
    /// Hash of the reads and their answers.
    pub reads: B256,
    /// Its permit from load control, which it keeps until its operation is built.
    pub permit: Option<Permit>,
}

/// The result for an occurrence.
#[derive(Clone, Debug, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum LocalResult {
    /// An operation that succeeds and that the session allows.
    Operation {
        task: Box<Task>,
        /// Its userOpHash.
        hash: B256,
        /// Sets its `preVerificationGas` in a batch.
        certificate: CertificateCost,
        /// An earlier operation of its workflow was approved and has not executed, so this one may not execute either.
        is_doubtful: bool,
    },
    /// The workflow has nothing to do.
    Nothing,
    /// The operation is not allowed, or cannot execute.
    Refused(Reason),
    /// This machine or its endpoint failed, so there is no verdict.
    Trouble(Trouble),
}

impl LocalResult {
    /// Its task, if it is an operation.
    pub(crate) fn task(&self) -> Option<&Task> {
        match self {
            Self::Operation { task, .. } => Some(task),
            Self::Nothing | Self::Refused(_) | Self::Trouble(_) => None,
        }
    }

    /// An operation that always pays the usual amount.
    #[cfg(test)]
    pub(crate) fn operation(task: Task, hash: B256) -> Self {
        Self::Operation { task: Box::new(task), hash, certificate: CertificateCost::default(), is_doubtful: false }
    }

    /// The outcome's name in metrics and in the history.
    #[must_use]
    pub fn label(&self) -> &'static str {
        self.into()
    }

    /// Its entry in the history.
    #[must_use]
    pub fn event(&self) -> Event {
        let detail = match self {
            Self::Operation { hash, .. } => hash.to_string(),
            Self::Nothing => String::new(),
            Self::Refused(reason) => reason.label().to_owned(),
            Self::Trouble(trouble) => trouble.label().to_owned(),
        };
        Event::Found { finding: self.label().to_owned(), detail }
    }
}

/// A local reason for having no result. The operator abstains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// More occurrences were due than this operator can simulate, or than the chain can include.
    Deferred,
    /// An earlier operation of the workflow may still execute.
    InFlight,
    /// A trigger could not be evaluated.
    Trigger,
    /// A feed has no value for the slot, or several.
    NoValue,
    /// The workflow's code could not be fetched.
    Code,
    /// The sandbox's queue was full.
    Busy,
    /// The sandbox ended without a report.
    Crashed,
    /// The run ended for a reason that depends on this machine, such as a timeout. Holds the outcome's label.
    Run(&'static str),
    /// The endpoint failed during the dry run.
    Rpc,
    /// The operation was not built in time.
    Late,
    /// The operator's `[abstain]` table lists it.
    Listed,
}

impl Trouble {
    /// Its name in metrics and in the history.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Deferred => DEFERRED,
            Self::InFlight => "under_way",
            Self::Trigger => "trigger",
            Self::NoValue => "no_value",
            Self::Code => "code",
            Self::Busy => "busy",
            Self::Crashed => "crashed",
            Self::Run(outcome) => outcome,
            Self::Rpc => "rpc",
            Self::Late => "late",
            Self::Listed => "listed",
        }
    }
}

/// A slot's events for the propose and judge stages.
#[derive(Clone, Debug)]
pub enum Note {
    /// The slot was opened. The plan announces its occurrences with `Added`.
    Planned { context: Arc<SlotContext> },
    /// These occurrences may be due. They are in the order in which operators work on them.
    Added { slot: Slot, due: Arc<[Occurrence]> },
    /// This operator does not run these occurrences, unless a performer proposes them.
    Skipped { slot: Slot, occurrences: Arc<[Occurrence]> },
    /// No further occurrences are added.
    Listed { slot: Slot },
    /// An occurrence was simulated and built, or could not be.
    Found {
        slot: Slot,
        occurrence: Occurrence,
        /// Its result.
        result: Arc<LocalResult>,
    },
}

impl Note {
    /// Sends it to the judge and propose stages, once the slot has begun. A stage that refuses it counts the refusal, and other
    /// operators, or a later slot, attempt the occurrences.
    pub async fn send(self, context: &SlotContext, judge: &Outbox<JudgeInput>, propose: &Outbox<ProposeInput>) {
        let (judge, propose) = (judge.clone(), propose.clone());
        let (votes_until, results_until) = (context.votes_until, context.results_until);
        let sending = async move {
            // The proposer must know a slot before the judge reports other performers' proposals. A result goes to the judge
            // first, so that the journal covers an approval before the performer proposes the operation.
            if matches!(self, Self::Planned { .. }) {
                propose.offer(self.clone().into(), results_until).await;
                judge.offer(self.into(), votes_until).await;
            } else {
                judge.offer(self.clone().into(), votes_until).await;
                propose.offer(self.into(), results_until).await;
            }
        };
        context.gate.pass(sending).await;
    }
}

/// Input of the propose stage.
#[derive(Debug)]
pub enum ProposeInput {
    Note(Note),
    /// An eligible performer proposed these tasks. We leave identical ones out of our own proposal.
    Seen {
        slot: Slot,
        covered: Vec<(Occurrence, SeenTask)>,
    },
}

impl From<Note> for ProposeInput {
    fn from(note: Note) -> Self {
        Self::Note(note)
    }
}

/// Input of the judge stage.
#[derive(Debug)]
pub enum JudgeInput {
    /// A message about a slot.
    Note(Note),
    /// A proposed batch.
    Proposed {
        /// The batch, decoded and otherwise unchecked.
        batch: Box<ProposedBatch>,
        /// The forwarder and the pending gossip verdict; `None` for this operator's own proposal.
        from: Option<(PeerId, MessageToken)>,
    },
    /// A request for votes in parts.
    Asked {
        /// The request, decoded and otherwise unchecked.
        split: Box<Split>,
        /// The pending gossip verdict.
        token: Option<MessageToken>,
    },
    /// An occurrence that may have to run again with a proposal's values. It precedes the first result.
    UsesFeeds(Box<Due>),
    /// An occurrence does not run with a proposal's values, and keeps its result.
    NoRerun { slot: Slot, occurrence: Occurrence },
}

/// Input of the feeds stage: signed values that are not verified yet.
#[derive(Debug)]
pub enum ValueInput {
    /// From a client of the server for authors.
    Delivered { feed: B256, bytes: Vec<u8>, reply: oneshot::Sender<Result<Added, Refusal>> },
    /// From another operator, after the feed's id.
    Gossiped { bytes: Vec<u8>, token: MessageToken },
    /// From a proposal, for an occurrence that is to run with them.
    Proposed { due: Box<Due>, inputs: Vec<Bytes> },
}

impl From<Note> for JudgeInput {
    fn from(note: Note) -> Self {
        Self::Note(note)
    }
}

/// A judged batch, not yet signed.
#[derive(Debug)]
pub struct Judged {
    pub context: Arc<SlotContext>,
    pub batch: Arc<ProposedBatch>,
    pub id: BatchId,
    /// The userOpHash of every task.
    pub hashes: Arc<[B256]>,
    /// One verdict per task.
    pub verdicts: VerdictVector,
    /// Whether this is a part of earlier verdicts that the aggregator requested.
    pub part: bool,
}

/// A signed vote.
#[derive(Debug)]
pub struct Ballot {
    pub slot: Slot,
    pub id: BatchId,
    /// The proposed batch.
    pub batch: Arc<ProposedBatch>,
    pub hashes: Arc<[B256]>,
    /// The verdicts.
    pub verdicts: VerdictVector,
    /// The encoded vote.
    pub bytes: Vec<u8>,
    /// Whether it was gossiped, so that all nodes have it.
    pub gossiped: AtomicBool,
}
