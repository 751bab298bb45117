//! The messages between stages, in the order of the [pipeline](crate::pipeline). Stages share only these types.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use alloy::primitives::{B256, Bytes};
use ditto_daemon::stage::Outbox;
use ditto_evaluator::Run;
use ditto_p2p::{MessageToken, PeerId};
use ditto_protocol::CertificateCost;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::{Occurrence, Task};
use ditto_protocol::verdict::{Reason, VerdictVector};
use ditto_protocol::wire::Split;
use ditto_workflow::registry::{Workflow, declared_calls};
use tokio::sync::oneshot;

pub use crate::due::Events;
use crate::feeds::{Added, Refusal};
use crate::load::control::{DEFERRED, Permit};
use crate::observe::history::Event;
use crate::pipeline::seen_task::SeenTask;
pub use crate::slot_state::context::{SlotContext, Unplanned};

/// Number of standbys per slot that receive votes directly, and may request votes in parts.
pub const FIRST_STANDBYS: usize = 3;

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
        let judge = judge.clone();
        let propose = propose.clone();
        let SlotContext { votes_until, results_until, .. } = *context;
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
    /// An occurrence that may have to run again with a proposal's values. This message precedes its first result.
    UsesFeeds(Box<Due>),
    /// An occurrence does not run with a proposal's values, and keeps its result.
    NoRerun { slot: Slot, occurrence: Occurrence },
}

/// Input of the feeds stage: signed values that are not verified yet.
#[derive(Debug)]
pub enum ValueInput {
    /// From a client of the server for authors.
    Delivered { feed: B256, bytes: Vec<u8>, reply: oneshot::Sender<Result<Added, Refusal>> },
    /// From another operator. The bytes are the feed's id, followed by the value.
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
    /// Whether it answers a request for votes in parts.
    pub is_part: bool,
    /// The encoded vote.
    pub bytes: Vec<u8>,
    /// Whether it was gossiped, so that all nodes have it.
    pub gossiped: AtomicBool,
}
