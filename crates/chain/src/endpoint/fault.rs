//! The ways in which a request to an endpoint fails.

use std::time::Duration;

use alloy::transports::http::reqwest::{self, StatusCode, Url};

use super::quoting::quote;
use crate::wire::http;
use crate::wire::obstacle::Obstacle;
use crate::wire::request::RATE_LIMITED;

/// The body with which geth and its forks refuse a host name (`node/rpcstack.go`).
const INVALID_HOST: &[u8] = b"invalid host specified";

/// Why an endpoint gave no answers.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Fault {
    #[error("{0}")]
    Unreachable(String, Option<Obstacle>),
    /// `detail` has the endpoint's words and a hint, and may be empty.
    #[error("it answered HTTP {status}{detail}")]
    Status { status: StatusCode, detail: String, obstacle: Option<Obstacle> },
    #[error("its answer is not JSON-RPC: {0}")]
    Garbled(String),
    #[error("its answer is not JSON-RPC: it is a web page; is the URL complete?")]
    WebPage,
    /// If it `may_concern_form`, the endpoint may still answer a request that is not in a batch.
    #[error("it refused the batch: {cause}")]
    Refused { cause: String, may_concern_form: bool },
    #[error("some requests have no answer, or several")]
    Incomplete,
    #[error("{RATE_LIMITED}")]
    Limited(Option<Duration>),
    #[error("its answer is too long")]
    TooLarge,
    #[error("it is on chain {0}")]
    WrongChain(u64),
    #[error("batch cancelled: the endpoint answered newer requests first")]
    Overtaken,
    #[error("it does not accept batches of this size")]
    TooMany,
}

impl Fault {
    pub(super) const KINDS: [&str; 10] = [
        "unreachable",
        "status",
        "garbled",
        "refused",
        "incomplete",
        "limited",
        "too_large",
        "wrong_chain",
        "overtaken",
        "too_many",
    ];

    pub(super) fn kind(&self) -> usize {
        match self {
            Self::Unreachable(..) => 0,
            Self::Status { .. } => 1,
            Self::Garbled(_) | Self::WebPage => 2,
            Self::Refused { .. } => 3,
            Self::Incomplete => 4,
            Self::Limited(_) => 5,
            Self::TooLarge => 6,
            Self::WrongChain(_) => 7,
            Self::Overtaken => 8,
            Self::TooMany => 9,
        }
    }

    /// The fault of a request that got no response.
    pub(super) fn unreachable(error: reqwest::Error) -> Self {
        let obstacle = http::obstacle(&error);
        Self::Unreachable(http::explain(error), obstacle)
    }

    /// The fault of a response that has an error's status, and is not JSON-RPC.
    pub(super) fn status(status: StatusCode, body: &[u8], url: &Url) -> Self {
        let obstacle = match status {
            StatusCode::FORBIDDEN if body.starts_with(INVALID_HOST) => Some(Obstacle::HostName),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Some(Obstacle::Denied),
            _ => None,
        };
        let hint = match obstacle {
            Some(Obstacle::HostName) => Some("add the URL's host name to the node's `--http.vhosts`".to_owned()),
            Some(_) => http::proxy_of(url).or_else(|| Some("is the key in its URL right?".to_owned())),
            None => http::proxy_of(url),
        };
        let words = quote(&String::from_utf8_lossy(body), url);
        let mut detail = if words.is_empty() || is_web_page(body) { String::new() } else { format!(" ({words})") };
        detail.extend(hint.map(|hint| format!(": {hint}")));
        Self::Status { status, detail, obstacle }
    }

    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        match self {
            Self::Unreachable(_, obstacle) | Self::Status { obstacle, .. } => *obstacle,
            Self::WebPage => Some(Obstacle::WebPage),
            Self::Limited(_) => Some(Obstacle::RateLimit),
            _ => None,
        }
    }
}

pub(super) fn is_web_page(body: &[u8]) -> bool {
    body.trim_ascii_start().starts_with(b"<")
}
