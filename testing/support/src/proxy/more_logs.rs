//! Adds scripted logs to the node's own, because anvil cannot hold a million real ones.

use axum::body::Bytes;
use axum::http::StatusCode;
use serde_json::Value;

use super::batch::Batch;
use super::faults::LogSource;
use super::node::Node;

/// Extends the node's answer to `body` with the source's logs.
pub(super) async fn append(
    http: &reqwest::Client,
    source: &LogSource,
    body: &[u8],
    answer: Bytes,
) -> Result<Bytes, StatusCode> {
    if !String::from_utf8_lossy(body).contains(&source.topic) {
        return Ok(answer);
    }
    let server = Node { url: source.url.clone(), http: http.clone() };
    let requests = Batch::parse(body).ok_or(StatusCode::BAD_REQUEST)?;
    let mut answers = Batch::parse(&answer).ok_or(StatusCode::BAD_GATEWAY)?;
    let has_topic =
        |request: &&Value| request["method"] == "eth_getLogs" && request.to_string().contains(&source.topic);
    for answer in &mut answers.messages {
        let Some(request) = requests.counterpart(answer).filter(has_topic) else { continue };
        let Some(logs) = answer.get_mut("result").and_then(Value::as_array_mut) else { continue };
        let mut scripted = server.ask(request).await?;
        match scripted.get_mut("result").and_then(Value::as_array_mut) {
            Some(more) => logs.append(more),
            None => *answer = scripted,
        }
    }
    Ok(answers.to_body())
}
