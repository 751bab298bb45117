//! Answers the evaluator's questions about a published workflow from endpoints, without an operator's indexes.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{CursorRecorded, isSpentCall, recordsCursorsCall};
use ditto_chain::{Request, Rpc, RpcError};
use ditto_evaluator::internal::{AtSlot, Executed, Execution, History, Position, Trailer, Unknown};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, PinTimes};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Region, Share, WorkflowId};
use ditto_sandbox_api::Event;
use ditto_workflow::registry::triggers::{Condition, EventFilter};
use ditto_workflow::registry::{Publication, REVERTS, Workflow};
use futures::lock::Mutex;
use serde_json::json;

use crate::chain::block::{Block, time_of};
use crate::chain::executions::{self, Ended, Operations};
use crate::chain::logs::logs;
use crate::chain::network::Network;
use crate::chain::nodes::{self, RpcFlag};
use crate::chain::owners::optional;
use crate::chain::published::{self, Found};
use crate::chain::{holding, residence};
use crate::model::decoder::Decoder;

/// Most requests for one search of logs, if an endpoint does not return them at once.
const MAX_REQUESTS: usize = 64;
/// The number of latest operations whose results are read for a workflow with a `count`. Older ones count as successes.
const COUNTED: usize = 100;
/// The search for a trailer also covers this many earlier slots, because a list's other operations are needed next.
const EARLIER_TRAILERS: Slot = 256;

/// A serial workflow with the chains that it reads, at the network's block.
pub struct Chains<'a> {
    network: &'a Network,
    pub workflow: Arc<Workflow>,
    pub rules: NetworkConfig,
    /// The first slot whose pin shows the block.
    pub slot: Slot,
    /// The operations of all of its versions, oldest first.
    pub operations: Vec<(Occurrence, Share)>,
    endpoints: BTreeMap<u64, Arc<Rpc>>,
    pins: Vec<Pin>,
    modules: Mutex<Vec<Address>>,
    reverted: Mutex<Option<Operations>>,
    trailers: Mutex<BTreeMap<Occurrence, Arc<Trailer>>>,
    /// The first block after a time, by chain and time.
    blocks: Mutex<BTreeMap<(u64, u64), u64>>,
}

/// The chains as they were before a slot.
#[derive(Clone, Copy)]
pub struct Before<'a> {
    chains: &'a Chains<'a>,
    slot: Slot,
}

impl<'a> Chains<'a> {
    /// Reads a workflow's operations. `None` unless the network's slots are known, and its operations record cursors.
    pub async fn open(network: &'a Network, found: &Found) -> Result<Option<Self>, RpcError> {
        let Block { rules: known, number, hash, timestamp, .. } = network.block;
        let mut workflow = found.for_operators();
        let is_covered = known.edition.rules().cursors && workflow.is_serial(known.edition) && workflow.options.is_ok();
        let Some(rules) = network.schedule.filter(|_| is_covered).and_then(|schedule| known.network(schedule)) else {
            return Ok(None);
        };
        workflow.published_at = published::publication_time(network, found).await.unwrap_or_default();
        let earlier = workflow.replaces().iter().map(|id| published::as_publication(network, *id));
        workflow.predecessors = futures::future::try_join_all(earlier).await?;
        let chain = network.rpc.chain();
        let slot = rules.pin_times(chain, known.pin_lag).first_showing(timestamp);
        let mut operations = Vec::new();
        for version in workflow.predecessors.iter().chain([&workflow.publication()]) {
            let first = rules.schedule().slot_at_ms(version.published_at.saturating_mul(1_000)).unwrap_or_default();
            let regions = [Region::Whole, Region::Parts, Region::Discards];
            operations
                .extend(executions::executed(&regions, network, workflow.account, version.id, (first, slot)).await?);
        }
        operations.sort_unstable_by_key(|(occurrence, _)| occurrence.slot);
        Ok(Some(Self {
            network,
            workflow: Arc::new(workflow),
            rules,
            slot,
            operations,
            endpoints: [(chain, network.rpc.clone())].into(),
            pins: vec![Pin { chain_id: chain, number, hash }],
            modules: Mutex::default(),
            reverted: Mutex::default(),
            trailers: Mutex::default(),
            blocks: Mutex::default(),
        }))
    }

    /// Adds the other chains that the workflow's triggers read. `None` if one has no endpoint that answers.
    pub async fn with_sources(mut self, flags: &[RpcFlag]) -> Option<Self> {
        for chain in self.workflow.clone().chains() {
            if self.endpoints.contains_key(&chain) {
                continue;
            }
            let rpc = nodes::of_chain(&self.network.chains, flags, chain)?;
            let block = nodes::block(&rpc, nodes::At::Time(self.network.block.timestamp)).await.ok()?;
            self.pins.push(Pin { chain_id: chain, number: block.number, hash: block.hash });
            self.endpoints.insert(chain, rpc);
        }
        self.pins.sort_unstable_by_key(|pin| pin.chain_id);
        Some(self)
    }

    /// The rules in the present slot.
    pub fn now(&self) -> AtSlot<'_, Before<'_>> {
        let mut now = self.before(self.slot);
        now.history.slot = Slot::MAX;
        now
    }

    /// The rules in an earlier slot. Its pins are the present ones.
    pub fn before(&self, slot: Slot) -> AtSlot<'_, Before<'_>> {
        let history = Before { chains: self, slot };
        AtSlot { history, network: &self.rules, slot, edition: self.rules.edition(slot), pins: &self.pins }
    }

    /// The time of an event, in Unix seconds.
    pub async fn time_of(&self, event: &Event) -> Option<u64> {
        time_of(self.endpoints.get(&event.chain_id)?, event.block_number).await
    }

    async fn modules(&self) -> Result<Vec<Address>, Unknown> {
        let mut modules = self.modules.lock().await;
        if modules.is_empty() {
            *modules = residence::modules(self.network).await?;
        }
        Ok(modules.clone())
    }

    fn endpoint(&self, chain: u64) -> Result<&Rpc, Unknown> {
        self.endpoints.get(&chain).map(Arc::as_ref).ok_or(Unknown)
    }

    async fn first_after(&self, pin: Pin, seconds: u64) -> Result<u64, Unknown> {
        let mut blocks = self.blocks.lock().await;
        if let Some(known) = blocks.get(&(pin.chain_id, seconds)) {
            return Ok(*known);
        }
        let found = nodes::first_after(self.endpoint(pin.chain_id)?, seconds, pin.number + 1).await.or(Err(Unknown))?;
        blocks.insert((pin.chain_id, seconds), found);
        Ok(found)
    }

    fn of_version(&self, id: WorkflowId) -> impl Iterator<Item = &(Occurrence, Share)> {
        self.operations.iter().filter(move |(occurrence, _)| occurrence.workflow == id)
    }
}

impl History for Before<'_> {
    fn pin_times(&self, chain: u64) -> PinTimes<'_> {
        let network = self.chains.network;
        let configured = network.chains.get(&chain).filter(|_| chain != network.rpc.chain());
        self.chains.rules.pin_times(chain, configured.map_or(network.block.rules.pin_lag, |of| of.pin_lag_seconds))
    }

    async fn logs_trailers(&self) -> Result<bool, Unknown> {
        let Network { rpc, contracts, block, .. } = self.chains.network;
        let answer = optional(rpc.call(contracts.validator_module, &recordsCursorsCall {}, block.hash).await);
        Ok(answer.or(Err(Unknown))?.is_some())
    }

    async fn executions(&self, of: Publication) -> Result<Executed, Unknown> {
        let mut executed = Executed::default();
        for (occurrence, share) in self.chains.of_version(of.id).filter(|(occurrence, _)| occurrence.slot < self.slot) {
            executed.push(Execution { slot: occurrence.slot, share: *share, success: None });
        }
        Ok(executed)
    }

    async fn succeeded(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let Chains { network, workflow, rules, operations, .. } = self.chains;
        let mut cached = self.chains.reverted.lock().await;
        if cached.is_none() {
            let has_count = workflow.limit().is_some_and(|limit| limit.count != 0);
            let latest = operations.len().saturating_sub(if has_count { COUNTED } else { 2 * REVERTS });
            let since =
                rules.schedule().start_seconds(operations.get(latest).map_or(execution.slot, |(first, _)| first.slot));
            let times =
                Vec::from_iter(operations[latest..].iter().map(|(one, _)| rules.schedule().start_seconds(one.slot)));
            let read =
                Operations::selected(network, account, (since, &times), |outcome| outcome.failure.is_some()).await;
            *cached = Some(read.or(Err(Unknown))?);
        }
        let reverted = cached.as_ref().ok_or(Unknown)?;
        Ok(reverted.ending(rules.schedule(), execution, workflow.session_key, &Decoder::default()).ended
            != Ended::Reverted)
    }

    async fn is_inherited(&self, account: Address, execution: Occurrence, share: Share) -> Result<bool, Unknown> {
        let Network { rpc, block, .. } = self.chains.network;
        let Some(&module) = self.chains.modules().await?.get(1) else { return Ok(false) };
        let number = (U256::from(execution.workflow) << 64) | U256::from(share.code(execution.slot));
        rpc.call(module, &isSpentCall { account, sessionNonce: number }, block.hash).await.or(Err(Unknown))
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
            let from = self.chains.first_after(pin, earliest).await?;
            let end = self.chains.first_after(pin, rules.valid_until(rules.last_attempt(execution.slot))).await?;
            let topics = [CursorRecorded::SIGNATURE_HASH, account.into_word()];
            let filter = json!({ "address": self.chains.modules().await?, "topics": topics });
            let found =
                logs(&network.rpc, &filter, (from, end.saturating_sub(1)), MAX_REQUESTS).await.or(Err(Unknown))?;
            let logged = found.logs.iter().filter_map(|log| Trailer::logged(log.topics(), &log.data().data));
            trailers.extend(logged.map(|(_, occurrence, trailer)| (occurrence, Arc::new(trailer))));
        }
        Ok(trailers.contains_key(&execution))
    }

    async fn block_at(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        let Some(number) = self.chains.first_after(pin, seconds).await?.checked_sub(1) else { return Ok(None) };
        let block = self.chains.endpoint(pin.chain_id)?.log_anchor(number).await.or(Err(Unknown))?;
        Ok(Some(Pin { number, hash: block.hash, ..pin }))
    }

    async fn block_time(&self, pin: Pin, number: u64) -> Result<u64, Unknown> {
        time_of(self.chains.endpoint(pin.chain_id)?, number).await.ok_or(Unknown)
    }

    async fn logs(
        &self,
        _: &Arc<Workflow>,
        (_, event): (u8, &EventFilter),
        (from, pin): (Position, Pin),
        _: usize,
    ) -> Result<Vec<Event>, Unknown> {
        let rpc = self.chains.endpoint(pin.chain_id)?;
        let found =
            logs(rpc, &holding::filter(event), (from.block, pin.number), MAX_REQUESTS).await.or(Err(Unknown))?;
        if found.from > from.block {
            return Err(Unknown);
        }
        let events = found.logs.iter().map(|log| holding::as_event(pin.chain_id, log));
        Ok(events.filter(|event| Position::of(event) >= from).collect())
    }

    async fn answer(&self, condition: &Condition, block: Pin) -> Result<Bytes, Unknown> {
        let request = Request::call(condition.target, &condition.data, block.hash);
        match self.chains.endpoint(block.chain_id)?.ask_for(request).await {
            Err(RpcError::Reverted(_)) => Ok(Bytes::new()),
            answer => answer.or(Err(Unknown)),
        }
    }

    async fn is_final(&self, chain: u64, number: u64) -> bool {
        let Ok(rpc) = self.chains.endpoint(chain) else { return false };
        nodes::finalized(rpc).await.is_ok_and(|finalized| finalized >= number)
    }

    fn draws_ages(&self) -> bool {
        false
    }
}
