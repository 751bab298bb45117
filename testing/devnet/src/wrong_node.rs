//! An RPC node with wrong values: it forwards requests to the real one, and adds one wei to every balance in the
//! responses.

use std::ops::Range;

use anyhow::Context;
use axum::body::Bytes;
use axum::response::IntoResponse;
use ditto_support::proxy::{Proxy, Upstream};
use serde_json::{Value, json};

/// The code and the selector with which `ditto-chain` reads a balance together with a proof of its block.
const READ_ACCOUNTS: &str = "0x60005b3681101560205780358031828001523f818001602001526020016002565b80016000f3";
const PROVER_SELECTOR: &str = "0xd1772935";
/// Where such a call's hexadecimal result has the balance's lower half: after the proof's 67 bytes, and the upper half.
const PROVED_BALANCE: Range<usize> = 2 + 2 * (67 + 16)..2 + 2 * (67 + 32);

/// The running node. Dropping it stops it.
#[derive(Debug)]
pub struct WrongNode {
    /// Its URL.
    pub url: String,
    _server: Proxy,
}

/// Starts it in front of the node at `real`.
///
/// # Errors
/// When it cannot listen.
pub async fn start(real: &str) -> anyhow::Result<WrongNode> {
    let server = Proxy::start(real, ditto_daemon::ports::free_port()?, answer);
    let server = server.await.context("the wrong node cannot listen")?;
    Ok(WrongNode { url: server.url.clone(), _server: server })
}

async fn answer(node: Upstream, question: Bytes) -> impl IntoResponse {
    node.forward(question.clone()).await.map(|answer| falsified(&question, answer))
}

fn is_proved_balance(question: &Value) -> bool {
    let params = &question["params"];
    let has_prover = params[0]["data"].as_str().is_some_and(|data| data.starts_with(PROVER_SELECTOR));
    has_prover
        && params[2].as_object().is_some_and(|overrides| overrides.values().any(|one| one["code"] == READ_ACCOUNTS))
}

/// Increases every balance in the response; returns it unchanged if none was requested.
fn falsified(question: &[u8], answer: Bytes) -> Bytes {
    let raised = || {
        let questions = serde_json::from_slice::<Value>(question).ok()?;
        let questions = questions.as_array().cloned().unwrap_or_else(|| vec![questions]);
        let balances =
            Vec::from_iter(questions.iter().filter(|one| one["method"] == "eth_getBalance" || is_proved_balance(one)));
        if balances.is_empty() {
            return None;
        }
        let mut answers = serde_json::from_slice::<Value>(&answer).ok()?;
        let each = match &mut answers {
            Value::Array(answers) => answers.iter_mut().collect(),
            one => vec![one],
        };
        for one in each {
            let Some(question) = balances.iter().find(|question| question["id"] == one["id"]) else { continue };
            let mut result = one["result"].as_str()?.to_owned();
            let (digits, width) =
                if is_proved_balance(question) { (PROVED_BALANCE, PROVED_BALANCE.len()) } else { (2..result.len(), 0) };
            let balance = u128::from_str_radix(result.get(digits.clone())?, 16).ok()?;
            result.replace_range(digits, &format!("{:0width$x}", balance + 1));
            one["result"] = json!(result);
        }
        serde_json::to_vec(&answers).ok()
    };
    raised().map_or(answer, Bytes::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_balances_are_wrong() {
        let question = br#"[{"id":1,"method":"eth_getBalance"},{"id":2,"method":"eth_call"}]"#;
        let answer = Bytes::from(r#"[{"id":2,"result":"0x0f"},{"id":1,"result":"0x0"}]"#);
        let response: Value = serde_json::from_slice(&falsified(question, answer)).unwrap();
        assert_eq!(response, json!([{ "id": 2, "result": "0x0f" }, { "id": 1, "result": "0x1" }]));
        let one = falsified(br#"{"id":1,"method":"eth_getBalance"}"#, Bytes::from(r#"{"id":1,"result":"0xff"}"#));
        assert_eq!(serde_json::from_slice::<Value>(&one).unwrap()["result"], "0x100");
        let refused = Bytes::from(r#"{"id":1,"error":{"code":-32000}}"#);
        assert_eq!(falsified(br#"{"id":1,"method":"eth_getBalance"}"#, refused.clone()), refused);
    }
}
