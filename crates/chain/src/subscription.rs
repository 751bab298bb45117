//! Subscribes to `newHeads`, so that a new block is read as soon as the node has it.
//!
//! A notification only triggers a poll. Its content is ignored, so a subscription that is wrong or silent cannot
//! change a pin, and costs at most one polling interval.

use std::sync::Arc;
use std::time::Duration;

use alloy::transports::http::reqwest::{StatusCode, Url, header};
use futures::{SinkExt, StreamExt};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

use crate::{ChainConfig, Rpc, RpcUrl, http};

const SUBSCRIBE: &str = r#"{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}"#;
/// RFC 6455 wants 16 bytes in base64. They only keep caches from answering, and the subscription's answer shows that too.
const HANDSHAKE_KEY: &str = "ZGl0dG8gbmV3IGhlYWRzIQ==";
/// Some nodes list a block's transaction hashes in the notification.
const MESSAGE_BYTES: usize = 4 << 20;
/// A connection without a message for this long is replaced: several blocks of the slowest chain.
const SILENCE: Duration = Duration::from_secs(60);
/// The pause before connecting again doubles between these, because many endpoints have no WebSockets at all.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(300);
/// Least time between two polls that notifications trigger: a tenth of the fastest chain's block time.
const SPACING: Duration = Duration::from_millis(20);

/// Why a subscription ended. The URL is not part of it, because it may hold credentials.
#[derive(Debug, thiserror::Error)]
enum Ended {
    #[error("it is not a ws or wss URL")]
    Url,
    #[error("{0}")]
    Connection(String),
    #[error("it answers with {0} instead of a WebSocket")]
    Status(StatusCode),
    #[error("it refuses `eth_subscribe`")]
    Refused,
    #[error("it is silent or has closed the connection")]
    Silent,
    #[error("it is no longer configured")]
    Replaced,
}

/// Notifies `arrived` of every new block, for ever, by the first endpoint that has subscriptions.
pub(crate) async fn follow(rpc: Arc<Rpc>, config: ChainConfig, arrived: Arc<Notify>) {
    // A reload may replace the endpoints.
    let current =
        || config.ws.clone().unwrap_or_else(|| rpc.endpoints().iter().map(|one| one.url.as_str().into()).collect());
    let chain = rpc.chain();
    let subscribed = metrics::gauge!("ditto_chain_subscribed", "chain" => chain.to_string());
    subscribed.set(0.0);
    let mut pause = FIRST_PAUSE;
    loop {
        for url in &current() {
            let on_block = || {
                subscribed.set(1.0);
                pause = FIRST_PAUSE;
                arrived.notify_one();
                current().contains(url)
            };
            let Err(cause) = listen(url, Duration::from_millis(config.timeout_ms), on_block).await;
            subscribed.set(0.0);
            if config.ws.is_some() {
                tracing::warn!(chain, %url, %cause, "no subscription to new blocks at this `ws`; polling continues");
            } else {
                tracing::debug!(chain, %url, %cause, "no subscription to new blocks");
            }
        }
        sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

async fn listen(
    url: &RpcUrl,
    patience: Duration,
    mut on_block: impl FnMut() -> bool,
) -> Result<std::convert::Infallible, Ended> {
    let text = url.expose();
    let text = text.strip_prefix("ws").map_or_else(|| text.to_owned(), |rest| format!("http{rest}"));
    let url = text.parse::<Url>().ok().filter(|url| matches!(url.scheme(), "http" | "https")).ok_or(Ended::Url)?;
    let failed = |error| Ended::Connection(http::explain(error));
    let builder = http::builder(patience).http1_only();
    let client = if url.scheme() == "http" { builder.tls_certs_only([]) } else { builder }.build().map_err(failed)?;
    let request = client.get(url).header(header::CONNECTION, "upgrade").header(header::UPGRADE, "websocket");
    let request = request.header(header::SEC_WEBSOCKET_VERSION, "13").header(header::SEC_WEBSOCKET_KEY, HANDSHAKE_KEY);
    let response = request.send().await.map_err(failed)?;
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(Ended::Status(response.status()));
    }
    let limits = WebSocketConfig::default().max_message_size(Some(MESSAGE_BYTES)).max_frame_size(Some(MESSAGE_BYTES));
    let connection = response.upgrade().await.map_err(failed)?;
    let mut socket = WebSocketStream::from_raw_socket(connection, Role::Client, Some(limits)).await;
    socket.send(Message::text(SUBSCRIBE)).await.map_err(|_| Ended::Silent)?;

    let mut next_text = async || loop {
        if let Message::Text(text) = socket.next().await?.ok()? {
            return Some(text);
        }
    };
    let answer = timeout(patience, next_text()).await.ok().flatten().ok_or(Ended::Silent)?;
    if !serde_json::from_str::<serde_json::Value>(&answer).is_ok_and(|answer| answer["result"].is_string()) {
        return Err(Ended::Refused);
    }
    loop {
        timeout(SILENCE, next_text()).await.ok().flatten().ok_or(Ended::Silent)?;
        if !on_block() {
            return Err(Ended::Replaced);
        }
        sleep(SPACING).await;
    }
}
