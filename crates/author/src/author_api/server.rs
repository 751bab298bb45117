//! The routes: `/workflows/ID/runs` for programs, and the optional web page.

use std::net::SocketAddr;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Extension, Path, State};
use axum::http::header;
use axum::response::{IntoResponse, Json};
use axum::routing::{get, post};
use ditto_daemon::health::Readiness;
use ditto_protocol::task::WorkflowId;
use ditto_telemetry::serve_http;
use serde_json::json;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::author_api::page;
pub use crate::author_api::page::Shown;

/// Enough for two addresses and the signature of a contract wallet.
const MAX_ACTION_BYTES: usize = 8 * 1024;

/// Serves until `stop`, and reports the names of the operator's failing readiness checks. Returns the address on which
/// it listens.
///
/// # Errors
/// When it cannot listen on the address.
pub async fn serve(
    listen: SocketAddr,
    shown: Shown,
    readiness: Readiness,
    more_routes: Router,
    stop: CancellationToken,
) -> std::io::Result<SocketAddr> {
    let listener = TcpListener::bind(listen).await?;
    let address = listener.local_addr()?;
    let mut router = Router::new().route("/workflows/{id}/runs", get(runs));
    if shown.pages.is_some() {
        router = router
            .route("/", get(page::home))
            .route("/workflow/{id}", get(page::workflow))
            .route("/account/{address}", get(page::account))
            .route("/action", post(page::action).layer(DefaultBodyLimit::max(MAX_ACTION_BYTES)))
            .route("/wallet.js", get(page::script))
            .route("/style.css", get(page::style));
    }
    let router = router.layer(Extension(readiness)).with_state(shown).merge(more_routes);
    tracing::info!(%address, "serving reports for authors");
    tokio::spawn(serve_http(listener, router, stop));
    Ok(address)
}

async fn runs(
    State(shown): State<Shown>,
    Extension(readiness): Extension<Readiness>,
    Path(id): Path<WorkflowId>,
) -> impl IntoResponse {
    let checks = readiness.report().checks.into_iter();
    let failing: Vec<String> = checks.filter(|(_, check)| !check.ready).map(|(name, _)| name).collect();
    let output = json!({ "workflow": id, "runs": shown.recent.of(id), "failing_checks": failing });
    // Any web page may request this data, because all of it is public.
    ([(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"), (header::CACHE_CONTROL, "no-store")], Json(output))
}
