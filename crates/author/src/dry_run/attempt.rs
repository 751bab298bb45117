//! Runs a published workflow as if it were due now: its code, arguments and session policy from the chain, in the
//! sandbox, and its calls tried as operators try them.
//!
//! A workflow can look healthy although each of its runs is refused. This detects it before the next run.

use std::path::PathBuf;

use alloy::primitives::keccak256;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::{Code, Diagnostic, Join, Severity, rendered};
use ditto_host::Untrusted;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::curated::Follow;
use ditto_workflow::registry::options::for_script;
use ditto_workflow::registry::triggers::{KIND_LIMIT, PublishedTrigger, Trigger};
use futures::future::BoxFuture;
use serde_json::json;

use crate::chain::feeds::FeedFlags;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At, RpcFlag};
use crate::chain::permissions::{Permissions, Refusal};
use crate::chain::published::{self, Registered};
use crate::chain::session_id::SessionId;
use crate::chain::{cost, curators, following};
use crate::dry_run::ScriptRunner;
use crate::dry_run::calls::CheckedCalls;
use crate::dry_run::evaluation::Subject;
use crate::dry_run::notes::Notes;
use crate::dry_run::script_run::{MissingEndpoint, ScriptResult, ScriptRun, Scripts};
use crate::dry_run::simulation::{Published, RunOptions, simulate_with};
use crate::lint;
use crate::model::decoder::Decoder;
use crate::model::manifest::{FollowTable, FollowedPolicy, Manifest, TriggerTable};
use crate::model::outcome::Attempt;
use crate::model::project::Project;
use crate::model::restored::{policy, text_or_calls};

/// Dry runs take turns, because each has a sandbox of its own, and a script has a time limit.
static RUNNING: futures::lock::Mutex<()> = futures::lock::Mutex::new(());

/// [`dry_run`] with the signature that assessments need.
pub(crate) fn for_assessment(run: ScriptRun<'_>) -> BoxFuture<'_, anyhow::Result<ScriptResult>> {
    Box::pin(dry_run(run))
}

/// Runs scripts with these endpoints of other chains.
pub(crate) fn scripts(nodes: &[RpcFlag]) -> Scripts<'_> {
    Scripts { run: for_assessment, nodes }
}

/// Runs the workflow as of now, or as of a slot of the last minutes, with the events and items of a due run.
///
/// # Errors
/// When no run was possible: there is a [`MissingEndpoint`], no endpoint of a chain answers, or the published policy is
/// invalid.
pub(crate) async fn dry_run(run: ScriptRun<'_>) -> anyhow::Result<ScriptResult> {
    let ScriptRun { network, found, code, .. } = run;
    let followed = followed_policy(network, found, code).await?;
    Box::pin(dry_run_with_policy(run, followed)).await
}

/// A follower's two policies. Only a follower runs other code than it has published.
pub(crate) async fn followed_policy(
    network: &Network,
    found: &Registered,
    code: &[u8],
) -> anyhow::Result<Option<FollowedPolicy>> {
    if keccak256(code) == found.workflow.codeHash { Ok(None) } else { published::followed_policy(network, found).await }
}

/// As [`dry_run`], with a follower's two policies.
pub(crate) async fn dry_run_with_policy(
    run: ScriptRun<'_>,
    followed: Option<FollowedPolicy>,
) -> anyhow::Result<ScriptResult> {
    let _turn = RUNNING.lock().await;
    let ScriptRun { network, nodes, found, code, slot, owed } = run;
    let mut project = project(network, found, code)?;
    project.manifest.followed_policy = followed;
    if keccak256(code) != found.workflow.codeHash {
        project.manifest.follow = read_follow_table(network, found).await?;
    }
    nodes::apply(&mut project.manifest, nodes)?;
    project.manifest.chains.retain(|_, chain| !chain.rpc.is_empty());
    let feeds = FeedFlags { values: Vec::new(), operator: network.operator.clone() };
    // Programs read the calls of `status --json`.
    let options = RunOptions { id: found.id, slot, feeds, json: true, ..RunOptions::default() };
    let is_owed = owed.is_some();
    let subject = Subject::published(network, found, &project, owed.unwrap_or_default()).await?;
    let has_begun = subject.owed.has_begun();
    let has_events = !subject.owed.logs.is_empty();
    let has_more_events = subject.owed.part;
    let published = Some(Published { subject, is_owed, at: At::Hash(network.block.hash) });
    let mut report = simulate_with::<ScriptRunner>(&project, &options, &Notes::default(), published).await?;
    let mut problems = report.problems();
    let mut warnings = std::mem::take(&mut report.warnings);
    if report.outcome == Outcome::ReadFailed
        && let Some(failed) = &report.problem
    {
        problems = vec![
            Code::NotTried
                .error(Untrusted(&failed.message).multiline())
                .remedy(Join::Sentence, Untrusted(&failed.advice).multiline()),
        ];
        report.is_incomplete = true;
    }
    // The assessment reports these once for the workflow.
    warnings.retain(|warning| !matches!(warning.code, Code::NeedsEdition | Code::WaitNotChosen));
    // Operators with near endpoints run it.
    for warning in warnings.iter_mut().filter(|warning| warning.code == Code::TooManyRounds) {
        *warning = warning.clone().with_severity(Severity::Warning);
    }
    problems.extend(take_stops(&mut warnings));
    // The script fails for operators too only if the network does not follow that chain.
    if let Outcome::UnsupportedChain { id } = report.outcome
        && lint::chain::check_read(&network.rpc, &network.contracts, &network.block, id).await.is_none()
    {
        return Err(MissingEndpoint { chain: id }.into());
    }
    let triggers = found.triggers().unwrap_or_default();
    let conclusive = triggers.iter().zip(&report.triggers).all(|(trigger, held)| match trigger {
        Trigger::Event(_) => false,
        Trigger::Condition(_) => held.holds == Some(true),
        _ => true,
    });
    for (trigger, held) in triggers.iter().zip(&report.triggers) {
        if trigger.reads_a_chain() && (held.holds.is_none() || held.is_broken) {
            warnings.push(held.as_warning());
        } else if let Trigger::Condition(condition) = trigger {
            let holds = if held.holds == Some(true) { "holds" } else { "does not hold" };
            report.watching.push(format!("its condition on {} {holds}: {}", condition.target, held.detail));
        }
    }
    // The session's limits apply to single operations, so they do not explain the refusal of a list.
    let is_refused_list = !report.items.is_empty() && report.checked.operation.is_none() && !problems.is_empty();
    let refused = if is_refused_list {
        Refusal::default()
    } else {
        let mut decoder = Decoder::standard();
        decoder.learn_code(&project.code);
        let permissions = Permissions::read(network, SessionId::from(&found.workflow), decoder).await?;
        let calls = if let Outcome::Calls(calls) = &report.outcome { &calls[..] } else { &[] };
        session_refusal(&permissions, network, found, calls, &report.checked)
    };
    let renews = report.is_accepted() && refused.today.is_some() && refused.on_any_day.is_none();
    let spent = refused.spent;
    problems.extend(refused.today);
    let target = report.blocks.iter().find(|pin| pin.chain == network.rpc.chain());
    let attempt = Attempt {
        block: target.map_or(0, |pin| pin.block.number),
        outcome: report.outcome.clone(),
        calls: report.calls.iter().map(crate::chain::run_report::in_words).collect(),
        works: report.is_accepted() && problems.is_empty(),
        problems: rendered(&problems),
        // A feed's current value may be handled already.
        tells: (conclusive || is_owed) && found.options().feed_triggers.is_empty(),
        warnings: rendered(&warnings),
        watching: report.watching.iter().map(|line| Untrusted(&line).multiline()).collect(),
        has_broken_condition: report.triggers.iter().any(|trigger| trigger.is_broken),
    };
    let drops_events = has_events && (report.discards || has_more_events);
    Ok(ScriptResult {
        attempt,
        problems,
        warnings,
        renews,
        spent,
        items: report.items,
        has_begun,
        run_wei: report.checked.cost.map(|cost| cost.run_wei),
        gas: report.checked.gas,
        is_incomplete: report.is_incomplete,
        is_empty: report.outcome == Outcome::NothingToDo && !drops_events,
    })
}

/// Takes the warnings that a run would not begin, or not finish, as errors. They do not prevent a publication, because the
/// author may still remove the cause.
pub(crate) fn take_stops(warnings: &mut Vec<Diagnostic>) -> impl Iterator<Item = Diagnostic> {
    let stops = [Code::NoGasFunds, Code::LacksFunds, Code::RunLimit, Code::Reverts, Code::TooLarge];
    warnings
        .extract_if(.., move |warning| stops.contains(&warning.code))
        .map(|stop| stop.with_severity(Severity::Error))
}

/// The published terms of a workflow that follows a curator, as a manifest's table.
async fn read_follow_table(network: &Network, found: &Registered) -> anyhow::Result<Option<FollowTable>> {
    let Network { rpc, contracts, block, .. } = network;
    let published = following::content(rpc, contracts.registry, block, found.workflow.codeHash).await?;
    Ok(Follow::read(&published).map(|Follow { curator, name, notice, .. }| FollowTable {
        curator,
        name: curators::text(name),
        notice,
        version: None,
    }))
}

/// Checks the next operation against today's spending, which an assumed session leaves out. Without one, the calls explain
/// the evaluator's refusal in the limits' own terms.
pub(crate) fn session_refusal(
    permissions: &Permissions,
    network: &Network,
    found: &Registered,
    calls: &[Call],
    checked: &CheckedCalls,
) -> Refusal {
    if let Some(built) = &checked.operation {
        return permissions.refusal(&built.calls, Some(cost::lone_prefund(built)));
    }
    let gas = checked.trial.as_ref().and_then(|trial| trial.gas);
    permissions.refusal(calls, gas.map(|gas| found.prefund(&network.block, gas, &[])))
}

/// Reconstructs the project that the author's directory would contain.
pub(crate) fn project(network: &Network, found: &Registered, code: &[u8]) -> anyhow::Result<Project> {
    let workflow = &found.workflow;
    let args = for_script(std::str::from_utf8(&workflow.args).unwrap_or_default());
    let args: serde_json::Value = serde_json::from_str(&args).unwrap_or_else(|_| json!({}));
    let target = network.rpc.chain();
    // The endpoints' URLs are not converted to text, which would remove their passwords.
    let mut manifest: Manifest = serde_json::from_value(json!({
        "name": format!("workflow {}", found.id), "account": workflow.account, "target_chain": target, "args": args,
    }))?;
    manifest.chains.clone_from(&network.chains);
    if let Some(chain) = manifest.chains.get_mut(&target) {
        // A file may leave out the announced lag, which selects an earlier slot's block.
        chain.pin_lag_seconds = network.block.rules.pin_lag;
    }
    manifest.network = network.schedule;
    let options = found.options();
    manifest.any_event = options.any_event;
    manifest.overlap = options.overlap;
    manifest.finality_seconds = options.finality_seconds;
    manifest.confirmation_seconds = options.confirmation_seconds;
    let triggers = workflow.triggers.iter().filter(|trigger| trigger.kind != KIND_LIMIT);
    let published = |trigger: &WorkflowRegistry::Trigger| {
        let published = PublishedTrigger { kind: trigger.kind, data: trigger.data.to_vec() };
        TriggerTable { published: Some(published), ..TriggerTable::default() }
    };
    manifest.triggers = triggers.map(published).collect();
    let limit = found.limit();
    manifest.count = Some(limit.count).filter(|count| *count > 0);
    manifest.interval = Some(limit.interval_seconds).filter(|seconds| *seconds > 0);
    manifest.feeds = found.options().feeds;
    manifest.state = options.state;
    manifest.session_key = Some(workflow.sessionKey);
    if let Some(table) =
        options.crossing.as_ref().and_then(|crossing| manifest.triggers.get_mut(usize::from(crossing.trigger)))
    {
        table.once_per_crossing = Some(true);
    }
    manifest.policy = found.policy.as_ref().map_or_default(policy);
    manifest.paymaster = found.options().paymaster;
    let (text, declared) = text_or_calls(code)?;
    Ok(Project {
        dir: PathBuf::new(),
        manifest_path: PathBuf::new(),
        manifest,
        code_path: PathBuf::from("published.ts"),
        code: text,
        as_written: None,
        pieces: Vec::new(),
        unjoined: None,
        declared,
    })
}
