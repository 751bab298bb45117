//! `workflow status`: shows when a workflow is due, how its last executions ended, and what prevents it from
//! running.

mod json;

use std::path::PathBuf;

use alloy::primitives::U256;
use clap::Args;
use ditto_evaluator::{Code, Diagnostic};
use ditto_host::Untrusted;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, Style, WARNING, hanging};
use ditto_workflow::registry::triggers::Trigger;

use self::json::Status;
use crate::chain::cache::Cache;
use crate::chain::chosen::Chosen;
use crate::chain::executions::{Ended, Execution};
use crate::chain::feed_status::FeedState;
use crate::chain::local_names::LocalNames;
use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::permissions::Permissions;
use crate::chain::published::{Registered, times};
use crate::chain::read_error::ReadError;
use crate::chain::residence::Residence;
use crate::chain::session_id::SessionId;
use crate::chain::sponsor::Sponsor;
use crate::chain::{governance, operator, pruning};
use crate::commands::items_csv;
use crate::dry_run::script_run::RunScript;
use crate::dry_run::{attempt, log_notes};
use crate::model::amount::Amount;
use crate::model::outcome::Attempt;
use crate::model::state::State;
use crate::model::units::{date, in_groups};
use crate::model::{describe, session};
use crate::status::details::Details;
use crate::status::losses::{self, Losses, retry_advice};
use crate::status::{Finding, Health, Report, Scope, Verdict};
use crate::system::{PROGRAM, println};

/// Columns before the text of an entry.
const INDENT: usize = 12;
/// Most items that are named in one entry.
const NAMED: usize = 10;

#[derive(Args)]
pub(crate) struct StatusOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Node of another chain that the workflow reads
    #[arg(long, value_name = "CHAIN=URL")]
    pub rpc: Vec<RpcFlag>,
    /// Ask this operator why recent runs were not executed
    #[arg(long, env = "DITTO_OPERATOR_URL", value_name = "URL")]
    pub operator: Option<String>,
    /// Show this many of the last executions
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(0..=100))]
    pub last: u16,
    /// Do not try a run; report only what is on the chain
    #[arg(long)]
    pub no_run: bool,
    /// Print everything as JSON
    #[arg(long)]
    pub json: bool,
    /// Write every item's outcome, amount, transaction and fee to this CSV file
    #[arg(long, value_name = "FILE")]
    pub csv: Option<PathBuf>,
    /// Exit with 1 exactly if an active published workflow does not work, or cannot be assessed. `ditto-workflow` always does
    #[arg(long)]
    pub check: bool,
}

/// Reads and prints the state, and returns whether nothing prevents the workflow from running. With `--check`, a workflow
/// that is not active always passes.
///
/// # Errors
/// When there is no such workflow, or the endpoint does not respond.
pub(crate) async fn run(options: &StatusOptions) -> anyhow::Result<bool> {
    // The run's own report contains its details.
    log_notes::collect();
    let network = Network { operator: options.operator.clone(), ..options.network.open().await? };
    let _cache = Cache::open(&network);
    let id = options.id.id(&network).await?;
    let names = LocalNames::of(&options.network);
    let operator = match &options.operator {
        Some(url) => operator::report(url, id).await?,
        None => operator::Report::default(),
    };
    let scope = Scope {
        nodes: &options.rpc,
        script: (!options.no_run).then_some(attempt::for_assessment as RunScript),
        searched_runs: if options.csv.is_some() { items_csv::RUNS } else { losses::RUNS },
        ..Scope::new(&network, &names.known)
    };
    let details = Box::pin(Details::read(&scope, id, options.last.into(), operator));
    let (details, mut warnings) = futures::join!(details, network_warnings(&network));
    let mut details = details?;
    warnings.extend(session_warnings(&network, &details).await);
    if let Some(path) = &options.csv {
        let incomplete = items_csv::write(path, &network, &details.report.losses, &details.decoder).await?;
        warnings.extend(Code::EndpointIncomplete.warnings(incomplete));
    }
    details.report.findings.extend(warnings.into_iter().map(Finding::Checked));
    let status = Status::new(&network, &details, names.name(&details.report.status.found));
    if options.json {
        println!("{}", serde_json::to_string_pretty(&status)?);
    } else {
        show(&network, &details, &status);
    }
    Ok(details.report.verdict.passes() || (options.check && status.state != State::Active))
}

/// The warnings about the endpoint and the network. They are advice, so a failed read leaves one out.
async fn network_warnings(network: &Network) -> Vec<Diagnostic> {
    let (pruned, changes, faults) =
        futures::join!(pruning::warning(network), governance::read(network), governance::faults(network));
    let mut warnings = Code::EndpointIncomplete.warnings(pruned);
    warnings.extend(Code::GovernanceChange.warnings(changes.iter().flat_map(governance::describe)));
    warnings.extend(Code::WrongNetwork.warnings(faults.unwrap_or_default()));
    warnings
}

/// The same about the account, the session and rising fees.
async fn session_warnings(network: &Network, Details { report, decoder, .. }: &Details) -> Vec<Diagnostic> {
    let session = SessionId::from(&report.status.found.workflow);
    let (residence, permissions) =
        futures::join!(Residence::read(network, session.account), Permissions::read(network, session, decoder.clone()));
    let mut warnings = Code::WrongNetwork.warnings(residence.ok().and_then(Residence::warning));
    if !report.status.state.is_over() && permissions.is_ok_and(|permissions| permissions.limits.rules.is_empty()) {
        let message = "its session has no limits on the chain, so only the operators check its policy";
        warnings.push(Code::SessionLimits.warning(message));
    }
    warnings.extend(report.headroom(network).and_then(|headroom| headroom.funds_warning()));
    warnings
}

/// The style of a workflow's state.
pub(super) fn health_style(health: Health) -> Style {
    match health {
        Health::Working => GOOD,
        Health::Untried | Health::NotBegun => DIM,
        Health::Unknown | Health::Stopped => WARNING,
        Health::Failing => BAD,
    }
}

/// Whether the clock alone makes it due.
fn is_by_clock(found: &Registered) -> bool {
    found.options().feed_triggers.is_empty()
        && found.triggers().is_ok_and(|triggers| !triggers.iter().any(Trigger::reads_a_chain))
}

fn show(network: &Network, details: &Details, status: &Status<'_>) {
    let report @ Report { losses, .. } = &details.report;
    let found = &report.status.found;
    let dates = found.due_dates();
    let style = health_style(report.health());
    let name = status.name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
    println!("{BOLD}workflow {}{name}{BOLD:#} is {style}{}{style:#}", status.workflow, report.label());
    entry("account", &status.account.to_string());
    entry("code", &status.code_hash.to_string());
    for (index, trigger) in status.triggers.iter().enumerate() {
        entry(if index == 0 { "due" } else { "and" }, trigger);
    }
    for feed in status.feeds {
        entry("feed", &feed.in_words());
    }
    if let Some(words) =
        describe::window(status.valid_after.unwrap_or_default(), status.valid_until.unwrap_or_default())
    {
        entry("valid", &words);
    }
    let dates: Vec<String> = status.next.iter().map(|next| dates.in_words(next.at)).collect();
    match status.state {
        State::Active if dates.is_empty() && losses.progress.as_ref().is_some_and(|run| !run.finished) => {
            entry("next", "the run in progress continues");
        }
        State::Active | State::Waiting if dates.is_empty() && is_by_clock(found) => {
            entry("next", &format!("{WARNING}not once within a year{WARNING:#}"));
        }
        State::Active | State::Waiting if dates.is_empty() => {
            let cause = if status.feeds.is_empty() { "chain state" } else { "its triggers" };
            entry("next", &format!("depends on {cause}: the schedule alone gives no date"));
        }
        State::Active | State::Waiting => entry("next", &dates.join(", ")),
        _ => {}
    }
    show_executions(network, status, report.status.unknown_result.as_ref());
    show_losses(network, status, losses);
    if let Some(saved) = &status.saved_state {
        entry("state", saved);
    }
    if let Some(is_armed) = status.armed
        && !status.state.is_over()
    {
        let text = if is_armed {
            "armed: it acts when the condition holds"
        } else {
            "fired: it waits for the value to return"
        };
        entry("crossing", text);
    }
    if let Some(missed) = &status.missed
        && !report.overdue().is_some_and(|overdue| losses.has_missed(network, overdue.since))
    {
        entry("missed", &format!("{BAD}{missed}{BAD:#}"));
    }
    if let Some(congestion) = &status.congestion {
        entry("chain", &format!("{WARNING}{congestion}{WARNING:#}"));
    }
    show_gas_funds(status);
    if let Some(headroom) = report.headroom(network) {
        entry("", &headroom.in_words());
    }
    if let Some(tip) = &status.tip {
        entry("tip", tip);
    }
    if let Some(grant) = status.grant {
        entry("grant", &grant.in_words);
    }
    let end = status.session_until;
    let session = if status.session_open {
        session::in_words(status.state, end, (status.workflow, &network.flags))
    } else {
        "closed: operators cannot act under it".into()
    };
    entry("session", &session);
    show_curator(network, status);
    show_findings(network, details, status);
}

fn show_executions(network: &Network, status: &Status<'_>, unknown_result: Option<&ReadError>) {
    match network.schedule {
        Some(_) if status.executed == 0 && status.executed_earlier > 0 => {
            entry("executed", "no run began under this version")
        }
        Some(_) if status.executed == 0 => entry("executed", "never yet"),
        Some(_) => entry("executed", &times(status.executed)),
        None => entry("executed", "not known without the network's slots ([network])"),
    }
    for execution in status.executions {
        println!("{:INDENT$} {}", "", hanging(&describe_execution(execution, unknown_result), INDENT + 1));
    }
    if status.executed_earlier > 0 {
        entry("before", &format!("{} by the versions that it continues", times(status.executed_earlier)));
    }
    for execution in status.earlier_executions {
        let text =
            format!("{} {DIM}(workflow {}){DIM:#}", describe_execution(execution, unknown_result), execution.workflow);
        println!("{:INDENT$} {}", "", hanging(&text, INDENT + 1));
    }
    if status.uncounted > 0 {
        entry("uncounted", &format!("{}, only to save state, re-arm or discard events", times(status.uncounted)));
    }
}

fn show_gas_funds(status: &Status<'_>) {
    let left = status.runs_left.map_or_else(String::new, |left| match left {
        left if left > U256::from(1_000_000) => ": enough for more than a million runs".to_owned(),
        left => format!(": enough for about {} runs at the present fee", in_groups(&left.to_string())),
    });
    let deposit = Amount(status.deposit_wei).rounded();
    let balance = Amount(status.balance_wei).rounded();
    let has = match status.paymaster {
        Some(Sponsor { address, deposit_wei }) => {
            format!("paymaster {address} pays, from a deposit of {} at the EntryPoint", Amount(deposit_wei).rounded())
        }
        None => format!("a deposit of {deposit} at the EntryPoint, and {balance} of its own"),
    };
    entry("gas", &format!("{has}{left}"));
}

fn show_losses(network: &Network, status: &Status<'_>, losses: &Losses) {
    if let Some(progress) = &losses.progress {
        entry("progress", &progress.in_words());
    }
    for (index, item) in losses.skipped.iter().rev().take(NAMED).enumerate() {
        let text = format!("{:?}, due at {}: {}", item.key, date(item.due), Untrusted(&item.reason));
        entry(if index == 0 { "skipped" } else { "" }, &format!("{WARNING}{text}{WARNING:#}"));
    }
    if losses.skipped.len() > NAMED {
        entry("", &format!("and {} more; `--csv FILE` lists all", losses.skipped.len() - NAMED));
    }
    for selected in losses.skipped.chunk_by(|one, other| one.retry_flags() == other.retry_flags()) {
        let command =
            format!("{PROGRAM} retry {}{}{} --key FILE", status.workflow, selected[0].retry_flags(), network.flags);
        if selected.iter().any(|item| item.is_executed_later) {
            entry("", &retry_advice(selected, &command));
        } else {
            entry("", &format!("to pay them: {command}"));
        }
    }
    for loss in &losses.given_up {
        entry(if loss.due_times().is_empty() { "given up" } else { "missed" }, &format!("{BAD}{loss}{BAD:#}"));
        show_keys("items", &loss.items);
        show_keys("events", &loss.event_keys());
    }
    if losses.is_incomplete {
        entry("given up", &format!("not fully known: {}", losses.incomplete_cause()));
    }
}

fn show_keys(what: &str, keys: &[String]) {
    let named = Vec::from_iter(keys.iter().take(NAMED).map(|key| format!("{key:?}"))).join(", ");
    match keys.len() {
        0 => {}
        1..=NAMED => entry("", &format!("{what} {named}")),
        all => entry("", &format!("{what} {named} and {} more; `--csv FILE` lists all", all - NAMED)),
    }
}

fn show_curator(network: &Network, status: &Status<'_>) {
    let Some(follows) = &status.follows else { return };
    entry("follows", &follows.in_words());
    if let Some(withdrawal) = follows.withdrawal() {
        entry("warning", &format!("{WARNING}{withdrawal}{WARNING:#}"));
    }
    let leave = format!("`{PROGRAM} cancel {}{}`", status.workflow, network.flags);
    for (next, change) in follows.announced.iter().zip(follows.changes(&leave)) {
        entry("changes", &format!("{WARNING}{change}{WARNING:#}"));
        let tried = next.attempt.as_ref().map(Attempt::in_words);
        let not_tried = next.not_tried.as_ref().map(|why| format!("a dry run was not possible: {why}"));
        if let Some(text) = tried.or(not_tried) {
            entry("", &format!("version {} tried: {text}", next.version));
        }
        let calls = next.attempt.as_ref().map_or(&[][..], |attempt| &attempt.calls);
        for call in calls.iter().take(NAMED) {
            entry("", call);
        }
        if calls.len() > NAMED {
            entry("", &format!("and {} more; --json shows all", calls.len() - NAMED));
        }
        for problem in next.attempt.iter().flat_map(|attempt| &attempt.problems) {
            entry("", &format!("{BAD}{problem}{BAD:#}"));
        }
        for warning in next.attempt.iter().flat_map(|attempt| &attempt.warnings) {
            entry("", &format!("{WARNING}{warning}{WARNING:#}"));
        }
    }
}

/// The results of dry runs, and what prevents it from running.
fn show_findings(network: &Network, details: &Details, status: &Status<'_>) {
    let report = &details.report;
    let is_due = matches!(report.verdict, Verdict::Owed { .. });
    match (status.attempt, status.not_tried) {
        _ if details.budget_renews => entry("tried", "today's budget is spent, and renews before its next run"),
        // It must not claim that no run is due.
        (Some(attempt), _) if is_due || report.failed_read.is_some() => {
            entry("tried", &Attempt { tells: true, ..attempt.clone() }.in_words())
        }
        (Some(attempt), _) => entry("tried", &attempt.in_words()),
        (None, Some(why)) => entry("tried", &format!("{WARNING}a dry run was not possible{WARNING:#}: {why}")),
        (None, None) => {}
    }
    let tried = status.attempt;
    if let Some(attempt) = tried
        && !attempt.tells
        && !details.budget_renews
    {
        for problem in &attempt.problems {
            entry("", problem);
        }
    }
    for line in status.attempt.iter().flat_map(|attempt| &attempt.watching) {
        entry("idle", line);
    }
    for (index, run) in status.runs.iter().enumerate() {
        let reason = run.reason.as_deref().map_or_else(String::new, |reason| format!(": {reason}"));
        let text = format!("{} {}{reason}", date(run.at), run.state.replace('_', " "));
        entry(if index == 0 { "operator" } else { "" }, &Untrusted(text).to_string());
    }
    for warning in tried.into_iter().flat_map(|attempt| &attempt.warnings).chain(&status.warnings) {
        entry("warning", &format!("{WARNING}{warning}{WARNING:#}"));
    }
    let conclusion = match &report.verdict {
        Verdict::Waiting => while_waiting(network, details, status),
        Verdict::Owed { overdue: true, .. } => {
            Some(format!("{BAD}its last due run has not executed: see `missed` above{BAD:#}"))
        }
        Verdict::Owed { since, .. } => {
            while_waiting(network, details, status).map(|text| format!("a run is due since {}; {text}", date(*since)))
        }
        Verdict::Refused { .. } => report.failed_read.as_ref().map(|gap| format!("{WARNING}{gap}{WARNING:#}")),
        Verdict::Unknown { reason } => Some(format!("{WARNING}{reason}{WARNING:#}")),
    };
    if let Some(text) = &conclusion {
        entry("status", text);
    }
    for blocker in report.findings.iter().filter(|found| found.is_hindrance()) {
        let is_refused = matches!(&report.verdict, Verdict::Refused { reason } if reason.is_refusal());
        let style = if is_refused { BAD } else { DIM };
        let label = if is_refused { "error" } else { "status" };
        entry(label, &format!("{style}{blocker}{style:#}"));
    }
    let id = status.workflow;
    let flags = &network.flags;
    match status.state {
        State::Paused => println!("\n{DIM}resume:{DIM:#}   {PROGRAM} resume {id}{flags} --key FILE"),
        state if !state.is_over() => {
            println!("\n{DIM}pause it:{DIM:#} {PROGRAM} pause {id}{flags} --key FILE");
            println!("{DIM}stop it:{DIM:#}  {PROGRAM} cancel {id}{flags} --key FILE");
        }
        _ => {}
    }
}

/// Points to the most important warning about a workflow that is well. `None` if a hindrance says what it waits for.
fn while_waiting(network: &Network, details: &Details, status: &Status<'_>) -> Option<String> {
    let report = &details.report;
    let closed = report.findings.iter().map(Finding::diagnostic).find(|found| found.code == Code::NothingToDo);
    let (style, text) = match &status.attempt {
        _ if report.hindrances().next().is_some() => return None,
        _ if report.has(Code::OldState) => (WARNING, "it runs only if operators keep old state: see `warning` above"),
        _ if report.headroom(network).is_some_and(|headroom| headroom.is_above_transaction_cap()) => {
            (WARNING, "default nodes refuse its transaction at the present fee: see `warning` above")
        }
        _ if status.feeds.iter().any(|feed| feed.state != FeedState::Current) => {
            (WARNING, "it runs only with signed values: see `feed` above")
        }
        Some(attempt) if attempt.has_broken_condition => (WARNING, "it does not run while its condition has no value"),
        Some(attempt) if attempt.has_failed_read() => {
            (WARNING, "no problem was found, but its dry run did not finish: see `tried` above")
        }
        Some(attempt) if !attempt.works && !details.budget_renews => {
            (WARNING, failed_attempt(&report.verdict, is_by_clock(&report.status.found)))
        }
        _ if report.losses.is_incomplete => (WARNING, "no problem was found, but a part of its history is unknown"),
        _ if let Some(closed) = &closed => (GOOD, closed.message.as_str()),
        Some(_) => (GOOD, "nothing prevents it from running"),
        None if report.has(Code::ScriptNotRun) => {
            (DIM, "according to the chain, nothing prevents it from running; its script was not run")
        }
        None => (GOOD, "according to the chain, nothing prevents it from running"),
    };
    Some(format!("{style}{text}{style:#}"))
}

/// What a failed dry run means for a workflow that is not refused.
fn failed_attempt(verdict: &Verdict, is_scheduled: bool) -> &'static str {
    match verdict {
        Verdict::Owed { .. } => "it fails at present as shown above, and operators attempt it until it expires",
        _ if is_scheduled => "if it were due now, it would fail as shown above",
        _ => "it waits for its triggers. Until they fire, a contract may refuse its calls, as shown above",
    }
}

fn entry(name: &str, text: &str) {
    println!("  {DIM}{name:<9}{DIM:#} {}", hanging(text, INDENT));
}

fn describe_execution(execution: &Execution, unknown_result: Option<&ReadError>) -> String {
    let due = date(execution.due);
    let paid = execution.cost_wei.map_or_else(String::new, |wei| format!(", for {} of gas", Amount(wei).rounded()));
    let suffix = execution.transaction.map_or_else(String::new, |hash| format!(" {DIM}{hash}{DIM:#}"));
    match execution.ended {
        Ended::Succeeded => format!("{due} {GOOD}succeeded{GOOD:#}{paid}{suffix}"),
        Ended::Unconfirmed => {
            format!("{due} {BAD}unconfirmed{BAD:#}: {}{paid}{suffix}", execution.reason.as_deref().unwrap_or_default())
        }
        Ended::Reverted => {
            let reason = execution.reason.as_deref().unwrap_or("without saying why");
            format!("{due} {BAD}reverted{BAD:#}: {reason}{paid}{suffix}")
        }
        Ended::Unknown => match unknown_result {
            Some(cause) => format!("{due} executed; its result is unknown ({})", cause.public_cause()),
            None => format!("{due} executed; its result is unknown"),
        },
    }
}

#[cfg(test)]
mod tests {
    use ditto_chain::RpcError;

    use super::*;

    #[test]
    fn a_failed_dry_run_is_explained_by_whether_a_run_is_due() {
        let owed = Verdict::Owed { since: 1, overdue: false };
        assert!(failed_attempt(&owed, true).starts_with("it fails at present"));
        assert!(failed_attempt(&Verdict::Waiting, true).starts_with("if it were due now"));
        assert!(failed_attempt(&Verdict::Waiting, false).starts_with("it waits for its triggers"));
    }

    #[test]
    fn an_unknown_result_names_its_cause() {
        let execution = Execution {
            workflow: 1,
            slot: 1,
            due: 0,
            ended: Ended::Unknown,
            reason: None,
            transaction: None,
            at: None,
            cost_wei: None,
            has_transfers: false,
            unconfirmed: 0,
        };
        let failed = ReadError::from(RpcError::Node { chain: 1, code: -32_603, message: "internal error".into() });
        let text = describe_execution(&execution, Some(&failed));
        assert!(text.ends_with("its result is unknown (the endpoint answered with error -32603)"), "{text}");
    }
}
