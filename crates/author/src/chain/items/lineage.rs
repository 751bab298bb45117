//! Finds all versions of a workflow. Each names only its latest predecessors, so the search continues from those.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use anyhow::{Context, ensure};
use ditto_chain::RpcError;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowCancelled;
use ditto_chain::bindings::validator_module::DittoValidatorModule::SessionRevoked;
use ditto_evaluator::{Key, Unknown};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_sandbox_api::Call;
use ditto_workflow::curated::Follow;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;
use futures::{StreamExt, TryStreamExt, stream};

use super::deadlines::{Version, is_due_by_clock, leaves_items_to_owner};
use crate::chain::following::content;
use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::read_error::ReadError;
use crate::chain::{index, logs, publication_time, recent, spent};
use crate::model::payments::script;

/// A daily edit for five years. Each version takes several requests.
const MAX_VERSIONS: usize = 2_000;
/// Pages that are searched for a cancellation: three months of Ethereum at the usual 10,000 blocks.
const PAGES: usize = 64;
/// The number of versions that are read at the same time.
const CONCURRENCY: usize = 128;

/// The calls of a sheet's rows.
pub(super) type Sheet = BTreeMap<Key, Vec<Call>>;

#[derive(Debug, Default)]
pub(super) struct Lineage {
    pub versions: BTreeMap<WorkflowId, Workflow>,
    /// The latest version, unless it is cancelled.
    pub current: Option<WorkflowId>,
    /// Oldest first.
    pub operations: Vec<(Occurrence, Share)>,
    /// The versions that may return a list, and whose missed due times only the owner can pay. [`Self::read_lists`] finds them.
    pub with_lists: BTreeSet<WorkflowId>,
}

impl Lineage {
    /// Reads the later versions, and the earlier ones until they have more than this many runs.
    pub(super) async fn read(network: &Network, found: &Registered, runs: usize) -> anyhow::Result<Self> {
        let account = found.workflow.account;
        let mut lineage = Self { current: (!found.cancelled).then_some(found.id), ..Self::default() };
        lineage.versions.insert(found.id, found.for_operators());
        if found.cancelled {
            for one in index::from_state(network, account).await? {
                let later = Workflow::new(one.id, one.workflow, 0);
                if later.replaces().iter().any(|id| lineage.versions.contains_key(id)) {
                    lineage.current = (!one.cancelled).then_some(one.id);
                    lineage.versions.insert(one.id, later);
                }
            }
        }
        let mut seen = BTreeSet::from_iter(lineage.versions.keys().copied());
        loop {
            ensure!(seen.len() <= MAX_VERSIONS, "the workflow has more than {MAX_VERSIONS} versions");
            let ids = Vec::from_iter(lineage.versions.keys().copied());
            let mut earlier = Vec::from_iter(lineage.versions.values().flat_map(Workflow::replaces).copied());
            earlier.retain(|id| seen.insert(*id));
            earlier.sort_unstable();
            let (operations, read) = futures::join!(
                operations_of_runs(network, account, &ids, runs),
                index::workflows(&network.rpc, network.contracts.registry, &network.block, &earlier),
            );
            lineage.operations = operations?;
            if earlier.is_empty() || beginnings(&lineage.operations).len() > runs {
                return Ok(lineage);
            }
            let own = earlier.into_iter().zip(read?).filter(|(_, workflow)| workflow.account == account);
            lineage.versions.extend(own.map(|(id, workflow)| (id, Workflow::new(id, workflow, 0))));
        }
    }

    /// When a version was replaced or cancelled, in Unix seconds.
    pub(super) async fn end(&self, network: &Network, id: WorkflowId) -> Result<Option<u64>, ReadError> {
        if self.current == Some(id) {
            return Ok(None);
        }
        // A takeover shows that one transaction cancelled it and published the next.
        let next = self.versions.values().find(|later| later.replaces().contains(&id));
        if let Some(next) = next.filter(|next| next.takeover().is_some()) {
            return publication_time::exact(network, next.id).await.map(Some);
        }
        let filter = logs::workflow_events(network, WorkflowCancelled::SIGNATURE_HASH, id);
        let log = logs::last(network, &filter, network.block.number, PAGES).await?.ok_or(ReadError::MissingLog)?;
        recent::time_of_log(&network.rpc, &log).await.map(Some)
    }

    /// The versions from `oldest` on that have deadlines. Events have their own expiry.
    pub(super) async fn read_dated_versions(
        &self,
        network: &Network,
        found: &Registered,
        pace: &Pace,
        oldest: WorkflowId,
    ) -> anyhow::Result<Vec<Version>> {
        let dated = self.versions.range(oldest..).filter(|(_, workflow)| !workflow.has_events());
        let reads = Vec::from_iter(dated.map(|(_, workflow)| self.read_version(network, found, pace, workflow)));
        stream::iter(reads).buffered(CONCURRENCY).try_collect().await
    }

    async fn read_version(
        &self,
        network: &Network,
        found: &Registered,
        pace: &Pace,
        workflow: &Workflow,
    ) -> anyhow::Result<Version> {
        let id = workflow.id;
        let mut owes_until = Slot::MAX;
        let has_due_times = is_due_by_clock(workflow) || self.with_lists.contains(&id);
        if has_due_times && self.current == Some(id) {
            owes_until = session_end(network, found).await?.map_or(Slot::MAX, |end| pace.slot_from(end));
        }
        if has_due_times && workflow.has_count() {
            owes_until = owes_until.min(last_counted(network, id).await?);
        }
        let (published_at, end) = futures::join!(publication_time::exact(network, id), self.end(network, id));
        // A time that cannot be read gives the affected runs `Stage::Unknown`.
        Ok(Version {
            workflow: Workflow { published_at: published_at.unwrap_or_default(), ..workflow.clone() },
            end: end.or(Err(Unknown)),
            owes_until,
            has_due_times,
        })
    }

    /// Reads the code of the versions from `oldest` on, and returns the sheets of those that pay one.
    pub(super) async fn read_lists(
        &mut self,
        network: &Network,
        oldest: WorkflowId,
    ) -> anyhow::Result<BTreeMap<WorkflowId, Sheet>> {
        let mut sheets = BTreeMap::new();
        let Network { rpc, contracts, block, .. } = network;
        let hashes = self.versions.range(oldest..).map(|(_, version)| version.code_hash);
        let reads = Vec::from_iter(hashes.map(|hash| content(rpc, contracts.registry, block, hash)));
        let codes: Vec<_> = stream::iter(reads).buffered(CONCURRENCY).try_collect().await?;
        for ((id, version), code) in self.versions.range(oldest..).zip(codes) {
            sheets.extend(sheet(&code).map(|sheet| (*id, sheet)));
            if leaves_items_to_owner(version) && (script::may_return_list(&code) || Follow::read(&code).is_some()) {
                self.with_lists.insert(*id);
            }
        }
        Ok(sheets)
    }
}

/// The operations of these versions, oldest first: those of more than this many runs, or else all.
async fn operations_of_runs(
    network: &Network,
    account: Address,
    versions: &[WorkflowId],
    runs: usize,
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
    let spent = spent::latest_operations(network, account, versions).await?;
    if spent.complete_from == 0 || beginnings(spent.without_gaps()).len() > runs.saturating_add(1) {
        return Ok(spent.without_gaps().to_vec());
    }
    spent::all_operations(network, account, versions).await
}

/// When the session ends or was revoked, in Unix seconds.
async fn session_end(network: &Network, found: &Registered) -> anyhow::Result<Option<u64>> {
    if let Some(session) = &found.session {
        return Ok(Some(session.validUntil.to()).filter(|end| *end != 0));
    }
    let workflow = &found.workflow;
    let module = network.contracts.validator_module;
    let filter =
        logs::session_events(&[module], &[SessionRevoked::SIGNATURE_HASH], workflow.account, workflow.sessionKey);
    let unknown = "the endpoint does not show when the session was revoked";
    let log = logs::last(network, &filter, network.block.number, PAGES).await?.context(unknown)?;
    recent::time_of_log(&network.rpc, &log).await.map(Some).context(unknown)
}

/// The slot in which a version used up its `count`, if it has.
async fn last_counted(network: &Network, id: WorkflowId) -> anyhow::Result<Slot> {
    let found = published::read(network, id).await?;
    let Some(chains) = Chains::open(network, &found).await? else { return Ok(0) };
    let past = chains.past().await.map_err(|_| chains.unknown_cause());
    let past = past.context("the endpoint does not show the results of the last runs")?;
    Ok(if past.is_used_up(&chains.workflow) { past.success.unwrap_or_default() } else { Slot::MAX })
}

fn sheet(code: &[u8]) -> Option<Sheet> {
    let sheet = script::read(code)?;
    Some(sheet.rows.iter().map(|row| (row.key.clone(), vec![row.call(sheet.token)])).collect())
}

/// Where a run stands after one of its operations.
#[derive(Clone, Copy, PartialEq)]
enum RunState {
    Ended,
    /// It continues, and has only skipped so far.
    Uncounted,
    /// It continues, and one of its operations has counted towards the limit.
    Counted,
}

/// The slots of the operations that do not continue an earlier one. A revert may look like such a beginning.
pub(crate) fn beginnings(operations: &[(Occurrence, Share)]) -> Vec<Slot> {
    let mut beginnings = Vec::new();
    let mut run = RunState::Ended;
    for (occurrence, share) in operations {
        // Only one operation of a run counts towards its limit.
        if run == RunState::Ended || (run == RunState::Counted && share.makes_calls()) {
            beginnings.push(occurrence.slot);
        }
        run = if !share.leaves_events() {
            RunState::Ended
        } else if share.makes_calls() || run == RunState::Counted {
            RunState::Counted
        } else {
            RunState::Uncounted
        };
    }
    beginnings
}
