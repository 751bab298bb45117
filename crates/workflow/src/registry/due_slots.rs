//! When the clock makes a workflow due. Operators decide by these rules, and authors' tools predict due times with
//! them.

use ditto_protocol::clock::{Slot, SlotSchedule};

use crate::registry::Workflow;
use crate::registry::options::Takeover;
use crate::registry::triggers::{Calendar, Span, Trigger};

const HOUR: u64 = 3_600;
/// How far to search for times of a cron schedule, in seconds: a year and a day.
const YEAR: u64 = 366 * 24 * HOUR;
/// How far to search for times of an interval, in slots.
const SLOTS: u64 = 1_000_000;

/// A network's slots, and the time that its operations need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    pub schedule: SlotSchedule,
    /// Slots between two attempts. After that, an operation of the first one cannot execute any more.
    pub attempt_every: u64,
    /// Seconds between the target chain's pin and its slot.
    pub pin_lag: u64,
}

/// The successes that count for a workflow's limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Done {
    pub successes: u64,
    /// The slot of the last one.
    pub last: Option<Slot>,
}

impl Pace {
    /// The first slot that does not begin before this second.
    #[must_use]
    pub fn slot_from(&self, second: u64) -> Slot {
        let slot = self.schedule.slot_at_ms(second.saturating_mul(1_000)).unwrap_or_default();
        if self.schedule.start_seconds(slot) < second { slot.saturating_add(1) } else { slot }
    }
}

impl Workflow {
    /// Its option `takes_over`.
    #[must_use]
    pub fn takeover(&self) -> Option<Takeover> {
        self.options.as_ref().ok()?.takes_over.as_deref().copied()
    }

    /// The Unix time of its oldest predecessor. A takeover reaches back no further, because the executions of versions
    /// that are no longer listed are unknown.
    fn oldest_predecessor_time(&self) -> u64 {
        self.predecessors.iter().map(|publication| publication.published_at).min().unwrap_or_default()
    }

    /// The Unix time after which events count, until its first success.
    #[must_use]
    pub fn events_since(&self) -> u64 {
        let since = self.takeover().and_then(|takeover| takeover.events_since);
        since.map_or(self.published_at, |since| since.max(self.oldest_predecessor_time()))
    }

    /// The first slot whose pin includes the publication, and in which the validity has begun.
    fn first_slot(&self, pace: &Pace) -> Slot {
        pace.slot_from(self.published_at.saturating_add(pace.pin_lag).max(self.valid_after))
    }

    /// The first slot that can make it due. It precedes the publication if the workflow takes over a due time.
    #[must_use]
    pub fn first_due_time(&self, pace: &Pace) -> Slot {
        let Some(since) = self.takeover().and_then(|takeover| takeover.due_since) else { return self.first_slot(pace) };
        let oldest = self.oldest_predecessor_time().saturating_add(pace.pin_lag);
        pace.slot_from(since.max(oldest).max(self.valid_after)).min(self.first_slot(pace))
    }

    /// The slot from which the attempts at a due time back off. A corrected version does not inherit the back-off.
    #[must_use]
    pub fn first_attempt(&self, due_time: Slot, pace: &Pace) -> Slot {
        if self.takeover().is_some() { due_time.max(self.first_turn(pace)) } else { due_time }
    }

    /// The last slot from `first` to `last` that matches all of its schedules.
    #[must_use]
    pub fn last_due_time(&self, first: Slot, mut last: Slot, schedule: &SlotSchedule) -> Option<Slot> {
        while first <= last {
            let earlier = |last, trigger: &Trigger| trigger.last_in(Span { first, last }, schedule);
            let candidate = self.triggers().iter().try_fold(last, earlier)?;
            if candidate == last {
                return Some(last);
            }
            last = candidate;
        }
        None
    }

    /// The first slot from `first` to `last` that matches all of its schedules.
    #[must_use]
    pub fn next_due_time(&self, mut first: Slot, last: Slot, schedule: &SlotSchedule) -> Option<Slot> {
        // Schedules are searched backwards, so this doubles a window until it has a due time, and then bisects.
        let mut width = 0;
        let mut found = loop {
            let end = first.saturating_add(width).min(last);
            match self.last_due_time(first, end, schedule) {
                Some(found) => break found,
                None if end == last => return None,
                None => {
                    first = end + 1;
                    width = 2 * width + 1;
                }
            }
        };
        while first < found {
            let middle = first.midpoint(found);
            match self.last_due_time(first, middle, schedule) {
                Some(earlier) => found = earlier,
                None => first = middle + 1,
            }
        }
        Some(found)
    }

    /// The first slot in which it may act, if it is serial. Earlier publications that it continues may have an
    /// operation in flight until a period after its own publication.
    #[must_use]
    pub fn first_turn(&self, pace: &Pace) -> Slot {
        self.first_slot(pace).saturating_add(if self.replaces().is_empty() { 0 } else { pace.attempt_every })
    }

    /// For how many slots a missed due time stays open.
    #[must_use]
    pub fn late_slots(&self, schedule: &SlotSchedule) -> u64 {
        let hours = self.options.as_ref().map_or(0, |options| options.late_hours);
        hours.saturating_mul(HOUR) / schedule.slot_seconds.max(1)
    }

    /// Whether a due time is still open after the last whole success, and far enough from the last success.
    #[must_use]
    pub fn allows(&self, due_time: Slot, whole: Option<Slot>, success: Option<Slot>, pace: &Pace) -> bool {
        let schedule = &pace.schedule;
        if !self.is_serial() || self.limit().is_none() {
            let start = |slot| schedule.start_seconds(slot);
            return whole < Some(due_time) && self.keeps_interval(start(due_time), success.map(start));
        }
        // A slot may begin before its scheduled minute, by a different amount each time.
        let unit = if self.has_cron() { 60 } else { 1 };
        let time = |slot| schedule.start_seconds(slot).next_multiple_of(unit);
        let served = |success: Slot| {
            let first = self.first_due_time(pace).max(success.saturating_sub(self.late_slots(schedule)));
            self.last_due_time(first, success, schedule).map_or(schedule.start_seconds(success), time)
        };
        let now = time(due_time);
        let last = success.map(served);
        // A day of 23 hours must not cost a daily schedule its run.
        let skipped = self.calendar().zip(last).map_or(0, |(calendar, last)| calendar.skipped_between(last, now));
        whole < Some(due_time) && self.keeps_interval(now.saturating_add(skipped), last)
    }

    /// Whether a run at this Unix time is far enough from the last success.
    fn keeps_interval(&self, time: u64, last: Option<u64>) -> bool {
        let earlier = self.options.as_ref().map_or(0, |options| options.earlier.last);
        let last = last.unwrap_or_default().max(earlier);
        last == 0 || time >= last.saturating_add(self.limit().unwrap_or_default().interval_seconds)
    }

    fn has_cron(&self) -> bool {
        self.triggers().iter().any(Trigger::is_cron)
    }

    /// Whether it may execute in a slot, if it has a limit and is not serial.
    #[must_use]
    fn has_period_until(&self, slot: Slot, attempt_every: u64) -> bool {
        slot.wrapping_add(self.id).is_multiple_of(attempt_every)
    }

    /// The next slots from `from` on in which the clock makes it due, if each of these runs succeeds; at most `count`.
    /// `None` if a chain or a feed decides too.
    ///
    /// Later attempts at a missed due time are left out, because they depend on how its runs end. The exception is a
    /// due time at which an edit still waited for operations of the earlier version, or that it takes over.
    #[must_use]
    pub fn due_slots(&self, pace: &Pace, done: Done, from: Slot, count: usize) -> Option<Vec<Slot>> {
        if self.chains().next().is_some() || !self.is_scheduled() || self.feed_triggers().next().is_some() {
            return None;
        }
        let schedule = &pace.schedule;
        let period = pace.attempt_every;
        let is_serial = self.is_serial();
        let by_periods = !is_serial && self.limit().is_some();
        let first = self.first_due_time(pace);
        let from = from.max(first);
        // The first slot in which it may act, and the earliest due time that can lead to a run from `from` on.
        let open = if is_serial { self.first_turn(pace) } else { 0 };
        let earliest = if is_serial && self.takeover().is_some() && from <= open {
            let oldest = first.max(open.saturating_sub(self.late_slots(schedule)));
            self.last_due_time(oldest, open, schedule).unwrap_or(open)
        } else if is_serial {
            first.max(from.saturating_sub(period))
        } else if by_periods {
            // A period may begin before the publication.
            from.saturating_sub(period - 1)
        } else {
            from
        };
        let limit = self.limit().unwrap_or_default();
        let left = usize::try_from(limit.count.saturating_sub(done.successes)).unwrap_or(usize::MAX);
        let count = if limit.count == 0 { count } else { count.min(left) };
        let mut last = done.last;
        let mut due_times = self.due_times(earliest, *schedule).peekable();
        let mut found: Vec<Slot> = Vec::with_capacity(count);
        while found.len() < count
            && let Some(due_time) = due_times.next()
        {
            let slot = if due_time < open && self.takeover().is_some() {
                open
            } else if due_time < open {
                let again = due_time.saturating_add(period);
                if period > self.late_slots(schedule) || due_times.peek().is_some_and(|next| *next <= again) {
                    continue;
                }
                again
            } else if by_periods {
                let mut slots = due_time..due_time.saturating_add(period);
                slots.find(|slot| self.has_period_until(*slot, period)).unwrap_or(due_time)
            } else {
                due_time
            };
            if self.valid_until != 0 && schedule.start_seconds(slot) > self.valid_until {
                break;
            }
            let allowed = self.allows(if is_serial { due_time } else { slot }, last, last, pace);
            if slot < from || !allowed || found.last() == Some(&slot) {
                continue;
            }
            found.push(slot);
            last = Some(slot);
            if limit.interval_seconds > 0 {
                // Nothing before the interval's end is allowed, and it may be months away.
                let pause = limit.interval_seconds.saturating_sub(self.calendar().map_or(0, |_| Calendar::MAX_SHIFT));
                let end = pace.slot_from(schedule.start_seconds(due_time).saturating_add(pause));
                due_times =
                    self.due_times(end.saturating_sub(period).max(due_time.saturating_add(1)), *schedule).peekable();
            }
        }
        Some(found)
    }

    /// The slots from `from` on that match all of its schedules, within a year.
    fn due_times(&self, from: Slot, schedule: SlotSchedule) -> impl Iterator<Item = Slot> {
        let last = from.saturating_add(if self.has_cron() { YEAR / schedule.slot_seconds.max(1) } else { SLOTS });
        let mut next = from;
        std::iter::from_fn(move || {
            let due_time = self.next_due_time(next, last, &schedule)?;
            next = due_time.saturating_add(1);
            Some(due_time)
        })
    }
}
