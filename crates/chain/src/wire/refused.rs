//! Recognises errors that concern a whole batch. JSON-RPC defines none, so each client and provider has its own.
//!
//! | Client or provider | Too many requests | Response too long |
//! |---|---|---|
//! | geth | -32600 "batch too large", to the first request alone | -32003 "response too large", to the remaining ones |
//! | Erigon | "batch limit 100 exceeded …"; older ones close the connection | |
//! | reth, and other users of jsonrpsee | -32010 "The batch request was too large", the limit in `data` | -32011 "The batch response was too large" |
//! | Nethermind | -32005 "Batch size limit exceeded" | -32005 "MaxBatchResponseBodySize of … exceeded", to the remaining ones |
//! | Besu | -32005 "Number of requests exceeds max batch size" | |
//! | dRPC and 1RPC, free tier | HTTP 500 and 31 "Batch of more than 3 requests are not allowed …" | |

use alloy::rpc::json_rpc::ErrorPayload;

/// Why a batch must be split.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InParts {
    /// It has too many requests; the limit, if the node reports it.
    TooMany(Option<usize>),
    /// The response would be too long.
    TooLong,
}

/// Whether an error concerns the batch.
pub(crate) fn in_parts(error: &ErrorPayload) -> Option<InParts> {
    let message = error.message.to_lowercase();
    if !message.contains("batch") && !message.contains("response too large") {
        return None;
    }
    if message.contains("response") {
        let long = ["too large", "exceeded"].iter().any(|word| message.contains(word));
        return long.then_some(InParts::TooLong);
    }
    if ["not supported", "unsupported", "disabled"].iter().any(|word| message.contains(word)) {
        return Some(InParts::TooMany(Some(1)));
    }
    let limited =
        ["too large", "too big", "too many", "limit", "exceed", "more than", "at most", "up to", "maximum", "max "];
    let data = error.data.as_ref().map_or("", |data| data.get());
    let names_limit = limited.iter().any(|word| message.contains(word));
    names_limit.then(|| InParts::TooMany(number(&message).or_else(|| number(data))))
}

/// Like [`in_parts`], for an error that belongs to no single request. Whatever it says about a batch, smaller ones may work.
pub(crate) fn split_for_batch_error(error: &ErrorPayload) -> Option<InParts> {
    let message = error.message.to_lowercase();
    if message.contains("batch") {
        return Some(InParts::TooMany(number(&message)));
    }
    // Splitting the batch separates a refused search for logs from the other requests.
    message.contains("range").then_some(InParts::TooLong)
}

fn number(text: &str) -> Option<usize> {
    text.split(|c: char| !c.is_ascii_digit()).find(|digits| !digits.is_empty())?.parse().ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn client_batch_errors_are_recognised() {
        let many = |most| Some(InParts::TooMany(most));
        for (error, meant) in [
            (json!({ "code": -32600, "message": "batch too large" }), many(None)),
            (
                json!({ "code": -32000, "message": "batch limit 100 exceeded (can increase by --rpc.batch.limit). Requested batch of size: 101" }),
                many(Some(100)),
            ),
            (
                json!({ "code": -32010, "message": "The batch request was too large", "data": "Exceeded max limit of 20" }),
                many(Some(20)),
            ),
            (json!({ "code": -32005, "message": "Batch size limit exceeded" }), many(None)),
            (json!({ "code": -32005, "message": "Number of requests exceeds max batch size" }), many(None)),
            (
                json!({ "code": 31, "message": "Batch of more than 3 requests are not allowed on free tier" }),
                many(Some(3)),
            ),
            (json!({ "code": 31, "message": "at most 3 requests in a batch on this plan" }), many(Some(3))),
            (json!({ "code": -32600, "message": "batch requests are not supported" }), many(Some(1))),
            (json!({ "code": -32003, "message": "response too large" }), Some(InParts::TooLong)),
            (json!({ "code": -32011, "message": "The batch response was too large" }), Some(InParts::TooLong)),
            (
                json!({ "code": -32005, "message": "MaxBatchResponseBodySize of 32768KB exceeded" }),
                Some(InParts::TooLong),
            ),
            (json!({ "code": -32005, "message": "query returned more than 10000 results" }), None),
        ] {
            assert_eq!(in_parts(&serde_json::from_value(error.clone()).unwrap()), meant, "{error}");
        }
    }

    #[test]
    fn a_refusal_of_a_whole_batch_need_not_say_why() {
        let of = |message: &str| {
            split_for_batch_error(&serde_json::from_value(json!({ "code": -32600, "message": message })).unwrap())
        };
        assert_eq!(of("Your plan has batches of 5"), Some(InParts::TooMany(Some(5))));
        assert_eq!(of("unauthorized"), None);
    }
}
