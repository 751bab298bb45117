//! The gate in front of simulation: begins runs in their order, while each [resource](Resource) has room for another.
//!
//! Runs never queue for long inside the pipeline, so an overloaded operator finishes what it begins. When the next
//! slot's runs arrive, those that still wait here are deferred, except the proposed ones, which need votes.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_chain::{Rpc, is_congested, round_trip};
use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot, watch};

use crate::load::resource::{Machine, Resource, Usage};
use crate::load::room::Room;
use crate::load::speed::Speed;
use crate::slot_state::delay::OPEN_SLOTS;

/// The outcome of an occurrence that is deferred for lack of time.
pub const DEFERRED: &str = "put_off";
/// The outcome of one that is deferred for lack of room on the chain.
pub const CHAIN_FULL: &str = "chain_full";

/// A run may queue for the slot's length divided by this. Longer queues would lose work at the slot's end, and shorter
/// ones would share fewer requests.
const QUEUE_SLOT_DIVISOR: u32 = 6;
/// The fewest runs that are checked before their turn. With fewer, their checks would not share requests.
const MIN_LOOKAHEAD: usize = 128;
/// An operator counts as overloaded for this many slots after one that deferred runs.
const OVERLOADED_SLOTS: Slot = 8;
/// The consecutive requests of an ordinary run: a script's reads, its session, its policy and its dry runs.
const ROUND_TRIPS: u32 = 8;
/// The time of a run is averaged over about this many, so that a slow script changes it little.
const AVERAGED_RUNS: u32 = 16;
/// The speed is averaged over about this many slots of waiting.
const SPEED_SLOTS: u32 = 2;

/// Counts occurrences that are deferred for lack of time.
pub fn count_deferred(count: usize) {
    metrics::counter!("ditto_operator_put_off_total").increment(count as u64);
}

/// Why an occurrence does not begin in its slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deferral {
    /// Its checks have not ended in time, or must be repeated.
    NoTime,
    /// The chain has no room for its operation.
    NoRoom,
}

/// Decides when occurrences begin.
#[derive(Debug)]
pub struct LoadControl {
    machine: Machine,
    /// The target chain's endpoints.
    endpoint: Option<Arc<Rpc>>,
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
    /// The runs in progress.
    runs: usize,
    /// The runs that are younger than [`LoadControl::request_latency`], and so may only be waiting for the endpoint.
    travelling: usize,
    /// The runs in progress whose scripts have not ended.
    scripts: usize,
    /// The scripts that are waiting, and need no processor.
    suspended: usize,
    /// The runs that ended in time during the newest slot.
    done: usize,
    /// The same for the slot before.
    done_before: usize,
    /// A moving average of the time from a run's start to its end.
    run_time: Duration,
    /// When the newest slot's runs arrived.
    since: Option<Instant>,
    slots: BTreeMap<Slot, SlotState>,
    speed: Speed,
}

#[derive(Debug, Default)]
struct SlotState {
    room: Arc<Room>,
    proposed: HashSet<Occurrence>,
    /// The occurrences that offer a tip.
    tipped: HashSet<Occurrence>,
    /// Its runs keep their turn while this many later slots arrive, because its plan waits for a remote endpoint.
    overlap: Slot,
    /// A run that is still waiting then would miss the last performer's proposal.
    last_start: Option<Deadline>,
    begun: usize,
    /// The resource that was short, if it has deferred runs.
    shortage: Option<Resource>,
    ended: usize,
    /// How long its runs have waited for each resource.
    waited: BTreeMap<Resource, Duration>,
}

impl State {
    fn slot(&mut self, slot: Slot) -> &mut SlotState {
        self.slots.retain(|other, _| other.abs_diff(slot) < OPEN_SLOTS as u64);
        self.slots.entry(slot).or_default()
    }

    /// The number of runs that end within `time`, at the higher of this slot's and the previous slot's rates. From
    /// idle, it doubles with every round of runs.
    fn draining(&self, time: Duration, slot: Duration) -> usize {
        let elapsed = self.since.map_or(time, |since| since.elapsed().max(time));
        let at_current_rate = self.done as f64 * time.div_duration_f64(elapsed);
        let at_previous_rate = self.done_before as f64 * time.div_duration_f64(slot);
        at_current_rate.max(at_previous_rate).round() as usize
    }
}

/// The permit of an occurrence in progress. Dropping it releases it.
#[derive(Debug)]
pub struct Permit {
    _held: oneshot::Sender<()>,
    /// Present until its script has ended.
    in_sandbox: Option<Arc<LoadControl>>,
}

impl Permit {
    /// Releases its place in the sandbox.
    pub(crate) fn end_script(&mut self) {
        if let Some(control) = self.in_sandbox.take() {
            control.state.lock().scripts -= 1;
            control.released.notify_one();
        }
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.end_script();
    }
}

/// While it lives, one script needs no processor.
pub(crate) struct Suspended(Arc<LoadControl>);

impl Drop for Suspended {
    fn drop(&mut self) {
        self.0.state.lock().suspended -= 1;
    }
}

impl LoadControl {
    /// A control that only limits the occurrences in progress to `most`.
    #[cfg(test)]
    pub(crate) fn with_permits(most: usize, slot: Duration) -> Arc<Self> {
        Self::new(Machine { processors: usize::MAX, runs: most.max(1), scripts: usize::MAX }, None, slot)
    }

    /// `slot` is the length of a slot.
    pub(crate) fn new(machine: Machine, endpoint: Option<Arc<Rpc>>, slot: Duration) -> Arc<Self> {
        Arc::new(Self {
            machine,
            endpoint,
            slot,
            newest: watch::Sender::default(),
            queue: tokio::sync::Mutex::default(),
            released: Notify::new(),
            state: Mutex::default(),
        })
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
        if let Some(slot_state) = self.state.lock().slots.get_mut(&slot) {
            slot_state.tipped.insert(occurrence);
        }
    }

    /// Lets a slot's runs wait for a resource until `last_start`, and for this long although later slots begin.
    pub(super) fn allow_waiting(&self, slot: Slot, time: Duration, last_start: Deadline) {
        let mut state = self.state.lock();
        let slot_state = state.slot(slot);
        slot_state.overlap = time.div_duration_f64(self.slot) as Slot;
        slot_state.last_start = Some(last_start);
    }

    /// Records that a script waits for something other than a processor.
    pub(crate) fn suspend(self: &Arc<Self>) -> Suspended {
        self.state.lock().suspended += 1;
        self.released.notify_one();
        Suspended(self.clone())
    }

    /// Records that a slot's occurrences have arrived. They take precedence over earlier ones.
    pub fn begin(&self, slot: Slot) {
        let is_new = self.newest.send_if_modified(|newest| std::mem::replace(newest, slot) != slot);
        if is_new {
            let is_overloaded = self.has_recently_deferred();
            let mut state = self.state.lock();
            state.done_before = state.done;
            state.done = 0;
            state.since = Some(Instant::now());
            metrics::gauge!("ditto_operator_quota").set(if is_overloaded { state.done_before as f64 } else { 0.0 });
        }
    }

    /// Records the occurrences that a performer has proposed.
    pub fn proposed(&self, slot: Slot, occurrences: impl Iterator<Item = Occurrence>) {
        self.state.lock().slot(slot).proposed.extend(occurrences);
    }

    pub(super) fn is_proposed(&self, slot: Slot, occurrence: Occurrence) -> bool {
        self.state.lock().slots.get(&slot).is_some_and(|slot_state| slot_state.proposed.contains(&occurrence))
    }

    /// Records that a slot defers runs, and counts it once with the resource that was short.
    pub(crate) fn note_shortage(&self, slot: Slot, deferral: Deferral) {
        let is_congested = self.endpoint.as_deref().is_some_and(is_congested);
        let mut state = self.state.lock();
        let slot_state = state.slot(slot);
        if slot_state.shortage.is_some() {
            return;
        }
        let longest_wait = slot_state.waited.iter().max_by_key(|(_, time)| **time).map(|(resource, _)| *resource);
        let resource = if deferral == Deferral::NoRoom || slot_state.room.is_full() {
            Resource::BlockSpace
        } else if let Some(resource) = longest_wait {
            resource
        } else if is_congested {
            // No run has waited here, so the trigger checks took the time.
            Resource::Endpoint
        } else {
            Resource::Processor
        };
        slot_state.shortage = Some(resource);
        resource.count(1);
    }

    /// Whether a recent slot deferred runs, for lack of time or of room on the chain.
    pub(crate) fn has_recently_deferred(&self) -> bool {
        !self.recent_shortages().is_empty()
    }

    fn recent_shortages(&self) -> Vec<Resource> {
        let newest = *self.newest.borrow();
        let state = self.state.lock();
        let recent = state.slots.iter().filter(|(slot, _)| slot.abs_diff(newest) <= OVERLOADED_SLOTS);
        recent.filter_map(|(_, slot_state)| slot_state.shortage).collect()
    }

    /// How many runs should be checked before their turn, so that the gate never waits for a check.
    pub(crate) fn lookahead(&self) -> usize {
        let latency = self.request_latency();
        // Checks beyond a busy processor's rate only take time from its runs. At an endpoint's rate, they share requests.
        let shortages = self.recent_shortages();
        if shortages.contains(&Resource::Processor) && !shortages.contains(&Resource::Endpoint) {
            return MIN_LOOKAHEAD.max(self.state.lock().draining(self.slot / 2 + latency, self.slot));
        }
        let half_a_slot = self.state.lock().draining(self.slot / 2, self.slot);
        MIN_LOOKAHEAD.max(self.machine.max_travelling(latency)).max(half_a_slot)
    }

    /// Waits until an occurrence may begin. `useful` is the time until which a performer may still propose its
    /// operation, and `until` the time until which it could get votes.
    ///
    /// # Errors
    /// When it is deferred.
    pub(super) async fn admit(
        self: &Arc<Self>,
        slot: Slot,
        occurrence: Occurrence,
        useful: Deadline,
        until: Deadline,
    ) -> Result<Permit, Deferral> {
        let too_late = async {
            wait_until(useful).await;
            self.wait_if_proposed(slot, occurrence, until).await;
        };
        let overtaken = async {
            self.wait_until_overtaken(slot).await;
            self.wait_if_proposed(slot, occurrence, until).await;
        };
        // A late run still begins if it need not wait.
        tokio::select! {
            biased;
            () = too_late => Err(Deferral::NoTime),
            entered = self.enter(slot, occurrence, until) => entered,
            () = overtaken => Err(Deferral::NoTime),
        }
    }

    /// Waits for `until` if a proposal needs this occurrence's vote, and returns at once otherwise.
    async fn wait_if_proposed(&self, slot: Slot, occurrence: Occurrence, until: Deadline) {
        if self.is_proposed(slot, occurrence) {
            wait_until(until).await;
        }
    }

    /// Waits for its turn and for every resource, and then counts the run as begun.
    async fn enter(self: &Arc<Self>, slot: Slot, occurrence: Occurrence, until: Deadline) -> Result<Permit, Deferral> {
        let _turn = self.queue.lock().await;
        let mut waited = Duration::ZERO;
        while let Some(resource) = self.machine.lacks(self.usage(slot, occurrence)?) {
            let began = Instant::now();
            // The resources are checked again, whether a run has ended or a slot has passed.
            drop(tokio::time::timeout(self.slot, self.released.notified()).await);
            *self.state.lock().slot(slot).waited.entry(resource).or_default() += began.elapsed();
            if resource != Resource::BlockSpace {
                waited += began.elapsed();
            }
        }
        let latency = self.request_latency();
        let mut state = self.state.lock();
        state.speed.record(Instant::now(), waited, SPEED_SLOTS * self.slot);
        state.runs += 1;
        if !latency.is_zero() {
            state.travelling += 1;
        }
        state.scripts += 1;
        state.slot(slot).begun += 1;
        let (held, ended) = oneshot::channel();
        tokio::spawn(self.clone().follow(slot, latency, ended, until));
        Ok(Permit { _held: held, in_sandbox: Some(self.clone()) })
    }

    /// The total round-trip time of an ordinary run's consecutive requests.
    pub(super) fn request_latency(&self) -> Duration {
        ROUND_TRIPS * self.endpoint.as_deref().map_or(Duration::ZERO, round_trip)
    }

    /// The runs that this machine begins in a second: infinite if none has had to wait recently, and `None` if it is idle.
    pub(crate) fn speed(&self) -> Option<f64> {
        self.state.lock().speed.per_second(Instant::now(), OVERLOADED_SLOTS as u32 * self.slot)
    }

    /// The runs of a slot that have begun.
    pub(crate) fn begun(&self, slot: Slot) -> usize {
        self.state.lock().slots.get(&slot).map_or(0, |slot_state| slot_state.begun)
    }

    /// The time that recent runs have taken, with their requests and their waits in queues.
    pub(crate) fn run_time(&self) -> Duration {
        self.state.lock().run_time
    }

    /// The usage of the resources that this occurrence needs. Fails if the chain has no room for it.
    fn usage(&self, slot: Slot, occurrence: Occurrence) -> Result<Usage, Deferral> {
        let latency = self.request_latency();
        let state = self.state.lock();
        let needs_room = |slot_state: &&SlotState| {
            !slot_state.proposed.contains(&occurrence) && !slot_state.tipped.contains(&occurrence)
        };
        let limited = state.slots.get(&slot).filter(needs_room);
        let room = limited.map_or(usize::MAX, |slot_state| slot_state.room.operations_left());
        if room == 0 {
            return Err(Deferral::NoRoom);
        }
        Ok(Usage {
            runs: state.runs,
            scripts: state.scripts,
            computing: state.scripts.saturating_sub(state.suspended),
            travelling: state.travelling,
            latency,
            draining: state.draining(self.slot / QUEUE_SLOT_DIVISOR, self.slot),
            is_congested: self.endpoint.as_deref().is_some_and(is_congested),
            operations: limited.map_or(0, |slot_state| slot_state.begun.saturating_sub(slot_state.ended)),
            room,
        })
    }

    /// Counts a run as in progress until it has `ended`.
    async fn follow(self: Arc<Self>, slot: Slot, latency: Duration, mut ended: oneshot::Receiver<()>, until: Deadline) {
        let began = Instant::now();
        let has_ended = tokio::time::timeout(latency, &mut ended).await.is_ok();
        if !latency.is_zero() {
            self.state.lock().travelling -= 1;
        }
        // With a timeout, because a few workflows with slow reads could otherwise hold all permits.
        let has_ended = has_ended || tokio::time::timeout(self.slot, ended).await.is_ok();
        // A run that its deadline cut short would otherwise look like a quick one, and make the overload worse.
        let is_late = until.expired();
        let mut state = self.state.lock();
        state.runs -= 1;
        state.run_time = (state.run_time * (AVERAGED_RUNS - 1) + began.elapsed()) / AVERAGED_RUNS;
        if let Some(slot_state) = state.slots.get_mut(&slot) {
            slot_state.ended += 1;
        }
        if has_ended && !is_late {
            state.done += 1;
        }
        self.released.notify_one();
    }

    /// Waits until a slot's runs may wait no longer.
    async fn wait_until_overtaken(&self, slot: Slot) {
        let limits = self.state.lock().slots.get(&slot).map(|slot_state| (slot_state.overlap, slot_state.last_start));
        let (overlap, last_start) = limits.unwrap_or_default();
        let mut newest = self.newest.subscribe();
        tokio::select! {
            // The sender lives as long as `self`.
            _ = newest.wait_for(|newest| *newest > slot + overlap) => {}
            () = wait_until(last_start.unwrap_or(Deadline::none())) => {}
        }
    }
}

async fn wait_until(deadline: Deadline) {
    match deadline.instant() {
        Some(at) => tokio::time::sleep_until(at.into()).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests;
