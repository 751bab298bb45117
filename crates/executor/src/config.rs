//! What an executor's owner can set.

use alloy::primitives::Address;
use serde::{Deserialize, Serialize};

/// The `[executor]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ExecutorConfig {
    /// The `DittoEntryPoint` on the target chain, whose workflows the operator runs beside its other work. Default: none.
    /// With `run --contract-addr`, the flag names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entry_point: Option<Address>,
    /// Highest fee, in wei per gas. While the chain's is higher, nothing is sent.
    pub max_fee_wei: u64,
    /// Lowest tip, in wei per gas. A transaction offers what the node suggests, up to what the contract pays back.
    pub min_priority_fee_wei: u64,
    /// Blocks that a transaction may wait before it is replaced.
    pub patience_blocks: u64,
    /// Blocks after which a transaction's result counts.
    pub confirmations: u64,
    /// Most workflows that are followed. Anybody can register any number.
    pub max_workflows: usize,
    /// Most bytes on disk for what was due while others were on duty: some 300 per block, and 64 per due workflow. 0: none,
    /// and no checks either.
    pub checks_bytes: u64,
    /// Whether this executor activates itself while it runs.
    pub activates: bool,
}

impl Default for ExecutorConfig {
    fn default() -> Self {
        Self {
            entry_point: None,
            max_fee_wei: 500_000_000_000,
            min_priority_fee_wei: 1,
            patience_blocks: 2,
            confirmations: 2,
            max_workflows: 20_000,
            // Two weeks of twelve-second blocks, with a few due workflows in each.
            checks_bytes: 67_108_864,
            activates: true,
        }
    }
}
