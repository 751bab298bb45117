//! What a workflow's reverted operations mean for its next attempt: a pause, or a budget that they have spent.

use ditto_evaluator::{Code, Diagnostic, Join, pause_ends};
use ditto_host::counted;
use ditto_protocol::clock::Slot;

use crate::chain::network::Network;
use crate::model::due::DAY;
use crate::model::units::date;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reverts {
    /// The reverts of this version since the last success.
    pub(crate) in_a_row: usize,
    /// The reverts since midnight (UTC), among the operations whose results were read.
    pub(crate) today: usize,
    /// The end of the pause after the last one, in Unix seconds. It may have passed.
    pub pause_end: Option<u64>,
}

/// A daily limit that has too little left for a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SpentLimit {
    /// A budget that only executed calls have spent.
    Budget,
    /// A budget on a module that charges reverted calls too.
    BudgetWithReverts,
    /// `max_fees_per_day`, which every operation spends.
    Fees,
}

impl SpentLimit {
    pub(crate) fn diagnostic(self, message: String) -> Diagnostic {
        let limit = if self == Self::Fees { "fees" } else { "budget" };
        Code::BudgetSpent.error(message).with("limit", limit)
    }
}

/// When a workflow that pauses is tried again, if the last of this many reverts has slot `last`.
pub(super) fn pause_end(network: &Network, in_a_row: usize, last: Slot) -> Option<u64> {
    let schedule = network.schedule?;
    Some(schedule.start_seconds(pause_ends(&network.block.rules.network(schedule)?, in_a_row, last)?))
}

impl Reverts {
    /// Adds the next attempt to the report of the `spent` limit, and today's reverts if they have spent it. Other diagnostics stay
    /// as they are.
    #[must_use]
    pub(crate) fn explain(&self, mut found: Diagnostic, spent: Option<SpentLimit>, now: u64) -> Diagnostic {
        let (Code::BudgetSpent, Some(limit)) = (found.code, spent) else { return found };
        let next = ((now / DAY + 1) * DAY).max(self.pause_end.unwrap_or_default());
        found = found.with("next_attempt", next);
        found.message += &format!(". Such a run waits until {}", date(next));
        if self.today == 0 || limit == SpentLimit::Budget {
            return found;
        }
        let reverted = counted(self.today, "operation");
        found.message = if limit == SpentLimit::Fees {
            format!("{reverted} reverted today, and a revert pays fees too: {}", found.message)
        } else {
            format!(
                "{reverted} reverted today. A revert moves nothing, but this network's module counts it against the daily \
                 budget: {}. The module of a successor network does not charge reverted runs",
                found.message
            )
        };
        found.with("reverts", self.today).remedy(Join::Sentence, "To retry sooner, raise that limit, and publish again")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONCE: Reverts = Reverts { in_a_row: 1, today: 1, pause_end: None };

    fn explained(reverts: Reverts, limit: SpentLimit) -> Diagnostic {
        reverts.explain(limit.diagnostic("it is used up".into()), Some(limit), 5)
    }

    #[test]
    fn a_spent_limit_names_the_next_attempt() {
        for limit in [SpentLimit::Budget, SpentLimit::BudgetWithReverts, SpentLimit::Fees] {
            let spent = explained(Reverts::default(), limit);
            assert!(spent.message.starts_with("it is used up. Such a run waits until 1970-01-02 00:00:00 UTC"));
            assert_eq!(spent.values["next_attempt"], DAY);
            assert_eq!(explained(Reverts { pause_end: Some(DAY + 9), ..ONCE }, limit).values["next_attempt"], DAY + 9);
        }
        assert_eq!(ONCE.explain(Code::Policy.error(""), Some(SpentLimit::Fees), 5), Code::Policy.error(""));
    }

    #[test]
    fn reverts_are_blamed_only_for_a_limit_that_they_spend() {
        let mentions = |limit| {
            let message = explained(ONCE, limit).message;
            ["1 operation reverted today", "successor"].map(|words| message.contains(words))
        };
        assert_eq!(mentions(SpentLimit::BudgetWithReverts), [true, true]);
        assert_eq!(mentions(SpentLimit::Fees), [true, false]);
        assert_eq!(mentions(SpentLimit::Budget), [false, false]);
    }
}
