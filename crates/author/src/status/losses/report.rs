//! What a workflow has skipped or given up, and how that is put into words.

use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use serde::Serialize;

use super::loss::Loss;
use crate::chain::items::{Ledger, Stage};
use crate::chain::network::Network;
use crate::chain::read_error::{public_cause, rpc_cause};
use crate::model::units::date;
use crate::status::Finding;

/// What the latest runs did with their items and events.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Losses {
    /// The latest run that has items, or needs several operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<RunSummary>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<SkippedItem>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub given_up: Vec<Loss>,
    /// Whether an endpoint failed, so that the lists may lack entries.
    #[serde(rename = "losses_unknown", skip_serializing_if = "std::ops::Not::not")]
    pub is_incomplete: bool,
    /// Why the search failed, if it did.
    #[serde(skip)]
    pub failure: Option<anyhow::Error>,
    #[serde(skip)]
    pub ledger: Ledger,
}

impl Losses {
    /// Whether it reports the due time in the slot of this Unix time as missed.
    pub(crate) fn has_missed(&self, network: &Network, time: u64) -> bool {
        let slot_seconds = network.schedule.map_or(1, |schedule| schedule.slot_seconds);
        self.given_up.iter().flat_map(Loss::due_times).any(|due| due.abs_diff(time) < slot_seconds)
    }

    /// Whether open items are given up by this Unix time, unless an operation succeeds.
    pub(crate) fn has_deadline_by(&self, time: u64) -> bool {
        self.ledger.runs.iter().any(|run| matches!(run.stage, Stage::Open { until } if until <= time))
    }

    /// Why the lists may lack entries. The public page shows this too.
    pub(crate) fn incomplete_cause(&self) -> String {
        match self.failure.as_ref().and_then(rpc_cause) {
            Some(request) => public_cause(&request),
            None => "an endpoint is missing, or does not return the logs".to_owned(),
        }
    }

    pub(crate) fn findings(&self, id: WorkflowId) -> Vec<Finding> {
        let skipped = self.skipped.chunk_by(|one, other| one.due == other.due).map(|items| {
            let advice = retry_advice(items, &format!("workflow retry {id}{}", items[0].retry_flags()));
            Finding::Skipped { due: items[0].due, items: items.len(), advice }
        });
        let unknown = self.is_incomplete.then(|| Finding::UnknownLosses { cause: self.incomplete_cause() });
        skipped.chain(self.given_up.iter().cloned().map(Finding::GivenUp)).chain(unknown).collect()
    }
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct RunSummary {
    /// In Unix seconds.
    pub due: u64,
    pub finished: bool,
    pub operations: usize,
    pub executed: usize,
    pub unconfirmed: usize,
    pub skipped: usize,
    pub paid_later: usize,
    pub settled: usize,
    /// Items and events.
    pub open: u64,
    /// The open events for which the script has returned no items yet.
    pub open_events: u64,
    /// The keys of those events.
    #[serde(skip)]
    pub event_keys: Vec<String>,
    /// The keys of the open items, if a dry run has continued the run.
    #[serde(skip)]
    pub item_keys: Vec<String>,
    /// Whether the ledger has its open items.
    #[serde(skip)]
    pub is_named: bool,
    /// When its open items are given up unless an operation succeeds, in Unix seconds. Events have their own expiry.
    #[serde(skip)]
    pub deadline: Option<u64>,
}

impl RunSummary {
    pub(crate) fn in_words(&self) -> String {
        let state = if self.finished { "took" } else { "is in progress, after" };
        let counts = [
            (self.executed as u64, "executed"),
            (self.unconfirmed as u64, "unconfirmed"),
            (self.skipped as u64, "skipped"),
            (self.paid_later as u64, "paid later"),
            (self.settled as u64, "settled"),
            (self.open, if self.finished { "not handled" } else { "open" }),
        ];
        let counts =
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, outcome)| format!("{count} {outcome}"));
        let counts = counts.reduce(|all, next| format!("{all}, {next}")).map(|counts| format!(": {counts}"));
        let operations = counted(self.operations, "operation");
        let events = match self.open_events {
            0 => String::new(),
            events => format!(", including {}", counted(events as usize, "waiting event")),
        };
        let counts = counts.unwrap_or_default();
        let deadline =
            self.deadline.map(|end| format!(". Unless it continues, its open items are given up by {}", date(end)));
        let deadline = deadline.unwrap_or_default();
        format!("the run that was due at {} {state} {operations}{counts}{events}{deadline}", date(self.due))
    }
}

/// An item or event that was skipped, and has not been paid since.
#[derive(Debug, Default, Serialize)]
pub(crate) struct SkippedItem {
    /// Its run's due time, in Unix seconds.
    pub due: u64,
    pub key: String,
    pub code: &'static str,
    pub reason: String,
    /// The flag with which `workflow retry` selects its run, after a space. A workflow with events needs none.
    #[serde(skip)]
    pub due_flag: String,
    /// Whether its run is the latest one with items, which `workflow retry` selects by default.
    #[serde(skip)]
    pub is_of_latest_run: bool,
    /// The number of items that its run has skipped so far, including those that were paid later.
    #[serde(skip)]
    pub skipped_in_run: usize,
    /// Whether a later run of its script has executed the same key. That may have replaced it, as in a top-up, or have
    /// been another payment, as in billing. Only the owner knows.
    #[serde(skip)]
    pub is_executed_later: bool,
}

impl SkippedItem {
    /// The flags that `workflow retry` needs for it now, each after a space.
    pub(crate) fn retry_flags(&self) -> &str {
        if self.is_of_latest_run { "" } else { &self.due_flag }
    }
}

/// Says what this `retry` command does for the skipped items of one run.
pub(crate) fn retry_advice(items: &[SkippedItem], command: &str) -> String {
    let repeated = items.iter().filter(|item| item.is_executed_later).count();
    if repeated == 0 {
        return format!("`{command}` pays them");
    }
    format!(
        "a later run has executed {repeated} of these keys, so they may no longer be owed. `{command}` pays those only \
         if `--item` names them; with `--settled` it pays nothing, and removes them from this report"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_plain_retry_is_advised_for_a_key_that_a_later_run_has_executed() {
        let skipped = |is_executed_later| SkippedItem { is_executed_later, ..SkippedItem::default() };
        assert_eq!(retry_advice(&[skipped(false)], "retry 4"), "`retry 4` pays them");
        let advice = retry_advice(&[skipped(false), skipped(true)], "retry 4");
        assert!(advice.starts_with("a later run has executed 1 of these keys"), "{advice}");
        assert!(advice.contains("--item") && advice.contains("--settled"), "{advice}");
    }

    #[test]
    fn items_are_open_only_until_their_run_ends() {
        let waiting = RunSummary { open: 199, deadline: Some(300), ..RunSummary::default() }.in_words();
        assert!(waiting.contains("199 open") && waiting.ends_with(&date(300)), "{waiting}");
        let ended = RunSummary { open: 199, finished: true, ..RunSummary::default() }.in_words();
        assert!(ended.ends_with("199 not handled"), "{ended}");
    }

    #[test]
    fn the_advised_retry_names_the_workflow() {
        let item = SkippedItem { due_flag: " --due 2027-01-15T08:00:00Z".into(), ..SkippedItem::default() };
        let advice = Losses { skipped: vec![item], ..Losses::default() }.findings(4)[0].to_string();
        assert!(advice.ends_with("`workflow retry 4 --due 2027-01-15T08:00:00Z` pays them"), "{advice}");
    }
}
