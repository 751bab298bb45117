//! The state of a readiness check.

/// Whether a component works.
pub enum Condition {
    /// It has not reported yet.
    Starting,
    Ready,
    /// It works, but needs attention or it will fail.
    Warns(String),
    Fails(String),
}
