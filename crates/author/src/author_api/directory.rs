//! Finds an address's accounts and vaults. No contract lists them, so the owners of all that have workflows are kept
//! here. Each visit continues the previous one's scan, and the index grows with the registry, not with the visitors.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use tokio::sync::Mutex;

use crate::chain::index;
use crate::chain::network::Network;
use crate::chain::owners;

/// Workflows or accounts that are read together.
const CHUNK: usize = 128;
/// The newest ids are read again, because a reorganisation can give them to other accounts.
const REREAD: u64 = 16;
/// How long one visit reads, well within its timeout.
const BUDGET: Duration = Duration::from_secs(6);
/// After this time, owners are read again: one chunk per visit, the oldest first.
const OWNERS_TTL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Directory(Mutex<Scanned>);

#[derive(Default)]
struct Scanned {
    /// The last workflow that was read.
    last: u64,
    contracts: BTreeMap<Address, Entry>,
}

#[derive(Default)]
struct Entry {
    owners: Vec<Address>,
    /// When the owners were read; `None` if they have not been yet.
    read: Option<Instant>,
}

impl Directory {
    /// The address itself, then the accounts and vaults that name it as an owner; and whether the search is complete.
    pub(crate) async fn find_owned(
        &self,
        network: &Network,
        owner: Address,
        vaults: &BTreeSet<Address>,
    ) -> anyhow::Result<(Vec<Address>, bool)> {
        let Network { rpc, contracts, block, .. } = network;
        let start = Instant::now();
        let mut scanned = self.0.lock().await;
        let mut count = rpc.call(contracts.registry, &countCall {}, block.hash).await?;
        let mut last = scanned.last.min(count).saturating_sub(REREAD);
        while last < count && start.elapsed() < BUDGET {
            let ids = Vec::from_iter((last + 1..=count).take(CHUNK));
            let workflows = index::workflows(rpc, contracts.registry, block, &ids).await?;
            if workflows.len() < ids.len() {
                count = last + workflows.len() as u64;
            }
            for workflow in workflows {
                scanned.contracts.entry(workflow.account).or_default();
                last += 1;
            }
            scanned.last = last;
        }
        for vault in vaults {
            scanned.contracts.entry(*vault).or_default();
        }
        for chunk in scanned.outdated().chunks(CHUNK) {
            if start.elapsed() >= BUDGET {
                break;
            }
            for (contract, owners) in chunk.iter().zip(owners::all(rpc, block.hash, chunk).await?) {
                scanned.contracts.insert(*contract, Entry { owners, read: Some(start) });
            }
        }
        let owned =
            scanned.contracts.iter().filter(|(contract, entry)| **contract != owner && entry.owners.contains(&owner));
        let is_complete = scanned.last >= count && scanned.contracts.values().all(|entry| entry.read.is_some());
        Ok(([owner].into_iter().chain(owned.map(|(contract, _)| *contract)).collect(), is_complete))
    }
}

impl Scanned {
    /// All contracts with unknown owners, and a chunk of those that were read longest ago.
    fn outdated(&self) -> Vec<Address> {
        let mut all: Vec<_> = self.contracts.iter().map(|(contract, entry)| (entry.read, *contract)).collect();
        all.retain(|(read, _)| read.is_none_or(|read| read.elapsed() >= OWNERS_TTL));
        all.sort_unstable();
        let unknown = all.partition_point(|(read, _)| read.is_none());
        all.into_iter().take(unknown + CHUNK).map(|(_, contract)| contract).collect()
    }
}
