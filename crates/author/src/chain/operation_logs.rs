//! Finds the EntryPoint's logs of known operations, for endpoints that search only a few blocks at a time.
//!
//! An operation executes shortly after its slot's pin. So the pages follow the operations, and skip the time between.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::OutcomeDecoder;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::internal::page_blocks;
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::nonce_keys;
use serde_json::{Value, json};

use crate::chain::block::time_of;
use crate::chain::network::Network;
use crate::chain::{block_search, logs, residence};

/// Most pages for one workflow: two or three for each of the hundred operations that a view may need.
const MAX_PAGES: usize = 256;
/// Blocks within which an operation executes: 400 seconds on the fastest chains, several times its validity.
const EXECUTION_BLOCKS: u64 = 2_000;

pub(super) struct OperationLogs {
    /// The account's logs in the pages that were read, oldest first.
    pub logs: Vec<Log>,
    /// If an operation was not found, the block from which all were.
    pub searched_from: Option<u64>,
}

pub(super) fn filter(network: &Network, account: Address) -> Value {
    json!({ "address": network.contracts.entry_point, "topics": [OutcomeDecoder::EVENTS, null, account.into_word()] })
}

/// The nonce keys that an occurrence's operation may have.
pub(super) fn keys(module: Address, occurrence: Occurrence) -> impl Iterator<Item = U256> {
    [occurrence.workflow_lane(), occurrence.lane()].into_iter().flat_map(move |lane| nonce_keys(module, lane))
}

/// Searches for one workflow's operations, which are given oldest first. It begins with the newest.
pub(super) async fn find(network: &Network, account: Address, operations: &[Occurrence]) -> OperationLogs {
    let mut search = Search {
        network,
        filter: filter(network, account),
        logs: BTreeMap::new(),
        reached: network.block.number + 1,
        pages_left: MAX_PAGES,
    };
    let is_complete = Box::pin(search.all(operations)).await.is_some();
    OperationLogs {
        logs: search.logs.into_values().flatten().collect(),
        searched_from: (!is_complete).then_some(search.reached),
    }
}

struct Search<'a> {
    network: &'a Network,
    filter: Value,
    /// By block, because pages may overlap.
    logs: BTreeMap<Option<u64>, Vec<Log>>,
    /// The operations from this block on are found.
    reached: u64,
    pages_left: usize,
}

impl Search<'_> {
    async fn all(&mut self, operations: &[Occurrence]) -> Option<()> {
        let network = self.network;
        let pace = network.pace()?;
        let mut reached_time = u64::MAX;
        for (index, operation) in operations.iter().enumerate().rev() {
            let pinned = pace.schedule.start_seconds(operation.slot).saturating_sub(pace.pin_lag);
            if reached_time <= pinned {
                continue;
            }
            let from = block_search::after(network, pinned).await?;
            let page = page_blocks(&network.rpc);
            // If operations are frequent, a whole page backwards has many of them.
            if index > 0 && self.reached.saturating_sub(page) < from && self.backwards(page).await.is_some() {
                reached_time = time_of(&network.rpc, self.reached).await?;
            }
            if from < self.reached {
                self.forwards(from, *operation).await?;
                self.reached = from;
            }
        }
        Some(())
    }

    async fn backwards(&mut self, blocks: u64) -> Option<()> {
        self.pages_left = self.pages_left.checked_sub(1)?;
        let range = self.reached.saturating_sub(blocks)..=self.reached.checked_sub(1)?;
        let found = logs::cached(self.network, &self.filter, range, 1).await.ok()?;
        self.add(&found.logs);
        self.reached = found.from;
        Some(())
    }

    /// Reads pages until one has an operation in the occurrence's lane.
    async fn forwards(&mut self, mut from: u64, occurrence: Occurrence) -> Option<()> {
        let modules = residence::modules(self.network).await.ok()?;
        let keys = Vec::from_iter(modules.into_iter().flat_map(|module| keys(module, occurrence)));
        let last = self.network.block.number.min(from + EXECUTION_BLOCKS - 1);
        while from <= last {
            self.pages_left = self.pages_left.checked_sub(1)?;
            let page = logs::first_page(self.network, &self.filter, from..=last).await.ok()?;
            self.add(&page.logs);
            let mut events = page.logs.iter().filter_map(|log| UserOperationEvent::decode_log_data(log.data()).ok());
            if events.any(|event| keys.contains(&(event.nonce >> 64))) {
                return Some(());
            }
            from = page.to + 1;
        }
        None
    }

    fn add(&mut self, logs: &[Log]) {
        let blocks = logs.chunk_by(|one, other| one.block_number == other.block_number);
        self.logs.extend(blocks.map(|logs| (logs[0].block_number, logs.to_vec())));
    }
}

impl OperationLogs {
    /// The logs of another filter in the same blocks.
    pub(super) async fn beside(&self, network: &Network, filter: &Value) -> Result<Vec<Log>, ditto_chain::RpcError> {
        let blocks = Vec::from_iter(self.logs.iter().filter_map(|log| log.block_number));
        let mut rest = &blocks[..];
        let mut found = Vec::new();
        while let (Some(first), Some(last)) = (rest.first(), rest.last()) {
            let page = logs::first_page(network, filter, *first..=*last).await?;
            found.extend_from_slice(&page.logs);
            rest = &rest[rest.partition_point(|block| *block <= page.to)..];
        }
        Ok(found)
    }
}
