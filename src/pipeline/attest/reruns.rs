//! Decides when an occurrence runs again with the signed values of a proposal.

use std::collections::HashMap;

use alloy::primitives::Address;
use ditto_daemon::stage::Outbox;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::task::Occurrence;

use crate::pipeline::messages::{Due, ValueInput};

/// A slot's occurrences that use feeds, until this operator approves an operation for them.
#[derive(Default)]
pub(super) struct Reruns(HashMap<Occurrence, Entry>);

struct Entry {
    due: Box<Due>,
    /// The performers that have caused a rerun. Each may cause only one.
    performers: Vec<Address>,
    /// Whether a result is still to come.
    is_running: bool,
}

impl Reruns {
    /// Adds an occurrence before its first result.
    pub(super) fn add(&mut self, due: Box<Due>) {
        self.0.insert(due.occurrence, Entry { due, performers: Vec::new(), is_running: true });
    }

    /// Requests a run for each task whose values may differ from those of our result.
    pub(super) fn request(&mut self, batch: &ProposedBatch, verify: &Outbox<ValueInput>) {
        if self.0.is_empty() {
            return;
        }
        let performer = batch.proposal.performer;
        for task in batch.tasks.iter().filter(|task| !task.inputs.is_empty()) {
            let Some(entry) = self.0.get_mut(&task.occurrence) else { continue };
            let has_same_values = || entry.performers.is_empty() && entry.due.events.inputs.bytes() == task.inputs;
            if entry.is_running || entry.performers.contains(&performer) || has_same_values() {
                continue;
            }
            entry.performers.push(performer);
            let request = ValueInput::Proposed { due: entry.due.clone(), inputs: task.inputs.clone() };
            entry.is_running = verify.try_send(request, entry.due.context.results_until).is_ok();
        }
    }

    pub(super) fn is_running(&self, occurrence: Occurrence) -> bool {
        self.0.get(&occurrence).is_some_and(|entry| entry.is_running)
    }

    pub(super) fn ended(&mut self, occurrence: Occurrence) {
        if let Some(entry) = self.0.get_mut(&occurrence) {
            entry.is_running = false;
        }
    }

    /// Stops the reruns of an occurrence, because an approved result is final.
    pub(super) fn approved(&mut self, occurrence: Occurrence) {
        self.0.remove(&occurrence);
    }
}
