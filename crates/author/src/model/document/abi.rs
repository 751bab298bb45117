//! Signatures in documents and manifests: `transfer(address,uint256)`, with or without `function`, names and
//! `returns`, or a JSON ABI item.

use std::borrow::Cow;

use alloy::dyn_abi::DynSolType;
use alloy::json_abi::{Event, Function};
use serde_json::Value;

use crate::model::document::field::{Field, ImportError};
use crate::model::document::signature::{self, Structs, parse_type};

/// A function and the types of its parameters and results.
pub(crate) struct Signature {
    pub(crate) function: Function,
    pub(crate) inputs: Vec<DynSolType>,
    pub(crate) outputs: Vec<DynSolType>,
}

/// Reads a function's signature.
pub(crate) fn function(field: &Field<'_>) -> Result<Signature, ImportError> {
    let text = signature_text(field)?;
    let example = "write it like \"balanceOf(address) returns (uint256)\"";
    let wrong =
        |cause: String| field.wrong(format!("{} is not a function's signature ({cause}); {example}", truncated(&text)));
    let function = signature::function(&text, &Structs::default()).map_err(wrong)?;
    let types = |params: &[alloy::json_abi::Param]| {
        params.iter().map(|param| parse_type(&param.selector_type())).collect::<Result<Vec<_>, _>>()
    };
    let inputs = types(&function.inputs).map_err(wrong)?;
    let outputs = types(&function.outputs).map_err(wrong)?;
    Ok(Signature { function, inputs, outputs })
}

/// Reads an event's signature; the types are those of its parameters.
pub(crate) fn event(field: &Field<'_>) -> Result<(Event, Vec<DynSolType>), ImportError> {
    let text = signature_text(field)?;
    let example = "write it like \"Transfer(address indexed from, address indexed to, uint256 value)\"";
    let wrong =
        |cause: String| field.wrong(format!("{} is not an event's signature ({cause}); {example}", truncated(&text)));
    let event = signature::event(&text, &Structs::default()).map_err(wrong)?;
    if event.anonymous {
        return Err(field.wrong("an anonymous event cannot be distinguished from others: name another event"));
    }
    let types =
        event.inputs.iter().map(|param| parse_type(&param.selector_type())).collect::<Result<_, _>>().map_err(wrong)?;
    Ok((event, types))
}

/// The signature as text. It may also be written as JSON.
fn signature_text<'a>(field: &Field<'a>) -> Result<Cow<'a, str>, ImportError> {
    match field.value() {
        value @ (Value::Object(_) | Value::Array(_)) => Ok(Cow::Owned(value.to_string())),
        _ => Ok(Cow::Borrowed(field.text()?.trim())),
    }
}

fn truncated(text: &str) -> String {
    let cut: String = text.chars().take(160).collect();
    if cut.len() < text.len() { format!("{cut:?}…") } else { format!("{text:?}") }
}
