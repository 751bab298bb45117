//! Delivers the watcher's messages, and saves what it has reported.
//!
//! If the webhook answers with 400, 413 or 422, a short notice is sent instead. After any other failure, the message is
//! sent again.

use std::collections::VecDeque;
use std::path::Path;

use anyhow::Context;
use ditto_evaluator::{Code, Diagnostic, Severity};
use ditto_host::terminal::{BAD, GOOD};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::chain::governance;
use crate::chain::webhook::Webhook;
use crate::model::trouble::{Message, Open};
use crate::system::{self, eprintln, println};

/// Maximum number of messages that wait for an unavailable webhook. The oldest are dropped first.
const WAITING: usize = 200;

/// The state that survives a restart.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct SavedState {
    pub open: Open,
    #[serde(default)]
    pub governance: governance::Reported,
    /// Messages that are not delivered yet.
    pub waiting: VecDeque<Notification>,
}

/// A message, with the codes of the diagnostics behind it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Notification {
    #[serde(flatten)]
    pub message: Message,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    codes: Vec<String>,
}

/// Adds the codes of the findings that need attention to all messages but recoveries.
pub(super) fn notifications(
    messages: impl IntoIterator<Item = Message>,
    diagnostics: &[Diagnostic],
) -> Vec<Notification> {
    let codes = diagnostics.iter().filter(|found| found.severity > Severity::Note).map(|found| found.code);
    let mut distinct = Vec::new();
    for code in codes {
        if !distinct.contains(&code) {
            distinct.push(code);
        }
    }
    with_codes(messages, &distinct)
}

pub(super) fn with_codes(messages: impl IntoIterator<Item = Message>, codes: &[Code]) -> Vec<Notification> {
    let notification = |message: Message| {
        let codes = if message.trouble.is_some() { codes } else { &[] };
        Notification { codes: codes.iter().map(|code| code.name().to_owned()).collect(), message }
    };
    messages.into_iter().map(notification).collect()
}

/// Prints new messages and sends them to the webhook. If the webhook fails, the next check tries again.
pub(super) async fn deliver(webhook: Option<&Webhook>, waiting: &mut VecDeque<Notification>) {
    while let Some(Notification { message, codes }) = waiting.front() {
        let fields =
            json!({ "workflow": message.workflow, "trouble": message.trouble, "vault": message.vault, "codes": codes });
        if let Some(webhook) = webhook
            && let Err(error) = webhook.send(&message.text, fields).await
        {
            eprintln!(
                "{BAD}the webhook refused the message{BAD:#}; the next check tries again: {error}: {}",
                message.text
            );
            break;
        }
        let style = if message.trouble.is_some() { BAD } else { GOOD };
        println!("{style}{}{style:#}", message.text);
        waiting.pop_front();
    }
    let excess = waiting.len().saturating_sub(WAITING);
    for dropped in waiting.drain(..excess) {
        eprintln!("{BAD}dropped, because more than {WAITING} messages wait{BAD:#}: {}", dropped.message.text);
    }
}

/// The state grows with the number of watched workflows.
const MAX_STATE_BYTES: u64 = 64 << 20;

pub(super) fn read(path: &Path) -> anyhow::Result<SavedState> {
    match system::read_limited(path, MAX_STATE_BYTES) {
        Ok(bytes) => serde_json::from_slice(&bytes)
            .with_context(|| format!("--state: {} is not a file of this command", path.display())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(SavedState::default()),
        Err(error) => Err(error).with_context(|| format!("--state: cannot read {}", path.display())),
    }
}

/// Replaces the file atomically, so that a crash leaves no partial file.
pub(super) fn write(path: &Path, state: &SavedState) -> anyhow::Result<()> {
    system::replace(path, &serde_json::to_vec(state)?).context("--state")
}

/// These tests need real time, because a webhook's timeout is fixed.
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod real_time {
    use axum::http::StatusCode;
    use axum::{Json, Router, routing};
    use serde_json::Value;
    use tokio::sync::mpsc::UnboundedReceiver;

    use super::*;

    /// A webhook, and the first four characters of each message that it accepts.
    async fn start() -> (Webhook, UnboundedReceiver<String>) {
        let (sender, accepted) = tokio::sync::mpsc::unbounded_channel();
        let answer = move |Json(body): Json<Value>| async move {
            match body["content"].as_str().unwrap() {
                "unavailable" => StatusCode::SERVICE_UNAVAILABLE,
                text if text == "rejected" || text.encode_utf16().count() > 2_000 => StatusCode::BAD_REQUEST,
                text => sender.send(text.chars().take(4).collect::<String>()).map(|()| StatusCode::OK).unwrap(),
            }
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let webhook = Webhook::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
        tokio::spawn(async move { axum::serve(listener, Router::new().route("/", routing::post(answer))).await });
        (webhook, accepted)
    }

    fn message(text: &str) -> Notification {
        serde_json::from_value(json!({ "text": text })).unwrap()
    }

    #[tokio::test]
    async fn messages_are_dropped_only_after_the_webhook_has_failed() {
        let (webhook, accepted) = start().await;
        let many = || (0..=WAITING).map(|number| message(&number.to_string()));
        let mut waiting = many().chain([message("unavailable")]).chain(many()).collect();
        deliver(Some(&webhook), &mut waiting).await;
        assert_eq!(accepted.len(), WAITING + 1);
        assert_eq!((waiting.len(), waiting[0].message.text.as_str()), (WAITING, "1"));
    }

    #[tokio::test]
    async fn a_rejected_or_long_message_does_not_hold_back_later_ones() {
        let (webhook, mut accepted) = start().await;
        let long = format!("long{}", "💥".repeat(3_000));
        let mut waiting = ["rejected", &long, "next", "unavailable", "last"].map(message).into();
        deliver(Some(&webhook), &mut waiting).await;
        assert_eq!(std::iter::from_fn(|| accepted.try_recv().ok()).collect::<Vec<_>>(), ["The ", "long", "next"]);
        assert_eq!(waiting.iter().map(|one| one.message.text.as_str()).collect::<Vec<_>>(), ["unavailable", "last"]);
    }
}
