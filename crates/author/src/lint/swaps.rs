//! Finds swaps without a minimum output, which a front-runner can exploit.

use alloy::dyn_abi::DynSolValue;
use alloy::json_abi::Param;
use ditto_evaluator::Code;
use ditto_sandbox_api::Call;
use serde_json::Value;

use crate::lint::{Hazard, Severity};
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::recorder::RecordedRead;

/// Functions that return the current price of a pool, by the beginning of their names.
const POOL_QUOTES: [&str; 8] =
    ["quoteExact", "getAmountsOut", "getAmountOut", "getReserves", "slot0", "get_dy", "getQuote", "previewSwap"];
/// Functions that return a price from elsewhere, or an average over time.
const ORACLE_READS: [&str; 7] =
    ["latestRoundData", "latestAnswer", "observe", "consult", "getPrice", "getAssetPrice", "price_oracle"];

/// Checks declared calls.
pub(crate) fn check_steps(manifest: &Manifest, calls: &[Call]) -> Vec<Hazard> {
    let decoder = Decoder::gather(manifest, "");
    check_calls(calls, &[], &decoder)
        .into_iter()
        .map(|problem| Hazard::new(Severity::Warning, Code::SwapWithoutMinimum, problem))
        .collect()
}

/// Checks the calls of a run against its earlier reads.
#[must_use]
pub(crate) fn check_calls(calls: &[Call], reads: &[RecordedRead], decoder: &Decoder) -> Vec<String> {
    let called: Vec<&str> = reads.iter().filter_map(|read| called_function(read, decoder)).collect();
    let first_read =
        |names: &[&str]| called.iter().copied().find(|function| names.iter().any(|name| function.starts_with(name)));
    let from_pool = if first_read(&ORACLE_READS).is_some() { None } else { first_read(&POOL_QUOTES) };
    let mut found = Vec::new();
    for (index, call) in calls.iter().enumerate() {
        let Some((function, values)) = decoder.arguments(&call.data) else { continue };
        let Some((name, is_zero)) = minimum(&function.inputs, &values) else { continue };
        if is_zero {
            found.push(format!(
                "call {index}: `{name}` of {} is 0, so whoever sees the operation coming can take nearly all of it. Take the \
                 least that is right from price feeds: minimumFromFeeds of @ditto/workflow",
                function.name
            ));
        } else if let Some(read) = from_pool {
            found.push(format!(
                "call {index}: is `{name}` of {} made of what {read} returned? That is the pool's own state, which anybody can move \
                 for one block before yours. Take it from price feeds, or the pool's average: minimumFromFeeds and minimumFromPool of @ditto/workflow",
                function.name
            ));
        }
    }
    found
}

/// The function that a read called.
fn called_function<'k>(read: &RecordedRead, decoder: &'k Decoder) -> Option<&'k str> {
    let params: Value = serde_json::from_str(&read.request.params).ok()?;
    let data = alloy::hex::decode(params.get(0)?.get("data")?.as_str()?).ok()?;
    decoder.name(*data.first_chunk()?)
}

/// The parameter with the minimum that a swap accepts, at any depth, and whether it is zero.
fn minimum<'a>(params: &'a [Param], values: &[DynSolValue]) -> Option<(&'a str, bool)> {
    params.iter().zip(values).find_map(|(param, value)| match value {
        DynSolValue::Uint(number, _) if is_minimum(&param.name) => Some((param.name.as_str(), number.is_zero())),
        DynSolValue::Tuple(values) => minimum(&param.components, values),
        // One limit among a list of tokens is enough to stop the swap, but each swap of a list needs its own.
        DynSolValue::Array(items) | DynSolValue::FixedArray(items) => {
            let all = items.iter().filter_map(|item| minimum(std::slice::from_ref(param), std::slice::from_ref(item)));
            if param.components.is_empty() {
                all.min_by_key(|(_, is_zero)| *is_zero)
            } else {
                all.max_by_key(|(_, is_zero)| *is_zero)
            }
        }
        _ => None,
    })
}

/// Recognizes `amountOutMinimum`, `minReturn`, `min_dy`, `_minAmountOut`: `min` as a separate word, or `minimum`.
fn is_minimum(name: &str) -> bool {
    let name = name.trim_start_matches('_');
    if ["delay", "time", "duration", "interval"].iter().any(|word| name.to_lowercase().ends_with(word)) {
        return false;
    }
    let ends = |rest: &str| !rest.starts_with(|c: char| c.is_ascii_lowercase()) || rest.starts_with("imum");
    let begins = name.strip_prefix("min").or(name.strip_prefix("Min")).is_some_and(ends);
    begins || name.match_indices("Min").any(|(at, _)| ends(&name[at + 3..])) || name.contains("_min")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::dyn_abi::JsonAbiExt;
    use alloy::primitives::U256;
    use ditto_sandbox_api::ReadRequest;

    use super::*;
    use crate::fixtures::{GOOD, load};

    const SWAP: &str = "function swap((uint256 amountIn, uint256 amountOutMinimum) params)";

    fn warnings_for(minimum: u64, read: &str) -> Vec<String> {
        let code = format!("parseAbi([\"{SWAP}\", \"function {read}() view returns (uint256)\"])");
        let decoder = Decoder::gather(&load(GOOD).unwrap(), &code);
        let structs = crate::model::document::signature::Structs::default();
        let function = |text: &str| crate::model::document::signature::function(text, &structs).unwrap();
        let number = |number: u64| DynSolValue::Uint(U256::from(number), 256);
        let data = function(SWAP).abi_encode_input(&[DynSolValue::Tuple(vec![number(5), number(minimum)])]).unwrap();
        let asked = alloy::hex::encode_prefixed(function(&format!("{read}()")).selector());
        let request =
            ReadRequest { chain_id: 1, method: "eth_call".into(), params: format!("[{{\"data\":\"{asked}\"}}]") };
        let reads = [RecordedRead { request, answer: None, took: std::time::Duration::ZERO }];
        check_calls(&[Call { to: [1; 20], value: [0; 32], data }], &reads, &decoder)
    }

    #[test]
    fn a_swap_at_any_price_is_reported() {
        assert!(warnings_for(0, "latestRoundData")[0].contains("`amountOutMinimum` of swap is 0"));
        assert!(warnings_for(4, "slot0")[0].contains("made of what slot0 returned"));
        assert!(warnings_for(4, "latestRoundData").is_empty() && warnings_for(4, "owner").is_empty());
    }

    #[test]
    fn a_minimum_is_known_by_its_name() {
        for name in ["amountOutMinimum", "minReturn", "_minAmountOut", "min_dy", "amountOutMin", "min", "amount_min"] {
            assert!(is_minimum(name), "{name}");
        }
        for name in ["minter", "admin", "minutes", "amount", "adMinister", ""] {
            assert!(!is_minimum(name), "{name}");
        }
    }
}
