//! Event triggers of documents: `{signature, contractAddress, chainId, filter?}`.

use ditto_workflow::registry::triggers::EventFilter;

use crate::model::document::field::{Field, ImportError};
use crate::model::document::{Options, abi, readable, values};

/// Reads the parameters. Also returns the field that an error about the whole trigger names.
pub(crate) fn read<'a>(params: &Field<'a>, options: &Options) -> Result<(EventFilter, Field<'a>), ImportError> {
    params.allow_keys(&["signature", "contractAddress", "chainId", "filter"])?;
    let signature = params.required("signature")?;
    let emitter = params.required("contractAddress")?.address()?;
    let chain_id = readable(&params.required("chainId")?, options)?;
    let (event, types) = abi::event(&signature)?;
    let mut topics = Vec::new();
    if let Some(filter) = params.optional("filter") {
        let mut unmatched: Vec<_> = filter.entries()?.filter(|(_, field)| !field.value().is_null()).collect();
        for (param, ty) in event.inputs.iter().zip(&types).filter(|(param, _)| param.indexed) {
            let found = unmatched.iter().position(|(name, _)| *name == param.name).map(|at| unmatched.swap_remove(at));
            topics.push(match found {
                None => Vec::new(),
                Some((_, field)) => accepted_topics(&field, ty)?,
            });
        }
        if let Some((name, field)) = unmatched.first() {
            let problem = match event.inputs.iter().find(|param| param.name == *name) {
                Some(_) => format!(
                    "no filter can pick events by {name:?}, because the signature does not mark it as `indexed`: nodes search only the \
                     indexed parameters of events. Remove it here, and compare the value in the workflow's code (`ctx.events`). Only if the \
                     contract's own source says `indexed {name}`, write it in the signature, too"
                ),
                None => format!(
                    "the signature names no parameter {name:?}: copy it from the contract's source, with names and `indexed`, such as \
                     `address indexed {name}`. Only indexed parameters can be filtered"
                ),
            };
            return Err(field.wrong(problem));
        }
        // Positions after the last filtered one are left out.
        while topics.last().is_some_and(Vec::is_empty) {
            topics.pop();
        }
    }
    let field = params.optional("filter").unwrap_or(signature);
    Ok((EventFilter { chain_id, emitter, signature: event.selector(), topics }, field))
}

/// One accepted value, or a list of them.
fn accepted_topics(
    field: &Field<'_>,
    ty: &alloy::dyn_abi::DynSolType,
) -> Result<Vec<alloy::primitives::B256>, ImportError> {
    let one = |field: &Field<'_>| values::topic(ty, field.value()).map_err(|problem| field.wrong(problem));
    match field.items() {
        Ok(items) if items.len() == 0 => {
            Err(field.wrong("the list is empty, so no event would match: name a value, or remove the filter"))
        }
        Ok(items) => items.map(|item| one(&item)).collect(),
        Err(_) => Ok(vec![one(field)?]),
    }
}
