//! Checks that an endpoint accepts a subscription to new blocks, at the URLs that a running node would try.

use std::time::Duration;

use alloy::transports::http::reqwest::{self, StatusCode, header};
use ditto_chain::{ChainConfig, RpcUrl, http};
use ditto_service::doctor::Findings;
use futures::future::select_ok;
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::Role;

use super::SECTION;

const WHAT: &str = "subscription";
/// Enough to connect and subscribe at an endpoint that is 500 ms away.
const TIMEOUT: Duration = Duration::from_secs(4);
/// RFC 6455 wants any 16 bytes in base64.
const HANDSHAKE_KEY: &str = "ZGl0dG8gbmV3IGhlYWRzIQ==";

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("{0}")]
    Connection(String),
    #[error("it answers with {0} instead of a WebSocket")]
    Status(StatusCode),
    #[error("it refuses `eth_subscribe`")]
    Refused,
    #[error("it does not answer")]
    Silent,
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        if error.is_timeout() { Self::Silent } else { Self::Connection(http::explain(error)) }
    }
}

/// Returns whether a subscription works.
pub(super) async fn examine(findings: &mut Findings, id: u64, chain: &ChainConfig) -> bool {
    let urls = chain.ws.as_ref().unwrap_or(&chain.rpc);
    let polling = format!("Polling adds up to {} ms", chain.poll_ms);
    if urls.is_empty() {
        findings.ok(SECTION, WHAT, format!("`chains.{id}.ws` turns it off. {polling}"));
        return false;
    }
    let tries = urls.iter().map(|url| {
        Box::pin(async move {
            let result = tokio::time::timeout(TIMEOUT, subscribe(url)).await.unwrap_or(Err(Failure::Silent));
            result.map(|()| url).map_err(|cause| (url, cause))
        })
    });
    match select_ok(tries).await {
        Ok((url, _)) => {
            findings.ok(SECTION, WHAT, format!("{url} accepts a subscription to new blocks"));
            true
        }
        Err((url, cause)) => {
            let fix = format!(
                "Write a WebSocket URL in `chains.{id}.ws`. geth and reth need `--ws`, and then listen on port 8546. \
                 For Infura, use wss:// and replace /v3/ with /ws/v3/."
            );
            findings.warn(SECTION, WHAT, format!("{url}: {cause}. {polling}"), fix);
            false
        }
    }
}

async fn subscribe(url: &RpcUrl) -> Result<(), Failure> {
    let url = url.expose();
    let url = url.strip_prefix("ws").map_or_else(|| url.to_owned(), |rest| format!("http{rest}"));
    let builder = http::builder(TIMEOUT).http1_only();
    let client = if url.starts_with("http:") { builder.tls_certs_only([]) } else { builder }.build()?;
    let request = client.get(url).header(header::CONNECTION, "upgrade").header(header::UPGRADE, "websocket");
    let request = request.header(header::SEC_WEBSOCKET_VERSION, "13").header(header::SEC_WEBSOCKET_KEY, HANDSHAKE_KEY);
    let response = request.send().await?;
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(Failure::Status(response.status()));
    }
    let mut socket = WebSocketStream::from_raw_socket(response.upgrade().await?, Role::Client, None).await;
    let request = json!({ "jsonrpc": "2.0", "id": 1, "method": "eth_subscribe", "params": ["newHeads"] });
    socket.send(Message::text(request.to_string())).await.map_err(|_| Failure::Silent)?;
    while let Some(Ok(message)) = socket.next().await {
        if let Message::Text(text) = message {
            let answer: Value = serde_json::from_str(&text).unwrap_or_default();
            return if answer["result"].is_string() { Ok(()) } else { Err(Failure::Refused) };
        }
    }
    Err(Failure::Silent)
}
