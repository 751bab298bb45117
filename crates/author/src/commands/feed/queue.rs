//! The webhook's messages, and the decisions what to sign and what to forget. Nothing here has a clock or does I/O.
//!
//! A workflow is due for a value only if it has had no success since the value's period began. So a message that has to
//! wait is signed again with the *same beginning* and a later end. Operators then run it for exactly those workflows that
//! have not executed it. Periods of different messages never overlap, so an operation's slot shows which message it served.
//!
//! # No workflow executes a message twice
//!
//! - An extension is safe whatever this process has seen: the protocol's rule decides, on the chain that counts. That
//!   covers a late operation, a revert, a reorganisation and several workflows. It covers an edit too, because the successes
//!   of replaced versions count. Nothing is extended once a workflow has been published again without its past.
//! - A message gets a *new* beginning only if no workflow of any account has succeeded in its period, and a finalized block
//!   has passed the expiry of all operations for that period. None can appear later. One that fails gets none.
//! - The next message waits while a run has several operations that are not final, because the rest of that run would
//!   read the next message.
//! - A period is stored before it is signed, so after a restart the same value is signed again.
//!
//! # No message is lost
//!
//! It is stored before the sender gets its answer. It leaves the queue only when its period is final in the sense above:
//! as executed by every workflow, or into a file with the reasons. If a reorganisation removes its only execution, it is
//! still there, and begins again.
//!
//! A period lasts a day at most. If one workflow has executed a message by then and another has not, any new value would
//! run the first one again. That message is set aside.

use std::collections::{BTreeMap, VecDeque};

use alloy::primitives::B256;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::feeds::signed::MAX_PERIOD_SECONDS;
use serde::{Deserialize, Serialize};

/// Most messages in the queue.
const CAPACITY: usize = 1_000;
/// Most that wait for a feed that is no trigger. Its values are readings, which must not become old.
const WAITING_READINGS: usize = 15;
/// About a week of messages at the default period. Senders retry for up to three days.
const RECEIPTS: usize = 10_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Queue {
    messages: VecDeque<Message>,
    /// Those of the latest messages, the oldest first.
    receipts: VecDeque<Receipt>,
    /// The end of the last period that anybody has signed.
    signed_until: u64,
}

/// The hashes of an accepted message's id, and of its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Receipt {
    pub key: B256,
    pub text: B256,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Message {
    text: String,
    period: Option<Period>,
}

/// The time for which a message is signed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Period {
    pub from: u64,
    pub until: u64,
    /// The seconds from a slot's pin time to its start, when it began.
    pin_lag: u64,
    /// The newest publication when it began. Later workflows are not owed the message.
    newest: WorkflowId,
    failures: BTreeMap<WorkflowId, Failure>,
}

/// Why waiting longer would not make a workflow execute a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Failure {
    NothingToDo,
    Fails(String),
}

/// What the chain's newest block shows. Operations are given by the Unix time at which their slots start.
#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// Whether a message needs a run. Otherwise one period is all that it gets.
    pub is_trigger: bool,
    /// The workflows that the feed triggers, unless they have ended.
    pub workflows: Vec<Triggered>,
    /// The successes of these, and of the ended ones.
    pub successes: Vec<u64>,
    /// The successes of other accounts' workflows on the feed. Read only if [`Queue::settles_unexecuted`].
    pub unnamed: Vec<u64>,
    /// The successes that did not finish their runs.
    pub parts: Vec<u64>,
    /// The newest publication of the accounts.
    pub newest: WorkflowId,
    pub pin_lag: u64,
    /// No operation can execute any more for a period that has ended by this time.
    pub expired: u64,
    /// The same, at the finalized block.
    pub settled: u64,
}

/// A workflow's current version.
#[derive(Clone, Debug, Default)]
pub(super) struct Triggered {
    pub id: WorkflowId,
    /// Its oldest publication.
    pub first: WorkflowId,
    /// The successes of all publications with its name, and of those that it replaces.
    pub successes: Vec<u64>,
    /// The last of them that operators count as its own.
    pub served: Option<u64>,
    /// Whether its last run needs further operations.
    pub is_running: bool,
}

/// A message that leaves the queue, although a workflow has not executed it.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct SetAside {
    pub text: String,
    /// The beginning of its last period.
    pub valid_from: u64,
    /// Whether another workflow has executed it.
    pub executed_by_others: bool,
    /// The reason for each workflow.
    pub not_executed: BTreeMap<WorkflowId, String>,
}

/// Why a message is not added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// An earlier one had its id and its text.
    Repeat,
    /// An earlier one had its id, and another text.
    OtherText,
    Full,
}

impl Queue {
    /// An empty queue that recognises the repeats of earlier messages.
    pub(super) fn with_receipts(receipts: VecDeque<Receipt>) -> Self {
        Self { receipts, ..Self::default() }
    }

    pub(super) fn len(&self) -> usize {
        self.messages.len()
    }

    pub(super) fn accept(&mut self, receipt: Receipt, text: &str, is_trigger: bool) -> Result<(), Refusal> {
        if let Some(earlier) = self.receipts.iter().find(|earlier| earlier.key == receipt.key) {
            return Err(if earlier.text == receipt.text { Refusal::Repeat } else { Refusal::OtherText });
        }
        let waiting = self.len() - self.periods().count();
        if self.len() >= CAPACITY || (!is_trigger && waiting >= WAITING_READINGS) {
            return Err(Refusal::Full);
        }
        if self.receipts.len() >= RECEIPTS {
            self.receipts.pop_front();
        }
        self.receipts.push_back(receipt);
        self.messages.push_back(Message { text: text.to_owned(), period: None });
        Ok(())
    }

    /// The periods that are not settled.
    pub(super) fn periods(&self) -> impl Iterator<Item = &Period> {
        self.messages.iter().filter_map(|message| message.period.as_ref())
    }

    /// Whether a period may become final without a success of the named accounts, so that its message could begin again.
    pub(super) fn settles_unexecuted(&self, progress: &Progress) -> bool {
        let is_unexecuted =
            |period: &Period| period.until <= progress.settled && !period.contains_any(&progress.successes);
        progress.is_trigger && self.periods().any(is_unexecuted)
    }

    /// The text and the period that were signed last, unless they are settled.
    pub(super) fn latest(&self) -> Option<(&str, &Period)> {
        let mut signed = self.messages.iter().filter_map(|message| Some((&*message.text, message.period.as_ref()?)));
        signed.find(|(_, period)| period.until == self.signed_until)
    }

    fn latest_mut(&mut self) -> Option<&mut Period> {
        let mut periods = self.messages.iter_mut().filter_map(|message| message.period.as_mut());
        periods.find(|period| period.until == self.signed_until)
    }

    /// Notes that values are signed up to this time, here or elsewhere.
    pub(super) fn skip_to(&mut self, time: u64) {
        self.signed_until = self.signed_until.max(time);
    }

    /// Stops waiting for a workflow to execute the latest message.
    pub(super) fn give_up(&mut self, workflow: WorkflowId, failure: Failure) {
        if let Some(period) = self.latest_mut() {
            period.failures.insert(workflow, failure);
        }
    }

    /// Settles the final periods, and then extends or begins one, to last from `start` for this many seconds.
    pub(super) fn advance(&mut self, progress: &Progress, start: u64, seconds: u64) -> Vec<SetAside> {
        let until = start.saturating_add(seconds);
        let set_aside = self.settle(progress, until);
        if start < self.signed_until {
            return set_aside;
        }
        if let Some(period) = self.latest_mut().filter(|period| period.needs_extension(progress, until)) {
            // Until then it may still execute, and operators would refuse a value that overlaps it.
            if period.until <= progress.expired {
                period.until = until;
                self.signed_until = until;
            }
        } else if self.is_ready(progress) {
            self.begin(progress, start, until);
        }
        set_aside
    }

    fn settle(&mut self, progress: &Progress, until: u64) -> Vec<SetAside> {
        let signed_until = self.signed_until;
        let is_final = |period: &mut Period| {
            period.until <= progress.settled
                && !(period.until == signed_until && period.needs_extension(progress, until))
        };
        let mut set_aside = Vec::new();
        for mut message in std::mem::take(&mut self.messages) {
            let Some(period) = message.period.take_if(is_final) else {
                self.messages.push_back(message);
                continue;
            };
            match period.outcome(progress) {
                Outcome::Done => {}
                Outcome::Waits => self.messages.push_back(message),
                Outcome::SetAside => set_aside.push(period.set_aside(message.text, progress)),
            }
        }
        set_aside
    }

    /// Whether another message may begin.
    fn is_ready(&self, progress: &Progress) -> bool {
        let is_over = |period: &Period| period.is_complete(progress) && !period.contains_any(&progress.parts);
        progress.has_recipients() && !progress.is_running() && self.periods().all(is_over)
    }

    fn begin(&mut self, progress: &Progress, from: u64, until: u64) {
        let Some(message) = self.messages.iter_mut().find(|message| message.period.is_none()) else { return };
        message.period =
            Some(Period { from, until, pin_lag: progress.pin_lag, newest: progress.newest, failures: BTreeMap::new() });
        self.signed_until = until;
    }
}

/// What follows a final period.
enum Outcome {
    Done,
    /// Nothing has executed the message, and it keeps its place.
    Waits,
    SetAside,
}

impl Period {
    /// No slot that starts before this time reads it.
    pub(super) fn beginning(&self) -> u64 {
        self.from + self.pin_lag
    }

    fn end(&self) -> u64 {
        self.until + self.pin_lag
    }

    fn contains_any(&self, operations: &[u64]) -> bool {
        operations.iter().any(|start| (self.beginning()..self.end()).contains(start))
    }

    fn is_executed_by_any(&self, progress: &Progress) -> bool {
        self.contains_any(&progress.successes) || self.contains_any(&progress.unnamed)
    }

    /// The workflows that are owed the message, and have not executed it.
    fn missing<'a>(&self, progress: &'a Progress) -> impl Iterator<Item = &'a Triggered> {
        let is_executed = self.contains_any(&progress.successes);
        let owed = progress.workflows.iter().filter(move |workflow| !is_executed || workflow.first <= self.newest);
        owed.filter(|workflow| !self.contains_any(&workflow.successes))
    }

    /// Those of them that may still execute it.
    pub(super) fn awaited<'a>(&self, progress: &'a Progress) -> impl Iterator<Item = &'a Triggered> {
        self.missing(progress).filter(|workflow| !self.failures.contains_key(&workflow.id))
    }

    fn is_complete(&self, progress: &Progress) -> bool {
        let is_received = progress.has_recipients() || self.contains_any(&progress.successes);
        is_received && self.awaited(progress).next().is_none()
    }

    /// Whether this period, which is the latest, should and can last until a later time.
    fn needs_extension(&self, progress: &Progress, until: u64) -> bool {
        let would_repeat =
            |workflow: &Triggered| self.contains_any(&workflow.successes) && workflow.served < Some(self.beginning());
        (progress.is_running() || !self.is_complete(progress))
            && until <= self.from + MAX_PERIOD_SECONDS
            && !progress.workflows.iter().any(would_repeat)
    }

    fn outcome(&self, progress: &Progress) -> Outcome {
        let is_complete = self.is_complete(progress);
        if is_complete && self.missing(progress).next().is_none() {
            Outcome::Done
        } else if is_complete || self.is_executed_by_any(progress) {
            Outcome::SetAside
        } else {
            Outcome::Waits
        }
    }

    fn set_aside(&self, text: String, progress: &Progress) -> SetAside {
        let reason = |workflow: &Triggered| match self.failures.get(&workflow.id) {
            Some(Failure::NothingToDo) => "its script has nothing to do".to_owned(),
            Some(Failure::Fails(reason)) => reason.clone(),
            None => "it did not run in time, and signing the message again would repeat it for another one".to_owned(),
        };
        SetAside {
            text,
            valid_from: self.from,
            executed_by_others: self.is_executed_by_any(progress),
            not_executed: self.missing(progress).map(|workflow| (workflow.id, reason(workflow))).collect(),
        }
    }
}

impl Progress {
    fn has_recipients(&self) -> bool {
        !self.is_trigger || !self.workflows.is_empty()
    }

    fn is_running(&self) -> bool {
        self.workflows.iter().any(|workflow| workflow.is_running)
    }
}

#[cfg(test)]
mod tests;
