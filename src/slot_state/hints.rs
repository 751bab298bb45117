//! Feedback from a slot's work to the scheduler: which workflows may sleep, and which slept wrongly.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox::{Outcome, ReadRequest, Report};
use ditto_workflow::registry::Workflow;
use ditto_workflow::watching::are_few;
use parking_lot::Mutex;

use crate::load::costs::CHEAP_CPU_TIME;

/// A finding about one workflow.
#[derive(Debug)]
pub enum Hint {
    /// It is not due before one of its event triggers matches a new log.
    NoEvents,
    /// It is not due before the value of its crossing passes the level that re-arms it, or an operation executes.
    NoCrossing,
    /// Its limit allows no run before this slot.
    NotBefore(Slot),
    /// Its last execution has this slot. A reorganisation that undoes it may make the workflow due.
    Executed(Slot),
    /// Its script returns nothing as long as these reads have answers with these hashes.
    IdleScript(Vec<(ReadRequest, [u8; 32])>),
    /// Its session or its payer's funds should be checked.
    Doubtful,
    /// It was asleep, although full evaluation found work.
    Overslept(Sleep),
}

/// The part of full evaluation that must confirm a workflow's sleep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sleep {
    Trigger,
    Script,
}

/// One slot's hints: a few for each workflow that was evaluated in it.
#[derive(Debug, Default)]
pub struct Hints(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    hints: Vec<(Arc<Workflow>, Hint)>,
    sleepers: HashMap<WorkflowId, Sleep>,
    added: HashSet<Occurrence>,
    listed: HashMap<Occurrence, Address>,
}

impl Hints {
    pub fn add(&self, workflow: &Arc<Workflow>, hint: Hint) {
        self.0.lock().hints.push((workflow.clone(), hint));
    }

    /// Records a run. `is_pure` says that its result depends on its slot only through the answers to its reads.
    pub fn ran(&self, workflow: &Arc<Workflow>, report: &Report, is_pure: bool) {
        match report.outcome {
            Outcome::NothingToDo if is_pure && are_few(&report.reads) => {
                self.add(workflow, Hint::IdleScript(report.reads.clone()))
            }
            Outcome::Calls(_) => self.found_work(workflow, Sleep::Script),
            _ if report.cpu > CHEAP_CPU_TIME => self.add(workflow, Hint::Doubtful),
            _ => {}
        }
    }

    /// Records that a workflow's triggers fired, or that its script returned calls.
    pub fn found_work(&self, workflow: &Arc<Workflow>, by: Sleep) {
        let mut state = self.0.lock();
        if state.sleepers.get(&workflow.id) == Some(&by) {
            state.hints.push((workflow.clone(), Hint::Overslept(by)));
        }
    }

    /// Records that a workflow is evaluated although it sleeps.
    pub fn expect(&self, workflow: WorkflowId, sleep: Sleep) {
        self.0.lock().sleepers.insert(workflow, sleep);
    }

    /// Whether a workflow is evaluated although it sleeps.
    pub fn is_rechecked(&self, workflow: WorkflowId) -> bool {
        self.0.lock().sleepers.contains_key(&workflow)
    }

    /// Whether an occurrence is added to the slot's plan for the first time.
    pub fn is_new(&self, occurrence: Occurrence) -> bool {
        self.0.lock().added.insert(occurrence)
    }

    /// Records occurrences of this operator's own list, with their accounts.
    pub(crate) fn list(&self, occurrences: impl IntoIterator<Item = (Occurrence, Address)>) {
        self.0.lock().listed.extend(occurrences);
    }

    pub(crate) fn is_listed(&self, occurrence: Occurrence) -> bool {
        self.listed_account(occurrence).is_some()
    }

    pub(crate) fn listed_account(&self, occurrence: Occurrence) -> Option<Address> {
        self.0.lock().listed.get(&occurrence).copied()
    }

    pub fn take(&self) -> Vec<(Arc<Workflow>, Hint)> {
        std::mem::take(&mut self.0.lock().hints)
    }
}
