//! The four results of an assessment.

use ditto_evaluator::Diagnostic;
use serde::Serialize;

use super::failed_read::FailedRead;
use super::finding::Finding;

/// Only a verdict whose reason is still a [`Finding`] can be examined.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub(crate) enum Verdict<Reason = Finding> {
    /// No run is owed, and nothing is known to prevent the next one.
    #[default]
    Waiting,
    /// A run is due since this Unix time, and the chain shows nothing that prevents it.
    Owed {
        since: u64,
        overdue: bool,
    },
    /// Operators do not execute it, or would not execute its next run.
    Refused {
        reason: Reason,
    },
    Unknown {
        reason: Reason,
    },
}

impl Verdict {
    /// Whether its owner has nothing to look into. That includes a workflow that is done, and a script that the view does
    /// not run.
    #[must_use]
    pub(crate) fn is_well(&self) -> bool {
        match self {
            Self::Waiting => true,
            Self::Owed { overdue, .. } => !overdue,
            Self::Refused { reason } => matches!(reason, Finding::Done { .. }),
            Self::Unknown { reason } => matches!(reason, Finding::ScriptNotRun { .. }),
        }
    }

    /// Whether it is unknown only because the view has no endpoint for another chain.
    pub(crate) fn lacks_endpoint(&self) -> bool {
        *self == Self::Unknown { reason: Finding::Unread(FailedRead::OtherChain) }
    }

    /// Whether a command exits with 0. Endpoints of other chains are optional.
    #[must_use]
    pub(crate) fn passes(&self) -> bool {
        self.is_well() || self.lacks_endpoint()
    }

    /// Whether a check that the view needs has failed, or was not possible.
    #[must_use]
    pub(crate) fn is_unchecked(&self) -> bool {
        matches!(self, Self::Unknown { .. }) && !self.is_well()
    }

    /// As a view without commands shows it.
    pub(crate) fn for_dapp(&self) -> Verdict<Diagnostic> {
        match *self {
            Self::Waiting => Verdict::Waiting,
            Self::Owed { since, overdue } => Verdict::Owed { since, overdue },
            Self::Refused { ref reason } => Verdict::Refused { reason: reason.diagnostic().for_dapp() },
            Self::Unknown { ref reason } => Verdict::Unknown { reason: reason.diagnostic().for_dapp() },
        }
    }
}

/// How a view rates a workflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    Working,
    /// The chain shows no problem, but the view has not run its script.
    Untried,
    /// No problem is known, but its validity begins later.
    NotBegun,
    /// A check has failed or was not possible, or a part of its history is unknown.
    Unknown,
    /// It has ended, or is paused or suspended.
    Stopped,
    /// It should run, but does not work.
    Failing,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dapp_gets_the_same_verdict_without_commands() {
        let paused: Verdict = Verdict::Refused { reason: Finding::Paused { workflow: 1, until: None } };
        assert!(serde_json::to_string(&paused).unwrap().contains("workflow resume"));
        let shown = serde_json::to_string(&paused.for_dapp()).unwrap();
        assert!(shown.contains(r#""state":"refused""#) && shown.contains("it is paused"), "{shown}");
        assert!(!shown.contains("workflow resume"), "{shown}");
    }

    #[test]
    fn only_a_missing_endpoint_is_unknown_without_failing_a_command() {
        let unknown = |failed: FailedRead| Verdict::Unknown { reason: Finding::Unread(failed) };
        assert!(unknown(FailedRead::OtherChain).passes());
        assert!(!unknown(FailedRead::OtherChain).is_well());
        for failed in [
            FailedRead::Triggers(None),
            FailedRead::Events(None),
            FailedRead::Request(None),
            FailedRead::HeadBehind { timestamp: 0, now: 1_000 },
        ] {
            assert!(!unknown(failed).passes());
        }
    }
}
