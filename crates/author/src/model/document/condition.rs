//! Condition triggers of documents: `{target, abi, args, value?, chainId, result?, onchainCondition?}`.
//!
//! As in the SDK's own tools, a signature without return types returns a boolean, and a trigger without a condition
//! waits for `true`.

use alloy::dyn_abi::{DynSolType, JsonAbiExt};
use alloy::primitives::{B256, Bytes};
use ditto_workflow::registry::triggers::{Comparison, Condition, Reading};
use serde_json::Value;

use crate::model::document::abi::{self, Signature};
use crate::model::document::field::{Field, ImportError};
use crate::model::document::{Options, jobs, readable, values};

/// Names of the comparisons, indexed by the numbers that older documents write.
pub(super) const NAMES: [(&str, Comparison); 7] = [
    ("EQUAL", Comparison::Equal),
    ("GREATER_THAN", Comparison::GreaterThan),
    ("LESS_THAN", Comparison::LessThan),
    ("GREATER_THAN_OR_EQUAL", Comparison::GreaterThanOrEqual),
    ("LESS_THAN_OR_EQUAL", Comparison::LessThanOrEqual),
    ("NOT_EQUAL", Comparison::NotEqual),
    ("ONE_OF", Comparison::OneOf),
];

/// The functions of Chainlink's price feeds.
const ROUND_DATA: [&str; 2] = ["latestRoundData", "getRoundData"];

/// The meaning of a function with several results, if `result` names none of them.
#[derive(Clone, Copy)]
pub(crate) enum DefaultResult {
    /// The first one is compared. Documents are written for tools that do so.
    First,
    /// The same, except that a price feed is refused: its first result is the round's id.
    FirstUnlessPrice,
}

pub(crate) fn read(
    params: &Field<'_>,
    options: &Options,
    default_result: DefaultResult,
) -> Result<Condition, ImportError> {
    params.allow_keys(&["target", "abi", "args", "value", "chainId", "result", "onchainCondition"])?;
    let target = params.required("target")?.address()?;
    let chain_id = readable(&params.required("chainId")?, options)?;
    let abi_field = params.required("abi")?;
    let signature = abi::function(&abi_field)?;
    let values = jobs::arguments(&signature, params)?;
    let data = signature.function.abi_encode_input(&values).map_err(|error| abi_field.wrong(error.to_string()))?;
    if let Some(field) = params.optional("value")
        && !jobs::wei(&field)?.is_zero()
    {
        return Err(field.wrong("a condition only reads, so it sends nothing: remove it"));
    }
    let index = match (params.optional("result"), default_result) {
        (Some(result), _) => result_index(&result, &signature)?,
        (None, DefaultResult::FirstUnlessPrice)
            if signature.outputs.len() > 1 && ROUND_DATA.contains(&signature.function.name.as_str()) =>
        {
            let problem =
                format!("the function has several results; name the one to compare: {}", result_choices(&signature));
            return Err(ImportError::new(format!("{}.result", params.path()), problem));
        }
        (None, _) => 0,
    };
    let position = signature.outputs.iter().take(index).map(values::head_words).fold(0, usize::saturating_add);
    let position = u8::try_from(position).map_err(|_| abi_field.wrong("the result is beyond the first 256 words"))?;
    let ty = signature.outputs.get(index).unwrap_or(&DynSolType::Bool);
    let (comparison, operands) = match params.optional("onchainCondition") {
        Some(condition) => read_comparison(&condition, ty, !signature.outputs.is_empty())?,
        None if *ty == DynSolType::Bool => (Comparison::Equal, vec![B256::with_last_byte(1).into()]),
        None => {
            let problem = "it is missing, and the function does not return a boolean: say what its result must be";
            return Err(ImportError::new(format!("{}.onchainCondition", params.path()), problem));
        }
    };
    let reading = match ty {
        DynSolType::Int(_) => Reading::Signed,
        DynSolType::Bytes | DynSolType::String => Reading::Dynamic,
        DynSolType::Array(_) | DynSolType::FixedArray(..) | DynSolType::Tuple(_) => {
            return Err(abi_field.wrong(format!("a {} cannot be compared: ask for one value", ty.sol_type_name())));
        }
        _ => Reading::Unsigned,
    };
    Ok(Condition { chain_id, target, data: data.into(), position, reading, comparison, operands })
}

/// The result that `field` names, by its name in the signature or by its index from 0.
fn result_index(field: &Field<'_>, signature: &Signature) -> Result<usize, ImportError> {
    let outputs = &signature.function.outputs;
    let index = match field.value() {
        Value::Number(number) => number.as_u64().and_then(|index| usize::try_from(index).ok()),
        Value::String(name) => {
            let mut named = (0..outputs.len()).filter(|index| !name.is_empty() && outputs[*index].name == *name);
            match (named.next(), named.next()) {
                (Some(only), None) => Some(only),
                // No result has this name, or several do. It may still be an index.
                _ => name.parse().ok(),
            }
        }
        _ => None,
    };
    index.filter(|index| *index < outputs.len()).ok_or_else(|| {
        if outputs.is_empty() {
            field.wrong("the signature lists no results: add for example \"returns (uint256)\"")
        } else {
            field.wrong(format!("{} does not name one result; write {}", field.value(), result_choices(signature)))
        }
    })
}

/// The values that `result` may have.
fn result_choices(signature: &Signature) -> String {
    let spelled = signature.function.outputs.iter().enumerate().map(|(index, output)| match output.name.as_str() {
        "" => format!("{index} (the {})", output.ty),
        name => format!("{name:?}"),
    });
    spelled.collect::<Vec<_>>().join(" or ")
}

/// A warning if the first of several results is compared only because `result` names none.
pub(crate) fn unnamed_result(params: &Value) -> Option<String> {
    let first = implied_result(params)?;
    let params = Field::named(params, "");
    let signature = abi::function(&params.optional("abi")?).ok()?;
    // A trigger without a comparison waits for `true`. If only the first result is a boolean, there is no other choice.
    let is_flag = params.optional("onchainCondition").is_none()
        && matches!(&signature.outputs[..], [DynSolType::Bool, others @ ..] if !others.contains(&DynSolType::Bool));
    (!is_flag && !ROUND_DATA.contains(&signature.function.name.as_str())).then(|| {
        format!("it compares the first result, {first}; name the one that you mean: {}", result_choices(&signature))
    })
}

/// The value of `result` that gives a document's condition the same meaning in a manifest, if it needs one.
pub(crate) fn implied_result(params: &Value) -> Option<Value> {
    let params = Field::named(params, "");
    if params.optional("result").is_some() {
        return None;
    }
    let signature = abi::function(&params.optional("abi")?).ok()?;
    match signature.function.outputs.as_slice() {
        [] | [_] => None,
        [first, others @ ..] if first.name.is_empty() || others.iter().any(|other| other.name == first.name) => {
            Some(0.into())
        }
        [first, ..] => Some(first.name.clone().into()),
    }
}

/// Reads `onchainCondition`: the comparison and its operands.
fn read_comparison(field: &Field<'_>, ty: &DynSolType, returns: bool) -> Result<(Comparison, Vec<Bytes>), ImportError> {
    field.allow_keys(&["condition", "value"])?;
    let name = field.required("condition")?;
    let found = match name.value() {
        Value::String(text) => NAMES.iter().find(|(name, _)| name.eq_ignore_ascii_case(text)),
        Value::Number(number) => number.as_u64().and_then(|at| NAMES.get(usize::try_from(at).ok()?)),
        _ => None,
    };
    let Some((_, comparison)) = found else {
        let names: Vec<&str> = NAMES.iter().map(|(name, _)| *name).collect();
        return Err(name.wrong(format!("{} is not a condition: {} are", name.value(), names.join(", "))));
    };
    let ordered = !matches!(comparison, Comparison::Equal | Comparison::NotEqual | Comparison::OneOf);
    if ordered && !matches!(ty, DynSolType::Uint(_) | DynSolType::Int(_)) {
        let problem = format!("a {} has no order, so only EQUAL, NOT_EQUAL and ONE_OF compare it", ty.sol_type_name());
        let hint = if returns {
            ""
        } else {
            "; the signature does not say what it returns: add for example \"returns (uint256)\""
        };
        return Err(name.wrong(problem + hint));
    }
    let value = field.required("value")?;
    let operands = if *comparison == Comparison::OneOf {
        let listed = listed(value.value());
        let list = listed.as_ref().map_or_else(|| value.clone(), |list| Field::named(list, value.path()));
        let items = list.items()?;
        if items.len() == 0 {
            return Err(value.wrong("it names no value, so the workflow would never run"));
        }
        items.map(|item| operand(&item, ty)).collect::<Result<_, _>>()?
    } else {
        vec![operand(&value, ty)?]
    };
    Ok((*comparison, operands))
}

/// A list written as text: `a,b`, or `["a","b"]`.
fn listed(value: &Value) -> Option<Value> {
    let text = value.as_str()?.trim();
    match serde_json::from_str(text) {
        Ok(list @ Value::Array(_)) => Some(list),
        _ if text.is_empty() => Some(Value::Array(Vec::new())),
        _ => Some(text.split(',').map(|item| Value::String(item.trim().to_owned())).collect()),
    }
}

fn operand(field: &Field<'_>, ty: &DynSolType) -> Result<Bytes, ImportError> {
    let value = values::value(ty, field.value()).map_err(|problem| field.wrong(problem))?;
    Ok(match (value.as_word(), value.as_bytes(), value.as_str()) {
        (Some(word), ..) => word.into(),
        (None, Some(bytes), _) => Bytes::copy_from_slice(bytes),
        (None, None, Some(text)) => Bytes::copy_from_slice(text.as_bytes()),
        _ => return Err(field.wrong(format!("a {} cannot be compared", ty.sol_type_name()))),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::{Address, I256, U256};
    use alloy::sol_types::SolValue;
    use serde_json::json;

    use super::*;

    const FEED: &str = "latestRoundData() returns (uint80 roundId, int256 answer, uint256, uint256, uint80)";

    fn below_2500(abi: &str, result: &Value, default_result: DefaultResult) -> Result<Condition, ImportError> {
        let params = json!({
            "target": Address::repeat_byte(1), "abi": abi, "args": [], "chainId": 1, "result": result,
            "onchainCondition": { "condition": "LESS_THAN", "value": "2500" },
        });
        read(
            &Field::named(&params, "onchain"),
            &Options { target_chain: 1, readable: None, split: false },
            default_result,
        )
    }

    #[test]
    fn a_stop_loss_compares_the_feed_s_answer_and_not_its_round() {
        let round = |price: i64| (U256::ONE, I256::try_from(price).unwrap(), [U256::ONE; 3]).abi_encode_params();
        for result in [json!("answer"), json!(1), json!("1")] {
            let condition = below_2500(FEED, &result, DefaultResult::FirstUnlessPrice).unwrap();
            assert_eq!([3_000, 2_499, -1].map(|price| condition.holds(&round(price))), [false, true, true]);
        }
    }

    #[test]
    fn a_manifest_must_name_a_price_feed_s_result() {
        for wrong in [Value::Null, json!("price"), json!(5), json!(-1), json!("")] {
            let error = below_2500(FEED, &wrong, DefaultResult::FirstUnlessPrice).unwrap_err();
            assert_eq!(error.path, "onchain.result", "{wrong}");
            assert!(error.problem.contains("\"answer\" or 2 (the uint256)"), "{}", error.problem);
        }
        assert!(below_2500("f() returns (uint8 a, uint8 a)", &json!("a"), DefaultResult::FirstUnlessPrice).is_err());
    }

    #[test]
    fn waiting_for_the_only_boolean_needs_no_name() {
        let warning = |abi: &str| unnamed_result(&json!({ "abi": abi }));
        assert_eq!(warning("checker() returns (bool canExec, bytes payload)"), None);
        assert!(warning("flags() returns (bool paused, bool due)").unwrap().contains("first result, \"paused\""));
    }

    #[test]
    fn a_document_compares_the_first_result_and_its_manifest_names_it() {
        assert_eq!(below_2500(FEED, &Value::Null, DefaultResult::First).unwrap().position, 0);
        let implied = |abi: &str| implied_result(&json!({ "abi": abi }));
        assert_eq!(implied(FEED), Some(json!("roundId")));
        assert_eq!((implied("f() returns (uint8, uint8)"), implied("f() returns (uint8)")), (Some(json!(0)), None));
    }

    #[test]
    fn earlier_results_count_with_their_words_in_the_head() {
        let abi = "f() returns (string a, uint256[3] b, (uint8,bool) c, uint256[] d, uint256 e)";
        let condition = below_2500(abi, &json!("e"), DefaultResult::FirstUnlessPrice).unwrap();
        let returned =
            |e: u64| ("text", [U256::MAX; 3], (U256::MAX, true), vec![U256::MAX], U256::from(e)).abi_encode_params();
        assert_eq!([2_499, 2_500].map(|e| condition.holds(&returned(e))), [true, false]);
    }
}
