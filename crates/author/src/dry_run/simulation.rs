//! One run of a workflow's script, with real chains.

pub(crate) mod actual;
mod sandboxed;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use alloy::primitives::Address;
use anyhow::bail;
use clap::Args;
use ditto_chain::{Rpc, RpcError};
use ditto_config::address::parse_address;
use ditto_evaluator::{Code, Diagnostic, Evaluation, Item, LONGEST_WAIT_DAYS, List, waits_long};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::registry::triggers::Trigger;

use self::sandboxed::{RunEvents, Sandboxed};
use crate::chain::block::Block;
use crate::chain::feeds::FeedFlags;
use crate::chain::nodes::{self, At, BlockFlag, RpcFlag};
use crate::chain::run_report::{self, ChainBlock, Problem, Used};
use crate::chain::saved_state::{self, StateChange};
use crate::chain::support::Unsupported;
use crate::chain::{holding, later};
use crate::dry_run::calls::{CheckedCalls, Extent};
use crate::dry_run::evaluation::{self, Case, Session, Subject};
use crate::dry_run::explain::{Explanation, Facts, explain};
use crate::dry_run::in_progress;
use crate::dry_run::notes::Notes;
use crate::dry_run::result::DryRun;
use crate::dry_run::runner::Runner;
use crate::lint;
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::project::Project;
use crate::model::recorder::RecordedRun;
use crate::model::tokens::Units;
use crate::model::{limits, publication, wait};
use crate::system::compile_module;

#[derive(Args, Default)]
pub(crate) struct RunOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Endpoint: URL for the target chain, CHAIN=URL for another one. Overrides the manifest
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Block to read at: `latest`, a number or a hash; CHAIN=… for another chain than the target
    #[arg(long, value_name = "[CHAIN=]BLOCK", conflicts_with = "slot")]
    pub block: Vec<BlockFlag>,
    /// Run as in this slot, past or future, at the blocks that operators use for it. Needs `[network]`
    #[arg(long)]
    pub slot: Option<u64>,
    /// Run for this account instead of the manifest's
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// Use this JSON object for `ctx.args` instead of the manifest's
    #[arg(long, value_name = "JSON")]
    pub args: Option<String>,
    /// Use this JSON for `ctx.state` instead of the saved state: a bigint is written "5n", and `null` is no state
    #[arg(long, value_name = "JSON", allow_hyphen_values = true)]
    pub state: Option<String>,
    /// The workflow's id in the registry, for `ctx.workflow`, `ctx.occurrence` and the seed of `Math.random`
    #[arg(long, default_value_t = 1)]
    pub id: WorkflowId,
    #[command(flatten)]
    pub feeds: FeedFlags,
    /// Print everything as JSON
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest, such as `policy.max_call_gas=900000`. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    pub overrides: Vec<(String, String)>,
    /// Run on the network of this file instead of the manifest's: a workflow's directory, or a node's configuration
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
}

/// Runs the workflow, and tries its calls. A list continues the published version's run, if that is unfinished.
///
/// # Errors
/// When there was no run.
pub(crate) async fn simulate<R: Runner>(
    project: &Project,
    options: &RunOptions,
    notes: &Notes,
) -> anyhow::Result<DryRun> {
    let manifest = &project.manifest;
    let mut fresh = Box::pin(simulate_with::<R>(project, options, notes, None)).await?;
    if fresh.items.is_empty() || options.slot.is_some() || !options.block.is_empty() {
        return Ok(fresh);
    }
    let block = fresh.blocks.iter().find(|pin| pin.chain == manifest.target_chain).map(|pin| pin.block);
    let Some(block) = block else { return Ok(fresh) };
    match Box::pin(in_progress::subject(project, block)).await {
        Ok(Some((id, subject))) => {
            let published = Published { subject, is_owed: true, at: At::Hash(block.hash) };
            let mut rest = Box::pin(simulate_with::<R>(project, options, notes, Some(published))).await?;
            let message = format!("the dry run covers only the open items of workflow {id}'s run in progress");
            rest.warnings.push(Code::EditTakesOver.note(message).with("workflow", id));
            return Ok(rest);
        }
        Ok(None) => {}
        Err(error) => {
            let message = format!("the dry run covers the whole list, although a run may be in progress: {error}");
            fresh.warnings.push(Code::EndpointIncomplete.warning(message));
        }
    }
    Ok(fresh)
}

/// What a published workflow has in place of a new publication's defaults.
pub(crate) struct Published {
    pub subject: Subject,
    /// Whether the subject has the events and items of a due run. Otherwise the last events serve as an example.
    pub is_owed: bool,
    /// The block at which the subject was read. A later one could already have the run's further operations.
    pub at: At,
}

fn pins(blocks: &BTreeMap<u64, Block>) -> Vec<Pin> {
    blocks.iter().map(|(id, block)| Pin { chain_id: *id, number: block.number, hash: block.hash }).collect()
}

/// As [`simulate`], also for a published workflow.
pub(crate) async fn simulate_with<R: Runner>(
    project: &Project,
    options: &RunOptions,
    notes: &Notes,
    published: Option<Published>,
) -> anyhow::Result<DryRun> {
    let manifest = &project.manifest;
    let mut decoder = Decoder::gather(manifest, &project.code);
    let policy = publication::policy_in_force(manifest)?;

    if let Some(failed) = compile_failure::<R>(project, &decoder, notes) {
        return Ok(failed);
    }
    let mut chains = nodes::connect(manifest).await?;
    let target = target(manifest, options.slot, published.as_ref())?;
    let mut blocks = nodes::blocks(&chains, manifest.target_chain, target, &options.block).await?;
    read_rules(manifest, &chains, &mut blocks).await?;
    let mut warnings = later::advance(&mut chains, &mut blocks, target).await?;
    let pins = pins(&blocks);
    let rpc = &chains[&manifest.target_chain];
    let block = &blocks[&manifest.target_chain];
    let unsupported = find_unsupported(manifest, rpc, block).await?;
    warnings.extend(unsupported.map(|unsupported| unsupported.diagnostic(manifest.network)));
    let state = saved_state::initial(manifest, options.state.as_deref(), rpc, block.hash).await?;
    let pinned = Pinned::new(manifest, &blocks, options.slot);

    let runner = R::new(manifest, &chains, &pins, notes);
    let (subject, events) = subject_and_events(project, published, options.id, &chains, &blocks, &pins).await;
    let handled = subject.as_ref().and_then(|subject| subject.owed.progress.as_ref()?.handled_keys());
    let script = Sandboxed { project, options, pinned: &pinned, pins: &pins, runner: &runner, handled };
    let mut recorded = script.with_whole_list(events).await?;
    let contracts = manifest.contracts().filter(|_| unsupported != Some(Unsupported::Contracts));
    let case = Case { manifest, policy: &policy, rpc, block, seconds: pinned.seconds, contracts };
    let longest_wait = subject.as_ref().and_then(longest_wait);
    let evaluated = match subject {
        Some(subject) if recorded.report.outcome != Outcome::NothingToDo => {
            case.evaluate(subject, Session::Assumed, &script, recorded.report.outcome.clone()).await
        }
        _ => Ok(None),
    };
    let failed_check = failed_check(&recorded.report.outcome, evaluated.as_ref().err());
    // The check of the calls warns that the operation is unchecked, and the dry run counts as incomplete.
    let evaluated = evaluated.unwrap_or_default().filter(|one| !matches!(one.evaluation, Evaluation::Trouble(_)));
    let needs_no_operation =
        matches!(recorded.report.outcome, Outcome::NothingToDo | Outcome::TimedOut | Outcome::OutOfMemory);
    let is_incomplete = (evaluated.is_none() || block.rules.lacks_prices) && !needs_no_operation;
    let returned = show_plain_calls(&mut recorded.report.outcome, evaluated.as_ref());
    let state = state.map(|before| StateChange::extract(manifest, &before, &mut recorded.report.outcome));
    // The sandbox reports `return "discard"` as a run without calls.
    let discards = returned.is_none() && matches!(&recorded.report.outcome, Outcome::Calls(calls) if calls.is_empty());
    if discards {
        recorded.report.outcome = Outcome::NothingToDo;
    }
    if !options.json {
        decoder.units = Units::on(manifest.target_chain);
        learn_units(manifest, &mut decoder.units, &recorded, &chains, &blocks).await;
    }
    let mut run = describe_run::<R>(project, &recorded, &pinned, &decoder, notes);
    run.triggers = holding::triggers(manifest, &chains, &blocks, pinned.slot, &decoder).await;
    run.watching = wait::in_words(&wait::workflow(manifest), manifest.target_chain);
    run.watching.extend(runner.watching(manifest, &recorded, &blocks).await);
    run.watching.extend(longest_wait);
    warnings.extend(lint::distance::check(recorded.report.rounds));
    warnings.extend(static_warnings::<R>(project, &chains, &blocks).await);
    warnings.extend(unfollowed_chain(manifest, &recorded.report.outcome, rpc, block).await);
    if let Outcome::Calls(calls) = &recorded.report.outcome {
        let returned = returned.as_ref().unwrap_or(calls);
        run.checked = Box::pin(case.check(returned, evaluated.as_ref(), Extent::Effects, &mut decoder)).await;
        let own = lint::echo::own_events(manifest, calls, &run.checked.events, &decoder);
        if !own.is_empty() && (project.declared.is_some() || script.reacts_to(&own, block).await?) {
            warnings.extend(lint::echo::warning(manifest, &own, &decoder));
        }
        if project.declared.is_none() {
            let unprotected = lint::swaps::check_calls(calls, &recorded.reads, &decoder);
            warnings.extend(Code::SwapWithoutMinimum.warnings(unprotected));
        }
        warnings.append(&mut run.checked.findings);
    }
    Ok(DryRun {
        discards,
        state,
        warnings,
        items: list_items(returned.as_deref()),
        is_incomplete: is_incomplete || run.checked.is_incomplete,
        failed_check: failed_check.or(run.checked.failed_request.as_ref().map(ToString::to_string)),
        ..run
    })
}

/// The error that hides the risks of a run with this outcome. `unevaluated` is the evaluator's.
fn failed_check(outcome: &Outcome, unevaluated: Option<&anyhow::Error>) -> Option<String> {
    match outcome {
        Outcome::ReadFailed => Some("a read of the script failed".to_owned()),
        // Only the evaluator's result shows whether a list stays within the run's limits.
        Outcome::Calls(calls) if List::is_list(calls) => unevaluated.map(|error| format!("{error:#}")),
        _ => None,
    }
}

/// Adds the network's rules to the target chain's block.
async fn read_rules(
    manifest: &Manifest,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &mut BTreeMap<u64, Block>,
) -> anyhow::Result<()> {
    let id = manifest.target_chain;
    if let Some(block) = blocks.get_mut(&id) {
        let network = serde_json::json!(manifest.network);
        block.rules = crate::chain::block::Rules::read(&chains[&id], &manifest.chains[&id], &network, block).await?;
    }
    Ok(())
}

/// Why the manifest's network, if it names one, does not follow this release's rules.
async fn find_unsupported(manifest: &Manifest, rpc: &Rpc, block: &Block) -> Result<Option<Unsupported>, RpcError> {
    let Some(contracts) = manifest.contracts() else { return Ok(None) };
    Unsupported::find(rpc, &contracts, block).await
}

/// The result for code that does not compile, which needs no endpoint.
fn compile_failure<R: Runner>(project: &Project, decoder: &Decoder, notes: &Notes) -> Option<DryRun> {
    let limits = Limits::default();
    if project.declared.is_some() || project.code.len() > limits.code_bytes as usize {
        return None;
    }
    let outcome = compile_module(&project.code, limits.code_nesting).err()?;
    Some(describe_run::<R>(project, &RecordedRun::without_run(outcome), &Pinned::default(), decoder, notes))
}

/// A list's items, without the calls that precede them.
fn list_items(returned: Option<&[ditto_sandbox_api::Call]>) -> Vec<Item> {
    let mut items = returned.and_then(List::read).unwrap_or_default().items;
    items.retain(|item| !item.key.is_opening());
    items
}

/// The warnings that do not depend on what a run returns.
async fn static_warnings<R: Runner>(
    project: &Project,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
) -> Vec<Diagnostic> {
    let manifest = &project.manifest;
    let rpc = &chains[&manifest.target_chain];
    let block = &blocks[&manifest.target_chain];
    let mut warnings = written_mistakes(project);
    if project.declared.is_none() {
        warnings.extend(Code::NotTried.warnings(R::unchecked()));
    }
    warnings.extend(lint::chain::check_project(project, rpc, block).await);
    warnings.extend(Code::InvalidTrigger.warnings(lint::events::check_signatures(manifest, chains, blocks).await));
    if let Some(account) = manifest.account {
        warnings.extend(lint::chain::check_account(rpc, block, account).await);
    }
    warnings
}

/// Reports a chain that the script asks for and the network does not follow. [`static_warnings`] sees only the manifest's.
async fn unfollowed_chain(manifest: &Manifest, outcome: &Outcome, rpc: &Rpc, block: &Block) -> Option<Diagnostic> {
    let Outcome::UnsupportedChain { id } = outcome else { return None };
    lint::chain::check_read(rpc, &manifest.contracts()?, block, *id).await
}

/// The workflow that the evaluator judges, and the events that its script receives.
async fn subject_and_events(
    project: &Project,
    published: Option<Published>,
    id: WorkflowId,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
    pins: &[Pin],
) -> (Option<Subject>, RunEvents) {
    let manifest = &project.manifest;
    let block = &blocks[&manifest.target_chain];
    match published {
        Some(Published { subject, is_owed: true, .. }) => {
            let events = RunEvents::owed(&subject.owed);
            (Some(subject), events)
        }
        other => {
            let (events, more) = match project.declared {
                Some(_) => Default::default(),
                None => holding::events(manifest, chains, blocks).await,
            };
            let subject = other.map(|published| published.subject);
            let subject = subject.or_else(|| Subject::unpublished(project, id, block));
            (subject.map(|subject| subject.with_events(events.clone(), more, pins)), RunEvents { events, more })
        }
    }
}

/// Replaces an outcome by the calls to show: all of a list's, or those for the first operation's events. Returns the
/// calls to judge, if they differ from those or are none.
fn show_plain_calls(
    outcome: &mut Outcome,
    evaluated: Option<&evaluation::Evaluated>,
) -> Option<Vec<ditto_sandbox_api::Call>> {
    let is_list = matches!(&*outcome, Outcome::Calls(calls) if List::is_list(calls));
    if !is_list && let Some(calls) = evaluated.and_then(evaluation::Evaluated::calls_for_events) {
        *outcome = Outcome::Calls(calls.to_vec());
    }
    let mut returned = None;
    if let Outcome::Calls(calls) = outcome {
        let only_skips = evaluated.is_some_and(|evaluated| !evaluated.skipped().is_empty());
        returned = (is_list || (calls.is_empty() && only_skips)).then(|| calls.clone());
        *calls = evaluation::plain_calls(calls);
    }
    returned
}

fn longest_wait(subject: &Subject) -> Option<String> {
    let workflow = &subject.workflow;
    let has_events = workflow.has_events() && workflow.is_serial();
    let waits = has_events && waits_long(workflow);
    waits.then(|| {
        format!("its events wait for its other triggers and its `interval`, for at most {LONGEST_WAIT_DAYS} days")
    })
}

/// The problems that the manifest and the code show without a run.
fn written_mistakes(project: &Project) -> Vec<Diagnostic> {
    let manifest = &project.manifest;
    // Without a trigger that can be read, the report has no line about any.
    let triggers = publication::triggers(manifest).and_then(|_| publication::crossing_option(manifest));
    let mut found = Code::InvalidTrigger.warnings(triggers.err().map(|error| error.to_string()));
    found.extend(lint::find(project).iter().map(|hazard| hazard.diagnostic(project)));
    found
}

/// Fetches the units of the tokens that are called, read, compared or limited.
async fn learn_units(
    manifest: &Manifest,
    units: &mut Units,
    recorded: &RecordedRun,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
) {
    let limited = limits::explicit(manifest).ok().flatten().map_or_default(|limits| limits.tokens());
    let called: Vec<Address> = match &recorded.report.outcome {
        Outcome::Calls(calls) => calls.iter().map(|call| call.to.into()).collect(),
        _ => Vec::new(),
    };
    let on_target = Vec::from_iter(limited.iter().chain(&called).copied());
    let triggers = publication::triggers(manifest).unwrap_or_default();
    let compared: Vec<(u64, Address)> = triggers
        .iter()
        .filter_map(|one| match Trigger::parse(one.kind, &one.data) {
            Ok(Trigger::Condition(condition)) => Some((condition.chain_id, condition.target)),
            _ => None,
        })
        .collect();
    for (chain, rpc) in chains {
        let compared = compared.iter().filter(|(id, _)| id == chain).map(|(_, target)| *target);
        let read = recorded.reads.iter().filter(|read| read.request.chain_id == *chain).filter_map(run_report::target);
        let here = if *chain == manifest.target_chain { &on_target[..] } else { &[] };
        units.learn(rpc, blocks[chain].hash, read.chain(here.iter().copied()).chain(compared)).await;
    }
}

/// The target chain's block if no flag names one.
fn target(manifest: &Manifest, slot: Option<u64>, published: Option<&Published>) -> anyhow::Result<At> {
    let Some(slot) = slot else { return Ok(published.map_or(At::Latest, |published| published.at)) };
    let Some(schedule) = manifest.network else {
        bail!("--slot: workflow.toml has no [network] with genesis_seconds and slot_seconds, so no slot has a time");
    };
    let lag = manifest.chains.get(&manifest.target_chain).map_or(0, |chain| chain.pin_lag_seconds);
    Ok(At::Time(schedule.start_seconds(slot).saturating_sub(lag)))
}

/// Slot and time as a run sees them.
#[derive(Debug, Default)]
struct Pinned {
    slot: u64,
    seconds: u64,
    blocks: Vec<ChainBlock>,
}

impl Pinned {
    fn new(manifest: &Manifest, blocks: &BTreeMap<u64, Block>, slot: Option<u64>) -> Self {
        let shown = blocks.iter().map(|(chain, block)| ChainBlock { chain: *chain, block: *block }).collect();
        let target = blocks.get(&manifest.target_chain);
        let at = target.map_or(0, |block| block.timestamp);
        let lag = manifest.chains.get(&manifest.target_chain).map_or(0, |chain| chain.pin_lag_seconds);
        let (slot, seconds) = match manifest.network {
            Some(schedule) => {
                let slot = slot.unwrap_or_else(|| first_slot_at(schedule, at.saturating_add(lag)));
                (slot, schedule.start_seconds(slot))
            }
            None => (0, at.saturating_add(lag)),
        };
        Self { slot, seconds, blocks: shown }
    }
}

/// The first slot that starts at or after this second. The block is the pin of such a slot.
pub(crate) fn first_slot_at(schedule: SlotSchedule, seconds: u64) -> u64 {
    seconds.saturating_sub(schedule.genesis_seconds).div_ceil(schedule.slot_seconds.max(1))
}

/// Builds the part of the report that needs no further requests.
fn describe_run<R: Runner>(
    project: &Project,
    recorded: &RecordedRun,
    pinned: &Pinned,
    decoder: &Decoder,
    notes: &Notes,
) -> DryRun {
    let RecordedRun { report, reads, .. } = recorded;
    let limits = &Limits::default();
    let calls = run_report::calls(&report.outcome, decoder);
    let problem = explain_failure(project, recorded, notes).map(|explanation| Problem {
        message: explanation.headline,
        line: explanation.line,
        columns: explanation.columns,
        advice: explanation.advice,
    });
    DryRun {
        workflow: project.manifest.name.clone(),
        code_hash: project.code_hash(),
        declared: project.declared.is_some(),
        engine_id: R::engine_id(limits),
        blocks: pinned.blocks.iter().map(|pin| ChainBlock { chain: pin.chain, block: pin.block }).collect(),
        slot: pinned.slot,
        timestamp_ms: pinned.seconds.saturating_mul(1_000),
        outcome: report.outcome.clone(),
        discards: false,
        state: None,
        problem,
        used: Used {
            wall_ms: report.wall.as_secs_f64() * 1_000.0,
            cpu_ms: report.cpu.as_secs_f64() * 1_000.0,
            peak_memory_bytes: report.peak_memory_bytes,
            reads: reads.len(),
            rounds: report.rounds,
            output_bytes: calls.iter().map(|call| 52 + call.data.len()).sum(),
            code_bytes: project.code_bytes().len(),
            log_lines: report.logs.len(),
        },
        reads: reads.iter().map(|read| run_report::read(read, decoder)).collect(),
        logs: report.logs.clone(),
        calls,
        limits: limits.clone(),
        session_limits: session_limits(&project.manifest, decoder),
        checked: CheckedCalls::default(),
        triggers: Vec::new(),
        watching: Vec::new(),
        warnings: Vec::new(),
        items: Vec::new(),
        is_incomplete: false,
        failed_check: None,
    }
}

/// Why a script's run has failed, if it has.
fn explain_failure(project: &Project, recorded: &RecordedRun, notes: &Notes) -> Option<Explanation> {
    let RecordedRun { report, reads, .. } = recorded;
    let Project { code, manifest, .. } = project;
    let limits = &Limits::default();
    explain(
        &report.outcome,
        &Facts { code, args: &manifest.args, limits, wall: report.wall, reads, notes: &notes.take() },
    )
}

/// The limits that the chain enforces, as text.
fn session_limits(manifest: &Manifest, decoder: &Decoder) -> Vec<String> {
    let limits = limits::explicit(manifest).ok().flatten();
    limits.map_or_default(|limits| limits.in_units(&decoder.units.all_here()).in_words())
}

#[cfg(test)]
mod tests {
    use ditto_chain::bindings::attestation_center::AttestationCenter::announcementCall;

    use super::*;
    use crate::fixtures::{GOOD, endpoint, load, network, returned};

    #[tokio::test]
    async fn a_script_s_read_of_a_chain_that_is_not_followed_is_a_risk() {
        let answer = returned::<announcementCall>(&"[chains.1]\n[chains.10]\n".to_owned());
        let network = network(endpoint(move |_, _| answer.clone()));
        let mut manifest = load(GOOD).unwrap();
        manifest.chains.get_mut(&manifest.target_chain).unwrap().contracts = Some(network.contracts);
        for (outcome, is_risk) in [
            (Outcome::UnsupportedChain { id: 5 }, true),
            (Outcome::UnsupportedChain { id: 10 }, false),
            (Outcome::NothingToDo, false),
        ] {
            let found = unfollowed_chain(&manifest, &outcome, &network.rpc, &network.block).await;
            assert_eq!(found.is_some_and(|found| found.code.is_risk()), is_risk, "{outcome:?}");
        }
    }

    #[test]
    fn a_block_is_the_pin_of_the_first_slot_after_it() {
        let schedule = SlotSchedule { genesis_seconds: 100, slot_seconds: 12 };
        assert_eq!(first_slot_at(schedule, 100), 0);
        assert_eq!(first_slot_at(schedule, 101), 1);
        assert_eq!(first_slot_at(schedule, 112), 1);
        assert_eq!(first_slot_at(schedule, 113), 2);
        assert_eq!(first_slot_at(schedule, 5), 0, "the block is older than the genesis");
    }
}
