//! The rules: which run a workflow is owed in a slot.

use std::collections::BTreeMap;

use crate::history::{Action, Effect, Filter, History, Schedule, Version, Workflow};

const HOUR: u64 = 3_600;
/// Consecutive reverts after which a version is suspended.
const REVERTS: usize = 5;
/// Seconds beyond `late_hours` for which events wait: without a schedule, and with one.
const GRACE: u64 = 300;
const SCHEDULED_GRACE: u64 = HOUR;

/// Why no run is owed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// No version is published, or the last one is cancelled.
    Cancelled,
    NotValid,
    Paused,
    Unfunded,
    CountUsed,
    Suspended,
    /// It has no due time since its start and within `late_hours`.
    NoDueTime,
    /// A success has served its last due time, or its feed's value.
    Served,
    NoValue,
    Interval,
    /// A trigger names a chain that the network does not read yet.
    ChainNotRead,
    NoEvents,
    ConditionFalse,
    /// Its crossing has fired, and the value has not returned.
    Disarmed,
}

/// What the executions of all versions have settled.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// For each chain, the number of its events that are behind the cursor.
    pub cursor: BTreeMap<u64, usize>,
    /// The slot of the last success that left no events.
    pub served: Option<u64>,
    /// The pin time and version of the last success, if it left events.
    pub backlog: Option<(u64, u64)>,
    pub payments: u64,
    /// The time for which the last payment was due.
    pub paid_for: Option<u64>,
    pub disarmed_in: Option<u64>,
    /// The versions of the reverts since the last success.
    pub reverts: Vec<u64>,
    pub saves: u64,
}

/// An event that waits for a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waiting {
    pub id: u64,
    pub chain: u64,
    topic: u64,
    /// The number of the chain's events before it.
    pub position: usize,
    pub time: u64,
}

/// An owed run.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    /// The id of its version.
    pub id: u64,
    /// The slot since which it is owed.
    pub due: u64,
    /// The time from which `interval` counts after it.
    pub time: u64,
    pub version: Version,
    pub events: Vec<Waiting>,
    pub rearms: bool,
}

/// A published version, with what it has inherited.
#[derive(Clone, Copy)]
struct Running<'a> {
    id: u64,
    version: &'a Version,
    /// Events in later blocks count.
    events_since: u64,
    first_due: u64,
}

impl Filter {
    fn matches(&self, chain: u64, topic: u64) -> bool {
        self.chain == chain && (self.topics.is_empty() || self.topics.contains(&topic))
    }
}

impl History {
    /// The run that is owed in a slot, given the executions so far.
    pub(crate) fn owed(&self, workflow: &Workflow, ledger: &Ledger, slot: u64) -> Result<Run, Reason> {
        let require = |holds: bool, otherwise: Reason| if holds { Ok(()) } else { Err(otherwise) };
        let (mut running, mut is_paused, mut is_funded, mut value) = (None, false, true, None);
        for (time, action) in &workflow.actions {
            match action {
                // Values do not travel on the chain.
                Action::Value { from, until } if (*from..*until).contains(&self.pin_time(slot)) => value = Some(*from),
                Action::Value { .. } => {}
                _ if *time > self.pin_time(slot) => {}
                Action::Publish { id, version, prepared } => {
                    running = Some(self.publish(workflow, running, (*id, version), (*prepared, *time)));
                }
                Action::Cancel => running = None,
                Action::Paused(paused) => is_paused = *paused,
                Action::Funded(funded) => is_funded = *funded,
            }
        }
        let Running { id, version, events_since, first_due } = running.ok_or(Reason::Cancelled)?;
        require(version.is_valid_at(self.start(slot)), Reason::NotValid)?;
        require(version.count == 0 || ledger.payments < version.count, Reason::CountUsed)?;
        require(ledger.reverts.iter().filter(|of| **of == id).count() < REVERTS, Reason::Suspended)?;

        let mut due = match version.schedule {
            Some(schedule) => self.last_due(schedule, slot).ok_or(Reason::NoDueTime)?,
            None => slot,
        };
        let is_in_time = (slot - due) * self.slot_seconds <= version.late_hours * HOUR;
        require(due >= first_due && is_in_time, Reason::NoDueTime)?;
        require(ledger.served < Some(due), Reason::Served)?;
        let time = version.time_of(self.start(due));
        if version.follows_feed {
            due = self.first_showing(value.ok_or(Reason::NoValue)?);
            require(ledger.served < Some(due), Reason::Served)?;
        }

        let Version { condition, finality, .. } = *version;
        let mut chains = version.filters.iter().map(|of| of.chain).chain(condition.map(|of| of.chain));
        require(chains.all(|chain| self.reads(chain, slot)), Reason::ChainNotRead)?;
        let value_of = |chain, age| self.blocks(chain, slot, age).last().map_or(0, |block| block.value);
        let holds = [0, finality].map(|age| condition.is_none_or(|of| value_of(of.chain, age) >= of.at_least));
        let rearms = ledger.disarmed_in >= Some(version.armed_from)
            && condition.is_some_and(|condition| condition.once_per_crossing);
        let grace = if version.schedule.is_some() { SCHEDULED_GRACE } else { GRACE };
        let unexpired =
            events_since.max((self.pin_time(slot) - version.late_hours * HOUR - grace - finality) / 60 * 60);
        // A backlog expires with its last success, and not event by event.
        let backlog_of = ledger.backlog.filter(|(time, _)| *time > unexpired).map(|(_, id)| id);
        let events = self.waiting(version, if backlog_of.is_some() { events_since } else { unexpired }, ledger, slot);
        if rearms {
            require(holds == [false; 2], Reason::Disarmed)?;
        } else {
            require(holds == [true; 2], Reason::ConditionFalse)?;
            require(ledger.paid_for.is_none_or(|last| time >= last + version.interval), Reason::Interval)?;
            require(version.events_fire(&events, backlog_of == Some(id)), Reason::NoEvents)?;
        }
        require(!is_paused, Reason::Paused)?;
        require(is_funded, Reason::Unfunded)?;
        if version.schedule.is_none() && backlog_of.is_none() {
            due = events.iter().map(|event| self.first_showing(event.time + finality)).max().unwrap_or(due);
        }
        Ok(Run { id, due, time, version: version.clone(), events, rearms })
    }

    /// A new version starts at its publication, unless it replaces one that is running.
    fn publish<'a>(
        &self,
        workflow: &Workflow,
        old: Option<Running<'a>>,
        (id, version): (u64, &'a Version),
        (prepared, time): (u64, u64),
    ) -> Running<'a> {
        let (mut events_since, mut first_due) = (time, self.first_showing(time));
        if let Some(old) = old.filter(|old| old.version.is_valid_at(prepared)) {
            if !old.version.filters.is_empty() {
                events_since = old.events_since;
            }
            if let (Some(before), Some(after)) = (old.version.schedule, version.schedule) {
                // Otherwise, moving a payment from nine to ten o'clock would pay twice on that day.
                let [last_before, last] = [before, after].map(|of| self.last_due(of, self.slot_at(prepared)));
                let common = last.filter(|last| last_before == Some(*last) && *last >= old.first_due);
                let inherited = if before == after { Some(old.first_due) } else { common };
                // Due times that passed while the count was used up were never owed.
                let paid = workflow.executions.iter().filter(|one| one.effect == Effect::Paid && one.time <= prepared);
                let has_ended = old.version.count != 0 && paid.count() as u64 >= old.version.count;
                first_due = inherited.filter(|_| !has_ended).unwrap_or(first_due);
            }
        }
        let events_since = events_since.max(version.valid_after.saturating_sub(1));
        Running { id, version, events_since, first_due: first_due.max(self.slot_from(version.valid_after)) }
    }

    /// The matching events that follow a time and the cursor, by chain and position.
    fn waiting(&self, version: &Version, since: u64, ledger: &Ledger, slot: u64) -> Vec<Waiting> {
        let mut waiting = Vec::new();
        for &chain in self.chains.keys() {
            let blocks = self.blocks(chain, slot, version.finality);
            let all = blocks.flat_map(|block| block.events.iter().map(|event| (block.time, event)));
            for (position, (time, event)) in all.enumerate().skip(ledger.cursor.get(&chain).copied().unwrap_or(0)) {
                if time > since && version.filters.iter().any(|of| of.matches(chain, event.topic)) {
                    waiting.push(Waiting { id: event.id, chain, topic: event.topic, position, time });
                }
            }
        }
        waiting
    }
}

impl Version {
    /// Each event trigger needs a waiting event. With `any_event` and in its own backlog, one suffices.
    fn events_fire(&self, waiting: &[Waiting], has_backlog: bool) -> bool {
        let fires = |filter: &Filter| waiting.iter().any(|event| filter.matches(event.chain, event.topic));
        self.filters.iter().all(fires) || ((self.any_event || has_backlog) && !waiting.is_empty())
    }

    fn is_valid_at(&self, time: u64) -> bool {
        self.valid_after <= time && (self.valid_until == 0 || time <= self.valid_until)
    }

    /// The scheduled time in a slot with this start. A slot may begin before its scheduled minute.
    fn time_of(&self, start: u64) -> u64 {
        if matches!(self.schedule, Some(Schedule::Daily { .. })) { start.next_multiple_of(60) } else { start }
    }
}
