//! Executes the run that is due at anvil's time, one operation in each slot.

use std::path::PathBuf;

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::{SolCall, SolStruct, SolValue};
use anyhow::{Context, bail, ensure};
use clap::Args;
use ditto_chain::bindings::hook::DittoHook::handoverCall;
use ditto_chain::{ContractsConfig, DRY_RUN_ORIGIN, OperationFailure, OutcomeDecoder};
use ditto_evaluator::{Built, Code, Decided, Diagnostic, Evaluation, MAX_ITEMS, Stop, Unknown};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::WorkflowId;
use serde::Serialize;

use super::attempts::AnvilAttempts;
use super::deployment::DEPLOYER;
use super::node::Transaction;
use super::publication::{Installed, fetch_followed};
use super::{artifacts, idle};
use crate::chain::feeds::FeedFlags;
use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::chain::rehearsal::Rehearsal;
use crate::chain::run_report::{self, CallReport};
use crate::dry_run::ScriptRunner;
use crate::dry_run::first_attempt::{Attempts, FirstAttempt, Version, closed_note, closes_due_time, first_attempt};
use crate::dry_run::notes::Notes;
use crate::dry_run::simulation::actual::{DueRun, skip_warning};
use crate::lint::{size, submitter};
use crate::model::decoder::Decoder;
use crate::model::project::Project;
use crate::model::tokens::Units;
use crate::model::units::digits;
use crate::model::wait;
use crate::system;

/// How far a schedule's next time is searched: a year and a day.
const SEARCH_SECONDS: u64 = 366 * 86_400;

#[derive(Args)]
pub(crate) struct TestOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The URL of your anvil; CHAIN=URL for another chain that the workflow reads
    #[arg(long, value_name = "[CHAIN=]URL", required = true)]
    rpc: Vec<RpcFlag>,
    /// The compiled contracts whose errors are decoded. Default: `out` of the surrounding Foundry project
    #[arg(long, value_name = "DIRECTORY")]
    artifacts: Option<PathBuf>,
    #[command(flatten)]
    feeds: FeedFlags,
    /// Set one key of the manifest, such as `policy.max_call_gas=900000`. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    overrides: Vec<(String, String)>,
    /// Print everything as JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    #[default]
    NotDue,
    /// Its last due time had nothing to do.
    NothingToDo,
    Executed,
    /// Operators would not send the run's next operation.
    Refused,
    /// An operation passed its dry runs, and failed in its block.
    Reverted,
}

#[derive(Default, Serialize)]
pub(crate) struct Report {
    pub name: String,
    pub workflow: WorkflowId,
    pub account: Address,
    /// Whether this call has published the workflow or an edit.
    pub published: bool,
    pub outcome: Outcome,
    /// The start of the last evaluated slot, in Unix seconds.
    pub time: u64,
    /// The next time of its schedule, if it has one.
    pub next_time: Option<u64>,
    /// The operations that succeeded.
    pub operations: Vec<Operation>,
    pub logs: Vec<String>,
    pub diagnostics: Vec<Diagnostic>,
}

#[derive(Serialize)]
pub(crate) struct Operation {
    pub transaction: B256,
    pub calls: Vec<CallReport>,
    #[serde(serialize_with = "digits")]
    pub fee_wei: U256,
}

struct Test<'a> {
    options: &'a TestOptions,
    installed: Installed,
    decoder: Decoder,
    /// Artifacts can be large, so they are read only when something fails.
    unread_artifacts: Option<PathBuf>,
    report: Report,
}

/// Publishes the workflow if it has changed, and executes at most one run.
pub(crate) async fn run(options: &TestOptions, notes: &Notes) -> anyhow::Result<Report> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    ensure!(!project.manifest.overlap, "`overlap`: a test executes one run at a time, so add `--set overlap=false`");
    let unread_artifacts = match &options.artifacts {
        Some(dir) if !system::is_dir(dir) => bail!("--artifacts: there is no directory {}", dir.display()),
        Some(dir) => Some(dir.clone()),
        None => artifacts::foundry_out(&project.dir)?,
    };
    let follows = Box::pin(fetch_followed(&mut project, &options.rpc)).await?;
    let decoder = Decoder::gather(&project.manifest, &project.code);
    let installed = Installed::new(project, &options.rpc).await?;
    let publication = Box::pin(installed.publish(&decoder)).await?;
    let mut report = Report {
        name: installed.project.manifest.name.clone(),
        workflow: publication.id,
        account: installed.account,
        published: publication.is_new,
        diagnostics: publication.warnings,
        ..Report::default()
    };
    report.diagnostics.extend(follows.map(|follows| Code::Curator.note(format!("it runs {}", follows.in_words()))));
    let mut test = Test { options, installed, decoder, unread_artifacts, report };
    // Each operation handles at least one item.
    for _ in 0..MAX_ITEMS {
        if !Box::pin(test.run_slot(notes)).await? {
            return Ok(test.report);
        }
    }
    bail!("the run has not ended after {MAX_ITEMS} operations")
}

impl Test<'_> {
    /// Does what operators do in the next slot, and returns whether the run continues.
    async fn run_slot(&mut self, notes: &Notes) -> anyhow::Result<bool> {
        let network = self.installed.network().await?;
        let found = published::find(&network, self.report.workflow).await?;
        let chains = Chains::open(&network, &found).await?.context("operators cannot read the workflow's options")?;
        let chains =
            chains.with_sources(&[]).await.context("a trigger's chain does not answer: add `--rpc CHAIN=URL`")?;
        let Chains { workflow, slot, .. } = &chains;
        let schedule = chains.rules.schedule();
        let is_open = |slot: &u64| workflow.is_open(*slot, &schedule, network.block.rules.pin_lag);
        let first = schedule.slot_at_ms(workflow.valid_after.saturating_mul(1_000)).unwrap_or_default().max(slot + 1);
        let next = workflow.next_due_time(first, first + SEARCH_SECONDS / schedule.slot_seconds, &schedule);
        let next = next.filter(|next| workflow.is_scheduled() && is_open(next));
        self.report.next_time = next.map(|slot| schedule.start_seconds(slot));
        self.report.time = schedule.start_seconds(*slot);
        if !is_open(slot) {
            self.report.diagnostics.push(idle::not_valid(&chains));
            return Ok(false);
        }
        let past = chains.past().await?;
        let version = Version { found: &found, chains: &chains, past: &past };
        let Some(Decided { due_slot, owed, .. }) = Box::pin(self.owed_run(version, notes)).await? else {
            return Ok(false);
        };

        let project = &self.installed.project;
        let feeds = &self.options.feeds;
        let due = DueRun { project, network: &network, found: &found, slot: *slot, owed: &owed, feeds };
        let evaluated = due.evaluate::<ScriptRunner>(notes).await?;
        if let Some(mistake) = crate::lint::distance::check(evaluated.run.report.rounds) {
            anyhow::bail!("{mistake}");
        }
        self.report.logs.extend_from_slice(&evaluated.run.report.logs);
        match &evaluated.evaluation {
            Evaluation::Operation(built) => {
                self.add_warnings(&network, built).await?;
                self.report.outcome = self.execute(&network, built).await?;
                return Ok(self.report.outcome == Outcome::Executed && built.task.terms.share.leaves_events());
            }
            Evaluation::Refused(refusal) => {
                self.read_artifacts()?;
                self.report.outcome = Outcome::Refused;
                self.report.diagnostics.extend(evaluated.problems(refusal, &self.installed.project, &self.decoder));
            }
            _ if !self.report.operations.is_empty() => {}
            _ => {
                self.report.outcome = Outcome::NothingToDo;
                let has_events = !owed.logs.is_empty();
                if !owed.has_begun() && (workflow.is_scheduled() || has_events) {
                    AnvilAttempts { anvil: &self.installed.anvil, notes }.close(&chains, due_slot).await?;
                    if !workflow.is_scheduled() {
                        self.report.diagnostics.push(closed_note(workflow, schedule.start_seconds(due_slot)));
                    }
                }
            }
        }
        Ok(false)
    }

    /// The run that operators would attempt in the next slot. If there is none, the report says why.
    async fn owed_run(&mut self, version: Version<'_>, notes: &Notes) -> anyhow::Result<Option<Decided>> {
        let chains = version.chains;
        let workflow = &chains.workflow;
        let attempts = AnvilAttempts { anvil: &self.installed.anvil, notes };
        let report = &mut self.report;
        let decided = chains.decide_now(version.past).await;
        if chains.lacks_events() {
            return Err(Unknown.into());
        }
        let stop = match decided {
            Ok(decided) if decided.owed.has_begun() => return Ok(Some(decided)),
            Ok(decided) => {
                let first = first_attempt(&attempts, version, decided.due_slot, &[]).await;
                if first.context("cannot repeat the run at its due time's own block")? != FirstAttempt::Empty {
                    return Ok(Some(decided));
                }
                if report.operations.is_empty() {
                    report.outcome = Outcome::NothingToDo;
                }
                report.diagnostics.push(closed_note(workflow, chains.rules.schedule().start_seconds(decided.due_slot)));
                report.diagnostics.extend(report.next_time.map(|time| idle::slot_has_not_advanced(chains, time)));
                return Ok(None);
            }
            Err(Stop::Unknown | Stop::Condition) => return Err(Unknown.into()),
            Err(stop) => stop,
        };
        let last_empty = attempts.last_empty(workflow.id).await?;
        report.diagnostics.extend(idle::missing_contracts(chains).await?);
        report.diagnostics.extend(idle::missed_due_time(version, last_empty));
        report.diagnostics.extend(idle::expired_events(version).await?);
        report.diagnostics.push(idle::not_due(version, stop, report.next_time));
        let waits = wait::in_words(workflow, chains.rules.target_chain);
        report.diagnostics.extend(waits.into_iter().map(|wait| Code::NotDue.note(wait)));
        if let Stop::NotDue(why) = stop
            && closes_due_time(workflow, why)
            && let Some(due_slot) = chains.open_due_time().filter(|due_slot| last_empty < Some(*due_slot))
        {
            attempts.close(chains, due_slot).await?;
        }
        Ok(None)
    }

    /// Reports once what goes wrong only on a network: a sequencer refuses the operation, or its submitter is paid.
    async fn add_warnings(&mut self, network: &Network, built: &Built) -> anyhow::Result<()> {
        let Network { rpc, block, contracts, .. } = network;
        let rehearsal = Rehearsal {
            rpc,
            block: block.hash,
            account: self.report.account,
            entry_point: Some(contracts.entry_point),
            calls: &built.calls,
        };
        // A receipt does not show transfers of ether. The execution itself reports a failure.
        let logs = rehearsal.at(self.report.time.max(block.timestamp + 1)).await?.map_or_default(|done| done.logs);
        let mut units = Units::on(rpc.chain());
        units.learn(rpc, block.hash, logs.iter().map(|log| log.address)).await;
        let too_large = size::above_limit(rpc.chain(), &built.task.op.call_data);
        for warning in too_large.into_iter().chain(submitter::gain(&run_report::events(&logs, &self.decoder), &units)) {
            if self.report.diagnostics.iter().all(|reported| reported.code != warning.code) {
                self.report.diagnostics.push(warning);
            }
        }
        Ok(())
    }

    /// Hands an operation to the hook at the start of its slot, as a batch of its own.
    async fn execute(&mut self, network: &Network, built: &Built) -> anyhow::Result<Outcome> {
        let ContractsConfig { attestation_center, entry_point, .. } = network.contracts;
        let mut task = built.task.clone();
        task.op.pre_verification_gas += built.certificate.surcharge(1);
        let domain = SigningDomain { chain_id: network.rpc.chain(), attestation_center, entry_point };
        // The hook's bindings have their own copy of the operation's type.
        let arguments = (vec![task.packed()], vec![domain.consent(&task).eip712_hash_struct()], DEPLOYER);
        let handover = [&handoverCall::SELECTOR[..], &arguments.abi_encode_params()].concat();
        let anvil = &self.installed.anvil;
        anvil.advance_to(self.report.time).await?;
        let receipt = anvil.send(Transaction::call(DRY_RUN_ORIGIN, attestation_center, handover)).await?;
        let transaction = receipt.transaction_hash;
        let mut decoder = OutcomeDecoder::default();
        let mut logs = receipt.logs.iter().map(|log| &log.inner).filter(|log| log.address == entry_point);
        let executed = logs.find_map(|log| decoder.decode(log.topics(), &log.data.data));
        let executed = executed.with_context(|| format!("transaction {transaction} did not execute the operation"))?;
        if let Some(failure) = executed.failure {
            self.read_artifacts()?;
            let reason = match failure {
                OperationFailure::Calls(data) | OperationFailure::Paymaster(data) => self.decoder.revert(&data),
                OperationFailure::NoReason => self.decoder.revert(&[]),
            };
            let reverted =
                Code::Reverts.error(format!("the operation of transaction {transaction} reverted: {reason}"));
            self.report.diagnostics.push(reverted.with("transaction", transaction.to_string()));
            return Ok(Outcome::Reverted);
        }
        for skipped in built.trailer.part.iter().flat_map(|part| &part.skipped) {
            self.read_artifacts()?;
            self.report.diagnostics.push(skip_warning(skipped, &self.decoder));
        }
        let calls = run_report::of_calls(&built.calls, &self.decoder);
        self.report.operations.push(Operation { transaction, calls, fee_wei: executed.gas_cost });
        Ok(Outcome::Executed)
    }

    fn read_artifacts(&mut self) -> anyhow::Result<()> {
        let Some(out) = self.unread_artifacts.take() else { return Ok(()) };
        artifacts::learn_errors(&mut self.decoder, &out).with_context(|| format!("cannot read {}", out.display()))
    }
}
