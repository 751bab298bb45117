//! The executor's configuration.

use alloy::primitives::Address;
use serde::{Deserialize, Serialize};

/// The `[executor]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ExecutorConfig {
    /// The `DittoEntryPoint` on the target chain, whose workflows the operator runs beside its other work. Default: none.
    /// With `run --contract-addr`, the flag names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub entry_point: Option<Address>,
    /// A second `DittoEntryPoint`, whose vaults the same signer also runs while their owners move to `entry_point`.
    /// Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub earlier_entry_point: Option<Address>,
    /// Maximum fee, in wei per gas. Nothing is sent while the chain requires more.
    pub max_fee_wei: u64,
    /// Minimum tip, in wei per gas. A transaction offers the node's suggestion, up to the reimbursement limit.
    pub min_priority_fee_wei: u64,
    /// Blocks that a transaction may wait before it is replaced.
    pub patience_blocks: u64,
    /// Blocks after which a transaction's result counts.
    pub confirmations: u64,
    /// Maximum number of tracked workflows.
    pub max_workflows: usize,
    /// Gas per block that one vault can use in simulations that find nothing to send. A workflow that is not due uses
    /// about 20,000.
    pub vault_simulation_gas: u64,
    /// Maximum bytes on disk for checks of other executors' turns: about 300 per block, plus 64 per due workflow.
    /// 0 disables these checks.
    pub checks_bytes: u64,
    /// Whether this executor activates itself while it runs.
    pub activates: bool,
    /// Block builders (http or https) that each receive runs as bundles, in place of the public pool.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "builders")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub builders: Vec<ditto_chain::RpcUrl>,
    /// A run that this many blocks have left out of its bundles goes to the public pool. Default: never.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_after_blocks: Option<u64>,
}

impl Default for ExecutorConfig {
    fn default() -> Self {
        Self {
            entry_point: None,
            earlier_entry_point: None,
            max_fee_wei: 500_000_000_000,
            min_priority_fee_wei: 1,
            patience_blocks: 2,
            confirmations: 2,
            max_workflows: 20_000,
            vault_simulation_gas: 10_000_000,
            // Two weeks of twelve-second blocks, with a few due workflows in each.
            checks_bytes: 67_108_864,
            activates: true,
            builders: Vec::new(),
            public_after_blocks: None,
        }
    }
}

fn builders<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<ditto_chain::RpcUrl>, D::Error> {
    let urls = ditto_chain::optional_urls(deserializer)?.unwrap_or_default();
    match urls.iter().position(|url| !["http://", "https://"].iter().any(|scheme| url.expose().starts_with(scheme))) {
        Some(index) => Err(serde::de::Error::custom(format!("builder {} is not an http(s) URL", index + 1))),
        None => Ok(urls),
    }
}
