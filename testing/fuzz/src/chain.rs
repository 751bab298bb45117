//! From the core: an endpoint's answer to a batch of requests.
#[allow(dead_code)]
#[path = "../../../crates/chain/src/jsonrpc.rs"]
mod jsonrpc;
#[path = "../../../crates/chain/src/refused.rs"]
mod refused;
#[allow(dead_code)]
#[path = "../../../crates/chain/src/request.rs"]
mod request;

use ditto_chain::Request;

/// The results of this many requests, whose ids begin at 0, as JSON. A request without a result is `None`; the
/// whole is `None` when the body answers none of them.
pub fn results(body: &[u8], requests: usize) -> Option<Vec<Option<String>>> {
    let replies = jsonrpc::replies(body, 0, requests).ok()?;
    let result = |reply| match reply {
        jsonrpc::Reply::Result(result) => Some(result.get().to_owned()),
        jsonrpc::Reply::Error(_) | jsonrpc::Reply::None => None,
    };
    Some(replies.into_iter().map(result).collect())
}
