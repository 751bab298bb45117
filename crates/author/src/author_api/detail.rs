//! The page about one workflow: what is wrong, what it does, what it may do, and what it moved.

use alloy::primitives::{Address, U256};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Call;
use ditto_workflow::history::recent::Recent;
use ditto_workflow::registry::options::for_script;

use crate::author_api::html::Text;
use crate::author_api::layout::{self, prose};
use crate::chain::executions::{Ended, Execution};
use crate::chain::moved::{self, Changes, Moved};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::operator::Report;
use crate::chain::permissions::Permissions;
use crate::chain::published::{self, Found};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::units::{counted, date};
use crate::send::permits;
use crate::trial::examination::Status;
use crate::trial::{attempt, report};

/// Maximum number of executions on a page.
const EXECUTIONS: usize = 10;
/// Maximum number of characters of a script on a page, because pages are cached.
const SCRIPT: usize = 20_000;

/// The page, and the first due time on it.
pub(crate) async fn page(network: &Network, id: WorkflowId, recent: &Recent) -> anyhow::Result<(String, Option<i64>)> {
    let (mut status, known) =
        crate::trial::examination::inspect_with_names(network, id, EXECUTIONS, &Nearby::nothing(), None).await?;
    let (found, session) = (published::find(network, id).await?, (status.account, status.session_key));
    let mut report = Report { runs: recent.of(id), failing_checks: Vec::new() };
    report.explain(network, id, session, &known).await;
    status.hindrances.extend(layout::stalled(&report.runs).filter(|_| status.state == State::Active));
    status.add_report(report);
    let mut permissions = Permissions::read(network, session, known).await?;
    let code = attempt::code(network, &found).await.and_then(|code| crate::model::restored::text_or_calls(&code));
    let (script, declared) = code.unwrap_or_default();

    let mut history = Vec::new();
    for execution in status.executions.iter().chain(&status.earlier_executions).take(EXECUTIONS) {
        history.push((execution, moved::of(network, session, execution).await));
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
    let mut body = top(&status);
    body += &format!("<section><h2>What it does</h2><p>{intro}</p>{}{}", of_calls(calls, known), facts(&status));
    body += &format!("{}</section>", source(&script, &found));
    body += &format!("<section><h2>What it may do</h2>{}</section>", may_do(&status, &found, &permissions));
    body += &format!("<section><h2>What it moved</h2>{}</section>", of_history(network, id, &history, &total, known));
    if !status.runs.is_empty() {
        let runs = layout::list(status.runs.iter().map(layout::run));
        body += &format!("<details><summary>Last runs, as this operator saw them</summary>{runs}</details>");
    }
    Ok((layout::whole(&format!("Workflow {id}"), &body), status.next.first().map(|next| next.at)))
}

fn top(status: &Status) -> String {
    let Status { workflow: id, account, state, .. } = *status;
    let is_wrong = status.is_failing() || state == State::Resting;
    let (mut problems, notes): (Vec<String>, Vec<String>) = status.hindrances.iter().cloned().partition(|_| is_wrong);
    if !state.is_over() {
        problems.extend(status.congestion.clone());
        problems.extend(status.follows.iter().flat_map(|follows| follows.changes("revoke it")));
    }
    let mut html = format!(
        "<h1>{} {}</h1><p class=quiet>of <a href=\"/account/{account}\">{account}</a></p>{}",
        layout::title(id, status.name.as_deref()),
        layout::badge(state, status.is_failing()),
        layout::problems(problems.iter().map(|problem| prose(problem)).collect())
    );
    html.extend(notes.iter().map(|note| format!("<p>{}</p>", prose(note))));
    // An ended version's session may belong to its successor. The account's page knows that.
    if status.session_open && !state.is_over() {
        html += &layout::buttons(account, id, state);
    }
    html
}

fn of_calls(calls: &[Call], known: &Decoder) -> String {
    layout::list(report::of_calls(calls, known).iter().map(|call| match &call.decoded {
        Some(words) if call.value.is_zero() => format!("<code>{}</code><br><small>of {}</small>", Text(words), call.to),
        _ => Text(crate::trial::report::in_words(call)).to_string(),
    }))
}

fn facts(status: &Status) -> String {
    let next: Vec<String> = status.next.iter().take(1).map(|next| date(next.at.unsigned_abs())).collect();
    let next = match status.state.goes_on() {
        true if next.is_empty() => "when its triggers make it due".to_owned(),
        true => next.concat(),
        false => "not scheduled".to_owned(),
    };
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
    let saved = status.saved_state.as_ref().map(|saved| format!("<dt>State<dd><code>{}</code>", Text(saved)));
    let fired =
        (status.armed == Some(false)).then(|| "<dt>Crossing<dd>fired: it waits for the value to return".to_owned());
    let follows = status.follows.as_ref().map(|follows| format!("<dt>Follows<dd>{}", prose(&follows.in_words())));
    format!(
        "<dl><dt>Due<dd>{}<dt>Next<dd>{next}<dt>Executed<dd>{}<dt>Gas money<dd>{has}: {left}{}</dl>",
        Text(status.triggers.join(", and ")),
        crate::trial::listing::executed(status.executed, status.executed_earlier),
        [saved, fired, follows].into_iter().flatten().collect::<String>()
    )
}

fn source(script: &str, found: &Found) -> String {
    if script.is_empty() {
        return String::new();
    }
    let shown: String = script.chars().take(SCRIPT).collect();
    let cut = if shown.len() < script.len() { "\n… The registry has the rest." } else { "" };
    let lines: Vec<String> = shown.lines().map(|line| Text(line).to_string()).collect();
    format!(
        "<details><summary>Its arguments and script</summary><pre>{}</pre><pre>{}{cut}</pre></details>",
        Text(for_script(&String::from_utf8_lossy(&found.workflow.args))),
        lines.join("\n")
    )
}

fn may_do(status: &Status, found: &Found, permissions: &Permissions) -> String {
    if !status.session_open {
        return "<p>Nothing: its permission has ended. Token allowances that it gave stay until you change them.</p>"
            .into();
    }
    let until = status.session_until.map_or_else(|| "Until you revoke it".into(), |end| format!("Until {}", date(end)));
    let until = if status.state.is_over() {
        format!("All versions with this name share one permission. {until}")
    } else {
        until
    };
    if permissions.limits.rules.is_empty() {
        let policy = found.policy.as_ref().map(crate::model::restored::policy).unwrap_or_default();
        let calls = layout::list(policy.allow.iter().map(|allow| prose(&permits::allowed(allow, &permissions.known))));
        return format!(
            "<p>{until}, its policy allows these calls, with any arguments.</p>{calls}<p class=warn>Only the operators \
             check this: the chain has no limits for it.</p>"
        );
    }
    let rules = permissions
        .in_words()
        .into_iter()
        .map(|(call, conditions)| prose(&call) + &layout::list(conditions.iter().map(|condition| prose(condition))));
    format!("<p>{until}, the chain lets operators do only this:</p>{}", layout::list(rules))
}

fn of_history(
    network: &Network,
    id: WorkflowId,
    history: &[(&Execution, Option<Moved>)],
    total: &Changes,
    known: &Decoder,
) -> String {
    if history.is_empty() {
        return "<p>Nothing yet.</p>".to_owned();
    }
    let mut html = String::new();
    for (amount, token) in total.in_words(&known.units) {
        // Any token can have any symbol.
        let token = token.map(|token| token.to_string()).unwrap_or_default();
        html += &format!("<p class=total><b>{}</b> <small>{token}</small></p>", Text(amount));
    }
    let sum = if html.is_empty() { "No transfer was found in" } else { "The sum of" };
    let mut last = counted(history.len(), "execution");
    if history.iter().any(|(execution, moved)| moved.is_none() && execution.ended != Ended::Reverted) {
        last += " as far as their results are known";
    }
    html += &format!("<p><small>{sum} the last {last}, without gas and ether received.</small></p>");
    html + &layout::list(history.iter().map(|(execution, moved)| {
        let result = match (&execution.ended, moved) {
            (Ended::Succeeded, Some(moved)) => {
                let amounts: Vec<String> =
                    moved.changes.in_words(&known.units).into_iter().map(|(amount, _)| amount).collect();
                format!("<span class=good>succeeded</span> <b>{}</b>", Text(amounts.join(", ")))
            }
            (Ended::Succeeded, None) => "<span class=good>succeeded</span>; its transfers are not known".to_owned(),
            (Ended::Reverted, _) => {
                format!("<span class=bad>reverted</span>: {}", Text(execution.reason.as_deref().unwrap_or_default()))
            }
            (Ended::Unknown, _) => "executed; its result is no longer known".to_owned(),
        };
        let version = if execution.workflow == id { "" } else { "An earlier version. " };
        let cost = execution.cost_wei.map_or_else(String::new, |wei| format!("Gas: {}", Amount(wei).rounded()));
        let hash =
            execution.transaction.map_or_else(String::new, |hash| layout::transaction(network.rpc.chain(), hash));
        format!("{} {result}<br><small>{version}{cost} {hash}</small>", date(execution.due))
    }))
}
