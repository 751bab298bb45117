//! Starts reads as early as their arguments are known, so that each phase of a command takes one round trip.
//!
//! The client keeps the answers, and the code that needs them reads one thing after another without waiting. Errors are
//! ignored here, because that code meets them again.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::announcedAtCall;
use ditto_chain::bindings::hook::DittoHook::moduleCall;
use ditto_chain::bindings::obls::OBLS::{setOfCall, settleSecondsCall};
use ditto_chain::bindings::registry::WorkflowRegistry::{self, codeOfCall, workflowOfCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{dailyBudgetsCall, predecessorCall};
use ditto_chain::{ContractsConfig, Request, Rpc, at};
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::MAX_REPLACES;

use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::permissions::Permissions;
use crate::chain::published::Registered;
use crate::chain::residence::Residence;
use crate::chain::session_id::SessionId;
use crate::chain::wallet::Wallet;
use crate::chain::{index, publication_time, published, simulator, spent};
use crate::model::decoder::Decoder;
use crate::model::erc20::{balanceOfCall, transferCall};

/// Most earlier versions of a workflow that are read in advance.
const MAX_VERSIONS: usize = 128;

/// The reads about a network whose addresses otherwise follow from earlier answers.
pub(super) async fn network(rpc: &Rpc, contracts: &ContractsConfig, block: B256) {
    let call = |to: Address, data: Vec<u8>| Request::call(to, &data, block);
    rpc.ask_all(vec![
        call(contracts.attestation_center, announcedAtCall {}.abi_encode()),
        call(contracts.hook, moduleCall {}.abi_encode()),
        call(contracts.obls, settleSecondsCall {}.abi_encode()),
        call(contracts.obls, setOfCall { setId: 1 }.abi_encode()),
        call(contracts.validator_module, dailyBudgetsCall {}.abi_encode()),
        call(contracts.validator_module, predecessorCall {}.abi_encode()),
        Request::code(contracts.registry, at(block)),
    ])
    .await;
}

/// As [`report`], for a workflow that is not read yet.
pub(crate) async fn report_by_id(network: &Network, id: WorkflowId) {
    let Network { rpc, contracts, block, .. } = network;
    if let Ok(workflow) = rpc.call(contracts.registry, &workflowOfCall { id }, block.hash).await {
        futures::join!(
            report(network, id, &workflow),
            balances(network, SessionId::from(&workflow)),
            Box::pin(earlier_versions(network, id, &workflow)),
        );
    }
}

/// A version names only its last predecessors, so reading a long line of them takes many round trips. They usually share its session.
async fn earlier_versions(network: &Network, id: WorkflowId, workflow: &WorkflowRegistry::Workflow) {
    if Workflow::new(id, workflow.clone(), 0).replaces().len() < MAX_REPLACES {
        return;
    }
    let Ok(all) = index::from_state(network, workflow.account).await else { return };
    let earlier = all.iter().rev().filter(|one| one.id < id && one.workflow.sessionKey == workflow.sessionKey);
    let ids = Vec::from_iter(earlier.take(MAX_VERSIONS).map(|one| one.id));
    let _answer = spent::latest_operations(network, workflow.account, &ids).await;
}

/// The account's balances of the tokens that a session may transfer.
async fn balances(network: &Network, session: SessionId) {
    let Ok(permissions) = Permissions::read(network, session, Decoder::standard()).await else { return };
    let data = balanceOfCall { account: session.account }.abi_encode();
    let transfers = permissions.limits.rules.iter().filter(|rule| rule.selector == transferCall::SELECTOR);
    let requests = Vec::from_iter(transfers.map(|rule| Request::call(rule.target, &data, network.block.hash)));
    network.rpc.ask_all(requests).await;
}

/// The reads for the report of a workflow that may still run.
pub(super) async fn report(network: &Network, id: WorkflowId, workflow: &WorkflowRegistry::Workflow) {
    let Network { rpc, contracts, block, .. } = network;
    let code = codeOfCall { codeHash: workflow.codeHash };
    let earlier = Workflow::new(id, workflow.clone(), 0).replaces().to_vec();
    let versions = [&earlier[..], &[id]].concat();
    let _answers = futures::join!(
        rpc.call(contracts.registry, &code, block.hash),
        Permissions::read(network, SessionId::from(workflow), Decoder::standard()),
        Wallet::read(rpc, workflow.account, block.hash),
        Residence::read(network, workflow.account),
        publication_time::exact(network, id),
        spent::latest_operations(network, workflow.account, &versions),
        futures::future::join_all(earlier.iter().map(|id| published::as_publication(network, *id))),
    );
}

/// The results of a workflow's last operations.
pub(crate) async fn past(network: &Network, found: &Registered) {
    if let Ok(Some(chains)) = Chains::open(network, found).await {
        let _answers = chains.past().await;
    }
}

/// The first read of a dry run, which does not depend on the workflow's past.
pub(crate) async fn dry_run(network: &Network, found: &Registered) {
    if found.cancelled {
        return;
    }
    let Network { rpc, contracts, block, .. } = network;
    let session = SessionId::from(&found.workflow);
    let Ok(permissions) = Permissions::read(network, session, Decoder::standard()).await else { return };
    let opened = simulator::open_session(rpc, block.hash, contracts.validator_module, session, &permissions.limits);
    let Ok(overrides) = opened.await else { return };
    let lane = Occurrence { workflow: found.id, slot: 0 }.workflow_lane();
    let _answer = simulator::read_standing(rpc, block, *contracts, session, lane, overrides).await;
}
