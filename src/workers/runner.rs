//! Runs a request's scripts on a worker, with its own copy of the registry and its own reads.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Batcher, Head, RpcError};
use ditto_daemon::stage::Deadline;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox::{Job, Observed, Outcome, Report, Sandbox};
use ditto_workflow::reads::{ReadCache, Reader, SlotReads};
use ditto_workflow::registry::{Code, Registry, Workflow, declared_calls};
use tokio::sync::{Mutex, Semaphore, mpsc};

use super::assign::mix;
use super::wire::{Idle, Request, SlotView};
use crate::load::costs::{CHEAP_CPU_TIME, Costs};

/// Workflows whose code is fetched together. Runs begin before a new worker has all of it.
const CODE_CHUNK: usize = 256;
/// Most bytes of a run's read parameters that are reported. A script with more does not sleep.
const MAX_READ_BYTES: usize = 32 << 10;

/// The result of one script.
pub(super) enum RunResult {
    Idle(Idle),
    Active,
    Failed,
}

/// Has room for all results of a request.
pub(super) type Results = mpsc::Sender<(WorkflowId, RunResult)>;

pub(super) struct Runner {
    pub target: Batcher,
    /// The registry, and the block to which it is synced.
    pub registry: Mutex<(Registry, Option<Head>)>,
    pub reads: Arc<ReadCache>,
    pub sandbox: Sandbox,
    /// Limits the concurrent runs in the sandbox, over all requests.
    pub permits: Arc<Semaphore>,
    pub costs: Arc<Costs>,
}

impl Runner {
    /// Brings the registry to this block or a descendant. Publications never change, so either has the same workflows,
    /// except those cancelled since.
    pub(super) async fn sync(&self, head: Head) -> Result<(), RpcError> {
        let (registry, synced) = &mut *self.registry.lock().await;
        let rpc = self.target.rpc();
        if let Some(last) = synced.filter(|last| last.number >= head.number)
            && matches!(
                rpc.is_ancestor((head.number, head.hash).into(), (last.number, last.hash).into()).await,
                Ok(true)
            )
        {
            return Ok(());
        }
        *synced = None;
        registry
            .sync(&self.target, Pin { chain_id: rpc.chain(), number: head.number, hash: head.hash }, |_| {})
            .await?;
        // Only a scheduler needs the list of changes.
        drop(registry.take_changes());
        *synced = Some(head);
        Ok(())
    }

    /// Starts the request's runs, until its deadline. Returns early if the registry cannot be read.
    pub(super) async fn run(&self, request: Request, results: Results) {
        let Request { slot, workflows, within_ms, .. } = request;
        let until = Deadline::after(Duration::from_millis(within_ms.into()));
        let report = |id, ran| drop(results.try_send((id, ran)));
        if let Err(error) = self.sync(slot.head).await {
            tracing::warn!(%error, block = slot.head.number, "cannot read the registry at the operator's pin");
            for id in workflows {
                report(id, RunResult::Failed);
            }
            return;
        }
        let mut published = Vec::with_capacity(workflows.len());
        {
            let (registry, _) = &*self.registry.lock().await;
            for id in workflows {
                match registry.workflow(id) {
                    Some(workflow) => published.push(workflow.clone()),
                    None => report(id, RunResult::Failed),
                }
            }
        }
        let reads = Arc::new(self.reads.slot(slot.input.slot, &slot.pins));
        for chunk in self.fair_order(published, &slot).chunks(CODE_CHUNK) {
            let hashes = chunk.iter().map(|workflow| workflow.code_hash).collect();
            let codes = self.registry.lock().await.0.running(&self.target, hashes, &slot.head, until).await;
            for workflow in chunk {
                if until.expired() {
                    return;
                }
                match codes.get(&workflow.code_hash) {
                    Some(Ok(code)) if declared_calls(&code.bytes).is_some() => report(workflow.id, RunResult::Active),
                    Some(Ok(code)) => self.submit(workflow, code, &slot, &reads, until, results.clone()).await,
                    _ => report(workflow.id, RunResult::Failed),
                }
            }
        }
    }

    /// Orders workflows round-robin by payer. A slow script uses up several of its payer's turns.
    fn fair_order(&self, mut workflows: Vec<Arc<Workflow>>, slot: &SlotView) -> Vec<Arc<Workflow>> {
        let mut turns = HashMap::new();
        workflows.sort_by_cached_key(|workflow| {
            let weight = self.costs.weight(workflow.account, workflow.id);
            let turn: &mut u64 = turns.entry((workflow.payer(), weight > 1)).or_default();
            *turn += weight;
            (*turn, mix(slot.input.slot, workflow.id))
        });
        workflows
    }

    async fn submit(
        &self,
        workflow: &Workflow,
        code: &Code,
        slot: &SlotView,
        reads: &Arc<SlotReads>,
        until: Deadline,
        results: Results,
    ) {
        let Ok(permit) = self.permits.clone().acquire_owned().await else { return };
        let id = workflow.id;
        let account = workflow.account;
        let costs = self.costs.clone();
        let input = slot.input.of(workflow, Occurrence { workflow: id, slot: slot.input.slot });
        let limits = self.sandbox.limits_of(&input.workflow);
        let job = Job { code: code.bytes.clone(), input, limits, until: until.instant() };
        // A curator's code may change, so its followers do not sleep.
        let has_own_code = code.hash == workflow.code_hash;
        let sender = results.clone();
        let done = Box::new(move |report: Report, observed: Observed| {
            drop(permit);
            // A run that the deadline cut short says nothing about its cost.
            if !until.expired() {
                costs.charge(account, id, report.cpu, !report.outcome.trouble());
                let may_sleep = has_own_code && observed == Observed::ReadsOnly;
                drop(sender.try_send((id, RunResult::from_report(report, may_sleep))));
            }
        });
        let reader = Reader::new(reads.clone(), slot.input.run_terms(workflow));
        if self.sandbox.submit_observed(job, Arc::new(reader), done).is_err() {
            drop(results.try_send((id, RunResult::Failed)));
        }
    }
}

impl RunResult {
    fn from_report(report: Report, may_sleep: bool) -> Self {
        let Report { outcome, reads, cpu, .. } = report;
        if outcome != Outcome::NothingToDo {
            return if outcome.trouble() { Self::Failed } else { Self::Active };
        }
        let may_sleep = may_sleep
            && reads.iter().map(|(read, _)| read.method.len() + read.params.len()).sum::<usize>() <= MAX_READ_BYTES;
        let reads = reads.into_iter().map(|(read, answer)| (read.chain_id, read.method, read.params, answer.into()));
        let cpu_ms = if cpu > CHEAP_CPU_TIME { u16::try_from(cpu.as_millis()).ok() } else { None };
        Self::Idle(Idle { cpu_ms, reads: may_sleep.then(|| reads.collect()) })
    }
}
