//! The decoder of endpoints' answers, callable without a connection, for the fuzz targets. Not part of the public
//! interface.

use crate::wire::jsonrpc::{self, Reply};

/// The results of this many requests, whose ids begin at 0, as JSON. A request without a result is `None`; the
/// whole is `None` when the body answers none of them.
#[must_use]
pub fn results(body: &[u8], requests: usize) -> Option<Vec<Option<String>>> {
    let replies = jsonrpc::replies(body, 0, requests).ok()?;
    let result = |reply| match reply {
        Reply::Result(result) => Some(result.get().to_owned()),
        Reply::Error(_) | Reply::None => None,
    };
    Some(replies.into_iter().map(result).collect())
}
