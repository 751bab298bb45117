//! What an operation records on the chain about its run.
//!
//! The trailer follows the arguments of `execute` in the call data, where accounts ignore it and the module logs it. It is
//! a plain [`Cursor`], or [`MARKER`] and an RLP list with the cursor and the operation's [`Part`].

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolEvent;
use alloy_rlp::{RlpDecodable, RlpEncodable};
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share};
use ditto_sandbox_api::Call;

use crate::cursor::Cursor;
use crate::list::Key;

/// The first byte of a trailer with a part. No plain cursor begins with it, because chain ids are below 2^63 (EIP-2294).
const MARKER: u8 = 0xff;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trailer {
    /// Empty if the workflow has no event triggers.
    pub cursor: Cursor,
    /// `None` if the operation is a whole run of plain calls.
    pub part: Option<Part>,
}

/// An operation's place in a run that has items, skips events, or needs several operations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Part {
    /// The run's due time.
    pub due: Slot,
    /// The slot of the run's first operation.
    pub first: Slot,
    /// Whether this operation or an earlier one has counted towards the workflow's limit.
    pub is_counted: bool,
    /// The end of the run's events. Later ones belong to the next run.
    pub end: Cursor,
    /// The end of the events for which the script returned a list that is not finished; otherwise empty.
    pub listed_until: Cursor,
    /// The previous operation with items of the same list.
    pub previous: Option<Occurrence>,
    /// What the run has spent, with this operation.
    pub spent: Spent,
    /// The number of the list's items that were still open afterwards.
    pub left: u64,
    /// The items that this operation executed.
    pub executed: Vec<Key>,
    pub skipped: Vec<Skipped>,
    pub narrowing: Option<Narrowing>,
}

/// The search for an item or event that reverts only on the chain. Operations stay small until they have passed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, RlpEncodable, RlpDecodable)]
pub struct Narrowing {
    /// The reverts that it has caused.
    pub reverts: u8,
    /// The search ends once this many further items or events have executed.
    pub within: u64,
}

/// The amounts that are limited for all operations of a run together.
#[derive(Clone, Debug, Default, PartialEq, Eq, RlpEncodable, RlpDecodable)]
pub struct Spent {
    /// In wei.
    pub value: U256,
    /// By the index of the session's budget.
    pub budgets: Vec<U256>,
    /// Whether the run has taken its funds from a wallet's grant.
    pub has_redeemed: bool,
    /// Whether its calls take tokens from several addresses, so that none of them funds the run.
    pub has_several_payers: bool,
}

/// An item or event that was not executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    pub key: Key,
    pub failure: Failure,
    /// The beginning of the revert data.
    pub data: Bytes,
    /// The calls that it would have made, so that the owner can make them later. Empty if they are large or unknown.
    pub calls: Vec<Call>,
}

/// Why an item or event was skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    Reverted = 0,
    ReturnedFalse = 1,
    /// The policy or the session's limits do not allow its calls.
    NotAllowed = 2,
    /// It needs more gas than an operation has.
    TooLarge = 3,
    /// The script fails on this event.
    ScriptFailed = 4,
    /// Its operations revert on the chain, although their dry runs succeed.
    RevertedOnChain = 5,
}

impl Failure {
    const ALL: [Self; 6] = [
        Self::Reverted,
        Self::ReturnedFalse,
        Self::NotAllowed,
        Self::TooLarge,
        Self::ScriptFailed,
        Self::RevertedOnChain,
    ];

    /// Its name in JSON and CSV.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::Reverted => "reverted",
            Self::ReturnedFalse => "returned_false",
            Self::NotAllowed => "not_allowed",
            Self::TooLarge => "too_large",
            Self::ScriptFailed => "script_failed",
            Self::RevertedOnChain => "reverted_on_chain",
        }
    }
}

impl Part {
    /// The number of the list's items that were open before this operation.
    #[must_use]
    pub fn open_before(&self) -> u64 {
        self.left.saturating_add((self.executed.len() + self.skipped.len()) as u64)
    }

    /// The keys that this operation handled.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        self.executed.iter().chain(self.skipped.iter().map(|skipped| &skipped.key))
    }
}

#[derive(RlpEncodable, RlpDecodable)]
#[rlp(trailing)]
struct Encoded {
    cursor: Bytes,
    due: u64,
    first: u64,
    is_counted: bool,
    end: Bytes,
    listed_until: Bytes,
    /// 0 if there is no previous operation. Workflows are numbered from 1.
    previous_workflow: u64,
    previous_slot: u64,
    spent: Spent,
    left: u64,
    executed: Vec<Key>,
    skipped: Vec<EncodedSkip>,
    narrowing: Option<Narrowing>,
}

#[derive(RlpEncodable, RlpDecodable)]
struct EncodedSkip {
    key: Key,
    failure: u8,
    data: Bytes,
    calls: Vec<EncodedCall>,
}

#[derive(RlpEncodable, RlpDecodable)]
struct EncodedCall {
    to: Address,
    value: U256,
    data: Bytes,
}

impl From<&Skipped> for EncodedSkip {
    fn from(skipped: &Skipped) -> Self {
        let call = |call: &Call| EncodedCall {
            to: call.to.into(),
            value: U256::from_be_bytes(call.value),
            data: call.data.clone().into(),
        };
        Self {
            key: skipped.key.clone(),
            failure: skipped.failure as u8,
            data: skipped.data.clone(),
            calls: skipped.calls.iter().map(call).collect(),
        }
    }
}

impl EncodedSkip {
    fn read(self) -> Option<Skipped> {
        let call =
            |call: EncodedCall| Call { to: call.to.into(), value: call.value.to_be_bytes(), data: call.data.into() };
        Some(Skipped {
            key: self.key,
            failure: *Failure::ALL.get(usize::from(self.failure))?,
            data: self.data,
            calls: self.calls.into_iter().map(call).collect(),
        })
    }
}

impl Trailer {
    /// Empty if there is nothing to record.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let Some(part) = &self.part else { return self.cursor.encode() };
        let encoded = Encoded {
            cursor: self.cursor.encode(),
            due: part.due,
            first: part.first,
            is_counted: part.is_counted,
            end: part.end.encode(),
            listed_until: part.listed_until.encode(),
            previous_workflow: part.previous.map_or(0, |previous| previous.workflow),
            previous_slot: part.previous.map_or(0, |previous| previous.slot),
            spent: part.spent.clone(),
            left: part.left,
            executed: part.executed.clone(),
            skipped: part.skipped.iter().map(EncodedSkip::from).collect(),
            narrowing: part.narrowing,
        };
        [vec![MARKER], alloy_rlp::encode(encoded)].concat().into()
    }

    /// Reads the module's log `CursorRecorded`: the account, the occurrence and its trailer.
    #[must_use]
    pub fn logged(topics: &[B256], data: &[u8]) -> Option<(Address, Occurrence, Self)> {
        let event = CursorRecorded::decode_raw_log(topics.iter().copied(), data).ok()?;
        let [code, workflow, ..] = event.sessionNonce.into_limbs();
        Some((event.account, Occurrence { workflow, slot: Share::read(code).0 }, Self::decode(&event.cursor)?))
    }

    /// `None` for a malformed part, which no honest operator signs.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let Some(list) = bytes.strip_prefix(&[MARKER]) else {
            return Some(Self { cursor: Cursor::decode(bytes), part: None });
        };
        let encoded: Encoded = alloy_rlp::decode_exact(list).ok()?;
        let previous = Occurrence { workflow: encoded.previous_workflow, slot: encoded.previous_slot };
        let part = Part {
            due: encoded.due,
            first: encoded.first,
            is_counted: encoded.is_counted,
            end: Cursor::decode(&encoded.end),
            listed_until: Cursor::decode(&encoded.listed_until),
            previous: (previous.workflow != 0).then_some(previous),
            spent: encoded.spent,
            left: encoded.left,
            executed: encoded.executed,
            skipped: encoded.skipped.into_iter().map(EncodedSkip::read).collect::<Option<_>>()?,
            narrowing: encoded.narrowing,
        };
        Some(Self { cursor: Cursor::decode(&encoded.cursor), part: Some(part) })
    }
}
