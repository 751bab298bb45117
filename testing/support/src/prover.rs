//! For chains that run no code: the prover that operators put around a call, so that its answer proves its block.

use alloy::eips::eip2935::{HISTORY_SERVE_WINDOW, HISTORY_STORAGE_ADDRESS};
use alloy::primitives::{Address, B256, Bytes, U256};
use serde_json::{Value, json};

const SELECTOR: &str = "0xd1772935";

/// A call of the prover.
pub struct ProvedCall {
    /// The two entries of the history contract that it returns.
    keys: [u64; 2],
    /// The parameters of the call that it makes.
    pub params: Value,
}

impl ProvedCall {
    /// `None` for any other `eth_call`.
    #[must_use]
    pub fn read(params: &Value) -> Option<Self> {
        let call = &params[0];
        let arguments: Bytes = call["data"].as_str()?.strip_prefix(SELECTOR)?.parse().ok()?;
        let (words, data) = arguments.split_at_checked(96)?;
        let [parent_key, own_key, to] = words.as_chunks::<32>().0 else { return None };
        let to = Address::from_word(to.into());
        let inner = json!({ "from": call["from"], "to": to, "data": Bytes::copy_from_slice(data), "gas": call["gas"] });
        let mut overrides = params[2].as_object()?.clone();
        overrides.remove(call["to"].as_str()?);
        overrides.remove(&alloy::hex::encode_prefixed(HISTORY_STORAGE_ADDRESS));
        let params =
            if overrides.is_empty() { json!([inner, params[1]]) } else { json!([inner, params[1], overrides]) };
        Some(Self { keys: [parent_key, own_key].map(|key| U256::from_be_bytes(*key).saturating_to()), params })
    }

    /// What it returns on the state of block `number`, given its call's return data or revert data.
    pub fn output(&self, number: u64, hash_of: impl Fn(u64) -> B256, called: Result<Bytes, Bytes>) -> Bytes {
        let window = HISTORY_SERVE_WINDOW as u64;
        let entry = |key: u64| {
            let distance = (number + window - 1 - key % window) % window + 1;
            number.checked_sub(distance).map_or(B256::ZERO, &hash_of)
        };
        let [parent, own] = self.keys.map(entry);
        let flags = [1, u8::from(called.is_ok()), 0];
        let (Ok(data) | Err(data)) = called;
        [parent.as_slice(), own.as_slice(), &flags, &data].concat().into()
    }
}
