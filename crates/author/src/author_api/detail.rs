//! The page about one workflow: what is wrong, what it does, what it may do, and what it moved.

use alloy::primitives::{Address, U256};
use ditto_evaluator::internal::Severity;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Call;
use ditto_workflow::history::recent::Recent;
use ditto_workflow::registry::options::for_script;
use ditto_workflow::state::Store;
use maud::{Markup, html};

use crate::author_api::html::Text;
use crate::author_api::layout::{self, prose};
use crate::chain::executions::{Ended, Execution};
use crate::chain::inspect;
use crate::chain::moved::{self, Changes, Moved};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::operator::Report;
use crate::chain::permissions::Permissions;
use crate::chain::published::{self, Found};
use crate::model::amount::Amount;
use crate::model::bundle::libraries;
use crate::model::decoder::Decoder;
use crate::model::grant::Grant;
use crate::model::sentence;
use crate::model::state::State;
use crate::model::units::{counted, date};
use crate::send::permits;
use crate::trial::status::{FullStatus, Status};
use crate::trial::summary::{REPEATED, Summary};
use crate::trial::{losses, report};

/// Maximum number of executions on a page.
const EXECUTIONS: usize = 10;
/// Maximum number of characters of a script on a page, because pages are cached.
const SCRIPT: usize = 20_000;

/// The page, and the first due time on it.
pub(crate) async fn page(network: &Network, id: WorkflowId, recent: &Recent) -> anyhow::Result<(String, Option<i64>)> {
    let mut full = FullStatus::read(network, id, EXECUTIONS, &Nearby::nothing(), None, Some(losses::RUNS)).await?;
    let found = published::find(network, id).await?;
    let session = (full.status.account, full.status.session_key);
    let mut report = Report { runs: recent.of(id), failing_checks: Vec::new() };
    report.explain(network, id, session, &full.known).await;
    full.add_hindrances(layout::stalled(&report.runs));
    full.add_report(report);
    let known = full.known.clone();
    let summary = match full.summary.take() {
        Some(summary) => summary,
        None => Summary::of(network, &inspect::at(network, found.clone(), REPEATED, &known).await?, &known).await,
    };
    let status = &full.status;
    let mut permissions = Permissions::read(network, session, known).await?;
    let code = published::code(network, &found).await.and_then(|code| crate::model::restored::text_or_calls(&code));
    let (script, declared) = code.unwrap_or_default();

    let mut history = Vec::new();
    for execution in status.executions.iter().chain(&status.earlier_executions).take(EXECUTIONS) {
        history.push((execution, moved::of_run(network, session, execution, &full.continued).await));
    }
    let (intro, calls) =
        match (&declared, history.iter().find_map(|(of, moved)| moved.as_ref().filter(|_| of.workflow == id))) {
            (Some(declared), _) => ("Each run makes these calls:", &declared.calls[..]),
            (None, Some(last)) => {
                ("A script decides each run's calls. Its last execution made these:", &last.calls[..])
            }
            (None, None) if script.is_empty() => ("Its code cannot be read now.", &[][..]),
            (None, None) => ("A script decides each run's calls.", &[][..]),
        };
    let mut total = Changes::default();
    for (token, change) in history.iter().flat_map(|(_, moved)| moved).flat_map(|moved| &moved.changes.0) {
        total.add(*token, *change);
    }
    let tokens: Vec<Address> =
        total.0.keys().flatten().copied().chain(calls.iter().map(|call| call.to.into())).collect();
    permissions.known.units.learn(&network.rpc, network.block.hash, tokens).await;

    let known = &permissions.known;
    // The state has a line of its own.
    let calls = Store { registry: network.contracts.registry, session_key: status.session_key }.split(calls).0;
    let body = html! {
        (top(&full, &summary))
        section { h2 { "What it does" } p { (intro) } (of_calls(calls, known)) (facts(status)) (source(&script, &found, status)) }
        section { h2 { "What it may do" } (may_do(status, &found, &permissions)) }
        section { h2 { "What it moved" } (of_history(network, id, &history, &total, known)) }
        @if !status.runs.is_empty() {
            details { summary { "Last runs, as this operator saw them" } (layout::list(status.runs.iter().map(layout::run))) }
        }
    };
    Ok((layout::whole(&format!("Workflow {id}"), &body), status.next.first().map(|next| next.at)))
}

fn top(full: &FullStatus, summary: &Summary) -> Markup {
    let status = &full.status;
    let Status { workflow: id, account, state, .. } = *status;
    let mut problems = Vec::new();
    let mut notes = Vec::new();
    for found in &full.diagnostics {
        let needs_attention = match found.severity {
            // The owner has paused or ended any other workflow on purpose.
            Severity::Error => matches!(state, State::Active | State::Resting),
            Severity::Warning => !state.is_over(),
            Severity::Note => false,
        };
        if needs_attention { &mut problems } else { &mut notes }.push(prose(&found.to_string()));
    }
    if !state.is_over() {
        problems.extend(
            status.follows.iter().flat_map(|follows| follows.changes("revoke it")).map(|change| prose(&change)),
        );
    }
    html! {
        h1 { (layout::title(id, status.name.as_deref())) " " (layout::badge(state, full.is_failing())) }
        p.quiet { "of " (layout::link(account)) }
        p { (layout::summary(Some(summary), status.executed + status.executed_earlier)) }
        (layout::problems(problems))
        @for note in &notes { p { (note) } }
        // An ended version's session may belong to its successor. The account's page knows that.
        @if status.session_open && !state.is_over() { (layout::buttons(account, id, state)) }
    }
}

fn of_calls(calls: &[Call], known: &Decoder) -> Markup {
    // The sentence above describes a grant.
    let calls: Vec<Call> = calls.iter().filter(|call| Grant::redeemed_by(call).is_none()).cloned().collect();
    layout::list(report::of_calls(&calls, known).iter().map(|call| match &call.decoded {
        Some(words) if call.value.is_zero() => html! { code { (Text(words)) } br; small { "of " (call.to) } },
        _ => html! { (Text(report::in_words(call))) },
    }))
}

fn facts(status: &Status) -> Markup {
    let has = match status.paymaster {
        Some(paymaster) => {
            format!("{} deposited by paymaster {}", Amount(paymaster.deposit_wei).rounded(), paymaster.address)
        }
        None => {
            let (deposit, balance) = (Amount(status.deposit_wei).rounded(), Amount(status.balance_wei).rounded());
            format!("{deposit} deposited, {balance} of its own")
        }
    };
    let left = match status.runs_left {
        Some(left) if left > U256::from(1_000_000) => "enough for more than a million runs".to_owned(),
        Some(left) => format!("enough for about {left} runs"),
        None => String::new(),
    };
    html! {
        dl {
            dt { "Gas money" } dd { (has) ": " (left) }
            @if let Some(saved) = &status.saved_state { dt { "State" } dd { code { (Text(saved)) } } }
            @if let Some(follows) = &status.follows { dt { "Follows" } dd { (prose(&follows.in_words())) } }
        }
    }
}

fn source(script: &str, found: &Found, status: &Status) -> Markup {
    let script = libraries::last(script);
    let shown: String = script.chars().take(SCRIPT).collect();
    html! {
        details { summary { "Its exact triggers" } (layout::list(status.triggers.iter().map(|text| html! { (Text(text)) }))) }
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

fn may_do(status: &Status, found: &Found, permissions: &Permissions) -> Markup {
    if !status.session_open {
        return html! { p { "Nothing: its permission has ended. Token allowances that it gave stay until you change them." } };
    }
    let shared = if status.state.is_over() { "All versions with this name share one permission. " } else { "" };
    let until = format!("{shared}Until {}", status.session_until.map_or_else(|| "you revoke it".into(), date));
    if permissions.limits.rules.is_empty() {
        let policy = found.policy.as_ref().map(crate::model::restored::policy).unwrap_or_default();
        return html! {
            p { (until) ", its policy allows these calls, with any arguments." }
            (layout::list(policy.allow.iter().map(|allow| prose(&permits::allowed(allow, &permissions.known)))))
            p.warn { "Only the operators check this: the chain has no limits for it." }
        };
    }
    let rules = permissions.in_words().into_iter().map(|(call, conditions)| {
        html! { (prose(&call)) (layout::list(conditions.iter().map(|condition| prose(condition)))) }
    });
    html! { p { (until) ", the chain lets operators do only this:" } (layout::list(rules)) }
}

fn of_history(
    network: &Network,
    id: WorkflowId,
    history: &[(&Execution, Option<Moved>)],
    total: &Changes,
    known: &Decoder,
) -> Markup {
    if history.is_empty() {
        return html! { p { "Nothing yet." } };
    }
    let totals = total.in_words(&known.units);
    let is_partial = history.iter().any(|(execution, moved)| moved.is_none() && execution.ended != Ended::Reverted);
    let executions = history.iter().map(|(execution, moved)| {
        html! {
            (date(execution.due)) " " (result(execution, moved.as_ref(), known)) br;
            small {
                @if execution.workflow != id { "An earlier version. " }
                @if let Some(wei) = execution.cost_wei { "Gas: " (Amount(wei).rounded()) " " }
                @if let Some(hash) = execution.transaction { (layout::transaction(network.rpc.chain(), hash)) }
            }
        }
    });
    html! {
        // Any token can have any symbol, so its address is shown too.
        @for (amount, token) in &totals {
            p.total { b { (Text(amount)) } " " small { @if let Some(token) = token { (token) } } }
        }
        p {
            small {
                @if totals.is_empty() { "The account's own balances did not change in" } @else { "The sum of" }
                " the last " (counted(history.len(), "execution"))
                @if is_partial { " as far as their results are known" }
                ", without gas and ether received."
            }
        }
        (layout::list(executions))
    }
}

fn result(execution: &Execution, moved: Option<&Moved>, known: &Decoder) -> Markup {
    match (&execution.ended, moved) {
        (Ended::Succeeded, Some(moved)) => {
            let amounts: Vec<_> = moved.changes.in_words(&known.units).into_iter().map(|(amount, _)| amount).collect();
            // Payments from a wallet change none of the account's balances.
            let paid = sentence::paid(&moved.calls, &known.units).filter(|_| amounts.is_empty());
            html! { span.good { "succeeded" } " " b { (Text(paid.unwrap_or_else(|| amounts.join(", ")))) } }
        }
        (Ended::Succeeded, None) => html! { span.good { "succeeded" } "; its transfers are not known" },
        (Ended::Reverted, _) => {
            html! { span.bad { "reverted" } ": " (Text(execution.reason.as_deref().unwrap_or_default())) }
        }
        (Ended::Unknown, _) => html! { "executed; its result is no longer known" },
    }
}
