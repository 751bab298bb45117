//! Reads a network's contracts in two round trips. The fork's client keeps the answers, so the code that needs them reads one
//! thing after another without waiting. Errors are ignored here, because that code meets them again.

use alloy::json_abi::{Function, StateMutability};
use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_chain::Request;

use crate::bindings::NetworkDeployer::recordOfCall;
use crate::contracts::{Contract, Kind};
use crate::fork::Remote;

/// Reads the accounts of these contracts, and then the getters of those that exist, with the deployer's records of them.
pub(crate) fn contracts(remote: &Remote, deployer: Option<Address>, contracts: &[Contract]) {
    remote.request_all(contracts.iter().flat_map(|contract| remote.account_requests(contract.address)).collect());
    let call = |to, data: &[u8]| Request::call(to, data, remote.head.hash);
    let mut requests = Vec::new();
    for &Contract { kind, address, .. } in contracts {
        if remote.code(address).is_ok_and(|code| !code.is_empty()) {
            requests.extend(deployer.map(|deployer| call(deployer, &recordOfCall { deployed: address }.abi_encode())));
            requests.extend(getters(kind).map(|getter| call(address, getter.selector().as_slice())));
        }
    }
    remote.request_all(requests);
}

/// The functions that return a contract's settings. Constants have names in capitals.
fn getters(kind: Kind) -> impl Iterator<Item = &'static Function> {
    kind.artifact().abi.functions().filter(|function| {
        function.state_mutability == StateMutability::View
            && function.inputs.is_empty()
            && function.name.starts_with(char::is_lowercase)
    })
}
