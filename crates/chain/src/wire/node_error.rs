//! Classifies an endpoint's error, once, when its answer is decoded.
//!
//! Clients put a revert's reason into the message, and any contract can choose that text. So failed executions are
//! recognised first, and no other rule sees their messages.

use alloy::primitives::Bytes;
use alloy::rpc::json_rpc::ErrorPayload;

use crate::wire::refused::{InParts, in_parts, split_for_batch_error};

/// JSON-RPC code of a failed execution (EIP-1474).
const EXECUTION: i64 = 3;
/// Infura and Besu use the code of a rate limit for these other limits too.
const OTHER_LIMITS: [&str; 7] = ["results", "range", "timeout", "response size", "gas limit", "batch size", "filter"];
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
/// How clients' reasons for an exceptional halt other than lack of gas begin, in lower case and with only their letters.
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

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Every node would fail the call with this data.
    Reverted(Bytes),
    /// The execution failed in a way that may depend on the node.
    Execution,
    /// The batch must be split.
    InParts(InParts),
    UnknownBlock,
    RateLimit,
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeError {
    pub kind: Kind,
    pub code: i64,
    pub message: String,
}

impl NodeError {
    /// The error of one request.
    pub(crate) fn new(error: &ErrorPayload) -> Self {
        Self { kind: classify(error), code: error.code, message: error.message.to_string() }
    }

    /// An error that belongs to no single request.
    pub(crate) fn for_batch(error: &ErrorPayload) -> Self {
        let mut classified = Self::new(error);
        if classified.kind == Kind::Other {
            classified.kind = split_for_batch_error(error).map_or(Kind::Other, Kind::InParts);
        }
        classified
    }
}

fn classify(error: &ErrorPayload) -> Kind {
    let message = error.message.to_lowercase();
    let mentions = |phrases: &[&str]| phrases.iter().any(|phrase| message.contains(phrase));
    // alloy searches for its lower-case phrases case-sensitively.
    let lowered = ErrorPayload::<()> { code: error.code, message: message.clone().into(), data: None };
    if let Some(data) = reverted(error) {
        Kind::Reverted(data)
    } else if is_execution(error.code, &message) {
        Kind::Execution
    } else if let Some(in_parts) = in_parts(error) {
        Kind::InParts(in_parts)
    } else if mentions(&UNKNOWN_BLOCK) {
        Kind::UnknownBlock
    } else if lowered.is_retry_err() && !mentions(&OTHER_LIMITS) {
        Kind::RateLimit
    } else {
        Kind::Other
    }
}

/// Whether this message, in lower case, may quote a contract.
fn is_execution(code: i64, message: &str) -> bool {
    code == EXECUTION || message.contains("revert") || PREFACES.iter().any(|preface| message.starts_with(preface))
}

/// Whether the endpoint has dropped the requested history, or serves it only on another plan.
pub(crate) fn is_pruned(code: i64, message: &str) -> bool {
    let message = message.to_lowercase();
    let says_so = ["pruned", "pruning", "archive"].iter().any(|word| message.contains(word));
    code == PRUNED || (says_so && !is_execution(code, &message))
}

/// The revert data, if the error says that the execution failed because of the chain's state. Lack of gas does not
/// count, because clients may give a call less gas than requested.
fn reverted(error: &ErrorPayload) -> Option<Bytes> {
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
        // After a bare preface, `data` has the revert's bytes or the reason.
        Some(rest) if rest.is_empty() && data.starts_with("0x") => return Some(bytes()),
        Some(rest) if rest.is_empty() => letters(&data),
        rest => rest.unwrap_or_else(|| letters(&message)),
    };
    if reason.starts_with("executionreverted") || reason.starts_with("revert") {
        return Some(bytes());
    }
    HALTS.iter().any(|halt| reason.starts_with(halt)).then(Bytes::new)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::assert_matches;

    use serde_json::json;

    use super::*;

    fn payload(code: i64, message: &str) -> ErrorPayload {
        serde_json::from_value(json!({ "code": code, "message": message })).unwrap()
    }

    #[test]
    fn no_other_rule_sees_a_contracts_text() {
        let reasons = ["RateLimited: rate limit hit", "batch limit 1 exceeded", "header not found", "pruned", "range"];
        for reason in reasons {
            for (code, preface) in [
                (3, ""),
                (-32_000, "execution reverted: "),
                (-32_000, "failed with 90000 gas: execution reverted: "),
                (-32_015, "VM execution error: "),
            ] {
                let error = payload(code, &format!("{preface}{reason}"));
                for NodeError { kind, code, message } in [NodeError::new(&error), NodeError::for_batch(&error)] {
                    assert_matches!(kind, Kind::Reverted(_) | Kind::Execution, "{message}: {kind:?}");
                    assert!(!is_pruned(code, &message), "{message}");
                }
            }
        }
    }

    #[test]
    fn rate_limits_are_distinguished_from_similar_errors() {
        for (code, message, kind) in [
            (-32_005, "daily request count exceeded, request rate limited", Kind::RateLimit),
            (429, "slow down", Kind::RateLimit),
            (15, "Too many requests", Kind::RateLimit),
            (-32_016, "over rate limit", Kind::RateLimit),
            (-32_000, "header not found", Kind::UnknownBlock),
            (-32_005, "query returned more than 10000 results", Kind::Other),
            (-32_005, "query timeout exceeded", Kind::Other),
            (-32_005, "Transaction gas limit exceeds block gas limit", Kind::Other),
            (-32_005, "Requested range exceeds maximum RPC range limit", Kind::Other),
            (-32_000, "out of gas", Kind::Other),
        ] {
            assert_eq!(classify(&payload(code, message)), kind, "{message}");
        }
    }
}
