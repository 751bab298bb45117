//! The configuration of a chain.

mod evm;

use ditto_protocol::contracts::{ContractsConfig, TargetChain};
use serde::{Deserialize, Serialize};

pub use self::evm::{CallsAt, EvmConfig};
use crate::RpcUrl;

/// A chain's table in the configuration, `[chains.<EIP-155 id>]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChainConfig {
    /// JSON-RPC endpoints (http or https), in order of preference; when one fails, the next is used. With several
    /// endpoints, the pin is the block that most of them have; on a tie, the block of the first in this list.
    #[serde(deserialize_with = "crate::wire::url::list")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub rpc: Vec<RpcUrl>,
    /// A slot's reference block (its pin) is the last block that is at least this many seconds older than the slot's
    /// start. It must be equal on every node of a network. On the target chain, it is at most two slots.
    #[serde(default = "ChainConfig::default_pin_lag")]
    pub pin_lag_seconds: u64,
    /// Milliseconds between two polls of the chain's head, while a new block may come.
    #[serde(default = "ChainConfig::default_poll")]
    pub poll_ms: u64,
    /// WebSocket endpoints (ws or wss) whose `newHeads` subscription announces new blocks. Default: the URLs of
    /// `rpc`, where they accept WebSockets. An empty list disables subscriptions.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "websockets")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub ws: Option<Vec<RpcUrl>>,
    /// Timeout of a request, in milliseconds.
    #[serde(default = "ChainConfig::default_timeout")]
    pub timeout_ms: u64,
    /// Most requests in one JSON-RPC batch. Below 3, reading logs takes more requests.
    #[serde(default = "ChainConfig::default_batch")]
    pub batch: usize,
    /// Rate limits, sizes and retries.
    #[serde(default)]
    pub limits: RpcLimits,
    /// Where calls at pins run: locally or at the node.
    #[serde(default)]
    pub evm: EvmConfig,
    /// Accepts state without the proof that it belongs to the requested block, for a chain that lacks EIP-2935. An
    /// endpoint that mixes blocks can then make this operator approve a payment again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unproved_state: bool,
    /// Ditto's contracts, on a chain where workflows execute. Workflows can only read a chain without them.
    #[serde(default)]
    pub contracts: Option<ContractsConfig>,
}

fn websockets<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<RpcUrl>>, D::Error> {
    let urls = crate::wire::url::optional_list(deserializer)?;
    match urls
        .iter()
        .flatten()
        .position(|url| !["ws://", "wss://"].iter().any(|scheme| url.expose().starts_with(scheme)))
    {
        Some(index) => Err(serde::de::Error::custom(format!("URL {} does not begin with ws:// or wss://", index + 1))),
        None => Ok(urls),
    }
}

impl ChainConfig {
    /// A read-only chain, with defaults.
    #[must_use]
    pub fn new(rpc: Vec<RpcUrl>) -> Self {
        Self {
            rpc,
            pin_lag_seconds: Self::default_pin_lag(),
            poll_ms: Self::default_poll(),
            ws: None,
            timeout_ms: Self::default_timeout(),
            batch: Self::default_batch(),
            limits: RpcLimits::default(),
            evm: EvmConfig::default(),
            unproved_state: false,
            contracts: None,
        }
    }

    fn default_pin_lag() -> u64 {
        1
    }

    fn default_poll() -> u64 {
        250
    }

    fn default_timeout() -> u64 {
        3_000
    }

    // Public providers commonly refuse batches above 100.
    fn default_batch() -> usize {
        100
    }
}

/// A chain's `limits` table. Every limit applies to each endpoint separately. No limit changes what a workflow
/// reads: an operator that hits one abstains.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RpcLimits {
    /// Most parameter bytes in one batch; a single request may be larger.
    pub batch_bytes: usize,
    /// Microseconds that the first request of a batch waits for others. Far below a node's own latency.
    pub batch_wait_us: u64,
    /// Most requests that wait for a batch; further callers wait for capacity.
    pub queue: usize,
    /// Milliseconds after which a request that still waits for its batch, or is still rate-limited, fails.
    pub patience_ms: u64,
    /// Most batches in flight. Nodes process a batch serially, so a few keep one busy.
    pub concurrency: usize,
    /// Most requests per second, counting each request in a batch. 0: as many as the endpoint accepts.
    pub requests_per_second: u32,
    /// Most bytes of one HTTP response. A batch with a longer response is sent again in halves.
    pub response_bytes: usize,
    /// Most blocks in one `eth_getLogs`. Below this bound, each endpoint's limit is learned from its refusals.
    pub log_blocks: u64,
    /// How often a rate-limited request is retried, within `patience_ms`.
    pub retries: usize,
    /// First pause of an endpoint that failed or rate-limited us, in milliseconds. The pause doubles with every
    /// consecutive failure, up to `backoff_max_ms`; random jitter lengthens it to at most twice that.
    pub backoff_ms: u64,
    /// Longest pause, in milliseconds.
    pub backoff_max_ms: u64,
    /// Milliseconds that the other endpoints have to report their block at a pin.
    pub agree_ms: u64,
    /// The endpoint's cap on one transaction's fee, in whole coins, as in geth's `--rpc.txfeecap`. 0: none.
    pub tx_fee_cap: u32,
}

impl Default for RpcLimits {
    fn default() -> Self {
        Self {
            batch_bytes: 1 << 20,
            batch_wait_us: 1_000,
            queue: 4_096,
            patience_ms: 10_000,
            concurrency: 8,
            requests_per_second: 0,
            response_bytes: 32 << 20,
            // More than any chain has.
            log_blocks: 1_000_000_000,
            // So many that `patience_ms` ends the wait.
            retries: 100,
            backoff_ms: 100,
            backoff_max_ms: 10_000,
            agree_ms: 500,
            tx_fee_cap: 1,
        }
    }
}

impl From<&ChainConfig> for TargetChain {
    fn from(chain: &ChainConfig) -> Self {
        Self { contracts: chain.contracts, pin_lag_seconds: chain.pin_lag_seconds }
    }
}

/// Why a chain's client cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcConfigError {
    /// No endpoint.
    #[error("chains.{chain}.rpc: at least one http(s) URL is needed")]
    NoEndpoint { chain: u64 },
    /// Not a URL.
    #[error("chains.{chain}.rpc: entry {index} is not an http(s) URL: {cause}")]
    Url {
        chain: u64,
        /// The entry's index, from 0. The text itself may hold credentials.
        index: usize,
        cause: String,
    },
    /// The HTTP client cannot be created.
    #[error("chains.{chain}.rpc: entry {index}: {cause}")]
    Client { chain: u64, index: usize, cause: String },
    /// A limit too small to send anything.
    #[error("chains.{chain}.{field} must be at least {least}")]
    Limit {
        chain: u64,
        field: &'static str,
        /// The smallest valid value.
        least: u64,
    },
    /// An endpoint of another chain.
    #[error("`chains.{expected}.rpc`: the node at {endpoint} is on chain {found}; give a node of chain {expected}")]
    WrongChain {
        expected: u64,
        /// The endpoint, without credentials.
        endpoint: String,
        /// The endpoint's chain.
        found: u64,
    },
    /// The chain lacks the history contract.
    #[error(
        "chain {chain} lacks the history contract of EIP-2935, so its endpoints cannot prove which block an answer is about. \
         To rely on them without that proof, set `chains.{chain}.unproved_state = true`"
    )]
    NoBlockProof { chain: u64 },
    /// No endpoint reports its chain id.
    #[error("`chains.{chain}.rpc`: none of its nodes answers ({cause})")]
    NoAnswer {
        chain: u64,
        /// Each endpoint's error.
        cause: String,
    },
}
