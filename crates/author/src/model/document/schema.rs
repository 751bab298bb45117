//! The JSON Schemas of events, conditions and steps, for editors. The readers also check what depends on a signature.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

use crate::model::document::condition::NAMES;

/// An address, or a manifest's reference to one.
const ADDRESS_PATTERN: &str = r"^(0x[0-9a-fA-F]{40}|\$args\..+)$";

pub(crate) fn event(_: &mut SchemaGenerator) -> Schema {
    table(&json!({
        "signature": signature("The event, with its parameters' names and `indexed`, or its item of a JSON ABI."),
        "contractAddress": address("The contract that emits it."),
        "chainId": chain_id(),
        "filter": {
            "type": "object",
            "description": "The accepted value, or a list of them, by the name of an indexed parameter.",
        },
    }))
}

pub(crate) fn condition(_: &mut SchemaGenerator) -> Schema {
    table(&json!({
        "target": address("The contract to read."),
        "abi": signature("The function, such as `balanceOf(address) returns (uint256)`, or its item of a JSON ABI."),
        "args": arguments(),
        "value": { "type": ["string", "number"], "description": "Must be 0, because a condition sends no ether." },
        "chainId": chain_id(),
        "result": {
            "type": ["string", "integer"],
            "description": "The result to compare, by name or by index from 0. Default: the first.",
        },
        "onchainCondition": comparison(),
    }))
}

pub(crate) fn steps(_: &mut SchemaGenerator) -> Schema {
    let mut step = table(&json!({
        "target": address("The contract to call, or the recipient of ether."),
        "abi": signature("The function's signature or its item of a JSON ABI. Empty for a plain transfer of ether."),
        "args": arguments(),
        "value": { "type": ["string", "number"], "description": "The ether to send, in wei." },
    }));
    // Steps that were copied from a document may have these keys.
    let copied = json!({ "^type$": { "const": "contract" }, "^wasm(Hash|Input|Id|TimeoutMs)$": {} });
    step.insert("patternProperties".into(), copied);
    json_schema!({ "type": "array", "items": step })
}

fn comparison() -> Schema {
    let names = NAMES.map(|(name, _)| name);
    let mut schema = table(&json!({
        "condition": {
            "type": ["string", "integer"],
            "pattern": format!("^({})$", names.map(in_any_case).join("|")),
            "minimum": 0,
            "exclusiveMaximum": names.len(),
            "examples": names,
            "description": format!("One of `{}`.", names.join("`, `")),
        },
        "value": { "description": "The value to compare with, or a list for `ONE_OF`." },
    }));
    schema.insert("description".into(), "The comparison. Default: the result must be `true`.".into());
    schema
}

/// A pattern that matches the name in any case. JSON Schema has no case-insensitive flag.
fn in_any_case(name: &str) -> String {
    name.chars().flat_map(|letter| ['[', letter, letter.to_ascii_lowercase(), ']']).collect()
}

fn table(properties: &Value) -> Schema {
    json_schema!({ "type": "object", "properties": properties, "additionalProperties": false })
}

fn address(description: &str) -> Value {
    let description = format!("{description} `\"$args.NAME\"` stands for an address in `[args]`.");
    json!({ "type": "string", "pattern": ADDRESS_PATTERN, "description": description })
}

fn signature(description: &str) -> Value {
    json!({ "type": ["string", "object", "array"], "description": description })
}

fn arguments() -> Value {
    let description =
        "The function's arguments. Write large numbers as strings, and `$account` for the account's address.";
    json!({ "type": "array", "description": description })
}

fn chain_id() -> Value {
    json!({
        "type": ["integer", "string"],
        "minimum": 1,
        "pattern": "^[0-9]+$",
        "description": "The id of the contract's chain. Default: `target_chain`.",
    })
}
