//! Fetches a block's accounts and storage from a node, thousands of entries per request.
//!
//! `eth_getProof` needs a request for every account, and `eth_getStorageAt` one for every slot; providers bill them one by
//! one. `eth_call` reads them together: state overrides put code at each contract that returns the slots it is asked
//! for, and code at an unused address that collects them. Dry-runs need overrides anyway.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::map::HashMap;
use alloy::primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256, address};
use ditto_evm::{Account, Code, StateKey};
use parking_lot::Mutex;
use serde_json::value::RawValue;

use super::source::{LoadError, Source};
use crate::Request;
use crate::wire::state_calls::{READ_ACCOUNTS, READ_CODES, accounts_request, slots_request, split_codes};

/// An unused address for the code that reads. Calls place code at others, whose storage may have to be read.
pub(super) const READER: Address = address!("d177000000000000000000000000000000000003");
/// Most state entries per request. Under Glamsterdam, the call data of more slots in separate contracts exceeds the gas cap.
pub(super) const ENTRIES_PER_REQUEST: usize = 2_500;
/// Most codes in one request: at 24 kB each, 1.5 MB of memory.
const CODES_PER_REQUEST: usize = 64;
/// Most bytes of codes that are kept. Beyond that all are forgotten, and read again as calls need them.
const CODE_BYTES: usize = 64 << 20;

/// Some of a block's state.
#[derive(Clone, Debug, Default)]
pub(super) struct Layer {
    pub accounts: HashMap<Address, Account>,
    pub slots: HashMap<(Address, U256), U256>,
    /// The codes of these accounts, by hash.
    pub codes: HashMap<B256, Code>,
}

impl Layer {
    pub(crate) fn len(&self) -> usize {
        self.accounts.len() + self.slots.len() + self.codes.len()
    }

    pub(crate) fn has(&self, key: &StateKey) -> bool {
        match key {
            StateKey::Account(address) => self.accounts.contains_key(address),
            StateKey::Code(_, hash) => self.codes.contains_key(hash),
            StateKey::Slot(address, slot) => self.slots.contains_key(&(*address, *slot)),
            StateKey::BlockHash(_) => false,
        }
    }

    pub(crate) fn with(mut self, more: Self) -> Self {
        self.accounts.extend(more.accounts);
        self.slots.extend(more.slots);
        self.codes.extend(more.codes);
        self
    }
}

/// Contracts' codes by hash. They never change, so all blocks share them.
#[derive(Debug, Default)]
pub(super) struct Codes(Mutex<CodeCache>);

#[derive(Debug, Default)]
struct CodeCache {
    bytes: usize,
    by_hash: HashMap<B256, Code>,
}

impl Codes {
    fn get(&self, hash: B256) -> Option<Code> {
        self.0.lock().by_hash.get(&hash).cloned()
    }

    fn keep(&self, code: &Code) {
        let mut cache = self.0.lock();
        let length = code.bytes().len();
        if cache.bytes + length > CODE_BYTES {
            *cache = Default::default();
        }
        cache.bytes += length;
        cache.by_hash.insert(code.hash(), code.clone());
    }
}

/// The result of a load.
pub(super) struct Loaded {
    /// The endpoint's index.
    pub endpoint: usize,
    /// The answers to the additional requests.
    pub others: Vec<Box<RawValue>>,
    pub layer: Layer,
}

/// Reads state entries of a block from one endpoint, along with other requests about the block. Fails when no
/// endpoint answers everything. Hashes of earlier blocks are not read.
pub(super) async fn load(
    source: &Source,
    block: B256,
    keys: &BTreeSet<StateKey>,
    others: Vec<Request>,
    codes: &Codes,
) -> Result<Loaded, LoadError> {
    let accounts: Vec<Address> = keys
        .iter()
        .filter_map(|key| if let StateKey::Account(address) = key { Some(*address) } else { None })
        .collect();
    // In the set's order, so a contract's slots are neighbours.
    let slots: Vec<(Address, U256)> = keys
        .iter()
        .filter_map(|key| if let StateKey::Slot(address, slot) = key { Some((*address, *slot)) } else { None })
        .collect();
    let mut requests = others;
    let count = requests.len();
    requests.extend(
        accounts.chunks(ENTRIES_PER_REQUEST).map(|chunk| accounts_request(READER, READ_ACCOUNTS, chunk, block)),
    );
    requests.extend(slots.chunks(ENTRIES_PER_REQUEST).map(|chunk| slots_request(READER, chunk, block)));
    let (endpoint, mut others) = source.ask_one(block, &requests).await?;
    let mut answers = others.split_off(count).into_iter();
    let mut next_words = |count| answers.next().and_then(|answer| words(&answer, count)).ok_or(LoadError::Malformed);

    let mut facts = Vec::with_capacity(accounts.len());
    for chunk in accounts.chunks(ENTRIES_PER_REQUEST) {
        let words = next_words(2 * chunk.len())?;
        facts.extend(
            chunk.iter().zip(words.as_chunks::<2>().0).map(|(address, two)| (*address, two[0], B256::from(two[1]))),
        );
    }
    let mut layer = Layer::default();
    for chunk in slots.chunks(ENTRIES_PER_REQUEST) {
        layer.slots.extend(chunk.iter().copied().zip(next_words(chunk.len())?));
    }

    let mut missing_codes: BTreeMap<B256, Address> = BTreeMap::new();
    for (address, balance, hash) in facts {
        // Zero: an account that does not exist.
        let exists = !hash.is_zero();
        let code_hash = if exists { hash } else { KECCAK256_EMPTY };
        // The EVM cannot read a nonce, so it is known only for an account that does not exist.
        layer.accounts.insert(address, Account { nonce: (!exists).then_some(0), balance, code_hash });
        if code_hash == KECCAK256_EMPTY {
            continue;
        }
        if let Some(code) = codes.get(code_hash) {
            layer.codes.insert(code_hash, code);
        } else {
            missing_codes.insert(code_hash, address);
        }
    }
    if !missing_codes.is_empty() {
        let addresses: Vec<Address> = missing_codes.values().copied().collect();
        for code in load_codes(source, block, &addresses).await?.into_iter().flatten() {
            codes.keep(&code);
            layer.codes.insert(code.hash(), code);
        }
        if missing_codes.keys().any(|hash| !layer.codes.contains_key(hash)) {
            return Err(LoadError::WrongCode);
        }
    }
    Ok(Loaded { endpoint, others, layer })
}

/// Reads the codes of these accounts, grouped by request.
async fn load_codes(source: &Source, block: B256, addresses: &[Address]) -> Result<Vec<Vec<Code>>, LoadError> {
    let request = |chunk| accounts_request(READER, READ_CODES, chunk, block);
    let requests: Vec<_> = addresses.chunks(CODES_PER_REQUEST).map(request).collect();
    let (_, answers) = source.ask_one(block, &requests).await?;
    let codes: Option<_> = answers.iter().map(|answer| split_codes(&returned(answer)?)).collect();
    codes.ok_or(LoadError::Malformed)
}

fn returned(result: &RawValue) -> Option<Bytes> {
    serde_json::from_str(result.get()).ok()
}

/// The words of a call's output; `None` unless there are exactly `count`.
fn words(result: &RawValue, count: usize) -> Option<Vec<U256>> {
    let bytes = returned(result)?;
    (bytes.len() == 32 * count)
        .then(|| bytes.as_chunks::<32>().0.iter().map(|word| U256::from_be_bytes(*word)).collect())
}
