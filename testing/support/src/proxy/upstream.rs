//! The node as a proxy's hook sees it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::body::Bytes;
use axum::http::StatusCode;

use super::control::Control;
use super::more_logs;
use super::node::Node;
use super::view::View;

/// The load balancer's backends, of which one lags.
const BACKENDS: u64 = 3;

/// The node behind a proxy.
#[derive(Clone)]
pub struct Upstream {
    pub(super) node: Node,
    pub(super) control: Control,
    forwarded: Arc<AtomicU64>,
}

impl Upstream {
    pub(super) fn new(node: Node, control: Control) -> Self {
        Self { node, control, forwarded: Arc::default() }
    }

    /// The node's answer to a JSON body, as the proxy's faults change it.
    pub async fn forward(&self, body: impl Into<Bytes>) -> Result<Bytes, StatusCode> {
        let body = body.into();
        let faults = self.control.faults();
        let mut answer = if faults.hides_data() {
            let lags = self.forwarded.fetch_add(1, Ordering::Relaxed).is_multiple_of(BACKENDS);
            View::new(&self.node, &faults, lags).await?.answer(&self.node, &body).await?
        } else {
            self.node.post(body.clone()).await?
        };
        if let Some(source) = &faults.more_logs {
            answer = more_logs::append(&self.node.http, source, &body, answer).await?;
        }
        if let Some(replacement) = &faults.replace {
            answer = String::from_utf8_lossy(&answer).replace(&replacement.from, &replacement.to).into();
        }
        Ok(answer)
    }
}
