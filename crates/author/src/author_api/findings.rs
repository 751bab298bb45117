//! Rewords diagnostics for owners. Most original messages name manifest keys, selectors or raw amounts, so they appear
//! only on request.

use ditto_evaluator::{Code, Diagnostic, Severity};
use ditto_host::counted;
use maud::{Html, html};

use crate::author_api::html::Text;
use crate::author_api::layout::{capitalised, prose};
use crate::model::state::State;
use crate::model::units::date;
use crate::status::Finding;
use crate::status::losses::{Loss, Lost};

pub(crate) fn needs_attention(found: &Finding, state: State) -> bool {
    let diagnostic = found.diagnostic();
    match (found, diagnostic.severity) {
        (Finding::GivenUp(loss), _) => !loss.is_uncertain,
        _ if found.is_loss() => true,
        _ if diagnostic.code == Code::EndpointIncomplete => !state.is_over(),
        (_, Severity::Note) => false,
        // The owner has paused or ended any other workflow on purpose.
        (_, Severity::Error) => matches!(state, State::Active | State::Resting),
        (_, Severity::Warning) => !state.is_over(),
    }
}

/// Each finding as a sentence, with the original messages folded away.
pub(crate) fn render<'a>(all: impl IntoIterator<Item = &'a Finding>) -> Html {
    let all = Vec::from_iter(all);
    let mut sentences = Vec::from_iter(all.iter().map(|found| sentence(found)));
    sentences.dedup();
    html! {
        (Text(sentences.join(" ")))
        details { summary { "Technical details" } @for found in all { p { (prose(&found.to_string())) } } }
    }
}

/// As [`render`], for the results of other checks.
pub(crate) fn render_checked(all: &[Diagnostic]) -> Html {
    render(&Vec::from_iter(all.iter().cloned().map(Finding::Checked)))
}

pub(crate) fn sentence(found: &Finding) -> String {
    match *found {
        Finding::IntervalWait { until } => format!("It runs again from {} on.", date(until)),
        Finding::NotBegun { at } => format!("It begins at {}.", date(at)),
        Finding::Skipped { due, items, .. } => {
            format!("It skipped {} in the run of {}.", counted(items, "item"), date(due))
        }
        Finding::Unconfirmed { due, transfers } => format!(
            "Its run of {} is unconfirmed: the token does not show {}. Check the balances.",
            date(due),
            counted(transfers, "transfer")
        ),
        Finding::LeftOpen { due, items, .. } => {
            format!("Its run of {} has {}.", date(due), counted(items, "open item"))
        }
        Finding::GivenUp(ref loss) => loss_sentence(loss),
        Finding::ScriptNotRun { late_since: Some(_) } => {
            "Nothing has run since its last due time. This page cannot tell whether the script had anything to do."
                .to_owned()
        }
        _ => match found.code() {
            Code::LacksFunds | Code::GrantUnusable | Code::GrantTooSmall | Code::Paused | Code::Cancelled => {
                format!("{}.", capitalised(&found.diagnostic().message))
            }
            code => generic_sentence(code).to_owned(),
        },
    }
}

fn loss_sentence(loss: &Loss) -> String {
    let count = |thing: &str| counted(loss.count, thing);
    let from = date(loss.from);
    match (&loss.what, loss.is_uncertain) {
        (Lost::Items(_), false) => format!("It gave up {} of the run of {from}.", count("item")),
        (Lost::Items(_), true) => format!("It left {} open, which a later version may handle.", count("item")),
        (Lost::Events { .. }, false) => {
            format!("It did not finish {} in time, from {from} on. Some may be paid.", count("event"))
        }
        (Lost::Events { .. }, true) => {
            format!("It let {} expire, from {from} on. Its script may have had nothing to do for them.", count("event"))
        }
        (Lost::DueTimes(..), _) => format!("It missed {}, from {from} on.", count("scheduled run")),
    }
}

fn generic_sentence(code: Code) -> &'static str {
    match code {
        Code::BudgetSpent => "Today's budget does not cover another run. It renews at 00:00 UTC.",
        Code::CallGas | Code::TooLarge => "A run is larger than its limits allow.",
        Code::Congestion => "The chain is busy, so runs may be late.",
        Code::Curator => "Its curator has announced or withdrawn a version. Revoke it in time if you disagree.",
        Code::Done => "It has made all of its runs.",
        Code::EndpointIncomplete | Code::NotTried => "It could not be checked completely, so it may have a problem.",
        Code::Expired => "Its end date has passed.",
        Code::FeeCap => "Network fees are above its limit, so it waits until they fall.",
        Code::FeedConflict => "Its data sources disagree, so it waits.",
        Code::GovernanceChange => {
            "The network's operators, contracts or fees are about to change. You can leave before that."
        }
        Code::InvalidTrigger | Code::NeverDue => "Its schedule or condition can never be met.",
        Code::LastRunReverted => "Its last run failed.",
        Code::NoExecutor | Code::NotFollowed | Code::Unprofitable => "No executor runs it at present.",
        Code::NoGasFunds => "There is too little ether for its network fees. Top up whoever pays them.",
        Code::NoSession | Code::SessionClosed => "Its permission has ended.",
        Code::OperatorReport => "This operator could not execute its last run.",
        Code::OutOfLimits | Code::Policy | Code::RunLimit => "It tries something that its limits do not allow.",
        Code::Outdated => "Its time zone or data source has changed. Set it up again.",
        Code::Overdue => "A run is late. It may still execute, so revoke the workflow before you do its work by hand.",
        Code::PaymasterRefuses => "Its sponsor does not pay the network fee.",
        Code::ReturnsFalse | Code::TokenStopped => "The token refuses its payment.",
        Code::RevertPause => "Several runs in a row have failed, so it pauses before it tries again.",
        Code::TransactionFeeCap => "A run is too large for high network fees, and waits until they fall.",
        Code::Reverts => "A contract would refuse its next run.",
        Code::ScriptNotRun => "This page cannot tell what the script will do next.",
        Code::StaleChain => "The chain's newest block is far from the present time, so this page may be outdated.",
        Code::Suspended => "Several runs in a row have failed, so it is stopped until you set it up again.",
        Code::Validation | Code::AccountUnusable | Code::WalletDetached => "The account does not accept its runs.",
        Code::WaitNotChosen => {
            "It acts on another chain's blocks before they are final, so it may pay twice. Set it up again."
        }
        _ => "It may not run as intended.",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::losses::loss::Remedy;

    #[test]
    fn a_wait_needs_no_attention_but_a_loss_does_even_after_the_end() {
        assert!(!needs_attention(&Finding::IntervalWait { until: 60 }, State::Active));
        let loss = Loss::new(Lost::DueTimes(vec![60, 120], Remedy::None), 2, 60);
        let missed = Finding::GivenUp(loss.clone());
        assert_eq!(sentence(&missed), "It missed 2 scheduled runs, from 1970-01-01 00:01:00 UTC on.");
        assert!(needs_attention(&missed, State::Done));
        assert!(!needs_attention(&Finding::GivenUp(Loss { is_uncertain: true, ..loss }), State::Active));
    }
}
