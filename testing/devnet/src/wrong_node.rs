//! An RPC node with wrong values: it forwards requests to the real one, and adds one wei to every balance in the
//! responses.

use std::net::Ipv4Addr;

use anyhow::Context;
use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::post;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

/// The running node. Dropping it stops it.
#[derive(Debug)]
pub struct WrongNode {
    /// Its URL.
    pub url: String,
    _server: AbortOnDropHandle<()>,
}

/// Starts it in front of the node at `real`.
///
/// # Errors
/// When it cannot listen.
pub async fn start(real: &str) -> anyhow::Result<WrongNode> {
    let port = ditto_runtime::ports::free_port()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await.context("the wrong node cannot listen")?;
    let state = (reqwest::Client::new(), real.to_owned());
    let router = Router::new().route("/", post(answer)).with_state(state);
    let server = tokio::spawn(async move {
        if let Err(error) = axum::serve(listener, router).await {
            tracing::error!(%error, "the wrong node ended");
        }
    });
    Ok(WrongNode { url: format!("http://127.0.0.1:{port}"), _server: AbortOnDropHandle::new(server) })
}

async fn answer(State((http, real)): State<(reqwest::Client, String)>, question: Bytes) -> impl IntoResponse {
    let asked = async {
        let sent = http.post(real).header(header::CONTENT_TYPE.as_str(), "application/json").body(question.clone());
        sent.send().await?.bytes().await
    };
    match asked.await {
        Ok(answer) => (StatusCode::OK, [(header::CONTENT_TYPE, "application/json")], falsified(&question, answer)),
        Err(error) => {
            (StatusCode::BAD_GATEWAY, [(header::CONTENT_TYPE, "text/plain")], error.to_string().into_bytes().into())
        }
    }
}

/// Increases every balance in the response; returns it unchanged if none was requested.
fn falsified(question: &[u8], answer: Bytes) -> Bytes {
    let raised = || {
        let questions = serde_json::from_slice::<Value>(question).ok()?;
        let questions = questions.as_array().cloned().unwrap_or_else(|| vec![questions]);
        let balances: Vec<&Value> =
            questions.iter().filter(|one| one["method"] == "eth_getBalance").map(|one| &one["id"]).collect();
        if balances.is_empty() {
            return None;
        }
        let mut answers = serde_json::from_slice::<Value>(&answer).ok()?;
        let each = match &mut answers {
            Value::Array(answers) => answers.iter_mut().collect(),
            one => vec![one],
        };
        for one in each.into_iter().filter(|one| balances.contains(&&one["id"])) {
            let balance = u128::from_str_radix(one["result"].as_str()?.trim_start_matches("0x"), 16).ok()?;
            one["result"] = json!(format!("{:#x}", balance + 1));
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
