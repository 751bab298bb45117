//! Asks an operator with reports for authors about a workflow's latest runs. The chain does not show why a run was
//! not executed.

use std::time::Duration;

use alloy::transports::http::reqwest::{self, redirect};
use anyhow::{Context, bail};
use ditto_protocol::task::WorkflowId;
use serde::Deserialize;

use ditto_workflow::history::recent::Run;

/// The longest time for the request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The largest accepted answer: eight runs, each with a reason.
const MOST: usize = 64 * 1024;

#[derive(Deserialize)]
struct RunsResponse {
    runs: Vec<Run>,
}

/// Requests the latest runs, newest first.
///
/// # Errors
/// When the operator does not answer, or has no reports for authors.
pub async fn runs(url: &str, workflow: WorkflowId) -> anyhow::Result<Vec<Run>> {
    let base: reqwest::Url = url.parse().ok().context("--operator: write an http(s) URL")?;
    let whole = format!("{}/workflows/{workflow}/runs", base.as_str().trim_end_matches('/'));
    let client = reqwest::Client::builder().timeout(TIMEOUT).redirect(redirect::Policy::none()).build()?;
    let answer = client.get(whole).send().await.map_err(|error| anyhow::anyhow!("{}", error.without_url()));
    let answer = answer.with_context(|| format!("--operator: {base} does not answer"))?;
    if !answer.status().is_success() {
        bail!("--operator: {base} answers {}: are its reports for authors on (`authors.listen`)?", answer.status());
    }
    let body = answer.bytes().await.ok().filter(|body| body.len() <= MOST);
    let told: Option<RunsResponse> = body.and_then(|body| serde_json::from_slice(&body).ok());
    Ok(told.with_context(|| format!("--operator: {base} answers something else: is it an operator?"))?.runs)
}
