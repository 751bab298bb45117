//! Build: has the evaluator turn a run's outcome into the operation that every operator computes, and completes its task.

use std::sync::Arc;

use alloy::primitives::{B256, keccak256};
use alloy::sol_types::{Revert, SolError};
use ditto_chain::{Batcher, ContractsConfig};
use ditto_daemon::cache::Cache;
use ditto_daemon::stage::{Deadline, Handler, Outcome};
use ditto_evaluator::{Built, Evaluation, Ran, Refusal};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{ProofOfTask, WorkflowId};
use ditto_workflow::dry_run::DryRuns;

use super::at_pin::Policies;
use crate::config::AbstainConfig;
use crate::load::costs::Costs;
use crate::load::sponsors::is_refusal;
use crate::observe::failures::Work;
use crate::observe::history::Event;
use crate::pipeline::at_pin::AtPin;
use crate::pipeline::ending::{Ending, Finish};
use crate::pipeline::messages::{Due, LocalResult, Simulated, Trouble};
use crate::pipeline::script::{DueScript, Runs, time_factor};

/// Most characters that the history keeps of a reason, because any contract may have written it.
const MAX_REASON_CHARS: usize = 300;
/// Most workflows whose last gas limit is kept: about 2 MB.
const MAX_CALL_GAS_ENTRIES: usize = 100_000;

/// The build stage.
pub struct Build {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// Ditto's contracts.
    pub contracts: ContractsConfig,
    /// Where consents are valid.
    pub domain: SigningDomain,
    /// This operator's engine id.
    pub engine: B256,
    /// The target chain's endpoints.
    pub node: Batcher,
    /// Runs a script again, if its events do not fit one operation.
    pub sandbox: Arc<dyn Runs>,
    /// The processor time of scripts.
    pub costs: Arc<Costs>,
    /// Tries operations on the target chain.
    pub dry_runs: DryRuns,
    /// Policies by hash, read or being read.
    pub policies: Policies,
    /// The gas limit of each workflow's last operation, while a remote node runs the calls.
    pub call_gas: Cache<WorkflowId, u64, MAX_CALL_GAS_ENTRIES>,
    /// The operations that this operator takes no part in.
    pub abstain: AbstainConfig,
    /// Ends the runs.
    pub finish: Finish,
}

impl Handler for Build {
    type Item = Simulated;
    const OUTCOMES: &'static [Outcome] = &["operation", "nothing", "refused", "trouble"];

    async fn handle(&self, simulated: Simulated, _deadline: Deadline) -> Outcome {
        let Simulated { due, outcome, reads, permit } = simulated;
        self.count_run(&outcome, &due);
        let result = match outcome {
            Ok(outcome) => self.build(&due, Ran { outcome, reads }).await,
            Err(trouble) => LocalResult::Trouble(trouble),
        };
        drop(permit);
        let label = result.label();
        self.finish.run((&due).into(), Ending::Result(result), &due.context).await;
        label
    }
}

impl Build {
    /// Counts a run for the readiness check.
    fn count_run(&self, outcome: &Result<ditto_sandbox::Outcome, Trouble>, due: &Due) {
        let failures = &self.finish.stats.failures;
        let slot = due.context.slot;
        match outcome {
            Ok(ditto_sandbox::Outcome::ReadFailed) => {
                failures.failed(Work::Runs, slot, &"the endpoint fails their reads")
            }
            Ok(ditto_sandbox::Outcome::Crashed) | Err(Trouble::Crashed) => {
                failures.failed(Work::Runs, slot, &"the sandbox's processes crash");
            }
            Ok(_) => failures.count(Work::Runs, slot, 1, 0),
            Err(_) => {}
        }
    }

    async fn build(&self, due: &Due, ran: Ran) -> LocalResult {
        let at_pin = AtPin {
            node: &self.node,
            dry_runs: &self.dry_runs,
            policies: &self.policies,
            contracts: self.contracts,
            domain: &self.domain,
            context: &due.context,
            expected_call_gas: self.call_gas.get(&due.workflow.id),
        };
        let script = DueScript {
            sandbox: &*self.sandbox,
            network: &self.network,
            registry: self.contracts.registry,
            due,
            time_factor: time_factor(due),
            costs: Some(&self.costs),
        };
        // Later results are not used, and the next slot's operations need the capacity.
        match due.context.results_until.within(Box::pin(at_pin.evaluate(&script, ran))).await {
            Some(Ok(Evaluation::Operation(built))) => self.accept(due, *built),
            Some(Ok(Evaluation::Nothing)) => LocalResult::Nothing,
            Some(Ok(Evaluation::Refused(refusal))) => self.refuse(due, &refusal),
            Some(Ok(Evaluation::Trouble(outcome))) => LocalResult::Trouble(Trouble::Run(outcome)),
            Some(Err(error)) => {
                tracing::warn!(%error, "no operation: the endpoint failed");
                self.finish.stats.failures.failed(Work::Trials, due.context.slot, &error);
                LocalResult::Trouble(Trouble::Rpc)
            }
            None => LocalResult::Trouble(Trouble::Late),
        }
    }

    /// Completes a task whose trials have passed, and counts it.
    fn accept(&self, due: &Due, built: Built) -> LocalResult {
        let Built { mut task, certificate, gas_used, reads, .. } = built;
        task.evidence = due.evidence.to_vec();
        task.inputs = due.events.inputs.bytes();
        let Due { context, workflow, .. } = due;
        let hash = self.domain.user_op_hash(&task);
        let run = ProofOfTask {
            occurrence: due.occurrence,
            code_hash: workflow.code_hash,
            engine_id: self.engine,
            trigger: workflow.trigger_hash,
            pins: context.pins_hash,
            reads,
            call_data: keccak256(&task.op.call_data),
            user_op_hash: hash,
        };
        task.run = run.hash();
        self.remember_call_gas(due, task.op.call_gas);
        if context.is_tipped(&task) {
            context.room.add_tipped(due.occurrence, gas_used);
        } else {
            context.room.add(due.occurrence, gas_used);
        }
        if workflow.paymaster().is_some() {
            context.sponsors.accepted(workflow.id, true);
        }
        self.finish.stats.failures.count(Work::Trials, context.slot, 1, 0);
        // Last, because the others' operation still takes room on the chain.
        if self.abstain.covers(workflow.code_hash, &task.op) {
            self.finish.stats.participation.note(context.slot, |record| record.may_abstain = true);
            return LocalResult::Trouble(Trouble::Listed);
        }
        self.finish.stats.participation.note(context.slot, |record| record.has_operation = true);
        LocalResult::Operation { task: Box::new(task), hash, certificate, is_doubtful: self.is_doubtful(due) }
    }

    /// Remembers an operation's gas limit as the guess for the next one. A wrong guess costs two dry runs, so it is
    /// kept only where a right one saves a round trip.
    fn remember_call_gas(&self, due: &Due, gas: u64) {
        if due.context.round_trip.is_zero() || self.node.runs_calls() {
            self.call_gas.remove(&due.workflow.id);
        } else {
            self.call_gas.insert(due.workflow.id, gas);
        }
    }

    /// Whether an operation that this operator approved for the workflow should have executed by now, and has not.
    fn is_doubtful(&self, due: &Due) -> bool {
        let context = &due.context;
        // With `overlap`, earlier operations are expected to be in flight.
        let is_serial = due.workflow.is_serial();
        let patience = if is_serial { 0 } else { self.network.attempt_every_in(context.slot) };
        self.finish.in_flight.has_unexecuted(due.workflow.id, context.slot, patience)
    }

    fn refuse(&self, due: &Due, refusal: &Refusal) -> LocalResult {
        let slot = due.context.slot;
        if let Refusal::Validation { data } = refusal.cause() {
            if is_fault_of_bundle(data) {
                self.finish.stats.failures.failed(Work::Trials, slot, refusal);
            }
            if is_refusal(data) == Some(true) {
                due.context.sponsors.refused(due.workflow.id, slot, false);
            }
        }
        // The simulate stage has recorded how the script failed.
        if !matches!(refusal, Refusal::Script(_)) {
            tracing::debug!(reason = refusal.reason().label(), why = %refusal, "not executable");
            let event = || Event::Refused { why: refusal.to_string().chars().take(MAX_REASON_CHARS).collect() };
            self.finish.stats.record(due.occurrence, slot, event);
        }
        LocalResult::Refused(refusal.reason())
    }
}

/// Whether the EntryPoint blames the bundle or its beneficiary (ERC-4337's codes AA9x), not the account or its paymaster.
fn is_fault_of_bundle(revert: &[u8]) -> bool {
    Revert::abi_decode(revert).is_ok_and(|revert| revert.reason.starts_with("AA9"))
}

#[cfg(test)]
mod tests;
