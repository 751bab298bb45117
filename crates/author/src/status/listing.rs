//! The reports of an account's published workflows.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Recent;
use futures::{StreamExt, stream};

use crate::chain::cache::Cache;
use crate::chain::index::Publication;
use crate::chain::inspect::{self, WorkflowStatus};
use crate::chain::operator;
use crate::chain::published::{Registered, times};
use crate::model::session::ENDS_SOON;
use crate::model::state::State;
use crate::status::{Finding, Memory, Report, Scope};

/// For how many seconds a workflow that ended by itself stays in the list: a day.
pub(crate) const SHOWN_AFTER_END: u64 = 86_400;
/// The same if it has skipped or given up work. Its last run may wait for a week before it does that.
const SHOWN_AFTER_LOSS: u64 = 30 * SHOWN_AFTER_END;

impl Report {
    /// When it ended by itself, in Unix seconds, if that is known.
    pub(crate) fn ended(&self) -> Option<u64> {
        match self.status.state {
            State::Done => self.status.latest().map(|last| last.at.unwrap_or(last.due)),
            State::Expired => Some(self.status.found.window().1),
            _ => None,
        }
    }

    /// Whether it is still running, or ended by itself within this many seconds.
    fn is_recent(&self, now: u64, seconds: u64) -> bool {
        !self.status.state.is_over() || self.ended().is_some_and(|ended| now < ended.saturating_add(seconds))
    }

    /// Whether a list shows it by default: it runs, or its author may not know that it has ended, or what it has lost.
    pub(crate) fn is_of_interest(&self, now: u64) -> bool {
        self.is_recent(now, SHOWN_AFTER_END) || self.has_recent_losses(now)
    }

    pub(crate) fn has_recent_losses(&self, now: u64) -> bool {
        self.findings.iter().any(Finding::is_loss) && self.is_recent(now, SHOWN_AFTER_LOSS)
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

/// The reports of these publications of an account, each with its `last` executions. An operator's `recent` runs explain what
/// only a dry run could show otherwise.
pub(crate) async fn reports(
    scope: &Scope<'_>,
    account: Address,
    publications: Vec<Publication>,
    last: usize,
    recent: Option<&Recent>,
) -> anyhow::Result<Vec<Report>> {
    let _cache = Cache::open(scope.network);
    let statuses = inspect::all(scope.network, account, publications, last, scope.decoder).await?;
    let report = |status: WorkflowStatus| async move {
        let runs = recent.map_or_default(|recent| recent.of(status.found.id));
        Report::read(scope, status, operator::Report { runs, ..Default::default() }, &mut Memory::default()).await
    };
    let reports = Vec::from_iter(statuses.into_iter().map(report));
    Ok(stream::iter(reports).buffered(inspect::CONCURRENCY).collect().await)
}

/// The ended workflows whose sessions stay open although nothing needs them: for each session the latest.
pub(crate) fn left_open<'a>(
    all: impl DoubleEndedIterator<Item = (&'a Registered, State)> + Clone,
    now: u64,
) -> BTreeSet<WorkflowId> {
    let key = |found: &Registered| found.workflow.sessionKey;
    let mut seen_keys: BTreeSet<Address> =
        all.clone().filter(|(_, state)| !state.is_over()).map(|(found, _)| key(found)).collect();
    let open = |found: &Registered| found.opening(now).is_some_and(|opening| opening.outlasts(now + ENDS_SOON));
    let ended = all.rev().filter(|(found, _)| open(found) && seen_keys.insert(key(found)));
    ended.map(|(found, _)| found.id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{NOW, report, twice};
    use crate::status::Facts;

    #[test]
    fn a_workflow_that_ended_by_itself_is_shown_for_a_day() {
        let mut found = twice();
        found.workflow.validUntil = alloy::primitives::Uint::from(NOW - 60);
        let expired = report(found, Facts::default());
        assert!(expired.is_of_interest(NOW));
        assert!(!expired.is_of_interest(NOW - 60 + SHOWN_AFTER_END));
        let cancelled = report(Registered { cancelled: true, ..twice() }, Facts::default());
        assert!(!cancelled.is_of_interest(NOW), "its author did that");
        assert!(report(twice(), Facts::default()).is_of_interest(u64::MAX));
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
        let result_of =
            |all: &[(Registered, State)]| left_open(all.iter().map(|(found, state)| (found, *state)), 1_000);
        assert_eq!(result_of(&all), BTreeSet::from([2]), "workflow 4 still uses the other session");
        let closed = (Registered { session: None, ..of(5, 3) }, State::Cancelled);
        assert_eq!(result_of(&[closed]), BTreeSet::new());
    }

    #[test]
    fn executions_of_earlier_versions_are_shown_separately() {
        assert_eq!(executed(0, 1), "once as earlier versions");
        assert_eq!(executed(2, 0), "2 times");
    }
}
