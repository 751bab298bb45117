//! Requests to an operator's route `/feeds/ID`, and to the APIs that values come from.

use std::time::Duration;

use anyhow::{Context, bail};
use ditto_host::Untrusted;
use ditto_workflow::feeds::{Feed, Held, Missing, Value, only};

use crate::chain::http::{Endpoint, MAX_BODY, Response};

pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);
/// Most characters that are shown of an operator's refusal.
const MAX_REASON: usize = 300;

/// Whether an error quotes the response's body.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ErrorBody {
    Show,
    /// An API may repeat its key there.
    Hide,
}

impl Endpoint {
    /// Sends a request, and returns the answer's text.
    pub(crate) async fn text(&self, body: Option<String>, error_body: ErrorBody) -> anyhow::Result<String> {
        let host = self.origin();
        let Response { status, body } = self.send(body).await?;
        let body = body.with_context(|| format!("{host} answers with more than {MAX_BODY} bytes"))?;
        let text = ditto_host::text::of(&body);
        if status.is_success() {
            return text.ok().with_context(|| format!("{host} answers with something other than text"));
        }
        let reason = Untrusted(text.unwrap_or_default().trim()).shortened(MAX_REASON);
        if error_body == ErrorBody::Show && !reason.is_empty() {
            bail!("{host} answers {status}: {reason}");
        }
        bail!("{host} answers {status}")
    }
}

/// One feed at one operator.
#[derive(Clone)]
pub(crate) struct Operator(Endpoint);

impl Operator {
    pub(crate) fn new(url: &str, feed: Feed<'_>) -> anyhow::Result<Self> {
        Ok(Self(Endpoint::new("--operator", url, TIMEOUT)?.below(&format!("feeds/{}", feed.id()))))
    }

    pub(crate) async fn held(&self) -> anyhow::Result<Held> {
        let text = self.0.text(None, ErrorBody::Show).await.context("--operator")?;
        serde_json::from_str(&text)
            .ok()
            .context("--operator: it answers something else; is it an operator's `authors.listen`?")
    }

    /// The verified value for the operator's last slot, or why it has none. It fails if the operator does not answer.
    pub(crate) async fn current(&self, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Result<Value, Missing>> {
        Ok(only(self.held().await?.current.iter().filter_map(|bytes| feed.verify(chain_id, bytes).ok())))
    }

    pub(crate) async fn deliver(&self, value: &Value) -> anyhow::Result<()> {
        self.0.text(Some(value.bytes.to_string()), ErrorBody::Show).await.map(drop).context("--operator")
    }
}

/// A feed's value at the operator with this URL.
pub(crate) async fn current_value(url: &str, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Value> {
    let current = Operator::new(url, feed)?.current(feed, chain_id).await?;
    current.with_context(|| format!("feed `{}`", feed.name))
}
