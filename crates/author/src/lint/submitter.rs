//! Finds calls that pay `tx.origin`, as many vaults do with the reward for a harvest. On the chain, that is whoever submits
//! the operation, and never the account.

use ditto_chain::DRY_RUN_ORIGIN;
use ditto_evaluator::{Code, Diagnostic, Join};

use crate::chain::recipients;
use crate::chain::run_report::EventReport;
use crate::model::sentence;
use crate::model::tokens::Units;

/// Reports what the origin of a dry run has received, by the transfers that it logged.
pub(crate) fn gain(events: &[EventReport], units: &Units) -> Option<Diagnostic> {
    let gains = recipients::net_gains(events).into_iter().filter(|gain| gain.recipient == DRY_RUN_ORIGIN);
    let amounts = Vec::from_iter(gains.map(|gain| sentence::amount(gain.token, gain.amount, units)));
    if amounts.is_empty() {
        return None;
    }
    let message = format!(
        "the calls pay {} to `tx.origin`. That goes to the node that submits the run, and not to the account",
        amounts.join(" and ")
    );
    let remedy = "Call a function that pays its caller, or that takes the recipient as an argument";
    Some(Code::PaysSubmitter.warning(message).remedy(Join::Sentence, remedy))
}
