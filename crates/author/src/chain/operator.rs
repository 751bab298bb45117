//! Asks an operator with reports for authors about a workflow's latest runs. The chain does not show why a run was
//! not executed.

use std::time::Duration;

use alloy::primitives::{Address, U256};
use anyhow::{Context, bail};
use ditto_chain::bindings::validator_module::DittoValidatorModule::spentCall;
use ditto_chain::{LATEST, RpcError};
use ditto_evaluator::{Code, Diagnostic};
use ditto_host::Untrusted;
use ditto_protocol::task::{Region, Share, WorkflowId};
use ditto_workflow::history::recent::Run;
use serde::Deserialize;

use crate::chain::http::{Endpoint, Response};
use crate::chain::network::Network;
use crate::chain::session_id::SessionId;
use crate::chain::spent::executed;
use crate::model::decoder::Decoder;

/// A run's earlier operations are searched for in this many slots before the reported ones: one call's worth.
const PARTS_SLOTS: u64 = 100_000;
/// The longest time for the request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// After this many runs in a row that reached no block, the delay is a problem.
const STALLED: usize = 3;
/// The largest accepted answer: eight runs, each with a reason.
const MAX_REPORT_BYTES: usize = 64 * 1024;

/// An operator's report on a workflow.
#[derive(Default, Deserialize)]
pub(crate) struct Report {
    /// The latest runs, newest first.
    pub runs: Vec<Run>,
    /// The names of its readiness checks that fail. An operator of an early release does not report them.
    #[serde(default)]
    pub failing_checks: Vec<String>,
}

impl Report {
    /// Whether one of the reported runs may be the rest of a run with several operations.
    async fn has_parts(&self, network: &Network, account: Address, id: WorkflowId) -> bool {
        let slots = self.runs.iter().map(|run| run.slot);
        let Some((first, last)) = slots.clone().min().zip(slots.max()) else { return false };
        let since = first.saturating_sub(PARTS_SLOTS);
        executed(&[Region::Parts], network, account, id, since..=last).await.is_ok_and(|parts| !parts.is_empty())
    }

    /// Adds names to the reasons, and marks the operations that do not count as executions.
    pub(crate) async fn explain(&mut self, network: &Network, id: WorkflowId, session: SessionId, decoder: &Decoder) {
        // The further operations of a run do not count either, but they make calls.
        let has_parts = self.has_parts(network, session.account, id).await;
        for run in &mut self.runs {
            run.reason = run.reason.as_ref().map(|reason| decoder.with_names(reason));
            // If the chain cannot be read, the operator's own report stands.
            if run.state == "executed"
                && !has_parts
                && is_uncounted(network, session.account, id, run).await == Ok(true)
            {
                run.state = "nothing_to_do".into();
                run.reason = Some(
                    "its operation only discarded events, saved state or re-armed a crossing, which is no execution"
                        .into(),
                );
            }
        }
    }

    /// The reasons for which this operator does not execute the workflow.
    pub(crate) fn problems(&self) -> Vec<Diagnostic> {
        let checks = self
            .failing_checks
            .iter()
            .map(|check| format!("the operator is not ready: its check `{check}` fails{}", meaning(check)));
        // An attempt that is still in progress does not show that the previous one's problem is over.
        let last = self.runs.iter().find(|run| !matches!(run.state.as_str(), "running" | "not_run"));
        let refused = last.filter(|run| matches!(run.state.as_str(), "refused" | "deferred")).map(|run| {
            format!(
                "the operator {} its last run: {}",
                run.state,
                run.reason.as_deref().unwrap_or("no reason is recorded")
            )
        });
        let errors = checks.chain(refused).map(|text| Code::OperatorReport.error(Untrusted(text).to_string()));
        errors.chain(self.stall().map(|text| Code::OperatorReport.warning(Untrusted(text).to_string()))).collect()
    }

    /// Says that the latest runs reached no block. That proves nothing, because other operators may have run them.
    fn stall(&self) -> Option<String> {
        let ended = self.runs.iter().filter(|run| !matches!(run.state.as_str(), "running" | "ready"));
        let lost = Vec::from_iter(ended.take_while(|run| matches!(run.state.as_str(), "not_run" | "not_included")));
        if lost.len() < STALLED {
            return None;
        }
        Some(format!("this operator saw no result of its last {} runs: {}", lost.len(), lost[0].reason.as_deref()?))
    }
}

/// Whether the run's operation was idle or only discarded events. It reads the latest block, because the report may be
/// newer than the network's block.
async fn is_uncounted(network: &Network, account: Address, id: WorkflowId, run: &Run) -> Result<bool, RpcError> {
    let number = |share: Share| (U256::from(id) << 64) | U256::from(share.code(run.slot));
    let call =
        spentCall { accounts: vec![account; 2], sessionNonces: [Share::Discarded, Share::Idle].map(number).into() };
    Ok(network.rpc.view(network.contracts.validator_module, &call, LATEST).await?.contains(&true))
}

/// Operators publish only the names of checks, because their reasons can contain private addresses.
fn meaning(check: &str) -> &'static str {
    match check {
        "chain" => " (it cannot follow a chain, or does not have all published workflows)",
        "triggers" => " (it cannot evaluate events or conditions)",
        "trials" => " (all of its dry runs fail)",
        "rpc" | "endpoints" => " (its endpoints do not work)",
        "peers" | "alone" => " (it does not reach other operators)",
        "load" => " (it is overloaded)",
        _ => "",
    }
}

/// Requests an operator's report on a workflow.
///
/// # Errors
/// When the operator does not answer, or has no reports for authors.
pub(crate) async fn report(url: &str, workflow: WorkflowId) -> anyhow::Result<Report> {
    let endpoint = Endpoint::new("--operator", url, TIMEOUT)?.below(&format!("workflows/{workflow}/runs"));
    let base = endpoint.origin();
    let Response { status, body } = endpoint.send(None).await.context("--operator")?;
    if !status.is_success() {
        bail!("--operator: {base} answers {status}: are its reports for authors on (`authors.listen`)?");
    }
    let body = body.filter(|body| body.len() <= MAX_REPORT_BYTES);
    let response: Option<Report> = body.and_then(|body| serde_json::from_slice(&body).ok());
    response.with_context(|| format!("--operator: {base} answers something else: is it an operator?"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problems(states: &[&str], checks: &[&str]) -> Vec<String> {
        let run =
            |state: &&str| Run { slot: 1, attempt: 1, at: 1, state: (*state).into(), reason: Some("policy".into()) };
        let report = Report {
            runs: states.iter().map(run).collect(),
            failing_checks: checks.iter().map(|check| (*check).into()).collect(),
        };
        ditto_evaluator::rendered(&report.problems())
    }

    #[test]
    fn a_refusal_counts_until_a_later_run_works() {
        assert_eq!(problems(&["running", "refused"], &[]), ["the operator refused its last run: policy"]);
        assert!(problems(&["executed", "refused"], &[]).is_empty());
    }

    #[test]
    fn failing_checks_are_explained_without_control_characters() {
        let found = problems(&[], &["chain", "\x1b[2J"]);
        assert!(found[0].contains("all published workflows") && !found[1].contains('\x1b'), "{found:?}");
    }
}
