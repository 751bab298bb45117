//! Gives every item that a workflow has owed its outcome. Views, the export and `retry` only render a [`Ledger`].
//!
//! | Source | Shows |
//! |---|---|
//! | `lineage` | the workflow's versions, and the rows of their sheets |
//! | `operations` | the items that operators executed or skipped |
//! | `deadlines` | the due times without a run, and until when operators can pay the rest |
//! | `nonces` | what the owner has paid or settled since |

mod deadlines;
mod ledger;
mod lineage;
pub(crate) mod nonces;
mod operations;
pub(crate) mod receipts;
pub(crate) mod terms;

use alloy::primitives::{Address, B256, U256};
use ditto_evaluator::{Failure, Key, Skipped, Spent};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox_api::Call;

pub(crate) use self::ledger::Ledger;
pub(crate) use self::lineage::beginnings;
use crate::model::decoder::Decoder;

/// A run that has items or several operations, or a due time at which no run began.
#[derive(Debug, Default)]
pub(crate) struct Run {
    /// In Unix seconds.
    pub due: u64,
    /// The slot of its first successful operation; `None` if it has not begun.
    pub first: Option<Slot>,
    /// The last version that could execute it. Its sheet and limits apply to the unhandled items.
    pub version: WorkflowId,
    /// Its successful operations.
    pub operations: Vec<Operation>,
    /// The last operation that handled items.
    pub last: Option<Occurrence>,
    pub items: Vec<Item>,
    /// The number of unhandled items that `items` lacks, because only the script knows their keys.
    pub unnamed: u64,
    /// Whether the owner has paid or settled some of the items that `items` lacks.
    pub hides_settled: bool,
    pub spent: Spent,
    pub stage: Stage,
    /// Whether its version pays a sheet, and so has work at every due time.
    pub is_sheet: bool,
    /// For a due time at which no run began: whether only its script can tell what it owed, and operators do not make up for it.
    pub needs_script: bool,
    /// Whether it owed anything only if a condition held.
    pub is_conditional: bool,
    /// Whether its items are those of the script's present list, because it could not run on the state of its due time.
    pub is_from_present: bool,
}

/// Whether operators can still execute a run's unhandled items. Times are in Unix seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Stage {
    /// No item is left, or the rest waits as long as its events do.
    #[default]
    Handled,
    /// Operators can execute them until this time. A successful operation extends it.
    Open { until: u64 },
    /// No block after this time can execute them.
    Closed { at: u64 },
    /// The endpoint does not show when one of its versions began or ended.
    Unknown,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Operation {
    pub occurrence: Occurrence,
    pub succeeded: bool,
    pub transaction: B256,
    pub block: u64,
    /// In wei.
    pub fee: U256,
}

#[derive(Debug)]
pub(crate) struct Item {
    pub key: Key,
    pub outcome: Outcome,
    /// Empty unless a skip has recorded them, the item is a sheet's row, or its run never began.
    pub calls: Vec<Call>,
    /// The operation that executed or skipped it.
    pub operation: Option<Operation>,
    pub skipped: Option<Skipped>,
    /// The key of the nonce that its later payment or settlement spends.
    pub payment: Address,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Executed,
    /// It was executed, but the token logged nothing for its transfer.
    Unconfirmed,
    Open,
    Skipped,
    /// It was open when its run ended.
    GivenUp,
    /// Its run never began.
    Missed,
    PaidLater,
    /// The owner has recorded that it is no longer owed.
    Settled,
    Unknown,
}

impl Outcome {
    /// Its stable name in JSON and CSV.
    pub(crate) fn code(self) -> &'static str {
        match self {
            Self::Executed => "executed",
            Self::Unconfirmed => "unconfirmed",
            Self::Open => "open",
            Self::Skipped => "skipped",
            Self::GivenUp => "given_up",
            Self::Missed => "missed",
            Self::PaidLater => "paid_later",
            Self::Settled => "settled",
            Self::Unknown => "unknown",
        }
    }

    /// Whether it is still owed, and only the owner can pay it.
    pub(crate) fn is_unpaid(self) -> bool {
        matches!(self, Self::Skipped | Self::GivenUp | Self::Missed)
    }
}

impl Run {
    pub(crate) fn is_open(&self) -> bool {
        matches!(self.stage, Stage::Open { .. })
    }

    /// The outcome of the items that neither operators nor the owner have handled.
    pub(crate) fn rest(&self) -> Outcome {
        match self.stage {
            _ if self.hides_settled => Outcome::Unknown,
            Stage::Handled | Stage::Open { .. } => Outcome::Open,
            Stage::Closed { .. } if self.first.is_some() => Outcome::GivenUp,
            Stage::Closed { .. } => Outcome::Missed,
            Stage::Unknown => Outcome::Unknown,
        }
    }

    pub(crate) fn with(&self, outcome: Outcome) -> impl Iterator<Item = &Item> {
        self.items.iter().filter(move |item| item.outcome == outcome)
    }

    /// The number of items with this outcome, including the unnamed ones.
    pub(crate) fn count(&self, outcome: Outcome) -> usize {
        self.with(outcome).count() + if outcome == self.rest() { self.unnamed as usize } else { 0 }
    }

    pub(crate) fn unpaid(&self) -> usize {
        self.count(Outcome::Skipped) + self.count(Outcome::GivenUp) + self.count(Outcome::Missed)
    }

    /// Whether operators have passed over its due time for good, and its script may have had items then.
    pub(crate) fn is_missed_list(&self) -> bool {
        self.needs_script && matches!(self.stage, Stage::Closed { .. })
    }

    /// Whether it is a due time at which no run began, and whose items are unknown.
    pub(crate) fn is_bare(&self) -> bool {
        self.first.is_none() && self.items.is_empty()
    }
}

impl Item {
    /// Whether this operation has executed or skipped it.
    pub(crate) fn is_handled_by(&self, operation: &Operation) -> bool {
        self.operation.is_some_and(|own| own.occurrence == operation.occurrence)
    }

    /// Whether this operation has made its calls, whether or not a token confirms them.
    pub(crate) fn is_executed_by(&self, operation: &Operation) -> bool {
        self.is_handled_by(operation) && self.skipped.is_none()
    }

    /// Why it was skipped or is unconfirmed; empty otherwise.
    pub(crate) fn reason(&self, decoder: &Decoder) -> String {
        if self.outcome == Outcome::Unconfirmed {
            return "the token logged nothing for its transfer".to_owned();
        }
        self.skipped.as_ref().map_or_default(|skipped| reason(skipped, decoder))
    }
}

/// Why an item or event is skipped.
pub(crate) fn reason(skipped: &Skipped, decoder: &Decoder) -> String {
    match skipped.failure {
        Failure::Reverted if skipped.data.is_empty() => "a call reverts without a reason".to_owned(),
        Failure::Reverted => format!("a call reverts: {}", decoder.revert(&skipped.data)),
        Failure::ReturnedFalse => "the token returns false".to_owned(),
        Failure::NotAllowed => "the policy or the session's limits do not allow its calls".to_owned(),
        Failure::TooLarge => "it needs more gas than `max_call_gas` or an operation allows".to_owned(),
        Failure::ScriptFailed => "the script fails on this event".to_owned(),
        Failure::RevertedOnChain => "its operations revert on the chain, although their dry runs succeed".to_owned(),
    }
}
