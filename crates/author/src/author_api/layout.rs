//! The parts that all pages share. Every function escapes its text.

use alloy::primitives::{Address, B256};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Run;

use crate::author_api::html::Text;
use crate::model::state::State;
use crate::model::units::date;

/// After this many runs in a row that reached no block, the delay is a problem.
const STALLED: usize = 3;

/// A document around a body that is HTML already.
pub(crate) fn whole(title: &str, body: &str) -> String {
    format!(
        "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content=\"width=device-width, initial-scale=1\">\
         <title>{}</title><link rel=stylesheet href=\"/style.css\"><script type=module src=\"/wallet.js\"></script><body>\
         <header><a href=\"/\">Ditto</a><form action=\"/\"><input name=q placeholder=\"Address or number\" \
         aria-label=\"A wallet's address, or a workflow's number\"><button>Show</button></form></header><main>{body}</main>\
         <div id=notice role=status></div></body></html>",
        Text(title)
    )
}

/// A message in which backticks mark code.
pub(crate) fn prose(text: &str) -> String {
    let part = |(index, part): (usize, &str)| match index % 2 {
        0 => Text(part).to_string(),
        _ => format!("<code>{}</code>", Text(part)),
    };
    text.split('`').enumerate().map(part).collect()
}

/// A list of items that are HTML already.
pub(crate) fn list(items: impl IntoIterator<Item = String>) -> String {
    items.into_iter().fold("<ul>".to_owned(), |list, item| list + "<li>" + &item + "</li>") + "</ul>"
}

/// The box at the top of a page, with items that are HTML already.
pub(crate) fn problems(items: Vec<String>) -> String {
    if items.is_empty() {
        String::new()
    } else {
        format!("<section class=problems><h2>Needs attention</h2>{}</section>", list(items))
    }
}

/// Reports that the operator's latest runs reached no block.
pub(crate) fn stalled(runs: &[Run]) -> Option<String> {
    let ended = runs.iter().filter(|run| !matches!(run.state.as_str(), "running" | "ready"));
    let lost: Vec<&Run> = ended.take_while(|run| matches!(run.state.as_str(), "not_run" | "not_included")).collect();
    let last = lost.first().filter(|_| lost.len() >= STALLED)?;
    Some(format!("this operator saw no result of its last {} runs: {}", lost.len(), last.reason.as_deref()?))
}

pub(crate) fn title(id: WorkflowId, name: Option<&str>) -> String {
    name.map_or_else(|| format!("Workflow {id}"), |name| format!("{} <small>#{id}</small>", Text(name)))
}

pub(crate) fn badge(state: State, failing: bool) -> String {
    let class = match state {
        _ if failing => "bad",
        State::Resting => "bad",
        State::Active | State::Waiting => "good",
        State::Paused => "warn",
        _ => "quiet",
    };
    format!("<mark class={class}>{}</mark>", state.label(failing))
}

/// The buttons for a workflow whose session is open.
pub(crate) fn buttons(account: Address, id: WorkflowId, state: State) -> String {
    let button = |label: &str| {
        format!(
            "<button data-action={} data-account={account} data-workflow={id}>{label}</button>",
            label.to_lowercase()
        )
    };
    let first = match state {
        State::Paused => button("Resume"),
        _ if state.is_over() => String::new(),
        _ => button("Pause"),
    };
    format!("<p class=actions>{first}{}</p>", button("Revoke"))
}

/// A transaction's hash, as a link where the chain's explorer is known.
pub(crate) fn transaction(chain: u64, hash: B256) -> String {
    let explorer = match chain {
        1 => "etherscan.io",
        10 => "optimistic.etherscan.io",
        137 => "polygonscan.com",
        8_453 => "basescan.org",
        42_161 => "arbiscan.io",
        84_532 => "sepolia.basescan.org",
        560_048 => "hoodi.etherscan.io",
        11_155_111 => "sepolia.etherscan.io",
        _ => return format!("<span class=hash>{hash}</span>"),
    };
    format!("<a class=hash href=\"https://{explorer}/tx/{hash}\">{hash}</a>")
}

pub(crate) fn run(run: &Run) -> String {
    let class = match run.state.as_str() {
        "executed" => "good",
        "refused" | "reverted" => "bad",
        _ => "quiet",
    };
    let reason = run.reason.as_deref().map_or_else(String::new, |reason| format!(": {}", prose(reason)));
    let state = run.state.replace('_', " ");
    format!("{} <span class={class}>{}</span>{reason}", date(run.at), Text(state))
}
