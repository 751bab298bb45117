//! Converts JSON values into ABI values. Documents write every value as text, the way `String(value)` does: numbers
//! in digits, lists as `1,2,3`.

use alloy::dyn_abi::{DynSolType, DynSolValue};
use alloy::primitives::{Address, B256, I256, U256, keccak256};
use serde_json::Value;

/// Maximum number of characters of the document that an error shows.
pub(super) const SHOWN: usize = 80;

/// Maximum length of a number, including the sign and `0x`. Binary notation is not supported.
const MAX_DIGITS: usize = 80;
/// Maximum number of elements of all lists in one value together.
const MAX_ELEMENTS: usize = 4_096;

/// Converts a value into this type, or returns a description of the problem.
pub(crate) fn value(ty: &DynSolType, json: &Value) -> Result<DynSolValue, String> {
    let mut elements_left = MAX_ELEMENTS;
    convert(ty, json, &mut elements_left)
}

/// The word that a topic or a comparison holds for the value; `None` for types that have none.
pub(crate) fn word(ty: &DynSolType, json: &Value) -> Result<Option<B256>, String> {
    Ok(value(ty, json)?.as_word())
}

/// The value as a topic: its word, or the hash of bytes and strings.
pub(crate) fn topic(ty: &DynSolType, json: &Value) -> Result<B256, String> {
    match value(ty, json)? {
        DynSolValue::Bytes(bytes) => Ok(keccak256(bytes)),
        DynSolValue::String(text) => Ok(keccak256(text)),
        other => other.as_word().ok_or_else(|| format!("filters cannot use a {}", ty.sol_type_name())),
    }
}

pub(super) fn address(json: &Value) -> Result<Address, String> {
    let text = json.as_str().filter(|text| text.len() == 42 && text.starts_with("0x"));
    text.and_then(|text| text.parse().ok()).ok_or_else(|| expected("an address: 0x and 40 hexadecimal digits", json))
}

/// The number of words that a value takes in the head of the ABI encoding. A dynamic value has only its offset there.
pub(crate) fn head_words(ty: &DynSolType) -> usize {
    if ty.is_dynamic() { 1 } else { ty.minimum_words() }
}

fn convert(ty: &DynSolType, json: &Value, elements_left: &mut usize) -> Result<DynSolValue, String> {
    *elements_left = elements_left.checked_sub(1).ok_or_else(|| format!("it has more than {MAX_ELEMENTS} elements"))?;
    if let Value::String(text) = json {
        refuse_dynamic_reference(text)?;
    }
    match ty {
        DynSolType::Bool => match json {
            Value::Bool(yes) => Ok(DynSolValue::Bool(*yes)),
            Value::String(text) if text == "true" || text == "false" => Ok(DynSolValue::Bool(text == "true")),
            _ => Err(expected("true or false", json)),
        },
        DynSolType::Uint(bits) => {
            let number = unsigned(json)?.ok_or_else(|| expected("a whole number, in digits", json))?;
            if number.bit_len() > *bits {
                return Err(expected(&format!("a uint{bits}"), json));
            }
            Ok(DynSolValue::Uint(number, *bits))
        }
        DynSolType::Int(bits) => {
            let number = signed(json)?.ok_or_else(|| expected("a whole number, in digits", json))?;
            // Two's complement uses one bit for the sign.
            let size = if number.is_negative() { (!number).into_raw().bit_len() } else { number.into_raw().bit_len() };
            if size + 1 > *bits {
                return Err(expected(&format!("an int{bits}"), json));
            }
            Ok(DynSolValue::Int(number, *bits))
        }
        DynSolType::Address => address(json).map(DynSolValue::Address),
        DynSolType::FixedBytes(size) => {
            let bytes = hex(json).filter(|bytes| bytes.len() == *size);
            let bytes = bytes.ok_or_else(|| expected(&format!("{size} bytes in hexadecimal, with 0x"), json))?;
            Ok(DynSolValue::FixedBytes(B256::right_padding_from(&bytes), *size))
        }
        DynSolType::Bytes => {
            hex(json).map(DynSolValue::Bytes).ok_or_else(|| expected("bytes in hexadecimal, with 0x", json))
        }
        DynSolType::String => match json {
            Value::String(text) => Ok(DynSolValue::String(text.clone())),
            _ => Err(expected("a text", json)),
        },
        DynSolType::Array(inner) => list(inner, None, json, elements_left).map(DynSolValue::Array),
        DynSolType::FixedArray(inner, length) => {
            list(inner, Some(*length), json, elements_left).map(DynSolValue::FixedArray)
        }
        DynSolType::Tuple(types) => {
            let items = json.as_array().filter(|items| items.len() == types.len());
            let items =
                items.ok_or_else(|| expected(&format!("a list of the tuple's {} values", types.len()), json))?;
            let values = types.iter().zip(items).map(|(ty, item)| convert(ty, item, elements_left));
            values.collect::<Result<_, _>>().map(DynSolValue::Tuple)
        }
        other => Err(format!("the type {} is not supported", other.sol_type_name())),
    }
}

fn list(
    inner: &DynSolType,
    length: Option<usize>,
    json: &Value,
    elements_left: &mut usize,
) -> Result<Vec<DynSolValue>, String> {
    let split;
    let items = match json {
        Value::Array(items) => items.as_slice(),
        // A list that was converted into text. It can be split when the elements themselves hold no commas.
        Value::String(text) if is_scalar(inner) => {
            let inside = text.trim().trim_start_matches('[').trim_end_matches(']').trim();
            let parts = inside.split(',').map(|part| Value::String(part.trim().trim_matches('"').to_owned()));
            split = if inside.is_empty() { Vec::new() } else { parts.take(MAX_ELEMENTS + 1).collect::<Vec<_>>() };
            &split
        }
        _ => return Err(expected("a list", json)),
    };
    if length.is_some_and(|length| length != items.len()) {
        return Err(format!("it has {} elements, the type has {}", items.len(), length.unwrap_or_default()));
    }
    items.iter().map(|item| convert(inner, item, elements_left)).collect()
}

/// Whether values of this type contain no commas when they are written as text.
fn is_scalar(ty: &DynSolType) -> bool {
    matches!(
        ty,
        DynSolType::Bool
            | DynSolType::Uint(_)
            | DynSolType::Int(_)
            | DynSolType::Address
            | DynSolType::FixedBytes(_)
            | DynSolType::Bytes
    )
}

/// Refuses references to values that are only known when the job runs.
fn refuse_dynamic_reference(text: &str) -> Result<(), String> {
    match ["$ref:", "$wasm:", "$data:"].into_iter().find(|prefix| text.starts_with(prefix)) {
        Some(prefix) => Err(format!(
            "a value that is read when the job runs ({prefix}) needs a script: publish a TypeScript workflow, which can read"
        )),
        None => Ok(()),
    }
}

/// Reads a number that is not negative; `None` for other values.
fn unsigned(json: &Value) -> Result<Option<U256>, String> {
    match json {
        Value::Number(number) if number.is_f64() => {
            Err(format!("{number} is not whole, or too large to be exact: write it as text, in digits"))
        }
        Value::Number(number) => Ok(number.as_u64().map(U256::from)),
        Value::String(text) if text.len() <= MAX_DIGITS => Ok(digits(text)),
        _ => Ok(None),
    }
}

fn signed(json: &Value) -> Result<Option<I256>, String> {
    let negative = match json {
        Value::Number(number) => {
            number.as_i64().filter(|number| *number < 0).map(|number| U256::from(number.unsigned_abs()))
        }
        Value::String(text) if text.len() <= MAX_DIGITS => text.strip_prefix('-').and_then(digits),
        _ => None,
    };
    if let Some(size) = negative {
        return Ok(I256::checked_from_sign_and_abs(alloy::primitives::Sign::Negative, size));
    }
    Ok(unsigned(json)?.and_then(|number| I256::try_from(number).ok()))
}

/// Reads decimal digits, or hexadecimal digits after `0x`.
fn digits(text: &str) -> Option<U256> {
    let (digits, radix) = match text.strip_prefix("0x") {
        Some(digits) => (digits, 16),
        None => (text, 10),
    };
    if digits.is_empty() || !digits.chars().all(|digit| digit.is_digit(radix)) {
        return None;
    }
    U256::from_str_radix(digits, u64::from(radix)).ok()
}

fn hex(json: &Value) -> Option<Vec<u8>> {
    let digits = json.as_str()?.strip_prefix("0x")?;
    // The decoder would accept a second prefix.
    if digits.starts_with("0x") {
        return None;
    }
    alloy::hex::decode(digits).ok()
}

pub(super) fn expected(wanted: &str, json: &Value) -> String {
    let text = json.to_string();
    let shown: String = text.chars().take(SHOWN).collect();
    format!("{shown}{} is not {wanted}", if shown.len() < text.len() { "…" } else { "" })
}

#[cfg(test)]
mod tests;
