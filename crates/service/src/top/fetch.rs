//! Reads the `/status` of a running binary.

use std::error::Error;
use std::time::Duration;

use alloy::transports::http::reqwest::{self, redirect};
use ditto_chain::RpcUrl;
use ditto_telemetry::status::Status;

/// Timeout of the request.
const TIMEOUT: Duration = Duration::from_secs(3);
/// More than 64 slots and a thousand peers need. The limit protects against other servers.
const MAX_BYTES: usize = 4 << 20;

/// Why there is no status. URLs are shown without their credentials.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// Not a URL.
    #[error("{0} is not an http URL; write for example http://127.0.0.1:9400")]
    NotAUrl(RpcUrl),
    /// Nothing answers.
    #[error(
        "nothing answers at {url}: {cause}. Is it running, and is that its `telemetry.listen`? `--url` names another address"
    )]
    Silent {
        url: RpcUrl,
        /// The system's error.
        cause: String,
    },
    /// Another program answers.
    #[error("what answers at {url} is neither ditto-operator nor ditto-aggregator: {cause}")]
    Stranger {
        url: RpcUrl,
        /// The problem with its response.
        cause: String,
    },
}

/// Sends one request.
///
/// # Errors
/// When nothing answers, or another program does.
pub async fn status(url: &RpcUrl) -> Result<Status, FetchError> {
    let silent = |error: reqwest::Error| FetchError::Silent { url: url.clone(), cause: innermost_cause(&error) };
    let unknown_server = |cause: String| FetchError::Stranger { url: url.clone(), cause };
    let mut status_url: reqwest::Url = url.expose().parse().map_err(|_| FetchError::NotAUrl(url.clone()))?;
    if !matches!(status_url.scheme(), "http" | "https") {
        return Err(FetchError::NotAUrl(url.clone()));
    }
    let path = format!("{}/status", status_url.path().trim_end_matches('/'));
    status_url.set_path(&path);
    // A proxy from the environment is meant for external addresses; this one is local.
    let client = reqwest::Client::builder().timeout(TIMEOUT).redirect(redirect::Policy::none()).no_proxy();
    // Plain HTTP must work on a machine without CA certificates.
    let client = if status_url.scheme() == "http" { client.tls_certs_only([]) } else { client };
    let mut answer = client.build().map_err(silent)?.get(status_url).send().await.map_err(silent)?;
    if !answer.status().is_success() {
        return Err(unknown_server(format!("it answers {}", answer.status())));
    }
    let mut bytes = Vec::new();
    while let Some(chunk) = answer.chunk().await.map_err(silent)? {
        if bytes.len() + chunk.len() > MAX_BYTES {
            return Err(unknown_server(format!("its status has more than {MAX_BYTES} bytes")));
        }
        bytes.extend_from_slice(&chunk);
    }
    let status: Status = serde_json::from_slice(&bytes).map_err(|error| unknown_server(error.to_string()))?;
    if status.binary.starts_with("ditto-") {
        Ok(status)
    } else {
        Err(unknown_server("its status names no binary of ours".into()))
    }
}

/// The innermost cause: the outer ones repeat the URL, which may contain a credential.
fn innermost_cause(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return format!("no answer within {} s", TIMEOUT.as_secs());
    }
    let mut innermost = error.source();
    while let Some(source) = innermost.and_then(Error::source) {
        innermost = Some(source);
    }
    innermost.map_or_else(|| "the request failed".to_owned(), ToString::to_string)
}
