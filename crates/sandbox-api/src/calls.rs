//! Reads that execute several calls in order, each on the state that the earlier ones left.
//!
//! | Method | Result |
//! |---|---|
//! | [`MULTICALL`] | hex of `abi.encode((bool success, bytes data)[])`, as Multicall3's `aggregate3` returns it |
//! | [`SIMULATE`] | `[[success, data, gas used], …]` |
//! | [`MAX_COST`] | a quantity of wei, or the revert data of the first call that fails |
//!
//! The only parameter is [`Calls`]. The result is `null` for a block that a [`crate::Read::Past`] cannot read, and
//! `{"limit":NAME}` for calls beyond a limit.

use alloy::primitives::{Address, Bytes, U64, U256};
use serde::{Deserialize, Serialize};

use crate::job::ReadRequest;
pub use crate::limits::MULTICALL;
use crate::read::ReadError;

pub const SIMULATE: &str = "ditto_simulateCalls";
pub const MAX_COST: &str = "ditto_estimateMaxCost";

/// What a script wants to know about its calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Multicall,
    Simulate,
    MaxCost,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Calls {
    /// `msg.sender` of each call.
    pub sender: Address,
    /// `tx.origin`. Without one, it is that of operators' dry runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Address>,
    /// The block's number; `None` for the pin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block: Option<U64>,
    pub calls: Vec<OneCall>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OneCall {
    pub to: Address,
    pub data: Bytes,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<U256>,
    /// Whether it may change state: its ABI does not declare it `view` or `pure`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub writes: bool,
}

impl Purpose {
    /// `None` for the methods of other reads.
    #[must_use]
    pub fn from_method(method: &str) -> Option<Self> {
        [Self::Multicall, Self::Simulate, Self::MaxCost].into_iter().find(|purpose| purpose.method() == method)
    }

    #[must_use]
    pub fn method(self) -> &'static str {
        match self {
            Self::Multicall => MULTICALL,
            Self::Simulate => SIMULATE,
            Self::MaxCost => MAX_COST,
        }
    }
}

impl ReadRequest {
    /// Parses a read of several calls, in its canonical form only.
    pub fn calls(&self) -> Result<(Purpose, Calls), ReadError> {
        let purpose = Purpose::from_method(&self.method).ok_or(ReadError::Method)?;
        let wrong = || ReadError::Params(purpose.method());
        let [calls]: [Calls; 1] = serde_json::from_str(&self.params).map_err(|_| wrong())?;
        let is_canonical = serde_json::to_string(&[&calls]).is_ok_and(|params| params == self.params);
        if is_canonical { Ok((purpose, calls)) } else { Err(wrong()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_have_one_form() {
        let parse = |params: &str| ReadRequest { chain_id: 1, method: SIMULATE.into(), params: params.into() }.calls();
        let address = format!("{:#x}", Address::repeat_byte(0xab));
        let call = format!(r#"{{"to":"{address}","data":"0xcd","value":"0x5","writes":true}}"#);
        let params = format!(r#"[{{"sender":"{address}","block":"0x7","calls":[{call}]}}]"#);
        assert_eq!(parse(&params).map(|(purpose, calls)| (purpose, calls.calls.len())), Ok((Purpose::Simulate, 1)));
        for (from, to) in [("0xcd", "0xCD"), ("0x5", "0x05"), ("true", "false"), ("\"0x7\"", "null"), (",", ", ")] {
            assert_eq!(parse(&params.replace(from, to)), Err(ReadError::Params(SIMULATE)), "{to}");
        }
    }
}
