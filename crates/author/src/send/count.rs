//! How many runs a planned workflow's `count` leaves, since the executions of its earlier versions count too.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_host::counted;

use crate::chain::inspect::WorkflowStatus;
use crate::model::manifest::Manifest;
use crate::send::plan::Count;

impl Count {
    /// `None` if the workflow has no `count`. `status` is that of the planned workflow, if it could be read.
    pub(crate) fn of(manifest: &Manifest, status: Option<&WorkflowStatus>) -> Option<Self> {
        let limit = manifest.limiting_count()?;
        Some(Self { limit, executed: status.map(WorkflowStatus::counted) })
    }

    pub(crate) fn runs_left(self) -> Option<u64> {
        self.executed.map(|executed| self.limit.saturating_sub(executed))
    }

    pub(crate) fn in_words(self) -> String {
        let limit = self.limit;
        match self.executed.zip(self.runs_left()) {
            Some((0, _)) => format!("{} left", counted(limit as usize, "run")),
            Some((executed, left)) => format!(
                "{} left, because `count` is {limit} and its versions have made {executed}",
                counted(left as usize, "run")
            ),
            None => format!("an unknown part of its {} left", counted(limit as usize, "run")),
        }
    }

    /// Warns if no run is left, or if a new order would continue the count of a cancelled one.
    pub(crate) fn warning(self, follows_cancellation: bool) -> Option<Diagnostic> {
        if follows_cancellation && self.executed != Some(0) {
            let message = format!("this continues a cancelled workflow of the same name, and has {}", self.in_words());
            let inherits = Code::InheritsCount.warning(message).with("executed", self.executed);
            return Some(inherits.remedy(Join::Sentence, "If it is a new order, give it another `name`"));
        }
        let executed = self.executed.filter(|executed| *executed >= self.limit)?;
        let done = Code::Done.warning(format!("it will not run: it has {}", self.in_words()));
        let remedy = format!("For one more execution, set `count = {}`", executed.saturating_add(1));
        Some(done.with("executed", executed).remedy(Join::Sentence, remedy))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_count_that_is_inherited_after_a_cancellation_is_a_risk() {
        let code = |executed, follows_cancellation| {
            Count { limit: 5, executed }.warning(follows_cancellation).map(|warning| warning.code)
        };
        for executed in [Some(3), Some(5), None] {
            assert_eq!(code(executed, true), Some(Code::InheritsCount));
        }
        assert_eq!([code(Some(0), true), code(Some(3), false), code(None, false)], [None; 3]);
        assert_eq!(code(Some(6), false), Some(Code::Done));
    }

    #[test]
    fn earlier_executions_are_subtracted() {
        assert!(Count { limit: 5, executed: Some(3) }.in_words().starts_with("2 runs left"));
        assert_eq!(Count { limit: 5, executed: Some(7) }.runs_left(), Some(0));
    }
}
