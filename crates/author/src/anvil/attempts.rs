//! A test's memory of earlier attempts, in place of the operators' records.

use alloy::primitives::{B256, U256, keccak256};
use ditto_chain::{LATEST, RpcError};
use ditto_evaluator::Evaluation;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use serde_json::json;

use super::deployment::DEPLOYER;
use super::node::Anvil;
use crate::chain::block::Block;
use crate::chain::feeds::FeedFlags;
use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::published;
use crate::dry_run::first_attempt::{Attempts, EarlierRun};
use crate::dry_run::notes::Notes;
use crate::dry_run::simulation::actual::DueRun;
use crate::dry_run::{ScriptRunner, attempt};

/// Keeps each workflow's last closed due time in the deployer's storage, so that snapshots cover it.
pub(super) struct AnvilAttempts<'a> {
    pub anvil: &'a Anvil,
    pub notes: &'a Notes,
}

impl AnvilAttempts<'_> {
    /// Records that the present slot has found nothing to do for a due time. It also ends that slot, because a later
    /// event in it would have the same due time.
    pub(super) async fn close(&self, chains: &Chains<'_>, due_slot: Slot) -> Result<(), RpcError> {
        // Zero means that there is no record.
        let value = B256::from(U256::from(due_slot + 1));
        self.anvil.tell("anvil_setStorageAt", json!([DEPLOYER, storage_key(chains.workflow.id), value])).await?;
        self.anvil.advance_to(chains.rules.schedule().start_seconds(chains.slot)).await?;
        self.anvil.mine().await?;
        Ok(())
    }
}

impl Attempts for AnvilAttempts<'_> {
    const CLOCK_JUMPS: bool = true;

    async fn last_empty(&self, workflow: WorkflowId) -> anyhow::Result<Option<Slot>> {
        let value: U256 = self.anvil.rpc.storage(DEPLOYER, storage_key(workflow), LATEST).await?;
        Ok(Slot::try_from(value)?.checked_sub(1))
    }

    async fn is_empty(&self, run: EarlierRun<'_>) -> anyhow::Result<bool> {
        let EarlierRun { version, slot, block, owed } = run;
        let found = version.found;
        let present = version.chains.network;
        // An edit may have replaced the version that was due.
        let project = attempt::project(present, found, &published::code(present, found).await?)?;
        let network = Network { block: Block { rules: present.block.rules, ..block }, ..present.clone() };
        let feeds = FeedFlags::default();
        let due = DueRun { project: &project, network: &network, found, slot, owed, feeds: &feeds };
        let evaluated = Box::pin(due.evaluate::<ScriptRunner>(self.notes)).await?;
        Ok(matches!(evaluated.evaluation, Evaluation::Nothing))
    }
}

fn storage_key(workflow: WorkflowId) -> U256 {
    keccak256(workflow.to_be_bytes()).into()
}
