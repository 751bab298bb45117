//! The ways in which a request to an endpoint fails.

use std::time::Duration;

use alloy::transports::http::reqwest::{self, StatusCode};

use crate::http;
use crate::obstacle::Obstacle;
use crate::request::RATE_LIMITED;

/// Why an endpoint gave no answers.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Fault {
    #[error("{0}")]
    Unreachable(String, Option<Obstacle>),
    /// With a hint, which may be empty.
    #[error("it answered HTTP {0}{1}")]
    Status(StatusCode, String),
    #[error("its answer is not JSON-RPC: {0}")]
    Garbled(String),
    #[error("its answer is not JSON-RPC: it is a web page; is the URL complete?")]
    WebPage,
    #[error("it refused the batch: {0}")]
    Refused(String),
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
            Self::Status(..) => 1,
            Self::Garbled(_) | Self::WebPage => 2,
            Self::Refused(_) => 3,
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

    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        match self {
            Self::Unreachable(_, obstacle) => *obstacle,
            Self::Status(status, _) if is_denied(*status) => Some(Obstacle::Denied),
            Self::WebPage => Some(Obstacle::WebPage),
            Self::Limited(_) => Some(Obstacle::RateLimit),
            _ => None,
        }
    }
}

/// Whether the endpoint refuses the client's credentials.
pub(super) fn is_denied(status: StatusCode) -> bool {
    matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN)
}
