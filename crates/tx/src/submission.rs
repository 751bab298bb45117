//! A submission in the form that settlement's ledger stores.
//!
//! A submission has one nonce, and keeps every transaction signed for it, so the mined one is always found. It is
//! stored, including the raw bytes, before anything is sent. After a crash the same bytes are sent again. A second
//! transaction for one call always has the same nonce, so the chain accepts only one of them.

use alloy::primitives::{B256, Bytes};
use serde::{Deserialize, Serialize};

use crate::state::Stage;

/// A signed transaction of a submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signed {
    pub hash: B256,
    /// Signed bytes, ready to send.
    pub raw: Bytes,
    /// Highest total fee, in wei per gas.
    pub max_fee: u64,
    /// Highest tip for the block's proposer, in wei per gas.
    pub priority_fee: u64,
    /// When it was signed, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// Whether it only uses up the nonce.
    pub cancels: bool,
}

/// One nonce, and every transaction signed for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The nonce that all its transactions have.
    pub nonce: u64,
    /// Gas limit.
    pub gas: u64,
    /// Number of the attempt for this call, from 1.
    pub attempt: u32,
    /// All signed transactions, the latest one last.
    pub signed: Vec<Signed>,
    /// State of the submission.
    pub stage: Stage,
}

impl Submission {
    /// A submission without a signed transaction.
    #[must_use]
    pub fn prepared(nonce: u64, gas: u64, attempt: u32) -> Self {
        Self { nonce, gas, attempt, signed: Vec::new(), stage: Stage::Prepared }
    }

    /// The hashes of its transactions, any of which may be mined.
    #[must_use]
    pub fn hashes(&self) -> Vec<B256> {
        self.signed.iter().map(|signed| signed.hash).collect()
    }

    /// The hash of its latest transaction; zero before the first.
    #[must_use]
    pub fn last_hash(&self) -> B256 {
        self.signed.last().map_or_default(|signed| signed.hash)
    }

    /// Whether the nonce is still unused, as far as this node knows.
    #[must_use]
    pub fn is_in_flight(&self) -> bool {
        self.stage.is_in_flight()
    }
}
