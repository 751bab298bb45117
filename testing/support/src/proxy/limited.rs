//! Puts a provider's limits around a proxy's hook.

use std::collections::HashMap;

use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};

use super::provider::Provider;
use super::{JSON, MAX_BODY_BYTES, Upstream};

/// The hook gets only the requests that the provider accepts.
pub(super) async fn answer<Answer: Future<Output = Response>>(
    provider: Provider,
    upstream: Upstream,
    body: Bytes,
    hook: impl FnOnce(Upstream, Bytes) -> Answer,
) -> Result<Response, StatusCode> {
    let control = upstream.control.clone();
    let mut screening = control.screen(&provider, &body).ok_or(StatusCode::BAD_REQUEST)?;
    let mut numbers = HashMap::new();
    for name in screening.block_names() {
        numbers.extend(upstream.node.number_of(&name).await?.map(|number| (name, number)));
    }
    screening.check_blocks(|name| numbers.get(name).copied());

    let mut answer = None;
    if let Some(passing) = screening.passing() {
        let response = hook(upstream, passing).await;
        if !response.status().is_success() {
            return Ok(response);
        }
        let body = axum::body::to_bytes(response.into_body(), MAX_BODY_BYTES).await;
        answer = Some(body.map_err(|_| StatusCode::BAD_GATEWAY)?);
    }
    let answer = screening.finish(answer);
    control.count(|counts| {
        counts.searched_blocks = counts.searched_blocks.saturating_add(screening.searched_blocks);
        for (limit, requests) in &screening.refused {
            *counts.refused.entry(*limit).or_default() += requests;
        }
    });
    Ok((screening.status, JSON, answer).into_response())
}
