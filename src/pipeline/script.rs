//! Runs an occurrence's script in the sandbox, for the simulate and build stages and for verifiers.

use std::sync::{Arc, Weak};

use alloy::primitives::{Address, B256, keccak256};
use ditto_evaluator::{Progress, Ran, Script};
use ditto_protocol::network::NetworkConfig;
use ditto_sandbox::{
    Busy, Event, Input, Job, Limits, Observed, Outcome, ReadReply, ReadRequest, Reads, Report, Sandbox,
};
use ditto_workflow::calls::RunTerms;
use ditto_workflow::reads::Reader;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::load::control::{LoadControl, Suspended};
use crate::load::costs::Costs;
use crate::pipeline::input::{leave_out_handled, run_input};
use crate::pipeline::messages::{Due, Trouble};

/// An attester's deadline is this many times longer, because slow hardware is no reason for a verdict.
const ATTESTER_TIME_FACTOR: u32 = 3;

/// Runs scripts. Implemented by the sandbox, and by the network simulator, which computes the outcomes itself.
pub trait Runs: Send + Sync {
    /// As [`Sandbox::limits_of`].
    fn limits_of(&self, workflow: &str) -> Limits;
    /// As [`Sandbox::submit`].
    ///
    /// # Errors
    /// When it has no room for the job.
    fn submit(&self, job: Job, reads: Arc<dyn Reads>, done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy>;
    /// As [`Sandbox::submit_observed`].
    ///
    /// # Errors
    /// As [`Self::submit`].
    fn submit_observed(&self, job: Job, reads: Arc<dyn Reads>, done: Done) -> Result<(), Busy> {
        self.submit(job, reads, Box::new(|report| done(report, Observed::Slot)))
    }
}

/// Receives a run's report.
pub type Done = Box<dyn FnOnce(Report, Observed) + Send>;

impl Runs for Sandbox {
    fn limits_of(&self, workflow: &str) -> Limits {
        Sandbox::limits_of(self, workflow)
    }

    fn submit(&self, job: Job, reads: Arc<dyn Reads>, done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy> {
        Sandbox::submit(self, job, reads, done)
    }

    fn submit_observed(&self, job: Job, reads: Arc<dyn Reads>, done: Done) -> Result<(), Busy> {
        Sandbox::submit_observed(self, job, reads, done)
    }
}

/// A sandbox for tests in which no script runs.
#[cfg(test)]
pub(super) struct NoScripts;

#[cfg(test)]
impl Runs for NoScripts {
    fn limits_of(&self, _workflow: &str) -> Limits {
        Limits::default()
    }

    fn submit(&self, _job: Job, _reads: Arc<dyn Reads>, _done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy> {
        Err(Busy)
    }
}

/// The script of a due occurrence.
pub(crate) struct DueScript<'a> {
    pub sandbox: &'a dyn Runs,
    pub network: &'a NetworkConfig,
    /// The registry, which stores workflows' state.
    pub registry: Address,
    pub due: &'a Due,
    /// The multiple of the usual time that a run gets.
    pub time_factor: u32,
    /// Charged with the processor time of each run.
    pub costs: Option<&'a Costs>,
}

/// Counts a script as suspended while any of its reads is open.
struct SuspendingReader {
    reader: Reader,
    control: Option<Arc<LoadControl>>,
    suspended: Mutex<Weak<Suspended>>,
}

impl Reads for SuspendingReader {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        let Some(control) = &self.control else { return self.reader.read(request, reply) };
        let mut current = self.suspended.lock();
        let suspended = current.upgrade().unwrap_or_else(|| Arc::new(control.suspend()));
        *current = Arc::downgrade(&suspended);
        drop(current);
        let resuming = ReadReply::new(move |answer| {
            drop(suspended);
            reply.answer(answer);
        });
        self.reader.read(request, resuming);
    }
}

/// A performer's runs get the usual time, and an attester's more.
pub(crate) fn time_factor(due: &Due) -> u32 {
    if due.context.own_rank == Some(0) { 1 } else { ATTESTER_TIME_FACTOR }
}

impl DueScript<'_> {
    /// Runs it with all of the occurrence's events.
    pub(crate) async fn run_first(&self) -> Result<(Report, Observed), Trouble> {
        self.submit(run_input(self.due, self.network, self.registry), None).await
    }

    /// As [`Self::run_first`], and tells load control whenever the script waits for reads.
    pub(crate) async fn run_first_under(&self, control: &Arc<LoadControl>) -> Result<(Report, Observed), Trouble> {
        self.submit(run_input(self.due, self.network, self.registry), Some(control.clone())).await
    }

    async fn submit(&self, input: Input, control: Option<Arc<LoadControl>>) -> Result<(Report, Observed), Trouble> {
        let Due { workflow, context, code, .. } = self.due;
        let mut limits = self.sandbox.limits_of(&input.workflow).times(self.time_factor);
        // The limit includes the waits for reads.
        limits.wall_ms = limits.wall_ms.saturating_add(context.delay().waiting().as_millis() as u64);
        // A run that ends after the last possible vote is useless, and would use the next slot's capacity.
        let job = Job { code: code.clone(), input, limits, until: context.results_until.instant() };
        let reader =
            Reader::new(context.reads.clone(), RunTerms::new(self.network.target_chain, context.terms, workflow));
        let reader = SuspendingReader { reader, control, suspended: Mutex::default() };
        let (done, ended) = oneshot::channel();
        // The receiver is gone only when the stage was stopped.
        let done = Box::new(move |report, observed| drop(done.send((report, observed))));
        self.sandbox.submit_observed(job, Arc::new(reader), done).map_err(|Busy| Trouble::Busy)?;
        let (report, observed) = ended.await.map_err(|_| Trouble::Crashed)?;
        if let Some(costs) = self.costs {
            costs.charge(workflow.account, workflow.id, report.cpu, !report.outcome.trouble());
        }
        Ok((report, observed))
    }

    fn input(&self, events: &[Event], more: bool) -> Input {
        Input { events: events.to_vec(), more_events: more, ..run_input(self.due, self.network, self.registry) }
    }

    async fn rerun(&self, input: Input) -> Ran {
        match self.submit(input, None).await {
            Ok((report, _)) => Ran { reads: hash_reads(&report.reads), outcome: report.outcome },
            // The evaluator knows only outcomes, and treats a crash as a local problem without a verdict.
            Err(_) => Ran { outcome: Outcome::Crashed, reads: B256::ZERO },
        }
    }
}

impl Script for DueScript<'_> {
    async fn run(&self, events: &[Event], more: bool) -> Ran {
        self.rerun(self.input(events, more)).await
    }

    async fn run_after(&self, events: &[Event], more: bool, progress: &Progress) -> Ran {
        let mut input = self.input(events, more);
        leave_out_handled(&mut input, progress);
        self.rerun(input).await
    }
}

/// keccak256 over the reads in the order of the requests: chain, method, parameters (each with its length) and hash
/// of the answer.
pub(crate) fn hash_reads(reads: &[(ReadRequest, [u8; 32])]) -> B256 {
    let mut bytes = Vec::with_capacity(reads.len() * 128);
    for (request, answer) in reads {
        bytes.extend_from_slice(&request.chain_id.to_be_bytes());
        for text in [&request.method, &request.params] {
            bytes.extend_from_slice(&(text.len() as u64).to_be_bytes());
            bytes.extend_from_slice(text.as_bytes());
        }
        bytes.extend_from_slice(answer);
    }
    keccak256(bytes)
}
