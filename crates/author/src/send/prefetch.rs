//! Starts the reads that a plan will need, as [`chain::prefetch`](crate::chain::prefetch) does for reports.

use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_chain::Request;
use ditto_chain::bindings::registry::WorkflowRegistry::{codeOfCall, isCancelledCall, policyOfCall, workflowOfCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    MAX_SESSIONSCall, dailyBudgetsCall, isInitializedCall, limitsOfCall, predecessorCall, revisionOfCall,
    sessionKeysOfCall, sessionOfCall,
};
use ditto_protocol::task::WorkflowId;
use futures::FutureExt;
use futures::future::{LocalBoxFuture, join_all};

use crate::chain::network::Network;
use crate::chain::residence::Residence;
use crate::chain::session_id::SessionId;
use crate::chain::wallet::{self, Wallet};
use crate::chain::{cost, index, inspect, numbering, open_grants, owners, published, saved_state};
use crate::model::decoder::Decoder;
use crate::model::limits::encoded::MAX_BUDGETS;
use crate::model::manifest::Manifest;
use crate::send::onchain::{self, Lookup};
use crate::send::{earlier_deployment, twins};

pub(crate) type Read<'a> = LocalBoxFuture<'a, ()>;

pub(crate) fn read<'a>(future: impl Future + 'a) -> Read<'a> {
    future.map(drop).boxed_local()
}

fn calls<'a>(network: &'a Network, to: Address, data: &[Vec<u8>]) -> Read<'a> {
    read(network.rpc.ask_all(data.iter().map(|data| Request::call(to, data, network.block.hash)).collect()))
}

fn session_reads(network: &Network, account: Address, key: Address) -> Vec<Read<'_>> {
    let Network { rpc, contracts, block, .. } = network;
    let session = sessionOfCall { account, sessionKey: key };
    let revision = revisionOfCall { account, sessionKey: key };
    vec![
        read(Wallet::read(rpc, account, block.hash)),
        read(async move { owners::direct(rpc, block.hash, &[account]).await }),
        read(cost::funds(rpc, contracts.entry_point, block.hash, account)),
        calls(network, contracts.validator_module, &[revision.abi_encode()]),
        read(async move {
            let session = rpc.call(contracts.validator_module, &session, block.hash).await?;
            published::policy_of(network, session.policyHash).await
        }),
    ]
}

/// Prefetches for a change of a published workflow. Only a change that `ends` it needs the account's other workflows.
pub(crate) async fn workflow(network: &Network, id: WorkflowId, ends: bool) {
    let Network { rpc, contracts, block, .. } = network;
    let request = workflowOfCall { id };
    let cancelled = calls(network, contracts.registry, &[isCancelledCall { id }.abi_encode()]);
    let predecessor = async {
        if ends {
            calls(network, contracts.validator_module, &[predecessorCall {}.abi_encode()]).await;
        }
    };
    let (Ok(workflow), (), ()) =
        futures::join!(rpc.call(contracts.registry, &request, block.hash), cancelled, predecessor)
    else {
        return;
    };
    let mut reads = session_reads(network, workflow.account, workflow.sessionKey);
    if ends {
        reads.push(read(open_grants::or_warning(network, workflow.account)));
        reads.push(read(Residence::read(network, workflow.account)));
    }
    join_all(reads).await;
}

/// The reads of a publication. An account that is still to be created has no history to read.
pub(crate) fn publication<'a>(network: &'a Network, manifest: &Manifest, lookup: Lookup) -> Vec<Read<'a>> {
    let Network { rpc, contracts, block, .. } = network;
    let Lookup { account, session_key, .. } = lookup;
    let module = contracts.validator_module;
    let mut reads = session_reads(network, account, session_key);
    let content =
        [codeOfCall { codeHash: lookup.code }.abi_encode(), policyOfCall { policyHash: lookup.policy }.abi_encode()];
    reads.push(calls(network, contracts.registry, &content));
    let sessions = [
        isInitializedCall { account }.abi_encode(),
        limitsOfCall { account, sessionKey: session_key }.abi_encode(),
        sessionKeysOfCall { account }.abi_encode(),
        MAX_SESSIONSCall {}.abi_encode(),
        dailyBudgetsCall {}.abi_encode(),
    ];
    reads.push(calls(network, module, &sessions));
    reads.extend([contracts.registry, module, contracts.entry_point].map(|at| read(wallet::code(rpc, at, block.hash))));
    reads.extend(manifest.store().map(|store| read(saved_state::read(rpc, block.hash, account, store))));
    if manifest.policy.enforce_on_chain != Some(false) {
        reads.push(read(numbering::spent_today(rpc, module, block, SessionId { account, session_key }, MAX_BUDGETS)));
    }
    if lookup.is_new {
        return reads;
    }
    if manifest.count.is_some() || manifest.interval.is_some() {
        reads.push(read(async move { earlier_deployment::successes(rpc, contracts, block, &lookup).await }));
    }
    reads.push(read(open_grants::or_warning(network, account)));
    reads.push(read(earlier_versions(network, account, session_key)));
    reads
}

/// The previous version with its history, and the workflows that may do the same.
async fn earlier_versions(network: &Network, account: Address, key: Address) -> anyhow::Result<()> {
    let contracts = &network.contracts;
    let all = index::published(network, account).await?;
    let mut reads = Vec::new();
    for other in all.iter().rev().filter(|other| !other.cancelled).take(twins::MAX_CANDIDATES) {
        reads.push(read(onchain::with_session(network, other)));
        reads.push(calls(
            network,
            contracts.registry,
            &[codeOfCall { codeHash: other.workflow.codeHash }.abi_encode()],
        ));
    }
    if let Some(previous) = all.iter().rfind(|one| one.workflow.sessionKey == key) {
        reads.push(read(async move {
            let previous = onchain::with_session(network, previous).await?;
            let decoder = Decoder::default();
            let history = read(inspect::at(network, previous.clone(), 1, &decoder));
            join_all(vec![history, read(published::published_at(network, &previous))]).await;
            anyhow::Ok(())
        }));
    }
    join_all(reads).await;
    Ok(())
}
