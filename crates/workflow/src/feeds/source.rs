//! The declaration of a feed, which has the same keys in a manifest and in the published options.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256};
use ditto_protocol::task::MAX_INPUTS;
use serde::{Deserialize, Serialize};

use super::pyth::Pyth;
use super::signed::MAX_PERIOD_SECONDS;

/// As many as Wormhole has guardians. It bounds the cost of verifying an update.
const MAX_SIGNERS: usize = 19;
const MAX_NAME: usize = 32;
const DEFAULT_EVERY_SECONDS: u64 = 10;

/// Who must sign a feed's values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(try_from = "Table", into = "Table")]
pub enum Source {
    /// One key signs text, by EIP-712.
    Signer(Address),
    Pyth(Pyth),
}

#[derive(Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct Table {
    /// The key that signs the values.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    signer: Option<Address>,
    /// Instead of `signer`: the id of Pyth's price feed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pyth: Option<B256>,
    /// Pyth's signers, in the order of its signer set.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>")]
    signers: Vec<Address>,
    /// How many of them must sign.
    #[serde(skip_serializing_if = "Option::is_none")]
    threshold: Option<u8>,
    /// The index of Pyth's signer set. Default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    signer_set: Option<u32>,
    /// The period of Pyth's prices. Default: 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    every_seconds: Option<u64>,
}

/// Why feeds cannot be declared like this.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DeclarationError {
    #[error("write either `signer` alone, or `pyth` with `signers` and `threshold`")]
    Kind,
    #[error("`signer` is the zero address: write the address of the key that signs the values")]
    Signer,
    #[error("`signers` must list 1 to {MAX_SIGNERS} different addresses, in the order of Pyth's signer set")]
    Signers,
    #[error("`threshold` must be a majority of the {0} signers: write {least} to {0}", least = .0 / 2 + 1)]
    Threshold(usize),
    #[error("`every_seconds` must be 1 to {MAX_PERIOD_SECONDS}")]
    Every,
    #[error("there are {0} feeds; at most {MAX_INPUTS} are allowed")]
    Count(usize),
    #[error("{0:?} is not a name: write up to {MAX_NAME} of a-z, 0-9 and _, beginning with a letter")]
    Name(String),
    #[error("a trigger names the feed {0:?}, which is not declared: add its table to `feeds`")]
    Undeclared(String),
    #[error("feeds cannot be combined with `overlap`: leave one of them out")]
    Overlap,
}

impl TryFrom<Table> for Source {
    type Error = DeclarationError;

    fn try_from(table: Table) -> Result<Self, DeclarationError> {
        let id = match (table.signer, table.pyth) {
            (Some(Address::ZERO), _) => return Err(DeclarationError::Signer),
            (Some(signer), _) if table == Table::from(Self::Signer(signer)) => return Ok(Self::Signer(signer)),
            (None, Some(id)) => id,
            _ => return Err(DeclarationError::Kind),
        };
        let count = table.signers.len();
        if !(1..=MAX_SIGNERS).contains(&count) || BTreeSet::from_iter(&table.signers).len() < count {
            return Err(DeclarationError::Signers);
        }
        let threshold = table.threshold.filter(|threshold| (count / 2 + 1..=count).contains(&usize::from(*threshold)));
        let threshold = threshold.ok_or(DeclarationError::Threshold(count))?;
        let every_seconds = table.every_seconds.unwrap_or(DEFAULT_EVERY_SECONDS);
        if !(1..=MAX_PERIOD_SECONDS).contains(&every_seconds) {
            return Err(DeclarationError::Every);
        }
        let signer_set = table.signer_set.unwrap_or_default();
        Ok(Self::Pyth(Pyth { id, signers: table.signers, threshold, signer_set, every_seconds }))
    }
}

impl From<Source> for Table {
    fn from(source: Source) -> Self {
        match source {
            Source::Signer(signer) => Self { signer: Some(signer), ..Self::default() },
            Source::Pyth(pyth) => Self {
                signer: None,
                pyth: Some(pyth.id),
                signers: pyth.signers,
                threshold: Some(pyth.threshold),
                signer_set: Some(pyth.signer_set),
                every_seconds: Some(pyth.every_seconds),
            },
        }
    }
}

/// Checks a workflow's feeds together.
///
/// # Errors
/// When operators would refuse them.
pub fn check(
    feeds: &BTreeMap<String, Source>,
    triggers: &BTreeSet<String>,
    overlap: bool,
) -> Result<(), DeclarationError> {
    let is_name = |name: &str| {
        name.len() <= MAX_NAME
            && name.starts_with(|first: char| first.is_ascii_lowercase())
            && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
    };
    if feeds.len() > MAX_INPUTS {
        return Err(DeclarationError::Count(feeds.len()));
    }
    if let Some(name) = feeds.keys().find(|name| !is_name(name)) {
        return Err(DeclarationError::Name(name.clone()));
    }
    if let Some(name) = triggers.iter().find(|name| !feeds.contains_key(*name)) {
        return Err(DeclarationError::Undeclared(name.clone()));
    }
    if overlap && !feeds.is_empty() { Err(DeclarationError::Overlap) } else { Ok(()) }
}
