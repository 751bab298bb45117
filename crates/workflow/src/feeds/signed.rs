//! Text that one key signs by EIP-712. Its bytes are `uint64 validFrom ‖ uint64 validUntil ‖ signature ‖ text`.

use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol;
use alloy::sol_types::{SolStruct, eip712_domain};
use ditto_protocol::proposal::recover;

use super::{Content, Invalid, Reader, Value};

/// Most bytes of text, which leaves room for the period and the signature.
pub const MAX_TEXT_BYTES: usize = 4_000;
/// The longest period. A value cannot be withdrawn, so a wrong one must not block its feed for longer.
pub const MAX_PERIOD_SECONDS: u64 = 86_400;
const SIGNATURE: Range<usize> = 16..81;

sol! {
    /// The signed type.
    struct FeedValue {
        string feed;
        uint64 validFrom;
        uint64 validUntil;
        string value;
    }
}

impl FeedValue {
    /// The digest to sign, for networks with this target chain.
    #[must_use]
    pub fn digest(&self, chain_id: u64) -> B256 {
        self.eip712_signing_hash(&eip712_domain! { name: "Ditto Feed", version: "1", chain_id: chain_id, })
    }

    /// The bytes that operators accept.
    #[must_use]
    pub fn with_signature(&self, signature: &[u8; 65]) -> Bytes {
        [&self.validFrom.to_be_bytes()[..], &self.validUntil.to_be_bytes(), signature, self.value.as_bytes()]
            .concat()
            .into()
    }
}

/// Checks the length of a text.
///
/// # Errors
/// When it is too long.
pub fn check_size(size: usize) -> Result<(), Invalid> {
    if size > MAX_TEXT_BYTES { Err(Invalid::TooLarge { size, most: MAX_TEXT_BYTES }) } else { Ok(()) }
}

pub(super) fn verify(name: &str, signer: Address, chain_id: u64, bytes: &[u8]) -> Result<Value, Invalid> {
    let mut reader = Reader(bytes);
    let from = reader.u64()?;
    let until = reader.u64()?;
    let signature = reader.array()?;
    check_size(reader.0.len())?;
    let text = str::from_utf8(reader.0).map_err(|_| Invalid::Malformed("its text is not UTF-8"))?;
    if !(1..=MAX_PERIOD_SECONDS).contains(&until.saturating_sub(from)) {
        return Err(Invalid::Period);
    }
    let signed = FeedValue { feed: name.to_owned(), validFrom: from, validUntil: until, value: text.to_owned() };
    if recover(&signature, signed.digest(chain_id)) != Some(signer) {
        return Err(Invalid::Signer(signer));
    }
    Ok(Value { from, until, content: Content::Text(signed.value), bytes: Bytes::copy_from_slice(bytes) })
}

/// The signature in a value's bytes. Empty for a value that an author made up for a trial, which has none.
pub(super) fn signature(bytes: &[u8]) -> Bytes {
    Bytes::copy_from_slice(bytes.get(SIGNATURE).unwrap_or_default())
}
