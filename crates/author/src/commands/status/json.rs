//! A report as `workflow status --json` prints it.

use alloy::primitives::{Address, B256, U256};
use ditto_evaluator::Severity;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Run;
use serde::Serialize;

use crate::chain::executions::Execution;
use crate::chain::feed_status::FeedStatus;
use crate::chain::following::Following;
use crate::chain::grant::GrantStatus;
use crate::chain::inspect::{Next, WorkflowStatus};
use crate::chain::network::Network;
use crate::chain::sponsor::Sponsor;
use crate::model::amount::Amount;
use crate::model::outcome::Attempt;
use crate::model::state::State;
use crate::model::units::{digits, maybe_digits};
use crate::status::details::Details;
use crate::status::losses::Losses;
use crate::status::{Finding, Verdict};

/// Times are in Unix seconds.
#[derive(Serialize)]
pub(super) struct Status<'a> {
    pub workflow: WorkflowId,
    pub name: Option<String>,
    pub state: State,
    pub account: Address,
    pub code_hash: B256,
    session_key: Address,
    /// Whether the session is there, also if it is paused.
    pub session_open: bool,
    /// When it ends by itself, if it does.
    pub session_until: Option<u64>,
    /// Its triggers and limits, as text.
    pub triggers: Vec<String>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub feeds: &'a [FeedStatus],
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_after: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<u64>,
    /// The next dates, if the clock alone decides.
    pub next: Vec<Next>,
    pub executed: u64,
    pub executions: &'a [Execution],
    /// The executions by the versions that it continues. They count for `count` and `interval`.
    pub executed_earlier: u64,
    pub earlier_executions: &'a [Execution],
    /// The number of operations that only saved state, re-armed a crossing or discarded events.
    pub uncounted: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved_state: Option<&'a str>,
    /// Whether its crossing can fire, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub armed: Option<bool>,
    /// The run that is overdue, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub congestion: Option<&'a String>,
    hindrances: Vec<String>,
    #[serde(rename = "run")]
    pub attempt: Option<&'a Attempt>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tried: Option<&'a String>,
    /// An operator's report on its latest runs, newest first.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub runs: &'a [Run],
    /// That operator's failing readiness checks.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    failing_checks: &'a [String],
    /// Those that have no field of their own.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    #[serde(serialize_with = "digits")]
    pub deposit_wei: U256,
    #[serde(serialize_with = "digits")]
    pub balance_wei: U256,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Sponsor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follows: Option<&'a Following>,
    #[serde(serialize_with = "maybe_digits")]
    pub runs_left: Option<U256>,
    assessment: &'a Verdict,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grant: Option<&'a GrantStatus>,
    #[serde(flatten)]
    losses: &'a Losses,
    diagnostics: &'a [Finding],
    /// The highest base fee at which its funds suffice.
    #[serde(skip_serializing_if = "Option::is_none")]
    funded_base_fee_wei: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tip: Option<String>,
}

impl<'a> Status<'a> {
    pub(super) fn new(network: &Network, details: &'a Details, name: Option<String>) -> Self {
        let Details { report, decoder, follows, attempt, .. } = details;
        let status @ WorkflowStatus { found, .. } = &report.status;
        let (after, until) = found.window();
        let session = found.open_session(network.block.timestamp);
        let is_warning = |found: &&Finding| match found {
            Finding::Checked(found) => found.severity == Severity::Warning,
            other => matches!(other, Finding::Unconfirmed { .. }),
        };
        let congestion = |found: &'a Finding| if let Finding::Congestion(text) = found { Some(text) } else { None };
        let tip = found.options().tip_wei.filter(|_| !status.state.is_over());
        Self {
            workflow: found.id,
            name,
            state: status.state,
            account: found.workflow.account,
            code_hash: found.workflow.codeHash,
            session_key: found.workflow.sessionKey,
            session_open: session.is_some(),
            session_until: found.session_end(network.block.timestamp),
            triggers: found.describe_triggers(decoder),
            feeds: &report.facts.feeds,
            valid_after: (after != 0).then_some(after),
            valid_until: (until != 0).then_some(until),
            next: status.next(network, 3),
            executed: status.executed,
            executions: &status.executions,
            executed_earlier: status.executed_earlier,
            earlier_executions: &status.earlier,
            uncounted: status.uncounted.count,
            saved_state: report.facts.saved_state.as_deref(),
            armed: network.schedule.and(status.is_armed()),
            missed: report.overdue().map(|overdue| overdue.after_name().to_string()),
            congestion: report.findings.iter().find_map(congestion),
            hindrances: report.hindrances().map(ToString::to_string).collect(),
            attempt: attempt.as_ref().and_then(|attempt| attempt.as_ref().ok()),
            not_tried: attempt.as_ref().and_then(|attempt| attempt.as_ref().err()),
            runs: &report.operator.runs,
            failing_checks: &report.operator.failing_checks,
            warnings: report.findings.iter().filter(is_warning).map(ToString::to_string).collect(),
            deposit_wei: found.deposit,
            balance_wei: found.balance,
            paymaster: found.paymaster,
            follows: follows.as_ref(),
            runs_left: report.runs_left(),
            assessment: &report.verdict,
            grant: status.grant.as_ref(),
            losses: &report.losses,
            diagnostics: &report.findings,
            funded_base_fee_wei: report.headroom(network).map(|headroom| headroom.funded_base_fee().to_string()),
            tip: tip.map(|tip| format!("{} per gas in every run", Amount(U256::from(tip)))),
        }
    }
}
