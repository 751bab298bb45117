//! `eth_call`'s parameters.

use std::collections::BTreeMap;

use alloy_core::primitives::{Address, B256, Bytes, U64, U256};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{Code, Elsewhere};

/// A call, as `eth_call` takes it. Its gas price is zero: nodes treat other prices differently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Call {
    /// The zero address, if the request names none.
    pub from: Address,
    /// `None` runs the data as a constructor.
    pub to: Option<Address>,
    pub data: Bytes,
    /// `None`: as much as nodes give by default.
    pub gas: Option<u64>,
    pub value: U256,
    /// The state overrides, by account.
    pub overrides: BTreeMap<Address, Override>,
}

/// A state override of one account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Override {
    pub nonce: Option<u64>,
    pub balance: Option<U256>,
    pub code: Option<Code>,
    pub storage: Storage,
}

/// A state override of an account's storage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Storage {
    /// These slots have other values (`stateDiff`).
    Changed(BTreeMap<U256, U256>),
    /// These slots have values, and all others are zero (`state`).
    Replaced(BTreeMap<U256, U256>),
}

impl Default for Storage {
    fn default() -> Self {
        Self::Changed(BTreeMap::new())
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CallFields {
    from: Option<Address>,
    to: Option<Address>,
    data: Option<Bytes>,
    input: Option<Bytes>,
    gas: Option<U64>,
    value: Option<U256>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct OverrideFields {
    nonce: Option<U64>,
    balance: Option<U256>,
    code: Option<Bytes>,
    state: Option<BTreeMap<B256, U256>>,
    state_diff: Option<BTreeMap<B256, U256>>,
}

impl Call {
    /// Reads the parameters of an `eth_call` in JSON: the call, the block, and state overrides. The block is ignored:
    /// the caller knows its header and state.
    ///
    /// # Errors
    /// [`Elsewhere::Request`] for parameters that are not known here. The node may know them.
    pub fn read(params: &str) -> Result<Self, Elsewhere> {
        Self::read_with(params, &Code::new)
    }

    /// Like [`Self::read`], with a replacement for [`Code::new`], so that the caller can cache analysed code.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn read_with(params: &str, code: &dyn Fn(Bytes) -> Code) -> Result<Self, Elsewhere> {
        let params: Vec<&RawValue> = read(params)?;
        let (fields, overrides): (CallFields, BTreeMap<Address, OverrideFields>) = match params[..] {
            [call] | [call, _] => (read(call.get())?, BTreeMap::new()),
            [call, _, overrides] => (read(call.get())?, read(overrides.get())?),
            _ => return Err(Elsewhere::Request),
        };
        let data = match (fields.data, fields.input) {
            (Some(data), Some(input)) if data != input => return Err(Elsewhere::Request),
            (data, input) => data.or(input).unwrap_or_default(),
        };
        let overrides =
            overrides.into_iter().map(|(address, fields)| fields.read(code).map(|account| (address, account)));
        Ok(Self {
            from: fields.from.unwrap_or_default(),
            to: fields.to,
            data,
            gas: fields.gas.map(|gas| gas.to()),
            value: fields.value.unwrap_or_default(),
            overrides: overrides.collect::<Result<_, _>>()?,
        })
    }
}

impl OverrideFields {
    fn read(self, code: &dyn Fn(Bytes) -> Code) -> Result<Override, Elsewhere> {
        let slots = |slots: BTreeMap<B256, U256>| slots.into_iter().map(|(slot, word)| (slot.into(), word)).collect();
        let storage = match (self.state, self.state_diff) {
            (Some(_), Some(_)) => return Err(Elsewhere::Request),
            (Some(state), None) => Storage::Replaced(slots(state)),
            (None, changed) => Storage::Changed(changed.map_or_default(slots)),
        };
        let nonce = self.nonce.map(|nonce| nonce.to());
        Ok(Override { nonce, balance: self.balance, code: self.code.map(code), storage })
    }
}

fn read<'json, T: Deserialize<'json>>(json: &'json str) -> Result<T, Elsewhere> {
    serde_json::from_str(json).map_err(|_| Elsewhere::Request)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read(params: Value) -> Result<Call, Elsewhere> {
        Call::read(&params.to_string())
    }

    #[test]
    fn calls_are_read_as_the_operator_writes_them() {
        let (from, to, block) = (Address::ZERO, Address::repeat_byte(7), json!({ "blockHash": B256::ZERO }));
        let plain = Call { to: Some(to), data: Bytes::from_static(&[1, 2]), ..Call::default() };
        assert_eq!(read(json!([{ "to": to, "data": "0x0102" }, block])).unwrap(), plain);
        let call = json!({ "from": from, "to": to, "data": "0x0102", "gas": "0x1c9c380" });
        let code = Code::new(Bytes::from_static(&[0x5a]));
        let slots = json!({ B256::with_last_byte(3).to_string(): B256::with_last_byte(4) });
        let trial = read(json!([call, block, { to.to_string(): { "code": "0x5a", "state": slots } }])).unwrap();
        let storage = Storage::Replaced(BTreeMap::from([(U256::from(3), U256::from(4))]));
        let changed = Override { code: Some(code), storage, ..Override::default() };
        assert_eq!(trial, Call { gas: Some(30_000_000), overrides: BTreeMap::from([(to, changed)]), ..plain });
    }

    #[test]
    fn unknown_parameters_are_left_to_the_node() {
        let call = json!({ "to": Address::ZERO });
        for params in [
            json!([]),
            json!({}),
            json!([{ "to": Address::ZERO, "gasPrice": "0x1" }, "latest"]),
            json!([{ "to": Address::ZERO, "data": "0x01", "input": "0x02" }, "latest"]),
            json!([call, "latest", { Address::ZERO.to_string(): { "movePrecompileToAddress": Address::ZERO } }]),
            json!([call, "latest", { Address::ZERO.to_string(): { "state": {}, "stateDiff": {} } }]),
            json!([call, "latest", {}, { "time": "0x1" }]),
        ] {
            assert_eq!(read(params.clone()), Err(Elsewhere::Request), "{params}");
        }
    }
}
