//! Finds an account's publications, also if the endpoint has lost some of the registry's logs.
//!
//! The log reader verifies only recent blocks, and a pruned node may answer `[]` for older ones. Ids are consecutive,
//! so the logs of evenly spaced ids reveal such gaps. The workflows in a gap are read from the registry's state.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError, SolEvent};
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::registry::WorkflowRegistry::{
    Workflow, WorkflowPublished, countCall, isCancelledCall, workflowOfCall,
};
use ditto_chain::{Request, Rpc, RpcError};
use ditto_protocol::task::WorkflowId;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::chain::block::Block;
use crate::chain::logs::{Found, logs};
use crate::chain::network::Network;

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
pub(crate) async fn publications(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    account: Address,
) -> anyhow::Result<Vec<Publication>> {
    let count = rpc.call(registry, &countCall {}, block.hash).await.context("the registry does not answer")?;
    if count == 0 {
        return Ok(Vec::new());
    }
    let (samples, range) = (samples(count), (first_block, block.number));
    let topics: Vec<B256> = samples.iter().copied().map(topic).collect();
    let mut found = events(rpc, registry, json!([WorkflowPublished::SIGNATURE_HASH, topics]), range).await?;
    let gaps = gaps(&samples, |id| found.contains_key(&id));
    if count > SAMPLES {
        found.extend(
            events(rpc, registry, json!([WorkflowPublished::SIGNATURE_HASH, null, account.into_word()]), range).await?,
        );
    }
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
    let cancelled =
        call_all(rpc, registry, block, found.keys().map(|id| isCancelledCall { id: *id }).collect()).await?;
    Ok(found
        .into_iter()
        .zip(cancelled)
        .map(|((id, (block, workflow)), cancelled)| Publication { id, workflow, block, cancelled })
        .collect())
}

/// Searches for the event of one publication.
pub(crate) async fn publication_logs(network: &Network, id: WorkflowId, pages: usize) -> Result<Found, RpcError> {
    let filter =
        json!({ "address": network.contracts.registry, "topics": [WorkflowPublished::SIGNATURE_HASH, topic(id)] });
    logs(&network.rpc, &filter, (network.first_block, network.block.number), pages).await
}

/// Warns if the endpoint lacks the log of the network's first publication. Only logs show results and payments.
pub(crate) async fn pruning_warning(network: &Network) -> Option<String> {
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

async fn events(rpc: &Rpc, registry: Address, topics: Value, range: (u64, u64)) -> anyhow::Result<Events> {
    let found = match logs(rpc, &json!({ "address": registry, "topics": topics }), range, MAX_REQUESTS).await {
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
pub(crate) async fn workflows(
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

async fn call_all<C: SolCall>(rpc: &Rpc, to: Address, block: &Block, calls: Vec<C>) -> anyhow::Result<Vec<C::Return>> {
    let requests = calls.into_iter().map(|call| Request::call(to, &call.abi_encode(), block.hash)).collect();
    rpc.ask_all(requests).await.into_iter().map(decode::<C>).collect()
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
