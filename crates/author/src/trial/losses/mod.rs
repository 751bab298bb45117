//! Finds what a workflow has skipped or given up lately: items, events and due times.
//!
//! [`report`] has the results. [`search`] fills them from the latest runs, and [`events`] adds the events.

mod events;
mod report;
mod search;

pub(crate) use self::report::{Loss, Losses, RunSummary, retry_advice};
use crate::chain::nodes::RpcFlag;
use crate::trial::open_items::Naming;

/// A report usually covers the time since this many runs ago.
pub(crate) const RUNS: usize = 3;

/// How thoroughly a view searches.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    /// The search covers the time since this many runs ago.
    pub runs: usize,
    /// With endpoints the script runs, and expired events are reported only if it acts on them.
    pub nodes: Option<&'a [RpcFlag]>,
    /// Whether the view shows single items. The script then names the unhandled ones, and receipts confirm the others.
    pub names_items: bool,
    /// Whether the script is known to have had work at its latest due time.
    pub is_overdue: bool,
}

/// What to add to a loss's text about the names of its items.
fn naming_note(named: &Naming) -> String {
    match named {
        Err(unnamed) => format!(". {unnamed}"),
        Ok(open) if open.is_from_present => {
            ". The keys are from the script's present list, which may have changed since".to_owned()
        }
        Ok(_) => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use ditto_chain::RpcError;

    use super::*;
    use crate::chain::read_error::ReadError;

    #[test]
    fn a_failed_request_is_named_as_the_reason_for_unnamed_items() {
        let note = naming_note(&Err(anyhow::Error::from(ReadError::from(RpcError::Late { chain: 1 })).into()));
        assert!(note.ends_with("the search for them failed (the request waited too long)"), "{note}");
        let note = naming_note(&Err(anyhow::Error::from(ReadError::PrunedLogs).into()));
        assert!(note.ends_with("the search for them failed (the endpoint has pruned the logs)"), "{note}");
    }
}
