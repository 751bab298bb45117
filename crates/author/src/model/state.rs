//! The states of a workflow between its publication and its end.

use serde::Serialize;

/// The state of a workflow, as `list` and `status` show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    /// Its validity has not begun.
    Waiting,
    /// It runs when it is due.
    Active,
    /// The account has closed its session for some time.
    Paused,
    /// Its last operations reverted, so operators have suspended it.
    Resting,
    /// Its validity has ended.
    Expired,
    /// The account cancelled it.
    Cancelled,
    /// The account has revoked its session.
    Revoked,
    /// It has executed `count` times.
    Done,
}

impl State {
    /// The name of the state.
    #[must_use]
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Active => "active",
            Self::Paused => "paused",
            Self::Resting => "resting",
            Self::Expired => "expired",
            Self::Cancelled => "cancelled",
            Self::Revoked => "revoked",
            Self::Done => "done",
        }
    }

    /// The state in a heading.
    pub(crate) fn label(self, failing: bool) -> &'static str {
        if failing { "active, but failing" } else { self.word() }
    }

    /// Whether it continues without an action by the author.
    #[must_use]
    pub(crate) fn goes_on(self) -> bool {
        matches!(self, Self::Active | Self::Waiting)
    }

    /// Whether it has ended permanently: only a new publication or session could change that.
    #[must_use]
    pub(crate) fn is_over(self) -> bool {
        matches!(self, Self::Expired | Self::Cancelled | Self::Revoked | Self::Done)
    }
}
