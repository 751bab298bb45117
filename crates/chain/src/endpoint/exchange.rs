//! Sends a body of requests, and turns the answer into replies or a fault.

use std::sync::atomic::Ordering;
use std::time::Duration;

use alloy::transports::http::reqwest::{self, StatusCode, header};

use super::quoting::{quote, without_credentials};
use super::unbatched::{Form, may_concern_form};
use super::{Endpoint, Fault, Transport, fault};
use crate::Request;
use crate::wire::http;
use crate::wire::jsonrpc::{self, Refusal, Reply};
use crate::wire::node_error::Kind;
use crate::wire::refused::InParts;

/// If a connection is closed on fewer requests than this, the batch size is not the reason.
const MIN_OVERSIZED_BATCH: usize = 50;

impl Endpoint {
    /// Sends requests and returns the replies. If there are more than the endpoint accepts at once, which the
    /// checks around a single request may cause, it sends several batches.
    pub(super) async fn exchange(&self, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let most = self.batch_limit();
        if requests.len() <= most {
            return self.exchange_at_once(requests).await;
        }
        let mut replies = Vec::with_capacity(requests.len());
        for part in requests.chunks(most) {
            replies.extend(self.exchange_at_once(part).await?);
        }
        Ok(replies)
    }

    pub(super) async fn exchange_as(&self, form: Form, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let first = self.ids.fetch_add(requests.len() as u64, Ordering::Relaxed);
        let body = jsonrpc::body(requests, first).map_err(|error| Fault::Garbled(error.to_string()))?;
        let body = match form {
            Form::Array => body,
            Form::Object => body.trim_matches(['[', ']']).to_owned(),
        };
        self.meters.bytes.increment(body.len() as u64);
        let (status, answer) = match &self.transport {
            Transport::Http(http) => self.post(http, body, requests.len()).await?,
            Transport::Mock(chain) => {
                let answer = chain.answer(&self.url, body).await;
                (StatusCode::OK, answer.map_err(|cause| Fault::Unreachable(cause, None))?)
            }
        };
        self.meters.bytes.increment(answer.len() as u64);
        match jsonrpc::replies(&answer, first, requests.len()) {
            Ok(mut replies) => {
                for reply in &mut replies {
                    if let Reply::Error(error) = reply {
                        error.message = without_credentials(&error.message, &self.url);
                    }
                }
                Ok(replies)
            }
            Err(Refusal::InParts(InParts::TooLong)) => Err(Fault::TooLarge),
            Err(Refusal::InParts(InParts::TooMany(reported_limit))) => {
                self.lower_batch_limit(requests.len(), reported_limit);
                Err(Fault::TooMany)
            }
            // Some endpoints send JSON-RPC errors with an HTTP status, others only the status.
            Err(Refusal::Garbled(_)) if !status.is_success() => Err(Fault::status(status, &answer, &self.url)),
            Err(Refusal::Garbled(_)) if fault::is_web_page(&answer) => Err(Fault::WebPage),
            Err(Refusal::Garbled(cause)) => Err(Fault::Garbled(quote(&cause, &self.url))),
            Err(Refusal::Error(error)) if error.kind == Kind::RateLimit => Err(Fault::Limited(None)),
            Err(Refusal::Error(error)) => Err(Fault::Refused {
                cause: quote(&format!("{} {}", error.code, error.message), &self.url),
                may_concern_form: may_concern_form(&error),
            }),
        }
    }

    /// Posts a body with this many requests, and reads the answer.
    async fn post(
        &self,
        http: &reqwest::Client,
        body: String,
        requests: usize,
    ) -> Result<(StatusCode, Vec<u8>), Fault> {
        let sent = http.post(self.url.clone()).header(header::CONTENT_TYPE, "application/json").body(body).send();
        let mut response = match sent.await {
            Ok(response) => response,
            Err(error) => {
                // Older releases of Erigon report a batch that is too large in this way.
                if requests > MIN_OVERSIZED_BATCH
                    && http::root_cause(&error).contains("closed before message completed")
                {
                    self.lower_batch_limit(requests, None);
                    return Err(Fault::TooMany);
                }
                return Err(Fault::unreachable(error));
            }
        };
        let status = response.status();
        let wait =
            response.headers().get(header::RETRY_AFTER).and_then(|value| value.to_str().ok()?.trim().parse().ok());
        let wait = wait.map(Duration::from_secs);
        if status == StatusCode::TOO_MANY_REQUESTS || (status == StatusCode::SERVICE_UNAVAILABLE && wait.is_some()) {
            return Err(Fault::Limited(wait));
        }
        if status == StatusCode::PAYLOAD_TOO_LARGE {
            return Err(Fault::TooLarge);
        }
        let mut answer = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(Fault::unreachable)? {
            if answer.len() + chunk.len() > self.limits.response_bytes {
                return Err(Fault::TooLarge);
            }
            answer.extend_from_slice(&chunk);
        }
        Ok((status, answer))
    }

    /// Lowers the batch limit after a batch of this size was refused. `reported_limit` comes from the endpoint.
    pub(super) fn lower_batch_limit(&self, asked: usize, reported_limit: Option<usize>) {
        let most = reported_limit.filter(|most| (1..asked).contains(most)).unwrap_or(asked / 2).max(1);
        if self.batch_limit.fetch_min(most, Ordering::Relaxed) > most {
            tracing::warn!(
                chain = self.chain,
                endpoint = self.name,
                most,
                "an endpoint accepts only smaller batches than configured; sending it smaller ones from now on"
            );
        }
    }
}
