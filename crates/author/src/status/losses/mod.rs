//! Finds what a workflow has skipped or given up lately: items, events and due times.
//!
//! [`report`] and [`loss`] have the results. [`search`] fills them from the latest runs, and [`events`] adds the events.

mod events;
pub(crate) mod loss;
mod report;
mod search;

pub(crate) use self::loss::{Loss, Lost};
pub(crate) use self::report::{Losses, RunSummary, retry_advice};
pub(crate) use self::search::LatestRuns;
use crate::chain::nodes::RpcFlag;
use crate::dry_run::script_run::Scripts;

/// A report usually covers the time since this many runs ago.
pub(crate) const RUNS: usize = 3;

/// How thoroughly a view searches.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    /// The search covers the time since this many runs ago.
    pub runs: usize,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// If the script can run, expired events are reported only if it acts on them.
    pub scripts: Option<Scripts<'a>>,
    /// Whether the view shows single items. The script then names the unhandled ones, and receipts confirm the others.
    pub names_items: bool,
    /// Whether the script is known to have had work at its latest due time.
    pub is_overdue: bool,
}
