//! A relay or block builder. It gets each request in its own body, because relays refuse JSON-RPC batches.

use std::time::Duration;

use alloy::rpc::json_rpc::{ErrorPayload, Response, ResponsePayload};
use alloy::transports::http::reqwest::{self, Client, Url};
use ditto_chain::{Answer, RpcError, RpcUrl, http};
use serde_json::value::RawValue;
use serde_json::{Value, json};

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest response that is read, in bytes: it is a hash or an error.
const LONGEST: usize = 64 * 1024;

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
        let (name, url) = (url.redacted(), parsed.ok_or(RelayError::Url { index })?);
        let client = http::client(&url, TIMEOUT).map_err(|error| RelayError::Client(error.to_string()))?;
        Ok(Self { name, url, client })
    }

    pub(crate) fn body(method: &str, params: &Value) -> String {
        json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
    }

    pub(crate) async fn ask(&self, chain: u64, body: String, signature: Option<String>) -> Answer {
        match self.post(body, signature).await {
            Ok(ResponsePayload::Success(result)) => Ok(result),
            Ok(ResponsePayload::Failure(ErrorPayload { code, message, .. })) => {
                Err(RpcError::Node { chain, code, message: message.chars().take(200).collect() })
            }
            Err(cause) => Err(RpcError::Transport { chain, urls: self.name.clone(), cause }),
        }
    }

    async fn post(&self, body: String, signature: Option<String>) -> Result<ResponsePayload<Box<RawValue>>, String> {
        let mut request = self.client.post(self.url.clone()).header("content-type", "application/json").body(body);
        if let Some(signature) = signature {
            request = request.header("x-flashbots-signature", signature);
        }
        // `timeout_ms` does not apply to relays.
        let explain = |error: reqwest::Error| http::explain(error).replace("`timeout_ms`", &format!("{TIMEOUT:?}"));
        let answer = request.send().await.map_err(explain)?;
        let status = answer.status();
        let responses = http::body(answer, LONGEST).await.map_err(explain)?.ok_or("the response is too long")?;
        let response: Result<Response, _> = serde_json::from_slice(&responses);
        response.map(|response| response.payload).map_err(|_| format!("it responds with {status} and no JSON-RPC"))
    }
}
