//! The calls that a manifest declares as `[[steps]]`, instead of a script.

use alloy::json_abi::{Function, Param};
use alloy::primitives::Address;
use ditto_sandbox_api::Call;
use serde_json::Value;

use crate::model::document;
use crate::model::manifest::{ACCOUNT, Manifest, ManifestError, function};

/// Calls without a script: operators execute them unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    /// The calls, in order.
    pub calls: Vec<Call>,
    /// The code to publish.
    pub code: Vec<u8>,
}

/// The calls that the manifest declares instead of TypeScript; `None` without steps.
///
/// # Errors
/// Names the step's field, or a key that contradicts steps.
pub(crate) fn declared(manifest: &Manifest) -> Result<Option<Declared>, ManifestError> {
    declared_for(manifest, manifest.account.unwrap_or_default())
}

/// Like [`declared`], with this address for `"$account"`.
pub(crate) fn declared_for(manifest: &Manifest, account: Address) -> Result<Option<Declared>, ManifestError> {
    if manifest.steps.is_empty() {
        return Ok(None);
    }
    if manifest.code.is_some() {
        return Err(ManifestError::new("code", "there are [[steps]] as well: keep the script or the steps"));
    }
    if manifest.state {
        return Err(ManifestError::new("state", "only a script can use it, and there are [[steps]]: remove the key"));
    }
    if !manifest.args.is_empty() {
        let problem = "the [[steps]] are made as they are written, nothing reads arguments: keep only those that a \
                       \"$args.NAME\" refers to";
        return Err(ManifestError::new("args", problem));
    }
    let steps = Value::Array(with_account(&manifest.steps, account));
    let (calls, code) = document::declared_steps(&steps, "steps")
        .map_err(|error| ManifestError { key: error.path, problem: error.problem })?;
    Ok(Some(Declared { calls, code }))
}

/// Whether an argument of a step is the placeholder for the account.
pub(crate) fn names_account(steps: &[Value]) -> bool {
    with_account(steps, Address::ZERO) != steps
}

/// The function that a step calls; `None` for a plain transfer, or an invalid signature.
pub(crate) fn function_of(step: &Value) -> Option<Function> {
    match step.get("abi")? {
        Value::String(text) => function(text),
        json => function(&json.to_string()),
    }
}

fn with_account(steps: &[Value], account: Address) -> Vec<Value> {
    steps.iter().map(|step| call_with_account(step, account)).collect()
}

/// A step or a condition, with this address for `"$account"` in its arguments.
pub(crate) fn call_with_account(call: &Value, account: Address) -> Value {
    let mut call = call.clone();
    if let Some(function) = function_of(&call)
        && let Some(Value::Array(args)) = call.get_mut("args")
    {
        for (param, value) in function.inputs.iter().zip(args) {
            insert_account(account, param, value);
        }
    }
    call
}

/// Replaces the placeholder only where an address is expected. In a `string`, it is ordinary text.
fn insert_account(account: Address, param: &Param, value: &mut Value) {
    match value {
        Value::String(text) if text == ACCOUNT && param.ty == "address" => *text = account.to_string(),
        Value::Array(items) => match param.ty.rsplit_once('[') {
            Some((element, _)) => {
                let element = Param { ty: element.to_owned(), ..param.clone() };
                for item in items {
                    insert_account(account, &element, item);
                }
            }
            None => {
                for (field, item) in param.components.iter().zip(items) {
                    insert_account(account, field, item);
                }
            }
        },
        Value::Object(fields) => {
            for field in &param.components {
                if let Some(value) = fields.get_mut(&field.name) {
                    insert_account(account, field, value);
                }
            }
        }
        _ => {}
    }
}
