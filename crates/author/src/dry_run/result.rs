//! The result of a dry run.

use alloy::primitives::B256;
use ditto_evaluator::{Code, Diagnostic, Item};
use ditto_host::Untrusted;
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Outcome;
use serde::Serialize;

use crate::chain::holding::Holding;
use crate::chain::run_report::{CallReport, ChainBlock, Problem, ReadReport, Used};
use crate::chain::saved_state::StateChange;
use crate::dry_run::calls::{self, CheckedCalls};
use crate::model::manifest::Manifest;
use crate::model::outcome;

/// The result of a run.
#[derive(Debug, Serialize)]
pub(crate) struct DryRun {
    pub workflow: String,
    /// keccak256 of the code that ran, or of the declared calls in their published form.
    pub code_hash: B256,
    /// Whether the calls are declared, so that no script ran.
    pub declared: bool,
    /// The engine that ran it. Operators with another engine produce other proofs.
    pub engine_id: B256,
    /// The blocks at which the chains were read.
    pub blocks: Vec<ChainBlock>,
    /// `ctx.slot`; 0 when the manifest has no `[network]`.
    pub slot: u64,
    /// `ctx.timestamp`.
    pub timestamp_ms: u64,
    #[serde(serialize_with = "outcome::name")]
    pub outcome: Outcome,
    /// Whether a run with nothing to do discards its events.
    pub discards: bool,
    /// The state before and after the run, if the workflow keeps one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<StateChange>,
    /// The problem and its fix, if the run failed.
    pub problem: Option<Problem>,
    /// The calls that the run returned.
    pub calls: Vec<CallReport>,
    /// The reads, in the order of the requests.
    pub reads: Vec<ReadReport>,
    /// The lines that the run logged.
    pub logs: Vec<String>,
    /// Resources that the run used.
    pub used: Used,
    /// Limits on these resources.
    pub limits: Limits,
    /// The limits that the chain enforces for the workflow's session, as text.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub session_limits: Vec<String>,
    #[serde(flatten)]
    pub checked: CheckedCalls,
    /// Whether each trigger holds now.
    pub triggers: Vec<Holding>,
    /// How operators watch it while it is idle, as text.
    pub watching: Vec<String>,
    /// What operators would execute, but is probably unintended. An error is a definite mistake, which `publish` refuses.
    #[serde(skip)]
    pub warnings: Vec<Diagnostic>,
    /// The open items, if the script returned a list.
    #[serde(skip)]
    pub items: Vec<Item>,
    /// Whether the machine or an endpoint has left a part of the result unknown.
    #[serde(skip)]
    pub is_incomplete: bool,
    /// The error that has prevented a check for risks.
    #[serde(skip)]
    pub failed_check: Option<String>,
}

impl DryRun {
    /// Whether operators would send its first operation.
    pub(crate) fn is_accepted(&self) -> bool {
        self.problem.is_none() && self.checked.problems.is_empty()
    }

    pub(crate) fn has_warning(&self, code: Code) -> bool {
        self.warnings.iter().any(|warning| warning.code == code)
    }

    pub(crate) fn mistakes(&self) -> impl Iterator<Item = &Diagnostic> {
        self.warnings.iter().filter(|warning| warning.is_error())
    }

    /// The reasons for which operators would not execute the run.
    pub(crate) fn problems(&self) -> Vec<Diagnostic> {
        let failure = self.problem.as_ref().map(|problem| {
            let message = Untrusted(&problem.message).multiline();
            match problem.line {
                Some(line) => {
                    Code::ScriptFails.error(format!("a run fails in line {line}: {message}")).with("line", line)
                }
                None => Code::ScriptFails.error(format!("a run fails: {message}")),
            }
        });
        failure.into_iter().chain(self.checked.problems.iter().cloned()).collect()
    }

    fn all_warnings(&self) -> impl Iterator<Item = Diagnostic> {
        let broken = self.triggers.iter().filter(|trigger| trigger.is_broken).map(Holding::as_warning);
        self.warnings.iter().cloned().chain(broken)
    }

    /// The problems and the warnings, for JSON.
    pub(crate) fn diagnostics(&self) -> Vec<Diagnostic> {
        self.problems().into_iter().chain(self.all_warnings()).collect()
    }

    /// What an author should know before publishing.
    pub(crate) fn before_publishing(&self, manifest: &Manifest) -> Vec<Diagnostic> {
        let refusal = match &self.problem {
            Some(problem) => Some(calls::refusal_warning(manifest, Code::ScriptFails, &problem.message, false)),
            None => self.checked.refusal_warning(manifest, !self.items.is_empty()),
        };
        self.all_warnings().chain(self.failed_check.as_ref().map(calls::failed_check)).chain(refusal).collect()
    }
}
