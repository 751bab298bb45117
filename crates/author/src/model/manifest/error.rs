//! Errors that name a manifest's key.

use ditto_evaluator::Diagnostic;

/// An error in a manifest with the right structure.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{key}`: {problem}")]
pub(crate) struct ManifestError {
    pub key: String,
    /// The problem and its fix.
    pub problem: String,
}

/// An error about a key's value. It holds a diagnostic, so that each front end can word the remedy.
#[derive(Debug, thiserror::Error)]
#[error("`{key}`: {problem}")]
pub(crate) struct KeyError {
    pub key: &'static str,
    pub problem: Diagnostic,
}

impl ManifestError {
    pub(crate) fn new(key: impl Into<String>, problem: impl Into<String>) -> Self {
        Self { key: key.into(), problem: problem.into() }
    }
}
