//! The route `/feeds/ID` of the server for authors.
//!
//! A `POST` delivers a value's bytes in hexadecimal. A `GET` returns the operator's `time`, the `current` values for
//! that time, and the `last` value.
//!
//! | Status | Meaning |
//! |---|---|
//! | 204 | The value is stored. |
//! | 400, 413 | It is invalid, expired, or over 4,096 bytes. |
//! | 404 | No published workflow declares the feed. |
//! | 409 | Its period overlaps another value's. |
//! | 429 | The feed gets more than one new value per second after a burst of 16, or has more than 64 stored. |
//! | 503 | The operator is starting, or gets over 256 deliveries per second from all clients. |
//!
//! The limits behind status 429 are lower once the workflow's payer has used its share of the operator's `[feeds]`
//! limits.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use alloy::hex;
use alloy::primitives::B256;
use axum::extract::rejection::StringRejection;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use ditto_daemon::stage::{Deadline, Outbox};
use ditto_protocol::task::MAX_INPUT_BYTES;
use ditto_workflow::feeds::Held;
use tokio::sync::{Semaphore, oneshot};

use crate::feeds::{Feeds, Refusal};
use crate::pipeline::messages::ValueInput;

/// Hexadecimal digits, with room for `0x` and white space.
const MAX_BODY: usize = 2 * MAX_INPUT_BYTES + 16;
/// Anybody may deliver, so only this many requests are verified per [`PERIOD`]. That leaves room for gossip and proposals.
const REQUESTS_PER_PERIOD: usize = 64;
const PERIOD: Duration = Duration::from_millis(250);

type Failure = (StatusCode, String);

/// Connects the server, which starts first, with the pipeline.
pub struct Deliveries {
    pipeline: OnceLock<(Arc<Feeds>, Outbox<ValueInput>)>,
    requests: Arc<Semaphore>,
}

impl Default for Deliveries {
    fn default() -> Self {
        Self { pipeline: OnceLock::new(), requests: Arc::new(Semaphore::new(REQUESTS_PER_PERIOD)) }
    }
}

impl Deliveries {
    /// The routes to serve.
    pub fn routes(self: Arc<Self>) -> Router {
        Router::new()
            .route("/feeds/{id}", get(held).post(deliver))
            .layer(DefaultBodyLimit::max(MAX_BODY))
            .with_state(self)
    }

    pub(crate) fn connect(&self, feeds: Arc<Feeds>, stage: &Outbox<ValueInput>) {
        self.pipeline.get_or_init(|| (feeds, stage.feedback()));
    }
}

async fn held(State(deliveries): State<Arc<Deliveries>>, Path(feed): Path<B256>) -> Result<Json<Held>, Failure> {
    let (feeds, _) = deliveries.pipeline.get().ok_or_else(busy)?;
    feeds.held(feed).map(Json).ok_or_else(|| refused(&Refusal::Undeclared))
}

async fn deliver(
    State(deliveries): State<Arc<Deliveries>>,
    Path(feed): Path<B256>,
    body: Result<String, StringRejection>,
) -> Result<StatusCode, Failure> {
    let malformed =
        |status| (status, format!("send the signed value in hexadecimal; it may have {MAX_INPUT_BYTES} bytes"));
    let body = body.map_err(|rejection| malformed(rejection.status()))?;
    let bytes =
        hex::decode(body.trim_start_matches('\u{feff}').trim()).map_err(|_| malformed(StatusCode::BAD_REQUEST))?;
    let (_, stage) = deliveries.pipeline.get().ok_or_else(busy)?;
    let permit = deliveries.requests.clone().try_acquire_owned().map_err(|_| busy())?;
    tokio::spawn(async move {
        tokio::time::sleep(PERIOD).await;
        drop(permit);
    });
    let (reply, answer) = oneshot::channel();
    stage.offer_now(ValueInput::Delivered { feed, bytes, reply }, Deadline::none());
    // A stage whose queue is full drops the reply's sender.
    let result = answer.await.map_err(|_| busy())?;
    let added = result.map_err(|refusal| refused(&refusal))?;
    if added.conflicts {
        let why =
            "another signed value's period overlaps this one's, and neither is used there: sign in one place only";
        return Err((StatusCode::CONFLICT, why.to_owned()));
    }
    Ok(StatusCode::NO_CONTENT)
}

fn busy() -> Failure {
    (StatusCode::SERVICE_UNAVAILABLE, "the operator is starting or busy: try again later".to_owned())
}

fn refused(refusal: &Refusal) -> Failure {
    let status = match refusal {
        Refusal::Undeclared => StatusCode::NOT_FOUND,
        Refusal::Invalid(_) | Refusal::OutOfTime => StatusCode::BAD_REQUEST,
        Refusal::Limited => StatusCode::TOO_MANY_REQUESTS,
    };
    (status, refusal.to_string())
}
