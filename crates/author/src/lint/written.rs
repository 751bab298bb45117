//! Finds probable mistakes in `workflow.toml`.

use std::path::Path;

use alloy::primitives::{Address, U256, address};
use ditto_config::address::mistyped;
use ditto_evaluator::Code;
use serde_json::Value;

use crate::chain::nodes::DEVNET;
use crate::lint::{Hazard, Severity, grants};
use crate::model::amount::Amount;
use crate::model::due;
use crate::model::manifest::{AllowTable, Manifest, ManifestError, shorthands};
use crate::model::units::date;

/// The recipient in the template.
pub(crate) const PLACEHOLDER_RECIPIENT: Address = address!("000000000000000000000000000000000000dEaD");
/// From this number on, JavaScript cannot represent every whole number.
const MAX_EXACT_INTEGER: u64 = 1 << 53;
/// A thousandth of a gwei: the tip alone that operations pay by default, on the cheapest chains.
const LEAST_FEE: U256 = U256::from_limbs([1_000_000, 0, 0, 0]);
/// An hour in milliseconds. The same number of seconds is more than a month.
const HOUR_MS: u64 = 3_600_000;

/// The values in a manifest's file, which is known to parse. It has none from variables and flags.
pub(crate) fn read_file(path: &Path) -> Value {
    let table = crate::system::read_text(path).ok().and_then(|text| text.parse::<toml::Table>().ok());
    serde_json::to_value(table).unwrap_or_default()
}

/// The addresses whose checksums are wrong.
pub(crate) fn mistyped_addresses(written: &Value) -> Vec<ManifestError> {
    let mut found = Vec::new();
    walk("", written, &mut |key, value| {
        found.extend(value.as_str().and_then(mistyped).map(|problem| ManifestError::new(key, problem)));
    });
    found
}

/// The conditions that compare the first of several results, because they name none.
fn unnamed_results(manifest: &Manifest) -> impl Iterator<Item = ManifestError> {
    manifest.triggers.iter().enumerate().filter_map(|(index, trigger)| {
        let problem = crate::model::document::unnamed_result(trigger.onchain.as_ref()?)?;
        Some(ManifestError::new(format!("triggers[{index}].onchain.result"), problem))
    })
}

/// Checks the values as they are written, and the arguments after overrides.
pub(crate) fn check(manifest: &Manifest, written: &Value) -> Vec<Hazard> {
    let mistyped = mistyped_addresses(written).into_iter();
    let mut found: Vec<Hazard> =
        mistyped.map(|error| Hazard::new(Severity::Error, Code::ManifestMistake, error.to_string())).collect();
    if manifest.name.trim().is_empty() {
        let problem = "`name` is empty: write one, because it identifies the workflow. If it is published without one, cancel \
                       that workflow first";
        found.push(Hazard::new(Severity::Error, Code::ManifestMistake, problem));
    }
    found.extend(arguments(&Value::Object(manifest.args.clone())));
    found.extend(stand_in(manifest));
    found.extend(
        unnamed_results(manifest).map(|error| Hazard::new(Severity::Warning, Code::UnnamedResult, error.to_string())),
    );
    found.extend(expired(manifest, due::now()).map(|problem| Hazard::new(Severity::Warning, Code::Expired, problem)));
    found.extend(grants::check(manifest, due::now()));
    if let Some(interval) = manifest.interval.filter(|seconds| *seconds >= HOUR_MS && seconds.is_multiple_of(1_000)) {
        let problem = format!("`interval`: {interval} seconds are {} days; are these milliseconds?", interval / 86_400);
        found.push(Hazard::new(Severity::Warning, Code::ManifestMistake, problem));
    }
    found.extend(
        fee_without_unit(manifest).map(|problem| Hazard::new(Severity::Warning, Code::ManifestMistake, problem)),
    );
    found
}

/// Reports an address in the arguments that `===` would find different from `ctx.account`, which has a checksum.
pub(crate) fn compared_by_case(manifest: &Manifest, code: &str) -> Option<Hazard> {
    let code: String = code.split_whitespace().collect();
    let mut without_checksum = None;
    walk("args", &Value::Object(manifest.args.clone()), &mut |key, value| {
        let text = value.as_str().unwrap_or_default();
        if text.starts_with("0x") && text.parse::<Address>().is_ok_and(|address| address.to_checksum(None) != text) {
            without_checksum.get_or_insert_with(|| key.to_owned());
        }
    });
    let compares =
        ["ctx.account==", "ctx.account!=", "==ctx.account", "!=ctx.account"].iter().any(|text| code.contains(text));
    if !compares {
        return None;
    }
    let problem = format!(
        "`{}` has no checksum, and `ctx.account` has one, so they differ as text: compare addresses with viem's `isAddressEqual`",
        without_checksum?
    );
    Some(Hazard::new(Severity::Warning, Code::ManifestMistake, problem))
}

/// Reports a fee without a unit: a bare number means wei, and no chain's fee is that low.
fn fee_without_unit(manifest: &Manifest) -> Option<String> {
    let fee = manifest.policy.max_fee_per_gas;
    let number = fee.0;
    (!number.is_zero() && number < LEAST_FEE).then(|| {
        format!(
            "`policy.max_fee_per_gas`: {fee} for a unit of gas is less than chains ask, and nothing would be sent. Is \"{number} gwei\" \
             meant?"
        )
    })
}

/// Reports a `valid_until` that has passed.
#[must_use]
pub(crate) fn expired(manifest: &Manifest, now: u64) -> Option<String> {
    let until = manifest.valid_until?.0;
    (until != 0 && until < now)
        .then(|| format!("`valid_until`: it was {}, which has passed, so the workflow never runs", date(until)))
}

/// Reports that ether may go to the template's placeholder address. On a local chain this is fine.
fn stand_in(manifest: &Manifest) -> Option<Hazard> {
    let pays = |allow: &AllowTable| {
        allow.target == PLACEHOLDER_RECIPIENT && allow.call.is_none() && !allow.max_value.0.is_zero()
    };
    let severity = if manifest.target_chain == DEVNET { Severity::Warning } else { Severity::Error };
    let problem = format!(
        "the policy allows ether to {PLACEHOLDER_RECIPIENT}, the template's placeholder: nobody has its key, so ether sent there \
         is lost. Write your own address under [args] and in [[policy.allow]]"
    );
    manifest.policy.allow.iter().any(pays).then(|| Hazard::new(severity, Code::ManifestMistake, problem))
}

/// Finds numbers that change when a script reads them.
pub(crate) fn arguments(args: &Value) -> Vec<Hazard> {
    let mut found = Vec::new();
    walk("args", args, &mut |key, value| {
        let problem = value.as_str().and_then(wrong_length);
        found.extend(
            problem.map(|problem| Hazard::new(Severity::Warning, Code::ManifestMistake, format!("`{key}`: {problem}"))),
        );
        let Value::Number(number) = value else { return };
        let whole = number.as_u64().or_else(|| number.as_i64().map(i64::unsigned_abs));
        let large = match whole {
            Some(whole) => whole > MAX_EXACT_INTEGER,
            None => number.as_f64().is_some_and(|number| number.abs() > MAX_EXACT_INTEGER as f64),
        };
        if large {
            let problem = format!(
                "`{key}`: {number} is beyond 2^53, where JavaScript's numbers lose digits: write it as text, {key} = \
                 \"{number}\", and read it with BigInt(…)"
            );
            found.push(Hazard::new(Severity::Error, Code::ManifestMistake, problem));
        }
    });
    found
}

/// Reports an address with a digit too few or too many. An odd number of digits is not valid data either.
fn wrong_length(text: &str) -> Option<String> {
    let digits = text.strip_prefix("0x").filter(|digits| digits.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
    matches!(digits.len(), 39 | 41)
        .then(|| format!("{text} has {} hexadecimal digits, and an address has 40: copy it again", digits.len()))
}

/// Visits every value that is not a table or list, with its dotted key.
pub(crate) fn walk(key: &str, value: &Value, visit: &mut impl FnMut(&str, &Value)) {
    match value {
        Value::Object(table) => {
            for (name, value) in table {
                walk(&if key.is_empty() { name.clone() } else { format!("{key}.{name}") }, value, visit);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                walk(&format!("{key}[{index}]"), item, visit);
            }
        }
        value => visit(key, value),
    }
}

/// The budgets that the file writes with the unit `ether`: key, target and amount.
pub(crate) fn budgets_in_ether(file: &Value) -> Vec<(String, Address, Amount)> {
    let entries = file["policy"]["allow"].as_array().into_iter().flatten().enumerate();
    let budgets = entries.flat_map(|(index, entry)| {
        ["per_run", "per_day"].map(|key| {
            let text = entry["budget"][key].as_str().filter(|text| text.to_lowercase().contains("eth"))?;
            Some((
                format!("policy.allow[{index}].budget.{key}"),
                shorthands::referenced(entry["target"].as_str()?, &file["args"])?.parse().ok()?,
                text.parse().ok()?,
            ))
        })
    });
    budgets.flatten().collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn problems(text: &str) -> Vec<String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        check(&load(text).unwrap(), &read_file(file.path())).into_iter().map(|hazard| hazard.problem).collect()
    }

    #[test]
    fn an_address_without_a_checksum_is_not_compared_with_the_account() {
        let warns = |owner: &str, code| {
            let mut manifest = load(GOOD).unwrap();
            manifest.args = [("owner".to_owned(), owner.into())].into_iter().collect();
            compared_by_case(&manifest, code).is_some()
        };
        let checked = PLACEHOLDER_RECIPIENT.to_checksum(None);
        let compared = "ctx.args.owner !== ctx.account";
        assert!(warns(&checked.to_lowercase(), compared) && !warns(&checked, compared));
        assert!(!warns(&checked.to_lowercase(), "isAddressEqual(ctx.args.owner, ctx.account)"));
    }

    #[test]
    fn a_budget_in_ether_is_found_behind_a_reference() {
        let entry = serde_json::json!({ "target": "$args.token", "budget": { "per_day": "1 ether" } });
        let file = serde_json::json!({ "args": { "token": PLACEHOLDER_RECIPIENT }, "policy": { "allow": [entry] } });
        assert_eq!(budgets_in_ether(&file)[0].1, PLACEHOLDER_RECIPIENT);
    }

    #[test]
    fn a_manifest_without_a_name_loads_but_is_a_mistake() {
        for name in ["", " "] {
            let found = check(&load(&GOOD.replace("top-up", name)).unwrap(), &Value::Null);
            assert_eq!(found.len(), 1, "{found:?}");
            assert!(found[0].severity == Severity::Error && found[0].problem.starts_with("`name` is empty"));
        }
    }

    #[test]
    fn valid_values_get_no_warning() {
        assert!(problems(GOOD).is_empty());
        // Lower case, upper case, and correct checksums.
        for right in [
            "0xd8da6bf26964af9d7eed9e03e53415d37aa96045",
            "0xD8DA6BF26964AF9D7EED9E03E53415D37AA96045",
            "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045",
        ] {
            assert!(problems(&GOOD.replace("0x0000000000000000000000000000000000000002", right)).is_empty(), "{right}");
        }
        assert!(problems(&GOOD.replace("amount = \"5\"", "amount = 9007199254740992")).is_empty());
        let until = |date: &str| problems(&GOOD.replace("2030-01-31T12:00:00Z", date));
        assert!(until("2999-12-24T08:00:00Z").is_empty());
        assert!(until("2020-12-24T08:00:00Z")[0].contains("it was 2020-12-24 08:00:00 UTC, which has passed"));
    }

    #[test]
    fn mistakes_are_named_with_their_keys() {
        for (from, to, key) in [
            (
                "0x0000000000000000000000000000000000000002",
                "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046",
                "`policy.allow[1].target`: 0xd8dA",
            ),
            ("amount = \"5\"", "amount = 9007199254740993", "`args.amount`: 9007199254740993"),
            ("amount = \"5\"", "ids = [1, 1e21]", "`args.ids[1]`"),
            ("amount = \"5\"", "to = \"0xd8da6bf26964af9d7eed9e03e53415d37aa9604\"", "`args.to`: 0xd8da"),
            ("max_fee_per_gas = \"100 gwei\"", "max_fee_per_gas = 100", "`policy.max_fee_per_gas`: 100 wei"),
            ("name = \"top-up\"", "name = \"top-up\"\ninterval = 3600000", "`interval`: 3600000 seconds are 41 days"),
        ] {
            let found = problems(&GOOD.replace(from, to));
            assert!(found.len() == 1 && found[0].starts_with(key), "{to}: {found:?}");
        }
    }
}
