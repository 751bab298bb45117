//! Posts the messages of `workflow watch` to a webhook.

use std::time::Duration;

use ditto_host::Untrusted;
use http::StatusCode;
use serde_json::{Value, json};

use crate::chain::http::Endpoint;

const TIMEOUT: Duration = Duration::from_secs(10);
/// Discord accepts 2,000 characters, the least of the usual chat services.
const MAX_CHARS: usize = 2_000;

const NOTICE: &str = "The webhook rejected a message of `workflow watch`. The command's output has its text.";

/// Why a message was not delivered.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Undelivered {
    /// The webhook refuses this message, and would refuse it again.
    #[error("{0}")]
    Rejected(String),
    /// The webhook accepts no messages now.
    #[error("{0}")]
    Unavailable(String),
}

pub(crate) struct Webhook(Endpoint);

impl Webhook {
    pub(crate) fn new(url: &str) -> anyhow::Result<Self> {
        let mut endpoint = Endpoint::new("--webhook", url, TIMEOUT)?;
        endpoint.headers.insert("content-type", "application/json".parse()?);
        Ok(Self(endpoint))
    }

    /// Posts `fields` with the text. A rejected text is replaced by a notice, because sending it again would hold back
    /// all later messages. A webhook that rejects the notice too is misconfigured, and the message is not lost.
    pub(crate) async fn send(&self, text: &str, fields: Value) -> Result<(), Undelivered> {
        match self.post(text, fields.clone()).await {
            Err(Undelivered::Rejected(_)) => self.post(NOTICE, fields).await,
            result => result,
        }
    }

    async fn post(&self, text: &str, mut fields: Value) -> Result<(), Undelivered> {
        // Parts of the text are a contract's or a script's words. Slack reads `text`, and Discord reads `content`.
        let text = Untrusted(text);
        fields["text"] = json!(shortened(&text.slack()));
        fields["mrkdwn"] = json!(false);
        fields["content"] = json!(shortened(&text.discord()));
        fields["allowed_mentions"] = json!({ "parse": [] });
        // Most services have a password in the path.
        let shown = self.0.origin();
        let answer = self.0.send(Some(fields.to_string())).await;
        match answer.map_err(|error| Undelivered::Unavailable(error.to_string()))?.status {
            status if status.is_success() => Ok(()),
            status @ (StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE | StatusCode::UNPROCESSABLE_ENTITY) => {
                Err(Undelivered::Rejected(format!("{shown} answers {status}")))
            }
            status => Err(Undelivered::Unavailable(format!("{shown} answers {status}"))),
        }
    }
}

/// Cuts a text to [`MAX_CHARS`]. It counts UTF-16 units, as the strictest services do.
fn shortened(text: &str) -> String {
    if text.encode_utf16().count() <= MAX_CHARS {
        return text.to_owned();
    }
    let mut units = 0;
    let fits = |char: &char| {
        units += char.len_utf16();
        units < MAX_CHARS
    };
    text.chars().take_while(fits).chain(['…']).collect()
}
