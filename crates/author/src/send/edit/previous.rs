//! Reads the version that an edit replaces, and the run that it still owes.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use ditto_evaluator::{History, Key, Past, Unknown, last_chance, last_prompt_slot, open_slots, pace, walk_run};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;

use crate::chain::history::Chains;
use crate::chain::published::Registered;

pub(super) struct Previous {
    pub workflow: Arc<Workflow>,
    pub rules: NetworkConfig,
    pub pace: Pace,
    /// The first slot whose reference block includes the present state.
    pub slot: Slot,
    /// `None` if the endpoint does not serve its logs.
    pub past: Option<Past>,
    /// Whether it is cancelled, revoked or expired.
    pub has_ended: bool,
    /// Whether one of its runs has needed several operations.
    pub has_parts: bool,
    pub run: Run,
    /// The Unix time up to which its events have expired. `None` after a recent success, whose backlog still waits.
    pub expired: Option<u64>,
}

/// The run that a version still owes.
#[derive(Debug)]
pub(super) enum Run {
    None,
    /// No operation of it has succeeded.
    Due(Slot),
    Begun(Begun),
    /// One may have begun, and the endpoint does not serve the logs that would tell.
    Unknown,
}

#[derive(Debug, Default)]
pub(super) struct Begun {
    pub due: Slot,
    /// The slot of its last success.
    pub last: Slot,
    pub paid: BTreeSet<Key>,
    /// The paid and the skipped keys.
    pub handled: BTreeSet<Key>,
}

impl Previous {
    pub(super) async fn read(chains: &Chains<'_>, found: &Registered, now: u64) -> Self {
        let workflow = chains.workflow.clone();
        let at = chains.now();
        let pins = at.history.pin_times(chains.rules.target_chain);
        let past = chains.past().await;
        let last = chains.operations.latest.last().map(|(occurrence, _)| occurrence.slot);
        // Without logs, the last operation may have succeeded.
        let handled = past.as_ref().map_or(last, |past| past.handled.map(|(last, _)| last.slot));
        let success = past.as_ref().map_or(last, |past| past.success);
        let expired_on = |chain| at.expired(&workflow, &Past { success, ..Past::default() }, chain);
        let expired = workflow.events().map(|(_, event)| expired_on(event.chain_id)).max().unwrap_or_default();
        let mut previous = Self {
            rules: chains.rules.clone(),
            pace: pace(&chains.rules, &pins, &workflow),
            slot: chains.slot,
            past: past.ok(),
            has_ended: found.cancelled || found.session.is_none() || (1..now).contains(&workflow.valid_until),
            has_parts: chains.operations.latest.iter().any(|(_, share)| share.leaves_events()),
            run: Run::None,
            expired: handled.is_none_or(|slot| pins.at(slot) <= expired).then_some(expired),
            workflow,
        };
        if !previous.has_ended {
            previous.run = previous.owed(chains, last).await;
        }
        previous
    }

    async fn owed(&self, chains: &Chains<'_>, last: Option<Slot>) -> Run {
        let workflow = &self.workflow;
        let due = if workflow.is_scheduled() { self.last_due_time(self.slot) } else { None };
        let is_open = |due: &Slot| self.slot <= due + self.open_slots(workflow);
        let Some(past) = &self.past else {
            let is_recent = last.is_some_and(|last| self.slot <= last_chance(&self.rules, workflow, last));
            return if is_recent && self.has_parts {
                Run::Unknown
            } else {
                due.filter(is_open).map_or(Run::None, Run::Due)
            };
        };
        let last = past.handled.map(|(last, _)| last);
        if let Some(last) = last
            && chains.unfinished(past).is_some()
        {
            return Begun::read(chains, last).await.map_or(Run::Unknown, Run::Begun);
        }
        // A due time that has waited for the last run follows it, however late that is.
        let has_waited =
            past.part().and(last).is_some_and(|last| self.slot <= last_prompt_slot(&self.rules, last.slot));
        let owed =
            due.filter(|due| (has_waited || is_open(due)) && past.whole < Some(*due) && !past.is_used_up(workflow));
        owed.map_or(Run::None, Run::Due)
    }

    pub(super) fn last_due_time(&self, until: Slot) -> Option<Slot> {
        self.workflow.last_due_time(self.workflow.first_due_time(&self.pace), until, &self.pace.schedule)
    }

    /// For how many slots a version keeps a due time open.
    pub(super) fn open_slots(&self, version: &Workflow) -> u64 {
        open_slots(version, &self.pace.schedule, self.pace.attempt_every)
    }
}

impl Run {
    pub(super) fn due(&self) -> Option<Slot> {
        match self {
            Self::Due(due) | Self::Begun(Begun { due, .. }) => Some(*due),
            Self::None | Self::Unknown => None,
        }
    }
}

impl Begun {
    async fn read(chains: &Chains<'_>, last: Occurrence) -> Result<Self, Unknown> {
        let mut begun = Self { last: last.slot, ..Self::default() };
        walk_run(&chains.now().history, chains.workflow.account, last, |part| {
            begun.due = part.due;
            begun.paid.extend(part.executed.iter().cloned());
            begun.handled.extend(part.keys().cloned());
            ControlFlow::Continue(())
        })
        .await?;
        Ok(begun)
    }
}
