//! Feeds: signed values from outside the chain (`docs/workflows/scripts.md`).
//!
//! Every value has a period, and the periods of an honest source do not overlap. A run uses the value whose period contains
//! its slot's pin time, so no operator can choose among values.

pub mod pyth;
pub mod signed;
mod source;

use alloy::primitives::{Address, B256, Bytes, keccak256};
use alloy::sol_types::SolValue;
use ditto_protocol::task::MAX_INPUT_BYTES;
use serde::{Deserialize, Serialize};
use serde_json::json;

pub use source::{DeclarationError, Source, check};

/// The key of the values in a job's additions.
pub const JOB_KEY: &str = "feeds";

/// A declared feed.
#[derive(Clone, Copy, Debug)]
pub struct Feed<'a> {
    pub name: &'a str,
    pub source: &'a Source,
}

/// A value of a feed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Value {
    /// The first pin time for which it applies, in Unix seconds.
    pub from: u64,
    /// The first pin time for which it no longer applies.
    pub until: u64,
    pub content: Content,
    /// The value with its signatures.
    pub bytes: Bytes,
}

/// What a source has signed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    Text(String),
    Price(pyth::Price),
}

/// Why bytes are not a value of a feed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    #[error("the value has {size} bytes; at most {most} are allowed")]
    TooLarge { size: usize, most: usize },
    #[error("the value is malformed: {0}")]
    Malformed(&'static str),
    #[error("`validUntil` must be 1 to {} seconds after `validFrom`", signed::MAX_PERIOD_SECONDS)]
    Period,
    #[error("the value is not signed by {0} for this feed's name and chain")]
    Signer(Address),
    #[error("the update is from signer set {found}, but `signer_set` is {declared}")]
    SignerSet { found: u32, declared: u32 },
    #[error("the update has {found} signatures, but `threshold` is {threshold}")]
    Threshold { found: u8, threshold: u8 },
    #[error("a signature is not that of `signers[{0}]`, or is out of order")]
    Signature(u8),
    #[error("the update is not from Pyth's emitter")]
    Emitter,
    #[error("the update does not contain the price that `pyth` names")]
    OtherPrice,
    #[error("the price's Merkle proof does not lead to the signed root")]
    Proof,
}

/// Why a feed has no value for a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Missing {
    #[error("no signed value has arrived for this time")]
    None,
    #[error("its signer has signed different values for this time")]
    Conflict,
}

/// An operator's answer to `GET /feeds/ID`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Held {
    /// The pin time of the last planned slot.
    pub time: u64,
    /// The values for that time. Two prove a conflict.
    pub current: Vec<Bytes>,
    /// The value whose period ends last.
    pub last: Option<Bytes>,
}

impl Feed<'_> {
    /// Identifies the feed among operators. Workflows with the same id share their values.
    #[must_use]
    pub fn id(self) -> B256 {
        keccak256(match self.source {
            Source::Signer(signer) => [signer.as_slice(), self.name.as_bytes()].concat(),
            Source::Pyth(pyth) => {
                (pyth.id, pyth.signers.clone(), u32::from(pyth.threshold), pyth.signer_set, pyth.every_seconds)
                    .abi_encode_params()
            }
        })
    }

    /// Decodes a value and verifies its signatures, for a network with this target chain.
    ///
    /// # Errors
    /// When it is not a value of this feed.
    pub fn verify(self, chain_id: u64, bytes: &[u8]) -> Result<Value, Invalid> {
        let value = match self.source {
            Source::Signer(signer) => signed::verify(self.name, *signer, chain_id, bytes)?,
            Source::Pyth(pyth) => pyth.verify(bytes)?,
        };
        let size = value.bytes.len();
        if size > MAX_INPUT_BYTES {
            return Err(Invalid::TooLarge { size, most: MAX_INPUT_BYTES });
        }
        Ok(value)
    }
}

impl Value {
    /// Whether it applies to a pin time.
    #[must_use]
    pub fn covers(&self, time: u64) -> bool {
        (self.from..self.until).contains(&time)
    }

    /// Whether the two differ at most in their signatures.
    #[must_use]
    pub fn is_copy_of(&self, other: &Self) -> bool {
        (self.from, self.until, &self.content) == (other.from, other.until, &other.content)
    }

    /// The value as the SDK receives it. Numbers with 64 bits are strings.
    #[must_use]
    pub fn for_script(&self) -> serde_json::Value {
        match &self.content {
            Content::Text(text) => json!({
                "value": text, "validFrom": self.from, "validUntil": self.until, "signature": signed::signature(&self.bytes),
            }),
            Content::Price(price) => json!({
                "id": price.id, "price": price.price.to_string(), "conf": price.conf.to_string(),
                "expo": price.expo, "publishTime": price.publish_time, "emaPrice": price.ema_price.to_string(),
                "emaConf": price.ema_conf.to_string(), "update": self.bytes,
            }),
        }
    }
}

/// The only one of these values.
///
/// # Errors
/// When there are none or several.
pub fn only<T>(values: impl IntoIterator<Item = T>) -> Result<T, Missing> {
    let mut values = values.into_iter();
    let first = values.next().ok_or(Missing::None)?;
    if values.next().is_some() { Err(Missing::Conflict) } else { Ok(first) }
}

/// Reads big-endian fields from the front of untrusted bytes.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    const SHORT: Invalid = Invalid::Malformed("it ends too early");

    fn bytes(&mut self, count: usize) -> Result<&'a [u8], Invalid> {
        self.0.split_off(..count).ok_or(Self::SHORT)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Invalid> {
        self.bytes(N)?.try_into().map_err(|_| Self::SHORT)
    }

    fn u8(&mut self) -> Result<u8, Invalid> {
        self.array().map(u8::from_be_bytes)
    }

    fn u64(&mut self) -> Result<u64, Invalid> {
        self.array().map(u64::from_be_bytes)
    }

    /// Reads a 16-bit length, and then that many bytes.
    fn sized(&mut self) -> Result<&'a [u8], Invalid> {
        let size = u16::from_be_bytes(self.array()?);
        self.bytes(size.into())
    }

    /// The bytes that were consumed since the remaining input was `start`.
    fn since(&self, start: &'a [u8]) -> &'a [u8] {
        &start[..start.len() - self.0.len()]
    }
}

#[cfg(test)]
mod tests;
