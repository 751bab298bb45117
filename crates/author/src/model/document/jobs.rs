//! Jobs of documents: lists of `{target, abi, args, value}`, converted into calls.

use std::collections::{BTreeMap, HashSet};

use alloy::dyn_abi::{DynSolType, DynSolValue, JsonAbiExt};
use alloy::json_abi::Param;
use alloy::primitives::{Address, FixedBytes, U256};
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Rule;
use ditto_workflow::registry::declared::{self, MAX_CALLS};
use serde_json::Value;

use crate::model::document::abi::{self, Signature};
use crate::model::document::field::{Field, ImportError};
use crate::model::document::{Elsewhere, Options, values};

/// Longest id of a job, in bytes.
const MAX_ID: usize = 256;

/// A job's id and its calls.
pub(crate) struct Job {
    pub(crate) id: String,
    pub(crate) calls: Vec<Call>,
}

/// Returns the jobs of the target chain and those of other chains.
pub(crate) fn read(list: &Field<'_>, options: &Options) -> Result<(Vec<Job>, Vec<Elsewhere>), ImportError> {
    let mut on_target = Vec::new();
    let mut elsewhere = Vec::new();
    let mut ids = HashSet::new();
    for field in list.items()? {
        field.allow_keys(&["id", "chainId", "steps", "session"])?;
        let id_field = field.required("id")?;
        let id = id_field.text()?;
        if id.is_empty() || id.len() > MAX_ID {
            return Err(id_field.wrong(format!("an id has 1 to {MAX_ID} bytes")));
        }
        if !ids.insert(id) {
            return Err(id_field.wrong(format!("another job has the id {id:?} already")));
        }
        // The session belongs to another system: here accounts enable sessions on the chain.
        if let Some(session) = field.optional("session") {
            session.text()?;
        }
        let chain_field = field.required("chainId")?;
        let chain_id = chain_field.positive()?;
        if chain_id == options.target_chain {
            on_target.push(Job { id: id.to_owned(), calls: steps(&field.required("steps")?)? });
        } else if options.split {
            elsewhere.push(Elsewhere { id: id.to_owned(), chain_id });
        } else {
            return Err(chain_field.wrong(format!(
                "job {id:?} executes on chain {chain_id}, this network's operations on chain {}: import the document for \
                 each chain's network, with only that chain's jobs",
                options.target_chain
            )));
        }
    }
    if on_target.is_empty() {
        return Err(list
            .wrong(format!("no job executes on chain {}, where this network's operations do", options.target_chain)));
    }
    Ok((on_target, elsewhere))
}

/// Converts a list of steps into calls.
pub(crate) fn steps(list: &Field<'_>) -> Result<Vec<Call>, ImportError> {
    let items = list.items()?;
    if items.len() == 0 || items.len() > MAX_CALLS {
        return Err(list.wrong(format!("it has {} steps; 1 to {MAX_CALLS} fit one operation", items.len())));
    }
    let found = items.map(|step| call(&step)).collect::<Result<Vec<_>, _>>()?;
    let size = declared::encode(&found).len();
    if size > MAX_CALL_DATA {
        return Err(list.wrong(format!("the calls take {size} bytes, an operation has {MAX_CALL_DATA}: split the job")));
    }
    Ok(found)
}

fn call(step: &Field<'_>) -> Result<Call, ImportError> {
    // Tools add some keys to every step; they matter only when they have a value.
    step.allow_keys(&["target", "abi", "args", "value", "type", "wasmHash", "wasmInput", "wasmId", "wasmTimeoutMs"])?;
    if let Some(kind) = step.optional("type")
        && kind.text()? != "contract"
    {
        return Err(kind.wrong("only contract calls are declared: publish a TypeScript workflow, which can compute"));
    }
    let target = step.required("target")?;
    let to = target.address()?;
    if to.is_zero() {
        return Err(target
            .wrong("nobody has the key of the zero address, and no contract is there: write the target's or recipient's address"));
    }
    let value = step.optional("value").map_or(Ok(U256::ZERO), |field| wei(&field))?;
    let abi_field = step.required("abi")?;
    let data = if abi_field.value() == "" {
        if let Some(args) = step.optional("args")
            && args.items()?.len() > 0
        {
            return Err(args.wrong("a plain transfer (an empty abi) takes no arguments"));
        }
        Vec::new()
    } else {
        let signature = abi::function(&abi_field)?;
        let values = arguments(&signature, step)?;
        signature.function.abi_encode_input(&values).map_err(|error| abi_field.wrong(error.to_string()))?
    };
    Ok(Call { to: to.into(), value: value.to_be_bytes(), data })
}

/// Reads the `value` of a step or a condition.
pub(super) fn wei(field: &Field<'_>) -> Result<U256, ImportError> {
    let word = values::word(&DynSolType::Uint(256), field.value()).map_err(|problem| field.wrong(problem))?;
    Ok(word.map_or(U256::ZERO, |word| U256::from_be_bytes(word.0)))
}

/// Converts `args` into values for the signature's parameters.
pub(crate) fn arguments(signature: &Signature, parent: &Field<'_>) -> Result<Vec<DynSolValue>, ImportError> {
    if signature.inputs.is_empty() && parent.optional("args").is_none() {
        return Ok(Vec::new());
    }
    let args = parent.required("args")?;
    let items = args.items()?;
    let wanted = signature.inputs.len();
    if items.len() != wanted {
        return Err(args.wrong(format!(
            "{} values for {}, which takes {wanted}",
            items.len(),
            signature.function.signature()
        )));
    }
    let params = signature.function.inputs.iter().zip(&signature.inputs).zip(items);
    let value = |((param, ty), item): ((&Param, &DynSolType), Field<'_>)| {
        let ordered = order_fields(param, item.value()).map_err(|problem| item.wrong(problem))?;
        values::value(ty, &ordered).map_err(|problem| item.wrong(problem))
    };
    params.map(value).collect()
}

/// Converts a struct that is written as an object, as viem accepts it, into a list in the signature's order.
fn order_fields(param: &Param, value: &Value) -> Result<Value, String> {
    if param.components.is_empty() {
        return Ok(value.clone());
    }
    match value {
        Value::Object(entries) => {
            if let Some(other) = entries.keys().find(|name| param.components.iter().all(|field| field.name != **name)) {
                let names: Vec<&str> = param.components.iter().map(|field| field.name.as_str()).collect();
                return Err(format!("it has no field {other:?}; its fields are {}", names.join(", ")));
            }
            let field = |field: &Param| {
                let value = entries.get(&field.name).ok_or_else(|| format!("its field {:?} is missing", field.name))?;
                order_fields(field, value)
            };
            param.components.iter().map(field).collect()
        }
        // A list of structs, or a struct written as a list of its fields.
        Value::Array(items) if param.ty == "tuple" => {
            let ordered = items.iter().enumerate().map(|(at, item)| match param.components.get(at) {
                Some(field) => order_fields(field, item),
                None => Ok(item.clone()),
            });
            ordered.collect()
        }
        Value::Array(items) => {
            let inner = param.ty.rfind('[').map_or("tuple", |at| &param.ty[..at]);
            let element = Param { ty: inner.to_owned(), ..param.clone() };
            items.iter().map(|item| order_fields(&element, item)).collect()
        }
        _ => Ok(value.clone()),
    }
}

/// The rules that a policy needs: every target and selector once, with the highest value that one call sends.
pub(crate) fn rules(calls: &[Call]) -> Vec<Rule> {
    let mut rules = BTreeMap::<(Address, FixedBytes<4>), U256>::new();
    for call in calls {
        let selector = call.data.first_chunk::<4>().map_or(FixedBytes::ZERO, FixedBytes::from);
        let most = rules.entry((Address::from(call.to), selector)).or_default();
        *most = U256::from_be_bytes(call.value).max(*most);
    }
    rules.into_iter().map(|((target, selector), most)| Rule { target, selector, maxValue: most }).collect()
}

/// The wei that all calls send together.
pub(crate) fn value(calls: &[Call]) -> U256 {
    calls.iter().fold(U256::ZERO, |sum, call| sum.saturating_add(U256::from_be_bytes(call.value)))
}
