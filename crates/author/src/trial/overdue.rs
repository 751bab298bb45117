//! The time after which an owed run is overdue, and the report of such a run.

use ditto_evaluator::internal::{Code, Diagnostic, Join};

use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::model::units::date;

/// The default time from due to executed: this many slots, plus this many seconds.
const DEFAULT_GRACE: (u64, u64) = (10, 60);

/// Seconds after which a due run counts as missed, unless the author sets others.
#[must_use]
pub fn patience(network: &Network) -> u64 {
    let slots = network.schedule.map_or(12, |schedule| schedule.slot_seconds);
    DEFAULT_GRACE.0 * slots + DEFAULT_GRACE.1
}

/// The data for checking an overdue workflow.
pub struct OverdueCheck<'a> {
    /// The network.
    pub network: &'a Network,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// The longest time until a run is in a block, in seconds.
    pub patience: u64,
    /// The time of publication, in Unix seconds.
    pub published: u64,
}

/// Reports a run that is owed since this time. The message lacks its subject, because views name the workflow differently.
pub(super) fn diagnostic(network: &Network, since: u64, has_begun: bool, causes: &[String]) -> Diagnostic {
    let (lead, later) = match has_begun {
        true => (format!("has not continued its run since {}", date(since)), ""),
        false => (
            format!("was due at {} but did not run", date(since)),
            ". Operators retry a run until it expires (`late_hours`)",
        ),
    };
    let overdue = |why: &str| Code::Overdue.error(format!("{lead}: {why}")).with("since", since);
    if causes.is_empty() && network.operator.is_some() {
        return overdue(&format!("the chain shows no reason{later}"));
    }
    if causes.is_empty() {
        let remedy = format!("an operator may know it (`workflow status --operator URL`){later}");
        return overdue("the chain shows no reason").command(Join::Semicolon, remedy);
    }
    overdue(&(causes.join("; ").replace('\n', "; ") + later))
}

// Released names.
#[doc(hidden)]
pub use OverdueCheck as Look;
