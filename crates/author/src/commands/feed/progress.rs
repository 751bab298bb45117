//! Reads from the chain what the workflows of a feed have executed.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use anyhow::Context;
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::task::{Region, WorkflowId};
use ditto_workflow::feeds::Feed;
use ditto_workflow::registry::Workflow;

use crate::chain::executions::Operations;
use crate::chain::inspect::{self, WorkflowStatus};
use crate::chain::network::Network;
use crate::chain::{block, index, nodes, spent};
use crate::commands::feed::queue::{Progress, Triggered};
use crate::model::decoder::Decoder;

/// Publications that are read from the registry together.
const BATCH: usize = 128;

/// The workflows that a listener waits for. Anybody can publish one with its feed, so only named accounts count.
pub(super) struct Recipients {
    pub accounts: BTreeSet<Address>,
    /// Whether the manifest has a trigger for the feed.
    pub is_trigger: bool,
}

/// A successful operation.
struct Success {
    workflow: WorkflowId,
    /// The start of its slot.
    time: u64,
    is_part: bool,
}

impl Recipients {
    /// The progress since a Unix time, and the status of each of its workflows.
    pub(super) async fn read(
        &self,
        network: &Network,
        feed: Feed<'_>,
        since: u64,
    ) -> anyhow::Result<(Progress, Vec<WorkflowStatus>)> {
        let (pace, under_way) = network.pace().zip(network.under_way_seconds()).context("the slots are unknown")?;
        let now = network.block.timestamp;
        let finalized = nodes::finalized(&network.rpc).await.context("the endpoint names no finalized block")?;
        let finalized = block::timestamp(&network.rpc, finalized).await?.min(now);
        let mut progress = Progress {
            is_trigger: self.is_trigger,
            pin_lag: pace.pin_lag,
            expired: now.saturating_sub(under_way),
            settled: finalized.saturating_sub(under_way),
            ..Progress::default()
        };
        let mut statuses = Vec::new();
        for &account in &self.accounts {
            let mut versions = Vec::new();
            let mut current = Vec::new();
            for publication in index::from_state(network, account).await? {
                progress.newest = progress.newest.max(publication.id);
                let workflow = Workflow::new(publication.id, publication.workflow, 0);
                if !is_triggered(&workflow, feed) {
                    continue;
                }
                if !publication.cancelled {
                    current.push(inspect::one(network, publication.id, 1, &Decoder::default()).await?);
                }
                versions.push((workflow, publication.cancelled));
            }
            let mut successes = Vec::new();
            for (version, _) in &versions {
                successes.extend(read_successes(network, pace.schedule, version, since).await?);
            }
            current.retain(|status| !status.state.is_over());
            progress.workflows.extend(current.iter().map(|status| triggered(status, &versions, &successes)));
            progress.successes.extend(successes.iter().map(|success| success.time));
            progress.parts.extend(successes.iter().filter(|success| success.is_part).map(|success| success.time));
            statuses.extend(current);
        }
        Ok((progress, statuses))
    }

    /// The successes since a Unix time of all other accounts' workflows on the feed. This reads the whole registry.
    pub(super) async fn read_unnamed(&self, network: &Network, feed: Feed<'_>, since: u64) -> anyhow::Result<Vec<u64>> {
        let Network { rpc, contracts, block, .. } = network;
        let schedule = network.pace().context("the slots are unknown")?.schedule;
        let count =
            rpc.call(contracts.registry, &countCall {}, block.hash).await.context("the registry does not answer")?;
        let mut successes = Vec::new();
        for ids in Vec::from_iter(1..=count).chunks(BATCH) {
            for (&id, published) in ids.iter().zip(index::workflows(rpc, contracts.registry, block, ids).await?) {
                let workflow = Workflow::new(id, published, 0);
                if !self.accounts.contains(&workflow.account) && is_triggered(&workflow, feed) {
                    successes.extend(read_successes(network, schedule, &workflow, since).await?);
                }
            }
        }
        Ok(successes.iter().map(|success| success.time).collect())
    }
}

fn is_triggered(workflow: &Workflow, feed: Feed<'_>) -> bool {
    workflow.feed_triggers().any(|trigger| trigger.id() == feed.id())
}

/// `versions` are the account's publications that the feed triggers, each with whether it is cancelled.
fn triggered(status: &WorkflowStatus, versions: &[(Workflow, bool)], successes: &[Success]) -> Triggered {
    let workflow = status.found.for_operators();
    let lineage = [workflow.replaces(), &[workflow.id]].concat();
    let namesakes = versions.iter().filter(|(other, cancelled)| *cancelled && identity(other) == identity(&workflow));
    let all = Vec::from_iter(namesakes.map(|(other, _)| other.id).chain(lineage.iter().copied()));
    let times = |ids: &[WorkflowId]| {
        Vec::from_iter(successes.iter().filter(|success| ids.contains(&success.workflow)).map(|success| success.time))
    };
    Triggered {
        id: workflow.id,
        first: all.iter().copied().fold(workflow.id, WorkflowId::min),
        successes: times(&all),
        served: times(&lineage).into_iter().max(),
        is_running: status.unfinished.is_some() || status.may_be_unfinished,
    }
}

/// What stays the same if a workflow is cancelled and published again. Several workflows can share a session.
fn identity(workflow: &Workflow) -> (Address, Option<&String>) {
    (workflow.session_key, workflow.options.as_ref().ok().map(|options| &options.name))
}

/// Fails unless the result of every operation is known: a guess would lose a message, or repeat it.
async fn read_successes(
    network: &Network,
    schedule: SlotSchedule,
    version: &Workflow,
    since: u64,
) -> anyhow::Result<Vec<Success>> {
    let slot = |time: u64| schedule.slot_at_ms(time.saturating_mul(1_000)).unwrap_or_default();
    let last = slot(network.block.timestamp.saturating_add(network.block.rules.pin_lag)) + 1;
    let regions = [Region::Whole, Region::Parts, Region::Discards];
    let executed =
        spent::executed(&regions, network, version.account, version.id, slot(since).min(last)..=last).await?;
    let occurrences = Vec::from_iter(executed.iter().map(|(occurrence, _)| *occurrence));
    let results = Operations::read(network, version.account, &[occurrences], |outcome| outcome.failure.is_some()).await;
    let mut successes = Vec::new();
    for (occurrence, share) in executed {
        let succeeded = results.succeeded(schedule, occurrence, version.session_key);
        let succeeded = succeeded.ok_or_else(|| results.unknown_cause());
        if succeeded.with_context(|| format!("cannot tell whether a run of workflow {} succeeded", version.id))? {
            let time = schedule.start_seconds(occurrence.slot);
            successes.push(Success { workflow: version.id, time, is_part: share.leaves_events() });
        }
    }
    Ok(successes)
}
