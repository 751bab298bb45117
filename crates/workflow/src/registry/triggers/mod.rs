//! Triggers: when a workflow is due.
//!
//! A published workflow has several triggers, combined with AND. Two kinds depend only on the slot: an
//! [interval](Trigger::Interval) and a [cron schedule](Trigger::Cron). Two read a chain, at the slot's pins: an
//! [event](EventFilter) and a [condition](Condition). The fifth, the [limit](Limit), never fires by itself: it
//! limits how often the others may. Anybody may publish triggers, so parsing and checking one must have a bounded
//! cost.

pub(super) mod calendar;
mod condition;
mod cron;
mod event;
mod zones;

use alloy::sol_types::SolValue;
use croner::Cron;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::clock::{Slot, SlotSchedule};

pub use calendar::Calendar;
pub use condition::{Comparison, Condition, Reading};
pub use cron::CRON_PARSER;
pub use event::EventFilter;
pub use zones::{TIME_ZONE_DATA, time_zones};

/// The registry's numbers of the trigger kinds.
pub const KIND_INTERVAL: u8 = 0;
/// See [`KIND_INTERVAL`].
pub const KIND_CRON: u8 = 1;
/// See [`KIND_INTERVAL`].
pub const KIND_EVENT: u8 = 2;
/// See [`KIND_INTERVAL`].
pub const KIND_CONDITION: u8 = 3;
/// See [`KIND_INTERVAL`].
pub const KIND_LIMIT: u8 = 4;

/// Most triggers of a workflow, as in the registry's contract.
pub const MAX_TRIGGERS: usize = 8;
/// Most bytes of an event or condition trigger, as in the registry's contract.
pub const MAX_TRIGGER_BYTES: usize = 1_536;

/// A trigger as it is published.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedTrigger {
    pub kind: u8,
    /// The kind's data.
    pub data: Vec<u8>,
}

/// A parsed trigger.
#[derive(Clone, Debug)]
pub enum Trigger {
    /// Due in every slot whose number leaves `phase` when divided by `every`.
    Interval {
        /// Slots between two occurrences.
        every: u64,
        /// The remainder.
        phase: u64,
    },
    /// Due in the slot that contains a minute of the schedule (five fields, UTC).
    Cron(Box<Cron>),
    /// Like `Cron`, in a named time zone.
    Calendar(Box<Calendar>),
    /// Due in the slot whose window contains a matching log.
    Event(Box<EventFilter>),
    /// Due in the slot at whose pin the call's result satisfies the condition.
    Condition(Box<Condition>),
    /// Limits how often the workflow executes.
    Limit(Limit),
}

/// Limits how often a workflow executes. Zero means unlimited; at least one field is set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limit {
    /// Executions in total.
    pub count: u64,
    /// Seconds between the slots of two executions.
    pub interval_seconds: u64,
}

/// Slots that are checked together: one, or for a workflow with a [`Limit`] a period of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Span {
    pub first: Slot,
    pub last: Slot,
}

/// Why a published trigger can never fire.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TriggerError {
    /// A kind that this version does not know.
    #[error("this version does not know trigger kind {0}; upgrade the operator")]
    Kind(u8),
    /// Not `abi.encode(uint64 every, uint64 phase)`, or out of range.
    #[error("an interval needs abi.encode(uint64 everySlots, uint64 phase) with everySlots > phase")]
    Interval,
    /// Not a cron schedule.
    #[error("{schedule:?} is not a cron schedule of five fields: {cause}")]
    Cron {
        /// The published schedule.
        schedule: String,
        /// The reason.
        cause: String,
    },
    /// Not an event.
    #[error("not an event trigger: {0}")]
    Event(String),
    /// Not a condition.
    #[error("not a condition trigger: {0}")]
    Condition(String),
    /// Not a limit.
    #[error("a limit needs abi.encode(uint64 count, uint64 intervalSeconds), not both zero")]
    Limit,
    /// Several limits, or a limit without another trigger.
    #[error("a workflow has at most one limit, and needs another trigger besides it")]
    Limits,
}

impl Span {
    #[must_use]
    pub fn of(slot: Slot) -> Self {
        Self { first: slot, last: slot }
    }

    /// Its last slot whose remainder, divided by `every`, is `phase`. `phase` is below `every`.
    fn last_with_phase(self, every: u64, phase: u64) -> Option<Slot> {
        let remainder = self.last % every;
        let behind = if remainder >= phase { remainder - phase } else { remainder + (every - phase) };
        self.last.checked_sub(behind).filter(|slot| *slot >= self.first)
    }
}

impl Trigger {
    /// Parses a published trigger.
    ///
    /// # Errors
    /// When it can never fire.
    pub fn parse(kind: u8, data: &[u8]) -> Result<Self, TriggerError> {
        match kind {
            KIND_INTERVAL => match <(u64, u64)>::abi_decode_validate(data) {
                Ok((every, phase)) if phase < every => Ok(Self::Interval { every, phase }),
                _ => Err(TriggerError::Interval),
            },
            KIND_CRON => {
                let schedule = String::from_utf8_lossy(data).into_owned();
                let parsed = match Calendar::split(&schedule) {
                    Some((fields, zone)) => Calendar::parse(fields, zone).map(Box::new).map(Self::Calendar),
                    None => cron::parse(&schedule).map(Box::new).map(Self::Cron),
                };
                parsed.map_err(|cause| TriggerError::Cron { schedule, cause })
            }
            KIND_EVENT => {
                EventFilter::parse(data).map(|event| Self::Event(Box::new(event))).map_err(TriggerError::Event)
            }
            KIND_CONDITION => Condition::parse(data)
                .map(|condition| Self::Condition(Box::new(condition)))
                .map_err(TriggerError::Condition),
            KIND_LIMIT => match WorkflowRegistry::LimitTrigger::abi_decode_validate(data) {
                Ok(limit) if limit.count != 0 || limit.interval != 0 => {
                    Ok(Self::Limit(Limit { count: limit.count, interval_seconds: limit.interval }))
                }
                _ => Err(TriggerError::Limit),
            },
            kind => Err(TriggerError::Kind(kind)),
        }
    }

    /// Parses a workflow's triggers.
    ///
    /// # Errors
    /// When one of them can never fire, or there is none besides a limit.
    pub fn parse_all<'a>(triggers: impl IntoIterator<Item = (u8, &'a [u8])>) -> Result<Vec<Self>, TriggerError> {
        let triggers = triggers.into_iter();
        // `collect` would reserve room for four, in each of a million workflows.
        let mut parsed = Vec::with_capacity(triggers.size_hint().0);
        for (kind, data) in triggers {
            parsed.push(Self::parse(kind, data)?);
        }
        match parsed.iter().filter(|trigger| matches!(trigger, Self::Limit(_))).count() {
            0 => Ok(parsed),
            1 if parsed.len() > 1 => Ok(parsed),
            _ => Err(TriggerError::Limits),
        }
    }

    /// Whether it is a cron schedule, in any time zone.
    #[must_use]
    pub fn is_cron(&self) -> bool {
        matches!(self, Self::Cron(_) | Self::Calendar(_))
    }

    /// Whether the slot alone decides if it fires.
    #[must_use]
    pub fn is_schedule(&self) -> bool {
        self.is_cron() || matches!(self, Self::Interval { .. })
    }

    /// Whether a chain decides if it fires.
    #[must_use]
    pub fn reads_a_chain(&self) -> bool {
        matches!(self, Self::Event(_) | Self::Condition(_))
    }

    /// Like [`Self::may_fire`], for one slot.
    #[must_use]
    pub fn fires(&self, slot: Slot, schedule: &SlotSchedule) -> bool {
        self.may_fire(Span::of(slot), schedule)
    }

    /// Whether it may fire in one of the slots. Triggers that read a chain always may.
    #[must_use]
    pub fn may_fire(&self, span: Span, schedule: &SlotSchedule) -> bool {
        self.last_in(span, schedule).is_some()
    }

    /// The last of the slots in which it may fire.
    pub(super) fn last_in(&self, span: Span, schedule: &SlotSchedule) -> Option<Slot> {
        match self {
            Self::Interval { every, phase } => span.last_with_phase(*every, *phase),
            Self::Cron(cron) => cron::last_in(cron, span, schedule),
            Self::Calendar(calendar) => calendar.last_in(span, schedule),
            Self::Event(_) | Self::Condition(_) | Self::Limit(_) => Some(span.last),
        }
    }
}

/// Whether a schedule matches any day at all; a 30th of February does not.
#[must_use]
pub fn cron_names_a_day(schedule: &str) -> bool {
    cron::names_a_day(schedule)
}

/// Whether some minute matches all of these valid schedules.
#[must_use]
pub fn crons_have_a_common_minute(schedules: &[&str]) -> bool {
    cron::have_a_common_minute(schedules)
}

#[cfg(test)]
mod tests;
