//! The items that a script returns.
//!
//! The sandbox's outcome is a flat list of calls, so the SDK marks the structure with calls to the zero address, which
//! no policy allows: `sdk/items.js` in the sandbox's crate.

use std::fmt;

use alloy::primitives::{Bytes, U256, hex};
use alloy_rlp::{RlpDecodableWrapper, RlpEncodableWrapper};
use ditto_sandbox_api::{Call, Event};

/// Most items of a run. Each of its operations runs the script with the keys of all earlier ones.
pub const MAX_ITEMS: usize = 10_000;
/// The longest key: a hash as hex text.
const MAX_KEY_BYTES: usize = 66;
/// The data of the first call, followed by whether the list has an item that is handled. Its value is the number of
/// open items.
const LIST: &[u8] = b"ditto/list";
/// The data of the call before an item's calls, followed by the key as text.
const ITEM: &[u8] = b"ditto/item";
/// The first byte of a key that is hex, and is stored as the bytes that it spells.
const HEX: u8 = 0;
/// The first byte of any other key.
const TEXT: u8 = 1;

/// Identifies an item among those of a run. The default is the key of the calls that precede the items.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, RlpEncodableWrapper, RlpDecodableWrapper)]
pub struct Key(Bytes);

impl Key {
    #[must_use]
    pub fn new(text: &str) -> Self {
        let digits = text.strip_prefix("0x").filter(|digits| !digits.is_empty() && !digits.starts_with("0x"));
        match digits.and_then(|digits| hex::decode(digits).ok()) {
            Some(bytes) => Self([&[HEX], &bytes[..]].concat().into()),
            None => Self([&[TEXT], text.as_bytes()].concat().into()),
        }
    }

    /// The key under which a skipped event is recorded: its chain, block and index.
    #[must_use]
    pub fn from_event(event: &Event) -> Self {
        Self::new(&format!("{}:{}:{}", event.chain_id, event.block_number, event.log_index))
    }

    /// Whether this is the key of the *opening*: the calls that precede a list's items.
    #[must_use]
    pub fn is_opening(&self) -> bool {
        self.0.is_empty()
    }
}

/// The key as the SDK compares it.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.split_first() {
            None => Ok(()),
            Some((&HEX, bytes)) => f.write_str(&hex::encode_prefixed(bytes)),
            Some((_, text)) => f.write_str(&String::from_utf8_lossy(text)),
        }
    }
}

/// Calls that take effect together, and at most once in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub key: Key,
    pub calls: Vec<Call>,
}

/// The first items that a run has yet to handle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct List {
    /// In the script's order, after the calls that precede them.
    pub items: Vec<Item>,
    /// The number of open items after these.
    pub further: usize,
    /// Whether the script's list also has an item that an earlier operation handled.
    pub has_handled: bool,
}

impl List {
    /// Whether a run's calls are a list of items.
    #[must_use]
    pub fn is_list(calls: &[Call]) -> bool {
        calls.first().is_some_and(|first| marked(first, LIST).is_some())
    }

    /// Reads a run's calls; `None` unless they are a well-formed list.
    #[must_use]
    pub fn read(calls: &[Call]) -> Option<Self> {
        let (first, rest) = calls.split_first()?;
        let has_handled = marked(first, LIST)? == [1];
        let open: usize = U256::from_be_bytes(first.value).try_into().ok().filter(|open| *open <= MAX_ITEMS)?;
        let mut items = vec![Item { key: Key::default(), calls: Vec::new() }];
        for call in rest {
            match marked(call, ITEM) {
                Some(key) if (1..=MAX_KEY_BYTES).contains(&key.len()) => {
                    items.push(Item { key: Key::new(std::str::from_utf8(key).ok()?), calls: Vec::new() });
                }
                Some(_) => return None,
                None => items.last_mut()?.calls.push(call.clone()),
            }
        }
        let further = open.checked_sub(items.len() - 1)?;
        items.retain(|item| !(item.key.is_opening() && item.calls.is_empty()));
        let mut keys: Vec<&Key> = items.iter().map(|item| &item.key).collect();
        keys.sort_unstable();
        let is_valid =
            keys.windows(2).all(|pair| pair[0] != pair[1]) && items.iter().all(|item| !item.calls.is_empty());
        is_valid.then_some(Self { items, further, has_handled })
    }

    /// The calls that the SDK returns for this list.
    #[must_use]
    pub fn calls(&self) -> Vec<Call> {
        let marker = |value: usize, data: Vec<u8>| Call { to: [0; 20], value: U256::from(value).to_be_bytes(), data };
        let open = self.items.iter().filter(|item| !item.key.is_opening()).count() + self.further;
        let mut calls = vec![marker(open, [LIST, &[self.has_handled.into()]].concat())];
        for item in &self.items {
            if !item.key.is_opening() {
                calls.push(marker(0, [ITEM, item.key.to_string().as_bytes()].concat()));
            }
            calls.extend_from_slice(&item.calls);
        }
        calls
    }

    /// The number of open items, with the calls that precede them.
    #[must_use]
    pub fn open(&self) -> usize {
        self.items.len() + self.further
    }
}

/// The data after the prefix, if the call is such a marker.
fn marked<'a>(call: &'a Call, prefix: &[u8]) -> Option<&'a [u8]> {
    if call.to == [0; 20] { call.data.strip_prefix(prefix) } else { None }
}
