//! Finds the EntryPoint's logs of known operations, for endpoints that search only a few blocks at a time.
//!
//! An operation executes shortly after its slot's pin. So the pages follow the operations, and skip the time between.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_chain::{LogFilter, OutcomeDecoder, RpcError, page_blocks};
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::nonce_keys;

use crate::chain::block::timestamp;
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::{block_search, logs, residence};

/// Most pages for one workflow: two or three for each of the hundred operations that a view may need.
const MAX_PAGES: usize = 256;
/// Blocks within which an operation executes: 400 seconds on the fastest chains, several times its validity.
const EXECUTION_BLOCKS: u64 = 2_000;

pub(super) struct OperationLogs {
    /// The account's logs in the pages that were read, oldest first.
    pub logs: Vec<Log>,
    /// Why the search ended before it had found all operations, if it did.
    pub failure: Option<ReadError>,
}

pub(super) fn filter(network: &Network, account: Address) -> LogFilter {
    LogFilter::new([network.contracts.entry_point])
        .topic(OutcomeDecoder::EVENTS)
        .any_topic()
        .topic([account.into_word()])
}

/// The EntryPoint's last event for each of an account's operations.
pub(crate) fn results(entry_point: Address, account: Address) -> LogFilter {
    LogFilter::new([entry_point]).topic([UserOperationEvent::SIGNATURE_HASH]).any_topic().topic([account.into_word()])
}

/// The records of an account's runs.
pub(super) fn trailers(modules: &[Address], account: Address) -> LogFilter {
    LogFilter::new(modules.to_vec()).topic([CursorRecorded::SIGNATURE_HASH]).topic([account.into_word()])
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
    let failure = Box::pin(search.find_all(operations)).await.err();
    OperationLogs { logs: search.logs.into_values().flatten().collect(), failure }
}

struct Search<'a> {
    network: &'a Network,
    filter: LogFilter,
    /// By block, because pages may overlap.
    logs: BTreeMap<Option<u64>, Vec<Log>>,
    /// The operations from this block on are found.
    reached: u64,
    pages_left: usize,
}

impl Search<'_> {
    async fn find_all(&mut self, operations: &[Occurrence]) -> Result<(), ReadError> {
        let network = self.network;
        let pace = network.pace().ok_or(ReadError::UnknownSlots)?;
        let mut reached_time = u64::MAX;
        for (index, operation) in operations.iter().enumerate().rev() {
            let pinned = pace.schedule.start_seconds(operation.slot).saturating_sub(pace.pin_lag);
            if reached_time <= pinned {
                continue;
            }
            let from = block_search::after(network, pinned).await?;
            let page = page_blocks(&network.rpc);
            // If operations are frequent, a whole page backwards has many of them. If it fails, the search
            // forwards still finds this one.
            if index > 0 && self.reached.saturating_sub(page) < from && self.read_backwards(page).await.is_ok() {
                reached_time = timestamp(&network.rpc, self.reached).await?;
            }
            if from < self.reached {
                self.read_forwards(from, *operation).await?;
                self.reached = from;
            }
        }
        Ok(())
    }

    async fn read_backwards(&mut self, blocks: u64) -> Result<(), ReadError> {
        self.count_page()?;
        let last = self.reached.checked_sub(1).ok_or(ReadError::MissingLog)?;
        let range = self.reached.saturating_sub(blocks)..=last;
        let found = logs::cached(self.network, &self.filter, range, 1).await?;
        self.add(&found.logs);
        self.reached = found.from;
        Ok(())
    }

    /// Reads pages until one has an operation in the occurrence's lane.
    async fn read_forwards(&mut self, mut from: u64, occurrence: Occurrence) -> Result<(), ReadError> {
        let modules = residence::modules(self.network).await?;
        let keys = Vec::from_iter(modules.into_iter().flat_map(|module| keys(module, occurrence)));
        let last = self.network.block.number.min(from + EXECUTION_BLOCKS - 1);
        while from <= last {
            self.count_page()?;
            let page = logs::first_page(self.network, &self.filter, from..=last).await?;
            self.add(&page.logs);
            let mut events = page.logs.iter().filter_map(|log| UserOperationEvent::decode_log_data(log.data()).ok());
            if events.any(|event| keys.contains(&(event.nonce >> 64))) {
                return Ok(());
            }
            from = page.to + 1;
        }
        Err(ReadError::MissingLog)
    }

    fn count_page(&mut self) -> Result<(), ReadError> {
        self.pages_left = self.pages_left.checked_sub(1).ok_or(ReadError::TooManyRequests)?;
        Ok(())
    }

    fn add(&mut self, logs: &[Log]) {
        let blocks = logs.chunk_by(|one, other| one.block_number == other.block_number);
        self.logs.extend(blocks.map(|logs| (logs[0].block_number, logs.to_vec())));
    }
}

impl OperationLogs {
    /// The logs of another filter in the same blocks.
    pub(super) async fn in_same_blocks(&self, network: &Network, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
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
