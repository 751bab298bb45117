//! Adds what the views of a single workflow show besides its report. None of it changes the verdict.

use ditto_chain::BlockSpace;
use ditto_evaluator::{Code, Diagnostic, Severity};
use ditto_protocol::task::WorkflowId;
use futures::future::OptionFuture;

use crate::chain::following::Following;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Registered};
use crate::chain::{inspect, operator, outdated, prefetch};
use crate::dry_run::attempt;
use crate::dry_run::script_run::{ScriptResult, ScriptRun};
use crate::model::decoder::Decoder;
use crate::model::outcome::Attempt;
use crate::status::losses::LatestRuns;
use crate::status::summary::REPEATED;
use crate::status::{Finding, Memory, Report, Scope, Verdict, followers};

/// Maximum number of announced versions that are tried, the next one first: each takes a second or two.
const MAX_PREVIEWS: usize = 3;

pub(crate) struct Details {
    pub report: Report,
    /// With the names that the workflow's code contains.
    pub decoder: Decoder,
    /// The curator whose code and policy it follows.
    pub follows: Option<Following>,
    /// The result of a dry run now, or why none was possible. `None` if the view runs no scripts, or the workflow has ended.
    pub attempt: Option<Result<Attempt, String>>,
    /// Whether the dry run fails only because of a budget that renews before the next run.
    pub budget_renews: bool,
}

impl Details {
    /// Reads a workflow with its `last` executions.
    pub(crate) async fn read(
        scope: &Scope<'_>,
        id: WorkflowId,
        last: usize,
        operator: operator::Report,
    ) -> anyhow::Result<Self> {
        let (details, congestion, ()) = futures::join!(
            Box::pin(Self::read_workflow(scope, id, last, operator)),
            read_congestion(scope.network),
            prefetch::report_by_id(scope.network, id),
        );
        let mut details = details?;
        details.report.findings.extend(congestion.map(Finding::Congestion));
        Ok(details)
    }

    async fn read_workflow(
        scope: &Scope<'_>,
        id: WorkflowId,
        last: usize,
        operator: operator::Report,
    ) -> anyhow::Result<Self> {
        let Scope { network, nodes, script, .. } = *scope;
        let found = published::find(network, id).await?;
        let code = published::code(network, &found).await;
        let mut decoder = scope.decoder.clone();
        if let Some(text) = code.as_ref().ok().and_then(|code| std::str::from_utf8(code).ok()) {
            decoder.learn_code(text);
        }
        let scope = Scope { decoder: &decoder, is_detailed: true, ..*scope };
        let assess = async {
            let status = inspect::at(network, found.clone(), last.max(REPEATED), &decoder).await?;
            anyhow::Ok(Box::pin(Report::assess(&scope, status, operator, &mut Memory::default())).await)
        };
        let (report, latest, mut follows, (), _) = futures::join!(
            Box::pin(assess),
            Box::pin(LatestRuns::read(&scope, &found)),
            Following::of_workflow(network, &found),
            prefetch::past(network, &found),
            OptionFuture::from(script.is_some().then(|| Box::pin(prefetch::dry_run(network, &found)))),
        );
        let mut report = report?;
        Box::pin(report.add_losses(&scope, latest)).await;

        let mut tried = report.facts.attempted().cloned().map(Ok);
        if script.is_some() && !report.status.state.is_over() {
            if let Some(follows) = &mut follows {
                preview_versions(network, &report.status.found, follows, nodes).await;
            }
            if tried.is_none() {
                tried = Some(async { example_run(network, &report, &code?, nodes).await }.await);
            }
        }
        let is_spent_today = matches!(&tried, Some(Ok(tried)) if tried.renews && !tried.attempt.tells);
        let budget_renews = is_spent_today && report.facts.budgets_renew();
        let attempt = tried.map(|tried| match tried {
            Ok(tried) => Ok(add_attempt(&mut report, tried, budget_renews)),
            Err(error) => {
                report
                    .findings
                    .push(Finding::Tried(Code::NotTried.note(format!("a dry run was not possible: {error:#}"))));
                Err(format!("{error:#}"))
            }
        });
        // The dry run may have measured the gas only now.
        report.add_transaction_cap(&scope);
        report.findings.extend(check_outside_data(network, &report.status).await.into_iter().map(Finding::Checked));
        // Health needs the latest executions, also if none is shown.
        report.status.executions.truncate(last);
        report.status.earlier.truncate(last);
        Ok(Self { report, decoder, follows, attempt, budget_renews })
    }
}

/// Dry-runs the curator's next announced versions.
async fn preview_versions(network: &Network, found: &Registered, follows: &mut Following, nodes: &[RpcFlag]) {
    for next in follows.announced.iter_mut().take(MAX_PREVIEWS) {
        match followers::preview(network, found, next.from, nodes).await {
            Ok(attempt) => next.attempt = Some(attempt),
            Err(error) => next.not_tried = Some(format!("{error:#}")),
        }
    }
}

/// A dry run that the verdict did not need: of steps, or of a script that is not due. It only illustrates the workflow.
async fn example_run(
    network: &Network,
    report: &Report,
    code: &[u8],
    nodes: &[RpcFlag],
) -> anyhow::Result<ScriptResult> {
    let status = &report.status;
    let is_expected = report.facts.outlook.is_expected;
    let mut tried =
        attempt::dry_run(ScriptRun { network, nodes, found: &status.found, code, slot: None, owed: None }).await?;
    let works = tried.attempt.works;
    let is_replay = !tried.attempt.has_failed_read()
        && status.found.for_operators().has_events()
        && !is_expected
        && report.failed_read.is_none()
        && status.last_success().is_some();
    // Its failures and a list's funds would be those of events that are handled.
    anyhow::ensure!(!is_replay || (works && tried.items.is_empty()), "no new event is due since its last execution");
    let confirms_refusal = !tried.attempt.has_failed_read() && matches!(report.verdict, Verdict::Refused { .. });
    tried.attempt.tells = is_expected && (works || confirms_refusal);
    Ok(tried)
}

/// Adds the results of a dry run that the verdict does not count as problems.
fn add_attempt(report: &mut Report, tried: ScriptResult, renews: bool) -> Attempt {
    if let Some(progress) = report.losses.progress.as_mut().filter(|_| tried.has_begun) {
        progress.item_keys = tried.keys();
    }
    let ScriptResult { attempt, problems, warnings, run_wei, gas, .. } = tried;
    report.gas = gas.or(report.gas);
    // Without an execution, the cost would be that of the smallest call.
    if let Some(run_wei) = run_wei
        && report.status.latest().is_none()
    {
        report.status.run_wei = run_wei;
    }
    let as_severity = |severity| move |found| Finding::Tried(Diagnostic::with_severity(found, severity));
    if !attempt.tells {
        let severity = if renews { Severity::Note } else { Severity::Warning };
        report.findings.extend(problems.into_iter().map(as_severity(severity)));
    }
    // A mistake that would prevent a publication does not stop a published workflow.
    report.findings.extend(warnings.into_iter().map(as_severity(Severity::Warning)));
    attempt
}

/// Warnings about outside data that has changed.
async fn check_outside_data(network: &Network, status: &WorkflowStatus) -> Vec<Diagnostic> {
    if status.state.is_over() {
        return Vec::new();
    }
    let found = &status.found;
    let outdated = outdated::warnings(
        &network.rpc,
        network.block.hash,
        network.block.timestamp,
        &found.workflow.triggers,
        &found.options(),
    )
    .await;
    Code::Outdated.warnings(outdated)
}

/// Congestion only explains delays, so the report is complete without it.
async fn read_congestion(network: &Network) -> Option<String> {
    let block = (network.block.number, network.block.hash).into();
    BlockSpace::read(&network.rpc, block).await.ok()?.congestion()
}
