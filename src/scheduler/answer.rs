//! The answers to watched reads, and their conversion from and to the reads of scripts.

use alloy::primitives::{Bytes, Keccak256, U256};
use ditto_chain::mirror::Query;
use ditto_sandbox::{Read, ReadAnswer};

/// Longest answer that is kept: as far as a condition's position can reach.
const MAX_BYTES: usize = 8_192;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Returned(Box<[u8]>),
    Reverted(Box<[u8]>),
    /// The read failed, or its answer is too long. Full evaluation decides.
    Unknown,
}

impl Answer {
    /// Converts the returned or the revert data of a call in the local EVM.
    pub(super) fn local(returned: Result<Bytes, Bytes>) -> Self {
        match returned {
            Ok(data) if data.len() <= MAX_BYTES => Self::Returned(data[..].into()),
            Err(data) if data.len() <= MAX_BYTES => Self::Reverted(data[..].into()),
            _ => Self::Unknown,
        }
    }

    /// Converts the node's answer.
    pub(super) fn remote(query: &Query, answer: ReadAnswer) -> Self {
        let returned = match (answer, query) {
            (ReadAnswer::Ok(json), Query::Balance(_)) => {
                serde_json::from_str(&json).ok().map(|wei: U256| Ok(wei.to_be_bytes::<32>().into()))
            }
            (ReadAnswer::Ok(json), _) => serde_json::from_str(&json).ok().map(Ok),
            (ReadAnswer::Reverted(data), _) => Some(Err(data.into())),
            (ReadAnswer::Failed, _) => None,
        };
        returned.map_or(Self::Unknown, Self::local)
    }

    /// The bytes that a condition compares.
    pub(super) fn returned(&self) -> Option<&[u8]> {
        match self {
            Self::Returned(data) => Some(data),
            Self::Reverted(_) => Some(&[]),
            Self::Unknown => None,
        }
    }

    /// The returned word with this index.
    pub(super) fn word(&self, position: u8) -> Option<U256> {
        self.returned()?.as_chunks::<32>().0.get(usize::from(position)).copied().map(U256::from_be_bytes)
    }

    /// Its hash in [`ditto_sandbox::Report::reads`].
    pub(super) fn hash(&self, query: &Query) -> Option<[u8; 32]> {
        let mut hasher = Keccak256::new();
        match (self, query) {
            (Self::Returned(_), Query::Balance(_)) => hasher.update(format!("\0\"{:#x}\"", self.word(0)?)),
            (Self::Returned(data), _) => hasher.update(format!("\0\"0x{}\"", alloy::hex::encode(data))),
            (Self::Reverted(data), _) => hasher.update([&[1], &data[..]].concat()),
            (Self::Unknown, _) => return None,
        }
        Some(hasher.finalize().0)
    }
}

pub(super) fn read_of(query: &Query) -> Read {
    match query.clone() {
        Query::Call { from, to, data } if from.is_zero() => Read::Call { to, data },
        Query::Call { from, to, data } => Read::CallFrom { from, to, data },
        Query::Balance(address) => Read::Balance { address },
        Query::Code(address) => Read::Code { address },
        Query::Storage(address, slot) => Read::StorageAt { address, slot },
    }
}
