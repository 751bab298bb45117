//! The results of dry runs.

use alloy::primitives::{Bytes, hex};
use alloy::sol_types::{Revert, SolError};
use ditto_chain::refusal_in_words;

/// Most bytes of revert data that are shown: a selector and four words. ERC-20's errors have three, and a cut one cannot be decoded.
const REVERT_BYTES: usize = 4 + 4 * 32;

/// The result of a dry run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trial {
    /// It succeeds.
    Works {
        /// Gas used by the tried part.
        gas: u64,
    },
    /// It fails with this revert data.
    Fails(Bytes),
}

/// The result of metering calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metered {
    pub trial: Trial,
    /// A gas limit that guarantees the same behaviour, if the calls ran locally and one can be derived.
    pub enough_gas: Option<u64>,
}

/// Describes revert data: `Error(string)` by its text, errors of the EntryPoint and the validator module in words, others
/// in hexadecimal.
#[must_use]
pub fn decode_revert(data: &Bytes) -> String {
    if let Ok(revert) = Revert::abi_decode(data) {
        return revert.reason;
    }
    refusal_in_words(data).unwrap_or_else(|| hex::encode_prefixed(&data[..data.len().min(REVERT_BYTES)]))
}
