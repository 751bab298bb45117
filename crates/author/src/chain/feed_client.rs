//! Requests to an operator's route `/feeds/ID`, and to the APIs that values come from.

use std::time::Duration;

use alloy::transports::http::reqwest::{Client, RequestBuilder, Url};
use anyhow::{Context, anyhow, bail, ensure};
use ditto_chain::http;
use ditto_workflow::feeds::{Feed, Held, Missing, Value, only};

const TIMEOUT: Duration = Duration::from_secs(5);
/// The largest answer or webhook message from which a value is taken.
pub(crate) const MAX_BODY: usize = 1 << 20;
/// Most characters that are shown of an operator's refusal.
const MAX_REASON: usize = 300;

/// A URL, which may contain a secret, and its client.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub url: Url,
    pub client: Client,
}

impl Endpoint {
    pub(crate) fn new(flag: &str, url: &str) -> anyhow::Result<Self> {
        let url = url.parse().ok().filter(|url: &Url| matches!(url.scheme(), "http" | "https"));
        let url = url.with_context(|| format!("{flag}: write an http(s) URL"))?;
        Ok(Self { client: http::client(&url, TIMEOUT)?, url })
    }

    /// The URL with a longer path.
    pub(crate) fn below(&self, path: &str) -> Url {
        let mut url = self.url.clone();
        url.set_path(&format!("{}/{path}", self.url.path().trim_end_matches('/')));
        url
    }

    /// Sends a request. `quotes`: whether to show the body of a refusal, in which an API may repeat its key.
    pub(crate) async fn text(&self, request: RequestBuilder, quotes: bool) -> anyhow::Result<String> {
        let host = self.url.origin().ascii_serialization();
        let failed = |error: alloy::transports::http::reqwest::Error| match error.is_timeout() {
            true => anyhow!("{host} does not answer within {TIMEOUT:?}"),
            false => anyhow!("{host} does not answer: {}", http::explain(error)),
        };
        let mut answer = request.send().await.map_err(failed)?;
        let mut body = Vec::new();
        while let Some(chunk) = answer.chunk().await.map_err(failed)? {
            ensure!(body.len() + chunk.len() <= MAX_BODY, "{host} answers with more than {MAX_BODY} bytes");
            body.extend_from_slice(&chunk);
        }
        let (status, text) = (answer.status(), ditto_core::text::of(&body));
        if status.is_success() {
            return text.ok().with_context(|| format!("{host} answers with something other than text"));
        }
        let reason: String = text.unwrap_or_default().chars().filter(|c| !c.is_control()).take(MAX_REASON).collect();
        ensure!(quotes && !reason.is_empty(), "{host} answers {status}");
        bail!("{host} answers {status}: {reason}")
    }
}

/// One feed at one operator.
#[derive(Clone)]
pub(crate) struct Operator(Endpoint);

impl Operator {
    pub(crate) fn new(url: &str, feed: Feed<'_>) -> anyhow::Result<Self> {
        let base = Endpoint::new("--operator", url)?;
        Ok(Self(Endpoint { url: base.below(&format!("feeds/{}", feed.id())), ..base }))
    }

    pub(crate) async fn held(&self) -> anyhow::Result<Held> {
        let text = self.0.text(self.0.client.get(self.0.url.clone()), true).await.context("--operator")?;
        serde_json::from_str(&text)
            .ok()
            .context("--operator: it answers something else; is it an operator's `authors.listen`?")
    }

    /// The verified value for the operator's last slot.
    pub(crate) async fn current(&self, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Result<Value, Missing>> {
        Ok(only(self.held().await?.current.iter().filter_map(|bytes| feed.verify(chain_id, bytes).ok())))
    }

    pub(crate) async fn deliver(&self, value: &Value) -> anyhow::Result<()> {
        let request = self.0.client.post(self.0.url.clone()).body(value.bytes.to_string());
        self.0.text(request, true).await.map(drop).context("--operator")
    }
}
