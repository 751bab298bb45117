//! Simulate: runs every due occurrence in the sandbox, at the slot's pins.
//!
//! The stage only waits, while the sandbox's workers fork, watch and kill processes. Calls continue to the build
//! stage. Other outcomes (nothing to do, an error, trouble) continue too, because an attester needs them.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_daemon::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_evaluator::without_script;
use ditto_protocol::network::NetworkConfig;
use ditto_sandbox::Observed;

use crate::load::budget::Budget;
use crate::load::control::{CHAIN_FULL, DEFERRED, Deferral, Permit};
use crate::load::costs::CostPermit;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::ending::{Ending, Finish};
use crate::pipeline::messages::{Due, Simulated};
pub use crate::pipeline::script::{Done, Runs};
use crate::pipeline::script::{DueScript, hash_reads, time_factor};

/// The simulate stage.
pub struct Simulate {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The registry, which stores workflows' state.
    pub registry: Address,
    /// The sandbox.
    pub sandbox: Arc<dyn Runs>,
    /// Limits the occurrences in progress.
    pub(crate) budget: Arc<Budget>,
    /// Ends the deferred runs.
    pub(crate) finish: Finish,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Finished runs for the build stage.
    pub build: Outbox<Simulated>,
}

impl Handler for Simulate {
    type Item = Due;
    /// Operators that run only a part of a slot must run the same part.
    const BEGINS_IN_ORDER: bool = true;
    const OUTCOMES: &'static [Outcome] = &[
        "calls",
        "nothing_to_do",
        "threw",
        "timed_out",
        "out_of_memory",
        "too_many_reads",
        "output_too_large",
        "code_too_large",
        "forbidden_import",
        "unsupported_chain",
        "read_failed",
        "bad_output",
        "crashed",
        "busy",
        "put_off",
        "chain_full",
    ];

    async fn handle(&self, mut due: Due, _deadline: Deadline) -> Outcome {
        let permit = due.permit.take().and_then(Arc::into_inner);
        let context = &due.context;
        let (mut permit, costly_permit) = match self.permits(&due, permit).await {
            Ok(permits) => permits,
            Err(deferral) => {
                self.finish.run((&due).into(), Ending::Deferred(deferral), context).await;
                return if deferral == Deferral::NoRoom { CHAIN_FULL } else { DEFERRED };
            }
        };
        if context.gate.is_void() {
            return DEFERRED;
        }
        context.sponsors.runs(due.workflow.id);
        if let Some(outcome) = without_script(&due.code, &due.events.owed) {
            let kind = outcome.kind();
            metrics::counter!("ditto_operator_simulations_total", "outcome" => kind).increment(1);
            self.stats.note(due.context.slot, |counts| counts.simulated += 1);
            permit.end_script();
            self.pass_on(Simulated { due, outcome: Ok(outcome), reads: hash_reads(&[]), permit: Some(permit) }).await;
            return kind;
        }
        let script = DueScript {
            sandbox: &*self.sandbox,
            network: &self.network,
            registry: self.registry,
            due: &due,
            time_factor: time_factor(&due),
            costs: Some(&self.budget.costs),
        };
        let ended = script.run_first_under(&self.budget.control).await;
        drop(costly_permit);
        permit.end_script();
        let permit = Some(permit);
        let (report, observed) = match ended {
            Ok(ended) => ended,
            // Nothing ran because of a problem on this machine, which is the occurrence's result.
            Err(trouble) => {
                let kind = trouble.label();
                tracing::warn!(kind, "the sandbox did not run the workflow");
                self.pass_on(Simulated { due, outcome: Err(trouble), reads: B256::ZERO, permit }).await;
                return kind;
            }
        };
        due.context.hints.ran(&due.workflow, &report, observed == Observed::ReadsOnly);
        let kind = report.outcome.kind();
        self.stats.record(due.occurrence, due.context.slot, || Event::Simulated {
            outcome: kind.to_owned(),
            detail: detail(&report.outcome),
            wall_ms: u64::try_from(report.wall.as_millis()).unwrap_or(u64::MAX),
            reads: report.reads.len(),
            memory_bytes: report.peak_memory_bytes,
        });
        metrics::counter!("ditto_operator_simulations_total", "outcome" => kind).increment(1);
        metrics::histogram!("ditto_operator_simulation_seconds").record(report.wall.as_secs_f64());
        metrics::histogram!("ditto_operator_simulation_memory_bytes").record(report.peak_memory_bytes as f64);
        self.stats.note(due.context.slot, |counts| counts.simulated += 1);
        // The build stage counts late runs that have calls.
        if due.context.results_until.expired() && !matches!(report.outcome, ditto_sandbox::Outcome::Calls(_)) {
            self.stats.late(due.context.slot);
        }
        if !matches!(report.outcome, ditto_sandbox::Outcome::Calls(_) | ditto_sandbox::Outcome::NothingToDo) {
            tracing::debug!(outcome = ?report.outcome, "a run failed");
        }
        let reads = hash_reads(&report.reads);
        self.pass_on(Simulated { due, outcome: Ok(report.outcome), reads, permit }).await;
        kind
    }
}

impl Simulate {
    /// Acquires the permits that a run still lacks. A rerun with a proposal's signed values arrives without any.
    async fn permits(&self, due: &Due, permit: Option<Permit>) -> Result<(Permit, CostPermit<'_>), Deferral> {
        let permit = match permit {
            Some(permit) => permit,
            None => self.budget.take_proposed(due).await?,
        };
        Ok((permit, self.budget.take_processor(due).await?))
    }

    async fn pass_on(&self, simulated: Simulated) {
        let deadline = simulated.due.context.results_until;
        self.build.offer(simulated, deadline).await;
    }
}

/// The details of an outcome, for the history.
fn detail(outcome: &ditto_sandbox::Outcome) -> String {
    match outcome {
        ditto_sandbox::Outcome::Calls(calls) => format!("{} calls", calls.len()),
        ditto_sandbox::Outcome::Threw { message, line: Some(line) } => format!("{message} (line {line})"),
        ditto_sandbox::Outcome::Threw { message, line: None } | ditto_sandbox::Outcome::BadOutput { message } => {
            message.clone()
        }
        ditto_sandbox::Outcome::ForbiddenImport { specifier } => specifier.clone(),
        ditto_sandbox::Outcome::UnsupportedChain { id } => id.to_string(),
        _ => String::new(),
    }
}
