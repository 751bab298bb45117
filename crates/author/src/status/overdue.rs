//! The time after which an owed run is overdue, and the report of such a run.

use ditto_evaluator::{Code, Diagnostic, Join};

use crate::chain::network::Network;
use crate::model::units::date;

/// By default, a run may take this many slots and [`GRACE_SECONDS`] from its due time to its execution.
const GRACE_SLOTS: u64 = 10;
const GRACE_SECONDS: u64 = 60;

/// Seconds after which a due run counts as missed, unless the author sets others.
#[must_use]
pub(crate) fn patience(network: &Network) -> u64 {
    let slot_seconds = network.schedule.map_or(12, |schedule| schedule.slot_seconds);
    GRACE_SLOTS * slot_seconds + GRACE_SECONDS
}

/// An owed run that has waited too long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Overdue {
    /// Its due time, or that of its last operation if it has begun, in Unix seconds.
    pub since: u64,
    pub has_begun: bool,
    /// The errors that explain it.
    pub causes: Vec<String>,
    /// Whether the view knows an operator's URL.
    pub has_operator: bool,
}

impl Overdue {
    pub(crate) fn diagnostic(&self) -> Diagnostic {
        let since = date(self.since);
        self.with_causes(&if self.has_begun {
            format!("it has not continued its run since {since}")
        } else {
            format!("it was due at {since} but did not run")
        })
    }

    /// The form that follows a workflow's name, as in the messages of `watch` and the field `missed`.
    pub(crate) fn after_name(&self) -> Diagnostic {
        let since = date(self.since);
        self.with_causes(&if self.has_begun {
            format!("has not continued its run since {since}")
        } else {
            format!("was due at {since} but did not run")
        })
    }

    fn with_causes(&self, headline: &str) -> Diagnostic {
        let retry = if self.has_begun { "" } else { ". Operators retry a run until it expires (`late_hours`)" };
        let overdue = |why: &str| Code::Overdue.error(format!("{headline}: {why}")).with("since", self.since);
        if !self.causes.is_empty() {
            return overdue(&(self.causes.join("; ").replace('\n', "; ") + retry));
        }
        if self.has_operator {
            return overdue(&format!("the chain shows no reason{retry}"));
        }
        let remedy = format!("an operator may know it (`workflow status --operator URL`){retry}");
        overdue("the chain shows no reason").command(Join::Semicolon, remedy)
    }
}
