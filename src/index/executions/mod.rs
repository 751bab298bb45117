//! The executions of workflows, at a slot's pin.
//!
//! Those of serial workflows come from the chain's events, which one [`Follower`] reads for all workflows. Logs may be
//! missing, so a record is used only if it ends at the lane's nonce in the EntryPoint. Otherwise, and for operations outside
//! a workflow's lane, the module's [`Bitmap`] gives the same result, at a cost that grows with the workflow's age. It also
//! has the executions in the network that this one succeeds. An old workflow reads only the end of the bitmap (`tail`).
//!
//! The next operation's sequence number is the number of executions in the record, and not the nonce that was read. So the
//! chain refuses an operation that was decided on an incomplete history. Where the executions cannot be counted, it is the
//! nonce that was read with them, from the same proved block.

mod bitmap;
mod early_nonces;
mod follower;
mod index;
mod old_nonces;
mod records;
mod store;
mod tail;
mod trailers;

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use bitmap::Bitmap;
pub(crate) use bitmap::{BitmapRange, SPENT};
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::predecessorCall;
use ditto_chain::{Batcher, ContractsConfig, RpcError, is_throttled, routine_calls};
use ditto_daemon::store::Writer;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Region, WorkflowId};
use ditto_protocol::userop::{Sequences, nonce_keys, nonce_slot};
use ditto_workflow::registry::{Publication, Workflow};
use early_nonces::EarlyNonces;
use follower::{Follower, LANES};
use index::Index;
use records::{Executed, Key, Record, Records, Source};
pub(crate) use store::open_index;
pub(crate) use tail::Needs;
use tail::{Lane, Tails, WORD_SLOTS};
use tokio::sync::{OnceCell, watch};
use tokio_util::task::AbortOnDropHandle;
use trailers::Trailers;

use super::{SETTLED_SECONDS, Unknown};
use crate::observe::failures::Failures;
use crate::slot_state::context::SlotContext;
use crate::slot_state::derived::LastPart;

/// A check waits for the follower during this part of a slot. Reading the bitmap usually takes longer.
const WAIT_PERCENT: u64 = 50;
/// With a remote endpoint, it also waits for the slot's allowance for waiting, divided by this number.
const WAITING_PARTS: u32 = 4;
/// An index that is at most this many blocks behind will soon have caught up.
const NEAR_BLOCKS: u64 = 64;

/// Where executions and events are indexed from, stored and reported.
#[derive(Default)]
pub(crate) struct IndexOptions {
    /// The block in which the registry was created, or an earlier one.
    pub first_block: u64,
    pub store: Option<Writer>,
    pub failures: Arc<Failures>,
    /// Whether long ranges of events are searched in the background, while their checks end as unknown. A verifier turns
    /// this off, because it has no later slot to wait for.
    pub searches_in_background: bool,
}

/// Answers which operations of a workflow have executed.
pub(crate) struct Executions {
    pub bitmap: Bitmap,
    pub trailers: Arc<Trailers>,
    tails: Arc<Tails>,
    network: Arc<NetworkConfig>,
    node: Batcher,
    contracts: ContractsConfig,
    index: watch::Sender<Index>,
    pins: watch::Sender<BlockNumHash>,
    failures: Arc<Failures>,
    predecessors: OnceCell<Vec<Address>>,
    early_nonces: EarlyNonces,
    _follower: AbortOnDropHandle<()>,
}

impl Executions {
    pub(crate) fn start(
        network: Arc<NetworkConfig>,
        node: Batcher,
        contracts: ContractsConfig,
        options: IndexOptions,
    ) -> Self {
        let IndexOptions { first_block, store, failures, .. } = options;
        let trailers = Arc::new(Trailers::new(store.clone()));
        let (records, settled) = store.map_or_default(Records::load);
        let records = Arc::new(records);
        let index = watch::Sender::new(Index::new(records.clone(), settled));
        let (pins, followed) = watch::channel(BlockNumHash::default());
        let bitmap = Bitmap::new(node.clone(), contracts.validator_module, records.clone(), failures.clone());
        let tails =
            Arc::new(Tails::new(node.clone(), contracts, network.schedule(), followed.clone(), failures.clone()));
        let follower = Follower {
            trailers: trailers.clone(),
            node: node.clone(),
            contracts,
            first_block,
            records,
            index: index.clone(),
            failures: failures.clone(),
        };
        let _follower = AbortOnDropHandle::new(tokio::spawn(follower.run(followed)));
        Self {
            bitmap,
            trailers,
            tails,
            network,
            node,
            contracts,
            index,
            pins,
            failures,
            predecessors: OnceCell::new(),
            early_nonces: EarlyNonces::default(),
            _follower,
        }
    }

    /// Lets the index continue up to a slot's pin.
    pub(crate) fn follow(&self, pin: BlockNumHash) {
        self.pins.send_replace(pin);
    }

    /// Reads the nonces of serial workflows as routine reads, for their checks at this pin.
    pub(crate) async fn read_nonces(&self, workflows: Vec<&Workflow>, pin: B256) {
        let mut modules = vec![self.contracts.validator_module];
        modules.extend(self.predecessors.get().into_iter().flatten());
        let mut keys = Vec::new();
        for workflow in workflows {
            for module in &modules {
                keys.extend(nonce_keys(*module, workflow.id as u32).map(|key| (workflow.account, key)));
            }
        }
        self.early_nonces.read(self.node.rpc(), self.contracts.entry_point, keys, pin).await;
    }

    /// The slot of the run that served a due time, if the index already shows it. Then its retries need no request.
    pub(crate) fn served_in(&self, workflow: &Workflow, due_slot: Slot, context: &SlotContext) -> Option<Slot> {
        let index = self.index.borrow();
        let is_on_chain = index.tip().and_then(|tip| self.node.rpc().descends(pin(context), tip)) == Some(true);
        let mut recent = index.record((workflow.id, workflow.account, Source::Lane)).executed.recent;
        let last = recent.pop().filter(|last| last.success == Some(true) && !last.share.leaves_events())?;
        // A run serves the due times up to its first operation, which may be an earlier version's.
        for version in workflow.predecessors.iter().filter(|version| version.id != workflow.id) {
            recent.extend(index.record((version.id, workflow.account, Source::Lane)).executed.recent);
        }
        recent.sort_by_key(|execution| execution.slot);
        let successes = recent.iter().rev().filter(|execution| execution.success != Some(false));
        let first = successes.take_while(|execution| execution.share.leaves_events()).last().unwrap_or(&last);
        (is_on_chain && first.slot >= due_slot).then_some(last.slot)
    }

    /// A workflow's last success, if the index shows that its run has several operations.
    pub(crate) fn last_part(&self, workflow: &Workflow) -> Option<LastPart> {
        let index = self.index.borrow();
        let versions = workflow.predecessors.iter().map(|version| version.id).filter(|id| *id != workflow.id);
        let mut last: Vec<(Slot, bool)> = Vec::new();
        for id in versions.chain([workflow.id]) {
            let recent = index.record((id, workflow.account, Source::Lane)).executed.recent;
            let successes = recent.iter().rev().filter(|execution| execution.success != Some(false));
            last.extend(successes.take(2).map(|execution| (execution.slot, execution.share.leaves_events())));
        }
        last.sort_unstable();
        let (slot, is_unfinished) = last.pop()?;
        (is_unfinished || last.pop()?.1).then_some(LastPart { slot, is_unfinished })
    }

    /// Takes the workflows for which the index has seen an operation that may be one of several in its run.
    pub(crate) fn take_with_parts(&self) -> Vec<WorkflowId> {
        let mut workflows = Vec::new();
        self.index.send_if_modified(|index| {
            workflows.extend(std::mem::take(&mut index.with_parts));
            // No check waits for this.
            false
        });
        workflows
    }

    /// Adds a workflow to the result of the next [`Self::take_with_parts`].
    pub(crate) fn add_with_parts(&self, workflow: WorkflowId) {
        self.index.send_if_modified(|index| {
            index.with_parts.insert(workflow);
            // No check waits for this.
            false
        });
    }

    /// How often the index has lost blocks; `None` until it has finished with its first pin.
    pub(crate) fn gaps(&self) -> Option<u64> {
        let index = self.index.borrow();
        index.finished.is_some().then_some(index.gaps)
    }

    /// The modules of the networks that this one succeeds, the newest first. They cannot change once it is announced.
    pub(crate) async fn predecessors(&self, context: &SlotContext) -> Result<&[Address], Unknown> {
        let predecessor_of = |module| async move {
            match self.node.call_at_node(module, &predecessorCall {}, context.head.hash).await {
                Ok(earlier) => Ok(Some(earlier)),
                Err(RpcError::Reverted(_)) => Ok(None),
                Err(error) => {
                    self.failures.explain("cannot read the module's predecessor", &error);
                    Err(Unknown)
                }
            }
        };
        let read = || ditto_evaluator::predecessors(self.contracts.validator_module, predecessor_of);
        self.predecessors.get_or_try_init(read).await.map(Vec::as_slice)
    }

    /// Reads a publication's executions at the slot's pin, from the cheapest source that has all of them.
    pub(crate) async fn read<F: Future<Output = Result<bool, Unknown>>>(
        &self,
        publication: Publication,
        needs: Needs<impl Fn(Slot) -> F>,
        context: &SlotContext,
    ) -> Result<Executed, Unknown> {
        // Before lanes, every operation had a nonce of its own. So a lane at 0 does not show that an older workflow never ran.
        let lanes_since = self.network.editions().lanes_since();
        let was_always_serial = self.slot_of(publication) >= lanes_since;
        // Such operations stay valid for some slots after lanes have begun.
        let stays_in_lane = was_always_serial || self.network.first_retried_from(context.slot) >= lanes_since;
        if publication.overlap || publication.id >= LANES {
            return self.scan(publication, context).await;
        }
        let sequences = self.sequences(self.contracts.validator_module, publication, context);
        let mut is_in_lane = stays_in_lane;
        for module in self.predecessors(context).await? {
            is_in_lane =
                is_in_lane && was_always_serial && self.sequences(*module, publication, context).await? == [0; 3];
        }
        if !is_in_lane {
            let (executed, sequences) = tokio::join!(self.scan(publication, context), sequences);
            return Ok(Executed { sequences: Some(sequences?), ..executed? });
        }
        let sequences = sequences.await?;
        let record = self.lane_record(publication, was_always_serial, sequences, needs, context).await?;
        Ok(Executed { sequences: Some(following(record.next, sequences)), ..record.executed })
    }

    /// The record of a publication whose executions continue in its lane, which has these sequence numbers at the pin.
    async fn lane_record<F: Future<Output = Result<bool, Unknown>>>(
        &self,
        publication: Publication,
        was_always_serial: bool,
        sequences: Sequences,
        needs: Needs<impl Fn(Slot) -> F>,
        context: &SlotContext,
    ) -> Result<Record, Unknown> {
        let next = sequences.into_iter().fold(0, u64::saturating_add);
        if next == 0 && was_always_serial {
            return Ok(Record::default());
        }
        let key = (publication.id, publication.account, Source::Lane);
        let is_complete = |record: &Record| {
            record.next == next && (was_always_serial || record.is_seeded) && !(record.is_partial && needs.count)
        };
        if let Some(record) = self.wait_for_record(key, is_complete, context).await {
            return Ok(record);
        }
        let word_start = |slot: Slot| slot - slot % WORD_SLOTS;
        let lane = Lane {
            workflow: publication.id,
            account: publication.account,
            first: word_start(self.slot_of(publication)),
        };
        let settled = word_start(context.slot.saturating_sub(SETTLED_SECONDS / self.network.slot_seconds + 1));
        let mut tail = None;
        if was_always_serial && lane.first < settled {
            // A record that is behind still has results whose logs may be pruned.
            let indexed = &self.record_on_chain(&self.index.borrow(), key, context).unwrap_or_default();
            let read = &needs.succeeded;
            let succeeded = |slot| async move {
                match indexed
                    .executed
                    .recent
                    .iter()
                    .find(|execution| execution.slot == slot)
                    .and_then(|execution| execution.success)
                {
                    Some(success) => Ok(success),
                    None => read(slot).await,
                }
            };
            tail = Box::pin(self.tails.record(lane, next, settled, Needs { count: needs.count, succeeded }, context))
                .await?;
        }
        let mut record = match tail {
            Some(record) => record,
            None => {
                let executed = self.scan(publication, context).await?;
                Record { next: executed.operations().unwrap_or(next), is_seeded: true, is_partial: false, executed }
            }
        };
        if !(was_always_serial && is_own_lane(sequences)) {
            record.next = next;
        }
        self.index.send_if_modified(|index| {
            if index.seed(key, pin(context), record.clone()) {
                self.tails.forget(lane);
            }
            // No other check waits for this record.
            false
        });
        Ok(record)
    }

    fn slot_of(&self, publication: Publication) -> Slot {
        self.network.schedule().slot_at_ms(publication.published_at.saturating_mul(1_000)).unwrap_or_default()
    }

    /// Waits for the index to have a complete record. `None` if it finishes with the slot's pin without one, or takes too long.
    /// At a rate limit, only the caller's deadline ends the wait for an index that is near the pin.
    async fn wait_for_record(
        &self,
        key: Key,
        is_complete: impl Fn(&Record) -> bool,
        context: &SlotContext,
    ) -> Option<Record> {
        let mut index = self.index.subscribe();
        let includes_pin = |block| self.node.rpc().descends(block, pin(context)) == Some(true);
        let complete = |index: &Index| self.record_on_chain(index, key, context).filter(&is_complete);
        let is_indexed = |index: &Index| complete(index).is_some() || index.finished.is_some_and(includes_pin);
        let usual = Duration::from_millis(self.network.slot_seconds * 10 * WAIT_PERCENT);
        let patience = usual + context.delay().waiting() / WAITING_PARTS;
        if let Ok(indexed) = tokio::time::timeout(patience, index.wait_for(is_indexed)).await {
            return complete(&*indexed.ok()?);
        }
        // At a rate limit, the bitmap's requests for each workflow would delay the index further.
        let is_near = self.index.borrow().tip().is_some_and(|tip| tip.number + NEAR_BLOCKS >= context.head.number);
        if is_near && is_throttled(self.node.rpc()) {
            return complete(&*index.wait_for(is_indexed).await.ok()?);
        }
        None
    }

    /// A lane's record, if the index is on the same chain as the slot's pin. It may be before or after the pin, because on
    /// one chain a lane's nonce determines its executions.
    fn record_on_chain(&self, index: &Index, key: Key, context: &SlotContext) -> Option<Record> {
        let anchor = index.anchor?;
        let rpc = self.node.rpc();
        let is_on_chain =
            rpc.descends(anchor, pin(context)) == Some(true) || rpc.descends(pin(context), anchor) == Some(true);
        is_on_chain.then(|| index.record(key))
    }

    /// The sequence numbers of a publication's lane of a module, as the EntryPoint has them.
    async fn sequences(
        &self,
        module: Address,
        publication: Publication,
        context: &SlotContext,
    ) -> Result<Sequences, Unknown> {
        // An account may change its layout.
        let keys = nonce_keys(module, publication.id as u32);
        let nonces = self.nonces(publication.account, keys, context).await.map_err(|error| {
            self.failures.explain("cannot read a workflow's nonce", &error);
            Unknown
        })?;
        Ok(std::array::from_fn(|layout| nonces[layout].wrapping_to()))
    }

    /// An account's nonces, one for each key, from the cheapest source that has them.
    async fn nonces(&self, account: Address, keys: [U256; 3], context: &SlotContext) -> Result<Vec<U256>, RpcError> {
        let pin = context.head.hash;
        if let Some(nonces) = self.early_nonces.get(account, &keys, pin) {
            return Ok(nonces);
        }
        let slots = keys.map(|key| nonce_slot(account, key));
        if let Some(nonces) = context.nonces.loaded(&slots).await {
            return Ok(nonces);
        }
        if let Some(nonces) = self.node.rpc().stored(self.contracts.entry_point, &slots, pin).await {
            return Ok(nonces);
        }
        let calls = keys.map(|key| getNonceCall { sender: account, key: key.wrapping_to() });
        routine_calls(self.node.rpc(), self.contracts.entry_point, &calls, pin).await
    }

    /// Reads a publication's executions from all regions of the bitmap that can have some.
    async fn scan(&self, publication: Publication, context: &SlotContext) -> Result<Executed, Unknown> {
        let schedule = self.network.schedule();
        let editions = self.network.editions();
        // Events could be left to a further operation, or be discarded, before trailers let any script return a list.
        let parts_from = if publication.has_events { editions.lanes_since() } else { editions.trailers_since() };
        let discards_from =
            if publication.has_discards { editions.discards_since() } else { editions.trailers_since() };
        let regions = [(Region::Whole, 0), (Region::Parts, parts_from), (Region::Discards, discards_from)];
        let reads = regions.map(|(region, from)| async move {
            let since = schedule.start_seconds(from).max(publication.published_at);
            let range = BitmapRange { workflow: publication.id, account: publication.account, region, since };
            self.bitmap.read(range, &schedule, context).await
        });
        let mut all = Executed::default();
        // A read that fails does not cancel the others, which save their progress.
        for executed in futures::future::join_all(reads).await {
            let Executed { count, recent, .. } = executed?;
            all.count += count;
            all.recent.extend(recent);
        }
        Ok(all)
    }
}

/// The sequence numbers that follow so many operations in a lane of its own, or else those that were `read`.
fn following(operations: u64, read: Sequences) -> Sequences {
    if is_own_lane(read) { [operations, 0, 0] } else { read }
}

/// Whether a lane with these sequence numbers counts only one publication's operations. Nexus and Kernel cut a lane's number,
/// so two workflows may share one.
fn is_own_lane(sequences: Sequences) -> bool {
    matches!(sequences, [_, 0, 0])
}

fn pin(context: &SlotContext) -> BlockNumHash {
    BlockNumHash { number: context.head.number, hash: context.head.hash }
}
