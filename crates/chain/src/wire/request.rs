//! Requests to a chain, and the reasons for missing answers.
//!
//! Operators can only agree if they agree on which errors are *data*. An error that depends on chain and block
//! alone is [`RpcError::Reverted`], and every operator gets it. Every other error is a local problem. So the list
//! of errors that count as data is fixed; a client with other messages makes its operator abstain, never disagree.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, U64, address};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::wire::node_error::{Kind, NodeError, is_pruned};

/// The gas limit of every call: one block's worth, below the limit of common nodes.
pub const CALL_GAS: U64 = U64::from_limbs([30_000_000]);

/// `tx.origin` while a run's calls are tried. On the chain, that is whoever submits them. Nobody has its key, and it is not
/// zero, because many tokens refuse to pay that address.
pub const DRY_RUN_ORIGIN: Address = address!("d177000000000000000000000000000000000007");

/// The result of a request, as JSON.
pub type Answer = Result<Box<RawValue>, RpcError>;

/// Most characters that are kept of an endpoint's error text.
const MAX_ERROR_CHARS: usize = 200;
/// The cause in [`RpcError::Transport`] after a rate limit has outlasted the wait.
pub(crate) const RATE_LIMITED: &str = "its rate limit is reached";

/// The block that an answer depends on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Anchor {
    /// No particular block: whatever state the endpoint has. Its errors are final.
    #[default]
    None,
    /// The request itself names this block by hash. An endpoint that returns an error may lack the block, so the
    /// next one is asked too.
    Hash(B256),
    /// The request names blocks by number. The endpoint must have this block before and after it answers; otherwise
    /// its answer is discarded.
    Chain(BlockNumHash),
}

impl Anchor {
    #[must_use]
    pub fn hash(&self) -> Option<B256> {
        match self {
            Self::None => None,
            Self::Hash(hash) => Some(*hash),
            Self::Chain(block) => Some(block.hash),
        }
    }
}

/// How long a request's answer stays true.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Validity {
    /// It names its block by hash, or asks for the chain's id.
    Always,
    /// Only a reorganisation can change it.
    AtThisHead,
    /// It asks for the head, so it may reveal a reorganisation.
    Head,
    /// It may change at any time, or the request has an effect.
    Momentary,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    pub method: &'static str,
    pub params: String,
    /// The block that the answer depends on.
    pub anchor: Anchor,
    /// Whether it tests the node's EVM, and so must reach it unchanged, without a proof of its block.
    pub is_verbatim: bool,
    pub(crate) validity: Validity,
}

impl Request {
    /// A request with these parameters, about no particular block.
    #[must_use]
    pub(crate) fn new(method: &'static str, params: &Value) -> Self {
        Self {
            method,
            params: params.to_string(),
            anchor: Anchor::None,
            is_verbatim: false,
            validity: Validity::Momentary,
        }
    }

    pub(super) fn valid(self, validity: Validity) -> Self {
        Self { validity, ..self }
    }

    /// The same request about this block.
    #[must_use]
    pub fn anchored(self, anchor: Anchor) -> Self {
        let validity = if anchor == Anchor::None { self.validity } else { Validity::Always };
        Self { anchor, validity, ..self }
    }

    /// The same request, for a caller that waits for another answer than the one that it may have got before.
    pub(crate) fn uncached(self) -> Self {
        self.valid(Validity::Momentary)
    }

    /// The same request, to be sent unchanged. Its answer must not decide a run.
    #[must_use]
    pub fn verbatim(self) -> Self {
        Self { is_verbatim: true, ..self }
    }
}

/// Why a request has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// The call reverted with this data, which is empty after an exceptional halt.
    #[error("the call reverted with {0}")]
    Reverted(Bytes),
    /// The endpoint answered with an error.
    #[error("the endpoint of chain {chain} answered {code}: {message}{}", gas_cap_remedy(.message))]
    Node {
        chain: u64,
        code: i64,
        /// The endpoint's message.
        message: String,
    },
    /// No endpoint answered.
    #[error("no endpoint of chain {chain} answered (tried {urls}): {cause}")]
    Transport {
        chain: u64,
        /// The endpoints that were tried, without credentials.
        urls: String,
        /// The last problem.
        cause: String,
    },
    /// The answer is longer than the configuration allows.
    #[error("an answer of chain {chain} is longer than `chains.{chain}.limits.response_bytes` ({limit})")]
    TooLarge { chain: u64, limit: usize },
    /// No endpoint has the block that the request is about.
    #[error("no endpoint of chain {chain} has block {block} on its chain")]
    NoBlock { chain: u64, block: B256 },
    /// The request waited too long for its batch.
    #[error("a request to chain {chain} waited longer than `chains.{chain}.limits.patience_ms`")]
    Late { chain: u64 },
    /// The endpoint's answer has an unexpected form.
    #[error("the endpoint of chain {chain} gave an unexpected answer: {cause}")]
    Shape {
        chain: u64,
        /// What was unexpected.
        cause: String,
    },
}

/// What to change if a node applies the gas cap of transactions (EIP-7825) to [`CALL_GAS`]. Empty for other messages.
fn gas_cap_remedy(message: &str) -> &'static str {
    if message.contains("(30000000) is greater than the cap") {
        ". Every read has that much gas, so lift the node's cap. For Hardhat 3, set `networks.node` in its configuration to \
         `{ type: \"edr-simulated\", transactionGasCap: false }`"
    } else {
        ""
    }
}

impl RpcError {
    /// An answer with an unexpected form.
    #[must_use]
    pub fn shape(chain: u64, cause: impl AsRef<str>) -> Self {
        Self::Shape { chain, cause: cut(cause.as_ref()) }
    }

    /// Whether the endpoint reports that it has dropped the requested history.
    #[must_use]
    pub fn is_pruned(&self) -> bool {
        matches!(self, Self::Node { code, message, .. } if is_pruned(*code, message))
    }

    pub(crate) fn is_rate_limit(&self) -> bool {
        matches!(self, Self::Transport { cause, .. } if cause == RATE_LIMITED)
    }

    /// Converts an endpoint's error.
    pub(crate) fn from_node_error(chain: u64, error: &NodeError) -> Self {
        match &error.kind {
            Kind::Reverted(data) => Self::Reverted(data.clone()),
            _ => Self::Node { chain, code: error.code, message: cut(&error.message) },
        }
    }
}

/// Deserialises an answer.
pub(crate) fn decode<T: serde::de::DeserializeOwned>(chain: u64, answer: Answer) -> Result<T, RpcError> {
    serde_json::from_str(answer?.get()).map_err(|error| RpcError::shape(chain, error.to_string()))
}

/// The beginning of an endpoint's error text.
pub(crate) fn cut(text: &str) -> String {
    text.chars().take(MAX_ERROR_CHARS).collect()
}

/// Whether an error's text says "out of gas", as geth and Besu do, or "OutOfGas" or "MemoryOOG", as anvil does.
pub(crate) fn is_out_of_gas(error: &str) -> bool {
    error.to_lowercase().replace(' ', "").contains("outofgas") || error.contains("OOG")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::assert_matches;

    use serde_json::json;

    use super::*;

    fn error(json: Value) -> RpcError {
        RpcError::from_node_error(1, &NodeError::new(&serde_json::from_value(json).unwrap()))
    }

    /// Besu's answer to a call that halted (`MainnetTransactionProcessor.java`, `ExceptionalHaltReason.java`).
    fn besu(reason: &str) -> Value {
        let message = format!("Transaction processing could not be completed due to an exception ({reason})");
        json!({ "code": -32000, "message": message })
    }

    #[test]
    fn a_gas_cap_that_refuses_reads_names_its_setting() {
        let refusal = |gas: u64| {
            let message = format!("transaction gas limit ({gas}) is greater than the cap (16777216)");
            error(json!({ "code": -32000, "message": message })).to_string()
        };
        assert!(refusal(CALL_GAS.to()).contains("transactionGasCap: false"));
        assert!(refusal(20_000_000).ends_with("(16777216)"), "a transaction above the cap needs another remedy");
    }

    #[test]
    fn deterministic_execution_errors_are_data() {
        let data = Bytes::from(vec![0xab, 0xcd]);
        for (json, expected) in [
            (json!({ "code": 3, "message": "execution reverted: no", "data": "0xabcd" }), &data),
            (json!({ "code": -32000, "message": "Execution reverted", "data": "0xabcd" }), &data),
            (json!({ "code": -32603, "message": "VM Exception: revert", "data": { "data": "0xabcd" } }), &data),
            (json!({ "code": -32015, "message": "VM execution error.", "data": "Reverted 0xabcd" }), &data),
            (json!({ "code": -32000, "message": "execution reverted" }), &Bytes::new()),
            (json!({ "code": 3, "message": "execution reverted", "data": "0x" }), &Bytes::new()),
            (json!({ "code": -32000, "message": "invalid opcode: INVALID" }), &Bytes::new()),
            (json!({ "code": -32000, "message": "stack underflow (0 <=> 1)" }), &Bytes::new()),
            (json!({ "code": -32003, "message": "EVM error: InvalidFEOpcode" }), &Bytes::new()),
            (json!({ "code": -32015, "message": "VM execution error: BadInstruction" }), &Bytes::new()),
            (json!({ "code": -32015, "message": "VM execution error.", "data": "revert" }), &Bytes::new()),
            (json!({ "code": -32015, "message": "VM execution error", "data": "0xabcd" }), &data),
            (json!({ "code": -32015, "message": "VM execution error.", "data": "StackUnderflow" }), &Bytes::new()),
            (json!({ "code": -32003, "message": "stack underflow" }), &Bytes::new()),
            (json!({ "code": 3, "message": "execution halted: reason=Invalid Opcode, gas_used=9" }), &Bytes::new()),
            (besu("Invalid opcode: 0xfe"), &Bytes::new()),
            (besu("Bad jump destination"), &Bytes::new()),
            (besu("Stack underflow"), &Bytes::new()),
        ] {
            assert_eq!(error(json.clone()), RpcError::Reverted(expected.clone()), "{json}");
        }
    }

    #[test]
    fn node_errors_are_not_data() {
        for (code, message) in [
            (-32000, "out of gas"),
            (-32003, "EVM error: OutOfGas(Basic)"),
            (-32015, "VM execution error: OutOfGas"),
            // ethrex.
            (3, "execution halted: reason=Out Of Gas, gas_used=9"),
            (-32015, "Vm execution error: DB error: state root missing"),
            // Nethermind.
            (-32015, "VM execution error."),
            (-32002, "No state available for block 0x12 (9)"),
            // Erigon, and anvil on a fork.
            (-32000, "old data not available due to pruning"),
            (-32603, "EVM error FatalExternalError"),
            (-32000, "header not found"),
            (-32001, "resource not found"),
            (-32000, "missing trie node"),
            (-32000, "execution aborted (timeout = 5s)"),
            (-32603, "internal error"),
            (-32601, "method not found"),
            (-32000, besu("Out of gas")["message"].as_str().unwrap()),
            (-32000, besu("Regular gas consumption exceeds TX_MAX_GAS_LIMIT")["message"].as_str().unwrap()),
            (-32000, besu("Precompile error")["message"].as_str().unwrap()),
        ] {
            let reply = error(json!({ "code": code, "message": message }));
            assert_matches!(reply, RpcError::Node { .. }, "{message}: {reply:?}");
        }
    }

    #[test]
    fn a_nodes_text_is_cut() {
        let reply = error(json!({ "code": 1, "message": "é".repeat(5_000) }));
        assert!(reply.to_string().chars().count() < 300);
    }
}
