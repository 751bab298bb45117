//! Verifies the applied events against the contract's state at the pin, because an endpoint may leave out logs without
//! an error.
//!
//! Ids are consecutive, so `count` reveals every missing publication. No counter reveals a missing cancellation, so the
//! workflows are checked with `isCancelled` in rotation, a fixed number per sync. (`isActive` would also be false
//! outside a workflow's validity.) Both checks pause while headers prove that the registry has no new events.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::registry::WorkflowRegistry::{countCall, isCancelledCall};
use ditto_chain::{Answer, Batcher, Request, Rpc, RpcError, routine_calls, routine_read};
use ditto_protocol::task::WorkflowId;
use futures::future::{join, try_join_all};

use super::Registry;
use super::published::Change;

/// The number of workflows that one sync checks for cancellation. These calls and `count` are sent as routine reads.
pub(super) const SAMPLE: usize = 32;
/// The newest blocks, in which a missing publication is searched first. Most endpoints serve them in one page.
const RECENT_BLOCKS: u64 = 2_000;
/// Most blocks between two searches of the history for a missing publication.
const LONGEST_BACKOFF: u64 = 256;

/// The checks that are still due.
#[derive(Debug, Default)]
pub(super) struct Audit {
    /// Events were read since the last successful check.
    is_due: bool,
    /// Workflows that the rotation has yet to check.
    unchecked: usize,
    /// The last workflow that the rotation checked.
    cursor: WorkflowId,
    /// An unfinished search for missing publications.
    search: Option<Search>,
    /// The number of searches of the newest blocks so far.
    recent_searches: usize,
    /// The number of searches of the history so far.
    history_searches: usize,
    /// The history is not searched again before this pin.
    next_search: u64,
}

#[derive(Clone, Copy, Debug)]
struct Search {
    /// The next block to read.
    from: u64,
    /// Selects the endpoint: each search asks another one.
    turn: usize,
}

impl Audit {
    /// Records that the state depends on an answer that is not verified yet.
    pub(super) fn schedule(&mut self) {
        self.is_due = true;
    }
}

/// The number of workflows ever published in a registry, at a block. Zero before the registry's creation.
pub(super) async fn published_count(node: &Batcher, registry: Address, block: B256) -> Result<u64, RpcError> {
    read_count(node.rpc(), node.ask(Request::call(registry, &countCall {}.abi_encode(), block)).await)
}

fn read_count(rpc: &Rpc, answer: Answer) -> Result<u64, RpcError> {
    let shape = |cause: String| RpcError::shape(rpc.chain(), format!("the registry's `count`: {cause}"));
    let returned: Bytes = serde_json::from_str(answer?.get()).map_err(|error| shape(error.to_string()))?;
    if returned.is_empty() {
        return Ok(0);
    }
    countCall::abi_decode_returns(&returned).map_err(|error| shape(error.to_string()))
}

/// The contract's state at a pin, as far as one check needs it.
pub(super) struct Sample {
    ids: Vec<WorkflowId>,
    count: u64,
    has_cancelled: bool,
}

impl Sample {
    pub(super) async fn read(
        node: &Batcher,
        registry: Address,
        ids: Vec<WorkflowId>,
        pin: BlockNumHash,
    ) -> Result<Self, RpcError> {
        let counting = routine_read(node.rpc(), (registry, countCall {}.abi_encode().into()), pin.hash);
        let (count, has_cancelled) = join(counting, has_cancelled(node, registry, &ids, pin)).await;
        Ok(Self { ids, count: read_count(node.rpc(), count)?, has_cancelled: has_cancelled? })
    }
}

/// Whether the contract shows one of a sample's workflows as cancelled.
async fn has_cancelled(
    node: &Batcher,
    registry: Address,
    ids: &[WorkflowId],
    pin: BlockNumHash,
) -> Result<bool, RpcError> {
    let calls: Vec<isCancelledCall> = ids.iter().map(|id| isCancelledCall { id: *id }).collect();
    Ok(routine_calls(node.rpc(), registry, &calls, pin.hash).await?.contains(&true))
}

/// Those of these workflows that the contract shows as cancelled.
pub(super) async fn cancelled(
    node: &Batcher,
    registry: Address,
    ids: &[WorkflowId],
    pin: BlockNumHash,
) -> Result<Vec<WorkflowId>, RpcError> {
    let mut answers = Vec::with_capacity(ids.len());
    for chunk in ids.chunks(node.rpc().batch().max(SAMPLE)) {
        let calls: Vec<isCancelledCall> = chunk.iter().map(|id| isCancelledCall { id: *id }).collect();
        answers.extend(try_join_all(calls.iter().map(|call| node.call(registry, call, pin.hash, None))).await?);
    }
    Ok(ids.iter().zip(answers).filter_map(|(id, is_cancelled)| is_cancelled.then_some(*id)).collect())
}

impl Registry {
    /// The workflows that the next check covers.
    pub(super) fn next_sample(&self) -> Vec<WorkflowId> {
        let unchecked = if self.audit.is_due { self.published.len() } else { self.audit.unchecked };
        self.published.ids_after(self.audit.cursor).take(unchecked.min(SAMPLE)).collect()
    }

    /// Runs the checks that are due, and repairs the state. `early` was read together with the events.
    pub(super) async fn verify(
        &mut self,
        node: &Batcher,
        pin: BlockNumHash,
        early: Option<Sample>,
    ) -> Result<(), RpcError> {
        self.search(node.rpc(), pin).await?;
        if self.audit.is_due {
            self.audit.unchecked = self.published.len();
        }
        let ids = self.next_sample();
        let sample = match early {
            Some(early) if early.ids == ids => early,
            _ if self.audit.is_due => Sample::read(node, self.address, ids, pin).await?,
            _ => {
                let has_cancelled = has_cancelled(node, self.address, &ids, pin).await?;
                Sample { ids, count: self.published.count(), has_cancelled }
            }
        };
        self.match_count(node.rpc(), sample.count, pin).await?;
        if sample.has_cancelled {
            // One missing event suggests more, so check all workflows now.
            let all: Vec<WorkflowId> = self.published.ids_after(0).collect();
            let missed = cancelled(node, self.address, &all, pin).await?;
            tracing::warn!(workflows = missed.len(), "the endpoint's logs left out cancellations; applying them");
            for id in missed {
                self.apply(pin.number, Change::Cancelled(id), &Bytes::new());
            }
        }
        self.audit.is_due = false;
        self.audit.unchecked = self.audit.unchecked.saturating_sub(SAMPLE);
        self.audit.cursor = sample.ids.last().copied().unwrap_or(self.audit.cursor);
        Ok(())
    }

    /// Searches for missing publications: in the newest blocks, and then in all since the last known publication.
    async fn match_count(&mut self, rpc: &Rpc, count: u64, pin: BlockNumHash) -> Result<(), RpcError> {
        let page = RECENT_BLOCKS.min(rpc.limits().log_blocks);
        let oldest = self.published.last_published_in().max(self.first_block);
        let recent = oldest.max(pin.number.saturating_sub(page - 1));
        if self.published.count() < count {
            tracing::warn!(known = self.published.count(), count, "publications are missing from the logs; rereading");
            self.audit.recent_searches += 1;
            self.audit.search = Some(Search { from: recent, turn: self.audit.recent_searches });
            self.search(rpc, pin).await?;
        }
        if self.published.count() < count && oldest < recent && pin.number >= self.audit.next_search {
            // A gap may be permanent, so a long search is repeated less often.
            self.audit.next_search = pin.number + ((pin.number - oldest) / page).min(LONGEST_BACKOFF);
            self.audit.history_searches += 1;
            self.audit.search = Some(Search { from: oldest, turn: self.audit.history_searches });
            self.search(rpc, pin).await?;
        }
        let logged = self.published.count();
        let cause = match logged.cmp(&count) {
            std::cmp::Ordering::Equal => return Ok(()),
            std::cmp::Ordering::Less => format!(
                "the registry is incomplete: it has {count} workflows at block {}, but the logs are missing the \
                 publication of workflow {}. They may be late. If this persists: {}",
                pin.number,
                logged + 1,
                self.remedy()
            ),
            std::cmp::Ordering::Greater => {
                self.rewind(pin.number);
                format!("its logs show {logged} workflows, but the registry has {count} at block {}", pin.number)
            }
        };
        Err(RpcError::Shape { chain: rpc.chain(), cause })
    }

    /// Continues a search up to the pin. Events that are already applied change nothing.
    async fn search(&mut self, rpc: &Rpc, pin: BlockNumHash) -> Result<(), RpcError> {
        while let Some(Search { from, turn }) = self.audit.search.filter(|search| search.from <= pin.number) {
            rpc.rotate(pin.hash, turn);
            // The next sync continues with another endpoint if this one fails.
            self.audit.search = Some(Search { from, turn: turn + 1 });
            let last = self.apply_page(rpc, from, pin).await?;
            self.audit.search = Some(Search { from: last.number + 1, turn });
        }
        self.audit.search = None;
        Ok(())
    }
}
