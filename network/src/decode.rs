//! Describes calls and reverts, using this release's ABIs.

use alloy::dyn_abi::{DynSolValue, JsonAbiExt};
use alloy::hex;
use ditto_stake::explain_revert;

use crate::contracts::Kind;

/// Longer strings and byte arrays are shown by their length.
const MAX_SHOWN_BYTES: usize = 64;

pub fn call(kind: Kind, data: &[u8]) -> String {
    let decoded = data.split_first_chunk::<4>().and_then(|(selector, input)| {
        let function = kind.artifact().abi.functions().find(|function| function.selector() == *selector)?;
        Some(format!("{}({})", function.name, list(&function.abi_decode_input(input).ok()?)))
    });
    format!("{}.{}", kind.name(), decoded.unwrap_or_else(|| hex::encode_prefixed(data)))
}

/// A revert may come from any contract that the call reached.
pub fn revert(data: &[u8]) -> String {
    let Some((selector, input)) = data.split_first_chunk::<4>() else { return "no reason".to_owned() };
    let mut errors = Kind::ALL.iter().flat_map(|kind| kind.artifact().abi.errors());
    let Some(error) = errors.find(|error| error.selector() == *selector) else {
        if let Some(meaning) = explain_revert(data) {
            return meaning;
        }
        let reason = alloy::sol_types::decode_revert_reason(data);
        return reason.map_or_else(|| hex::encode_prefixed(data), |reason| format!("{reason:?}"));
    };
    let arguments = list(&error.abi_decode_input(input).unwrap_or_default());
    format!("{}({arguments}); {}", error.name, advice(&error.name))
}

fn advice(error: &str) -> &'static str {
    match error {
        "NotRegistered" => "name the controller of an operator that has run `ditto-operator register`",
        "SetNotSettled" => "wait for the previous set, or cancel it with `ditto-network pending --withdraw`",
        "PowerSourceUnderNotice" => {
            "a new power source cannot jail during its notice; `ditto-network pending` shows the end"
        }
        "EmptySet" => "give power to at least one active operator that is not jailed",
        "AboveCeiling" => "keep `vaults.terms` within `vaults.ceilings`, and `rewards.rates` within `rewards.ceilings`",
        "GraceTooLong" => "set `sets.grace_seconds` to at most 14 days",
        "SettleTooLong" => "use at most 30 days",
        "TaskDefinitionInvalid" => "`approve` must be from 1/2 to below 1, and `reject` from 1 - `approve` to 1",
        "TooManyAttesters" => "lower `max_attesters`",
        "MinimumPowerUnderCap" => "set `minimum_power` or `max_attesters` to 0",
        "TermsInvalid" => "use `minimum_power` up to `maximum_power`, 1 to 512 `members`, and a share up to 10000",
        "DittoEntryPoint_ParamsOutOfBounds" => "use at least 8 `slot_blocks`, and epochs of 1 slot to 2^24 blocks",
        _ => "docs/spec/contracts.md lists the bounds of each setting",
    }
}

pub fn list(values: &[DynSolValue]) -> String {
    values.iter().map(value).collect::<Vec<_>>().join(", ")
}

pub fn value(value: &DynSolValue) -> String {
    match value {
        DynSolValue::Address(address) => address.to_string(),
        DynSolValue::Bool(flag) => flag.to_string(),
        DynSolValue::Uint(number, _) => number.to_string(),
        DynSolValue::String(text) if text.len() <= MAX_SHOWN_BYTES => format!("{text:?}"),
        DynSolValue::Array(items) => format!("[{}]", list(items)),
        _ => match (value.as_fixed_seq(), value.abi_encode_packed()) {
            (Some(fields), _) => format!("({})", list(fields)),
            (None, bytes) if bytes.len() <= MAX_SHOWN_BYTES => hex::encode_prefixed(bytes),
            (None, bytes) => format!("<{} bytes>", bytes.len()),
        },
    }
}
