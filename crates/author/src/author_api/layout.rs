//! The parts that all pages share.

use alloy::primitives::{Address, B256};
use ditto_evaluator::Code;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Run;
use maud::{DOCTYPE, Html, html};

use crate::author_api::html::Text;
use crate::chain::local_names::LocalNames;
use crate::chain::published::{Registered, times};
use crate::model::state::State;
use crate::model::units::date;
use crate::status::summary::Summary;
use crate::status::{Health, Report};

/// A complete HTML document around `body`.
pub(crate) fn document(title: &str, body: &Html) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width, initial-scale=1";
            title { (title) }
            link rel="stylesheet" href="/style.css";
            script type="module" src="/wallet.js" {}
            body {
                header {
                    a href="/" { "Ditto" }
                    form action="/" {
                        input name="q" placeholder="Address or number" aria-label="A wallet's address, or a workflow's number";
                        button { "Show" }
                    }
                }
                main { (body) }
                div id="notice" role="status" {}
            }
        }
    };
    page.into_string()
}

/// A message in which backticks mark code.
pub(crate) fn prose(text: &str) -> Html {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 0 { (Text(part)) } @else { code { (Text(part)) } }
        }
    }
}

pub(crate) fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

pub(crate) fn list(items: impl IntoIterator<Item = Html>) -> Html {
    html! { ul { @for item in items { li { (item) } } } }
}

/// The box at the top of a page.
pub(crate) fn problems(items: Vec<Html>) -> Html {
    html! { @if !items.is_empty() { section.problems { h2 { "Needs attention" } (list(items)) } } }
}

pub(crate) fn link(account: Address) -> Html {
    html! { a href={ "/account/" (account) } { (account) } }
}

/// What a workflow does, what it has done, and what comes next. `purpose` is shown for a script.
pub(crate) fn summary(summary: Option<&Summary>, purpose: Option<&str>, runs: u64) -> Html {
    html! {
        @if let Some(summary) = summary {
            (Text(&summary.sentence))
            @if !summary.is_certain {
                @if let Some(purpose) = purpose { " It can " (Text(purpose)) "." }
            }
            br;
        }
        @if let Some(grant) = summary.and_then(|summary| summary.grant.as_ref()) { "It takes " (Text(grant)) "." br; }
        small {
            @if runs == 0 { "It has not run yet." } @else { "It has run " (times(runs)) "." }
            @if let Some(last) = summary.and_then(|summary| summary.last.as_ref()) { " Last time it " (Text(last)) "." }
            @if summary.is_some_and(|summary| summary.is_disarmed) { " It acts again only after the value has returned." }
            @if let Some(end) = summary.and_then(|summary| summary.resumes) { " It is paused until " (date(end)) "." }
            @if let Some(next) = summary.and_then(|summary| summary.next.as_ref()) { " Next: " (Text(next)) "." }
        }
    }
}

pub(crate) fn title(found: &Registered) -> Html {
    let name = LocalNames::default().name(found);
    html! {
        span.name {
            @if let Some(name) = name { (Text(name)) " " small { "#" (found.id) } } @else { "Workflow " (found.id) }
        }
    }
}

pub(crate) fn badge(report: &Report) -> Html {
    let lacks_funds = report.has(Code::LacksFunds) || report.has(Code::NoGasFunds);
    let class = match (report.health(), report.status.state) {
        (Health::Failing, _) | (_, State::Resting) => "bad",
        (Health::Unknown, _) | (_, State::Paused) => "warn",
        (_, state) if lacks_funds && state.goes_on() => "warn",
        (Health::Working, _) => "good",
        (Health::Untried | Health::NotBegun | Health::Stopped, _) => "quiet",
    };
    html! { mark class=(class) { (report.label()) } }
}

/// The buttons for a workflow whose session is open.
pub(crate) fn buttons(account: Address, id: WorkflowId, state: State) -> Html {
    let first = (!state.is_over()).then_some(if state == State::Paused { "Resume" } else { "Pause" });
    html! {
        p.actions {
            @for label in first.into_iter().chain(["Revoke"]) {
                button data-action=(label.to_lowercase()) data-account=(account) data-workflow=(id) { (label) }
            }
        }
    }
}

/// The buttons for a whole account.
pub(crate) fn account_buttons(account: Address, has_sessions: bool) -> Html {
    html! {
        p.actions {
            button data-action="top_up" data-account=(account) { "Top up" }
            @if has_sessions { button data-action="revoke" data-account=(account) { "Revoke all" } }
            button data-action="close" data-account=(account) { "Close account" }
        }
    }
}

/// A link to a transaction, or its hash if the chain's explorer is unknown.
pub(crate) fn transaction(chain: u64, hash: B256) -> Html {
    let explorer = match chain {
        1 => "etherscan.io",
        10 => "optimistic.etherscan.io",
        137 => "polygonscan.com",
        8_453 => "basescan.org",
        42_161 => "arbiscan.io",
        84_532 => "sepolia.basescan.org",
        560_048 => "hoodi.etherscan.io",
        11_155_111 => "sepolia.etherscan.io",
        _ => return html! { details.inline { summary { "Transaction" } (hash) } },
    };
    html! { a href={ "https://" (explorer) "/tx/" (hash) } { "Transaction" } }
}

pub(crate) fn run(run: &Run) -> Html {
    let class = match run.state.as_str() {
        "executed" => "good",
        "refused" | "reverted" => "bad",
        _ => "quiet",
    };
    html! {
        (date(run.at)) " " span class=(class) { (Text(run.state.replace('_', " "))) }
        @if let Some(reason) = &run.reason { ": " (prose(reason)) }
    }
}
