//! Connects a slot's reads to the sandbox, whose interface is synchronous.

use std::sync::Arc;

use ditto_sandbox_api::{Read, ReadAnswer, ReadReply, ReadRequest, Reads};
use futures::FutureExt;
use tokio::runtime::Handle;
use tracing::{Instrument, Span};

use super::SlotReads;
use crate::calls::{RunCalls, RunTerms, Source};

/// Answers the reads of one run.
pub struct Reader {
    reads: Arc<SlotReads>,
    calls: Arc<RunCalls>,
    /// The runtime on which the reads wait.
    runtime: Handle,
    /// The context of the run's log lines.
    span: Span,
}

/// One chain of a slot.
struct OnChain<'a> {
    reads: &'a SlotReads,
    chain: u64,
}

impl Source for OnChain<'_> {
    async fn read(&self, read: Read) -> ReadAnswer {
        self.reads.read(self.chain, read).await
    }
}

impl Reader {
    /// Needs a tokio runtime.
    #[must_use]
    pub fn new(reads: Arc<SlotReads>, terms: RunTerms) -> Self {
        Self { reads, calls: Arc::new(RunCalls::new(terms)), runtime: Handle::current(), span: Span::current() }
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.calls.end();
    }
}

impl Reads for Reader {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        let reads = self.reads.clone();
        let calls = self.calls.clone();
        let answering = async move {
            let source = OnChain { reads: &reads, chain: request.chain_id };
            let answer = calls.answer(&source, &request).await.unwrap_or_else(|error| {
                // The SDK sends only valid requests, so the child process was compromised.
                reads.cache.meters.refused.increment(1);
                tracing::warn!(chain = request.chain_id, %error, "a run sent an invalid read request");
                ReadAnswer::Failed
            });
            reply.answer(answer);
        };
        let mut answering = Box::pin(answering.instrument(self.span.clone()));
        // Most answers are in the cache. Then no other thread has to wake, and the run goes on at once.
        let _runtime = self.runtime.enter();
        if answering.as_mut().now_or_never().is_none() {
            self.runtime.spawn(answering);
        }
    }
}
