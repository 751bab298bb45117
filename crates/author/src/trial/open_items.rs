//! Names the items that a run left open. The chain has only their number, so the script makes its list again.

use ditto_evaluator::internal::{History, Owed, Progress};
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::Event;

use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Found};
use crate::chain::versions;
use crate::trial::attempt;

/// A list that was not finished.
#[derive(Debug)]
pub(super) struct OpenList {
    /// The last operation that handled some of its items.
    pub last: Occurrence,
    /// The events for which the script returned it.
    pub events: Vec<Event>,
    pub open: u64,
}

pub(super) struct OpenItems {
    pub keys: Vec<String>,
    /// Whether the script read the present state, because the endpoint lacks that of the run.
    pub is_from_present: bool,
}

/// The keys with which the workflow's current version would begin a run now. `None` if its script cannot run.
pub(crate) async fn present_keys(network: &Network, found: &Found) -> Option<Vec<String>> {
    let current = versions::current(network, found.workflow.account, found.workflow.sessionKey).await.ok()?;
    let version = current.as_ref().unwrap_or(found);
    let code = published::code(network, version).await.ok()?;
    let tried = attempt::of_owed(network, version, &code, &[], None, None).await.ok()?;
    matches!(tried.attempt.outcome, "calls" | "nothing_to_do").then_some(tried.keys)
}

impl OpenList {
    /// `None` unless the script returns as many open items as the chain has recorded.
    pub(super) async fn items(&self, network: &Network, chains: &Chains<'_>, nodes: &[RpcFlag]) -> Option<OpenItems> {
        let progress = self.progress(chains).await?;
        let owed = Owed { logs: self.events[..].into(), progress: Some(progress.into()), ..Owed::default() };
        // An edit may have changed the list since.
        let version = published::read(network, self.last.workflow).await.ok()?;
        let code = published::code(network, &version).await.ok()?;
        for slot in [Some(self.last.slot), None] {
            let tried = attempt::of_owed(network, &version, &code, nodes, slot, Some(owed.clone())).await;
            if let Some(tried) = tried.ok().filter(|tried| tried.keys.len() as u64 == self.open) {
                return Some(OpenItems { keys: tried.keys, is_from_present: slot.is_none() });
            }
        }
        None
    }

    async fn progress(&self, chains: &Chains<'_>) -> Option<Progress> {
        let mut progress = Progress::default();
        let mut next = Some(self.last);
        while let Some(operation) = next {
            let trailer = chains.now().history.trailer(chains.workflow.account, operation).await.ok()?;
            let part = trailer.part.as_ref()?;
            progress.handled.extend(part.keys().cloned());
            next = part.previous.filter(|previous| previous.slot < operation.slot);
        }
        Some(progress)
    }
}
