//! Answers the evaluator's questions about a published workflow from endpoints, without an operator's indexes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use alloy::primitives::{Address, Bytes, U256};
use anyhow::Context;
use ditto_chain::bindings::validator_module::DittoValidatorModule::isSpentCall;
use ditto_chain::{Request, Rpc, RpcError};
use ditto_evaluator::{
    AtSlot, Executed, Execution, History, Position, Trailer, Unknown, Window, Windows, suspending_reverts,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed, log_digest};
use ditto_protocol::network::{NetworkConfig, PinTimes};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_sandbox_api::Event;
use ditto_workflow::registry::triggers::{Condition, EventFilter};
use ditto_workflow::registry::{Publication, REVERTS, Workflow};
use futures::lock::Mutex;

use crate::chain::block::{self, Block};
use crate::chain::cache::Cache;
use crate::chain::executions::Operations;
use crate::chain::network::Network;
use crate::chain::nodes::{self, RpcFlag};
use crate::chain::published::{self, Registered};
use crate::chain::read_error::ReadError;
use crate::chain::spent::Spent;
use crate::chain::{block_search, holding, logs, operation_logs, publication_time, residence, spent, trigger_logs};

/// Pages of events reach this far beyond `late_hours`, so that `watch` notices the events that expire.
const EXPIRED_SECONDS: u64 = 3_600;
/// The number of latest operations whose results are read for a workflow with a `count`. Older ones count as successes.
const COUNTED: usize = 100;
/// The search for a trailer also covers this many earlier slots, because a list's other operations are needed next.
const EARLIER_TRAILERS: Slot = 256;

/// A workflow with the chains that it reads, at the network's block.
pub(crate) struct Chains<'a> {
    pub network: &'a Network,
    pub workflow: Arc<Workflow>,
    pub rules: NetworkConfig,
    /// The first slot whose pin shows the block.
    pub slot: Slot,
    /// The operations of all of its versions.
    pub operations: Spent,
    endpoints: BTreeMap<u64, Arc<Rpc>>,
    pins: Vec<Pin>,
    /// The reverts among the latest operations, once they are needed.
    reverted: Mutex<Option<Operations>>,
    trailers: Mutex<BTreeMap<Occurrence, Arc<Trailer>>>,
    lacks_events: AtomicBool,
    /// Whether an endpoint did not name its finalized block.
    pub(super) lacks_finality: AtomicBool,
    /// The cause of the latest read that failed. The evaluator's [`Unknown`] cannot carry one.
    failure: parking_lot::Mutex<Option<ReadError>>,
    _cache: Arc<Cache>,
}

/// The chains as they were before a slot.
#[derive(Clone, Copy)]
pub(crate) struct Before<'a> {
    chains: &'a Chains<'a>,
    slot: Slot,
}

impl<'a> Chains<'a> {
    /// Reads a workflow's operations. `None` unless the network's slots are known, and the workflow is serial.
    pub(crate) async fn open(network: &'a Network, found: &Registered) -> Result<Option<Self>, RpcError> {
        let workflow = found.for_operators();
        if !(workflow.is_serial() && workflow.options.is_ok()) {
            return Ok(None);
        }
        Self::open_any(network, found).await
    }

    /// As [`Self::open`], for any workflow. `None` unless the network's slots are known.
    pub(crate) async fn open_any(network: &'a Network, found: &Registered) -> Result<Option<Self>, RpcError> {
        let Block { rules: block_rules, number, hash, timestamp, .. } = network.block;
        let mut workflow = found.for_operators();
        let Some(rules) = network.schedule.and_then(|schedule| block_rules.network(schedule)) else { return Ok(None) };
        let cache = Cache::open(network);
        if workflow.published_at == 0 {
            // Zero stands for an unknown time. An estimate could be too late, and hide a run.
            workflow.published_at = publication_time::exact(network, found.id).await.unwrap_or_default();
        }
        let earlier = workflow.replaces().iter().map(|id| published::as_publication(network, *id));
        workflow.predecessors = futures::future::try_join_all(earlier).await?;
        let chain = network.rpc.chain();
        let slot = rules.pin_times(chain, block_rules.pin_lag).first_showing(timestamp);
        let versions = [workflow.replaces(), &[found.id]].concat();
        let operations = spent::latest_operations(network, workflow.account, &versions).await?;
        Ok(Some(Self {
            network,
            workflow: Arc::new(workflow),
            rules,
            slot,
            operations,
            endpoints: [(chain, network.rpc.clone())].into(),
            pins: vec![Pin { chain_id: chain, number, hash }],
            reverted: Mutex::default(),
            trailers: Mutex::default(),
            lacks_events: AtomicBool::new(false),
            lacks_finality: AtomicBool::new(false),
            failure: parking_lot::Mutex::default(),
            _cache: cache,
        }))
    }

    /// Adds the other chains that the workflow's triggers read. Fails if one has no endpoint that answers.
    pub(crate) async fn with_sources(mut self, flags: &[RpcFlag]) -> anyhow::Result<Self> {
        for chain in self.workflow.clone().chains() {
            if self.endpoints.contains_key(&chain) {
                continue;
            }
            let rpc = nodes::source_client(&self.network.chains, flags, chain);
            let rpc = rpc.with_context(|| format!("there is no usable endpoint for chain {chain}"))?;
            let block = nodes::block(&rpc, nodes::At::Time(self.network.block.timestamp)).await?;
            self.pins.push(Pin { chain_id: chain, number: block.number, hash: block.hash });
            self.endpoints.insert(chain, rpc);
        }
        self.pins.sort_unstable_by_key(|pin| pin.chain_id);
        Ok(self)
    }

    /// The rules in the present slot.
    pub(crate) fn now(&self) -> AtSlot<'_, Before<'_>> {
        let mut now = self.before(self.slot);
        now.history.slot = Slot::MAX;
        now
    }

    /// The rules in an earlier slot. Its pins are the present ones.
    pub(crate) fn before(&self, slot: Slot) -> AtSlot<'_, Before<'_>> {
        let history = Before { chains: self, slot };
        AtSlot { history, network: &self.rules, slot, pins: &self.pins }
    }

    /// The time of an event, in Unix seconds.
    pub(crate) async fn time_of(&self, event: &Event) -> Result<u64, Unknown> {
        self.timestamp(event.chain_id, event.block_number).await
    }

    /// Why the latest read failed, if one did. It explains an [`Unknown`] result, or [`Self::lacks_events`].
    pub(crate) fn failure(&self) -> Option<ReadError> {
        self.failure.lock().clone()
    }

    /// The cause of an [`Unknown`] result. If no read has failed, the endpoint has left out a log.
    pub(crate) fn unknown_cause(&self) -> ReadError {
        self.failure().unwrap_or(ReadError::MissingLog)
    }

    /// Keeps the cause of a failed read for [`Self::failure`].
    fn record_failure(&self, cause: impl Into<ReadError>) -> Unknown {
        *self.failure.lock() = Some(cause.into());
        Unknown
    }

    async fn timestamp(&self, chain: u64, number: u64) -> Result<u64, Unknown> {
        block::timestamp(self.endpoint(chain)?, number).await.map_err(|cause| self.record_failure(cause))
    }

    async fn modules(&self) -> Result<Vec<Address>, Unknown> {
        residence::modules(self.network).await.map_err(|cause| self.record_failure(cause))
    }

    /// Whether a search for events has missed older ones, because an endpoint does not serve them.
    pub(crate) fn lacks_events(&self) -> bool {
        self.lacks_events.load(Ordering::Relaxed)
    }

    /// The endpoint of the target chain, or of one that [`Self::with_sources`] has added.
    pub(crate) fn endpoint(&self, chain: u64) -> Result<&Rpc, Unknown> {
        self.endpoints.get(&chain).map(Arc::as_ref).ok_or(Unknown)
    }

    pub(super) fn head(&self, chain: u64) -> Result<Pin, Unknown> {
        self.pins.iter().find(|head| head.chain_id == chain).copied().ok_or(Unknown)
    }

    /// The first block of the pin's chain after a Unix time, but at most the one after the pin.
    async fn first_after(&self, pin: Pin, seconds: u64) -> Result<u64, Unknown> {
        let head = self.head(pin.chain_id)?.number;
        let found = block_search::after_on(self.network, self.endpoint(pin.chain_id)?, head, seconds).await;
        Ok(found.map_err(|cause| self.record_failure(cause))?.min(pin.number + 1))
    }

    fn version_operations(&self, id: WorkflowId) -> impl Iterator<Item = &(Occurrence, Share)> {
        self.operations.latest.iter().filter(move |(occurrence, _)| occurrence.workflow == id)
    }
}

impl Windows for Before<'_> {
    /// Returns only the last log, because views need only its time.
    async fn seen(
        &self,
        _: &Workflow,
        trigger: u8,
        event: &EventFilter,
        window: Window,
    ) -> Result<Vec<Observation>, Unknown> {
        let Some(to) = window.to else { return Ok(Vec::new()) };
        let from = Position::after(window.after.unwrap_or_default());
        let logs = self.logs(&self.chains.workflow, (trigger, event), (from, to), 1).await?;
        Ok(Vec::from_iter(logs.last().map(|log| Observation {
            trigger,
            chain_id: log.chain_id,
            block_number: log.block_number,
            block_hash: log.block_hash,
            observed: Observed::Log(log.log_index),
            digest: log_digest(&log.topics, &log.data),
        })))
    }

    async fn spent(&self, workflow: &Workflow) -> Result<Executed, Unknown> {
        self.executions(workflow.publication()).await
    }
}

impl History for Before<'_> {
    fn pin_times(&self, chain: u64) -> PinTimes<'_> {
        let network = self.chains.network;
        let pin_lag = match network.chains.get(&chain) {
            Some(config) if chain != network.rpc.chain() => config.pin_lag_seconds,
            _ => network.block.rules.pin_lag,
        };
        self.chains.rules.pin_times(chain, pin_lag)
    }

    async fn executions(&self, publication: Publication) -> Result<Executed, Unknown> {
        let count = self.chains.operations.earlier(|version, share| version == publication.id && share.makes_calls());
        let mut executed = Executed { count, ..Executed::default() };
        let operations = self.chains.version_operations(publication.id);
        for (occurrence, share) in operations.filter(|(occurrence, _)| occurrence.slot < self.slot) {
            executed.push(Execution { slot: occurrence.slot, share: *share, success: None });
        }
        Ok(executed)
    }

    async fn succeeded(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let Chains { network, workflow, rules, operations: Spent { latest: operations, .. }, .. } = self.chains;
        let has_count = workflow.has_count();
        let for_reverts = suspending_reverts(workflow) + REVERTS;
        let older = operations.len().saturating_sub(if has_count { COUNTED.max(for_reverts) } else { for_reverts });
        let latest = Vec::from_iter(operations[older..].iter().map(|(occurrence, _)| *occurrence));
        if !latest.contains(&execution) {
            return Ok(true);
        }
        let mut cached = self.chains.reverted.lock().await;
        if cached.is_none() {
            *cached = Some(Operations::read(network, account, &[latest], |outcome| outcome.failure.is_some()).await);
        }
        cached
            .as_ref()
            .and_then(|read| read.succeeded(rules.schedule(), execution, workflow.session_key))
            .ok_or(Unknown)
    }

    async fn is_inherited(&self, account: Address, execution: Occurrence, share: Share) -> Result<bool, Unknown> {
        let Network { rpc, block, .. } = self.chains.network;
        let Some(&module) = self.chains.modules().await?.get(1) else { return Ok(false) };
        let number = (U256::from(execution.workflow) << 64) | U256::from(share.code(execution.slot));
        let is_spent = rpc.call(module, &isSpentCall { account, sessionNonce: number }, block.hash).await;
        is_spent.map_err(|cause| self.chains.record_failure(cause))
    }

    async fn trailer(&self, account: Address, execution: Occurrence) -> Result<Arc<Trailer>, Unknown> {
        self.has_trailer(account, execution).await?;
        self.chains.trailers.lock().await.get(&execution).cloned().ok_or(Unknown)
    }

    async fn has_trailer(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let Chains { network, rules, .. } = self.chains;
        let mut trailers = self.chains.trailers.lock().await;
        if !trailers.contains_key(&execution) {
            let pin = Pin { chain_id: network.rpc.chain(), number: network.block.number, hash: network.block.hash };
            let earliest = self.pin_times(pin.chain_id).at(execution.slot.saturating_sub(EARLIER_TRAILERS));
            let latest = rules.valid_until(rules.last_attempt(execution.slot));
            let (from, end) =
                futures::try_join!(self.chains.first_after(pin, earliest), self.chains.first_after(pin, latest))?;
            let modules = self.chains.modules().await?;
            let filter = operation_logs::trailers(&modules, account);
            let found = if let Ok(found) = logs::cached(network, &filter, from..=end.saturating_sub(1), 0).await {
                found.logs.clone()
            } else {
                // The endpoint does not search all blocks at once, so search near the operation.
                let located = operation_logs::find(network, account, &[execution]).await;
                if let Some(cause) = &located.failure {
                    return Err(self.chains.record_failure(cause.clone()));
                }
                located.in_same_blocks(network, &filter).await.map_err(|cause| self.chains.record_failure(cause))?
            };
            let logged = found.iter().filter_map(|log| Trailer::logged(log.topics(), &log.data().data));
            trailers.extend(logged.map(|(_, occurrence, trailer)| (occurrence, Arc::new(trailer))));
        }
        Ok(trailers.contains_key(&execution))
    }

    async fn block_at(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        let Some(number) = self.chains.first_after(pin, seconds).await?.checked_sub(1) else { return Ok(None) };
        let block = block::by_number(self.chains.endpoint(pin.chain_id)?, number).await;
        let block = block.map_err(|cause| self.chains.record_failure(cause))?;
        Ok(Some(Pin { number, hash: block.hash, ..pin }))
    }

    async fn block_time(&self, pin: Pin, number: u64) -> Result<u64, Unknown> {
        self.chains.timestamp(pin.chain_id, number).await
    }

    async fn logs(
        &self,
        workflow: &Arc<Workflow>,
        (_, event): (u8, &EventFilter),
        (from, pin): (Position, Pin),
        _: usize,
    ) -> Result<Vec<Event>, Unknown> {
        let rpc = self.chains.endpoint(pin.chain_id)?;
        let network = self.chains.network;
        let late = workflow.options.as_ref().map_or(0, |options| options.late_hours * 3_600);
        let wait = workflow.wait(network.rpc.chain(), pin.chain_id).seconds;
        let horizon = network.block.timestamp.saturating_sub(late + wait + EXPIRED_SECONDS);
        let head = self.chains.head(pin.chain_id)?.number;
        let found = trigger_logs::Search { network, rpc, event, head, horizon }.since(from.block).await;
        if found.from > from.block {
            self.chains.lacks_events.store(true, Ordering::Relaxed);
            if let Some(cause) = found.failure {
                self.chains.record_failure(cause);
            }
        }
        let events = found.logs.iter().map(|log| holding::as_event(pin.chain_id, log));
        Ok(events.filter(|event| Position::from_event(event) >= from && event.block_number <= pin.number).collect())
    }

    async fn answer(&self, condition: &Condition, block: Pin) -> Result<Bytes, Unknown> {
        let request = Request::call(condition.target, &condition.data, block.hash);
        match self.chains.endpoint(block.chain_id)?.ask_for(request).await {
            Err(RpcError::Reverted(_)) => Ok(Bytes::new()),
            answer => answer.map_err(|cause| self.chains.record_failure(cause)),
        }
    }

    async fn is_final(&self, chain: u64, number: u64) -> bool {
        let Ok(rpc) = self.chains.endpoint(chain) else { return false };
        let finalized = nodes::finalized(rpc).await;
        self.chains.lacks_finality.fetch_or(finalized.is_err(), Ordering::Relaxed);
        finalized.is_ok_and(|finalized| finalized >= number)
    }

    fn draws_ages(&self) -> bool {
        false
    }
}
