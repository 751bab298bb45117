//! Sends transactions to the chain's endpoints, or to a relay that keeps them private until they are mined.
//!
//! Relays only receive transactions; receipts, nonces and state come from the chain's endpoints. A relay gets one
//! request at a time, each in its own body, because relays refuse JSON-RPC batches (Flashbots Protect does).

use std::sync::Arc;
use std::time::Duration;

use alloy::rpc::json_rpc::{ErrorPayload, Response, ResponsePayload};
use alloy::transports::http::reqwest::{self, Client, Url};
use ditto_chain::{Answer, Rpc, RpcError, RpcUrl, http};
use futures::future::join_all;
use serde_json::json;
use serde_json::value::RawValue;

use crate::submission::Signed;

/// Timeout of a request to a relay.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest response that is read, in bytes: it is a hash or an error.
const LONGEST: usize = 64 * 1024;

/// Why a relay cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RelayError {
    /// Not a URL.
    #[error(
        "`submission.rpc` (of an operator, `standby.submission.rpc`): entry {index} is not an http(s) URL; entries count from 0"
    )]
    Url {
        /// The entry's index.
        index: usize,
    },
    /// The HTTP client cannot start, for example without TLS support.
    #[error("`submission.rpc` (of an operator, `standby.submission.rpc`): {0}")]
    Client(String),
}

/// Sends transactions. Clones share the client.
#[derive(Clone, Debug)]
pub struct Broadcast {
    rpc: Arc<Rpc>,
    /// `None` without relays.
    relays: Option<Relays>,
}

#[derive(Clone, Debug)]
struct Relays {
    urls: Arc<[(String, Url, Client)]>,
}

impl Broadcast {
    /// Uses the chain's endpoints.
    #[must_use]
    pub fn public(rpc: Arc<Rpc>) -> Self {
        Self { rpc, relays: None }
    }

    /// Uses these relays, in order until one answers; without any, the chain's endpoints.
    ///
    /// # Errors
    /// When an entry is not an http(s) URL.
    pub fn new(rpc: Arc<Rpc>, relays: &[RpcUrl]) -> Result<Self, RelayError> {
        if relays.is_empty() {
            return Ok(Self::public(rpc));
        }
        let relays = relays.iter().enumerate().map(|(index, relay)| match relay.expose().parse::<Url>() {
            Ok(url) if matches!(url.scheme(), "http" | "https") => {
                let client = http::client(&url, TIMEOUT).map_err(|error| RelayError::Client(error.to_string()))?;
                Ok((relay.redacted(), url, client))
            }
            _ => Err(RelayError::Url { index }),
        });
        Ok(Self { rpc, relays: Some(Relays { urls: relays.collect::<Result<_, _>>()? }) })
    }

    /// Sends transactions; the answers are in the same order.
    pub async fn send(&self, transactions: &[&Signed]) -> Vec<Answer> {
        let Some(relays) = &self.relays else {
            return self.rpc.ask_all(transactions.iter().map(|signed| signed.request()).collect()).await;
        };
        join_all(transactions.iter().map(|signed| relays.send(self.rpc.chain(), signed))).await
    }
}

impl Relays {
    /// Tries one relay after the other, until one answers.
    async fn send(&self, chain: u64, signed: &Signed) -> Answer {
        let mut last = RpcError::shape(chain, "no relay is configured");
        for (name, url, client) in self.urls.iter() {
            match Self::ask(client, url, signed).await {
                Ok(ResponsePayload::Success(hash)) => return Ok(hash),
                Ok(ResponsePayload::Failure(error)) => {
                    let ErrorPayload { code, message, .. } = error;
                    let message = message.chars().take(200).collect();
                    return Err(RpcError::Node { chain, code, message });
                }
                Err(cause) => last = RpcError::Transport { chain, urls: name.clone(), cause },
            }
        }
        Err(last)
    }

    async fn ask(client: &Client, url: &Url, signed: &Signed) -> Result<ResponsePayload<Box<RawValue>>, String> {
        let body = json!({ "jsonrpc": "2.0", "id": 1, "method": "eth_sendRawTransaction", "params": [signed.raw] });
        let request = client.post(url.clone()).header("content-type", "application/json").body(body.to_string());
        // `timeout_ms` does not apply to relays.
        let explain = |error: reqwest::Error| http::explain(error).replace("`timeout_ms`", &format!("{TIMEOUT:?}"));
        let answer = request.send().await.map_err(explain)?;
        let status = answer.status();
        let responses = http::body(answer, LONGEST).await.map_err(explain)?.ok_or("the response is too long")?;
        let response: Result<Response, _> = serde_json::from_slice(&responses);
        response.map(|response| response.payload).map_err(|_| format!("it responds with {status} and no JSON-RPC"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{CHAIN, Node, key};
    use crate::{Account, Call, Fees};

    #[tokio::test]
    async fn a_relays_tls_failure_is_explained() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/SECRET", listener.local_addr().unwrap());
        tokio::spawn(axum::serve(listener, axum::Router::new()).into_future());
        let broadcast = Broadcast::new(Node::start().await.rpc.clone(), &[url.into()]).unwrap();
        let (call, fees) = (Call::cancel(key().address()), Fees { max: 1, priority: 1 });
        let signed = Account::new(key(), CHAIN, []).sign_call(0, &call, fees, 0).unwrap();
        let error = broadcast.send(&[&signed]).await.remove(0).unwrap_err().to_string();
        assert!(error.contains("write http://") && !error.contains("SECRET"), "{error}");
    }
}
