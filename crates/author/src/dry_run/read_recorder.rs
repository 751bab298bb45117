//! Records the reads of a run in the sandbox together with their answers.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_sandbox_api::{ReadReply, ReadRequest, Reads};
use parking_lot::Mutex;

use crate::model::recorder::RecordedRead;

/// Passes reads on to `inner`, and records them.
pub(crate) struct Recorder {
    inner: Arc<dyn Reads>,
    reads: Arc<Mutex<Vec<RecordedRead>>>,
}

impl Recorder {
    /// Records the answers of `inner`.
    #[must_use]
    pub(crate) fn new(inner: Arc<dyn Reads>) -> Self {
        Self { inner, reads: Arc::default() }
    }

    /// The reads in the order of the requests; the sandbox limits their number.
    #[must_use]
    pub(crate) fn reads(&self) -> Vec<RecordedRead> {
        self.reads.lock().clone()
    }
}

impl Reads for Recorder {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        let began = Instant::now();
        let index = {
            let mut reads = self.reads.lock();
            reads.push(RecordedRead { request: request.clone(), answer: None, took: Duration::ZERO });
            reads.len() - 1
        };
        let shared = self.reads.clone();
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
