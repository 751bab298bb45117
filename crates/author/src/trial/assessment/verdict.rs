//! The four results of an assessment.

use ditto_evaluator::{Code, Diagnostic};
use serde::Serialize;

use super::failed_read::OTHER_CHAIN;
use crate::model::state::State;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub(crate) enum Verdict {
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
        reason: Diagnostic,
    },
    Unknown {
        reason: Diagnostic,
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
            Self::Refused { reason } => reason.code == Code::Done,
            Self::Unknown { reason } => reason.code == Code::ScriptNotRun,
        }
    }

    /// The reason, if it is unknown only because the view has no endpoint for another chain.
    #[must_use]
    pub(crate) fn missing_endpoint(&self) -> Option<&Diagnostic> {
        let Self::Unknown { reason } = self else { return None };
        (reason.values.get("unknown")? == OTHER_CHAIN).then_some(reason)
    }

    /// Whether a command exits with 0. Endpoints of other chains are optional.
    #[must_use]
    pub(crate) fn passes(&self) -> bool {
        self.is_well() || self.missing_endpoint().is_some()
    }

    /// Whether a check that the view needs has failed, or was not possible.
    #[must_use]
    pub(crate) fn is_unchecked(&self) -> bool {
        matches!(self, Self::Unknown { .. }) && !self.is_well()
    }

    /// A workflow's state in a heading.
    #[must_use]
    pub(crate) fn label(&self, state: State, is_failing: bool) -> &'static str {
        if self.is_unchecked() && state == State::Active && !is_failing {
            "active, health unknown"
        } else {
            state.label(is_failing)
        }
    }

    /// Replaces the reason's remedy by the one for a view without commands.
    pub(crate) fn for_dapp(mut self) -> Self {
        if let Self::Refused { reason } | Self::Unknown { reason } = &mut self {
            *reason = reason.clone().for_dapp();
        }
        self
    }
}

/// Whether only the script could show if the next run works, and the view has not run it.
pub(crate) fn is_untried(findings: &[Diagnostic]) -> bool {
    findings.iter().any(|found| found.code == Code::ScriptNotRun)
}

/// Whether a finding prevents the next run. An overdue run is only a symptom.
pub(super) fn is_refusal(found: &Diagnostic) -> bool {
    found.is_error() && found.code != Code::Overdue
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trial::assessment::failed_read::FailedRead;

    #[test]
    fn only_a_missing_endpoint_is_unknown_without_failing_a_command() {
        let unknown = |failed: FailedRead| Verdict::Unknown { reason: failed.diagnostic() };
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
