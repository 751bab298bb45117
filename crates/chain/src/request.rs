//! Requests to a chain, and the reasons for missing answers.
//!
//! Operators can only agree if they agree on which errors are *data*. An error that depends on chain and block
//! alone is [`RpcError::Reverted`], and every operator gets it. Every other error is a local problem. So the list
//! of errors that count as data is fixed; a client with other messages makes its operator abstain, never disagree.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes};
use alloy::rpc::json_rpc::ErrorPayload;
use serde_json::Value;
use serde_json::value::RawValue;

/// The gas limit of every call: one block's worth, below the limit of common nodes.
pub const CALL_GAS: &str = "0x1c9c380";

/// The result of a request, as JSON.
pub type Answer = Result<Box<RawValue>, RpcError>;

/// Most characters that are kept of an endpoint's error text.
const TEXT: usize = 200;
/// JSON-RPC code of "pruned history unavailable" (EIP-4444).
pub(crate) const PRUNED: i64 = 4_444;
/// How clients report a block that they do not have.
const UNKNOWN_BLOCK: [&str; 6] = [
    "header not found",
    "header for hash not found",
    "block not found",
    "unknown block",
    "resource not found",
    "beyond current head",
];
/// What clients put before the reason of a failed execution: Nethermind, ethrex and Besu. Their codes prove nothing, because
/// they also use them for failures of the node.
const PREFACES: [&str; 3] = [
    "vm execution error",
    "execution halted: reason=",
    "transaction processing could not be completed due to an exception",
];
/// The first letters of their reasons, and of geth's and Erigon's, for an exceptional halt other than lack of gas.
const HALTS: [&str; 16] = [
    "invalidopcode",
    "badinstruction",
    "invalidjump",
    "badjumpdestination",
    "stackunderflow",
    "stackoverflow",
    "stacklimitreached",
    "outofstack",
    "writeprotection",
    "illegalstatechange",
    "staticcallviolation",
    "opcodenotallowedinstaticcontext",
    "returndataoutofbounds",
    "offsetoutofbounds",
    "outofbounds",
    "accessviolation",
];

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

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    pub method: &'static str,
    pub params: String,
    /// The block that the answer depends on.
    pub anchor: Anchor,
}

impl Request {
    /// A request with these parameters, about no particular block.
    #[must_use]
    pub fn new(method: &'static str, params: &Value) -> Self {
        Self { method, params: params.to_string(), anchor: Anchor::None }
    }

    /// An `eth_call` by block hash.
    #[must_use]
    pub fn call(to: Address, data: &[u8], block: B256) -> Self {
        let data = alloy::hex::encode_prefixed(data);
        Self::new("eth_call", &serde_json::json!([{ "to": to, "data": data }, at(block)])).anchored(Anchor::Hash(block))
    }

    /// Requests the block with this number, without its transactions.
    #[must_use]
    pub fn block(number: u64) -> Self {
        Self::new("eth_getBlockByNumber", &serde_json::json!([format!("0x{number:x}"), false]))
    }

    /// Requests the endpoint's latest block, without its transactions.
    #[must_use]
    pub fn latest_block() -> Self {
        Self::new("eth_getBlockByNumber", &serde_json::json!(["latest", false]))
    }

    /// The same request about this block.
    #[must_use]
    pub fn anchored(self, anchor: Anchor) -> Self {
        Self { anchor, ..self }
    }
}

/// A block by its hash, in the form for `eth_call` and similar methods. If the hash is not canonical any more, the
/// result is an error (EIP-1898).
#[must_use]
pub fn at(block: B256) -> Value {
    serde_json::json!({ "blockHash": block, "requireCanonical": true })
}

/// Why a request has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// The call reverted with this data, which is empty after an exceptional halt.
    #[error("the call reverted with {0}")]
    Reverted(Bytes),
    /// The endpoint answered with an error.
    #[error("the endpoint of chain {chain} answered {code}: {message}")]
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

impl RpcError {
    /// An answer with an unexpected form.
    #[must_use]
    pub fn shape(chain: u64, cause: impl AsRef<str>) -> Self {
        Self::Shape { chain, cause: cut(cause.as_ref()) }
    }

    /// Whether the endpoint reports that it has dropped the requested history.
    #[must_use]
    pub fn is_pruned(&self) -> bool {
        matches!(self, Self::Node { code, message, .. } if *code == PRUNED || message.to_lowercase().contains("pruned"))
    }

    /// Converts an endpoint's error.
    pub(super) fn of(chain: u64, error: &ErrorPayload) -> Self {
        match reverted(error) {
            Some(data) => Self::Reverted(data),
            None => Self::Node { chain, code: error.code, message: cut(&error.message) },
        }
    }
}

/// Deserialises an answer.
pub(super) fn decode<T: serde::de::DeserializeOwned>(chain: u64, answer: Answer) -> Result<T, RpcError> {
    serde_json::from_str(answer?.get()).map_err(|error| RpcError::shape(chain, error.to_string()))
}

fn cut(text: &str) -> String {
    text.chars().take(TEXT).collect()
}

/// The revert data, if the error says that the execution failed because of the chain's state. Lack of gas does not
/// count, because clients may give a call less gas than requested.
pub(super) fn reverted(error: &ErrorPayload) -> Option<Bytes> {
    if let Some(data) = error.as_revert_data() {
        return Some(data);
    }
    let message = error.message.to_lowercase();
    let data = error.data.as_ref().and_then(|data| serde_json::from_str::<String>(data.get()).ok()).unwrap_or_default();
    let bytes = || data.trim_start_matches("Reverted ").parse::<Bytes>().unwrap_or_default();
    // reth and anvil name revm's reason.
    if let Some(reason) = message.strip_prefix("evm error") {
        return (!["gas", "oog", "fatal", "database"].iter().any(|word| reason.contains(word))).then(Bytes::new);
    }
    let letters = |text: &str| text.to_lowercase().replace(|letter: char| !letter.is_ascii_lowercase(), "");
    let reason = match PREFACES.iter().find_map(|preface| message.strip_prefix(preface)).map(letters) {
        Some(rest) if rest.is_empty() && data.starts_with("0x") => return Some(bytes()),
        Some(rest) if rest.is_empty() => letters(&data),
        rest => rest.unwrap_or_else(|| letters(&message)),
    };
    if reason.starts_with("executionreverted") || reason.starts_with("revert") {
        return Some(bytes());
    }
    HALTS.iter().any(|halt| reason.starts_with(halt)).then(Bytes::new)
}

/// Whether an error's text says "out of gas", as geth and Besu do, or "OutOfGas" or "MemoryOOG", as anvil does.
pub(super) fn is_out_of_gas(error: &str) -> bool {
    error.to_lowercase().replace(' ', "").contains("outofgas") || error.contains("OOG")
}

/// Whether the error says that the endpoint does not have a block.
pub(super) fn is_unknown_block(error: &ErrorPayload) -> bool {
    let message = error.message.to_lowercase();
    reverted(error).is_none() && UNKNOWN_BLOCK.iter().any(|words| message.contains(words))
}

/// Whether the error says that the endpoint has received too many requests.
pub(super) fn is_rate_limit(error: &ErrorPayload) -> bool {
    // geth puts a revert's reason into the message, and any contract can choose that text.
    if reverted(error).is_some() {
        return false;
    }
    // Infura also answers -32005 when a range has too many logs, and describes a missing block as a limit. Besu
    // uses -32005 for whatever exceeds one of its limits.
    let other = ["results", "range", "header not found", "gas limit", "batch size", "filter"];
    error.is_retry_err() && !other.iter().any(|word| error.message.contains(word))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use serde_json::json;

    use super::*;

    fn error(json: Value) -> RpcError {
        RpcError::of(1, &serde_json::from_value(json).unwrap())
    }

    /// Besu's answer to a call that halted (`MainnetTransactionProcessor.java`, `ExceptionalHaltReason.java`).
    fn besu(reason: &str) -> Value {
        let message = format!("Transaction processing could not be completed due to an exception ({reason})");
        json!({ "code": -32000, "message": message })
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
            assert!(matches!(reply, RpcError::Node { .. }), "{message}: {reply:?}");
        }
    }

    #[test]
    fn a_revert_is_no_rate_limit_whatever_its_reason() {
        for reason in ["RateLimited: rate limit hit", "too many requests", "request limit"] {
            let message = format!("execution reverted: {reason}");
            for json in [
                json!({ "code": 3, "message": message, "data": "0x08c379a0" }),
                json!({ "code": -32000, "message": message }),
            ] {
                assert!(!is_rate_limit(&serde_json::from_value(json.clone()).unwrap()), "{json}");
            }
        }
    }

    #[test]
    fn rate_limits_are_distinguished_from_similar_errors() {
        let limit = |code: i64, message: &str| {
            is_rate_limit(&serde_json::from_value(json!({ "code": code, "message": message })).unwrap())
        };
        assert!(limit(-32005, "daily request count exceeded, request rate limited") && limit(429, "slow down"));
        assert!(!limit(-32005, "query returned more than 10000 results") && !limit(-32000, "header not found"));
        assert!(!limit(-32000, "out of gas"));
        for besu in ["Transaction gas limit exceeds block gas limit", "Requested range exceeds maximum RPC range limit"]
        {
            assert!(!limit(-32005, besu), "{besu}");
        }
    }

    #[test]
    fn a_nodes_text_is_cut() {
        let reply = error(json!({ "code": 1, "message": "é".repeat(5_000) }));
        assert!(reply.to_string().chars().count() < 300);
    }
}
