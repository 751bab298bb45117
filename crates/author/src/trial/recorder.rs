//! Records the reads of a run together with their answers.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_sandbox_api::outcome::{Outcome, Report};
use ditto_sandbox_api::{ReadAnswer, ReadReply, ReadRequest, Reads};
use parking_lot::Mutex;

/// A read that a run requested.
#[derive(Clone, Debug)]
pub struct RecordedRead {
    pub request: ReadRequest,
    /// The answer; `None` when the run ended before it.
    pub answer: Option<ReadAnswer>,
    pub took: Duration,
}

/// A run and its reads.
pub(crate) struct RecordedRun {
    pub report: Report,
    #[cfg(unix)]
    pub observed: ditto_sandbox::Observed,
    pub reads: Vec<RecordedRead>,
}

impl RecordedRun {
    pub(crate) fn without_run(outcome: Outcome) -> Self {
        Self {
            report: Report::without_run(outcome),
            #[cfg(unix)]
            observed: ditto_sandbox::Observed::Slot,
            reads: Vec::new(),
        }
    }
}

/// Passes reads on to `inner`, and records them.
pub(crate) struct Recorder {
    inner: Arc<dyn Reads>,
    noted: Arc<Mutex<Vec<RecordedRead>>>,
}

impl Recorder {
    /// Records the answers of `inner`.
    #[must_use]
    pub(crate) fn new(inner: Arc<dyn Reads>) -> Self {
        Self { inner, noted: Arc::default() }
    }

    /// The reads in the order of the requests; the sandbox limits their number.
    #[must_use]
    pub(crate) fn noted(&self) -> Vec<RecordedRead> {
        self.noted.lock().clone()
    }
}

impl Reads for Recorder {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        let began = Instant::now();
        let index = {
            let mut noted = self.noted.lock();
            noted.push(RecordedRead { request: request.clone(), answer: None, took: Duration::ZERO });
            noted.len() - 1
        };
        let shared = self.noted.clone();
        let watched = ReadReply::new(move |answer| {
            if let Some(read) = shared.lock().get_mut(index) {
                read.took = began.elapsed();
                read.answer = Some(answer.clone());
            }
            reply.answer(answer);
        });
        self.inner.read(request, watched);
    }
}
