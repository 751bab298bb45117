//! Finds the unfinished run that a manifest would continue if it were published.

use ditto_protocol::task::WorkflowId;

use crate::chain::block::Block;
use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::{nodes, versions};
use crate::dry_run::evaluation::Subject;
use crate::model::project::Project;

/// The published version's id, and the manifest's workflow with that run's handled keys and spending.
pub(super) async fn subject(project: &Project, block: Block) -> anyhow::Result<Option<(WorkflowId, Subject)>> {
    let manifest = &project.manifest;
    let Some(account) = manifest.account else { return Ok(None) };
    let Some(contracts) = manifest.contracts() else { return Ok(None) };
    if manifest.network.is_none() {
        return Ok(None);
    }
    let Some(rpc) = nodes::connect(manifest).await?.remove(&manifest.target_chain) else { return Ok(None) };
    let configured = manifest.registry_first_block;
    let first_block = ditto_chain::first_block(&rpc, &contracts, configured, (block.number, block.hash).into()).await;
    let network = Network {
        rpc,
        contracts,
        schedule: manifest.network,
        first_block: first_block.unwrap_or(configured),
        block,
        operator: None,
        chains: manifest.chains.clone(),
        account: Some(account),
        flags: String::new(),
    };
    let Some(found) = versions::current(&network, account, manifest.session_key(account)).await? else {
        return Ok(None);
    };
    let Some(subject) = Subject::unpublished(project, found.id, &block) else { return Ok(None) };
    let Some(chains) = Chains::open(&network, &found).await? else { return Ok(None) };
    if !subject.workflow.events().map(|(_, event)| event).eq(chains.workflow.events().map(|(_, event)| event)) {
        return Ok(None);
    }
    let chains = chains.with_sources(&[]).await.map_err(|cause| cause.context("a trigger's chain does not answer"))?;
    let continued = chains.owed().await?.map(|owed| Subject { owed, ..subject });
    Ok(continued.filter(|subject| subject.owed.has_begun()).map(|subject| (found.id, subject)))
}
