//! Runs scripts in the operators' sandbox.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use anyhow::{Context, anyhow};
use ditto_chain::{Batcher, Rpc};
use ditto_protocol::proposal::Pin;
use ditto_sandbox::{
    Job, Limits, Observed, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report, Sandbox, SandboxConfig,
};
use ditto_workflow::calls::RunTerms;
use ditto_workflow::feeds::{Feed, Value};
use ditto_workflow::reads::{Reader, SlotReads};
use ditto_workflow::slot::Chains;

use crate::chain::block::Block;
use crate::chain::feed_client;
use crate::chain::feeds::FeedReader;
use crate::dry_run::notes::Notes;
use crate::dry_run::read_recorder::Recorder;
use crate::dry_run::runner::Runner;
use crate::model::manifest::Manifest;
use crate::model::recorder::RecordedRun;

/// A run that timed out on a busy machine is repeated with this many times its limit.
const BUSY_FACTOR: u32 = 10;

pub(crate) struct SandboxRunner {
    batchers: Arc<Chains>,
    reads: Arc<SlotReads>,
}

impl FeedReader for SandboxRunner {
    async fn current_value(url: &str, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Value> {
        feed_client::current_value(url, feed, chain_id).await
    }
}

impl Runner for SandboxRunner {
    const PLACE: &str = "the sandbox";

    fn unchecked() -> Option<String> {
        None
    }

    fn engine_id(limits: &Limits) -> B256 {
        ditto_sandbox::engine_id(limits).into()
    }

    fn without_chain(job: Job) -> anyhow::Result<Report> {
        let sandbox = start()?;
        let report = sandbox.run_blocking(job, Arc::new(NoChain));
        sandbox.shutdown();
        Ok(report)
    }

    /// Failed reads reach the notes through the log.
    fn new(manifest: &Manifest, chains: &BTreeMap<u64, Arc<Rpc>>, pins: &[Pin], _: &Notes) -> Self {
        let batchers = chains.iter().map(|(id, rpc)| (*id, Batcher::start(rpc.clone(), manifest.chains[id].batch)));
        let batchers: Arc<Chains> = Arc::new(batchers.collect());
        Self { reads: Arc::new(SlotReads::new(batchers.clone(), pins)), batchers }
    }

    async fn run(&self, job: Job, terms: RunTerms) -> anyhow::Result<RecordedRun> {
        let limit = Duration::from_millis(job.limits.wall_ms);
        let first = self.run_once(job.clone(), terms.clone()).await?;
        if first.report.outcome != Outcome::TimedOut || !needs_less_than(&first, limit / 2) {
            return Ok(first);
        }
        // It mostly waited for a processor, which says nothing about the script.
        let second = self.run_once(Job { limits: job.limits.times(BUSY_FACTOR), ..job }, terms).await?;
        Ok(if needs_less_than(&second, limit) { second } else { first })
    }

    async fn watching(&self, manifest: &Manifest, run: &RecordedRun, blocks: &BTreeMap<u64, Block>) -> Vec<String> {
        crate::dry_run::sleep::in_words(manifest, run, &self.batchers, blocks).await
    }
}

impl SandboxRunner {
    async fn run_once(&self, job: Job, terms: RunTerms) -> anyhow::Result<RecordedRun> {
        let reader = Reader::new(self.reads.clone(), terms);
        let recorder = Arc::new(Recorder::new(Arc::new(reader)));
        let running = tokio::task::spawn_blocking(move || {
            let sandbox = start()?;
            let (report, observed) = sandbox.run_observed(job, recorder.clone());
            sandbox.shutdown();
            Ok(RecordedRun { report, depends_only_on_reads: observed == Observed::ReadsOnly, reads: recorder.reads() })
        });
        running.await.context("the sandbox was interrupted")?
    }
}

/// Whether a run's processor time and its reads took less than this together.
fn needs_less_than(run: &RecordedRun, time: Duration) -> bool {
    let reading: Option<Duration> = run.reads.iter().map(|read| read.answer.as_ref().map(|_| read.took)).sum();
    reading.is_some_and(|reading| run.report.cpu + reading < time)
}

fn start() -> anyhow::Result<Sandbox> {
    Sandbox::start(SandboxConfig { workers: 1, ..SandboxConfig::default() })
        .map_err(|error| anyhow!("the sandbox does not start here ({error}); see `ditto-operator doctor`"))
}

/// Answers every read with a failure, to see how far a run gets without a chain.
struct NoChain;

impl Reads for NoChain {
    fn read(&self, _request: ReadRequest, reply: ReadReply) {
        reply.answer(ReadAnswer::Failed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_a_processor_does_not_count_against_a_script() {
        let limit = Duration::from_secs(1);
        let fits = |cpu| {
            let report = Report { cpu, wall: 5 * limit, ..Report::without_run(Outcome::NothingToDo) };
            needs_less_than(&RecordedRun { report, depends_only_on_reads: false, reads: Vec::new() }, limit)
        };
        assert_eq!([limit / 10, limit].map(fits), [true, false]);
    }
}
