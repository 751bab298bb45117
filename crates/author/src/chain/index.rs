//! Finds an account's publications, also if the endpoint has lost some of the registry's logs.
//!
//! The log reader verifies only recent blocks, and a pruned node may answer `[]` for older ones. Ids are consecutive,
//! so the logs of evenly spaced ids reveal such gaps. The workflows in a gap are read from the registry's state.
//! If the endpoint refuses to search all blocks at once, the state is [scanned](registry_scan) instead.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError, SolEvent};
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::registry::WorkflowRegistry::{
    Workflow, WorkflowPublished, countCall, isCancelledCall, workflowOfCall,
};
use ditto_chain::{LogFilter, Request, Rpc, RpcError};
use ditto_protocol::task::WorkflowId;
use futures::FutureExt;
use serde_json::value::RawValue;

use crate::chain::block::Block;
use crate::chain::cache::{self, Key};
use crate::chain::logs::logs;
use crate::chain::network::Network;
use crate::chain::pruning::REMEDY;
use crate::chain::registry_scan;

/// Maximum number of requests for the registry's events: enough for a year of Ethereum's blocks.
pub(crate) const MAX_REQUESTS: usize = 1_000;
/// Ids whose logs are checked. Their events have about 300 kB together.
const SAMPLES: u64 = 128;
/// Most workflows that are read from the state, at one call each.
const MAX_RECOVERED: u64 = 20_000;

#[derive(Default)]
struct Events {
    /// Each with its block.
    by_id: BTreeMap<WorkflowId, (u64, Workflow)>,
    /// The first block that was searched.
    from: u64,
}

/// The account's publications, the oldest first. One without a log gets the earliest block that it can have.
pub(crate) async fn publications(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    account: Address,
) -> anyhow::Result<Vec<Publication>> {
    let blocks = || first_block..=block.number;
    let own = publication_logs(registry).any_topic().topic([account.into_word()]);
    let (count, at_once) =
        futures::join!(rpc.call(registry, &countCall {}, block.hash), events(rpc, &own, blocks(), 0));
    let count = count.context("the registry does not answer")?;
    if count == 0 {
        return Ok(Vec::new());
    }
    let Events { by_id: mut found, from } = match at_once {
        Ok(found) => found,
        // The endpoint does not search all blocks at once.
        Err(_) => match registry_scan::ids(rpc, registry, block.hash, account, count).await {
            Ok(ids) => {
                let (all, recent) =
                    futures::join!(read_ids(rpc, registry, block, first_block, &ids), events(rpc, &own, blocks(), 1));
                // The logs only add exact blocks.
                let recent = recent.unwrap_or_default().by_id;
                let dated = |one: Publication| Publication {
                    block: recent.get(&one.id).map_or(one.block, |(block, _)| *block),
                    ..one
                };
                return Ok(all?.into_iter().map(dated).collect());
            }
            // Paging through the logs reports its own error.
            Err(_) => events(rpc, &own, blocks(), MAX_REQUESTS).await?,
        },
    };
    let samples = samples(count);
    let filter = publication_logs(registry).topic(samples.iter().copied().map(topic));
    let logged = Vec::from_iter(found.keys().copied());
    let (sampled, mut cancelled) = futures::try_join!(
        // Only the blocks of the first search: a sample from an earlier one would hide a gap.
        events(rpc, &filter, from..=block.number, MAX_REQUESTS),
        are_cancelled(rpc, registry, block, &logged)
    )?;
    let gaps = gaps(&samples, |id| sampled.by_id.contains_key(&id));
    found.extend(sampled.by_id);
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

/// The account's publications without their exact blocks. It searches logs only if the endpoint refuses the scan.
pub(crate) async fn from_state(network: &Network, account: Address) -> anyhow::Result<Vec<Publication>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let registry = contracts.registry;
    let scan = async {
        let count = rpc.call(registry, &countCall {}, block.hash).await?;
        let ids = registry_scan::ids(rpc, registry, block.hash, account, count).await?;
        read_ids(rpc, registry, block, *first_block, &ids).await
    };
    // If the scan fails, the search of logs follows, and reports its own error.
    let scan = scan.map(Result::ok);
    match cache::once(network, Key::Publications(account), Box::pin(scan)).await {
        Some(all) => Ok(all),
        None => Box::pin(publications(rpc, registry, block, *first_block, account)).await,
    }
}

/// Reads publications from the state. Each gets `first_block` as its block.
async fn read_ids(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    ids: &[WorkflowId],
) -> anyhow::Result<Vec<Publication>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let (workflows, cancelled) =
        futures::try_join!(workflows(rpc, registry, block, ids), are_cancelled(rpc, registry, block, ids))?;
    let publication = |((id, workflow), cancelled)| Publication { id, workflow, block: first_block, cancelled };
    Ok(ids.iter().copied().zip(workflows).zip(cancelled).map(publication).collect())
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

pub(crate) fn publication_logs(registry: Address) -> LogFilter {
    LogFilter::new([registry]).topic([WorkflowPublished::SIGNATURE_HASH])
}

async fn events(rpc: &Rpc, filter: &LogFilter, blocks: RangeInclusive<u64>, pages: usize) -> anyhow::Result<Events> {
    let (first, last) = blocks.into_inner();
    let found = match logs(rpc, filter, (first, last), pages).await {
        Err(error) if error.is_pruned() && pages > 0 => return Ok(Events { from: last + 1, ..Events::default() }),
        found => found.context("the endpoint does not return the registry's events")?,
    };
    let events = found.logs.iter().filter_map(|log| {
        let event = WorkflowPublished::decode_log(&log.inner).ok()?.data;
        Some((event.id, (log.block_number?, event.workflow)))
    });
    Ok(Events { by_id: events.collect(), from: found.from })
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

async fn are_cancelled(rpc: &Rpc, registry: Address, block: &Block, ids: &[WorkflowId]) -> anyhow::Result<Vec<bool>> {
    let request = |id: &WorkflowId| Request::call(registry, &isCancelledCall { id: *id }.abi_encode(), block.hash);
    rpc.ask_all(ids.iter().map(request).collect()).await.into_iter().map(decode::<isCancelledCall>).collect()
}

/// A publication of an account.
#[derive(Clone, Debug)]
pub(crate) struct Publication {
    pub id: WorkflowId,
    pub workflow: WorkflowRegistry::Workflow,
    /// The block that contains it.
    pub block: u64,
    /// Whether it has been cancelled.
    pub cancelled: bool,
}

/// The account's publications at the network's block, the oldest first.
pub(crate) async fn published(network: &Network, account: Address) -> anyhow::Result<Vec<Publication>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    publications(rpc, contracts.registry, block, *first_block, account).await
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
