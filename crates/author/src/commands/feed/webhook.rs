//! `workflow feed --listen`: signs the messages that a webhook posts.

use std::net::SocketAddr;
use std::sync::Arc;

use alloy::primitives::{B256, keccak256};
use anyhow::Context;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::routing::post;
use axum::{Json, Router};
use ditto_core::serve_http;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::chain::http::MAX_BODY;
use crate::commands::feed::answered::{Answer, Answered};
use crate::commands::feed::courier::{Backlog, Courier, Signer, warn};
use crate::system::println;

/// The variable with the secret that senders must know.
const VARIABLE: &str = "FEED_WEBHOOK_TOKEN";
const MIN_TOKEN: usize = 16;
/// Headers that keep their value when a sender repeats a message: the IETF draft's, Standard Webhooks', and those of Svix,
/// GitHub and Shopify.
const KEYS: [&str; 5] = ["idempotency-key", "webhook-id", "svix-id", "x-github-delivery", "x-shopify-webhook-id"];

struct Webhook {
    courier: Arc<Courier>,
    signer: Signer,
    /// Hashes are compared, so that the time of a comparison reveals nothing.
    token: B256,
    /// Held while a message is signed, so that a retry waits for the first attempt.
    answered: Mutex<Answered>,
}

pub(crate) async fn serve(listen: SocketAddr, courier: Arc<Courier>, signer: Signer) -> anyhow::Result<()> {
    let token = std::env::var(VARIABLE).ok().filter(|token| token.trim().len() >= MIN_TOKEN).with_context(|| {
        format!("--listen: every message gets signed, so senders need a secret: set {VARIABLE} to at least {MIN_TOKEN} characters")
    })?;
    let answered = Mutex::new(Answered::open(signer.record.with_added_extension("keys"))?);
    let listener = TcpListener::bind(listen).await.with_context(|| format!("--listen: cannot listen on {listen}"))?;
    println!("listening on http://{}", listener.local_addr()?);
    let webhook = Arc::new(Webhook { courier, signer, token: keccak256(token.trim()), answered });
    serve_http(listener, Router::new().fallback(post(receive)).with_state(webhook), CancellationToken::new()).await;
    Ok(())
}

async fn receive(
    State(webhook): State<Arc<Webhook>>,
    request: Request,
) -> Result<(StatusCode, Json<Value>), (StatusCode, String)> {
    let Webhook { courier, signer, token, answered } = &*webhook;
    let bearer =
        request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    // Many services can only be given a URL.
    if ![bearer, request.uri().path().strip_prefix('/')].into_iter().flatten().any(|given| keccak256(given) == *token) {
        return Err((StatusCode::UNAUTHORIZED, "send `Authorization: Bearer TOKEN`, or post to /TOKEN".to_owned()));
    }
    let key = KEYS.iter().find_map(|name| request.headers().get(*name).filter(|key| !key.is_empty())).map(keccak256);
    let body = axum::body::to_bytes(request.into_body(), MAX_BODY).await;
    let body = body.map_err(|_| (StatusCode::PAYLOAD_TOO_LARGE, format!("a message may have {MAX_BODY} bytes")))?;
    let text = ditto_core::text::of(&body).context("the message").and_then(|message| signer.select(&message));
    let text = text.map_err(|error| (StatusCode::BAD_REQUEST, format!("{error:#}")))?;
    let accepted = |from, until| (StatusCode::ACCEPTED, Json(json!({ "validFrom": from, "validUntil": until })));
    let mut answered = answered.lock().await;
    let hash = keccak256(&text);
    match key.and_then(|key| answered.get(key)) {
        Some(earlier) if earlier.text == hash => return Ok(accepted(earlier.from, earlier.until)),
        Some(_) => {
            return Err((StatusCode::UNPROCESSABLE_ENTITY, "another message had this idempotency key".to_owned()));
        }
        None => {}
    }
    let value = signer.sign(courier, text).await.map_err(|error| {
        let status =
            if error.is::<Backlog>() { StatusCode::TOO_MANY_REQUESTS } else { StatusCode::SERVICE_UNAVAILABLE };
        (status, format!("{error:#}"))
    })?;
    if let Some(key) = key {
        answered.add(Answer { key, text: hash, from: value.from, until: value.until }).unwrap_or_else(warn);
    }
    drop(answered);
    // It is signed, and will be delivered again. After an error, the sender's retry would trigger a second run.
    courier.deliver(&value).await.unwrap_or_else(warn);
    Ok(accepted(value.from, value.until))
}
