//! Handles an endpoint that answers but is missing recent blocks.

use std::time::Duration;

use crate::wire::jsonrpc::Reply;
use crate::wire::node_error::Kind;

/// The pauses before a request is repeated because the endpoint did not have its block. One URL may have backends of
/// different heights, and the next request usually reaches another one. Together the pauses leave a run most of its
/// second.
pub(crate) fn lag_pauses() -> impl Iterator<Item = Duration> {
    [5, 10, 20, 40, 80, 160].into_iter().map(Duration::from_millis)
}

/// Whether the reply to a request about a block shows that the endpoint does not have that block.
pub(crate) fn is_behind(reply: &Reply) -> bool {
    match reply {
        Reply::Result(result) => result.get() == "null",
        Reply::Error(error) => error.kind == Kind::UnknownBlock,
        Reply::None => false,
    }
}
