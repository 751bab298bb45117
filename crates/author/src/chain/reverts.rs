//! What a workflow's reverted operations mean for its next attempt: a pause, or a budget that they have spent.

use ditto_evaluator::{Code, Diagnostic, Join, pause_ends};
use ditto_protocol::clock::Slot;

use crate::chain::network::Network;
use crate::model::due::DAY;
use crate::model::units::{counted, date};

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reverts {
    /// The reverts of this version since the last success.
    pub(crate) in_a_row: usize,
    /// The reverts since midnight (UTC), among the operations whose results were read.
    pub(crate) today: usize,
    /// The end of the pause after the last one, in Unix seconds. It may have passed.
    pub pause_end: Option<u64>,
}

/// When a workflow that pauses is tried again, if the last of this many reverts has slot `last`.
pub(super) fn pause_end(network: &Network, in_a_row: usize, last: Slot) -> Option<u64> {
    let schedule = network.schedule?;
    Some(schedule.start_seconds(pause_ends(&network.block.rules.network(schedule)?, in_a_row, last)?))
}

impl Reverts {
    /// Reports a pause that has not ended.
    #[must_use]
    pub(crate) fn pause(&self, now: u64) -> Option<Diagnostic> {
        let end = self.pause_end.filter(|end| *end > now)?;
        let message = format!(
            "its last {} operations reverted, so it pauses until {}, and then tries again once its budgets allow",
            self.in_a_row,
            date(end)
        );
        Some(Code::RevertPause.error(message).with("until", end).with("reverts", self.in_a_row))
    }

    /// Adds today's reverts to the report of a spent budget. Other diagnostics stay as they are.
    #[must_use]
    pub(crate) fn explain(&self, mut found: Diagnostic, now: u64) -> Diagnostic {
        if found.code != Code::BudgetSpent || self.today == 0 {
            return found;
        }
        let next = ((now / DAY + 1) * DAY).max(self.pause_end.unwrap_or_default());
        found.message = format!(
            "{} reverted today. A revert moves nothing, but the chain counts it against the daily limits: {}. The next \
             attempt comes after {}, if the run is still due",
            counted(self.today, "operation"),
            found.message,
            date(next)
        );
        let remedy = "To retry sooner, raise that limit (`attempts` for [payments]), and publish again";
        found.with("reverts", self.today).with("next_attempt", next).remedy(Join::Sentence, remedy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_is_reported_until_its_end() {
        let reverts = Reverts { in_a_row: 6, today: 6, pause_end: Some(120) };
        assert!(reverts.pause(119).is_some_and(|pause| pause.message.contains("until 1970-01-01 00:02:00 UTC")));
        assert_eq!(reverts.pause(120), None);
    }

    #[test]
    fn a_spent_budget_names_todays_reverts_and_the_next_attempt() {
        let spent = || Code::BudgetSpent.error("it is used up");
        let once = Reverts { today: 1, ..Reverts::default() };
        assert!(once.explain(spent(), 5).message.starts_with("1 operation reverted today"));
        assert_eq!(once.explain(spent(), 5).values["next_attempt"], DAY);
        assert_eq!(Reverts { pause_end: Some(DAY + 9), ..once }.explain(spent(), 5).values["next_attempt"], DAY + 9);
        assert_eq!(Reverts::default().explain(spent(), 5), spent());
        assert_eq!(once.explain(Code::Policy.error(""), 5), Code::Policy.error(""));
    }
}
