//! `workflow feed --listen`: accepts the messages that a webhook posts.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use alloy::primitives::{B256, keccak256};
use anyhow::Context;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::routing::post;
use ditto_telemetry::serve_http;
use serde_json::value::RawValue;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::chain::http::MAX_BODY;
use crate::commands::feed::courier::{select, warn};
use crate::commands::feed::dispatch::Dispatcher;
use crate::commands::feed::queue::{Receipt, Refusal};
use crate::system::println;

/// The variable with the secret that senders must know.
const VARIABLE: &str = "FEED_WEBHOOK_TOKEN";
const MIN_TOKEN: usize = 16;
/// Headers that keep their value when a sender repeats a message: the IETF draft's, Standard Webhooks', and those of Svix,
/// GitHub and Shopify.
const KEYS: [&str; 5] = ["idempotency-key", "webhook-id", "svix-id", "x-github-delivery", "x-shopify-webhook-id"];

type Rejection = (StatusCode, String);

struct Webhook {
    dispatcher: Dispatcher,
    /// Hashes are compared, so that the time of a comparison reveals nothing.
    token: B256,
    id_pointer: Option<String>,
}

pub(super) async fn serve(
    listen: SocketAddr,
    dispatcher: Dispatcher,
    id_pointer: Option<String>,
) -> anyhow::Result<()> {
    let token = std::env::var(VARIABLE).ok().filter(|token| token.trim().len() >= MIN_TOKEN).with_context(|| {
        format!("--listen: every message gets signed, so senders need a secret: set {VARIABLE} to at least {MIN_TOKEN} characters")
    })?;
    let listener = TcpListener::bind(listen).await.with_context(|| format!("--listen: cannot listen on {listen}"))?;
    println!("listening on http://{}", listener.local_addr()?);
    let webhook = Arc::new(Webhook { dispatcher, token: keccak256(token.trim()), id_pointer });
    let router = Router::new().fallback(post(receive)).with_state(webhook.clone());
    tokio::spawn(serve_http(listener, router, CancellationToken::new()));
    webhook.dispatcher.run().await
}

async fn receive(State(webhook): State<Arc<Webhook>>, request: Request) -> Result<StatusCode, Rejection> {
    let Webhook { dispatcher, token, id_pointer } = &*webhook;
    let (head, body) = request.into_parts();
    let bearer = head.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    // Many services can only be given a URL.
    if ![bearer, head.uri.path().strip_prefix('/')].into_iter().flatten().any(|given| keccak256(given) == *token) {
        return Err((StatusCode::UNAUTHORIZED, "send `Authorization: Bearer TOKEN`, or post to /TOKEN".to_owned()));
    }
    let body = axum::body::to_bytes(body, MAX_BODY).await;
    let body = body.map_err(|_| (StatusCode::PAYLOAD_TOO_LARGE, format!("a message may have {MAX_BODY} bytes")))?;
    let invalid = |error: anyhow::Error| (StatusCode::BAD_REQUEST, format!("{error:#}"));
    let message = ditto_host::text::of(&body).context("the message").map_err(invalid)?;
    let text = dispatcher.signer.select(&message).map_err(invalid)?;
    let (receipt, has_id) = receipt(&head.headers, &message, &text, id_pointer.as_deref()).map_err(invalid)?;
    match dispatcher.accept(receipt, &text) {
        Ok(accepted) => answer(accepted, has_id).map_err(|(status, reason)| (status, reason.to_owned())),
        Err(error) => {
            warn(error);
            Err((StatusCode::SERVICE_UNAVAILABLE, "the message cannot be stored: try again later".to_owned()))
        }
    }
}

/// The receipt of a message whose selected part is `text`, and whether it has an id. With a pointer it must have one.
fn receipt(headers: &HeaderMap, message: &str, text: &str, pointer: Option<&str>) -> anyhow::Result<(Receipt, bool)> {
    let in_body = |pointer| select(message, pointer).filter(|id| !id.is_empty()).map(keccak256);
    let declared = match pointer {
        Some(pointer) => {
            Some(in_body(pointer).with_context(|| format!("--id-pointer: the message has no id at {pointer}"))?)
        }
        None => KEYS.iter().find_map(|name| headers.get(*name).filter(|id| !id.is_empty())).map(keccak256),
    };
    Ok(match (declared, in_body("/id")) {
        (Some(key), _) => (Receipt { key, text: content_hash(text)? }, true),
        // This may be the id of a subscription or a customer, so only the same body is a repeat.
        (None, Some(key)) => (Receipt { key, text: content_hash(message.trim())? }, true),
        (None, None) => (Receipt { key: keccak256(message.trim()), text: keccak256(text) }, false),
    })
}

/// Leaves out `pending_webhooks`, which Stripe changes between the deliveries of one event.
fn content_hash(text: &str) -> serde_json::Result<B256> {
    if let Ok(mut fields) = serde_json::from_str::<BTreeMap<String, &RawValue>>(text)
        && fields.remove("pending_webhooks").is_some()
    {
        return serde_json::to_vec(&fields).map(keccak256);
    }
    Ok(keccak256(text))
}

/// A message that may be a new one gets a 2xx status only if it is queued.
fn answer(accepted: Result<(), Refusal>, has_id: bool) -> Result<StatusCode, (StatusCode, &'static str)> {
    match accepted {
        Ok(()) => Ok(StatusCode::ACCEPTED),
        Err(Refusal::Repeat) if has_id => Ok(StatusCode::ACCEPTED),
        Err(Refusal::Repeat) => Err((
            StatusCode::CONFLICT,
            "the same message was accepted before. If this is a new one, give it an `id` or an `Idempotency-Key` header",
        )),
        Err(Refusal::OtherText) => Err((
            StatusCode::UNPROCESSABLE_ENTITY,
            "a message with this id and another text was accepted before. If this is a new one, give it an id of its own, \
             or name the field that has one with `--id-pointer`",
        )),
        Err(Refusal::Full) => Err((StatusCode::SERVICE_UNAVAILABLE, "the queue is full: try again later")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_is_at_the_pointer_or_in_a_header_or_in_the_body() {
        let message = r#"{"id": "event", "order": {"number": 12345678901234567890123}}"#;
        let id = |headers: &HeaderMap, message: &str, pointer: Option<&str>| {
            receipt(headers, message, message, pointer).map(|(receipt, has_id)| has_id.then_some(receipt.key))
        };
        let none = HeaderMap::new();
        let headers = HeaderMap::from_iter([("svix-id".parse().unwrap(), "header".parse().unwrap())]);
        let pointed = id(&headers, message, Some("/order/number")).unwrap();
        assert_eq!(pointed, Some(keccak256("12345678901234567890123")));
        assert_eq!(id(&headers, message, None).unwrap(), Some(keccak256("header")));
        assert_eq!(id(&none, message, None).unwrap(), Some(keccak256("event")));
        assert_eq!(id(&none, "BUY", None).unwrap(), None);
        assert!(id(&headers, message, Some("/missing")).is_err());
    }

    #[test]
    fn with_the_default_id_only_the_same_body_is_a_repeat() {
        let of = |month: u8, pending: u8, pointer| {
            let message = format!(r#"{{"id":"sub_1","month":{month},"amount":100,"pending_webhooks":{pending}}}"#);
            receipt(&HeaderMap::new(), &message, "100", pointer).unwrap().0
        };
        assert_eq!(of(1, 2, None), of(1, 1, None));
        assert_ne!(of(1, 1, None).text, of(2, 1, None).text);
        assert_eq!(of(1, 1, Some("/id")), of(2, 1, Some("/id")));
    }
}
