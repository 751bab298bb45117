//! The HTTP server for metrics, health and status.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Json};
use axum::routing::get;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::{Metrics, Readiness, TelemetryConfig, TelemetryError};
use crate::http_server::serve_http;

/// Builds the response of `/status`.
pub type StatusFn = Arc<dyn Fn() -> Value + Send + Sync>;

/// How often histograms are processed when no scraper does it.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);
/// Longest time that open requests may delay the shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// The running server. Dropping it stops it immediately.
pub struct Serving {
    address: SocketAddr,
    stopping: CancellationToken,
    server: AbortOnDropHandle<()>,
    _upkeep: AbortOnDropHandle<()>,
}

#[derive(Clone)]
struct Sources {
    metrics: Metrics,
    readiness: Readiness,
    status: StatusFn,
}

/// Starts the server.
///
/// # Errors
/// When it cannot listen on the address.
pub async fn serve(
    config: &TelemetryConfig,
    metrics: Metrics,
    readiness: Readiness,
    status: StatusFn,
) -> Result<Serving, TelemetryError> {
    let bind_error = |cause| TelemetryError::Bind { listen: config.listen, cause };
    let listener = TcpListener::bind(config.listen).await.map_err(bind_error)?;
    let address = listener.local_addr().map_err(bind_error)?;
    tracing::info!(%address, "serving metrics, health and status");
    let router = Router::new()
        .route("/metrics", get(show_metrics))
        .route("/health/live", get(async || Json(json!({ "live": true }))))
        .route("/health/ready", get(show_ready))
        .route("/status", get(async |State(sources): State<Sources>| Json((sources.status)())))
        .with_state(Sources { metrics: metrics.clone(), readiness, status });
    let stopping = CancellationToken::new();
    let server = tokio::spawn(serve_http(listener, router, stopping.clone()));
    let upkeep = tokio::spawn(async move {
        let mut every = tokio::time::interval(UPKEEP_INTERVAL);
        loop {
            every.tick().await;
            metrics.upkeep();
        }
    });
    Ok(Serving { address, stopping, server: AbortOnDropHandle::new(server), _upkeep: AbortOnDropHandle::new(upkeep) })
}

impl Serving {
    /// The address on which it listens, with the actual port.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Stops accepting requests, finishes the open ones, and ends. Call it last in a shutdown, so that the metrics
    /// stay available while the pipeline drains.
    pub async fn shutdown(self) {
        self.stopping.cancel();
        if timeout(SHUTDOWN_TIMEOUT, self.server).await.is_err() {
            tracing::warn!("a telemetry request did not end in time and was cancelled");
        }
    }
}

async fn show_metrics(State(sources): State<Sources>) -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], sources.metrics.render())
}

async fn show_ready(State(sources): State<Sources>) -> impl IntoResponse {
    let report = sources.readiness.report();
    (if report.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, Json(report))
}
