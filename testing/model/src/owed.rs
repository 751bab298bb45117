//! The rules: which run a workflow is owed in a slot.

use crate::expiry::{DAY, HOUR};
use crate::history::{Action, Execution, Filter, History, Payments, Schedule, Version, Workflow};
use crate::ledger::{Ledger, REVERTS};
use crate::run::{Listed, Open, Positions, Run, Token, Waiting};
use crate::violation::Reason;

/// A published version, with what it has inherited.
#[derive(Clone, Copy)]
struct Running<'a> {
    id: u64,
    version: &'a Version,
    /// Events in later blocks count.
    events_since: u64,
    first_due: u64,
    /// It continues the runs of the versions from this one on.
    continues_from: u64,
}

/// The results of an author's actions that a slot sees.
#[derive(Default)]
struct Standing<'a> {
    running: Option<Running<'a>>,
    is_paused: bool,
    is_unfunded: bool,
    /// The beginning of its feed's value.
    value: Option<u64>,
    token: Token,
    list: &'a [u64],
}

/// A running workflow in one slot.
struct Moment<'a> {
    history: &'a History,
    standing: &'a Standing<'a>,
    running: Running<'a>,
    ledger: &'a Ledger,
    slot: u64,
    /// The slot's execution, if it waits for finality and so may rest on blocks that are older than its version asks for.
    delayed: Option<&'a Execution>,
}

pub(crate) fn require(holds: bool, otherwise: Reason) -> Result<(), Reason> {
    if holds { Ok(()) } else { Err(otherwise) }
}

impl Filter {
    pub(crate) fn matches(&self, chain: u64, topic: u64) -> bool {
        self.chain == chain && (self.topics.is_empty() || self.topics.contains(&topic))
    }
}

impl History {
    /// The run that is owed in a slot, given the executions before it. `execution` is the slot's own, if it has one.
    pub(crate) fn owed(
        &self,
        workflow: &Workflow,
        ledger: &Ledger,
        slot: u64,
        execution: Option<&Execution>,
    ) -> Result<Run, Reason> {
        let standing = self.standing(workflow, ledger, slot);
        let running = standing.running.ok_or(Reason::Cancelled)?;
        require(running.version.is_valid_at(self.start(slot)), Reason::NotValid)?;
        let pause = self.pause(running.version.urgency, ledger.reverts_of(running.id)).ok_or(Reason::Suspended)?;
        require(pause == 0 || ledger.reverted_in + pause <= slot, Reason::PausedByReverts)?;
        let delayed = execution.filter(|_| self.waits_for_finality(running.version));
        let moment = Moment { history: self, standing: &standing, running, ledger, slot, delayed };
        let run = match moment.continuation() {
            Some(run) if moment.condition_is(true) => run,
            // A crossing can be re-armed meanwhile.
            Some(_) => moment.new_run().map_err(|_| Reason::ConditionFalse)?,
            None => moment.new_run()?,
        };
        require(!standing.is_paused, Reason::Paused)?;
        require(!standing.is_unfunded, Reason::Unfunded)?;
        // A blocked run is owed its end if it holds up the next one. For an execution, the payments' checks say more.
        require(!run.is_blocked() || run.must_end() || execution.is_some(), Reason::Blocked)?;
        Ok(run)
    }

    fn standing<'a>(&self, workflow: &'a Workflow, ledger: &Ledger, slot: u64) -> Standing<'a> {
        let mut standing = Standing::default();
        for (time, action) in &workflow.actions {
            match action {
                // Values do not travel on the chain.
                Action::Value { from, until } if (*from..*until).contains(&self.pin_time(slot)) => {
                    standing.value = Some(*from);
                }
                Action::Value { .. } => {}
                _ if *time > self.pin_time(slot) => {}
                Action::Publish { id, version, prepared } => {
                    standing.running = Some(self.publish(ledger, standing.running, (*id, version), (*prepared, *time)));
                }
                Action::Cancel => standing.running = None,
                Action::Paused(paused) => standing.is_paused = *paused,
                Action::Funded(funded) => standing.is_unfunded = !*funded,
                Action::TokenStopped(stopped) => standing.token.is_stopped = *stopped,
                Action::Refuses(every) => standing.token = Token { refuses: *every, lapsed: 0, ..standing.token },
                Action::Lapsed(every) => standing.token = Token { refuses: 0, lapsed: *every, ..standing.token },
                Action::List(items) => standing.list = items,
            }
        }
        standing
    }

    /// A new version starts at its publication, unless it replaces one that is running.
    fn publish<'a>(
        &self,
        ledger: &Ledger,
        old: Option<Running<'a>>,
        (id, version): (u64, &'a Version),
        (prepared, time): (u64, u64),
    ) -> Running<'a> {
        let mut events_since = time;
        let mut first_due = self.first_showing(time);
        let mut continues_from = id;
        if let Some(old) = old.filter(|old| old.version.is_valid_at(prepared)) {
            if !old.version.filters.is_empty() {
                events_since = old.events_since;
            }
            if old.version.filters.is_empty() == version.filters.is_empty() && version.valid_after <= time {
                continues_from = old.continues_from;
            }
            if let (Some(before), Some(after)) = (old.version.schedule, version.schedule) {
                // Otherwise, moving a payment from nine to ten o'clock would pay twice on that day.
                let [last_before, last] = [before, after].map(|of| self.last_due(of, self.slot_at(prepared)));
                let common = last.filter(|last| last_before == Some(*last) && *last >= old.first_due);
                let inherited = if before == after { Some(old.first_due) } else { common };
                // Due times that passed while the count was used up were never owed.
                let finished = ledger.finished.iter().rfind(|(time, _)| *time <= prepared);
                let has_ended = old.version.count != 0 && finished.is_some_and(|(_, runs)| *runs >= old.version.count);
                first_due = inherited.filter(|_| !has_ended).unwrap_or(first_due);
            }
        }
        let events_since = events_since.max(version.valid_after.saturating_sub(1));
        let first_due = first_due.max(self.slot_from(version.valid_after));
        Running { id, version, events_since, first_due, continues_from }
    }
}

impl Moment<'_> {
    fn new_run(&self) -> Result<Run, Reason> {
        let Self { history, ledger, slot, .. } = *self;
        let Running { version, first_due, .. } = self.running;
        require(!self.is_used_up(), Reason::CountUsed)?;
        let mut due = self.last_due().ok_or(Reason::NoDueTime)?;
        require(due >= first_due && self.is_in_time(due), Reason::NoDueTime)?;
        require(ledger.served < Some(due), Reason::Served)?;
        let keeps_interval = self.keeps_interval(due);
        if version.follows_feed {
            due = history.first_showing(self.standing.value.ok_or(Reason::NoValue)?);
            require(ledger.served < Some(due), Reason::Served)?;
        }

        let mut chains = version.filters.iter().map(|of| of.chain).chain(version.condition.map(|of| of.chain));
        require(chains.all(|chain| history.reads(chain, slot)), Reason::ChainNotRead)?;
        let rearms = ledger.disarmed_in >= Some(version.armed_from) && version.has_crossing();
        let horizon = self.horizon(self.delayed);
        let events = self.waiting(&horizon);
        if rearms {
            require(self.condition_is(false), Reason::Disarmed)?;
        } else {
            require(self.condition_is(true), Reason::ConditionFalse)?;
            require(keeps_interval, Reason::Interval)?;
            require(version.events_fire(&events), Reason::NoEvents)?;
        }
        if version.schedule.is_none() && !self.has_backlog() {
            due = events
                .iter()
                .map(|event| history.first_showing_on(event.chain, event.time + history.wait(version, event.chain)))
                .max()
                .unwrap_or(due);
        }
        let run = self.run(due, horizon, events, None);
        Ok(if rearms { Run { rearms, items: Vec::new(), ..run } } else { run })
    }

    /// The rest of the run that the last success did not finish. `count` and `interval` do not apply to it.
    fn continuation(&self) -> Option<Run> {
        let Running { id, version, first_due, continues_from, .. } = self.running;
        let open = self.ledger.open.as_ref()?;
        let is_inherited = open.id >= continues_from && (version.schedule.is_none() || first_due <= open.due);
        let has_events = !version.filters.is_empty();
        let expires_with_events = has_events && version.schedule.is_none();
        let is_in_time = expires_with_events || self.slot <= self.history.last_chance(version, open.last);
        if !(is_in_time && (open.id == id || is_inherited)) {
            return None;
        }
        let seen = self.horizon(None);
        let bounded = |(chain, end): (&u64, &usize)| (*chain, open.horizon.get(chain).copied().unwrap_or(0).min(*end));
        let horizon: Positions = seen.iter().map(bounded).collect();
        let events = self.waiting(&horizon);
        if has_events && events.is_empty() {
            return None;
        }
        let is_triggered_again =
            !expires_with_events || version.urgency.drains || self.waiting(&seen).len() > events.len();
        let is_allowed = |due: u64| due >= first_due && self.ledger.served < Some(due) && self.keeps_interval(due);
        let has_successor = is_triggered_again
            && !self.is_used_up()
            && !version.has_crossing()
            && self.last_due().is_some_and(is_allowed);
        Some(Run { has_successor, ..self.run(open.last + 1, horizon, events, Some(open)) })
    }

    fn run(&self, due: u64, horizon: Positions, events: Vec<Waiting>, open: Option<&Open>) -> Run {
        let Self { history, ledger, standing, slot, .. } = *self;
        let Running { id, version, .. } = self.running;
        // A list is paid once for the events that woke its script, even if that takes several runs.
        let is_same_list = if version.filters.is_empty() {
            open.is_some()
        } else {
            events.iter().any(|event| ledger.list.events.contains(&event.id))
        };
        let fresh = || Listed { events: events.iter().map(|event| event.id).collect(), ..Listed::default() };
        let list = if is_same_list { ledger.list.clone() } else { fresh() };
        let items = standing.list.iter().filter(|_| version.payments == Payments::PerItem);
        let suspects = open.and_then(|open| open.suspects).filter(|_| version.skips_failures);
        let reverts = ledger.reverts_of(id) + suspects.map_or(0, |suspects| suspects.reverts);
        let release = history.release(version, slot);
        let own = if version.payments == Payments::PerItem { list.events.clone() } else { fresh().events };
        let mut later: Vec<u64> = self.waiting(&self.horizon(None)).iter().map(|event| event.id).collect();
        later.retain(|event| !own.contains(event));
        let has_later_list = version.payments == Payments::PerItem && !later.is_empty();
        Run {
            id,
            release: release.map(|(number, _)| number),
            max_value: release.map_or(version.max_value, |(_, release)| release.max_value.min(version.max_value)),
            charged_today: ledger.charged.get(&(history.pin_time(slot) / DAY)).copied().unwrap_or(0),
            due,
            time: version.time_of(history.start(self.last_due().unwrap_or(slot))),
            version: version.clone(),
            horizon,
            items: items.filter(|item| !list.handled.contains(item)).copied().collect(),
            list,
            events,
            token: standing.token,
            rearms: false,
            open: open.cloned(),
            has_successor: false,
            reverts,
            gives_up: version.skips_failures && reverts + 1 == REVERTS,
            later_payees: if has_later_list { standing.list.to_vec() } else { later },
        }
    }

    fn is_used_up(&self) -> bool {
        (1..=self.ledger.payments).contains(&self.running.version.count)
    }

    fn keeps_interval(&self, due: u64) -> bool {
        let version = self.running.version;
        self.ledger.paid_for.is_none_or(|last| version.time_of(self.history.start(due)) >= last + version.interval)
    }

    /// Without a schedule, every slot is a due time.
    fn last_due(&self) -> Option<u64> {
        self.running.version.schedule.map_or(Some(self.slot), |schedule| self.history.last_due(schedule, self.slot))
    }

    /// Neither a late block nor the previous run costs a due time, whatever `late_hours` says.
    fn is_in_time(&self, due: u64) -> bool {
        let Self { history, slot, .. } = *self;
        let period = history.period;
        let is_prompt = slot < due + period;
        let was_held_up = self.ledger.busy_until.is_some_and(|last| due <= last + period && slot <= last + 2 * period);
        is_prompt || was_held_up || (slot - due) * history.slot_seconds <= self.running.version.late_hours * HOUR
    }

    /// Whether the condition has this result at the pin, and at a block that is old enough. Without one, it holds.
    fn condition_is(&self, result: bool) -> bool {
        let version = self.running.version;
        let Some(condition) = version.condition else { return result };
        let has_result = |value: u64| (value >= condition.at_least) == result;
        let values = |age| self.history.blocks(condition.chain, self.slot, age).map(|block| block.value);
        let wait = self.history.wait(version, condition.chain);
        let is_confirmed = match self.delayed {
            Some(_) => values(wait).any(has_result),
            None => has_result(values(wait).last().unwrap_or(0)),
        };
        is_confirmed && has_result(values(0).last().unwrap_or(0))
    }

    /// The end of the events that the version's triggers see, or that a delayed execution chose.
    fn horizon(&self, delayed: Option<&Execution>) -> Positions {
        let version = self.running.version;
        let end = |filter: &Filter| {
            let newest = self.history.pin_time_on(filter.chain, self.slot) - self.history.wait(version, filter.chain);
            let delayed = delayed.filter(|_| self.history.needs_final(version, filter.chain));
            let older = delayed.and_then(|execution| execution.part.horizon.get(&filter.chain));
            (filter.chain, self.history.events_until(filter.chain, older.map_or(newest, |older| newest.min(*older))))
        };
        version.filters.iter().map(end).collect()
    }

    /// The time after which events count, unless they are part of a backlog.
    fn unexpired_since(&self, chain: u64) -> u64 {
        self.running.events_since.max(self.history.expired(self.running.version, self.ledger, chain, self.slot))
    }

    /// A backlog expires with its last success, and not event by event.
    fn has_backlog(&self) -> bool {
        self.ledger.backlog.is_some_and(|last| self.is_recent(last))
    }

    /// Whether the pins of a slot lie after the start and the expiry.
    fn is_recent(&self, slot: u64) -> bool {
        let is_after = |chain| self.history.pin_time_on(chain, slot) > self.unexpired_since(chain);
        self.running.version.filters.iter().any(|filter| is_after(filter.chain))
    }

    /// The matching events between the cursor and a horizon that have not expired, by chain and position.
    fn waiting(&self, horizon: &Positions) -> Vec<Waiting> {
        let Running { version, events_since, .. } = self.running;
        // The events that arrived during a run in several operations also expire with its last success.
        let are_kept = self.ledger.backlog.or(self.ledger.busy_until).is_some_and(|last| self.is_recent(last));
        let mut waiting = Vec::new();
        for (&chain, &end) in horizon {
            let since = if are_kept { events_since } else { self.unexpired_since(chain) };
            let blocks = self.history.blocks(chain, self.slot, 0);
            let all = blocks.flat_map(|block| block.events.iter().map(|event| (block.time, event)));
            let cursor = self.ledger.cursor.get(&chain).copied().unwrap_or(0);
            for (position, (time, event)) in all.enumerate().take(end).skip(cursor) {
                if time > since && version.filters.iter().any(|of| of.matches(chain, event.topic)) {
                    waiting.push(Waiting { id: event.id, chain, topic: event.topic, position, time });
                }
            }
        }
        waiting
    }
}

impl Version {
    /// Each event trigger needs a waiting event. With `any_event`, one suffices.
    fn events_fire(&self, waiting: &[Waiting]) -> bool {
        let fires = |filter: &Filter| waiting.iter().any(|event| filter.matches(event.chain, event.topic));
        self.filters.iter().all(fires) || (self.any_event && !waiting.is_empty())
    }

    fn has_crossing(&self) -> bool {
        self.condition.is_some_and(|condition| condition.once_per_crossing)
    }

    fn is_valid_at(&self, time: u64) -> bool {
        self.valid_after <= time && (self.valid_until == 0 || time <= self.valid_until)
    }

    /// The scheduled time in a slot with this start. A slot may begin before its scheduled minute.
    fn time_of(&self, start: u64) -> u64 {
        if matches!(self.schedule, Some(Schedule::Daily { .. })) { start.next_multiple_of(60) } else { start }
    }
}
