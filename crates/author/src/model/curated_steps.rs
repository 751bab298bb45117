//! Generates the script that a curator publishes for steps that name `"$account"`. Declared calls cannot differ between
//! followers.

use alloy::primitives::{Address, U256, hex};
use ditto_sandbox_api::Call;
use serde_json::json;

use crate::model::declared::{declared_for, function_of, names_account};
use crate::model::manifest::{Manifest, ManifestError};

/// A change of the generated text gives such workflows a new hash, so that `curate` announces a new version.
const TEMPLATE: &str = r#"// Makes the same calls for each account that runs it. Generated from [[steps]] in workflow.toml.
import { defineWorkflow } from "@ditto/workflow";

/** Lets tools decode the calls. */
export const abi = [
@ABI@];

export default defineWorkflow({
  run(ctx) {
    const account = ctx.account.slice(2).toLowerCase().padStart(64, "0");
    return [
@CALLS@    ];
  },
});
"#;

/// The script; `None` if no step names the account.
///
/// # Errors
/// Names the step's field.
pub(crate) fn script(manifest: &Manifest) -> Result<Option<String>, ManifestError> {
    if !names_account(&manifest.steps) {
        return Ok(None);
    }
    // The words that differ between two accounts are the placeholders, wherever the encoding puts them.
    let one = calls_for(manifest, Address::ZERO)?;
    let other = calls_for(manifest, Address::repeat_byte(0xff))?;
    let calls: String = one.iter().zip(&other).map(|(one, other)| call(one, other)).collect();
    let functions = manifest.steps.iter().filter_map(function_of);
    let abi: String = functions.map(|function| format!("  {},\n", json!(function.full_signature()))).collect();
    Ok(Some(TEMPLATE.replace("@CALLS@", &calls).replace("@ABI@", &abi)))
}

/// The calls that the steps make for this account; none for a script.
///
/// # Errors
/// Names the step's field.
pub(crate) fn calls_for(manifest: &Manifest, account: Address) -> Result<Vec<Call>, ManifestError> {
    Ok(declared_for(manifest, account)?.map_or_default(|declared| declared.calls))
}

fn call(one: &Call, other: &Call) -> String {
    let (selector, words) = one.data.split_at(one.data.len().min(4));
    let other_words = other.data[selector.len()..].chunks(32);
    let word = |(word, other): (&[u8], &[u8])| {
        if word == other {
            format!("\n          + \"{}\"", hex::encode(word))
        } else {
            "\n          + account".to_owned()
        }
    };
    let words: String = words.chunks(32).zip(other_words).map(word).collect();
    format!(
        "      {{\n        to: \"{}\",\n        value: {}n,\n        data: \"{}\"{words},\n      }},\n",
        Address::from(one.to),
        U256::from_be_bytes(one.value),
        hex::encode_prefixed(selector),
    )
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{b256, keccak256};
    use serde_json::Value;

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::declared::declared;
    use crate::model::decoder::Decoder;

    const NESTED: &str = "route((address owner, string memo, address[] to)[] legs, address refund)";

    fn with_step(abi: &str, args: &Value) -> Manifest {
        let mut manifest = load(GOOD).unwrap();
        manifest.args.clear();
        manifest.steps = vec![json!({ "target": Address::with_last_byte(2), "abi": abi, "args": args })];
        manifest
    }

    fn nested(account: &str) -> Manifest {
        let leg = json!({ "owner": account, "memo": "$account", "to": [Address::ZERO, account] });
        with_step(NESTED, &json!([[leg, [account, "", []]], account]))
    }

    #[test]
    fn an_own_workflow_gets_its_account_in_addresses_only() {
        let account = nested("").account.unwrap().to_string();
        assert_eq!(declared(&nested("$account")).unwrap(), declared(&nested(&account)).unwrap());
        assert_eq!(script(&nested(&account)), Ok(None), "a text is no placeholder");
        let error = declared(&with_step("f(uint256)", &json!(["$account"]))).unwrap_err();
        assert_eq!(error.key, "steps[0].args[0]");
    }

    #[test]
    fn the_script_keeps_its_bytes() {
        let manifest = with_step("transfer(address to, uint256 amount)", &json!(["$account", "5"]));
        let code = script(&manifest).unwrap().unwrap();
        assert_eq!(
            keccak256(&code),
            b256!("8c0a0c8b28d81b8d55222d450584fd5d172ab4cc5f44597bc38dfd7184b3a21f"),
            "{code}"
        );
    }

    #[test]
    fn the_script_has_the_encoding_for_any_account() {
        let follower = Address::repeat_byte(0x5a);
        let code = script(&nested("$account")).unwrap().unwrap();
        let (_, data) = code.split_once("data: ").unwrap();
        let (data, _) = data.split_once(',').unwrap();
        let data = data.replace("account", &hex::encode(follower.into_word()));
        let data = hex::decode(data.replace(['"', '+', ' ', '\n'], "")).unwrap();
        assert_eq!(data, declared(&nested(&follower.to_string())).unwrap().unwrap().calls[0].data);

        let mut decoder = Decoder::default();
        decoder.learn_code(&code);
        assert!(decoder.call(&data).unwrap().ends_with(&format!("refund: {follower})")));
        let elsewhere = Manifest { account: None, ..nested("$account") };
        assert_eq!(script(&elsewhere), Ok(Some(code)), "the curator's account is not part of it");
    }
}
