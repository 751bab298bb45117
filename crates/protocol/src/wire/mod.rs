//! Messages between peers: versioned SSZ.
//!
//! A message is one version byte, then the SSZ encoding of its type; the topic or protocol determines the type.
//! Claims and peer lists have the same format (their types are in `ditto_p2p`). `vectors.json` holds messages
//! that an independent implementation encoded.
//!
//! The decoder enforces a limit on every list before it allocates, and the transport limits the whole message. A
//! decoded message is well-formed, but not yet valid: [`crate::proposal::ProposedBatch::check`] and the screening
//! of votes follow.

mod proposal;
mod report;
mod split;
mod vote;

pub use proposal::{decode_batch, encode_batch};
pub use report::{REPORT_BYTES, Report};
pub use split::{MAX_SPLIT_BYTES, Split};
pub use vote::{MAX_VOTE_BYTES, Vote};

/// The protocol version of this code; others are refused, with both numbers in the error. Every change of a
/// message's format, or of what its signature covers, needs a new version: `docs/spec/protocol.md`, section 17.
pub const VERSION: u8 = 3;

/// Why bytes are not a valid message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// No bytes.
    #[error("the message is empty")]
    Empty,
    /// Another version than ours.
    #[error("the message has version {found}, this node speaks version {VERSION}")]
    Version { found: u8 },
    /// Not the SSZ encoding of this type, or a list beyond its limit.
    #[error("the message is not well-formed: {0}")]
    Malformed(String),
    /// A field whose value is outside its range.
    #[error("the message's field {field} is out of range")]
    Range { field: &'static str },
}

impl From<ssz::DecodeError> for WireError {
    fn from(error: ssz::DecodeError) -> Self {
        Self::Malformed(format!("{error:?}"))
    }
}

/// Prefixes the encoding with our version.
pub fn versioned(encode: &impl ssz::Encode) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(1 + encode.ssz_bytes_len());
    bytes.push(VERSION);
    encode.ssz_append(&mut bytes);
    bytes
}

/// Removes the version byte, if it is ours.
///
/// # Errors
/// When there is none, or another one.
pub fn unversioned(bytes: &[u8]) -> Result<&[u8], WireError> {
    match bytes.split_first() {
        None => Err(WireError::Empty),
        Some((&VERSION, rest)) => Ok(rest),
        Some((&found, _)) => Err(WireError::Version { found }),
    }
}
