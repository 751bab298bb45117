//! Why a certificate cannot be submitted.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, U256};
use ditto_chain::RpcError;

use crate::ledger::LedgerError;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The simulation reverts.
    #[error("{0}")]
    WouldRevert(String),
    /// The simulation reverts because signers lost power, or may not vote any more.
    #[error("{0}")]
    NoQuorum(String),
    /// None of its operations would execute; the reasons by index.
    #[error("none of its operations would execute: {}", join_reasons(.0))]
    SettlesNothing(BTreeMap<u16, String>),
    /// All of it is already on the chain.
    #[error("this batch is already on the chain")]
    Done,
    /// Other operations used the nonces of all of its own.
    #[error("other operations used the nonces of all operations that it approves")]
    Superseded,
    /// Its validity is over.
    #[error("its operations' validity ended before it could be sent")]
    TooLate,
    /// This node is a standby, and it is not its turn yet.
    #[error("not this node's turn to submit before {0} (Unix time)")]
    NotYet(u64),
    /// This node is an operator that may not submit.
    #[error(transparent)]
    NoTurn(#[from] NoTurn),
    /// No endpoint answers.
    #[error("{0}")]
    Node(String),
    /// The endpoint has no recent block.
    #[error("the node is behind: its latest block is {0} seconds old")]
    Behind(u64),
    /// The chain's fee exceeds the configured maximum.
    #[error("the base fee, {base} wei, is above `{table}.max_fee_wei` ({ceiling}): raise that, or wait")]
    Fees {
        /// The configuration table with the maximum.
        table: &'static str,
        /// The chain's base fee, in wei per gas.
        base: u128,
        /// The maximum, in wei per gas.
        ceiling: u64,
    },
    /// Nodes refuse transactions with such a total fee.
    #[error(
        "{gas} gas at {fee} wei exceeds the endpoint's cap on one transaction's fee: wait for lower fees, or raise its \
         --rpc.txfeecap and `limits.tx_fee_cap`"
    )]
    TooDear {
        /// The gas limit.
        gas: u64,
        /// Wei per gas.
        fee: u64,
    },
    /// Its operations pay too little of its cost, so it waits.
    #[error("its operations pay {percent} percent of its cost; it waits for {wait_ms} ms")]
    Small {
        /// The share of the cost that they pay, in percent.
        percent: u64,
        /// The wait, in milliseconds.
        wait_ms: u64,
    },
    /// Blocks or the endpoint's pool have no room for it yet.
    #[error("the chain is full, or the pool holds no further transaction of the submitter")]
    ChainFull {
        /// The block that showed it. The next one may have arrived since.
        head: u64,
    },
    /// The base fee has risen above its operations' fee limits.
    #[error("the base fee is above the {limit} wei that its operations pay at most")]
    FeeLimit {
        /// Their average limit, in wei per gas.
        limit: u128,
    },
    /// The account has too little funds.
    #[error("{submitter} has {balance} wei, and needs {needed} to submit: send it funds")]
    Funds {
        submitter: Address,
        /// Its balance, in wei.
        balance: U256,
        /// The required balance, in wei.
        needed: U256,
    },
    /// Foreign transactions keep using the nonces.
    #[error("the node rejected every nonce that it suggested")]
    Nonce,
    /// The remote signer is unavailable.
    #[error("cannot sign with the submitter key")]
    Key,
    /// It cannot be recorded, and so must not be sent.
    #[error("{0}")]
    Ledger(String),
}

impl SubmitError {
    #[must_use]
    pub fn label(&self) -> &'static str {
        match self {
            Self::WouldRevert(_) => "would_revert",
            Self::NoQuorum(_) => "no_quorum",
            Self::SettlesNothing(_) => "settles_nothing",
            Self::Done => "done",
            Self::Superseded => "superseded",
            Self::TooLate => "too_late",
            Self::NotYet(_) => "not_yet",
            Self::NoTurn(_) => "no_turn",
            Self::Node(_) => "node",
            Self::Behind(_) => "behind",
            Self::Fees { .. } | Self::TooDear { .. } => "fees",
            Self::Small { .. } => "small",
            Self::ChainFull { .. } => "chain_full",
            Self::FeeLimit { .. } => "fee_limit",
            Self::Funds { .. } => "funds",
            Self::Nonce => "nonce",
            Self::Key => "key",
            Self::Ledger(_) => "ledger",
        }
    }

    pub const LABELS: [&'static str; 18] = [
        "would_revert",
        "no_quorum",
        "settles_nothing",
        "done",
        "superseded",
        "too_late",
        "not_yet",
        "no_turn",
        "node",
        "behind",
        "fees",
        "small",
        "chain_full",
        "fee_limit",
        "funds",
        "nonce",
        "key",
        "ledger",
    ];

    /// Whether the simulation shows that it would revert or settle nothing.
    #[must_use]
    pub fn reverts(&self) -> bool {
        matches!(self, Self::WouldRevert(_) | Self::NoQuorum(_) | Self::SettlesNothing(_))
    }

    /// Whether its outcome is already on the chain, whoever submitted it. A reorganisation may undo that.
    #[must_use]
    pub fn is_done(&self) -> bool {
        matches!(self, Self::Done | Self::Superseded)
    }

    /// Whether the reason follows from the chain's state. Other reasons concern this node, and say nothing about
    /// the operations.
    #[must_use]
    pub fn is_of_the_chain(&self) -> bool {
        self.reverts() || self.is_done() || matches!(self, Self::TooLate)
    }

    /// Whether the reason may disappear by the next attempt. Even a revert may: the node was behind, or an account
    /// receives funds.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        !matches!(self, Self::Done | Self::Superseded | Self::TooLate)
    }
}

/// Lists each reason once.
fn join_reasons(reasons: &BTreeMap<u16, String>) -> String {
    let each: BTreeSet<&str> = reasons.values().map(String::as_str).collect();
    if each.is_empty() { "no reason is known".to_owned() } else { Vec::from_iter(each).join("; ") }
}

impl From<RpcError> for SubmitError {
    fn from(error: RpcError) -> Self {
        Self::Node(error.to_string())
    }
}

impl From<LedgerError> for SubmitError {
    fn from(error: LedgerError) -> Self {
        Self::Ledger(error.to_string())
    }
}

/// Why a node has no turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoTurn {
    /// The contract would refuse its submission.
    #[error("this operator is not a member of the batch's operator set")]
    NoMember,
    /// Two processes would use the same nonces for different transactions.
    #[error("another process uses this operator's delegated signer: give it another one, or end it")]
    KeyInUse,
}
