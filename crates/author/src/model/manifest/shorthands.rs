//! Expands a manifest's shorthands: the default chain of its triggers, and references to addresses in `[args]`.
//!
//! This happens before the values get their types, so everything else sees the manifest as if it were written out.

use std::collections::BTreeSet;

use ditto_config::address::mistyped;
use serde_json::{Map, Value};

use super::ManifestError;

/// Begins a reference to an argument.
const REFERENCE: &str = "$args.";
/// The path of a list of tables, and that of an address in each table.
const ADDRESSES: [(&str, &str); 4] = [
    ("triggers", "event.contractAddress"),
    ("triggers", "onchain.target"),
    ("steps", "target"),
    ("policy.allow", "target"),
];

/// Leaves values of the wrong type as they are, because the manifest's reader reports them.
pub(crate) fn expand(manifest: &mut Map<String, Value>) -> Result<(), ManifestError> {
    add_chains(manifest);
    let named = insert_addresses(manifest)?;
    // Steps read no arguments, so theirs only name addresses, and are not published.
    let has_steps = manifest.get("steps").and_then(Value::as_array).is_some_and(|steps| !steps.is_empty());
    if has_steps && let Some(Value::Object(args)) = manifest.get_mut("args") {
        args.retain(|name, _| !named.contains(name));
    }
    Ok(())
}

/// An address as it is written, or the argument to which it refers.
pub(crate) fn referenced<'a>(written: &'a str, args: &'a Value) -> Option<&'a str> {
    match written.strip_prefix(REFERENCE) {
        Some(path) => path.split('.').try_fold(args, |table, name| table.get(name))?.as_str(),
        None => Some(written),
    }
}

fn add_chains(manifest: &mut Map<String, Value>) {
    let Some(chain) = manifest.get("target_chain").cloned() else { return };
    let Some(Value::Array(triggers)) = manifest.get_mut("triggers") else { return };
    for trigger in triggers {
        for kind in ["event", "onchain"] {
            if let Some(Value::Object(table)) = trigger.get_mut(kind) {
                table.entry("chainId").or_insert_with(|| chain.clone());
            }
        }
    }
}

/// Returns the top-level arguments to which the manifest refers.
fn insert_addresses(manifest: &mut Map<String, Value>) -> Result<BTreeSet<String>, ManifestError> {
    let args = manifest.get("args").cloned().unwrap_or_default();
    let mut named = BTreeSet::new();
    for (list, field) in ADDRESSES {
        let Some(Value::Array(tables)) = value_at(manifest, list) else { continue };
        for (index, table) in tables.iter_mut().enumerate() {
            let written = table.as_object_mut().and_then(|table| value_at(table, field));
            let Some(Value::String(written)) = written else { continue };
            let Some(path) = written.strip_prefix(REFERENCE) else { continue };
            let Some(address) = referenced(written, &args).filter(|text| is_address(text)) else {
                let problem =
                    format!("[args] has no address under {path:?}: add it there, as 0x and 40 hexadecimal digits");
                return Err(ManifestError::new(format!("{list}[{index}].{field}"), problem));
            };
            // It may come from a flag or a variable, which the checks of the file do not see.
            if let Some(problem) = mistyped(address) {
                return Err(ManifestError::new(format!("args.{path}"), problem));
            }
            named.extend(path.split('.').next().map(str::to_owned));
            *written = address.to_owned();
        }
    }
    Ok(named)
}

fn value_at<'a>(table: &'a mut Map<String, Value>, path: &str) -> Option<&'a mut Value> {
    let mut names = path.split('.');
    let first = table.get_mut(names.next()?)?;
    names.try_fold(first, |table, name| table.get_mut(name))
}

fn is_address(text: &str) -> bool {
    let digits = text.strip_prefix("0x");
    digits.is_some_and(|digits| digits.len() == 40 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::Address;
    use serde_json::json;

    use crate::fixtures::load;
    use crate::model::project::declared;

    const MARKET: Address = Address::repeat_byte(0x22);

    fn manifest(address: &str, chain: &str) -> String {
        format!(
            "name = 'a'\ntarget_chain = 10\nargs = {{ market = '{MARKET}', sell.token = '{MARKET}', fee = 5 }}\n\
             [[triggers]]\nevent = {{ {chain} contractAddress = '{address}', signature = 'Paused()' }}\n\
             [[triggers]]\nonchain = {{ {chain} target = '{address}', abi = 'paused()' }}\n\
             [[policy.allow]]\ntarget = '{address}'\n"
        )
    }

    #[test]
    fn a_short_manifest_equals_the_one_that_is_written_out() {
        let long = json!(load(&manifest(&MARKET.to_string(), "chainId = 10,")).unwrap());
        for reference in ["$args.market", "$args.sell.token"] {
            assert_eq!(json!(load(&manifest(reference, "")).unwrap()), long);
        }
    }

    #[test]
    fn a_trigger_keeps_its_own_chain() {
        let triggers = load(&manifest("$args.market", "chainId = 8453,")).unwrap().triggers;
        assert_eq!(triggers[0].event.as_ref().unwrap()["chainId"], 8_453);
    }

    #[test]
    fn a_reference_needs_an_address() {
        for reference in ["$args.markte", "$args.fee", "$args.sell", "$args."] {
            let error = load(&manifest(reference, "")).unwrap_err();
            assert!(error.contains("triggers[0].event.contractAddress") && error.contains("no address"), "{error}");
        }
    }

    #[test]
    fn a_reference_refuses_a_wrong_checksum() {
        let with = |address| load(&manifest("$args.market", "").replace(&MARKET.to_string(), address));
        with("0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045").unwrap();
        let error = with("0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046").unwrap_err();
        assert!(error.contains("args.market") && error.contains("is mistyped"), "{error}");
    }

    #[test]
    fn steps_publish_no_arguments() {
        let steps = |args: &str| {
            let step = "steps = [{ target = '$args.market', abi = 'pause()' }]";
            load(&format!("name = 'a'\ntarget_chain = 1\n{step}\n[args]\nmarket = '{MARKET}'\n{args}")).unwrap()
        };
        assert_eq!(steps("").args_json(), "{}");
        assert_eq!(Address::from(declared(&steps("")).unwrap().unwrap().calls[0].to), MARKET);
        assert_eq!(declared(&steps("unused = 1")).unwrap_err().key, "args");
    }
}
