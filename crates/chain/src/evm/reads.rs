//! Converts account and storage reads into equivalent calls, so that they share the calls' execution and checks.

use alloy::primitives::{Address, B256, Bytes, U256, address};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::{RawValue, to_raw_value};

use super::load::{READ_ACCOUNTS, READ_CODES, accounts_request, slots_request, split_codes};
use crate::Request;

/// An unused address for the code that reads. It differs from the loader's, which fetches the state for it.
const READER: Address = address!("d177000000000000000000000000000000000004");

/// How a call's output maps to the request's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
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
pub(super) fn as_call(request: &Request, block: B256) -> Option<(Request, Form)> {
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
