//! The result of a published workflow's dry run.

use ditto_host::counted;
use ditto_sandbox_api::outcome::Outcome;
use serde::Serialize;

/// Serialises an outcome as its name, such as `calls` or `nothing_to_do`.
pub(crate) fn name<S: serde::Serializer>(outcome: &Outcome, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(outcome.kind())
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Attempt {
    /// The block of the target chain at which it read.
    pub block: u64,
    #[serde(serialize_with = "name")]
    pub outcome: Outcome,
    /// The calls that it returned, as text.
    pub calls: Vec<String>,
    /// Whether operators would accept it.
    pub works: bool,
    /// The reason, if they would not.
    pub problems: Vec<String>,
    /// Whether the next due run would have the same result. It would not if an event or condition makes the workflow
    /// due and is absent now.
    pub tells: bool,
    /// Probable mistakes, as `workflow run` reports them.
    pub warnings: Vec<String>,
    /// How operators watch it while it is idle, and what it waits for.
    pub watching: Vec<String>,
    /// Whether a condition's call reverts or returns no value.
    pub has_broken_condition: bool,
}

impl Attempt {
    /// Whether an endpoint did not answer one of the script's reads. Such a run says nothing about the script.
    pub(crate) fn has_failed_read(&self) -> bool {
        self.outcome == Outcome::ReadFailed
    }

    /// A one-line summary without the problems.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        if self.has_failed_read() {
            return format!("at block {}, its result is unknown, because one of its reads failed", self.block);
        }
        let came_to = match self.outcome {
            Outcome::Calls(_) if self.works => format!("makes {}, which works", counted(self.calls.len(), "call")),
            Outcome::Calls(_) => {
                format!("returns {}, but the run would not complete", counted(self.calls.len(), "call"))
            }
            Outcome::NothingToDo => "has nothing to do".to_owned(),
            _ => "fails".to_owned(),
        };
        let when = if self.tells { "" } else { ", though it is not due" };
        format!("at block {}{when}, it {came_to}", self.block)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_read_is_no_failure_of_the_script() {
        let attempt = Attempt {
            block: 7,
            outcome: Outcome::ReadFailed,
            calls: Vec::new(),
            works: false,
            problems: Vec::new(),
            tells: true,
            warnings: Vec::new(),
            watching: Vec::new(),
            has_broken_condition: false,
        };
        assert_eq!(attempt.in_words(), "at block 7, its result is unknown, because one of its reads failed");
        assert_eq!(Attempt { outcome: Outcome::Crashed, ..attempt }.in_words(), "at block 7, it fails");
    }
}
