//! Follows the registry: reads its events up to a slot's pin, and fetches each code once.
//!
//! Publications carry their block's time: a workflow is due in a slot only if it was in the registry at that slot's
//! pin, no matter when the operator learned of it.
//!
//! Events are read in ranges of blocks, by number. For such a range, an endpoint that lags returns only the events
//! that it has, without an error, and one on another fork returns other events. So each range is requested together
//! with its last block and with the last block read before, in one batch to one endpoint. Where headers that are known
//! anyway show that the next blocks have no event, nothing is requested. An applied range stays,
//! even if the next one fails. If an endpoint refuses a range because it contains too much, the range is split:
//! anybody can fill one.

pub mod declared;
pub mod due_slots;
pub mod options;
mod published;
mod running;
pub mod triggers;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, keccak256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Batcher, LogFilter, Request, Rpc, RpcError};
use ditto_protocol::proposal::Pin;
use ditto_runtime::stage::Deadline;
use futures::StreamExt;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

pub use declared::{DeclaredError, declared_calls};
pub use published::Workflow;
use published::{Change, Published};
pub use running::Code;
pub use triggers::{PublishedTrigger, Trigger, TriggerError};

/// Number of consecutive reverted operations after which a workflow is suspended until it is published again. Each
/// costs its account gas. One is not enough, because for example a swap that came too late may succeed the next
/// time.
pub const REVERTS: usize = 5;
/// Rewinds per sync before it fails: to the oldest checkpoint, and to the beginning.
const REWINDS: u32 = 2;
/// Codes fetched per request. They are large: a full batch would time out.
const CODES: usize = 8;

/// The events that change the set of published workflows.
const EVENTS: [B256; 2] =
    [WorkflowRegistry::WorkflowPublished::SIGNATURE_HASH, WorkflowRegistry::WorkflowCancelled::SIGNATURE_HASH];

/// The state of following the registry.
pub struct Registry {
    address: Address,
    first_block: u64,
    /// Blocks to request at once: reduced when an endpoint refuses a range, increased after a success, and never
    /// more than [`RpcLimits::log_blocks`](ditto_chain::RpcLimits::log_blocks).
    range: u64,
    published: Published,
    codes: HashMap<B256, Arc<[u8]>>,
    /// The code last in force for workflows that follow a curator, by their own code hash.
    followed: HashMap<B256, B256>,
}

/// Why code cannot be fetched.
#[derive(Clone, Debug, thiserror::Error)]
pub enum CodeError {
    #[error(transparent)]
    Rpc(#[from] RpcError),
    /// The endpoint returned other bytes than were published.
    #[error("the node gave code with hash {found} for {expected}")]
    Hash {
        /// The requested hash.
        expected: B256,
        /// The hash of the returned bytes.
        found: B256,
    },
    /// The endpoint did not answer in time.
    #[error("the code did not come in time")]
    Late,
}

#[derive(Deserialize)]
struct Block {
    #[serde(with = "alloy::serde::quantity")]
    timestamp: u64,
    hash: B256,
}

impl Registry {
    /// The registry at this address, created in or after `first_block`.
    #[must_use]
    pub fn new(address: Address, first_block: u64) -> Self {
        Self {
            address,
            first_block,
            range: u64::MAX,
            published: Published::default(),
            codes: HashMap::new(),
            followed: HashMap::new(),
        }
    }

    /// The workflows that are published and not cancelled at the synced block.
    pub fn workflows(&self) -> impl Iterator<Item = &Arc<Workflow>> {
        self.published.workflows()
    }

    /// Updates the workflows to the state at a pin, forwards or backwards. The first sync may take long:
    /// `on_the_way` receives the progress as a block number while more than one request is left.
    ///
    /// # Errors
    /// When no endpoint answers or has the pin; the state keeps its progress.
    pub async fn sync(&mut self, node: &Batcher, pin: Pin, on_progress: impl Fn(u64)) -> Result<(), RpcError> {
        let mut rewinds = 0;
        loop {
            let synced = self.published.synced();
            let from = synced.map_or(self.first_block, |(number, _)| number + 1);
            let done = synced.map_or(from > pin.number, |synced| synced == (pin.number, pin.hash));
            if done {
                return Ok(());
            }
            if from <= pin.number
                && (self.is_quiet(node, from, pin).await? || self.read_on(node.rpc(), from, pin).await?)
            {
                let is_far = |(to, _): &(u64, B256)| pin.number.saturating_sub(*to) > node.rpc().limits().log_blocks;
                if let Some((to, _)) = self.published.synced().filter(is_far) {
                    on_progress(to);
                }
                continue;
            }
            if rewinds == REWINDS {
                return Err(shape(node.rpc(), "it does not keep to one chain".into()));
            }
            rewinds += 1;
            let synced = synced.map(|(number, _)| number);
            match self.published.rewind(pin.number) {
                Some(to) => {
                    tracing::info!(synced, to, "the chain was reorganised; rereading from an earlier block")
                }
                None => {
                    tracing::warn!(
                        synced,
                        "the chain was reorganised deeper than the oldest checkpoint; rereading everything"
                    )
                }
            }
        }
    }

    /// Whether the blocks up to the pin continue those read before, and have no event. Then they count as read.
    async fn is_quiet(&mut self, node: &Batcher, from: u64, pin: Pin) -> Result<bool, RpcError> {
        let anchor = BlockNumHash { number: pin.number, hash: pin.hash };
        let synced = self.published.synced().map(|(number, hash)| BlockNumHash { number, hash });
        if synced.and_then(|synced| node.rpc().descends(anchor, synced)) != Some(true) {
            return Ok(false);
        }
        let filter = LogFilter { address: vec![self.address], topics: vec![EVENTS.to_vec()], from, to: pin.number };
        let quiet = node.logs(anchor, &filter).await?.is_empty();
        if quiet {
            self.published.reached(pin.number, pin.hash);
        }
        Ok(quiet)
    }

    /// Applies the next range, as long as the endpoint allows; `false` when the last block read before is no longer
    /// in the chain.
    async fn read_on(&mut self, rpc: &Rpc, from: u64, pin: Pin) -> Result<bool, RpcError> {
        loop {
            let range = self.range.min(rpc.limits().log_blocks);
            let to = pin.number.min(from.saturating_add(range - 1));
            let error = match self.read(rpc, from, to, pin).await {
                Ok(read) => {
                    self.range = range.saturating_mul(2);
                    return Ok(read);
                }
                Err(error) => error,
            };
            // Nodes limit blocks, logs and bytes, each with its own message. A range that takes too long just times
            // out, so the next request is smaller.
            let refused = matches!(error, RpcError::Node { .. } | RpcError::TooLarge { .. });
            if refused || matches!(error, RpcError::Transport { .. }) {
                self.range = (to - from).div_ceil(2).max(1);
            }
            if !refused || to == from {
                return Err(error);
            }
        }
    }

    /// Applies a range; `false` as in [`Self::read_on`].
    async fn read(&mut self, rpc: &Rpc, from: u64, to: u64, pin: Pin) -> Result<bool, RpcError> {
        let synced = self.published.synced();
        // The range's last block comes first: an endpoint that has it also has the logs of the range.
        let mut requests = vec![block(to), self.logs(from, to)];
        requests.extend(synced.map(|(number, _)| block(number)));
        let mut answers = rpc.ask_all(requests).await.into_iter();
        let mut answer = || answers.next().unwrap_or_else(|| Err(shape(rpc, "an answer is missing".into())));

        let lags = |number: u64| shape(rpc, format!("it does not have block {number} yet"));
        let last = decode::<Option<Block>>(rpc, &answer()?)?.ok_or_else(|| lags(to))?;
        let logs = decode::<Vec<Log>>(rpc, &answer()?)?;
        if let Some((number, hash)) = synced {
            let found = decode::<Option<Block>>(rpc, &answer()?)?.ok_or_else(|| lags(number))?;
            if found.hash != hash {
                return Ok(false);
            }
        }
        if to == pin.number && last.hash != pin.hash {
            return Err(shape(rpc, format!("its block {to} is {}, the pin is {}", last.hash, pin.hash)));
        }
        let times = block_times(rpc, &logs).await?;
        let mut changes = Vec::with_capacity(logs.len());
        for log in &logs {
            let (number, hash) = log.block_number.zip(log.block_hash).ok_or_else(|| outside(rpc, from, to))?;
            if log.removed || !(from..=to).contains(&number) || (number == to && hash != last.hash) {
                return Err(outside(rpc, from, to));
            }
            let time = reported_time(log).or_else(|| times.get(&hash).copied()).ok_or_else(|| lags(number))?;
            changes.extend(Change::read(log, time).map(|change| (number, change)));
        }
        for (number, change) in changes {
            if let Change::Published(workflow) = &change
                && let Err(error) = &workflow.triggers
            {
                tracing::warn!(workflow = workflow.id, %error, "a published workflow can never be due");
            }
            self.published.apply(number, change);
        }
        self.published.reached(to, last.hash);
        Ok(true)
    }

    fn logs(&self, from: u64, to: u64) -> Request {
        let filter = serde_json::json!({
            "address": self.address,
            "fromBlock": format!("0x{from:x}"),
            "toBlock": format!("0x{to:x}"),
            "topics": [EVENTS],
        });
        Request::new("eth_getLogs", &serde_json::json!([filter]))
    }

    /// The code of these hashes, each fetched once and checked. A code that cannot be fetched, or not before
    /// `until`, is an error of that code alone.
    pub async fn codes(
        &mut self,
        node: &Batcher,
        hashes: HashSet<B256>,
        block: B256,
        until: Deadline,
    ) -> HashMap<B256, Result<Arc<[u8]>, CodeError>> {
        let (known, missing): (Vec<_>, Vec<_>) = hashes.into_iter().partition(|hash| self.codes.contains_key(hash));
        let address = self.address;
        let fetched: Vec<_> = futures::stream::iter(missing)
            .map(|hash| async move {
                // After the deadline, do not load the endpoint, which must answer the next slot's requests.
                if until.expired() {
                    return (hash, Err(CodeError::Late));
                }
                let code = until.within(fetch(node, address, hash, block)).await;
                (hash, code.unwrap_or(Err(CodeError::Late)))
            })
            .buffer_unordered(CODES)
            .collect()
            .await;
        self.codes.extend(fetched.iter().filter_map(|(hash, code)| Some((*hash, code.as_ref().ok()?.clone()))));
        let known = known.into_iter().filter_map(|hash| Some((hash, Ok(self.codes.get(&hash)?.clone()))));
        known.chain(fetched).collect()
    }

    /// Drops code that no published workflow uses.
    pub fn forget_unused_code(&mut self) {
        let mut used: HashSet<_> = self.published.workflows().map(|workflow| workflow.code_hash).collect();
        self.followed.retain(|hash, _| used.contains(hash));
        used.extend(self.followed.values());
        self.codes.retain(|hash, _| used.contains(hash));
    }
}

async fn fetch(node: &Batcher, registry: Address, hash: B256, block: B256) -> Result<Arc<[u8]>, CodeError> {
    let call = WorkflowRegistry::codeOfCall { codeHash: hash };
    let bytes = node.call(registry, &call, block, None).await?;
    let found = keccak256(&bytes);
    if found != hash {
        return Err(CodeError::Hash { expected: hash, found });
    }
    Ok(bytes.to_vec().into())
}

/// Fetches the block times of logs that have none.
async fn block_times(rpc: &Rpc, logs: &[Log]) -> Result<HashMap<B256, u64>, RpcError> {
    let unknown: HashSet<B256> =
        logs.iter().filter(|log| reported_time(log).is_none()).filter_map(|log| log.block_hash).collect();
    if unknown.is_empty() {
        return Ok(HashMap::new());
    }
    let request = |hash: &B256| Request::new("eth_getBlockByHash", &serde_json::json!([hash, false]));
    let answers = rpc.ask_all(unknown.iter().map(request).collect()).await;
    let times = answers.into_iter().map(|answer| decode::<Option<Block>>(rpc, &answer?));
    let times = times.collect::<Result<Vec<_>, RpcError>>()?;
    Ok(times.into_iter().flatten().map(|block| (block.hash, block.timestamp)).collect())
}

/// The time of a log's block, if the node provides it. Some nodes return 0 for an unknown time.
fn reported_time(log: &Log) -> Option<u64> {
    log.block_timestamp.filter(|time| *time > 0)
}

fn block(number: u64) -> Request {
    Request::new("eth_getBlockByNumber", &serde_json::json!([format!("0x{number:x}"), false]))
}

fn decode<T: DeserializeOwned>(rpc: &Rpc, answer: &RawValue) -> Result<T, RpcError> {
    serde_json::from_str(answer.get()).map_err(|error| shape(rpc, error.to_string()))
}

fn outside(rpc: &Rpc, from: u64, to: u64) -> RpcError {
    shape(rpc, format!("a log of blocks {from} to {to} is of another block, or removed"))
}

fn shape(rpc: &Rpc, cause: String) -> RpcError {
    RpcError::Shape { chain: rpc.chain(), cause }
}

#[cfg(test)]
mod tests;
