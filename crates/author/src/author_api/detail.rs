//! The page about one workflow: what is wrong, what it does, what it may do, and what it moved.

use alloy::primitives::{Address, U256};
use ditto_chain::bindings::registry::WorkflowRegistry::workflowOfCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CallRule;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use ditto_workflow::history::recent::Recent;
use ditto_workflow::registry::options::for_script;
use ditto_workflow::state::Store;
use maud::{Html, html};

use crate::author_api::allowed::Allowed;
use crate::author_api::balances::{Balances, ether};
use crate::author_api::findings::{self, needs_attention};
use crate::author_api::html::Text;
use crate::author_api::layout::{self, capitalised, prose};
use crate::chain::cache::Cache;
use crate::chain::executions::{Ended, Execution};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::moved::{self, Changes, Moved};
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::session_id::SessionId;
use crate::chain::{operator, run_report};
use crate::model::bundle::libraries;
use crate::model::decoder::Decoder;
use crate::model::grant::Grant;
use crate::model::sentence::{self, short};
use crate::model::units::{date, grouped};
use crate::send::permits;
use crate::status::details::Details;
use crate::status::summary::Summary;
use crate::status::{Finding, Report, Scope};

/// Maximum number of executions on a page.
const EXECUTIONS: usize = 10;
/// Maximum number of calls on a page: those of one operation.
const CALLS: usize = 256;
/// Maximum number of characters of a script on a page, because pages are cached.
const SCRIPT: usize = 20_000;
/// Fees vary too much for a larger estimate.
const MANY_RUNS: u64 = 1_000;

/// The page, and the first due time on it.
pub(crate) async fn page(network: &Network, id: WorkflowId, recent: &Recent) -> anyhow::Result<(String, Option<i64>)> {
    let _cache = Cache::open(network);
    let operator = operator::Report { runs: recent.of(id), failing_checks: Vec::new() };
    let standard = Decoder::standard();
    let scope = Scope::new(network, &standard);
    let (details, balances) =
        futures::join!(Box::pin(Details::read(&scope, id, EXECUTIONS, operator)), Box::pin(read_balances(network, id)));
    let (mut details, balances) = (details?, balances?);
    let summary = details.report.summary(network, &details.decoder).await;
    let report = &details.report;
    let status @ WorkflowStatus { found, .. } = &report.status;
    let session = SessionId::from(&found.workflow);
    let mut allowed = Allowed::read(network, session, details.decoder.clone()).await?;
    let now = network.block.timestamp;
    let code = published::code(network, found).await.and_then(|code| crate::model::restored::text_or_calls(&code));
    let (script, declared) = code.unwrap_or_default();

    let mut history = Vec::new();
    for execution in status.executions.iter().chain(&status.earlier).take(EXECUTIONS) {
        // The page says that a run's transfers are unknown. It omits the error, which can name the operator's endpoint.
        history.push((execution, moved::read_run(network, session, execution, &status.continued).await.ok()));
    }
    let mut own_runs = history.iter().filter(|(execution, _)| execution.workflow == id);
    let last_run = own_runs.find_map(|(_, moved)| moved.as_ref());
    let (intro, calls) = match (&declared, last_run) {
        (Some(declared), _) => ("Each run makes these calls:", &declared.calls[..]),
        (None, Some(last)) => ("A script decides each run's calls. Its last execution made these:", &last.calls[..]),
        (None, None) if script.is_empty() => ("Its code cannot be read now.", &[][..]),
        (None, None) => ("A script decides each run's calls.", &[][..]),
    };
    let mut total = Changes::default();
    for (token, change) in history.iter().flat_map(|(_, moved)| moved).flat_map(|moved| &moved.changes.0) {
        total.add(*token, *change);
    }
    let tokens: Vec<Address> =
        total.0.keys().flatten().copied().chain(calls.iter().map(|call| call.to.into())).collect();
    allowed.permissions.decoder.units.learn(&network.rpc, network.block.hash, tokens).await;

    let decoder = &allowed.permissions.decoder;
    // The state has a line of its own.
    let calls = Store { registry: network.contracts.registry, session_key: session.session_key }.split(calls).0;
    let body = html! {
        (render_header(&details, now, &summary, allowed.purpose().as_deref()))
        section { h2 { "The account's balances" } (balances.render()) (render_fees(report)) (layout::account_buttons(session.account, false)) }
        section { h2 { "What it may do" } (render_permissions(status, now, &allowed)) }
        section { h2 { "What it moved" } (render_history(network, id, &history, &total, decoder)) }
        h2 { "For developers" }
        details { summary { "Its exact calls" } p { (intro) } (render_calls(calls, decoder)) @if calls.len() > CALLS { "… and more." } }
        (render_exact_limits(found, &allowed))
        (render_source(&script, &details))
        @if !report.losses.skipped.is_empty() {
            details {
                summary { "Its latest skipped items" }
                (layout::list(report.losses.skipped.iter().rev().take(CALLS).map(|item| html! { (Text(&item.key)) ": " (Text(&item.reason)) })))
            }
        }
        @if !report.operator.runs.is_empty() {
            details { summary { "Last runs, as this operator saw them" } (layout::list(report.operator.runs.iter().map(layout::run))) }
        }
    };
    Ok((layout::document(&format!("Workflow {id}"), &body), status.next(network, 1).first().map(|next| next.at)))
}

async fn read_balances(network: &Network, id: WorkflowId) -> anyhow::Result<Balances> {
    let workflow = network.rpc.call(network.contracts.registry, &workflowOfCall { id }, network.block.hash).await?;
    Balances::read(network, workflow.account).await
}

fn render_header(details: &Details, now: u64, summary: &Summary, purpose: Option<&str>) -> Html {
    let Details { report, follows, .. } = details;
    let status @ &WorkflowStatus { ref found, state, .. } = &report.status;
    let account = found.workflow.account;
    let changes = follows.iter().filter(|_| !state.is_over()).flat_map(|follows| follows.changes("revoke it"));
    let changes = Vec::from_iter(changes.map(|change| Finding::Checked(Code::Curator.warning(change))));
    // The summary has the next date.
    let is_repeated = |found: &Finding| {
        summary.next.is_some() && matches!(found, Finding::IntervalWait { .. } | Finding::NotBegun { .. })
    };
    let all = report.findings.iter().chain(&changes).filter(|found| !is_repeated(found));
    let (problems, notes): (Vec<_>, Vec<_>) = all.partition(|found| needs_attention(found, state));
    html! {
        h1 { (layout::title(found)) " " (layout::badge(report)) }
        p.quiet { "of " (layout::link(account)) }
        p { (layout::summary(Some(summary), purpose, status.executed + status.executed_earlier)) }
        (layout::problems(Vec::from_iter((!problems.is_empty()).then(|| findings::render(problems)))))
        @if let Some(run) = report.losses.progress.as_ref().filter(|run| run.open > 0) { p.warn { (Text(capitalised(&run.in_words()))) "." } }
        @for note in notes { p { small { (Text(findings::sentence(note))) } } }
        @if let Some(follows) = follows { details { summary { "A curator maintains its code" } (prose(&follows.in_words())) } }
        // An ended version's session may belong to its successor. The account's page knows that.
        @if found.open_session(now).is_some() && !state.is_over() { (layout::buttons(account, found.id, state)) }
    }
}

fn render_calls(calls: &[Call], decoder: &Decoder) -> Html {
    // The sentence above describes a grant.
    let calls: Vec<Call> =
        calls.iter().filter(|call| Grant::redeemed_by(call).is_none()).take(CALLS).cloned().collect();
    layout::list(run_report::of_calls(&calls, decoder).iter().map(|call| match &call.decoded {
        Some(words) if call.value.is_zero() => html! { code { (Text(words)) } br; small { "of " (call.to) } },
        _ => html! { (Text(run_report::in_words(call))) },
    }))
}

fn render_fees(report: &Report) -> Html {
    let payer = match report.status.found.paymaster {
        Some(paymaster) => format!("The sponsor {}, with {},", short(paymaster.address), ether(paymaster.deposit_wei)),
        None => "The account".to_owned(),
    };
    let runs = report.runs_left().map(|left| {
        if left > U256::from(MANY_RUNS) {
            format!("more than {} runs", grouped(MANY_RUNS))
        } else {
            format!("about {}", counted(left.saturating_to(), "run"))
        }
    });
    html! { @if let Some(runs) = runs { p { small { (payer) " can pay the network fees of " (runs) "." } } } }
}

fn render_source(script: &str, Details { report, decoder, .. }: &Details) -> Html {
    let found = &report.status.found;
    let script = libraries::move_to_end(script);
    let shown: String = script.chars().take(SCRIPT).collect();
    html! {
        details { summary { "Its exact triggers" } (layout::list(found.describe_triggers(decoder).iter().map(|text| html! { (Text(text)) }))) }
        @if let Some(saved) = &report.facts.saved_state { details { summary { "Its saved state" } pre { (Text(saved)) } } }
        @if !script.is_empty() {
            details {
                summary { "Its arguments and script" }
                pre { (Text(for_script(&String::from_utf8_lossy(&found.workflow.args)))) }
                pre {
                    @for line in shown.lines() { (Text(line)) "\n" }
                    @if shown.len() < script.len() { "… The registry has the rest." }
                }
            }
        }
    }
}

fn render_permissions(status: &WorkflowStatus, now: u64, allowed: &Allowed) -> Html {
    let found = &status.found;
    if found.open_session(now).is_none() {
        return html! { p { "Nothing: its permission has ended. Token allowances that it gave stay until you change them." } };
    }
    let shared = if status.state.is_over() { "All versions with this name share one permission. " } else { "" };
    let until = format!("{shared}Until {}", found.session_end(now).map_or_else(|| "you revoke it".into(), date));
    let shown = |rule: &CallRule| {
        html! { (Text(capitalised(&allowed.action(rule)))) br; small { (Text(capitalised(&allowed.limits(rule).join("; ")))) } }
    };
    let rules = &allowed.permissions.limits.rules;
    if !rules.is_empty() {
        return html! { p { (until) ", the chain lets operators do only this:" } (layout::list(rules.iter().map(shown))) };
    }
    let policy_rules = found.policy.iter().flat_map(|policy| &policy.rules).map(|rule| CallRule {
        target: rule.target,
        selector: rule.selector,
        maxValue: rule.maxValue,
        arguments: Vec::new(),
        recipientArgument: 0,
        recipients: Vec::new(),
        budget: 0,
        amountArgument: 0,
    });
    html! {
        p { (until) ", it may do this:" }
        (layout::list(policy_rules.map(|rule| shown(&rule))))
        p.warn { "Only the operators check this: the chain has no limits for it." }
    }
}

fn render_exact_limits(found: &Registered, allowed: &Allowed) -> Html {
    let permissions = &allowed.permissions;
    let mut rules = permissions.in_words();
    if rules.is_empty() {
        let policy = found.policy.as_ref().map_or_default(crate::model::restored::policy);
        rules.extend(policy.allow.iter().map(|allow| (permits::allowed(allow, &permissions.decoder), Vec::new())));
    }
    let shown = rules.iter().map(|(call, conditions)| {
        html! { (prose(call)) (layout::list(conditions.iter().map(|condition| prose(condition)))) }
    });
    html! { @if !rules.is_empty() { details { summary { "Its exact limits" } (layout::list(shown)) } } }
}

fn render_history(
    network: &Network,
    id: WorkflowId,
    history: &[(&Execution, Option<Moved>)],
    total: &Changes,
    decoder: &Decoder,
) -> Html {
    if history.is_empty() {
        return html! { p { "Nothing yet." } };
    }
    let totals = total.in_words(&decoder.units);
    let is_partial = history.iter().any(|(execution, moved)| moved.is_none() && execution.ended != Ended::Reverted);
    let executions = history.iter().map(|(execution, moved)| {
        html! {
            (date(execution.due)) " " (render_result(execution, moved.as_ref(), decoder)) br;
            small {
                @if execution.workflow != id { "An earlier version. " }
                @if let Some(wei) = execution.cost_wei { "Network fee: " (ether(wei)) ". " }
                @if let Some(hash) = execution.transaction { (layout::transaction(network.rpc.chain(), hash)) }
            }
        }
    });
    html! {
        // Any token can have any symbol, so its address is shown too.
        @for (amount, token) in &totals {
            p.total { b { (Text(amount)) } " " small { @if let Some(token) = token { "Token " (short(*token)) } } }
        }
        p {
            small {
                @if totals.is_empty() { "The account's own balances did not change in" } @else { "The sum of" }
                @if history.len() == 1 { " the last run" } @else { " the last " (history.len()) " runs" }
                @if is_partial { " as far as their results are known" }
                ", without fees and ether received."
            }
        }
        (layout::list(executions))
    }
}

fn render_result(execution: &Execution, moved: Option<&Moved>, decoder: &Decoder) -> Html {
    match (&execution.ended, moved) {
        (Ended::Succeeded, Some(moved)) => {
            let amounts: Vec<_> =
                moved.changes.in_words(&decoder.units).into_iter().map(|(amount, _)| amount).collect();
            // Payments from a wallet change none of the account's balances.
            let changes = if amounts.is_empty() {
                sentence::paid(&moved.calls, &decoder.units).unwrap_or_default()
            } else {
                amounts.join(", ")
            };
            html! { span.good { "succeeded" } " " b { (Text(changes)) } }
        }
        (Ended::Succeeded, None) => html! { span.good { "succeeded" } "; its transfers are not known" },
        (Ended::Unconfirmed, _) => {
            html! { span.bad { "unconfirmed" } ": " (Text(execution.reason.as_deref().unwrap_or_default())) }
        }
        (Ended::Reverted, _) => {
            html! { span.bad { "failed" } " " details.inline { summary { "Why" } (Text(execution.reason.as_deref().unwrap_or_default())) } }
        }
        (Ended::Unknown, _) => html! { "executed; its result could not be read" },
    }
}
