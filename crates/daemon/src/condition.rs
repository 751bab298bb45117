//! The state of a readiness check.

/// Whether a component works.
#[derive(Debug, PartialEq, Eq)]
pub enum Condition {
    /// It has not reported yet.
    Starting,
    Ready,
    /// It works, but needs attention or it will fail.
    Warns(String),
    Fails(String),
    /// It cannot work yet, and nothing on this machine needs fixing.
    Waits(Wait, String),
}

/// What a component waits for: the codes of `waits` in `/status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Wait {
    /// An operator set that includes this operator.
    OperatorSet,
    /// The first slot that may be signed after a start.
    FirstSlot,
}
