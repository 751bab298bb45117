//! An account's workflows, as `listWorkflows` returns them.

use alloy::primitives::Address;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::options::for_script;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Deserialize;
use serde_json::{Value, json};

use super::wording::{for_dapp, sentence};
use crate::chain::cache::Cache;
use crate::chain::executions::Ended;
use crate::chain::grant::GrantStatus;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::session_id::SessionId;
use crate::chain::{index, inspect, moved};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::sentence::{self, Transfer};
use crate::model::tokens::Units;
use crate::status::summary::Summary;
use crate::status::{Finding, Report, Scope, listing};

/// The number of runs in a workflow's history: a year of monthly payments.
const HISTORY: usize = 12;

#[derive(Deserialize)]
pub(super) struct Listing {
    account: Address,
    /// Includes cancelled and replaced workflows.
    #[serde(default)]
    all: bool,
}

pub(super) async fn workflows(network: &Network, Listing { account, all }: Listing) -> anyhow::Result<Vec<Value>> {
    let _cache = Cache::open(network);
    let decoder = Decoder::standard();
    let mut published = index::published(network, account).await?;
    published.retain(|publication| all || !publication.cancelled);
    let reports = listing::reports(&Scope::new(network, &decoder), account, published, HISTORY, None).await?;
    let entries = reports.into_iter().map(|report| entry(network, &decoder, report));
    stream::iter(entries).buffered(inspect::CONCURRENCY).try_collect().await
}

async fn entry(network: &Network, decoder: &Decoder, mut report: Report) -> anyhow::Result<Value> {
    let mut summary = report.summary(network, decoder).await;
    let status = &report.status;
    let history = history(network, status, &mut summary).await;
    let diagnostics = for_dapp(report.findings.iter().map(Finding::diagnostic));
    // A dapp that shows only the hindrances must not pass an unchecked workflow as healthy.
    let unread = report
        .findings
        .iter()
        .filter(|found| matches!(found, Finding::Unread(_) | Finding::Unsupported(_) | Finding::UnknownLosses { .. }));
    let hindrances = for_dapp(report.hindrances().chain(unread).map(Finding::diagnostic));
    let hindrances = Vec::from_iter(hindrances.iter().map(sentence));
    let unconfirmed =
        report.findings.iter().filter(|found| matches!(found, Finding::Unconfirmed { .. })).count() as u64;
    let renewal = report.facts.due.as_ref().and_then(|due| due.renewal);
    let found = &status.found;
    let state = status.state;
    let args = serde_json::from_str(&for_script(&String::from_utf8_lossy(&found.workflow.args)));
    Ok(json!({
        "id": found.id,
        "name": Some(found.options().name).filter(|name| !name.is_empty()),
        "state": state,
        "successes": inspect::successes(network, status).await?.saturating_sub(unconfirmed),
        "args": args.ok().filter(Value::is_object).unwrap_or_else(|| json!({})),
        "codeHash": found.workflow.codeHash,
        "sessionKey": found.workflow.sessionKey,
        "validAfter": found.window().0,
        "validUntil": found.window().1,
        "description": summary.sentence,
        "payments": payments(if summary.is_certain { &summary.calls } else { &[] }, &summary.decoder.units),
        "next": next(network, status, renewal),
        "assessment": report.verdict.for_dapp(),
        "history": history,
        "runsLeft": report.runs_left().map(|runs| runs.saturating_to::<u32>()),
        "failing": report.is_failing(),
        "hindrances": hindrances,
        "diagnostics": diagnostics,
        "grant": status.grant.as_ref().map(grant),
    }))
}

/// The next scheduled time, or the `renewal` of the grant for which a due run waits.
fn next(network: &Network, status: &WorkflowStatus, renewal: Option<u64>) -> Option<u64> {
    let scheduled = status.found.due_dates().seconds(status.next(network, 1).first()?.at);
    Some(renewal.filter(|renewal| *renewal > network.block.timestamp).unwrap_or(scheduled))
}

/// The latest runs of all versions, newest first. Adds the units of their tokens and the steps' to the summary.
async fn history(network: &Network, status: &WorkflowStatus, summary: &mut Summary) -> Vec<Value> {
    let session = SessionId::from(&status.found.workflow);
    let runs = Vec::from_iter(status.executions.iter().chain(&status.earlier).take(HISTORY));
    // A curator can change the steps of one version, so its runs must be read.
    let has_fixed_steps = summary.is_certain && !summary.is_curated;
    let steps = has_fixed_steps.then_some(&summary.calls);
    let reads = runs.iter().map(async |run| match (&run.ended, steps) {
        (Ended::Succeeded, Some(steps)) if run.workflow == status.found.id => steps.clone(),
        // A run whose calls cannot be read is listed without payments.
        _ => moved::read_run(network, session, run, &status.continued)
            .await
            .unwrap_or_default()
            .confirmed_calls(session.account),
    });
    let calls = futures::future::join_all(reads).await;
    let tokens = Vec::from_iter(
        calls.iter().flatten().chain(&summary.calls).filter_map(|call| Transfer::from_call(call)?.token),
    );
    let units = &mut summary.decoder.units;
    units.learn(&network.rpc, network.block.hash, tokens).await;
    let described = runs.iter().zip(&calls).map(|(run, calls)| {
        json!({
            "at": run.at.unwrap_or(run.due),
            "outcome": run.ended,
            "transaction": run.transaction,
            "payments": payments(calls, units),
        })
    });
    described.collect()
}

fn payments(calls: &[Call], units: &Units) -> Vec<Value> {
    let transfers = calls.iter().filter_map(Transfer::from_call);
    let described = transfers.map(|Transfer { token, to, amount }| {
        json!({ "token": token, "to": to, "amount": Amount(amount), "text": sentence::amount(token, amount, units) })
    });
    described.collect()
}

fn grant(status: &GrantStatus) -> Value {
    let GrantStatus { state, wallet, token, left, grant, in_words, .. } = status;
    json!({
        "state": state, "wallet": wallet, "token": token, "left": Amount(*left), "allowance": Amount(grant.allowance),
        "periodSeconds": grant.period_seconds, "text": in_words,
    })
}
