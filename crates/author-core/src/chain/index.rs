//! Finds an account's publications, also if the endpoint has lost some of the registry's logs.
//!
//! The log reader verifies only recent blocks, and a pruned node may answer `[]` for older ones. Ids are consecutive,
//! so the logs of evenly spaced ids reveal such gaps. The workflows in a gap are read from the registry's state.
//! If the endpoint refuses to search all blocks at once, the state is [scanned](registry_scan) instead.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError, SolEvent};
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::registry::WorkflowRegistry::{
    Workflow, WorkflowPublished, countCall, isCancelledCall, workflowOfCall,
};
use ditto_chain::bindings::validator_module::DittoValidatorModule::enabledAtCall;
use ditto_chain::{Request, Rpc, RpcError};
use ditto_protocol::task::WorkflowId;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::chain::block::Block;
use crate::chain::logs::{Found, logs};
use crate::chain::network::Network;
use crate::chain::{block_search, registry_scan};

/// Maximum number of requests for the registry's events: enough for a year of Ethereum's blocks.
pub(crate) const MAX_REQUESTS: usize = 1_000;
/// Ids whose logs are checked. Their events have about 300 kB together.
const SAMPLES: u64 = 128;
/// Most workflows that are read from the state, at one call each.
const MAX_RECOVERED: u64 = 20_000;

const REMEDY: &str =
    "Use an endpoint that keeps receipts back to the registry's creation, and check `registry_first_block`";

/// Publications by id, each with its block.
type Events = BTreeMap<WorkflowId, (u64, Workflow)>;

/// The account's publications, the oldest first. One without a log gets the earliest block that it can have.
pub async fn publications(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    account: Address,
) -> anyhow::Result<Vec<Publication>> {
    let range = (first_block, block.number);
    let own = json!([WorkflowPublished::SIGNATURE_HASH, null, account.into_word()]);
    let (count, at_once) =
        futures::join!(rpc.call(registry, &countCall {}, block.hash), events(rpc, registry, &own, range, 0));
    let count = count.context("the registry does not answer")?;
    if count == 0 {
        return Ok(Vec::new());
    }
    let mut found = match at_once {
        Ok(found) => found,
        Err(_) => match registry_scan::ids(rpc, registry, block.hash, account, count).await {
            Some(ids) => return of_ids(rpc, registry, block, first_block, (&ids, &own)).await,
            None => events(rpc, registry, &own, range, MAX_REQUESTS).await?,
        },
    };
    let samples = samples(count);
    let topics = json!([WorkflowPublished::SIGNATURE_HASH, Vec::from_iter(samples.iter().copied().map(topic))]);
    let logged = Vec::from_iter(found.keys().copied());
    let (sampled, mut cancelled) = futures::try_join!(
        events(rpc, registry, &topics, range, MAX_REQUESTS),
        are_cancelled(rpc, registry, block, &logged)
    )?;
    let gaps = gaps(&samples, |id| sampled.contains_key(&id));
    found.extend(sampled);
    let missing: u64 = gaps.iter().map(|gap| gap.end - gap.start).sum();
    ensure!(
        missing <= MAX_RECOVERED,
        "the endpoint's logs lack up to {missing} of the registry's {count} workflows. {REMEDY}"
    );
    let mut missing: Vec<WorkflowId> = gaps.into_iter().flatten().filter(|id| !found.contains_key(id)).collect();
    missing.sort_unstable();
    for ids in missing.chunks(SAMPLES as usize) {
        let workflows = workflows(rpc, registry, block, ids).await?;
        for (id, workflow) in ids.iter().zip(workflows).filter(|(_, workflow)| workflow.account == account) {
            let earliest = found.range(..id).next_back().map_or(first_block, |(_, (block, _))| *block);
            found.insert(*id, (earliest, workflow));
        }
    }
    found.retain(|_, (_, workflow)| workflow.account == account);
    if !found.keys().eq(&logged) {
        cancelled = are_cancelled(rpc, registry, block, &Vec::from_iter(found.keys().copied())).await?;
    }
    Ok(found
        .into_iter()
        .zip(cancelled)
        .map(|((id, (block, workflow)), cancelled)| Publication { id, workflow, block, cancelled })
        .collect())
}

/// Reads publications from the state. Only the recent ones get their exact block, from the logs with these topics.
async fn of_ids(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    (ids, topics): (&[WorkflowId], &Value),
) -> anyhow::Result<Vec<Publication>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let (workflows, cancelled, recent) = futures::join!(
        workflows(rpc, registry, block, ids),
        are_cancelled(rpc, registry, block, ids),
        events(rpc, registry, topics, newest_page(rpc, block, first_block), 0)
    );
    let recent = recent.unwrap_or_default();
    let publication = |((id, workflow), cancelled)| Publication {
        id,
        workflow,
        block: recent.get(&id).map_or(first_block, |(block, _)| *block),
        cancelled,
    };
    Ok(ids.iter().copied().zip(workflows?).zip(cancelled?).map(publication).collect())
}

fn newest_page(rpc: &Rpc, block: &Block, first_block: u64) -> (u64, u64) {
    ((block.number + 1).saturating_sub(rpc.limits().log_blocks).max(first_block), block.number)
}

/// Searches for the event of one publication: in all blocks, or else where the state points, or else in the newest `pages`.
pub(crate) async fn publication_logs(network: &Network, id: WorkflowId, pages: usize) -> Result<Found, RpcError> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let filter = json!({ "address": contracts.registry, "topics": [WorkflowPublished::SIGNATURE_HASH, topic(id)] });
    let all = (*first_block, block.number);
    if let Ok(found) = logs(rpc, &filter, all, 0).await {
        return Ok(found);
    }
    for hint in [Hint::Recent, Hint::Session, Hint::Count] {
        let Some(from) = Box::pin(hint.first_block(network, id)).await else { continue };
        let to = block.number.min(from + rpc.limits().log_blocks - 1);
        if let Ok(found) = logs(rpc, &filter, (from, to), 0).await
            && !found.logs.is_empty()
        {
            return Ok(found);
        }
    }
    logs(rpc, &filter, all, pages).await
}

/// Ways to guess the page of logs that has a publication.
#[derive(Clone, Copy)]
enum Hint {
    Recent,
    /// A first version is published when its session opens.
    Session,
    /// An endpoint that keeps old state shows when the registry's count reached the id.
    Count,
}

impl Hint {
    async fn first_block(self, network: &Network, id: WorkflowId) -> Option<u64> {
        let Network { rpc, contracts, block, first_block, .. } = network;
        match self {
            Self::Recent => Some(newest_page(rpc, block, *first_block).0),
            Self::Session => {
                let workflow = rpc.call(contracts.registry, &workflowOfCall { id }, block.hash).await.ok()?;
                let request = enabledAtCall { account: workflow.account, sessionKey: workflow.sessionKey };
                let opened = rpc.call(contracts.validator_module, &request, block.hash).await.ok()?;
                Some(block_search::near(network, opened.saturating_to::<u64>().checked_sub(1)?).await)
            }
            Self::Count => {
                let call = json!({ "to": contracts.registry, "data": Bytes::from(countCall::SELECTOR) });
                let mut low = *first_block;
                let mut high = block.number;
                while high.saturating_sub(low) >= rpc.limits().log_blocks.max(2) {
                    let middle = low.midpoint(high);
                    let count = rpc.ask(Request::new("eth_call", &json!([call, format!("{middle:#x}")]))).await;
                    if decode::<countCall>(count).is_ok_and(|count| count >= id) {
                        high = middle;
                    } else {
                        low = middle;
                    }
                }
                Some(low)
            }
        }
    }
}

/// Warns if the endpoint lacks the log of the network's first publication. Only logs show results and payments.
pub async fn pruning_warning(network: &Network) -> Option<String> {
    /// This check must not slow down commands on endpoints that return logs only in small pages.
    const PAGES: usize = 16;
    let count = network.rpc.call(network.contracts.registry, &countCall {}, network.block.hash).await.ok()?;
    let is_pruned = count > 0
        && match publication_logs(network, 1, PAGES).await {
            Ok(found) => found.logs.is_empty() && found.from <= network.first_block,
            Err(error) => error.is_pruned(),
        };
    is_pruned.then(|| {
        format!(
            "the endpoint has pruned old logs, so earlier results, payments and accounts may be missing here. {REMEDY}"
        )
    })
}

fn topic(id: WorkflowId) -> B256 {
    U256::from(id).into()
}

/// Evenly spaced ids from the first to the last; all of them in a small registry.
fn samples(count: u64) -> Vec<WorkflowId> {
    (1..count).step_by(count.div_ceil(SAMPLES) as usize).chain([count]).collect()
}

/// The ids around samples without a log, up to the neighbouring samples. The ranges do not overlap.
fn gaps(samples: &[WorkflowId], has_log: impl Fn(WorkflowId) -> bool) -> Vec<Range<WorkflowId>> {
    let between =
        samples.windows(2).filter(|pair| !has_log(pair[0]) || !has_log(pair[1])).map(|pair| pair[0] + 1..pair[1]);
    between.chain(samples.iter().filter(|id| !has_log(**id)).map(|id| *id..id.saturating_add(1))).collect()
}

async fn events(
    rpc: &Rpc,
    registry: Address,
    topics: &Value,
    range: (u64, u64),
    pages: usize,
) -> anyhow::Result<Events> {
    let found = match logs(rpc, &json!({ "address": registry, "topics": topics }), range, pages).await {
        Err(error) if error.is_pruned() => Vec::new(),
        found => found.context("the endpoint does not return the registry's events")?.logs,
    };
    let events = found.iter().filter_map(|log| {
        let event = WorkflowPublished::decode_log(&log.inner).ok()?.data;
        Some((event.id, (log.block_number?, event.workflow)))
    });
    Ok(events.collect())
}

/// The workflows with these ascending ids, up to the first that the registry does not know. A node that is adding a
/// block may have counted that block's workflows too.
pub async fn workflows(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    ids: &[WorkflowId],
) -> anyhow::Result<Vec<Workflow>> {
    let request = |id: &WorkflowId| Request::call(registry, &workflowOfCall { id: *id }.abi_encode(), block.hash);
    let answers = rpc.ask_all(ids.iter().map(request).collect()).await.into_iter();
    let unknown = WorkflowRegistry::UnknownWorkflow::SELECTOR;
    let is_unknown = |error: &RpcError| matches!(error, RpcError::Reverted(data) if data.starts_with(&unknown));
    answers.take_while(|answer| !answer.as_ref().is_err_and(is_unknown)).map(decode::<workflowOfCall>).collect()
}

fn decode<C: SolCall>(answer: Result<impl std::ops::Deref<Target = RawValue>, RpcError>) -> anyhow::Result<C::Return> {
    Ok(C::abi_decode_returns(&serde_json::from_str::<Bytes>(answer?.get())?)?)
}

async fn are_cancelled(rpc: &Rpc, registry: Address, block: &Block, ids: &[WorkflowId]) -> anyhow::Result<Vec<bool>> {
    let request = |id: &WorkflowId| Request::call(registry, &isCancelledCall { id: *id }.abi_encode(), block.hash);
    rpc.ask_all(ids.iter().map(request).collect()).await.into_iter().map(decode::<isCancelledCall>).collect()
}

/// A publication of an account.
#[derive(Clone, Debug)]
pub struct Publication {
    pub id: WorkflowId,
    pub workflow: WorkflowRegistry::Workflow,
    /// The block that contains it.
    pub block: u64,
    /// Whether it has been cancelled.
    pub cancelled: bool,
}

/// The account's publications, the oldest first.
///
/// # Errors
/// When the endpoint does not return the registry's events.
pub async fn published(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    account: Address,
) -> anyhow::Result<Vec<Publication>> {
    publications(rpc, registry, block, first_block, account).await
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn every_pruned_or_late_id_is_in_one_gap(count in 1_u64..2_000, pruned in 0_u64..2_000, late in 0_u64..9) {
            let has_log = |id: u64| id > pruned && id + late <= count;
            let found = gaps(&samples(count), has_log);
            for id in (1..=count).filter(|id| !has_log(*id)) {
                assert_eq!(found.iter().filter(|gap| gap.contains(&id)).count(), 1);
            }
            assert!(gaps(&samples(count), |_| true).is_empty());
        }
    }
}
