//! Connects a client's WebSocket to the node's. The frames pass as bytes.

use std::time::Duration;

use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use hyper_util::rt::TokioIo;

use super::control::Control;
use super::link;
use super::node::Node;

/// Passes the handshake on, and then relays until either side closes.
pub(super) async fn open(node: &Node, control: Control, mut request: Request) -> Result<Response, StatusCode> {
    if control.faults().no_subscriptions {
        return Err(StatusCode::METHOD_NOT_ALLOWED);
    }
    let mut headers = request.headers().clone();
    headers.remove(header::HOST);
    let handshake = node.http.get(&node.url).headers(headers).send().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    if handshake.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(handshake.status());
    }
    let answer = (handshake.status(), handshake.headers().clone()).into_response();
    let far = handshake.upgrade().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    let near = hyper::upgrade::on(&mut request);
    tokio::spawn(async move {
        let Ok(near) = near.await else { return };
        let there = |bytes| {
            control.count(|counts| counts.request_bytes += bytes);
            control.faults().one_way()
        };
        let back = |bytes| {
            control.count(|counts| counts.answer_bytes += bytes);
            let faults = control.faults();
            faults.one_way() + Duration::from_millis(faults.announcement_delay_ms)
        };
        link::relay(TokioIo::new(near), far, there, back).await;
    });
    Ok(answer)
}
