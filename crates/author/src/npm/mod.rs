//! The engine of the npm package `@ditto/workflow`: it bundles scripts, plans transactions and lists workflows with the
//! command line's code. The package's JavaScript only converts values, and talks to the wallet.
//!
//! Each invocation is one request and its result, as lines of JSON ([`channel`]). It runs in WebAssembly, or else in
//! `ditto-operator workflow engine`.

pub(crate) mod channel;
pub(crate) mod description;
mod funds;
mod list;
mod manifest;
mod owner;
mod planned;
mod publish;
mod wording;

use std::path::PathBuf;
use std::sync::Arc;

use alloy::primitives::Bytes;
use anyhow::Context;
use ditto_chain::{Header, RpcError};
use ditto_evaluator::Diagnostic;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use self::channel::Channel;
use self::description::Description;
use crate::chain::cache::Cache;
use crate::model::amount::Amount;
use crate::model::grant::{Grant, MANAGER};
use crate::model::manifest::{KeyError, ManifestError};
use crate::model::project::source_of;
use crate::send::risks::Refusal;

#[derive(Deserialize)]
struct Request {
    action: String,
    parameters: Value,
    /// For the actions that read the chain.
    network: Option<Value>,
    block: Option<Header>,
}

/// Answers a request, and returns the last line of the exchange: the result or the error.
pub async fn answer(request: &str, channel: Arc<Channel>) -> String {
    match act(request, channel).await {
        Ok(result) => json!({ "result": result }).to_string(),
        Err(error) => json!({ "error": describe_error(&error) }).to_string(),
    }
}

/// An error as the package throws it.
fn describe_error(error: &anyhow::Error) -> Value {
    let message = |problem: &Diagnostic| problem.clone().for_dapp().to_string();
    if let Some(error) = error.downcast_ref::<ManifestError>() {
        return json!({ "field": error.key, "message": error.problem });
    }
    if let Some(KeyError { key, problem }) = error.downcast_ref() {
        return json!({ "field": key, "message": message(problem) });
    }
    if let Some(refusal) = error.downcast_ref::<Refusal>() {
        let diagnostics = wording::for_dapp(refusal.findings.iter().cloned());
        let mut sentences = Vec::from_iter(diagnostics.iter().map(wording::sentence));
        sentences.extend(refusal.acceptable().map(|names| format!("If this is intended, pass `accept: {names:?}`.")));
        return json!({ "message": sentences.join(" "), "diagnostics": diagnostics });
    }
    let other = || ditto_host::terminal::with_causes(error);
    json!({
        "message": error.downcast_ref().map_or_else(other, message),
        "isEndpoint": matches!(error.downcast_ref(), Some(RpcError::Node { .. })),
    })
}

async fn act(request: &str, channel: Arc<Channel>) -> anyhow::Result<Value> {
    let Request { action, parameters, network, block } = serde_json::from_str(request)?;
    match action.as_str() {
        "bundle" => return bundle(&read::<PathBuf>("script", &parameters)?),
        "amount" => return Ok(json!(read::<Amount>("amount", &parameters)?)),
        "grant" => return grant(&read::<Bytes>("grant.context", &parameters)?),
        _ => {}
    }
    let description: Description = read("network", &network.unwrap_or_default())?;
    let prices = action == "list";
    let network = description.open(block.context("the request has no block")?.into(), prices, channel).await?;
    let _cache = Cache::open(&network);
    Ok(match action.as_str() {
        "publish" => json!(publish::plan(&network, &description, read("", &parameters)?).await?),
        "account" => json!(owner::account(&network, &description, read("", &parameters)?).await?),
        "deposit" => json!(owner::deposit(&network, read("", &parameters)?).await?),
        "withdraw" => json!(owner::withdraw(&network, read("", &parameters)?).await?),
        "send" => json!(funds::send(&network, read("", &parameters)?).await?),
        "close" => json!(funds::close(&network, read("", &parameters)?).await?),
        "endGrants" => json!(funds::end_grants(&network, read("", &parameters)?).await?),
        "revoke" => json!(owner::revoke(&network, read("", &parameters)?).await?),
        "pause" => json!(owner::pause(&network, read("", &parameters)?).await?),
        "resume" => json!(owner::resume(&network, read("", &parameters)?).await?),
        "cancel" => json!(owner::cancel(&network, read("", &parameters)?).await?),
        "list" => json!(list::workflows(&network.with_announced_editions().await?, read("", &parameters)?).await?),
        other => anyhow::bail!("this release has no action {other:?}"),
    })
}

/// Reads a value. An error names its key, below `prefix`.
fn read<T: DeserializeOwned>(prefix: &str, value: &Value) -> Result<T, ManifestError> {
    serde_path_to_error::deserialize(value).map_err(|error| {
        let path = error.path().to_string();
        let problem = error.inner().to_string();
        let missing = problem.strip_circumfix("missing field `", '`');
        let parts = [prefix, &path, missing.unwrap_or_default()].into_iter().filter(|part| !["", "."].contains(part));
        ManifestError::new(Vec::from_iter(parts).join("."), &problem)
    })
}

/// A script as it is published, and the first line of each file in it.
fn bundle(script: &std::path::Path) -> anyhow::Result<Value> {
    let bundle = source_of(script)?;
    let files = bundle.pieces.iter().map(|piece| json!({ "path": piece.path, "firstLine": piece.first_line }));
    Ok(json!({ "code": bundle.code, "files": Vec::from_iter(files) }))
}

/// Checks a wallet's answer to a request for a permission.
fn grant(context: &[u8]) -> anyhow::Result<Value> {
    let grant = Grant::read(context).map_err(|why| ManifestError::new("grant.context", why.to_string()))?;
    Ok(json!({
        "manager": MANAGER, "expiry": grant.expiry(), "start": grant.start(), "token": grant.token, "amount": Amount(grant.allowance),
        "periodSeconds": grant.period_seconds, "account": grant.delegation.delegate, "wallet": grant.delegation.delegator,
    }))
}
