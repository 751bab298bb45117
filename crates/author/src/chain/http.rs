//! HTTP requests to operators, webhooks and APIs. They follow no redirect, and no error shows a URL's path or credentials.

use std::time::Duration;

use anyhow::Context;
use http::{HeaderMap, StatusCode};
use url::Url;

/// The largest answer or webhook message that is read.
pub(crate) const MAX_BODY: usize = 1 << 20;

/// A URL, which may contain a secret, and its client.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub url: Url,
    pub headers: HeaderMap,
    timeout: Duration,
    #[cfg(not(target_family = "wasm"))]
    client: alloy::transports::http::reqwest::Client,
}

pub(crate) struct Response {
    pub status: StatusCode,
    /// `None` if it is longer than [`MAX_BODY`].
    pub body: Option<Vec<u8>>,
}

impl Endpoint {
    pub(crate) fn new(flag: &str, url: &str, timeout: Duration) -> anyhow::Result<Self> {
        let url = url.parse().ok().filter(|url: &Url| matches!(url.scheme(), "http" | "https"));
        let url = url.with_context(|| format!("{flag}: write an http(s) URL"))?;
        Ok(Self {
            #[cfg(not(target_family = "wasm"))]
            client: ditto_chain::http::client(&url, timeout)?,
            url,
            headers: HeaderMap::new(),
            timeout,
        })
    }

    /// The endpoint with a longer path.
    pub(crate) fn below(&self, path: &str) -> Self {
        let mut below = self.clone();
        below.url.set_path(&format!("{}/{path}", self.url.path().trim_end_matches('/')));
        below
    }

    /// Scheme, host and port, for messages.
    pub(crate) fn origin(&self) -> String {
        self.url.origin().ascii_serialization()
    }

    /// A POST with a body, and otherwise a GET.
    #[cfg(not(target_family = "wasm"))]
    pub(crate) async fn send(&self, body: Option<String>) -> anyhow::Result<Response> {
        let failed = |error: alloy::transports::http::reqwest::Error| {
            if error.is_timeout() {
                anyhow::anyhow!("{} does not answer within {:?}", self.origin(), self.timeout)
            } else {
                anyhow::anyhow!("{} does not answer: {}", self.origin(), ditto_chain::http::explain(error))
            }
        };
        let request = match body {
            Some(body) => self.client.post(self.url.clone()).body(body),
            None => self.client.get(self.url.clone()),
        };
        let answer = request.headers(self.headers.clone()).send().await.map_err(failed)?;
        Ok(Response { status: answer.status(), body: ditto_chain::http::body(answer, MAX_BODY).await.map_err(failed)? })
    }

    #[cfg(target_family = "wasm")]
    pub(crate) async fn send(&self, body: Option<String>) -> anyhow::Result<Response> {
        let headers = Vec::from_iter(self.headers.iter().map(|(name, value)| (name.as_str(), value.to_str().ok())));
        let request = serde_json::json!(["fetch", {
            "url": self.url.as_str(), "headers": headers, "body": body, "seconds": self.timeout.as_secs(), "most": MAX_BODY,
        }]);
        let answer = crate::system::host_task::<(u16, Option<alloy::primitives::Bytes>)>(request).await;
        let (status, body) = answer.map_err(|error| anyhow::anyhow!("{} does not answer: {error}", self.origin()))?;
        Ok(Response { status: status.try_into()?, body: body.map(Vec::from) })
    }
}
