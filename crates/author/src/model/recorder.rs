//! A run, and its reads with their answers.

use std::time::Duration;

use ditto_sandbox_api::outcome::{Outcome, Report};
use ditto_sandbox_api::{ReadAnswer, ReadRequest};

/// A read that a run requested.
#[derive(Clone, Debug)]
pub(crate) struct RecordedRead {
    pub request: ReadRequest,
    /// The answer; `None` when the run ended before it.
    pub answer: Option<ReadAnswer>,
    pub took: Duration,
}

/// A run and its reads.
pub(crate) struct RecordedRun {
    pub report: Report,
    /// Whether it returned nothing, and would do so in any slot in which its reads have the same answers.
    pub depends_only_on_reads: bool,
    pub reads: Vec<RecordedRead>,
}

impl RecordedRun {
    pub(crate) fn without_run(outcome: Outcome) -> Self {
        Self { report: Report::without_run(outcome), depends_only_on_reads: false, reads: Vec::new() }
    }
}
