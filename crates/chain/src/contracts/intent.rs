//! A transaction before it has a sender, a nonce and fees.

use alloy::primitives::{Address, Bytes, U256};

/// A transaction that is not signed yet.
#[derive(Clone, Debug)]
pub struct Intent {
    /// Purpose, for messages.
    pub what: String,
    /// Called contract.
    pub to: Address,
    pub value: U256,
    pub data: Bytes,
}
