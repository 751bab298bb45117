//! The events in an occurrence's history.

use alloy::primitives::{Address, B256};
use ditto_host::counted;
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// Time of the event, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    pub workflow: u64,
    /// The slot in which its triggers fired.
    pub slot: Slot,
    /// The slot of the attempt; later than `slot` when it was carried over.
    pub attempt: Slot,
    #[serde(flatten)]
    pub event: Event,
}

impl Line {
    /// The occurrence of this line.
    #[must_use]
    pub fn occurrence(&self) -> Occurrence {
        Occurrence { workflow: self.workflow, slot: self.slot }
    }
}

/// An event of an occurrence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum Event {
    /// Its triggers fired, or it was carried over.
    Due {
        /// Number of the target chain's pin.
        pin: u64,
        /// Hash of the code that runs.
        code: B256,
    },
    /// Its run ended.
    Simulated {
        /// The outcome's kind.
        outcome: String,
        /// Details of the outcome.
        detail: String,
        /// Wall-clock time, in milliseconds.
        wall_ms: u64,
        /// Number of reads.
        reads: usize,
        /// Largest resident set, in bytes.
        memory_bytes: u64,
    },
    /// Its calls cannot become an operation.
    Refused {
        /// The reason.
        why: String,
    },
    /// The result of its calls.
    Found {
        /// `operation`, `nothing`, `refused` or `trouble`.
        finding: String,
        /// The operation's hash, or the reason.
        detail: String,
    },
    /// This operator signed a verdict on it.
    Judged {
        performer: Address,
        proposal: B256,
        /// The batch's index in the proposal.
        #[serde(default)]
        index: u16,
        operation: B256,
        verdict: String,
    },
    /// This operator proposed it.
    Proposed {
        /// This operator's rank in the slot.
        rank: u64,
        operation: B256,
    },
    /// The target chain has a certificate for its batch, or for a part of it.
    Certified {
        proposal: B256,
        /// The batch's index in it.
        index: u16,
        /// Number of signers.
        signers: u32,
        block: u64,
        transaction: B256,
    },
    /// The target chain has a certificate that rejects it.
    Rejected { operation: B256, reason: String, block: u64, transaction: B256 },
    /// The target chain shows that it was executed.
    Executed { operation: B256, block: u64, transaction: B256 },
    /// The target chain shows that its calls reverted. It counts as executed, and is not repeated.
    Reverted {
        operation: B256,
        /// The revert reason.
        reason: String,
        block: u64,
        transaction: B256,
    },
    /// Its operation has expired, and the target chain shows no outcome.
    Expired,
}

impl Event {
    /// Whether the event comes from the target chain, not from the operator.
    #[must_use]
    pub fn is_shown(&self) -> bool {
        matches!(self, Self::Certified { .. }) || self.is_end()
    }

    /// The operation on which a quorum decided, and whether it approved it.
    #[must_use]
    pub fn decision(&self) -> Option<(B256, bool)> {
        match self {
            Self::Executed { operation, .. } | Self::Reverted { operation, .. } => Some((*operation, true)),
            Self::Rejected { operation, .. } => Some((*operation, false)),
            _ => None,
        }
    }

    /// Whether the event ends the attempt on the target chain.
    #[must_use]
    pub fn is_end(&self) -> bool {
        matches!(self, Self::Rejected { .. } | Self::Executed { .. } | Self::Reverted { .. } | Self::Expired)
    }
}

impl std::fmt::Display for Event {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Due { pin, code } => write!(f, "due         read at block {pin}, code {code}"),
            Self::Simulated { outcome, detail, wall_ms, reads, memory_bytes } => {
                let kib = memory_bytes / 1024;
                let reads = counted(*reads, "read");
                write!(f, "simulated   {outcome} after {wall_ms} ms, {reads}, {kib} KiB")?;
                if detail.is_empty() { Ok(()) } else { write!(f, ": {detail}") }
            }
            Self::Refused { why } => write!(f, "refused     {why}"),
            Self::Found { finding, detail } if detail.is_empty() => write!(f, "built       {finding}"),
            Self::Found { finding, detail } => write!(f, "built       {finding}: {detail}"),
            Self::Judged { performer, proposal, verdict, .. } => {
                write!(f, "judged      {verdict}; proposed by {performer} in {proposal}")
            }
            Self::Proposed { rank, operation } => write!(f, "proposed    by us, rank {rank}, operation {operation}"),
            Self::Certified { proposal, index, signers, block, transaction } => {
                let batch = BatchId { proposal: *proposal, index: *index };
                write!(f, "certified   batch {batch}, by {signers} operators; block {block}, transaction {transaction}")
            }
            Self::Rejected { reason, block, transaction, .. } => {
                write!(f, "rejected    {reason}; block {block}, transaction {transaction}")
            }
            Self::Executed { block, transaction, .. } => {
                write!(f, "executed    its calls went through; block {block}, transaction {transaction}")
            }
            Self::Reverted { reason, block, transaction, .. } => {
                write!(f, "executed    its calls reverted: {reason}; block {block}, transaction {transaction}")
            }
            Self::Expired => write!(f, "expired     the chain did not show it executed while it was valid"),
        }
    }
}
