//! A copy of the state that standing queries read. It follows a chain from pin to pin, and reports the queries whose
//! inputs changed.
//!
//! Values always come from the node's state. Access lists or traces only select the slots to reload, and each step
//! checks some of the other slots. Accounts are always reloaded, because traces do not show withdrawals.
//!
//! Every future here may be cancelled.

mod diffs;
mod query;
mod read_sets;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use alloy::eips::BlockNumHash;
use alloy::primitives::map::HashSet;
use alloy::primitives::{Address, U256};
use ditto_daemon::stage::Deadline;
use ditto_evm::StateKey;
use parking_lot::RwLock;
use query::Input;
pub use query::{FULL_GAS, Query, Ran};
use rayon::prelude::*;
use read_sets::ReadSets;

use super::load::{Layer, load};
use super::pinned::Base;
use super::source::{LoadError, Source};
use super::{Evm, ROUNDS};
use crate::endpoint::{Endpoint, preferred};

/// Slots that are reloaded in each traced step although no trace names them.
const SPOT_CHECKS: usize = 256;
/// Blocks without traces, or without access lists, after one, two or more failures in a row. A node may be slow once,
/// but most providers refuse all.
const UNTRACED_BLOCKS: [u64; 3] = [4, 32, 256];
/// Most entries that one round loads, in some 2 MB. The remaining queries have no result.
const MAX_MISSING: usize = 16_384;
/// Steps in a row that may fail or be cancelled. Then the state is too large for its endpoint, and is dropped, so that
/// the first queries in the caller's order get answers again.
const UNFINISHED_STEPS: u32 = 3;
/// Fewer queries are not worth waking another thread.
const MIN_QUERIES_PER_THREAD: usize = 32;

/// The caller's name for a query.
pub type QueryId = u64;

/// A query to run, with its gas limit.
#[derive(Clone, Debug)]
pub struct Job {
    pub id: QueryId,
    pub query: Arc<Query>,
    pub gas: u64,
}

/// The result of following the chain to a pin.
#[derive(Debug, Default)]
pub struct Step {
    /// The queries whose inputs changed, with duplicates.
    pub stale: Vec<QueryId>,
    /// Whether a slot changed that no trace named. Traces are then no longer used.
    pub missed_a_change: bool,
}

/// How a mirror learns which slots have changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChangeSource {
    AccessLists,
    Traces,
    #[default]
    Reloading,
}

/// Returns the present endpoints, which a reload of the configuration may replace.
type Endpoints = Box<dyn Fn() -> Arc<[Endpoint]> + Send + Sync>;

/// Pauses a kind of request after failures.
#[derive(Default)]
struct Pause {
    /// The first block at which it may be sent.
    until: u64,
    /// The index in [`UNTRACED_BLOCKS`] for the next failure.
    failures: usize,
}

impl Pause {
    /// Sends the request unless it is paused. `None` if it is, or if it fails.
    async fn attempt<T>(&mut self, block: u64, request: impl Future<Output = Result<T, LoadError>>) -> Option<T> {
        if block < self.until {
            return None;
        }
        // Set first, so that a request that outlasts the slot counts as failed.
        self.until = block + UNTRACED_BLOCKS[self.failures];
        self.failures = (self.failures + 1).min(UNTRACED_BLOCKS.len() - 1);
        // Most providers refuse these requests. The caller then learns the changes in another way.
        let Ok(answer) = request.await else { return None };
        *self = Self::default();
        Some(answer)
    }
}

/// The mirrored state of one chain.
pub struct Mirror {
    evm: Arc<Evm>,
    endpoints: Endpoints,
    at: Option<(BlockNumHash, Base)>,
    state: Arc<RwLock<Layer>>,
    read_sets: ReadSets,
    /// The number of slots from which on access lists or traces are used.
    trace_from: usize,
    lists: Pause,
    traces: Pause,
    changes: ChangeSource,
    /// The position of the next spot check among the slots.
    checked: usize,
    /// The steps that have begun since the last one that finished.
    unfinished: u32,
    /// The failed proofs and comparisons that are known. After another one, any of the state may be false.
    disproved: u64,
}

impl Mirror {
    pub(crate) fn new(evm: Arc<Evm>, endpoints: Endpoints, trace_from: usize) -> Self {
        Self {
            evm,
            endpoints,
            at: None,
            state: Arc::default(),
            read_sets: ReadSets::default(),
            trace_from,
            lists: Pause::default(),
            traces: Pause::default(),
            changes: ChangeSource::default(),
            checked: 0,
            unfinished: 0,
            disproved: 0,
        }
    }

    /// The number of mirrored accounts, codes and storage slots.
    #[must_use]
    pub fn entries(&self) -> usize {
        self.state.read().len()
    }

    /// How the last step learned the changes.
    #[must_use]
    pub fn change_source(&self) -> ChangeSource {
        self.changes
    }

    /// Stops following a query's inputs.
    pub fn forget(&mut self, query: QueryId) {
        self.read_sets.set(query, &[]);
    }

    /// Reloads all slots in every step from now on.
    pub fn distrust_traces(&mut self) {
        self.trace_from = usize::MAX;
    }

    /// Moves to a pin, on any fork. `None` if queries cannot run locally there.
    pub async fn advance(&mut self, pin: BlockNumHash) -> Option<Step> {
        let (evm, source) = self.evm()?;
        let disproved = evm.disproved.load(Ordering::Relaxed);
        if std::mem::replace(&mut self.disproved, disproved) != disproved {
            self.unfinished = UNFINISHED_STEPS;
        }
        if self.unfinished == 0 && self.at.is_some_and(|(at, _)| at == pin) {
            return Some(Step::default());
        }
        evm.prepare(&source.endpoints, pin.hash);
        let pinned = evm.pinned(pin.hash)?;
        self.sweep();
        let starts_again = self.unfinished >= UNFINISHED_STEPS;
        self.unfinished = self.unfinished.saturating_add(1);
        if starts_again {
            self.state = Arc::default();
        }
        let (_, reloaded) = tokio::join!(evm.base(&source, &pinned), self.reload(&evm, &source, pin));
        // The first wait may have timed out during the reload.
        evm.base(&source, &pinned).await.ok()?;
        let base = *pinned.base.get()?.as_ref().ok()?;
        let (layer, missed_a_change) = reloaded?;
        self.unfinished = 0;
        let (mut stale, changed) = self.apply(layer);
        // The workflows that wake will read these slots at this pin.
        pinned.add(changed);
        let previous = self.at.replace((pin, base));
        if previous.is_some_and(|(_, previous)| previous.rules != base.rules) || starts_again {
            stale.extend(self.read_sets.queries());
        }
        Some(Step { stale, missed_a_change })
    }

    /// Runs queries at the present pin, on all processors, and follows their inputs from now on. A query that cannot
    /// begin before `until` has no result.
    pub async fn run(&mut self, mut jobs: Vec<Job>, until: Deadline) -> Vec<(Job, Ran)> {
        let mut results = Vec::with_capacity(jobs.len());
        for round in 1..=ROUNDS {
            let Some((evm, source)) = self.evm() else { break };
            let Some((pin, base)) = self.at else { break };
            let state = self.state.clone();
            let running = std::mem::take(&mut jobs);
            let run_all = move || {
                let state = &*state.read();
                let run_in_time = |job: Job| {
                    // Only the first round has a deadline: loaded state is always used, so that a slow endpoint leads to results.
                    if round == 1 && until.expired() {
                        return None;
                    }
                    Some((query::run(&job.query, job.gas, state, &base), job))
                };
                running.into_par_iter().with_min_len(MIN_QUERIES_PER_THREAD).filter_map(run_in_time).collect::<Vec<_>>()
            };
            let mut missing = BTreeSet::new();
            for ((inputs, ran), job) in evm.processors.run(run_all).await.unwrap_or_default() {
                match ran {
                    Ok(ran) => {
                        let is_answered = matches!(ran, Ran::Answered { .. });
                        self.read_sets.set(job.id, if is_answered { &inputs } else { &[] });
                        evm.answered.increment(is_answered.into());
                        results.push((job, ran));
                    }
                    Err(_) if missing.len() >= MAX_MISSING => {}
                    Err(keys) => {
                        // A query that needs more rounds continues from here at the next pin.
                        self.read_sets.set(job.id, &inputs);
                        missing.extend(keys);
                        jobs.push(job);
                    }
                }
            }
            if jobs.is_empty() {
                break;
            }
            let Some(layer) = fetch(&evm, &source, pin, &missing).await else { break };
            self.apply(layer);
        }
        results.extend(jobs.into_iter().map(|job| (job, Ran::AtNode)));
        results
    }

    fn evm(&self) -> Option<(Arc<Evm>, Source)> {
        let is_usable = self.evm.runs_calls() && !self.evm.backoff.is_active(Instant::now());
        is_usable.then(|| (self.evm.clone(), self.evm.source(&(self.endpoints)())))
    }

    /// Loads the entries that may have changed. Also returns whether the traces missed a change.
    async fn reload(&mut self, evm: &Evm, source: &Source, pin: BlockNumHash) -> Option<(Layer, bool)> {
        let written = self.written(evm, source, pin).await;
        if let Some(written) = &written {
            let sample: Vec<_> = self.state.read().slots.keys().skip(self.checked).take(SPOT_CHECKS).copied().collect();
            self.checked = if sample.len() < SPOT_CHECKS { 0 } else { self.checked + SPOT_CHECKS };
            let keys = {
                let state = self.state.read();
                keys(&state, written.iter().chain(&sample).filter(|slot| state.slots.contains_key(*slot)))
            };
            let layer = fetch(evm, source, pin, &keys).await?;
            let is_same = |slot| self.state.read().slots.get(slot) == layer.slots.get(slot);
            if sample.iter().all(|slot| written.contains(slot) || is_same(slot)) {
                return Some((layer, false));
            }
            tracing::error!(
                chain = evm.chain,
                "the node's traces left out a change; reloading all watched state from now on"
            );
            self.distrust_traces();
        }
        self.changes = ChangeSource::Reloading;
        let all = {
            let state = self.state.read();
            keys(&state, state.slots.keys())
        };
        Some((fetch(evm, source, pin, &all).await?, written.is_some()))
    }

    /// The slots that were written since the present pin. `None` if tracing does not pay, or the node does not report them.
    async fn written(&mut self, evm: &Evm, source: &Source, pin: BlockNumHash) -> Option<HashSet<(Address, U256)>> {
        if self.state.read().slots.len() < self.trace_from {
            return None;
        }
        let blocks = diffs::blocks_between(&evm.headers, self.at?.0, pin)?;
        let hashes: Option<Vec<_>> = blocks.iter().map(|block| evm.headers.get(*block)?.access_list_hash).collect();
        if let Some(hashes) = hashes
            && let Some(written) =
                self.lists.attempt(pin.number, diffs::from_access_lists(source, &blocks, &hashes)).await
        {
            self.changes = ChangeSource::AccessLists;
            return Some(written);
        }
        // Providers price a trace like many calls, and a late step has more blocks to trace.
        if preferred(&source.endpoints).is_some_and(Endpoint::is_throttled) {
            return None;
        }
        self.changes = ChangeSource::Traces;
        self.traces.attempt(pin.number, diffs::from_traces(source, &blocks)).await
    }

    /// Stores loaded entries, and returns the readers of those that changed, with the changed slots.
    fn apply(&mut self, layer: Layer) -> (Vec<QueryId>, Layer) {
        let mut state = self.state.write();
        let mut changed = Vec::new();
        let mut written = Layer::default();
        for (address, account) in layer.accounts {
            let Some(old) = state.accounts.insert(address, account) else { continue };
            if old.balance != account.balance {
                changed.push(Input::Balance(address));
            }
            if old.nonce != account.nonce || old.code_hash != account.code_hash {
                changed.push(Input::Account(address));
            }
        }
        for ((address, slot), value) in layer.slots {
            if state.slots.insert((address, slot), value).is_some_and(|old| old != value) {
                changed.push(Input::Slot(address, slot));
                written.slots.insert((address, slot), value);
            }
        }
        state.codes.extend(layer.codes);
        (changed.into_iter().flat_map(|input| self.read_sets.readers(input)).collect(), written)
    }

    /// Drops the entries without readers, once there are enough of them to pay for a pass over all.
    fn sweep(&mut self) {
        let state = &mut *self.state.write();
        if self.read_sets.unused <= state.len() / 256 {
            return;
        }
        self.read_sets.unused = 0;
        let is_read = |input| self.read_sets.readers(input).next().is_some();
        state.slots.retain(|(address, slot), _| is_read(Input::Slot(*address, *slot)));
        state.accounts.retain(|address, _| is_read(Input::Account(*address)));
        state.accounts.shrink_to_fit();
        let used: HashSet<_> = state.accounts.values().map(|account| account.code_hash).collect();
        state.codes.retain(|hash, _| used.contains(hash));
    }
}

/// All accounts, and these slots.
fn keys<'a>(state: &Layer, slots: impl Iterator<Item = &'a (Address, U256)>) -> BTreeSet<StateKey> {
    let accounts = state.accounts.keys().map(|address| StateKey::Account(*address));
    accounts.chain(slots.map(|(address, slot)| StateKey::Slot(*address, *slot))).collect()
}

/// Loads these entries. `None` after a failure, whose cause goes to [`Evm::record_load`].
async fn fetch(evm: &Evm, source: &Source, pin: BlockNumHash, keys: &BTreeSet<StateKey>) -> Option<Layer> {
    if keys.is_empty() {
        return Some(Layer::default());
    }
    let loaded = load(source, pin.hash, keys, Vec::new(), &evm.codes).await;
    evm.record_load(source, loaded.as_ref().err());
    loaded.ok().map(|loaded| loaded.layer)
}
