//! Calls that read accounts and storage. Plain reads are converted into them, so that they share the calls' execution and checks.

use alloy::hex;
use alloy::primitives::{Address, B256, Bytes, U64, U256, address};
use ditto_evm::Code;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value, json};

use crate::{Anchor, CALL_GAS, Request, at};

/// An unused address for the code that reads. It differs from the loader's, which fetches the state for it.
pub(crate) const READER: Address = address!("d177000000000000000000000000000000000004");
/// Returns the contents of the slots in the call data: `for i in 0..CALLDATASIZE step 32 { MSTORE(i, SLOAD(CALLDATALOAD(i))) }`.
pub(crate) const READ_SLOTS: &str = "0x60005b8036111560155780355481526020016002565b366000f3";
/// Calls contracts, and returns what they return in one piece. The call data has an address, a length and so many bytes
/// for each. Halts if a contract returns another length.
const COLLECT: &str = "0x600060005b368110156035578060200135808260400184378083818185355afa3d8214161560335780920191016040016004565bfe5b506000f3";
/// Returns `BALANCE` and `EXTCODEHASH` of the addresses in the call data.
pub(crate) const READ_ACCOUNTS: &str = "0x60005b3681101560205780358031828001523f818001602001526020016002565b80016000f3";
/// Returns `EXTCODESIZE` and the code of the addresses in the call data.
pub(crate) const READ_CODES: &str =
    "0x600060005b36811015602b578035803b80845280600085602001843c9050602001820191506020016004565b506000f3";

/// How a call's output maps to the request's result.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Form {
    /// The bytes that it returned.
    Returned,
    /// The balance of an account, and the hash of its code.
    Balance,
    /// A word of storage.
    Word,
    /// The length of an account's code, and the code.
    Code,
}

/// The call that answers a request about this block; `None` for methods that need something else than state.
pub(crate) fn as_call(request: &Request, block: B256) -> Option<(Request, Form)> {
    fn read<T: DeserializeOwned>(request: &Request) -> Option<T> {
        serde_json::from_str(&request.params).ok()
    }
    let account_request = |code| {
        let (address, _) = read::<(Address, IgnoredAny)>(request)?;
        Some(accounts_request(READER, code, &[address], block))
    };
    Some(match request.method {
        "eth_call" => (request.clone(), Form::Returned),
        "eth_getBalance" => (account_request(READ_ACCOUNTS)?, Form::Balance),
        "eth_getCode" => (account_request(READ_CODES)?, Form::Code),
        "eth_getStorageAt" => {
            let (address, slot, _) = read::<(Address, U256, IgnoredAny)>(request)?;
            (slots_request(READER, &[(address, slot)], block), Form::Word)
        }
        _ => return None,
    })
}

/// The number of the block that a request of [`as_call`] is about. `None` if it names the block in another way.
pub(crate) fn block_number(request: &Request) -> Option<u64> {
    let params: Vec<&RawValue> = serde_json::from_str(&request.params).ok()?;
    let block = match (request.method, params.as_slice()) {
        ("eth_getStorageAt", [_address, _slot, block, ..]) => block,
        ("eth_call" | "eth_getBalance" | "eth_getCode", [_subject, block, ..]) => block,
        _ => return None,
    };
    Some(serde_json::from_str::<U64>(block.get()).ok()?.to())
}

impl Form {
    /// The request's result.
    pub(crate) fn read(self, returned: Bytes) -> Option<Box<RawValue>> {
        let first_word = || returned.first_chunk::<32>().copied();
        let result = match self {
            Self::Returned => to_raw_value(&returned),
            Self::Balance => to_raw_value(&U256::from_be_bytes(first_word()?)),
            Self::Word => to_raw_value(&B256::from(first_word()?)),
            Self::Code => to_raw_value(&Bytes::copy_from_slice(split_codes(&returned)?.first()?.bytes())),
        };
        result.ok()
    }
}

/// A call with state overrides.
pub(crate) fn call_with_overrides(to: Address, data: &[u8], overrides: Map<String, Value>, block: B256) -> Request {
    let call = json!({ "from": Address::ZERO, "to": to, "data": hex::encode_prefixed(data), "gas": CALL_GAS });
    Request::new("eth_call", &json!([call, at(block), overrides])).anchored(Anchor::Hash(block))
}

/// The call that places `code` at the unused address `reader`, and passes it these addresses.
pub(crate) fn accounts_request(reader: Address, code: &str, addresses: &[Address], block: B256) -> Request {
    let data: Vec<u8> = addresses.iter().flat_map(|address| address.into_word().0).collect();
    let overrides = Map::from_iter([(reader.to_string(), json!({ "code": code }))]);
    call_with_overrides(reader, &data, overrides, block)
}

/// The call that reads these slots, through code at the unused address `reader`.
pub(crate) fn slots_request(reader: Address, slots: &[(Address, U256)], block: B256) -> Request {
    let mut data = Vec::with_capacity(40 * slots.len());
    let mut overrides = Map::new();
    for contract_slots in slots.chunk_by(|one, next| one.0 == next.0) {
        let Some((address, _)) = contract_slots.first() else { continue };
        data.extend(address.into_word());
        data.extend(U256::from(32 * contract_slots.len()).to_be_bytes::<32>());
        data.extend(contract_slots.iter().flat_map(|(_, slot)| slot.to_be_bytes::<32>()));
        // Without a checksum, which would take a hash for each.
        overrides.insert(hex::encode_prefixed(address), json!({ "code": READ_SLOTS }));
    }
    overrides.insert(reader.to_string(), json!({ "code": COLLECT }));
    call_with_overrides(reader, &data, overrides, block)
}

/// Splits the output of [`READ_CODES`].
pub(crate) fn split_codes(returned: &[u8]) -> Option<Vec<Code>> {
    let mut codes = Vec::new();
    let mut rest = returned;
    while let Some((length, after)) = rest.split_at_checked(32) {
        let length = usize::try_from(U256::from_be_slice(length)).ok()?;
        let (code, after) = after.split_at_checked(length)?;
        codes.push(Code::new(Bytes::copy_from_slice(code)));
        rest = after;
    }
    rest.is_empty().then_some(codes)
}
