//! A relay or block builder. It gets each request in its own body, because relays refuse JSON-RPC batches.

use std::time::Duration;

use alloy::transports::http::reqwest::{self, Client, StatusCode, Url};
use ditto_chain::{Answer, RpcError, RpcUrl, http};
use ditto_host::Untrusted;
use serde_json::value::to_raw_value;
use serde_json::{Value, json};

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest response that is read, in bytes: it is a hash or an error.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;
/// Most characters that are kept of an error's text.
const MESSAGE_CHARS: usize = 200;

/// Why a relay cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RelayError {
    /// Not a URL.
    #[error(
        "`submission.rpc` (of an operator, `standby.submission.rpc`) or `builders`: entry {index} is not an http(s) URL; entries count from 0"
    )]
    Url {
        /// The entry's index.
        index: usize,
    },
    /// The HTTP client cannot start, for example without TLS support.
    #[error("`submission.rpc` (of an operator, `standby.submission.rpc`): {0}")]
    Client(String),
}

#[derive(Debug)]
pub(crate) struct Relay {
    /// Its URL without credentials.
    pub name: String,
    url: Url,
    client: Client,
}

impl Relay {
    /// `index` is its position in the configuration.
    pub(crate) fn new(index: usize, url: &RpcUrl) -> Result<Self, RelayError> {
        let parsed = url.expose().parse::<Url>().ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let name = url.redacted();
        let url = parsed.ok_or(RelayError::Url { index })?;
        let client = http::client(&url, TIMEOUT).map_err(|error| RelayError::Client(error.to_string()))?;
        Ok(Self { name, url, client })
    }

    pub(crate) fn body(method: &str, params: &Value) -> String {
        json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
    }

    pub(crate) async fn ask(&self, chain: u64, body: String, signature: Option<String>) -> Answer {
        let failed = |cause| RpcError::Transport { chain, urls: self.name.clone(), cause };
        let (status, response) = self.post(body, signature).await.map_err(failed)?;
        read(chain, status, &response, failed)
    }

    /// The status and the body, which is `null` unless it is JSON.
    pub(crate) async fn post(&self, body: String, signature: Option<String>) -> Result<(StatusCode, Value), String> {
        let mut request = self.client.post(self.url.clone()).header("content-type", "application/json").body(body);
        if let Some(signature) = signature {
            request = request.header("x-flashbots-signature", signature);
        }
        // `timeout_ms` does not apply to relays.
        let explain = |error: reqwest::Error| {
            if error.is_timeout() { format!("it did not answer in time ({TIMEOUT:?})") } else { http::explain(error) }
        };
        let answer = request.send().await.map_err(explain)?;
        let status = answer.status();
        let bytes = http::body(answer, MAX_RESPONSE_BYTES).await.map_err(explain)?.ok_or("the response is too long")?;
        Ok((status, serde_json::from_slice(&bytes).unwrap_or_default()))
    }
}

/// Builders follow JSON-RPC loosely: Titan adds `"error": null` to a result, and Flashbots' error may be a string.
/// An error without a code may also come from a gateway, so it counts as `failed`, and the next relay is tried.
fn read(chain: u64, status: StatusCode, response: &Value, failed: impl Fn(String) -> RpcError) -> Answer {
    let error = &response["error"];
    if error.is_null() {
        if status.is_success()
            && let Some(result) = response.get("result")
            && let Ok(result) = to_raw_value(result)
        {
            return Ok(result);
        }
        return Err(failed(format!("it responds with {status} and no JSON-RPC")));
    }
    let text = error.as_str().or(error["message"].as_str()).unwrap_or("an error without a message");
    let message = Untrusted(text).shortened(MESSAGE_CHARS);
    Err(match error["code"].as_i64() {
        Some(code) => RpcError::Node { chain, code, message },
        None => failed(format!("it responds with {status}: {message}")),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: StatusCode, response: &Value) -> Result<String, RpcError> {
        read(1, status, response, failed).map(|result| result.get().to_owned())
    }

    fn failed(cause: String) -> RpcError {
        RpcError::Transport { chain: 1, urls: String::new(), cause }
    }

    #[test]
    fn a_null_error_is_no_error() {
        assert_eq!(answer(StatusCode::OK, &json!({ "result": 200, "error": null, "id": 1 })), Ok("200".into()));
        assert_eq!(answer(StatusCode::OK, &json!({ "jsonrpc": "2.0", "result": null, "id": 1 })), Ok("null".into()));
    }

    #[test]
    fn a_refusal_keeps_its_text() {
        let titan = json!({ "result": null, "error": { "code": -32_000, "message": "too old" } });
        let expected = RpcError::Node { chain: 1, code: -32_000, message: "too old".into() };
        assert_eq!(answer(StatusCode::OK, &titan), Err(expected));
        let flashbots = json!({ "error": "too old" });
        let expected = failed("it responds with 400 Bad Request: too old".into());
        assert_eq!(answer(StatusCode::BAD_REQUEST, &flashbots), Err(expected));
    }

    #[test]
    fn other_responses_accept_nothing() {
        for response in [Value::Null, json!([]), json!({ "error": null })] {
            assert!(answer(StatusCode::OK, &response).is_err(), "{response}");
        }
        assert!(answer(StatusCode::BAD_GATEWAY, &json!({ "result": null })).is_err());
    }
}
