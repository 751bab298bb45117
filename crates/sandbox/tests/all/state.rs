//! State between runs.

use std::assert_matches;
use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use alloy::sol;
use alloy::sol_types::{SolCall, SolValue};
use ditto_sandbox::{Outcome, Read, ReadAnswer, ReadRequest, Report};
use serde_json::json;

use crate::{SHARED, support::*};

sol! {
    function saveState(address sessionKey, bytes state);
    function stateOf(address account, address sessionKey) returns (bytes);
}

const REGISTRY: Address = Address::repeat_byte(0x22);
const SESSION: Address = Address::repeat_byte(0x33);

fn run(code: &str, stored: &str) -> Report {
    let mut job = body(code);
    let state = json!({ "chain": CHAIN.to_string(), "registry": REGISTRY, "sessionKey": SESSION });
    job.input.additions.insert("state".into(), state);
    let data = stateOfCall { account: job.input.account.parse().unwrap(), sessionKey: SESSION }.abi_encode();
    let expected = Ok(Read::Call { to: REGISTRY, data: data.into() });
    let answer = json!(Bytes::from(stored.to_owned().abi_encode())).to_string();
    let reads = move |request: &ReadRequest| {
        if request.read() == expected { ReadAnswer::Ok(answer.clone()) } else { ReadAnswer::Failed }
    };
    SHARED.run_blocking(job, Arc::new(Answers(reads)))
}

/// The number of calls, and the state in the last one.
fn saved(report: Report) -> (usize, String) {
    let Outcome::Calls(calls) = &report.outcome else { panic!("{report:?}") };
    let last = calls.last().unwrap();
    let call = saveStateCall::abi_decode(&last.data).unwrap();
    assert_eq!((Address::from(last.to), call.sessionKey), (REGISTRY, SESSION));
    (calls.len(), String::from_utf8(call.state.into()).unwrap())
}

#[test]
fn each_run_sees_only_the_stored_state() {
    let counter = "return { calls: [{ to: ctx.account }], state: (ctx.state ?? 0n) + 1n };";
    // Often enough for runs to share a process.
    for (stored, next) in [("", r#""1n""#), (r#""41n""#, r#""42n""#)].repeat(10) {
        assert_eq!(saved(run(counter, stored)), (2, next.into()));
    }
    assert_eq!(saved(run("return { state: null };", "1")), (1, String::new()));
}

#[test]
fn values_read_back_unchanged_and_are_not_saved_twice() {
    let longest = format!("\"{}\"", "x".repeat(254));
    for (value, json) in [
        ("{ b: -5n, a: [1.5, null, true], c: undefined }", r#"{"a":[1.5,null,true],"b":"-5n"}"#),
        (r#"["5n", "5nn", "n", "5", "é\ud800\0"]"#, r#"["5nn","5nnn","n","5","é\ud800\u0000"]"#),
        (r#"{ ["__proto__"]: 1n, toJSON: 2 }"#, r#"{"__proto__":"1n","toJSON":2}"#),
        ("0", "0"),
        ("false", "false"),
        ("''", r#""""#),
        (&longest, &longest),
    ] {
        assert_eq!(saved(run(&format!("return {{ state: {value} }};"), "")), (1, json.into()));
        assert_eq!(run("return { state: ctx.state ?? 'lost' };", json).outcome, Outcome::NothingToDo, "{value}");
    }
    for keeps in ["return {};", "return [];", "return;"] {
        assert_eq!(run(keeps, "1").outcome, Outcome::NothingToDo);
    }
}

#[test]
fn mistakes_name_their_field() {
    for (code, expected) in [
        ("return { state: { at: new Date() } };", "state.at: an instance of a class"),
        ("return { state: [1, NaN] };", "state[1]: NaN"),
        ("return { state: [undefined] };", "state[0]: undefined"),
        ("return { state: 'é'.repeat(128) };", "more than 256 bytes"),
        ("const a = {}; a.a = a; return { state: a };", "nested more than 8"),
        ("return { to: ctx.account };", "{ calls, state }"),
        ("return { calls: { to: ctx.account } };", "is not an array"),
        ("return { calls: [{ to: 1 }], state: 1 };", "calls[0].to"),
    ] {
        let outcome = run(code, "").outcome;
        assert_matches!(&outcome, Outcome::BadOutput { message } if message.contains(expected),
            "{code}: {outcome:?}");
    }
    assert_eq!(threw(&run("ctx.state.a = 2;", r#"{"a":1}"#)).1, Some(3), "the state is frozen");
    assert!(threw(&run("", "{")).0.contains("--reset-state"));
}
