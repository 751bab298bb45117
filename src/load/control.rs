//! The gate in front of simulation: starts occurrences in their order, while there is time and room on the chain.
//!
//! Only a part of a slot's work is in progress at once, so that an overloaded operator finishes what it begins. When
//! the next slot's occurrences arrive, those that have not begun are deferred, except the proposed ones, which need
//! votes.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_runtime::stage::Deadline;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot, watch};

use crate::load::quota::Quota;
use crate::load::room::Room;
use crate::pipeline::delay::OPEN_SLOTS;

/// The outcome of an occurrence that is deferred for lack of time.
pub const DEFERRED: &str = "put_off";
/// The outcome of one that is deferred for lack of room on the chain.
pub const CHAIN_FULL: &str = "chain_full";

/// One in this many of a slot's occurrences is in progress at once, so each takes about that part of a slot (Little's
/// law). More would lose work at the slot's end, and fewer would share fewer requests.
const PARTS: usize = 6;
/// The same for an operator that works ahead, and so is far from the slot's end.
const EARLY_PARTS: usize = 3;
/// Further occurrences in progress: far from the operator's limit, and near it.
const BASE: usize = 16;
const BASE_BUSY: usize = 5;
/// An ordinary run waits for one of this many parts of the time that a remote endpoint is allowed.
const WAITING_PARTS: u32 = 3;
/// This many are in progress even if fewer operations would fill the room, because most runs may have none.
const MIN_IN_PROGRESS: usize = 8;

/// Counts occurrences that are deferred for lack of time.
pub fn count_deferred(count: usize) {
    metrics::counter!("ditto_operator_put_off_total").increment(count as u64);
}

/// Why an occurrence does not begin in its slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deferral {
    NoTime,
    NoRoom,
}

/// Decides when occurrences begin.
#[derive(Debug)]
pub struct LoadControl {
    /// How many occurrences of a slot are attempted.
    pub quota: Arc<Quota>,
    most: usize,
    /// The length of a slot.
    slot: Duration,
    /// The last slot whose occurrences have arrived.
    newest: watch::Sender<Slot>,
    /// Held by the next occurrence to begin. The lock is fair, so it keeps their order.
    queue: tokio::sync::Mutex<()>,
    released: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    in_progress: usize,
    /// The occurrences that ended in time during the newest slot, and during the one before.
    done: [usize; 2],
    /// When the newest slot's occurrences arrived.
    since: Option<Instant>,
    slots: BTreeMap<Slot, SlotState>,
}

#[derive(Debug, Default)]
struct SlotState {
    room: Arc<Room>,
    proposed: HashSet<Occurrence>,
    /// Those that offer a tip.
    tipped: HashSet<Occurrence>,
    /// The time that its runs may wait for a remote endpoint.
    waiting: Duration,
}

impl State {
    fn waiting(&self, slot: Slot) -> Duration {
        self.slots.get(&slot).map_or(Duration::ZERO, |of_slot| of_slot.waiting)
    }

    fn slot(&mut self, slot: Slot) -> &mut SlotState {
        self.slots.retain(|other, _| other.abs_diff(slot) < OPEN_SLOTS as u64);
        self.slots.entry(slot).or_default()
    }
}

/// The permit of an occurrence in progress. Dropping it releases it.
#[derive(Debug)]
pub struct Permit {
    _held: oneshot::Sender<()>,
}

impl LoadControl {
    /// At most `most` occurrences are in progress. `slot` is the length of a slot.
    #[must_use]
    pub fn new(most: usize, slot: Duration) -> Arc<Self> {
        let (newest, queue, released, state) = Default::default();
        Arc::new(Self { quota: Quota::new(slot), most: most.max(1), slot, newest, queue, released, state })
    }

    /// Limits a slot's operations to `room`, which continues that of the previous slot.
    pub fn limit_to(&self, slot: Slot, room: Arc<Room>, validity_slots: u64) {
        let mut state = self.state.lock();
        let previous = state.slots.range(..slot).next_back().map(|(_, previous)| previous.room.clone());
        room.follow(&previous.unwrap_or_default(), validity_slots);
        state.slot(slot).room = room;
    }

    /// Lets an occurrence run although others have filled its slot's room.
    pub(super) fn exempt_from_room(&self, slot: Slot, occurrence: Occurrence) {
        self.state.lock().slots.entry(slot).and_modify(|of_slot| of_slot.tipped.extend([occurrence]));
    }

    /// Lets a slot's runs wait this long for their endpoint, although later slots begin.
    pub(super) fn allow_waiting(&self, slot: Slot, time: Duration) {
        self.state.lock().slot(slot).waiting = time;
    }

    /// Records that a slot's occurrences have arrived. They take precedence over earlier ones.
    pub fn begin(&self, slot: Slot) {
        if self.newest.send_if_modified(|newest| std::mem::replace(newest, slot) != slot) {
            let mut state = self.state.lock();
            (state.done, state.since) = ([0, state.done[0]], Some(Instant::now()));
        }
    }

    /// Records the occurrences that a performer has proposed.
    pub fn proposed(&self, slot: Slot, occurrences: impl Iterator<Item = Occurrence>) {
        self.state.lock().slot(slot).proposed.extend(occurrences);
    }

    /// Waits until an occurrence may begin. `useful` is the time until which a performer may still propose its
    /// operation, and `until` the time until which it could get votes.
    ///
    /// # Errors
    /// When it is deferred.
    pub async fn acquire(
        self: &Arc<Self>,
        (slot, occurrence): (Slot, Occurrence),
        useful: Deadline,
        until: Deadline,
    ) -> Result<Permit, Deferral> {
        tokio::select! {
            biased;
            () = self.given_up(slot, occurrence, useful, until) => return Err(Deferral::NoTime),
            entered = self.enter(slot, occurrence) => entered.inspect_err(|_| self.quota.skip(slot))?,
        }
        let control = self.clone();
        let mut work = self.quota.begin(slot);
        let (held, mut ended) = oneshot::channel::<()>();
        let usual_wait = self.state.lock().waiting(slot) / WAITING_PARTS;
        tokio::spawn(async move {
            let mut has_ended = false;
            if !usual_wait.is_zero() {
                work.set_waiting(true);
                has_ended = tokio::time::timeout(usual_wait, &mut ended).await.is_ok();
                work.set_waiting(false);
            }
            // With a timeout, because a few workflows with slow reads could otherwise hold all permits.
            let has_ended = has_ended || tokio::time::timeout(control.slot, ended).await.is_ok();
            // A run that its deadline cut short would otherwise look like a quick one, and make the overload worse.
            let is_late = until.expired();
            if is_late {
                work.mark_late();
            }
            drop(work);
            let mut state = control.state.lock();
            state.in_progress -= 1;
            state.done[0] += usize::from(has_ended && !is_late);
            control.released.notify_one();
        });
        Ok(Permit { _held: held })
    }

    async fn enter(&self, slot: Slot, occurrence: Occurrence) -> Result<(), Deferral> {
        let _first = self.queue.lock().await;
        while !self.try_enter(slot, occurrence)? {
            self.released.notified().await;
        }
        Ok(())
    }

    fn try_enter(&self, slot: Slot, occurrence: Occurrence) -> Result<bool, Deferral> {
        let base = if self.quota.capacity().is_some() { BASE_BUSY } else { BASE };
        let parts = if self.quota.works_ahead(slot) { EARLY_PARTS } else { PARTS };
        let mut state = self.state.lock();
        // A run that waits for its endpoint needs no processor.
        let waiting = state.waiting(slot).div_duration_f64(self.slot);
        let base = base + (waiting * (BASE + state.done[1] / WAITING_PARTS as usize) as f64) as usize;
        let limited = state
            .slots
            .get(&slot)
            .filter(|of_slot| !of_slot.proposed.contains(&occurrence) && !of_slot.tipped.contains(&occurrence));
        let room = limited.map_or(usize::MAX, |of_slot| of_slot.room.operations_left());
        if room == 0 {
            return Err(Deferral::NoRoom);
        }
        // In the first part of a slot, the limit doubles with every round of occurrences.
        let passed = state.since.map_or(0.0, |since| since.elapsed().div_duration_f64(self.slot)) * parts as f64;
        let limit = base + ((state.done[0] as f64 / passed.max(1.0)) as usize).max(state.done[1] / parts);
        // Those in progress may fill the room.
        let enters = state.in_progress < limit.min(room.max(MIN_IN_PROGRESS)).min(self.most);
        state.in_progress += usize::from(enters);
        Ok(enters)
    }

    /// Waits until beginning an occurrence has become useless.
    async fn given_up(&self, slot: Slot, occurrence: Occurrence, useful: Deadline, until: Deadline) {
        let mut newest = self.newest.subscribe();
        let last = slot + self.state.lock().waiting(slot).div_duration_f64(self.slot).ceil() as Slot;
        tokio::select! {
            // The sender lives as long as `self`.
            _ = newest.wait_for(|newest| *newest > last) => {}
            () = passed(useful) => {}
        }
        if self.state.lock().slots.get(&slot).is_some_and(|of_slot| of_slot.proposed.contains(&occurrence)) {
            passed(until).await;
        }
    }
}

async fn passed(deadline: Deadline) {
    match deadline.instant() {
        Some(at) => tokio::time::sleep_until(at.into()).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use futures::FutureExt;

    use super::*;
    use crate::load::room::Supply;

    /// No permit times out during a test.
    const SLOT: Duration = Duration::from_secs(1_000);

    fn occurrence(workflow: u64) -> Occurrence {
        Occurrence { workflow, slot: 7 }
    }

    /// `None` if the occurrence has to wait.
    async fn acquire(load: &Arc<LoadControl>, workflow: u64) -> Option<Result<Permit, Deferral>> {
        // Lets dropped permits return.
        tokio::task::yield_now().await;
        load.acquire((7, occurrence(workflow)), Deadline::none(), Deadline::none()).now_or_never()
    }

    async fn all_permits(load: &Arc<LoadControl>) -> Vec<Permit> {
        let mut held = Vec::new();
        while let Some(permit) = acquire(load, 0).await {
            held.push(permit.unwrap());
        }
        held
    }

    #[tokio::test]
    async fn the_next_slot_defers_waiting_occurrences_that_are_not_proposed() {
        let load = LoadControl::new(4, SLOT);
        load.begin(7);
        let mut held = all_permits(&load).await;
        assert_eq!(held.len(), 4);
        load.proposed(7, [occurrence(5)].into_iter());
        load.begin(8);
        assert_eq!(acquire(&load, 4).await.unwrap().err(), Some(Deferral::NoTime));
        assert!(acquire(&load, 5).await.is_none(), "the proposal still needs votes");
        held.pop();
        assert!(acquire(&load, 5).await.unwrap().is_ok());
    }

    #[tokio::test]
    async fn concurrency_follows_the_work_that_a_slot_completes() {
        let load = LoadControl::new(512, SLOT);
        assert_eq!(all_permits(&load).await.len(), BASE);
        assert_eq!(all_permits(&load).await.len(), 2 * BASE);
        tokio::task::yield_now().await;
        load.begin(7);
        assert_eq!(all_permits(&load).await.len(), BASE + 3 * BASE / PARTS);
    }

    #[tokio::test]
    async fn runs_that_miss_their_deadline_raise_neither_concurrency_nor_capacity() {
        let load = LoadControl::new(512, SLOT);
        let passed = Deadline::after(Duration::ZERO);
        for workflow in 0..100 {
            drop(load.acquire((7, occurrence(workflow)), Deadline::none(), passed).await.unwrap());
        }
        let held = all_permits(&load).await;
        assert_eq!(held.len(), BASE);
        assert_eq!(load.quota.counts(), (0, BASE));
    }

    #[tokio::test]
    async fn only_operations_use_up_the_room_and_proposed_ones_still_run() {
        let (load, room) = (LoadControl::new(512, SLOT), Arc::new(Room::default()));
        load.limit_to(7, room.clone(), 2);
        room.set(Supply { per_block: 1_000_000, per_slot: 1_000_000 });
        for idle in 0..100 {
            assert!(acquire(&load, idle).await.unwrap().is_ok());
        }
        room.add(occurrence(100), 2_000_000);
        assert_eq!(acquire(&load, 101).await.unwrap().err(), Some(Deferral::NoRoom));
        load.proposed(7, [occurrence(102)].into_iter());
        assert!(acquire(&load, 102).await.unwrap().is_ok());
    }
}
