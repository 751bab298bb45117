//! The states of a proposed task, from the proposal to its end.

use alloy::primitives::B256;
use serde::{Deserialize, Serialize};

/// A proposed task's state. The last five are final: a task reaches exactly one of them, once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum TaskState {
    /// Proposed; waiting for votes.
    Proposed,
    /// A quorum approved or rejected it.
    Certified,
    /// Its certificate was sent to the chain.
    Submitted,
    /// The operation executed successfully.
    Executed {
        /// The transaction, whoever sent it.
        tx: B256,
    },
    /// A quorum rejected it.
    Rejected {
        /// The rejecting verdict's label.
        reason: String,
    },
    /// It was approved, but did not execute successfully.
    #[strum(serialize = "failed")]
    FailedOnChain {
        /// The reason, according to the chain.
        reason: String,
    },
    /// The same operation executed as part of another batch, or another operation used its nonce.
    Superseded {
        /// The transaction.
        tx: B256,
    },
    /// Its validity ended first.
    Expired {
        /// `no_quorum` or `abstained`, with how the votes were divided, if there were any; `not_submitted`, with
        /// the submit error, if known; or `other_release`, for batches that this release cannot read.
        reason: String,
    },
}

impl TaskState {
    #[must_use]
    pub fn label(&self) -> &'static str {
        self.into()
    }

    /// Whether the state is final.
    #[must_use]
    pub fn is_end(&self) -> bool {
        !matches!(self, Self::Proposed | Self::Certified | Self::Submitted)
    }

    /// Whether this state may change to `next`: only forward, and never after a final state.
    #[must_use]
    pub fn may_become(&self, next: &Self) -> bool {
        match (self, next) {
            (Self::Proposed, next) => *next != Self::Proposed,
            (Self::Certified, next) => !matches!(next, Self::Proposed | Self::Certified),
            (Self::Submitted, next) => next.is_end(),
            _ => false,
        }
    }
}
