//! The context of log lines: one task, one batch or one slot, with the same field names in both binaries.
//!
//! A span starts with the work that it describes, and stages pass it on with each item ([`ditto_daemon::stage`]). Every
//! log line within it carries its fields, so lines need not repeat them. Spans have no parent: a line belongs to
//! its task, not to the event that triggered it. They have the level *error*, so that a filter that shows a line
//! also shows its context. A task's span costs 6 µs of CPU time over all stages; a run costs more than 1,000.

use std::fmt::Display;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use tracing::{Span, error_span};

/// Enables these spans, whatever else a filter says.
pub(super) const ALWAYS: &str = concat!(module_path!(), "=error");

/// An occurrence, and the slot it is attempted in.
#[must_use]
pub fn task(slot: Slot, task: Occurrence) -> Span {
    error_span!(parent: None, "task", slot, %task)
}

/// A proposed batch, or a part of one, and its slot.
#[must_use]
pub fn batch(slot: Slot, batch: impl Display) -> Span {
    error_span!(parent: None, "batch", slot, %batch)
}

/// A slot, for lines that concern no single batch.
#[must_use]
pub fn slot(slot: Slot) -> Span {
    error_span!(parent: None, "slot", slot)
}
