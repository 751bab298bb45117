//! A summary of each of an account's published workflows.

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Recent;
use ditto_workflow::registry::REVERTS;
use futures::{StreamExt, stream};
use serde::Serialize;

use crate::chain::cache::Cache;
use crate::chain::headroom::is_above_transaction_cap;
use crate::chain::index::published;
use crate::chain::inspect::{self, WorkflowStatus};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::operator::Report;
use crate::chain::published::{Found, times};
use crate::chain::session_id::SessionId;
use crate::model::describe;
use crate::model::due_dates::DueDates;
use crate::model::session::ENDS_SOON;
use crate::model::state::State;
use crate::trial::assessment::{Memory, RunScript, Scope, Verdict, assess};
use crate::trial::attempt;
use crate::trial::losses::{self, Losses, Search};
use crate::trial::summary::Summary;

/// For how many seconds a workflow that ended by itself stays in the list: a day.
pub(crate) const SHOWN_AFTER_END: u64 = 86_400;
/// The same if it has skipped or given up work. Its last run may wait for a week before it does that.
const SHOWN_AFTER_LOSS: u64 = 30 * SHOWN_AFTER_END;
/// The number of workflows that are checked at the same time, unless their scripts run.
const CONCURRENCY: usize = 8;

/// A publication in the report.
#[derive(Debug, Serialize)]
pub(crate) struct Line {
    /// Its number.
    pub workflow: WorkflowId,
    /// Its author's name for it, if known.
    pub name: Option<String>,
    /// Its state.
    pub state: State,
    /// keccak256 of its code.
    pub code_hash: B256,
    /// Its triggers and limits as text.
    pub triggers: Vec<String>,
    /// The next due time in Unix seconds; `None` if a chain decides or the workflow has ended.
    pub next: Option<i64>,
    /// The last second of its validity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<u64>,
    /// The number of its executions.
    pub executed: u64,
    /// The number of executions by versions that it continues.
    pub executed_earlier: u64,
    /// When it ended by itself, in Unix seconds, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<u64>,
    /// The problems that prevent it from running.
    pub hindrances: Vec<String>,
    /// Whether it is active, but does not work.
    pub failing: bool,
    /// Whether its session is still open, although it has ended and no other workflow uses the session.
    pub session_left_open: bool,
}

/// A [`Line`], and what only its text form needs.
pub(crate) struct Entry {
    pub line: Line,
    pub verdict: Verdict,
    pub session_key: Address,
    /// The line's hindrances, and findings that prevent nothing.
    pub diagnostics: Vec<Diagnostic>,
    pub dates: DueDates,
    /// `None` for most that have ended.
    pub summary: Option<Summary>,
}

/// What a listing includes besides the assessment.
#[derive(Clone, Copy)]
pub(crate) enum View<'a> {
    Plain,
    /// Also dry-runs the active workflows.
    DryRun,
    /// Also describes ended workflows whose last run was within a day. An operator's runs replace the dry run, which
    /// visitors must not be able to start.
    Page(&'a Recent),
}

impl Entry {
    /// Whether it is active, and does not work or cannot be assessed.
    pub(crate) fn fails_check(&self) -> bool {
        self.line.state == State::Active && !self.verdict.passes()
    }

    /// What it has skipped, given up, or may not have paid.
    pub(crate) fn losses(&self) -> impl Iterator<Item = &Diagnostic> {
        self.diagnostics
            .iter()
            .filter(|found| matches!(found.code, Code::ItemsSkipped | Code::GivenUp | Code::Unconfirmed))
    }

    pub(crate) fn has_recent_losses(&self, now: u64) -> bool {
        let has_ended_lately = self.line.ended.is_some_and(|ended| now < ended.saturating_add(SHOWN_AFTER_LOSS));
        self.losses().next().is_some() && (has_ended_lately || !self.line.state.is_over())
    }
}

impl Line {
    /// Whether it is still running, or ended by itself so recently that its author may not know.
    pub(crate) fn is_of_interest(&self, now: u64) -> bool {
        !self.state.is_over() || self.ended.is_some_and(|ended| now < ended.saturating_add(SHOWN_AFTER_END))
    }
}

/// `2 times, and once as earlier versions`.
#[must_use]
pub(crate) fn executed(own: u64, earlier: u64) -> String {
    match (own, earlier) {
        (0, 0) => "never yet".to_owned(),
        (_, 0) => times(own),
        (0, _) => format!("{} as earlier versions", times(earlier)),
        _ => format!("{}, and {} as earlier versions", times(own), times(earlier)),
    }
}

pub(crate) async fn entries(
    network: &Network,
    account: Address,
    nearby: &Nearby,
    view: View<'_>,
) -> anyhow::Result<Vec<Entry>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let _cache = Cache::open(network);
    let published = published(rpc, contracts.registry, block, *first_block, account).await?;
    let statuses = inspect::all(network, account, published, REVERTS, &nearby.known).await?;
    let left_open = left_open(statuses.iter().map(|one| (&one.found, one.state)), block.timestamp);
    let checks = Vec::from_iter(statuses.into_iter().map(|status| entry(network, status, nearby, view, &left_open)));
    Ok(stream::iter(checks).buffered(if matches!(view, View::DryRun) { 1 } else { CONCURRENCY }).collect().await)
}

async fn entry(
    network: &Network,
    mut status: WorkflowStatus,
    nearby: &Nearby,
    view: View<'_>,
    left_open: &BTreeSet<WorkflowId>,
) -> Entry {
    let runs_script = matches!(view, View::DryRun);
    let script = runs_script.then_some(attempt::for_assessment as RunScript);
    let mut report = Report::default();
    if let View::Page(recent) = view {
        report.runs = recent.of(status.found.id);
    }
    if !report.problems().is_empty() {
        report.explain(network, status.found.id, SessionId::from(&status.found.workflow), &nearby.known).await;
    }
    let scope = Scope { script, reported: &report.problems(), ..Scope::new(network, &nearby.known) };
    let assessment = assess(&scope, &status, &mut Memory::default()).await;
    assessment.add_all_to(&mut status);
    let capped = status.headroom(network).and_then(|headroom| headroom.transaction_cap());
    status.diagnostics.extend(capped.filter(is_above_transaction_cap));
    // The version that replaced it reports its losses.
    if status.state != State::Cancelled {
        let is_overdue = assessment.overdue.is_some();
        let search = Search { runs: losses::RUNS, nodes: runs_script.then_some(&[]), names_items: false, is_overdue };
        let losses = Box::pin(Losses::read(network, &status, &nearby.known, search)).await;
        status.diagnostics.extend(losses.diagnostics(status.found.id));
    }
    let mut summary = assessment.summary;
    let ran_lately = status.latest().is_some_and(|last| network.block.timestamp < last.due + SHOWN_AFTER_END);
    if matches!(view, View::Page(_)) && ran_lately && matches!(status.state, State::Done | State::Expired) {
        summary = Some(Summary::read(network, &status, &nearby.known).await);
    }
    let session_left_open = left_open.contains(&status.found.id);
    let session_key = status.found.workflow.sessionKey;
    let dates = status.found.due_dates();
    let diagnostics = status.diagnostics.clone();
    let line = Line { session_left_open, ..line(network, status, nearby) };
    Entry { line, verdict: assessment.verdict, session_key, diagnostics, dates, summary }
}

/// The ended workflows whose sessions stay open although nothing needs them: for each session the latest.
pub(crate) fn left_open<'a>(
    all: impl DoubleEndedIterator<Item = (&'a Found, State)> + Clone,
    now: u64,
) -> BTreeSet<WorkflowId> {
    let key = |found: &Found| found.workflow.sessionKey;
    let mut seen_keys: BTreeSet<Address> =
        all.clone().filter(|(_, state)| !state.is_over()).map(|(found, _)| key(found)).collect();
    let open = |found: &Found| found.opening(now).is_some_and(|opening| opening.outlasts(now + ENDS_SOON));
    let ended = all.rev().filter(|(found, _)| open(found) && seen_keys.insert(key(found)));
    ended.map(|(found, _)| found.id).collect()
}

pub(crate) fn line(network: &Network, status: WorkflowStatus, nearby: &Nearby) -> Line {
    let next = status.next(network, 1);
    let ended = match status.state {
        State::Done => status.latest().map(|last| last.at.unwrap_or(last.due)),
        State::Expired => Some(status.found.window().1),
        _ => None,
    };
    let failing = status.is_failing();
    let WorkflowStatus { found, state, executed, executed_earlier, hindrances, .. } = status;
    Line {
        workflow: found.id,
        name: nearby.name(&found),
        state,
        code_hash: found.workflow.codeHash,
        triggers: describe::with_feeds(describe::all_published(&found.workflow, &nearby.known), &found.options()),
        next: next.first().map(|next| next.at),
        valid_until: Some(found.window().1).filter(|until| *until != 0),
        executed,
        executed_earlier,
        ended,
        failing,
        hindrances,
        session_left_open: false,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::fixtures::twice;

    pub(crate) fn line(state: State, ended: Option<u64>) -> Line {
        Line {
            workflow: 1,
            name: None,
            state,
            code_hash: B256::ZERO,
            triggers: Vec::new(),
            next: None,
            valid_until: None,
            executed: 1,
            executed_earlier: 0,
            ended,
            hindrances: Vec::new(),
            failing: false,
            session_left_open: false,
        }
    }

    #[test]
    fn a_workflow_that_ended_by_itself_is_shown_for_a_day() {
        let now = 1_000_000;
        assert!(line(State::Done, Some(now - 60)).is_of_interest(now));
        assert!(!line(State::Done, Some(now - SHOWN_AFTER_END)).is_of_interest(now));
        assert!(!line(State::Cancelled, None).is_of_interest(now), "its author did that");
        assert!(line(State::Paused, None).is_of_interest(now));
    }

    #[test]
    fn a_session_that_nothing_uses_any_more_is_named_once() {
        let of = |id, key: u8| {
            let mut found = twice();
            (found.id, found.workflow.sessionKey) = (id, Address::repeat_byte(key));
            found
        };
        let all =
            [(of(1, 1), State::Cancelled), (of(2, 1), State::Done), (of(3, 2), State::Done), (of(4, 2), State::Active)];
        let result_of = |all: &[(Found, State)]| left_open(all.iter().map(|(found, state)| (found, *state)), 1_000);
        assert_eq!(result_of(&all), BTreeSet::from([2]), "workflow 4 still uses the other session");
        let closed = (Found { session: None, ..of(5, 3) }, State::Cancelled);
        assert_eq!(result_of(&[closed]), BTreeSet::new());
    }

    #[test]
    fn executions_of_earlier_versions_are_shown_separately() {
        assert_eq!(executed(0, 1), "once as earlier versions");
        assert_eq!(executed(2, 0), "2 times");
    }
}
