//! The workflows published up to a block, as derived from the registry's events, with rollback.
//!
//! Pure state. It remembers the block of each publication and cancellation, and a few checkpoints (number and hash
//! of a block up to which all events are applied). After a reorganisation, the state returns to the oldest
//! checkpoint, at least [`DEPTH`] blocks earlier, and continues from there; only a deeper reorganisation starts
//! from an empty state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use alloy::primitives::{Address, B256, keccak256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::paymaster::{Payer, Paymaster};
use ditto_protocol::task::{Occurrence, WorkflowId};

use crate::registry::options::{Options, OptionsError, for_script};
use crate::registry::triggers::{Calendar, Condition, EventFilter, Limit, Span, Trigger, TriggerError};

/// Depth of a reorganisation that needs no complete reread.
pub(super) const DEPTH: u64 = 64;

#[derive(Clone, Debug)]
pub struct Workflow {
    pub id: WorkflowId,
    /// The smart account for which it acts.
    pub account: Address,
    /// keccak256 of its code.
    pub code_hash: B256,
    /// The session with which it acts.
    pub session_key: Address,
    /// Its triggers, or why it can never be due.
    pub triggers: Result<Vec<Trigger>, TriggerError>,
    /// keccak256 of the published triggers.
    pub trigger_hash: B256,
    /// Its arguments, as UTF-8 JSON.
    pub args: String,
    /// The arguments as the script sees them, cached on the first run.
    pub script_args: OnceLock<String>,
    /// Its options, or why they are invalid.
    pub options: Result<Options, OptionsError>,
    /// First second of its validity.
    pub valid_after: u64,
    /// Last second of its validity; 0 for no limit.
    pub valid_until: u64,
    /// Unix time of the publication's block.
    pub published_at: u64,
    /// The account's earlier publications among those that it replaces. Only a followed registry fills this in.
    pub predecessors: Vec<Publication>,
}

/// The facts about a publication that its successors need, also after its cancellation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Publication {
    pub id: WorkflowId,
    pub account: Address,
    /// Unix time of its block.
    pub published_at: u64,
    /// Whether it has the option `overlap`.
    pub overlap: bool,
    /// Whether it has an event trigger.
    pub has_events: bool,
    /// Whether it can have operations that discard events, only save state, or re-arm a crossing.
    pub has_discards: bool,
}

impl Workflow {
    /// A workflow without triggers or owner, as a starting point for tests.
    #[must_use]
    pub fn bare(id: WorkflowId) -> Self {
        Self {
            id,
            account: Address::ZERO,
            code_hash: B256::ZERO,
            session_key: Address::ZERO,
            triggers: Ok(Vec::new()),
            trigger_hash: B256::ZERO,
            args: String::new(),
            script_args: OnceLock::new(),
            options: Ok(Options::default()),
            valid_after: 0,
            valid_until: 0,
            published_at: 0,
            predecessors: Vec::new(),
        }
    }

    /// This publication, as its successors see it.
    #[must_use]
    pub fn publication(&self) -> Publication {
        let overlap = self.options.as_ref().is_ok_and(|options| options.overlap);
        let has_events = self.has_events();
        let has_discards = has_events || self.keeps_state() || self.has_crossing();
        Publication {
            id: self.id,
            account: self.account,
            published_at: self.published_at,
            overlap,
            has_events,
            has_discards,
        }
    }

    /// Whether it has the option `state`.
    #[must_use]
    pub fn keeps_state(&self) -> bool {
        self.options.as_ref().is_ok_and(|options| options.state)
    }

    /// Whether it has the option `crossing`.
    #[must_use]
    pub fn has_crossing(&self) -> bool {
        self.options.as_ref().is_ok_and(|options| options.crossing.is_some())
    }

    /// Whether it has the option `skip_failures`.
    #[must_use]
    pub fn skips_failures(&self) -> bool {
        self.options.as_ref().is_ok_and(|options| options.skip_failures)
    }

    /// Whether it has the option `drain_events`.
    #[must_use]
    pub fn drains_events(&self) -> bool {
        self.options.as_ref().is_ok_and(|options| options.drain_events)
    }

    /// Whether it has the option `pause_after_reverts`.
    #[must_use]
    pub fn pauses_after_reverts(&self) -> bool {
        self.options.as_ref().is_ok_and(|options| options.pause_after_reverts)
    }

    /// Its option `unexpired_since`.
    #[must_use]
    pub fn unexpired_since(&self) -> Option<u64> {
        self.options.as_ref().ok()?.unexpired_since
    }

    /// Its option `tip_wei`.
    #[must_use]
    pub fn tip_wei(&self) -> Option<u64> {
        self.options.as_ref().ok()?.tip_wei
    }

    /// Its option `spare_call_gas`.
    #[must_use]
    pub fn spare_call_gas(&self) -> Option<u64> {
        self.options.as_ref().ok()?.spare_call_gas
    }

    /// Its first schedule with a time zone.
    pub(super) fn calendar(&self) -> Option<&Calendar> {
        self.triggers().iter().find_map(|trigger| match trigger {
            Trigger::Calendar(calendar) => Some(&**calendar),
            _ => None,
        })
    }

    pub(super) fn set_predecessors(&mut self, predecessors: Vec<Publication>) {
        // Without a predecessor's executions, every run that is taken over would seem to be still owed.
        if predecessors.is_empty()
            && let Ok(Options { takes_over: Some(takeover), .. }) = &mut self.options
        {
            **takeover = Default::default();
        }
        self.predecessors = predecessors;
    }

    /// The ids of the publications whose executions count as its own.
    #[must_use]
    pub fn replaces(&self) -> &[WorkflowId] {
        self.options.as_ref().map_or(&[], |options| &options.replaces)
    }

    /// The same workflow with the code that runs for it.
    #[must_use]
    pub fn running(self: &Arc<Self>, code_hash: B256) -> Arc<Self> {
        if code_hash == self.code_hash { self.clone() } else { Arc::new(Self { code_hash, ..Self::clone(self) }) }
    }

    /// Its arguments for the script.
    #[must_use]
    pub fn script_args(&self) -> &str {
        self.script_args.get_or_init(|| for_script(&self.args))
    }

    /// Whether it may be due in these slots, judging by slots and publication time, with `lag` as the pin lag of
    /// the target chain. It must be published by the last slot's pin and valid then, and no trigger may exclude the
    /// slots. Events before its publication do not count, so with event triggers it must have been published before
    /// the first slot's window.
    #[must_use]
    pub fn may_be_due(&self, span: Span, schedule: &SlotSchedule, lag: u64) -> bool {
        let Ok(triggers) = &self.triggers else { return false };
        let before = schedule.start_seconds(span.first.saturating_sub(1)).saturating_sub(lag);
        let in_time = self.events().next().is_none() || self.published_at <= before;
        let fire = triggers.iter().all(|trigger| trigger.may_fire(span, schedule));
        in_time && fire && !triggers.is_empty() && self.is_open(span.last, schedule, lag)
    }

    /// Whether it is published by a slot's pin, and valid in the slot.
    #[must_use]
    pub fn is_open(&self, slot: Slot, schedule: &SlotSchedule, lag: u64) -> bool {
        let start = schedule.start_seconds(slot);
        let published = self.published_at <= start.saturating_sub(lag);
        published && self.valid_after <= start && (self.valid_until == 0 || start <= self.valid_until)
    }

    /// Whether it has one operation in flight at a time. All workflows do, except those with `overlap`.
    #[must_use]
    pub fn is_serial(&self) -> bool {
        !self.options.as_ref().is_ok_and(|options| options.overlap)
    }

    /// The nonce lane of this occurrence's operation. A workflow with one operation in flight has one nonce: of the
    /// operations decided on the same state, the EntryPoint accepts one.
    #[must_use]
    pub fn lane(&self, occurrence: Occurrence) -> u32 {
        if self.is_serial() { occurrence.workflow_lane() } else { occurrence.lane() }
    }

    /// Whether it has an interval or a schedule, so that slots alone determine when it may be due.
    #[must_use]
    pub fn is_scheduled(&self) -> bool {
        self.triggers().iter().any(Trigger::is_schedule)
    }

    /// Whether all of its schedules match a slot.
    #[must_use]
    pub fn schedule_names(&self, slot: Slot, schedule: &SlotSchedule) -> bool {
        self.triggers().iter().all(|trigger| trigger.fires(slot, schedule))
    }

    /// The contract that pays for its operations instead of the account.
    #[must_use]
    pub fn paymaster(&self) -> Option<&Paymaster> {
        self.options.as_ref().ok()?.paymaster.as_ref()
    }

    /// The payer of its operations.
    #[must_use]
    pub fn payer(&self) -> Payer {
        match self.paymaster() {
            Some(paymaster) => Payer::Paymaster(paymaster.address),
            None => Payer::Account(self.account),
        }
    }

    /// Its execution limit.
    #[must_use]
    pub fn limit(&self) -> Option<Limit> {
        self.triggers().iter().find_map(|trigger| match trigger {
            Trigger::Limit(limit) => Some(*limit),
            _ => None,
        })
    }

    /// Whether it ends after a number of runs.
    #[must_use]
    pub fn has_count(&self) -> bool {
        self.limit().is_some_and(|limit| limit.count != 0)
    }

    #[must_use]
    pub fn has_events(&self) -> bool {
        self.events().next().is_some()
    }

    /// Its event triggers, with their indices.
    pub fn events(&self) -> impl Iterator<Item = (u8, &EventFilter)> {
        self.numbered().filter_map(|(at, trigger)| match trigger {
            Trigger::Event(event) => Some((at, &**event)),
            _ => None,
        })
    }

    /// Its condition triggers, with their indices.
    pub fn conditions(&self) -> impl Iterator<Item = (u8, &Condition)> {
        self.numbered().filter_map(|(at, trigger)| match trigger {
            Trigger::Condition(condition) => Some((at, &**condition)),
            _ => None,
        })
    }

    /// The chains that its triggers read.
    pub fn chains(&self) -> impl Iterator<Item = u64> {
        let events = self.events().map(|(_, event)| event.chain_id);
        events.chain(self.conditions().map(|(_, condition)| condition.chain_id))
    }

    /// Whether it has a readable trigger.
    #[must_use]
    pub fn has_triggers(&self) -> bool {
        !self.triggers().is_empty()
    }

    pub(super) fn triggers(&self) -> &[Trigger] {
        self.triggers.as_deref().unwrap_or_default()
    }

    fn numbered(&self) -> impl Iterator<Item = (u8, &Trigger)> {
        // The registry accepts at most eight triggers.
        (0u8..).zip(self.triggers())
    }

    /// A workflow as the registry has it, with the Unix time of its publication's block.
    #[must_use]
    pub fn new(id: WorkflowId, published: WorkflowRegistry::Workflow, published_at: u64) -> Self {
        let args = String::from_utf8_lossy(&published.args).into_owned();
        let trigger_hash = keccak256(published.triggers.abi_encode());
        let triggers =
            Trigger::parse_all(published.triggers.iter().map(|trigger| (trigger.kind, trigger.data.as_ref())));
        let options = Options::read(&args).and_then(|options| {
            match options.crossing.as_ref().map(|crossing| crossing.resolve(triggers.as_deref().unwrap_or_default())) {
                Some(Err(error)) => Err(OptionsError::Shape(format!("`crossing`: {error}"))),
                _ => Ok(options),
            }
        });
        Self {
            id,
            account: published.account,
            code_hash: published.codeHash,
            session_key: published.sessionKey,
            triggers,
            trigger_hash,
            options,
            args,
            script_args: OnceLock::new(),
            valid_after: published.validAfter.to(),
            valid_until: published.validUntil.to(),
            published_at,
            predecessors: Vec::new(),
        }
    }
}

/// The change that an event of the registry makes.
#[derive(Clone, Debug)]
pub(super) enum Change {
    /// A workflow was published.
    Published(Arc<Workflow>),
    /// A workflow was cancelled.
    Cancelled(WorkflowId),
}

impl Change {
    /// The change in a log, given its block's time; `None` for irrelevant events.
    #[must_use]
    pub(super) fn read(log: &Log, block_time: u64) -> Option<Self> {
        if let Ok(cancelled) = WorkflowRegistry::WorkflowCancelled::decode_log(&log.inner) {
            return Some(Self::Cancelled(cancelled.id));
        }
        let event = WorkflowRegistry::WorkflowPublished::decode_log(&log.inner).ok()?;
        Some(Self::Published(Arc::new(Workflow::new(event.data.id, event.data.workflow, block_time))))
    }
}

#[derive(Debug)]
struct Entry {
    workflow: Arc<Workflow>,
    published_in: u64,
    cancelled_in: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Published {
    /// Cancelled workflows stay until no rewind can reach a time before their cancellation.
    entries: BTreeMap<WorkflowId, Entry>,
    /// The checkpoints: the last one at least [`DEPTH`] below the newest, and all above it.
    checkpoints: BTreeMap<u64, B256>,
    /// The publications that have left `entries`, because later ones may continue them.
    removed: BTreeMap<WorkflowId, Publication>,
    /// The highest published id.
    count: WorkflowId,
    /// The block of that publication, or an earlier one.
    last_published_in: u64,
    /// The cancelled entries, with the blocks of their cancellations.
    cancelled: BTreeSet<(u64, WorkflowId)>,
    /// The workflows that were published or cancelled since this was last taken; `None` if any may have been.
    pub changed: Option<Vec<WorkflowId>>,
}

impl Published {
    /// Number and hash of the last block whose events are applied.
    #[must_use]
    pub(super) fn synced(&self) -> Option<(u64, B256)> {
        self.checkpoints.last_key_value().map(|(number, hash)| (*number, *hash))
    }

    /// Number and hash of the block to which a reorganisation rewinds.
    pub(super) fn oldest_checkpoint(&self) -> Option<(u64, B256)> {
        self.checkpoints.first_key_value().map(|(number, hash)| (*number, *hash))
    }

    /// Removes a workflow that was cancelled before the oldest checkpoint.
    pub(super) fn remove(&mut self, id: WorkflowId) {
        if let Some(entry) = self.entries.remove(&id) {
            self.removed.insert(id, entry.workflow.publication());
        }
    }

    /// The workflows that are published and not cancelled.
    pub(super) fn workflows(&self) -> impl Iterator<Item = &Arc<Workflow>> {
        self.entries.values().filter(|entry| entry.cancelled_in.is_none()).map(|entry| &entry.workflow)
    }

    /// One of [`Self::workflows`].
    pub(super) fn get(&self, id: WorkflowId) -> Option<&Arc<Workflow>> {
        self.entries.get(&id).filter(|entry| entry.cancelled_in.is_none()).map(|entry| &entry.workflow)
    }

    /// The number of [`Self::workflows`].
    pub(super) fn len(&self) -> usize {
        self.entries.len().saturating_sub(self.cancelled.len())
    }

    /// The ids of [`Self::workflows`] in a rotation that begins after this id.
    pub(super) fn ids_after(&self, id: WorkflowId) -> impl Iterator<Item = WorkflowId> {
        let entries = self.entries.range(id.saturating_add(1)..).chain(self.entries.range(..=id));
        entries.filter(|(_, entry)| entry.cancelled_in.is_none()).map(|(id, _)| *id)
    }

    /// The number of publications, including cancelled ones.
    #[must_use]
    pub(super) fn count(&self) -> u64 {
        self.count
    }

    /// A block that is not after the next publication.
    #[must_use]
    pub(super) fn last_published_in(&self) -> u64 {
        self.last_published_in
    }

    /// Applies an event. Repeating an event changes nothing.
    pub(super) fn apply(&mut self, block: u64, change: Change) {
        match change {
            Change::Published(workflow) => self.publish(block, workflow),
            Change::Cancelled(id) => self.cancel(block, id),
        }
    }

    fn publish(&mut self, block: u64, mut workflow: Arc<Workflow>) {
        let is_successor =
            workflow.options.as_ref().is_ok_and(|options| !options.replaces.is_empty() || options.takes_over.is_some());
        if is_successor {
            let predecessors = self.predecessors(&workflow);
            Arc::make_mut(&mut workflow).set_predecessors(predecessors);
        }
        self.mark_changed(workflow.id);
        if workflow.id > self.count {
            self.count = workflow.id;
            self.last_published_in = block;
        }
        let cancelled_in = self.entries.get(&workflow.id).and_then(|entry| entry.cancelled_in);
        self.entries.insert(workflow.id, Entry { workflow, published_in: block, cancelled_in });
    }

    fn cancel(&mut self, block: u64, id: WorkflowId) {
        let Some(entry) = self.entries.get_mut(&id) else { return };
        let cancelled_in = *entry.cancelled_in.get_or_insert(block);
        self.cancelled.insert((cancelled_in, id));
        self.mark_changed(id);
    }

    fn mark_changed(&mut self, id: WorkflowId) {
        if let Some(changed) = &mut self.changed {
            changed.push(id);
        }
    }

    /// The earlier publications of the same account among those that a workflow replaces.
    fn predecessors(&self, workflow: &Workflow) -> Vec<Publication> {
        let earlier = workflow.replaces().iter().filter(|id| **id < workflow.id);
        let publications = earlier.filter_map(|id| match self.entries.get(id) {
            Some(entry) => Some(entry.workflow.publication()),
            None => self.removed.get(id).copied(),
        });
        publications.filter(|publication| publication.account == workflow.account).collect()
    }

    /// Records that all events up to this block are applied.
    pub(super) fn reached(&mut self, number: u64, hash: B256) {
        self.checkpoints.insert(number, hash);
        let deep = self.checkpoints.range(..=number.saturating_sub(DEPTH)).next_back().map(|(number, _)| *number);
        if let Some(oldest) = deep {
            self.checkpoints = self.checkpoints.split_off(&oldest);
            let recent = self.cancelled.split_off(&(oldest + 1, 0));
            for (_, id) in std::mem::replace(&mut self.cancelled, recent) {
                self.remove(id);
            }
        }
    }

    /// Returns to the oldest checkpoint, and returns its block number. `None` when there is none below the newest,
    /// or it is above `highest`: then the state becomes empty.
    pub(super) fn rewind(&mut self, highest: u64) -> Option<u64> {
        let synced = self.synced()?.0;
        let oldest = self.checkpoints.keys().next().copied().filter(|oldest| *oldest < synced && *oldest <= highest);
        let Some(oldest) = oldest else {
            *self = Self::default();
            return None;
        };
        self.checkpoints.retain(|number, _| *number <= oldest);
        self.cancelled.retain(|(block, _)| *block <= oldest);
        self.changed = None;
        let first_undone = self.entries.iter().find(|(_, entry)| entry.published_in > oldest).map(|(id, _)| *id);
        self.entries.retain(|_, entry| entry.published_in <= oldest);
        if let Some(id) = first_undone {
            self.count = id.saturating_sub(1);
            self.last_published_in = self.entries.last_key_value().map_or(0, |(_, entry)| entry.published_in);
        }
        for entry in self.entries.values_mut() {
            entry.cancelled_in = entry.cancelled_in.filter(|block| *block <= oldest);
        }
        Some(oldest)
    }
}

#[cfg(test)]
mod tests;
