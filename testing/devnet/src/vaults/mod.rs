//! The network's second flow: vaults register workflows at a `DittoEntryPoint`, and the operators run them as executors.
//!
//! [`setup`] creates contracts and vaults, and registers the operators; [`curated`] is the one vault that follows a
//! curator; [`payments`] computes when a vault's payment is due, and records its outcome; [`watch`] follows the chain,
//! and on request kills an executor in its turn.

pub mod curated;
pub mod payments;
pub mod setup;
pub mod watch;

use alloy::primitives::U256;

/// Blocks of an executor's turn: the fewest that the contract allows.
pub const SLOT_BLOCKS: u64 = 8;

/// The number under which the target counts a vault's payments, and that of its workflow in the vault.
pub const PAYMENT: U256 = U256::ONE;
