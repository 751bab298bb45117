//! A run's connection to its host.

use crate::message::JobHead;
use crate::outcome::Outcome;

/// An answer to a read. The driver's kinds: 0 a JSON result, 1 revert data as hex.
pub(crate) struct Answer {
    pub(crate) kind: u32,
    pub(crate) text: String,
}

/// The connection from a run to its host.
pub(crate) trait Port {
    fn read(&mut self, chain_id: u64, method: &str, params: &str);
    fn log(&mut self, line: &str);
    /// Blocks until the oldest unanswered read has its answer; `None` when every read is answered.
    fn next_answer(&mut self) -> Option<Answer>;
    /// Reports that the outcome which follows depends only on the workflow and the answers to its reads.
    fn reads_only(&mut self);
    /// Ends the process.
    fn end(&mut self, outcome: Outcome) -> !;
    /// Reports how the run ended, without ending the process. Ends the process instead if a read is pending that
    /// the run did not wait for. If the run is `over`, because no microtask waits, the report is sent together with the
    /// next message: that spares the host a wake-up.
    fn pause(&mut self, outcome: Outcome, over: bool);
    /// Ends the process, after the report of its last run.
    fn leave(&mut self) -> !;
    /// Reports that the process is in the same state as before the run, and waits for the next job. Ends the
    /// process if there is none.
    fn next_job(&mut self) -> JobHead;
}
