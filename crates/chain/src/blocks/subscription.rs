//! Subscribes to `newHeads`, so that a new block is read as soon as the node has it.
//!
//! A notification's header counts only if it matches its hash. Otherwise the block is read by its number.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::U64;
use alloy::transports::http::reqwest::{StatusCode, Url, header};
use futures::{SinkExt, StreamExt};
use serde::Deserialize;
use serde_json::value::RawValue;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

use crate::blocks::head::{Head, RawHead};
use crate::wire::http;
use crate::{ChainConfig, Request, Rpc, RpcUrl};

const SUBSCRIBE: &str = r#"{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}"#;
/// RFC 6455 wants 16 random bytes in base64, to keep caches from answering. A constant suffices, because no cache could
/// answer the subscription that follows.
const HANDSHAKE_KEY: &str = "ZGl0dG8gbmV3IGhlYWRzIQ==";
/// Some nodes list a block's transaction hashes in the notification.
const MESSAGE_BYTES: usize = 4 << 20;
/// A connection without a message for this long is replaced: several blocks of the slowest chain.
const SILENCE: Duration = Duration::from_secs(60);
/// The pause before connecting again doubles between these, because many endpoints have no WebSockets at all.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(300);
/// Most notifications that wait. A poll finds the blocks of further ones.
pub(crate) const QUEUE: usize = 16;
/// Most announced blocks that are read at once: those of half a second on the fastest chain.
const CONCURRENT_READS: usize = 3;
/// Least time between two notifications: a tenth of the fastest chain's block time.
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

/// What a notification says about its block.
enum Announced {
    Header(Head),
    Number(u64),
    Nothing,
}

impl Announced {
    fn read(rpc: &Rpc, notification: &str) -> Self {
        #[derive(Deserialize)]
        struct Notification {
            params: Params,
        }
        #[derive(Deserialize)]
        struct Params {
            result: Box<RawValue>,
        }
        #[derive(Deserialize)]
        struct Numbered {
            number: U64,
        }
        let Ok(Notification { params }) = serde_json::from_str(notification) else { return Self::Nothing };
        rpc.headers.insert(&params.result);
        // The cache holds only headers that match their hashes.
        let verified = crate::wire::jsonrpc::block_hash(&params.result).and_then(|hash| rpc.headers.get(hash));
        if let Some(head) = verified.and_then(|header| serde_json::from_str::<RawHead>(header.json.get()).ok()) {
            return Self::Header(head.into());
        }
        serde_json::from_str(params.result.get()).map_or(Self::Nothing, |Numbered { number }| Self::Number(number.to()))
    }

    async fn head(self, rpc: &Rpc) -> Option<Head> {
        match self {
            Self::Header(head) => Some(head),
            Self::Number(number) => match rpc.ask_for::<RawHead>(Request::block(number)).await {
                Ok(head) => Some(head.into()),
                // The tracker then polls, and reports the error if it persists.
                Err(_) => None,
            },
            Self::Nothing => None,
        }
    }
}

/// Sends every new block to `heads`, for ever. `None` stands for a block that could not be read.
pub(crate) async fn follow(rpc: Arc<Rpc>, config: ChainConfig, heads: mpsc::Sender<Option<Head>>) {
    let (arrived, mut announced) = mpsc::channel::<Announced>(QUEUE);
    let announced = futures::stream::poll_fn(|task| announced.poll_recv(task));
    let mut read = announced.map(|block| block.head(&rpc)).buffered(CONCURRENT_READS);
    let forwarding = async {
        while let Some(head) = read.next().await
            && heads.send(head).await.is_ok()
        {}
    };
    tokio::join!(subscribe(&rpc, config, arrived), forwarding);
}

/// Keeps a subscription at the first endpoint that offers one.
async fn subscribe(rpc: &Rpc, config: ChainConfig, arrived: mpsc::Sender<Announced>) {
    // A reload may replace the endpoints.
    let current =
        || config.ws.clone().unwrap_or_else(|| rpc.endpoints().iter().map(|one| one.url.as_str().into()).collect());
    let chain = rpc.chain();
    let subscribed = metrics::gauge!("ditto_chain_subscribed", "chain" => chain.to_string());
    subscribed.set(0.0);
    let mut pause = FIRST_PAUSE;
    loop {
        for url in &current() {
            let on_block = |notification: &str| {
                subscribed.set(1.0);
                pause = FIRST_PAUSE;
                // If the queue is full, a poll finds the block.
                _ = arrived.try_send(Announced::read(rpc, notification));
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

async fn listen(url: &RpcUrl, patience: Duration, mut on_block: impl FnMut(&str) -> bool) -> Result<!, Ended> {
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
        let notification = timeout(SILENCE, next_text()).await.ok().flatten().ok_or(Ended::Silent)?;
        if !on_block(&notification) {
            return Err(Ended::Replaced);
        }
        sleep(SPACING).await;
    }
}
