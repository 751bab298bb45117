//! Makes the independent reads of all checks at the same time. The fork's client keeps the answers. Errors are ignored here,
//! because the checks meet them again.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_announcement::{Announcement, foreign_power_source, noticed};
use ditto_chain::{Request, at};
use tokio::runtime::Handle;

use crate::bindings::AttestationCenter::{TaskDefinitionProposed, TaskDefinitionSet, taskDefinitionCall};
use crate::bindings::{OBLS, Ownable, Safe};
use crate::contracts::{Contract, Kind};
use crate::deployment::Deployment;
use crate::error::Result;
use crate::fork::Remote;
use crate::logs;
use crate::pending::OLDEST_PROPOSAL;
use crate::planner::Planner;

/// The contracts whose getters run on the fork, to show their delayed values. It loads one storage slot after another.
const WITH_DELAYS: [Kind; 3] = [Kind::Obls, Kind::Fees, Kind::Handler];
/// So many of their first slots are read in advance.
const SLOTS: u64 = 16;

pub(super) fn target_chain(planner: &mut Planner, deployment: &Deployment) -> Result<()> {
    let Contract { chain, address: center, .. } = deployment.require(Kind::Center)?;
    let remote = planner.fork(chain)?.remote();
    Handle::current().block_on(async {
        let _answers = tokio::join!(
            settings(remote, deployment, center),
            operators(remote, deployment),
            owners(remote, deployment),
            Box::pin(foreign_power_source(&remote.rpc, center, remote.head.hash)),
            Box::pin(announced_changes(remote, center)),
            Box::pin(logs::prefetch::<TaskDefinitionSet>(remote, center, deployment.first_block())),
            Box::pin(proposed_definitions(remote, center)),
        );
    });
    Ok(())
}

fn request(remote: &Remote, to: Address, call: &impl SolCall) -> Request {
    Request::call(to, &call.abi_encode(), remote.head.hash)
}

/// The delayed values, and the quorum rule.
async fn settings(remote: &Remote, deployment: &Deployment, center: Address) {
    let mut requests = Vec::new();
    for contract in WITH_DELAYS.into_iter().filter_map(|kind| deployment.get(kind)) {
        requests
            .extend((0..SLOTS).map(|slot| Request::storage(contract.address, U256::from(slot), at(remote.head.hash))));
    }
    if let Ok(announced) = &deployment.announced {
        requests.push(request(remote, center, &taskDefinitionCall { id: announced.network.task_definition }));
    }
    remote.rpc.ask_all(requests).await;
}

/// The newest set and its members.
async fn operators(remote: &Remote, deployment: &Deployment) -> Result<()> {
    let Remote { rpc, head } = remote;
    let obls = deployment.address(Kind::Obls)?;
    let id = rpc.call(obls, &OBLS::currentSetIdCall {}, head.hash).await?;
    let members = OBLS::membersOfCall { setId: id };
    let of_set = vec![
        request(remote, obls, &members),
        request(remote, obls, &OBLS::isAcceptedCall { setId: id }),
        request(remote, obls, &OBLS::countsFromCall { setId: id }),
    ];
    rpc.ask_all(of_set).await;
    let mut of_members = Vec::new();
    for member in rpc.call(obls, &members, head.hash).await? {
        of_members.push(request(remote, obls, &OBLS::operatorOfCall { controller: member.controller }));
    }
    rpc.ask_all(of_members).await;
    Ok(())
}

/// The accounts of the contracts' owners, which may be Safes.
async fn owners(remote: &Remote, deployment: &Deployment) -> Result<()> {
    let Remote { rpc, head } = remote;
    let mut requests = Vec::new();
    for contract in deployment.all().filter(|contract| contract.chain == rpc.chain() && contract.kind.is_ownable()) {
        let owner = rpc.call(contract.address, &Ownable::ownerCall {}, head.hash).await?;
        requests.extend(remote.account_requests(owner));
        requests.push(request(remote, owner, &Safe::getOwnersCall {}));
        requests.push(request(remote, owner, &Safe::getThresholdCall {}));
    }
    rpc.ask_all(requests).await;
    Ok(())
}

async fn announced_changes(remote: &Remote, center: Address) {
    let Remote { rpc, head } = remote;
    if let Ok(announcement) = Announcement::at(rpc, center, head.hash).await {
        let _changes = noticed(rpc, &announcement, head.hash).await;
    }
}

async fn proposed_definitions(remote: &Remote, center: Address) -> Result<()> {
    let from = logs::find_block_of_age(remote, OLDEST_PROPOSAL).await?;
    logs::prefetch::<TaskDefinitionProposed>(remote, center, from).await;
    Ok(())
}
