//! Reads a network's contracts in two round trips. The fork's client keeps the answers, so the code that needs them reads one
//! thing after another without waiting. Errors are ignored here, because that code meets them again.

use alloy::json_abi::{Function, StateMutability};
use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_chain::Request;

use crate::bindings::NetworkDeployer::recordOfCall;
use crate::bindings::Ownable::pendingOwnerCall;
use crate::contracts::{Contract, Kind};
use crate::fork::Remote;

/// Reads the account and the getters of a contract that is expected to exist.
pub(crate) fn contract(remote: &Remote, contract: Contract) {
    let account = remote.account_requests(contract.address);
    remote.request_all(account.into_iter().chain(getter_calls(remote, contract)).collect());
}

/// Reads the accounts of these contracts, and then the getters of those that exist, with the deployer's records of them.
pub(crate) fn contracts(remote: &Remote, deployer: Address, contracts: &[Contract]) {
    // The zero address sends the fork's calls.
    let accounts = contracts.iter().map(|contract| contract.address).chain([Address::ZERO]);
    remote.request_all(accounts.flat_map(|address| remote.account_requests(address)).collect());
    let call = |to, data: &[u8]| Request::call(to, data, remote.head.hash);
    let mut requests = Vec::new();
    for &contract in contracts {
        let address = contract.address;
        if remote.code(address).is_ok_and(|code| !code.is_empty()) {
            requests.push(call(deployer, &recordOfCall { deployed: address }.abi_encode()));
            // The list of pending changes asks every contract, whatever its ABI is.
            requests.push(call(address, &pendingOwnerCall {}.abi_encode()));
            requests.extend(getter_calls(remote, contract));
        }
    }
    remote.request_all(requests);
}

fn getter_calls(remote: &Remote, contract: Contract) -> Vec<Request> {
    let call = |getter: &Function| Request::call(contract.address, getter.selector().as_slice(), remote.head.hash);
    getters(contract.kind).map(call).collect()
}

/// The functions that return a contract's settings. Constants have names in capitals.
fn getters(kind: Kind) -> impl Iterator<Item = &'static Function> {
    kind.artifact().abi.functions().filter(|function| {
        function.state_mutability == StateMutability::View
            && function.inputs.is_empty()
            && function.name.starts_with(char::is_lowercase)
    })
}
