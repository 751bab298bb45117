//! Reports the differences to a replaced workflow. An author who copies a workflow's directory for another recipient
//! and keeps the name replaces the first workflow by accident.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_workflow::policy;
use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::options::for_script;
use serde_json::Value;

use crate::chain::index::Publication;
use crate::chain::{published, run_report};
use crate::model::decoder::Decoder;
use crate::model::grant::Grant;
use crate::model::manifest::Manifest;
use crate::send::fingerprint::Fingerprint;
use crate::send::onchain;
use crate::send::plan::{Inputs, Plan, read_options};

/// Maximum number of differences of a kind that are listed.
const LISTED: usize = 4;
/// Maximum number of characters of a value.
const SHOWN: usize = 60;

/// Reports the session's workflows that have another name, because the manifest's `session_key` is theirs too.
pub(crate) fn under_other_names(manifest: &Manifest, in_session: &[Publication]) -> Vec<Diagnostic> {
    let Some(key) = manifest.session_key else { return Vec::new() };
    let describe = |Publication { id, workflow, .. }: &Publication| {
        let name = read_options(&workflow.args).name;
        if name.is_empty() || name == manifest.name {
            return None;
        }
        let message =
            format!("workflow {id} ({name:?}) has the same `session_key`, {key}, so this one would take its session");
        let remedy = "If both are to run, remove `session_key` from this one";
        Some(Code::SessionShared.warning(message).with("workflow", *id).remedy(Join::Sentence, remedy))
    };
    in_session.iter().filter_map(describe).collect()
}

/// Describes each replaced workflow that had another recipient, target or arguments.
pub(crate) async fn warnings(inputs: Inputs<'_>, plan: &Plan) -> Vec<String> {
    let Inputs { network, manifest, decoder, .. } = inputs;
    let key = if manifest.session_key.is_some() { "session_key" } else { "name" };
    let own = policy::read(&plan.wanted.policy).ok();
    let wanted = Fingerprint::new(&plan.wanted.workflow, &plan.wanted.code, own.as_ref());
    let mut messages = Vec::new();
    for old @ Publication { id, workflow, .. } in &plan.replaced {
        // This is only a hint, so what cannot be read is not compared.
        let Ok(found) = onchain::with_session(network, old).await else { continue };
        let code = published::code(network, &found).await.unwrap_or_default();
        let mut before = Fingerprint::new(workflow, &code, found.policy.as_ref());
        if plan.changes.is_some() {
            // The plan shows the rows.
            before.parties.clear();
        }
        let mut arguments = changed_arguments(&workflow.args, &plan.wanted.workflow.args);
        arguments.extend(changed_steps(&code, &plan.wanted.code, decoder));
        let differences = differences(&before, &wanted, arguments);
        if !differences.is_empty() {
            messages.push(format!(
                "workflow {id} ends, because this one has its {key}, and it had {}. If both are to run, give this one another \
                 `{key}`",
                differences.join("; ")
            ));
        }
    }
    messages
}

fn differences(before: &Fingerprint, now: &Fingerprint, arguments: Vec<String>) -> Vec<String> {
    // The arguments show which address replaces which.
    let is_listed = |address: &Address| {
        let text = address.to_string().to_lowercase();
        arguments.iter().any(|line| line.to_lowercase().contains(&text))
    };
    let list = |addresses: Vec<&Address>| {
        let shown: Vec<String> = addresses.into_iter().take(LISTED).map(Address::to_string).collect();
        shown.join(", ")
    };
    // A contract that the new version calls is not a difference, even if the earlier version only read it.
    let is_called = |address: &Address| now.calls.iter().any(|(target, _)| target == address);
    let parties = before.parties.difference(&now.parties);
    let parties: Vec<&Address> = parties.filter(|address| !is_listed(address) && !is_called(address)).collect();
    let mut targets: Vec<&Address> = before.calls.iter().map(|(target, _)| target).collect();
    targets.retain(|target| !is_listed(target) && !is_called(target));
    targets.dedup();
    let mut messages = Vec::new();
    if !parties.is_empty() {
        messages.push(format!("another recipient or contract: {}", list(parties)));
    }
    if !targets.is_empty() {
        messages.push(format!("another target in its policy: {}", list(targets)));
    }
    if !arguments.is_empty() {
        messages.push(format!("other arguments: {}", arguments.join(", ")));
    }
    messages
}

/// The arguments that differ, with the earlier and the new value.
fn changed_arguments(before: &[u8], now: &[u8]) -> Vec<String> {
    let read = |args: &[u8]| {
        let value: Value = serde_json::from_str(&for_script(&String::from_utf8_lossy(args))).unwrap_or_default();
        let mut all = BTreeMap::new();
        flatten("args", &value, &mut all);
        all
    };
    let before = read(before);
    let now = read(now);
    let changed = before.iter().filter(|(key, value)| now.get(*key) != Some(*value));
    let words = changed.map(|(key, value)| match now.get(key) {
        Some(now) => format!("`{key}` was {value} and is {now}"),
        None => format!("`{key}` was {value}"),
    });
    words.take(LISTED).collect()
}

/// The declared calls that differ. They contain the arguments of a workflow without a script.
fn changed_steps(before: &[u8], now: &[u8], decoder: &Decoder) -> Vec<String> {
    let read = |code: &[u8]| -> Vec<String> {
        let mut calls = declared_calls(code).and_then(Result::ok).unwrap_or_default();
        // The author did not write this step.
        calls.retain(|call| Grant::redeemed_by(call).is_none());
        run_report::of_calls(&calls, decoder).iter().map(crate::chain::run_report::in_words).collect()
    };
    let before = read(before);
    let now = read(now);
    // Without steps on both sides, the scripts' addresses and arguments are compared.
    let changed = before.iter().enumerate().filter(|(_, call)| !now.is_empty() && !now.contains(call));
    changed.map(|(at, call)| format!("`steps[{at}]` was {call}")).take(LISTED).collect()
}

/// Collects the leaves of a JSON value by their paths, such as `args.to[0]`.
fn flatten(key: &str, value: &Value, all: &mut BTreeMap<String, String>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                flatten(&format!("{key}.{name}"), value, all);
            }
        }
        Value::Array(items) => {
            for (at, item) in items.iter().enumerate() {
                flatten(&format!("{key}[{at}]"), item, all);
            }
        }
        value => {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            all.insert(key.to_owned(), text.chars().take(SHOWN).collect());
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::FixedBytes;
    use serde_json::json;

    use super::*;
    use crate::model::document::declared_steps;

    #[test]
    fn another_recipient_is_named_with_its_argument() {
        let [old, new] = [1, 2].map(Address::repeat_byte);
        let of = |party: Address| Fingerprint { parties: [party].into(), ..Fingerprint::default() };
        let args = |to: Address| format!(r#"{{"to":"{to}","amount":"5","$ditto":{{"late_hours":2}}}}"#).into_bytes();
        let changed = changed_arguments(&args(old), &args(new));
        assert_eq!(changed, [format!("`args.to` was {old} and is {new}")]);
        let text = differences(&of(old), &of(new), changed);
        assert_eq!(text.len(), 1, "the changed argument already shows it: {text:?}");
        // In the code, or in declared calls.
        let text = differences(&of(old), &of(new), Vec::new());
        assert_eq!(text, [format!("another recipient or contract: {old}")]);
        assert!(differences(&of(old), &of(old), changed_arguments(&args(old), &args(old))).is_empty());
    }

    #[test]
    fn a_changed_step_is_described() {
        let token = Address::repeat_byte(9);
        let pays = |amount: &str| {
            let to = Address::with_last_byte(7);
            let steps =
                json!([{ "target": token, "abi": "transfer(address,uint256)", "value": "0", "args": [to, amount] }]);
            declared_steps(&steps, "steps").unwrap().1
        };
        let text = changed_steps(&pays("5"), &pays("6"), &Decoder::standard());
        assert!(
            text.len() == 1 && text[0].starts_with("`steps[0]` was ") && text[0].ends_with("amount: 5)"),
            "{text:?}"
        );
        assert!(changed_steps(&pays("5"), &pays("5"), &Decoder::standard()).is_empty());
        assert!(changed_steps(&pays("5"), b"export default {}", &Decoder::standard()).is_empty());
    }

    #[test]
    fn a_changed_target_is_reported() {
        let of = |target: u8| Fingerprint {
            calls: [(Address::repeat_byte(target), FixedBytes::ZERO)].into(),
            ..Fingerprint::default()
        };
        assert!(differences(&of(1), &of(2), Vec::new())[0].contains(&Address::repeat_byte(1).to_string()));
        assert!(differences(&of(1), &of(1), Vec::new()).is_empty());
        let read = Fingerprint { parties: [Address::repeat_byte(1)].into(), ..Fingerprint::default() };
        assert!(differences(&read, &of(1), Vec::new()).is_empty(), "the earlier version knew it, too");
    }
}
