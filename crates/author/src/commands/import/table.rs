//! Writes a job as `workflow.toml`, which people read and change.

use std::fmt::Write;
use std::path::Path;

use alloy::primitives::{Address, FixedBytes};
use serde_json::Value;

use crate::commands::placeholders::quoted;
use crate::commands::scaffold::Network;
use crate::model::amount::Amount;
use crate::model::document::ImportedJob;
use crate::model::units::date;
use crate::system::PROGRAM;

/// Gas that the policy allows a job's calls, as in the template. If there are many calls, each gets a minimum.
const LEAST_GAS: u64 = 1_000_000;
/// Under Glamsterdam, this pays for a new account or two new storage slots, with the operators' margin.
const GAS_PER_CALL: u64 = 350_000;
/// Columns before a note.
const NOTES: usize = 35;

/// Input for the text.
pub(crate) struct Source<'a> {
    /// The workflow's name.
    pub(crate) name: &'a str,
    /// The document's file.
    pub(crate) file: &'a Path,
    /// The smart account, if known.
    pub(crate) account: Option<Address>,
    /// The chain on which the calls are made.
    pub(crate) chain: u64,
    /// The network, if known.
    pub(crate) network: Option<&'a Network>,
    /// The document's `workflow`.
    pub(crate) workflow: &'a Value,
    /// The job in the document.
    pub(crate) job: &'a Value,
    /// The imported job.
    pub(crate) imported: &'a ImportedJob,
    /// The document's owner.
    pub(crate) owner: Address,
}

/// The text of the manifest.
pub(crate) fn text(source: &Source<'_>) -> String {
    let mut text = String::new();
    // Writing to a string never fails.
    let _written = write(source, &mut text);
    text
}

fn write(source: &Source<'_>, out: &mut String) -> std::fmt::Result {
    let file = source.file.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    writeln!(
        out,
        "# Job {:?} of the Ditto workflow document {file:?}. It makes the calls under [[steps]] whenever it is",
        source.imported.id
    )?;
    writeln!(out, "# due, without a script. `{PROGRAM} check` says what is missing or wrong.\n")?;
    writeln!(out, "name = {}", quoted(source.name))?;
    match source.account {
        Some(account) => writeln!(out, "account = \"{account}\"")?,
        None => {
            writeln!(out, "# account = \"0x…\"                 # the smart account it acts for; publishing needs it.")?;
            writeln!(out, "#                                   # The document names its owner, {}", source.owner)?;
        }
    }
    writeln!(out)?;
    write_with_note(
        out,
        &format!("target_chain = {}", source.chain),
        "where the account is, and where its calls are made",
    )?;
    if let Some(first) = source.network.and_then(|network| network.first_block) {
        writeln!(out, "registry_first_block = {first}")?;
    }
    for (key, seconds) in [("valid_after", source.imported.valid_after), ("valid_until", source.imported.valid_until)] {
        if seconds != 0 {
            write_with_note(out, &format!("{key} = {seconds}"), &date(seconds))?;
        }
    }
    for (key, number, means) in [
        ("count", source.imported.count, "executes this often at most"),
        ("interval", source.imported.interval, "seconds between two executions at least"),
    ] {
        if number != 0 {
            write_with_note(out, &format!("{key} = {number}"), means)?;
        }
    }
    if source.imported.any_event {
        write_with_note(out, "any_event = true", "any one of the events is enough")?;
    }
    triggers(source, out)?;
    steps(source, out)?;
    policy(source, out)?;
    chains(source, out)
}

fn triggers(source: &Source<'_>, out: &mut String) -> std::fmt::Result {
    let together = if source.imported.any_event { "one of the events, and all else" } else { "all of them" };
    writeln!(out, "\n# When it runs. Several triggers: {together} must be due at once.")?;
    let list = source.workflow["triggers"].as_array().map_or_default(Vec::as_slice);
    if list.is_empty() {
        // Such documents run as soon as they are valid.
        writeln!(out, "[[triggers]]")?;
        write_with_note(out, "every = 1", "in every slot, until `count` is reached")?;
    }
    for trigger in list {
        let params = &trigger["params"];
        let kind = trigger["type"].as_str().unwrap_or_default();
        writeln!(out, "[[triggers]]")?;
        match kind {
            "cron" => {
                writeln!(
                    out,
                    "cron = {}                # UTC",
                    quoted(params["schedule"].as_str().unwrap_or_default())
                )?;
            }
            kind => {
                // One line with a dotted key for each parameter, because an inline table would be a single long
                // line.
                for (key, value) in params.as_object().into_iter().flatten() {
                    if let Some(value) = toml(value) {
                        writeln!(out, "{kind}.{key} = {value}")?;
                    }
                }
                if let Some(result) = crate::model::document::implied_result(params) {
                    write_with_note(
                        out,
                        &format!("{kind}.result = {result}"),
                        "a document compares the first result: check that you mean it",
                    )?;
                }
            }
        }
    }
    Ok(())
}

fn steps(source: &Source<'_>, out: &mut String) -> std::fmt::Result {
    writeln!(out, "\n# What it does, in this order; all of it or nothing.")?;
    for step in source.job["steps"].as_array().map_or_default(Vec::as_slice) {
        writeln!(out, "[[steps]]")?;
        for key in ["target", "abi", "args", "value"] {
            let value = &step[key];
            let is_default = match (key, value) {
                ("value", Value::String(text)) => text == "0",
                ("value", Value::Number(number)) => number.as_u64() == Some(0),
                ("args", Value::Array(items)) => items.is_empty() && step["abi"] == "",
                _ => false,
            };
            if !is_default && let Some(value) = toml(value) {
                writeln!(out, "{key} = {value}")?;
            }
        }
    }
    Ok(())
}

fn policy(source: &Source<'_>, out: &mut String) -> std::fmt::Result {
    let calls = source.imported.calls.len() as u64;
    let gas = LEAST_GAS.max(GAS_PER_CALL.saturating_mul(calls));
    writeln!(out, "\n# What it may do: its calls and nothing more.\n[policy]")?;
    write_with_note(
        out,
        &format!("max_value = \"{}\"", Amount(source.imported.value)),
        "that one execution sends in all",
    )?;
    write_with_note(
        out,
        &format!("max_call_gas = {gas}"),
        "that its calls may burn; `workflow run` says what they do",
    )?;
    write_with_note(out, "max_fee_per_gas = \"100 gwei\"", "leave it room: below the chain's fee nothing is sent")?;
    let steps = source.job["steps"].as_array().map_or_default(Vec::as_slice);
    for rule in &source.imported.rules {
        writeln!(out, "\n[[policy.allow]]\ntarget = \"{}\"", rule.target)?;
        if rule.selector != FixedBytes::ZERO {
            let named = steps
                .iter()
                .filter_map(|step| match &step["abi"] {
                    Value::String(text) => crate::model::manifest::function(text),
                    json => crate::model::manifest::function(&json.to_string()),
                })
                .find(|function| function.selector() == rule.selector);
            let call = named.map_or_else(|| rule.selector.to_string(), |function| function.signature());
            writeln!(out, "call = {}", quoted(&call))?;
        }
        if !rule.maxValue.is_zero() {
            writeln!(out, "max_value = \"{}\"", Amount(rule.maxValue))?;
        }
    }
    Ok(())
}

fn chains(source: &Source<'_>, out: &mut String) -> std::fmt::Result {
    writeln!(out, "\n# The chains: how `run` and `publish` reach them. Not published.")?;
    writeln!(out, "# A URL with a password goes into the environment instead: WORKFLOW_CHAINS__{}__RPC", source.chain)?;
    if let Some(network) = source.network {
        return write!(out, "{}", network.tables);
    }
    let triggers = source.workflow["triggers"].as_array().map_or_default(Vec::as_slice);
    let mut read: Vec<u64> = triggers.iter().filter_map(|trigger| number(&trigger["params"]["chainId"])).collect();
    read.push(source.chain);
    read.sort_unstable();
    read.dedup();
    for chain in read {
        writeln!(out, "[chains.{chain}]")?;
        write_with_note(out, "rpc = []", &format!("[\"https://…\"], or `--rpc {chain}=URL`"))?;
    }
    writeln!(
        out,
        "\n# To publish: Ditto's contracts on the target chain, and when its slots begin. Your network's announcement has\n\
         # both; `workflow import --network FILE` copies them from a node's configuration.\n\
         # [chains.{}.contracts]\n# [network]",
        source.chain
    )
}

/// A whole number, which some tools write as text.
fn number(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

/// A line with an explanation after it.
fn write_with_note(out: &mut String, line: &str, note: &str) -> std::fmt::Result {
    writeln!(out, "{line:<NOTES$} # {note}")
}

/// Converts JSON into TOML, which has neither null nor integers beyond signed 64 bits. Such integers become text,
/// which documents also accept.
fn toml(value: &Value) -> Option<toml::Value> {
    Some(match value {
        Value::Null => return None,
        Value::Bool(truth) => toml::Value::Boolean(*truth),
        Value::String(text) => toml::Value::String(text.clone()),
        Value::Number(number) => match number.as_i64() {
            Some(whole) => toml::Value::Integer(whole),
            None => toml::Value::String(number.to_string()),
        },
        Value::Array(items) => toml::Value::Array(items.iter().filter_map(toml).collect()),
        Value::Object(entries) => {
            toml::Value::Table(entries.iter().filter_map(|(key, value)| Some((key.clone(), toml(value)?))).collect())
        }
    })
}
