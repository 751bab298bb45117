//! Statistics of the last slots, for `/status` and the log.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use ditto_telemetry::status::{Done, WorkflowsStatus};
use ditto_telemetry::{Check, Readiness};
use ditto_workflow::slot::begins;
use parking_lot::Mutex;
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use crate::load::control::{CHAIN_FULL, DEFERRED, Deferral, count_deferred};
use crate::observe::agreement::Agreement;
use crate::observe::failures::Failures;
use crate::observe::history::{Event, History};
use crate::observe::participation::Participation;
use crate::observe::performances::Performances;

/// Number of remembered slots: two minutes of two-second slots, enough to read after a problem.
const RETAINED_SLOTS: usize = 64;
/// Overload begins when one in this many occurrences is not finished in time, as in the alert `DittoOverloaded`.
const OVERLOAD_RATIO: u64 = 10;
/// Fewest late occurrences that count as overload: fewer may be a single slow workflow.
const MIN_LATE: u64 = 5;
/// The backlog is the largest of this many slots, because the newest two may be incomplete.
const BACKLOG_SLOTS: usize = 3;
/// Interval between two checks of the load.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The counts of one slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SlotCounts {
    pub slot: Slot,
    /// This operator's rank among the slot's performers.
    pub rank: Option<usize>,
    /// Whether this operator's votes count in the slot.
    pub attests: bool,
    /// Whether the slot had no plan, so that nothing was done in it.
    pub missed: bool,
    /// Due occurrences, including those carried over.
    pub due: u64,
    /// Finished runs.
    pub simulated: u64,
    /// Operations that passed policy and dry-run.
    pub operations: u64,
    /// Tasks that this operator proposed.
    pub proposed: u64,
    /// Approved tasks.
    pub approved: u64,
    /// Rejected tasks.
    pub rejected: u64,
    /// Abstentions.
    pub abstained: u64,
}

impl SlotCounts {
    /// Whether anything was due, or proposed by others.
    fn has_work(&self) -> bool {
        let Self { due, simulated, proposed, approved, rejected, abstained, .. } = *self;
        [due, simulated, proposed, approved, rejected, abstained].iter().any(|count| *count > 0)
    }

    /// This operator's role in the slot, as text.
    fn role(&self) -> String {
        match self.rank {
            Some(rank) if self.missed => format!("performer of rank {rank}, and missed it"),
            Some(rank) => format!("performer of rank {rank}"),
            None if self.attests => "attester".to_owned(),
            // The slot's roles are unknown. The missing plan has its own log line.
            None if self.missed => UNKNOWN_ROLE.to_owned(),
            // Not in the set, or without power or seat.
            None => "watcher".to_owned(),
        }
    }
}

/// A slot as `/status` shows it.
#[derive(Serialize)]
pub(crate) struct SlotStatus {
    #[serde(flatten)]
    counts: SlotCounts,
    /// Due occurrences that were deferred, or not finished in time.
    late: u64,
    /// Due occurrences that were deferred because the chain is full.
    waiting_for_room: u64,
}

/// The role in a slot without a plan.
const UNKNOWN_ROLE: &str = "unknown";

/// The record of a slot.
#[derive(Default)]
struct SlotRecord {
    counts: SlotCounts,
    /// Occurrences that were not finished in time.
    late: u64,
    waiting_for_room: u64,
    /// Whether there was no peer to send votes to.
    had_no_peers: bool,
}

/// The recent slots, and access to the history of their occurrences.
#[derive(Default)]
pub struct SlotStats {
    slots: Mutex<BTreeMap<Slot, SlotRecord>>,
    /// The slot whose work has begun early. It is not shown before it begins.
    prepared: Mutex<Option<Slot>>,
    /// The time by which the last plan's deadlines were extended.
    extension: Mutex<Duration>,
    /// Shows whether there are peers.
    readiness: OnceLock<Readiness>,
    vote: Mutex<Option<(Done, Instant)>>,
    certificate: Mutex<Option<(Done, Instant)>>,
    history: History,
    /// Whether this operator agrees with others.
    pub agreement: Arc<Agreement>,
    /// Whether its votes count.
    pub(crate) participation: Participation,
    /// Its verdicts on other performers' proposals.
    pub performances: Arc<Performances>,
    /// The work that keeps failing.
    pub failures: Arc<Failures>,
    /// The workflows in its last plan.
    pub(crate) workflows: Mutex<Option<WorkflowsStatus>>,
}

impl SlotStats {
    /// Starts without slots.
    #[must_use]
    pub fn new(history: History) -> Self {
        Self { history, ..Self::default() }
    }

    /// Adds an event of an occurrence to the history.
    pub fn record(&self, occurrence: Occurrence, attempt: Slot, event: impl FnOnce() -> Event) {
        self.history.record(occurrence, attempt, event);
    }

    /// From now on, votes in slots without peers do not count. (A second call changes nothing.)
    pub fn follow(&self, readiness: &Readiness) {
        self.readiness.get_or_init(|| readiness.clone());
    }

    /// Marks a slot whose work begins before the slot does, and hides it until [`Self::begin`].
    pub fn prepare(&self, slot: Slot) {
        *self.prepared.lock() = Some(slot);
    }

    /// Shows the prepared slot, because it has begun.
    pub fn begin(&self) {
        *self.prepared.lock() = None;
    }

    pub(crate) fn set_extension(&self, extension: Duration) {
        *self.extension.lock() = extension;
    }

    /// Forgets the counts of discarded work.
    pub fn forget(&self, slot: Slot) {
        self.slots.lock().remove(&slot);
    }

    /// Changes a slot's counts.
    pub fn note(&self, slot: Slot, change: impl FnOnce(&mut SlotCounts)) {
        let had_no_peers = self.readiness.get().is_some_and(|readiness| readiness.fails("peers"));
        self.change(slot, |record| {
            change(&mut record.counts);
            record.had_no_peers = had_no_peers;
        });
    }

    /// Counts due occurrences, whether or not there is time for them.
    pub fn due(&self, slot: Slot, count: usize) {
        metrics::counter!("ditto_operator_due_total").increment(count as u64);
        self.note(slot, |counts| counts.due += count as u64);
    }

    /// Counts an occurrence that was not finished in time.
    pub fn late(&self, slot: Slot) {
        self.count_late(slot, 1);
    }

    /// The only source of both the check `load` and the alert `DittoOverloaded`, so that they agree.
    fn count_late(&self, slot: Slot, count: u64) {
        count_deferred(count as usize);
        self.change(slot, |record| record.late += count);
    }

    /// Counts occurrences that are deferred for lack of time in a slot, and reports them to their authors.
    pub fn deferred(&self, slot: Slot, occurrences: impl IntoIterator<Item = Occurrence>) {
        let count = self.record_deferrals(slot, occurrences, DEFERRED, "");
        self.count_late(slot, count);
    }

    /// Counts occurrences that are deferred because the chain is full, and reports them to their authors.
    pub fn no_room(&self, slot: Slot, occurrences: impl IntoIterator<Item = Occurrence>) {
        let SlotCounts { due, .. } = self.of(slot);
        let detail = format!("this run waits for its turn among the {due} that were due in its slot");
        let count = self.record_deferrals(slot, occurrences, CHAIN_FULL, &detail);
        self.change(slot, |record| record.waiting_for_room += count);
    }

    /// Counts deferred occurrences, and reports them to their authors.
    pub(crate) fn defer(&self, slot: Slot, deferral: Deferral, occurrences: impl IntoIterator<Item = Occurrence>) {
        match deferral {
            Deferral::NoTime => self.deferred(slot, occurrences),
            Deferral::NoRoom => self.no_room(slot, occurrences),
        }
    }

    /// Counts occurrences that a slot did not reach. They get no history, so that a backlog costs little.
    pub(crate) fn unreached(&self, slot: Slot, deferral: Deferral, count: usize) {
        self.due(slot, count);
        match deferral {
            Deferral::NoTime => self.count_late(slot, count as u64),
            Deferral::NoRoom => self.change(slot, |record| record.waiting_for_room += count as u64),
        }
    }

    fn record_deferrals(
        &self,
        slot: Slot,
        occurrences: impl IntoIterator<Item = Occurrence>,
        outcome: &str,
        detail: &str,
    ) -> u64 {
        let event = || Event::Simulated {
            outcome: outcome.into(),
            detail: detail.into(),
            wall_ms: 0,
            reads: 0,
            memory_bytes: 0,
        };
        let mut count = 0;
        for occurrence in occurrences {
            self.record(occurrence, slot, event);
            count += 1;
        }
        count
    }

    /// Describes the backlog if the chain is the limit, and updates its metric.
    #[must_use]
    pub fn chain_backlog(&self) -> Option<String> {
        let slots = self.slots.lock();
        let recent = slots.values().rev().take(BACKLOG_SLOTS);
        let (waiting, due) =
            recent.map(|record| (record.waiting_for_room, record.counts.due)).max().unwrap_or_default();
        metrics::gauge!("ditto_operator_waiting_for_room").set(waiting as f64);
        (waiting > 0).then(|| {
            format!("the chain is full: {waiting} of a slot's {due} due occurrences wait for room in its blocks")
        })
    }

    /// Describes the overload, if too many due occurrences are not finished in time.
    #[must_use]
    pub fn overload(&self) -> Option<String> {
        let slots = self.slots.lock();
        let late: u64 = slots.values().map(|record| record.late).sum();
        let due: u64 = slots.values().map(|record| record.counts.due).sum();
        (late >= MIN_LATE && late.saturating_mul(OVERLOAD_RATIO) >= due).then(|| {
            format!(
                "{late} of the last {} due occurrences were not finished in time, so this operator had no verdict on them: this machine \
                 or its node is too slow, or requests are limited. Look at the processors, at the node's answers (`ditto_rpc_seconds`), and at requests \
                 that wait for `limits.requests_per_second` (`ditto_rpc_paced_total`)",
                due.max(late)
            )
        })
    }

    fn change(&self, slot: Slot, change: impl FnOnce(&mut SlotRecord)) {
        let mut slots = self.slots.lock();
        let counts = SlotCounts { slot, ..SlotCounts::default() };
        change(slots.entry(slot).or_insert(SlotRecord { counts, ..SlotRecord::default() }));
        while slots.len() > RETAINED_SLOTS {
            slots.pop_first();
        }
    }

    /// Records the result of casting a vote.
    pub fn voted(&self, slot: Slot, batch: BatchId, outcome: &str) {
        let done = Done { slot: Some(slot), what: batch.to_string(), outcome: outcome.to_owned(), age_seconds: 0 };
        *self.vote.lock() = Some((done, Instant::now()));
    }

    #[must_use]
    pub fn last_vote(&self) -> Option<Done> {
        with_age(&self.vote)
    }

    /// Records that the chain has a certificate for a batch that this operator voted on.
    pub fn certified(&self, slot: Slot, batch: BatchId) {
        let mut last = self.certificate.lock();
        let what = batch.to_string();
        // Certificates are found repeatedly, and not in order.
        if last.as_ref().is_none_or(|(previous, _)| previous.slot < Some(slot)) {
            let done = Done { slot: Some(slot), what, outcome: "on the chain".to_owned(), age_seconds: 0 };
            *last = Some((done, Instant::now()));
        }
    }

    #[must_use]
    pub fn last_certificate(&self) -> Option<Done> {
        with_age(&self.certificate)
    }

    #[must_use]
    pub fn of(&self, slot: Slot) -> SlotCounts {
        let slots = self.slots.lock();
        slots.get(&slot).map_or(SlotCounts { slot, ..SlotCounts::default() }, |record| record.counts)
    }

    /// The role in a slot, as text.
    fn role(&self, slot: Slot) -> String {
        let slots = self.slots.lock();
        slots.get(&slot).map_or_else(|| UNKNOWN_ROLE.to_owned(), |record| record.counts.role())
    }

    #[must_use]
    pub fn recent(&self) -> Vec<SlotCounts> {
        self.shown().into_iter().map(|shown| shown.counts).collect()
    }

    pub(crate) fn shown(&self) -> Vec<SlotStatus> {
        let slots = self.slots.lock();
        let shown = |record: &SlotRecord| SlotStatus {
            counts: SlotCounts { attests: record.counts.attests && !record.had_no_peers, ..record.counts },
            late: record.late,
            waiting_for_room: record.waiting_for_room,
        };
        let prepared = *self.prepared.lock();
        slots.values().map(shown).filter(|shown| Some(shown.counts.slot) != prepared).collect()
    }
}

impl fmt::Debug for SlotStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SlotStats").field("slots", &self.recent()).finish_non_exhaustive()
    }
}

/// Reports to `check` whether the chain is full or too much is not finished in time, until `stop`.
pub async fn watch_load(stats: Arc<SlotStats>, check: Check, stop: CancellationToken) {
    loop {
        match stats.chain_backlog().or_else(|| stats.overload()) {
            Some(why) => check.warn(why),
            None => check.ready(),
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

fn with_age(last: &Mutex<Option<(Done, Instant)>>) -> Option<Done> {
    let last = last.lock();
    last.as_ref().map(|(done, at)| Done { age_seconds: at.elapsed().as_secs(), ..done.clone() })
}

/// Waits until half a slot after the slot's end, when no more proposals or results arrive. Returns the slot that has
/// begun by then. If the clock was set back, returns that earlier slot immediately.
async fn wait_until_settled(clock: &SlotClock, slot: Slot) -> Slot {
    let current = begins(clock, slot + 1).await;
    let half = clock.schedule().slot_seconds.saturating_mul(500);
    // Limits each wait, in case the clock changes.
    let left = clock.until(slot + 1, half).min(Duration::from_millis(half));
    if current > slot && !left.is_zero() {
        tokio::time::sleep(left).await;
    }
    current
}

/// Logs one line per finished slot that had work: for operators, and for support requests.
pub async fn log_slots(stats: Arc<SlotStats>, clock: SlotClock, stopping: CancellationToken) {
    let mut slot = clock.current().map_or(0, |slot| slot + 1);
    let mut unlogged = VecDeque::new();
    loop {
        let current = tokio::select! {
            () = stopping.cancelled() => return,
            current = wait_until_settled(&clock, slot) => current,
        };
        if current <= slot {
            // The clock was set back.
            slot = current;
            continue;
        }
        unlogged.push_back(slot);
        let in_progress =
            (stats.extension.lock().as_secs_f64() / clock.schedule().slot_seconds as f64).round() as usize;
        for slot in unlogged.drain(..unlogged.len().saturating_sub(in_progress)) {
            let counts = stats.of(slot);
            if !counts.has_work() {
                continue;
            }
            let role = stats.role(slot);
            let SlotCounts { due, simulated, operations, proposed, approved, rejected, abstained, .. } = counts;
            tracing::info!(
                slot,
                role,
                due,
                simulated,
                operations,
                proposed,
                approved,
                rejected,
                abstained,
                "slot ended"
            );
        }
        // After the machine slept, do not report missed slots; the source of slots does.
        slot = current;
    }
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::ManualClock;
    use ditto_protocol::clock::SlotSchedule;

    use super::*;

    #[test]
    fn a_role_alone_is_no_work() {
        let idle = SlotCounts { slot: 7, rank: Some(0), attests: true, missed: true, ..SlotCounts::default() };
        assert!(!idle.has_work());
        assert!(SlotCounts { due: 1, ..idle }.has_work());
        assert!(SlotCounts { abstained: 1, ..idle }.has_work());
    }

    #[tokio::test]
    async fn a_slot_is_over_after_the_fallback_performers_have_proposed() {
        let clock = |ms| SlotClock::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 1_000 }, ManualClock::at(ms));
        let just_ended = clock(10_000_000);
        assert!(futures::poll!(std::pin::pin!(wait_until_settled(&just_ended, 9))).is_pending());
        assert_eq!(wait_until_settled(&clock(10_500_000), 9).await, 10);
        assert_eq!(wait_until_settled(&clock(20_000_000), 9).await, 20, "the machine slept");
        assert_eq!(wait_until_settled(&clock(1_000_000), 9).await, 1, "the clock was set back");
    }

    #[test_fork::test]
    fn a_full_chain_is_reported_with_its_backlog_and_is_no_overload() {
        let waiting = || ditto_telemetry::measured("ditto_operator_waiting_for_room", &[]) as u64;
        let stats = SlotStats::default();
        assert_eq!(waiting(), 0);
        stats.due(7, 100);
        stats.no_room(7, (0..60).map(|workflow| Occurrence { workflow, slot: 7 }));
        assert!(stats.chain_backlog().is_some_and(|text| text.contains("60 of a slot's 100")));
        assert_eq!((waiting(), stats.overload()), (60, None));
        (8..=10).for_each(|slot| stats.due(slot, 1));
        assert_eq!((stats.chain_backlog(), waiting()), (None, 0));
    }

    #[test]
    fn an_operator_whose_votes_do_not_count_is_not_an_attester() {
        let role = |rank, attests| SlotCounts { rank, attests, ..SlotCounts::default() }.role();
        assert_eq!(role(Some(1), false), "performer of rank 1");
        let missed = SlotCounts { rank: Some(0), missed: true, ..SlotCounts::default() };
        assert_eq!(missed.role(), "performer of rank 0, and missed it");
        assert_eq!((role(None, true), role(None, false)), ("attester".to_owned(), "watcher".to_owned()));
        let stats = SlotStats::default();
        stats.note(7, |counts| counts.missed = true);
        assert_eq!((stats.role(7), stats.role(8)), ("unknown".to_owned(), "unknown".to_owned()), "there was no plan");
    }

    #[test]
    fn without_peers_no_vote_counts() {
        let (stats, readiness) = (SlotStats::default(), Readiness::new());
        stats.follow(&readiness);
        let peers = readiness.check("peers");
        stats.note(1, |counts| counts.attests = true);
        peers.ready();
        stats.note(2, |counts| counts.attests = true);
        assert_eq!(stats.recent().iter().map(|counts| counts.attests).collect::<Vec<_>>(), [false, true]);
        assert_eq!(stats.role(1), "attester", "its part in the slot is the same");
    }

    #[test_fork::test]
    fn the_alert_and_the_check_count_the_same_occurrences() {
        let count = |name| ditto_telemetry::measured(name, &[]) as u64;
        let counts = || [count("ditto_operator_put_off_total"), count("ditto_operator_due_total")];
        let (stats, before) = (SlotStats::default(), counts());
        let some = |count| (0..count).map(|workflow| Occurrence { workflow, slot: 7 });
        stats.due(7, 100);
        stats.deferred(7, some(30));
        stats.no_room(7, some(20));
        stats.late(7);
        assert_eq!(counts(), [before[0] + 31, before[1] + 100]);
        assert!(stats.overload().is_some_and(|text| text.starts_with("31 of the last 100")));
    }

    #[test]
    fn overload_is_reported_when_a_tenth_is_late() {
        let stats = SlotStats::default();
        stats.note(1, |counts| counts.due = 60);
        for _ in 0..5 {
            stats.late(1);
        }
        assert_eq!(stats.overload(), None, "a few");
        stats.late(2);
        let shown = serde_json::json!(stats.shown());
        assert_eq!([&shown[0]["due"], &shown[0]["late"], &shown[1]["late"]], [60, 5, 1]);
        let message = stats.overload().unwrap_or_default();
        assert!(message.starts_with("6 of the last 60 due occurrences were not finished in time"), "{message}");
        (3..3 + RETAINED_SLOTS as u64).for_each(|slot| stats.note(slot, |counts| counts.due = 1));
        assert_eq!(stats.overload(), None, "that is over");
    }
}
